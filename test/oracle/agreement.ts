/** Runs generated templates through the engine and the oracle, a simple reference interpreter, to find differences. */
import { functionTable } from "./functions/index.ts";
import { compileFiles, difference, parseFiles, runEngine, runOracle } from "./compare.ts";
import { frozen, inputs } from "./generate/data.ts";
import { Coverage } from "./generate/expressions.ts";
import { generate, type Generated } from "./generate/program.ts";
import { Random } from "./generate/random.ts";

/** Functions that the oracle models. Other functions need only input/output cases. */
export const functionNames: readonly string[] = [...functionTable.keys()];

export interface Tally {
  programs: number;
  compiled: number;
  /** Runs in which both produced the same output or the same kind of error. */
  agreed: number;
  /** Runs that were too large for the oracle. */
  left: number;
}

/** Formats a program for a failure report. */
export function programText({ files }: Generated): string {
  return Object.entries(files)
    .map(([name, text]) => `--- ${name}\n${text}\n`)
    .join("");
}

export interface Options {
  /** The seed of the first program. Each following program uses the next number. */
  readonly seed: number;
  readonly coverage?: Coverage;
  readonly size?: number;
  readonly inputs?: number;
  readonly functions?: readonly string[];
}

/** Tests one program per step, and yields its first difference or undefined. */
export function* agreement(options: Options, tally: Tally): Generator<string | undefined, never, void> {
  const { coverage = new Coverage(), size = 8, inputs: many = 1, functions = functionNames } = options;
  for (let seed = options.seed; ; seed++) {
    const program = generate(seed, coverage, functions, size);
    tally.programs++;
    const set = compileFiles(program.files);
    if (set.problems.length > 0) {
      yield undefined;
      continue;
    }
    tally.compiled++;
    const tree = parseFiles(program.files);
    let found: string | undefined;
    for (let i = 0; i < many && found === undefined; i++) {
      const data = frozen(inputs(new Random(seed * 31 + i)));
      const engine = runEngine(set, data, (seed + i) % 2 === 0);
      const oracle = runOracle(tree, data);
      coverage.add(oracle.met);
      if (oracle.stop?.kind === "unsupported") {
        tally.left++;
        continue;
      }
      found = difference(engine, oracle);
      if (found === undefined) tally.agreed++;
      else found = `seed ${seed}, input ${i}\n${found}\n${programText(program)}`;
    }
    yield found;
  }
}

/**
 * Mutation testing for the template engine's property tests. It puts one fault at a time into a copy of the engine, and
 * checks whether test/oracle/check-process.ts detects it. The seed selects the faults. In the code that check/ and
 * emit/ generate, a fault omits a runtime call or changes an operator; in runtime/, it changes a condition or an
 * operator.
 *
 * `node tools/mutation/templating.ts [--faults 50] [--seed 1] [--programs 4000] [--least 48] [--list]`
 *
 * Exits with 1 if fewer than `--least` faults are detected. `EQUIVALENT` lists those that no template can observe.
 */
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Random } from "../../test/oracle/generate/random.ts";

const root = join(import.meta.dirname, "../..");
const { values: flags } = parseArgs({
  options: {
    faults: { type: "string", default: "50" },
    seed: { type: "string", default: "1" },
    programs: { type: "string", default: "4000" },
    least: { type: "string", default: "48" },
    list: { type: "boolean", default: false },
  },
});

interface Mutant {
  readonly file: string;
  readonly at: number;
  readonly length: number;
  readonly text: string;
  readonly description: string;
}

/**
 * Lines whose mutation changes only speed, error messages or cost accounting. Each entry has a file and a pattern for
 * the line.
 */
const EQUIVALENT: readonly (readonly [file: string, line: RegExp, reason: string])[] = [
  [
    "operations.ts",
    /if \(typeof v !== "object" \|\| v === null\) return v;/,
    "a fast path: the following lines return these values unchanged too",
  ],
  ["runtime.ts", /profile/, "affects only profiles"],
  ["output.ts", /\$\.made\(|isShownAsIs \?/, "provenance is recorded only on request, and unit tests cover it"],
  ["calls.ts", /\$\.noted\(/, "provenance, as above"],
  ["bytes.ts", /- 0xdc00\]/, "a byte is taken modulo 256, and twice 0xdc00 is a multiple of it"],
  ["collections.ts", /isView\(list\)/, "a view of a whole list behaves like the list"],
  ["collections.ts", /length === capacity/, "affects only the wording of an error"],
  ["collections.ts", /index === undefined \|\| \(typeof index/, "selects one of two errors for a bad index"],
  [
    "text.ts",
    /return (StructValue\.typeName|`|.*"(nil|string|bool|int|float64|func|host object|error|\[\]any)";)/,
    "kindOf only names types in errors",
  ],
  [
    ".",
    /stackTraceLimit|\bhint\b|throw new|kindOf|typeName|message|^\s*\*|^\s*\/\//,
    "affects only messages and comments",
  ],
  [
    ".",
    /charge|newEntry|#entries|#grow|#room|#total|budget|MAX_|LOOKS|heap|weight/i,
    "cost accounting, which test/oracle/bounds.ts and unit tests cover",
  ],
];

type Part = { readonly kind: "code" | "text"; readonly from: number; readonly to: number };

/** Splits source text into code and the contents of its string and template literals. */
function splitSource(source: string): Part[] {
  const found: Part[] = [];
  let from = 0;
  let i = 0;
  const cut = (kind: Part["kind"], to: number): void => {
    if (to > from) found.push({ kind, from, to });
  };
  const templates: number[] = [];
  let depth = 0;
  const readTemplate = (): void => {
    from = i;
    while (i < source.length && source[i] !== "`") {
      if (source[i] === "\\") {
        i++;
      } else if (source.startsWith("${", i)) {
        cut("text", i);
        i += 2;
        templates.push(depth);
        depth = 0;
        from = i;
        return;
      }
      i++;
    }
    cut("text", i);
    from = ++i;
  };
  while (i < source.length) {
    const c = source[i]!;
    if (source.startsWith("//", i) || source.startsWith("/*", i)) {
      cut("code", i);
      i = source.startsWith("//", i) ? source.indexOf("\n", i) : source.indexOf("*/", i) + 2;
      from = i;
    } else if (c === '"' || c === "'") {
      cut("code", i);
      from = ++i;
      while (source[i] !== c) i += source[i] === "\\" ? 2 : 1;
      cut("text", i);
      from = ++i;
    } else if (c === "`") {
      cut("code", i++);
      readTemplate();
    } else if (c === "/" && /[(,=:[!&|?{};\n]\s*$/.test(source.slice(Math.max(0, i - 20), i))) {
      cut("code", i);
      for (let inClass = false; source[++i] !== "/" || inClass;) {
        if (source[i] === "\\") i++;
        else if (source[i] === "[") inClass = true;
        else if (source[i] === "]") inClass = false;
      }
      from = ++i;
    } else if (c === "{") {
      depth++;
      i++;
    } else if (c === "}" && depth === 0 && templates.length > 0) {
      cut("code", i++);
      depth = templates.pop()!;
      readTemplate();
    } else {
      if (c === "}") depth--;
      i++;
    }
  }
  cut("code", i);
  return found;
}

const REPLACEMENTS: Readonly<Record<string, string>> = {
  "===": "!==",
  "!==": "===",
  "&&": "||",
  "||": "&&",
  "<": ">=",
  ">": "<=",
  "<=": ">",
  ">=": "<",
  "+": "-",
  "-": "+",
  "??": "&&",
};
const PROSE = /[a-z']{2,} [a-z']{2,}/;
const KEYWORDS = /\b(let|const|for|if|else|return|function|yield|break|continue|switch|case|new)\b/g;

function mutantsOf(file: string, emits: boolean): Mutant[] {
  const source = readFileSync(join(root, file), "utf8");
  const lineOf = (at: number): string => source.slice(source.lastIndexOf("\n", at - 1) + 1, source.indexOf("\n", at));
  const number = (at: number): number => source.slice(0, at).split("\n").length;
  const found: Mutant[] = [];
  const add = (at: number, length: number, text: string, description: string): void => {
    if (!EQUIVALENT.some(([part, line]) => file.includes(part) && line.test(lineOf(at)))) {
      found.push({ file, at, length, text, description: `${file}:${number(at)} ${description}` });
    }
  };
  const operators = (from: number, to: number): void => {
    for (const { 0: all, 1: op, index } of source
      .slice(from, to)
      .matchAll(/ (===|!==|&&|\|\||<=|>=|<|>|\+|-|\?\?) /g)) {
      add(from + index, all.length, ` ${REPLACEMENTS[op!]!} `, `${op} → ${REPLACEMENTS[op!]}`);
    }
  };
  for (const { kind, from, to } of splitSource(source)) {
    const text = source.slice(from, to);
    if (emits && kind === "text" && !PROSE.test(text.replace(KEYWORDS, ""))) {
      for (const { 0: all, index } of text.matchAll(/(?:\$\.\w+\(\)?|R_\w+\(\$, )/g)) {
        const bare = all.endsWith("()");
        add(from + index, all.length, bare ? "0" : "(", `${all} omitted`);
      }
      operators(from, to);
    }
    if (!emits && kind === "code") {
      operators(from, to);
      for (const { 0: all, index } of text.matchAll(/\bif \(/g)) {
        const open = from + index + all.length;
        let end = open;
        let depth = 1;
        for (; end < source.length && depth > 0; end++) {
          if (source[end] === "(") depth++;
          else if (source[end] === ")") depth--;
        }
        const condition = source.slice(open, end - 1);
        if (/["'`/]/.test(condition.replace(/"\w*"/g, ""))) continue;
        add(open, condition.length, `!(${condition})`, `if (${condition}) negated`);
      }
    }
  }
  return found;
}

function listMutants(): Mutant[] {
  const folder = (name: string): string[] =>
    readdirSync(join(root, "src/engine/templating", name))
      .filter((file) => file.endsWith(".ts"))
      .sort()
      .map((file) => `src/engine/templating/${name}/${file}`);
  const declarations = /(declarations|types|scope|constants|unit|code)\.ts$/;
  const excluded = /(realm|watchdog|limits|faults|budget)\.ts$/;
  return [
    ...[...folder("check"), ...folder("emit")]
      .filter((file) => !declarations.test(file))
      .flatMap((file) => mutantsOf(file, true)),
    ...folder("runtime")
      .filter((file) => !excluded.test(file))
      .flatMap((file) => mutantsOf(file, false)),
  ];
}

/**
 * The CPU time limit of one test process, in seconds. It normally needs about ten. Time spent waiting for a CPU does
 * not count.
 */
const CPU_SECONDS = 90;

const mutants = listMutants();
process.stdout.write(`${mutants.length} possible mutants\n`);
if (flags.list) {
  for (const { description } of mutants) process.stdout.write(`${description}\n`);
  process.exit();
}

const copy = mkdtempSync(join(tmpdir(), "haptic-mutants-"));
try {
  for (const path of ["src/engine/templating", "src/common", "test/oracle", "package.json"]) {
    mkdirSync(join(copy, path, ".."), { recursive: true });
    cpSync(join(root, path), join(copy, path), { recursive: true });
  }
  symlinkSync(join(root, "node_modules"), join(copy, "node_modules"));
  const runSuite = (): { readonly killed: boolean; readonly reason: string } => {
    const { status, stdout, stderr } = spawnSync(
      "/bin/sh",
      [
        "-c",
        `ulimit -t ${CPU_SECONDS}; exec "$0" "$@"`,
        process.execPath,
        "--disallow-code-generation-from-strings",
        "--disable-proto=throw",
        "--max-old-space-size=1024",
        join(copy, "test/oracle/check-process.ts"),
        "--programs",
        flags.programs,
        "--seed",
        flags.seed,
      ],
      { encoding: "utf8", maxBuffer: 64 * 2 ** 20 },
    );
    const reason =
      status === null ? "ran out of time" : (`${stdout}${stderr}`.split("\n").find((line) => /\w/.test(line)) ?? "");
    return { killed: status !== 0, reason };
  };
  const baseline = runSuite();
  if (baseline.killed) throw new Error(`the suite fails without any mutation: ${baseline.reason}`);
  const random = new Random(Number(flags.seed));
  const sample = new Set<Mutant>();
  while (sample.size < Math.min(Number(flags.faults), mutants.length)) sample.add(random.pick(mutants));
  let killed = 0;
  for (const mutant of sample) {
    const target = join(copy, mutant.file);
    const source = readFileSync(target, "utf8");
    writeFileSync(target, source.slice(0, mutant.at) + mutant.text + source.slice(mutant.at + mutant.length));
    const result = runSuite();
    writeFileSync(target, source);
    if (result.killed) killed++;
    process.stdout.write(
      `${result.killed ? "killed  " : "SURVIVED"} ${mutant.description}${result.killed ? `: ${result.reason.slice(0, 100)}` : ""}\n`,
    );
  }
  process.stdout.write(
    `${killed} of ${sample.size} mutants killed (seed ${flags.seed}, ${flags.programs} programs each)\n`,
  );
  process.exitCode = killed >= Number(flags.least) ? 0 : 1;
} finally {
  rmSync(copy, { recursive: true, force: true });
}

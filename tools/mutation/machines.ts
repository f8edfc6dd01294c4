/**
 * Mutation testing for the state machines: changes one guard, target, action or initial state at a time and runs the
 * machine's model test. Prints the surviving mutants, and fails if less than `--min-score` percent of any machine's are
 * killed. If a machine's share of a `--bounded` sample falls short, all its mutants decide.
 *
 *     npm run stress mutate-machines -- [--machine ID]… [--match REGEX] [--list] [--bounded N [--seed S]]
 *       [--min-score PERCENT]
 */
import { parseArgs } from "node:util";
import { generator } from "../../test/support/random.ts";
import { loadMachines } from "../machines/load.ts";
import { allowed } from "./allowlist.ts";
import { loadModelSuite } from "./model-suite.ts";
import { mutantsOf } from "./mutants.ts";

const { values: flags } = parseArgs({
  options: {
    machine: { type: "string", multiple: true },
    // An alias of --machine.
    chart: { type: "string", multiple: true },
    match: { type: "string", default: "" },
    list: { type: "boolean" },
    bounded: { type: "string" },
    seed: { type: "string", default: "1" },
    "min-score": { type: "string", default: "75" },
  },
});

const selected = [...(flags.machine ?? []), ...(flags.chart ?? [])];
const machines = (await loadMachines()).filter(({ machine }) => selected.length === 0 || selected.includes(machine.id));
const random = generator(Number(flags.seed));
const all = machines.flatMap(({ machine }) =>
  mutantsOf(machine).map((mutant) => ({ ...mutant, machine, rank: random() })),
);

const matching = all.filter(({ description }) => new RegExp(flags.match).test(description));

const summary = (kills: readonly boolean[]): string =>
  `${kills.filter(Boolean).length} of ${kills.length} mutants killed`;
const isTooWeak = (kills: readonly boolean[]): boolean =>
  100 * kills.filter(Boolean).length < Number(flags["min-score"]) * kills.length;

async function run(): Promise<boolean> {
  const ranked = matching.filter(({ description }) => !allowed.has(description)).sort((a, b) => a.rank - b.rank);
  const sample = new Set(ranked.slice(0, Number(flags.bounded ?? Infinity)));
  const results = new Map<string, boolean[]>();
  for (const [machine, mutants] of Map.groupBy(ranked, (mutant) => mutant.machine)) {
    const sampleSize = mutants.filter((mutant) => sample.has(mutant)).length;
    if (sampleSize === 0) continue;
    const fails = await loadModelSuite(machine);
    if (await fails(machine)) throw new Error(`test/model/${machine.id}.test.ts fails without any mutation`);
    const kills: boolean[] = [];
    for (const [index, { description, make }] of mutants.entries()) {
      if (index === sampleSize && !isTooWeak(kills)) break;
      const mutant = make();
      if (mutant === undefined) continue;
      const killed = await fails(mutant);
      kills.push(killed);
      if (!killed) console.log(`  survived: ${description}`);
    }
    results.set(machine.id, kills);
    console.log(`${machine.id}: ${summary(kills)}`);
  }
  const stale =
    selected.length > 0
      ? []
      : [...allowed.keys()].filter((name) => !all.some(({ description }) => description === name));
  for (const name of stale) console.log(`tools/mutation/allowlist.ts names a mutant that no longer exists: ${name}`);
  const weak = [...results].flatMap(([id, kills]) => (isTooWeak(kills) ? id : []));
  const verdict = weak.length === 0 ? "every machine reaches" : `${weak.join(", ")}: below`;
  console.log(`${summary([...results.values()].flat())}; ${verdict} ${flags["min-score"]}%`);
  return stale.length === 0 && weak.length === 0;
}

if (flags.list) console.log(matching.map(({ description }) => description).join("\n"));
else if (!(await run())) process.exitCode = 1;
// A test that ran against a mutant may have left something running.
process.stdout.write("", () => process.exit());

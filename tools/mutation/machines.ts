/**
 * Mutation testing for the state machines: changes one guard, target, action or initial state at a time and runs the
 * machine's model test. Prints the surviving mutants, and fails if less than `--min-score` percent are killed.
 *
 *     npm run stress mutate-machines -- [--machine ID]… [--list] [--bounded N [--seed S]] [--min-score PERCENT]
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

async function run(): Promise<boolean> {
  const sample = all
    .filter(({ description }) => !allowed.has(description))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, Number(flags.bounded ?? Infinity));
  const results: boolean[] = [];
  const summary = (kills: boolean[]): string => `${kills.filter(Boolean).length} of ${kills.length} mutants killed`;
  for (const [machine, mutants] of Map.groupBy(sample, (mutant) => mutant.machine)) {
    const fails = await loadModelSuite(machine);
    if (await fails(machine)) throw new Error(`test/model/${machine.id}.test.ts fails without any mutation`);
    const first = results.length;
    for (const { description, make } of mutants) {
      const mutant = make();
      if (mutant === undefined) continue;
      const killed = await fails(mutant);
      results.push(killed);
      if (!killed) console.log(`  survived: ${description}`);
    }
    console.log(`${machine.id}: ${summary(results.slice(first))}`);
  }
  const stale =
    selected.length > 0
      ? []
      : [...allowed.keys()].filter((name) => !all.some(({ description }) => description === name));
  for (const name of stale) console.log(`tools/mutation/allowlist.ts names a mutant that no longer exists: ${name}`);
  const score = Math.floor((100 * results.filter(Boolean).length) / results.length);
  console.log(`${summary(results)}: ${score}%, required ${flags["min-score"]}%`);
  return stale.length === 0 && score >= Number(flags["min-score"]);
}

if (flags.list) console.log(all.map(({ description }) => description).join("\n"));
else if (!(await run())) process.exitCode = 1;
// A test that ran against a mutant may have left something running.
process.stdout.write("", () => process.exit());

/**
 * Measures how long a runaway template blocks the event loop: its longest time slice before the controller's limits or
 * watchdog stop it. `cpu` rows use the thread's CPU time, which excludes other load on the machine.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { TemplateError } from "../../src/common/errors.ts";
import { createEngine, type TemplateSource } from "../../src/templating/index.ts";
import { recordRow } from "../support/report.ts";
import { runawayFiles, runaways } from "../support/runaways.ts";
import { drive, sliceClock } from "../support/sliced-run.ts";

const ROUNDS = 3;
const SLICE_MS = 6;
const WATCHDOG_MS = 1000;

const now = (): number => performance.now();
const cpu = (): number => {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
};

/** The longest time slice of one run, in wall-clock and CPU milliseconds. */
async function stall(template: string): Promise<{ readonly wall: number; readonly cpu: number }> {
  const sources: TemplateSource[] = Object.entries({ main: template, ...runawayFiles }).map(([name, text]) => ({
    name,
    text,
  }));
  const set = createEngine({
    sources,
    entries: [{ template: "main", kind: "root" }],
    incremental: () => false,
    globals: { root: {}, component: {} },
    hostTypes: {},
  });
  assert.equal(
    set.problems.map((problem) => problem.text),
    [],
  );
  const slices = sliceClock(SLICE_MS, now);
  let sliceBegan = now();
  const clock = {
    due: slices.due,
    begin: () => {
      slices.begin();
      sliceBegan = now();
    },
  };
  const longest = { wall: 0, cpu: 0 };
  let began = cpu();
  const environment = {
    globals: {},
    sink: { text: () => undefined, mount: () => undefined },
    due: clock.due,
    // The total running time does not affect the longest slice.
    limits: { fuel: 20_000_000 },
  };
  try {
    await drive(set.start("main", environment), {
      clock,
      yieldTo: async () => {
        await new Promise((resolve) => void setImmediate(resolve));
        began = cpu();
      },
      onSlice: (ms) => {
        longest.wall = Math.max(longest.wall, ms);
        longest.cpu = Math.max(longest.cpu, cpu() - began);
      },
      now,
      watchdogMs: WATCHDOG_MS,
    });
    assert.unreachable("it came to an end");
  } catch (error) {
    assert.instance(error, TemplateError, String(error));
    // Count the final slice too. onSlice is only called for slices that end in a pause.
    longest.wall = Math.max(longest.wall, now() - sliceBegan);
    longest.cpu = Math.max(longest.cpu, cpu() - began);
  }
  return longest;
}

for (const [name, template] of runaways) {
  test(`stall by ${name}`, async () => {
    const rounds = [];
    for (let round = 0; round < ROUNDS; round++) rounds.push(await stall(template));
    for (const kind of ["wall", "cpu"] as const) {
      const sorted = rounds.map((round) => round[kind]).sort((a, b) => a - b);
      const [p50, max] = [sorted[sorted.length >> 1]!, sorted.at(-1)!];
      recordRow({
        name: `T runaway, longest stall${kind === "cpu" ? ", CPU" : ""}: ${name}`,
        objects: 1,
        p50,
        p95: max,
        p99: max,
        max,
      });
    }
  });
}

test.run();

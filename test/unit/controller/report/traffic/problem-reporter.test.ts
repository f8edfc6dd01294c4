import { Registry } from "@prometheus-io/client";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ProblemReporter } from "../../../../../src/controller/report/traffic/problem-reporter.ts";

const failing = (name: string) => ({ object: `Ingress ${name}`, reason: "PodErrors", count: 1, message: "It fails." });

function start() {
  const registry = new Registry();
  const run = {
    now: 0,
    assessments: 0,
    assessed: 10,
    routes: [],
    waiting: [],
    render: { plan: { id: "" }, faults: [], loadEffects: async () => undefined },
    /** Advances by one poll. Returns the objects that get an Event. */
    async poll(names?: string[], ms = 5_000): Promise<string[]> {
      run.now += ms;
      if (names !== undefined) [run.routes, run.render] = [names.map(failing), { ...run.render, inputs: {} }];
      return (await reporter.update(run.render, new AbortController().signal)).map(({ object }) => object);
    },
    series: async () => (await registry.metrics()).match(/^haptic_failing_routes.*/gm) ?? [],
    reset: () => reporter.reset(),
  };
  async function findProblems() {
    run.assessments += 1;
    return { routes: run.routes, waiting: run.waiting, certificates: [], tlsInputs: [], assessed: run.assessed };
  }
  const reporter = new ProblemReporter({ findProblems, registry, now: () => run.now, wallClock: () => run.now });
  return run;
}

test("a route gets one Event however long it fails, and a flapping one at most one in 15 minutes", async () => {
  const run = start();
  assert.equal([await run.poll(["a/web"]), await run.poll(["a/web"], 7_200_000)], [["Ingress a/web"], []]);
  let events = 0;
  for (let poll = 0; poll < 720; poll++) events += (await run.poll(poll % 2 === 0 ? [] : ["a/web"])).length;
  assert.is(events, 4);
  assert.equal(await run.poll(["a/web", "b/web"], 100), ["Ingress b/web"]);
});

test("a route that waits for its policies is reported only once it has waited for a minute", async () => {
  const run = start();
  run.waiting = ["a/short", "a/long"].map(failing);
  assert.equal([await run.poll(), await run.poll(undefined, 55_000), await run.series()], [[], [], []]);
  run.waiting.shift();
  assert.equal([await run.poll(), (await run.series()).length], [["Ingress a/long"], 1]);
  run.waiting = [];
  assert.equal([await run.poll(), await run.series()], [[], []]);
});

test("an idle cluster is assessed once an hour, and a busy one with 10,000 routes every 50 seconds", async () => {
  const idle = start();
  const busy = start();
  for (let poll = 0; poll < 1_000; poll++) await idle.poll();
  busy.assessed = 10_000;
  while (busy.now < 600_000) await busy.poll([]);
  assert.equal([idle.assessments, busy.assessments], [2, 12]);
});

test("series are bounded, count every route, and stay with the routes that failed first", async () => {
  const run = start();
  const many = (namespace: (index: number) => string) =>
    Array.from({ length: 5_000 }, (_, i) => `${namespace(i)}/r${i}`);
  await run.poll([...many(() => "loud"), "quiet/web"]);
  assert.is((await run.series()).length, 22);
  await run.poll([...many((index) => `n${index}`), "quiet/web"]);
  const series = await run.series();
  assert.is(series.length, 201);
  assert.is(
    series.reduce((total, line) => total + Number(line.split(" ").at(-1)), 0),
    5_001,
  );
  assert.match(series.join(), 'resource_namespace="quiet"');
  run.reset();
  assert.equal(await run.series(), []);
});

test.run();

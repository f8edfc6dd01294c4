/** One-object renders with groups, certificates and status patches, and the heap over create/delete cycles. */
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { recordRow } from "../support/report.ts";
import { context, never, render, route, slice } from "../unit/engine/render/fixture.ts";
import { addRoute, cluster, LIBRARY, serviceOf } from "../unit/engine/render/graph/configuration.ts";

const ROUNDS = 1000;
const CYCLES = 10_000;

setFlagsFromString("--expose-gc");
const gc = runInNewContext("gc");

function heapMiB() {
  gc();
  gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 2 ** 20;
}

function record(name, objects, samples) {
  const sorted = samples.toSorted((a, b) => a - b);
  const at = (q) => sorted[Math.floor(q * (sorted.length - 1))];
  recordRow({ name: `render graph: ${name}`, objects, p50: at(0.5), p95: at(0.95), p99: at(0.99), max: at(1) });
  return at(0.5);
}

test("the renderer's heap grows by less than 1 MiB while routes are repeatedly created and deleted", async () => {
  const on = cluster(100);
  const service = serviceOf(LIBRARY);
  const cycles = async (from, count) => {
    for (let i = from; i < from + count; i++) {
      addRoute(on, i);
      await render(service, on);
      for (const alias of ["routes", "services", "endpoints"]) on.drop(alias, "ns", `${alias[0]}${i}`);
      await render(service, on);
    }
    return heapMiB();
  };
  const heaps = [];
  for (let from = 1000; from <= 1000 + CYCLES; from += 1000) heaps.push(await cycles(from, 1000));
  // Measured from the lowest point: V8 frees start-up code during the run, which would hide a leak.
  const growth = heaps.at(-1) - Math.min(...heaps);
  record("heap growth over create/delete cycles, MiB", CYCLES, [growth]);
  assert.ok(growth < 1, `${growth} MiB`);
});

test("the render time after one route or endpoint change is measured at 1,000 and 10,000 routes", async () => {
  const setups = [];
  for (const size of [1000, 10_000]) {
    const on = cluster(size);
    const service = serviceOf(LIBRARY);
    const before = heapMiB();
    const { stats } = (await render(service, on)).result;
    record("cold render", size, [stats.durationMs]);
    record("longest slice of a cold render", size, [stats.longestSliceMs]);
    record("state, MiB", size, [heapMiB() - before]);
    setups.push({ size, on, service });
  }
  for (const [name, alias, make, executed] of [
    ["one endpoint", "endpoints", (i) => slice("ns", `e${i}`, `s${i}`, ["10.0.0.2"]), 1],
    ["one route with a new host and certificate", "routes", (i) => route("ns", `r${i}`, `h${i}-new`, `s${i}`), 2],
  ]) {
    const samples = setups.map(() => []);
    // The sizes alternate, so that other load on the machine affects both alike.
    for (let round = 0; round < ROUNDS; round++) {
      for (const [index, { size, on, service }] of setups.entries()) {
        on.put(alias, make((round * 37) % size));
        const { stats } = (await service.render(context(on), never)).result;
        assert.is(stats.executed, executed);
        samples[index].push(stats.durationMs);
      }
    }
    const [small, large] = setups.map(({ size }, index) => record(name, size, samples[index]));
    record(`${name}, ratio to 1,000 routes`, 10_000, [large / small]);
  }
});

test.run();

// runner: needs haproxy
/**
 * Measures the CPU time that the annotation libraries add to routes without annotations. In the baseline ("floor"),
 * their hooks are empty. HAPTIC_BENCH_ROUTES sets the size (default 1000).
 */
import { readFileSync } from "node:fs";
import { Pool } from "undici";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { allDialects, nginx, site } from "../libraries/annotations/fixtures.ts";
import { ingress, workload } from "../libraries/harness/index.ts";
import { serve } from "../libraries/harness/proxy.ts";
import { recordRow } from "../support/report.ts";

const ROUTES = Number(process.env["HAPTIC_BENCH_ROUTES"] ?? 1000);
const ROUNDS = 15;
const CHANGES = 40;
const REQUESTS = 1000;
const HOOKS = [
  "ingress-options-500",
  "backend-directives-500",
  "ingress-route-500",
  "ingress-tls-500",
  "map-hostaliasregex-500",
  "frontend-routing-owner-500",
  "frontend-filters-200",
  "frontend-switching-000",
];

const childPids = () => readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").trim().split(" ");
/** CPU milliseconds of a single-threaded process. */
const cpuOf = (pid) => Number(readFileSync(`/proc/${pid}/schedstat`, "utf8").split(" ")[0]) / 1e6;

async function start(origin, snippets, annotated) {
  const live = allDialects({ snippets: { ...snippets, "global-settings-900-threads": "    nbthread 1\n" } });
  live.put(workload({ name: "web", address: origin.address, port: 8404 }), annotated);
  const rendered = await live.put(Array.from({ length: ROUTES }, (_, i) => site(`site-${i}`, undefined))).render();
  const others = childPids();
  const proxy = await serve(rendered);
  return {
    live,
    proxy,
    pid: childPids().find((pid) => !others.includes(pid)),
    pool: new Pool(`http://${proxy.address}:8080`, { connections: 32 }),
  };
}

async function addRoutes({ live }, round) {
  const before = process.threadCpuUsage();
  for (let i = 0; i < CHANGES; i++) await live.put(site(`new-${round}-${i}`, undefined)).render();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1000 / CHANGES;
}

async function sendRequests({ pool, pid }, host) {
  const before = cpuOf(pid);
  const send = async () =>
    assert.is(await (await pool.request({ method: "GET", path: "/healthz", headers: { host } })).body.text(), "OK\n");
  await Promise.all(Array.from({ length: REQUESTS }, send));
  return cpuOf(pid) - before;
}

async function compare(name, measure, measureFloor) {
  const times = [];
  const floors = [];
  for (let round = 0; round < ROUNDS; round++) {
    times.push(await measure(round));
    floors.push(await measureFloor(round));
  }
  const [p50, floor] = [times, floors].map((each) => each.sort((a, b) => a - b)[ROUNDS >> 1]);
  const max = times.at(-1);
  recordRow({ name, objects: ROUTES, p50, p95: max, p99: max, max, floor, ratio: p50 / floor });
}

test("the annotation libraries add little render time and HAProxy CPU to routes without annotations", async () => {
  const origin = await serve(await allDialects().render());
  const floor = await start(origin, Object.fromEntries(HOOKS.map((hook) => [`${hook}-annotations`, "{# off #}"])), []);
  const full = await start(origin, {}, [
    site("listed", nginx({ "allowlist-source-range": "127.0.0.0/8", "enable-cors": true })),
    ingress("limited", { "limited.test/a/(.*)": "web" }, {}, nginx({ "limit-rps": 5, "rewrite-target": "/$1" })),
  ]);
  await compare(
    "new plain route, render CPU",
    (round) => addRoutes(full, round),
    (round) => addRoutes(floor, round),
  );
  for (const [name, host] of [
    ["plain route", "site-0.test"],
    ["allow list and CORS", "listed.test"],
  ]) {
    await compare(
      `${name}, HAProxy CPU per ${REQUESTS} requests`,
      () => sendRequests(full, host),
      () => sendRequests(floor, "site-0.test"),
    );
  }
  for (const each of [floor.pool, full.pool, floor.proxy, full.proxy, origin]) await each.close();
});

test.run();

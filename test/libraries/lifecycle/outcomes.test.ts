/** The agent reports what requests got, from HAProxy's counters and its notes of failures. */
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { backendRef, gateway, listener, route } from "../gateway/objects.ts";
import { ingress } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [app] = await startApps("app", 1);
let cursor = "";

/** Adds up the new outcomes until they have this many requests. HAProxy counts a request just after its response. */
async function collect(pod: LivePod, count: number) {
  const total = { requests: 0, successes: 0, response: 0, other: 0, endings: [] };
  await eventually("the requests are counted", async () => {
    const report = await pod.client.outcomes(cursor);
    cursor = report.cursor;
    for (const { backend, requests, successes, errors, endings = [] } of report.readings.flatMap((r) => r.backends)) {
      if (!backend.includes("_app_")) continue;
      total.requests += requests;
      total.successes += successes;
      total.response += errors?.response ?? 0;
      total.other += errors?.other ?? 0;
      total.endings.push(...endings);
    }
    return total.requests >= count;
  });
  return total;
}

const NONE = { requests: 0, successes: 0, response: 0, other: 0, endings: [] };

podSuite("request outcomes", {}, (test) => {
  test("successful requests are counted once, and leave no note", async (pod) => {
    const site = ingress("site", { "site.test/": "app" }, {}, { "haproxy-haptic.org/timeout-server": "300ms" });
    await pod.deploy(serving("app", [app]), site, httpRoute("site", "app"));
    for (const host of ["site.test", "site.gateway.test"]) assert.is(await pod.outcome(host), app.name);
    assert.is((await pod.runtime("show map virt@haptic-outcomes")).trim(), "");
    assert.equal(await collect(pod, 2), { ...NONE, requests: 2, successes: 2 });
    assert.equal(await collect(pod, 0), NONE);
  });

  test("a pod's own error differs from HAProxy's", async (pod) => {
    app.status = 503;
    await pod.get("site.gateway.test");
    app.status = 200;
    assert.equal(await collect(pod, 1), { ...NONE, requests: 1, other: 1, endings: ["-- 503"] });
    assert.is(await pod.outcome("site.test", { path: "/hang" }), 504);
    assert.equal(await collect(pod, 1), { ...NONE, requests: 1, response: 1, endings: ["sH 504"] });
  });

  test("a new leader gets the earlier readings", async (pod) => {
    cursor = "";
    assert.is((await collect(pod, 4)).requests, 4);
  });

  test("counting goes on after a reload, and includes TCP connections", async (pod) => {
    const pid = await pod.workerPid();
    const parentRefs = [{ name: "edge", sectionName: "tcp" }];
    const stream = route("db", [{ backendRefs: [backendRef("app")] }], { parentRefs }, "TCPRoute");
    await pod.deploy(gateway("edge", [listener("http", "HTTP", 80), listener("tcp", "TCP", 9000)]), stream);
    await eventually("the reload", async () => (await pod.workerPid()) !== pid);
    for (const host of ["site.test", "db.tcp.test"]) assert.is(await pod.outcome(host), app.name);
    assert.equal(await collect(pod, 2), { ...NONE, requests: 2, successes: 2 });
  });
});

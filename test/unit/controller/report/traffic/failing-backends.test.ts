import { test } from "uvu";
import * as assert from "uvu/assert";
import { findFailingBackends, limitForStatus } from "../../../../../src/controller/report/traffic/failing-backends.ts";
import { ServerStates } from "../../../../../src/controller/report/traffic/server-states.ts";
import { withFacts } from "../../../../../src/diagnosis/explain/basis.ts";

const names = (count: number) => Array.from({ length: count }, (_, index) => `pod-${index}`);
const planOf = (count: number, port = 80) => {
  const servers = [...names(count).map((name) => ({ name, port })), { name: "old", port, weight: 0 }];
  return { backends: new Map([["web", { record: { name: "web", upstream: "shop/web:80", servers } }]]) };
};
const report = (server: string, state = "refusing") => ({ backend: "web", server, address: "10.0.0.1:80", state });
const judge = (plan, ...reports) => findFailingBackends(plan, reports).get("web");

function explainWith(plan, ...reports) {
  const endpoints = plan.backends.get("web").record.servers.map(({ name, port, weight }) => ({
    name,
    address: `10.0.0.1:${port}`,
    state: weight === 0 ? "draining" : "ready",
  }));
  const failing = limitForStatus(findFailingBackends(planOf(endpoints.length - 1), reports));
  const forwarded = { outcome: "forwarded", conditions: [], backend: { name: "web", endpoints } };
  return withFacts(forwarded, { failing, quarantined: [] });
}

test("BackendUnavailable is reported only if all of a backend's ready servers fail on the same HAProxy pod", () => {
  assert.is(judge(planOf(2), [report("pod-0")], [report("pod-1")]).reason, "ServersFailing");
  const { reason, object, message } = judge(planOf(2), [report("pod-0"), report("pod-1", "down")], []);
  assert.equal([reason, object], ["BackendUnavailable", "Service shop/web"]);
  assert.match(message, "1 of 2 ready pods refuses connections, and 1 of 2 ready pods fails its health check");
});

test("a backend is not reported as failing because of servers that are draining, were removed or have since changed port", () => {
  assert.is(judge(planOf(1), [report("old"), report("gone"), { ...report("pod-0"), backend: "sidecar" }]), undefined);
  assert.is(judge(planOf(1, 8080), [report("pod-0")]), undefined);
});

test("haptic explain predicts 503 for a backend whose 20 servers all fail on one HAProxy pod", () => {
  const { status, conditions } = explainWith(
    planOf(20),
    names(20).map((name) => report(name)),
    [],
  );
  assert.is(status, 503);
  assert.match(conditions.join(), "1 of 2 HAProxy pods report this");
});

test("haptic explain ignores a server failure that was reported before the server's port changed", () => {
  assert.is(explainWith(planOf(1, 8080), [report("pod-0")]).outcome, "forwarded");
});

test("the controller forgets an HAProxy pod's list of failing servers after three failed attempts in a row to refresh the list", async () => {
  let isUp = true;
  const failingServers = async () => (isUp ? [report("pod-0")] : Promise.reject(new Error("404")));
  const states = new ServerStates(
    () => ({ failingServers, close: async () => {} }),
    () => 0,
  );
  const changes = [];
  for (let round = 0; round < 4; round++, isUp = false) {
    changes.push(await states.poll(["a"], () => planOf(1), new AbortController().signal));
  }
  assert.equal([changes, states.failing], [[true, false, false, true], undefined]);
});

test.run();

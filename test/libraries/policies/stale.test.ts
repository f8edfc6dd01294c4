/** While a kind of policy is stale, exactly its new targets answer 503. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import {
  gateway,
  listener,
  podPort,
  resource,
  route,
  routeProblems,
  rule,
  withGatewayClass,
} from "../gateway/objects.ts";
import { reasons, type Rendered } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { serviceOf, startPod } from "./fixtures.ts";

const test = needing(base, missingHaproxy("3.4"));
const [web, other] = [await startPod("web"), await startPod("other")];

const http = (name: string, namespaces: object = { from: "Same" }) =>
  listener(name, "HTTP", 80, { hostname: `${name}.test`, allowedRoutes: { namespaces } });
const selective = http("labels", { from: "Selector", selector: { matchLabels: { edge: "yes" } } });
const edge = (...more) =>
  gateway("edge", [http("a"), selective, ...more], { allowedListeners: { namespaces: { from: "Same" } } });
const team = (labels: object) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name: "team", labels } });
const site = (name: string, spec = {}, more = {}) => route(name, [rule(`/${name}`, "web", more)], spec);
const on = (...names: string[]) => ({ parentRefs: names.map((sectionName) => ({ name: "edge", sectionName })) });

const libraries = withGatewayClass().put(
  edge(http("b")),
  team({}),
  serviceOf("web", web),
  serviceOf("other", other),
  serviceOf("team/web", web),
  ["same", "grown", "edited", "recreated"].map((name) => site(name)),
  site("renamed", {}, { name: "old" }),
  site("attached", on("a")),
  site("hosts", { hostnames: ["a.test"] }),
  site("early", { parentRefs: [{ kind: "ListenerSet", name: "set" }] }),
  route("team/guest", [rule("/guest", "web")], { parentRefs: [{ name: "edge", namespace: "default" }] }),
);

async function interrupt(alias: string): Promise<void> {
  libraries.gaps.clear();
  await libraries.render();
  libraries.gaps.set(alias, { before: libraries.snapshot(), isStale: true, decided: Promise.resolve() });
}

async function assertAnswers(expected: Record<string, string | number>): Promise<Rendered> {
  const rendered = await libraries.render();
  const proxy = await serve(rendered);
  const actual: typeof expected = {};
  try {
    for (const request of Object.keys(expected)) {
      const [, name, path] = /^(\w+)(.*)/.exec(request)!;
      actual[request] = (await proxy.request({ host: `${name}.test`, path, port: podPort(rendered) })).outcome;
    }
  } finally {
    await proxy.close();
  }
  assert.equal(actual, expected);
  return rendered;
}

const each = (requests: string[], answer: string | number) =>
  Object.fromEntries(requests.map((request) => [request, answer]));

test("a watch that fails and recovers reruns no snippet", async () => {
  await interrupt("routePolicies");
  assert.is((await libraries.render()).result.stats.executed, 0);
  libraries.gaps.clear();
  assert.is((await libraries.render()).result.stats.executed, 0);
});

test("new routes, rules and attachments answer 503 until HAProxyRoutePolicies are current", async () => {
  await interrupt("routePolicies");
  const recreated = site("recreated");
  const challenge = "/.well-known/acme-challenge/token";
  libraries.put(
    edge(http("b", { from: "All" }), http("c")),
    team({ edge: "yes" }),
    resource("ListenerSet", "set", { parentRef: { name: "edge" }, listeners: [http("set")] }),
    site("new"),
    route("grown", [rule("/added", "web"), rule("/grown", "web")]),
    route("edited", [rule("/edited", "other")]),
    { ...recreated, metadata: { ...recreated.metadata, uid: "second" } },
    site("renamed", {}, { name: "new" }),
    site("attached", on("a", "b")),
    site("hosts", { hostnames: ["a.test", "b.test"] }),
    route("solver", [rule({ path: { type: "Exact", value: challenge } }, "web")]),
  );
  const closed = [
    "a/new",
    "a/added",
    "a/recreated",
    "a/renamed",
    "b/attached",
    "b/hosts",
    "c/same",
    "set/early",
    "b/guest",
    "labels/guest",
  ];
  const served = ["a/same", "b/same", "a/grown", "a/attached", "a/hosts", `a${challenge}`];
  const rendered = await assertAnswers({ ...each(closed, 503), ...each(served, "web"), "a/edited": "other" });
  assert.equal(reasons(rendered, "HTTPRoute default/new"), ["PolicyWatchStale"]);
  assert.is(routeProblems(rendered, "grown"), "");
  libraries.gaps.clear();
  await assertAnswers(each(closed, "web"));
});

test("only new backends answer 503 until BackendTLSPolicies are current", async () => {
  await interrupt("backendTLSPolicies");
  libraries.put(site("fresh"), route("same", [rule("/same", "web"), rule("/more", "web"), rule("/other", "other")]));
  await assertAnswers({ "a/same": "web", "a/more": "web", "a/other": 503, "a/fresh": 503 });
  libraries.gaps.clear();
  await assertAnswers({ "a/other": "other", "a/fresh": "web" });
});

for (const isStale of [false, true])
  test(`a route that arrives during a reconnect ${isStale ? "is closed if that fails" : "is served if that succeeds"}`, async () => {
    const gap = {
      before: libraries.snapshot(),
      isStale: undefined,
      get decided() {
        return Promise.resolve().then(() => void (gap.isStale = isStale));
      },
    };
    libraries.gaps.set("routePolicies", gap);
    libraries.put(site(`during-${isStale}`));
    await assertAnswers({ [`a/during-${isStale}`]: isStale ? 503 : "web" });
  });

test("new GRPCRoutes, TLSRoutes and TCPRoutes wait for their policies too", async () => {
  libraries.put(edge(listener("tcp", "TCP", 5432), listener("tls", "TLS", 443, { tls: { mode: "Passthrough" } })));
  await interrupt("routePolicies");
  const kinds = ["GRPCRoute", "TLSRoute", "TCPRoute"];
  libraries.put(kinds.map((kind) => route("new", [{ backendRefs: [{ name: "web", port: 80 }] }], {}, kind)));
  const rendered = await libraries.render();
  for (const kind of kinds) assert.ok(reasons(rendered, `${kind} default/new`).includes("PolicyWatchStale"), kind);
});

test.run();

/** While a kind of policy is stale, its new targets answer 503, and served requests keep their earlier rule. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { asks, filtered } from "../gateway/filter-objects.ts";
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
const web = await startPod("web");
const other = await startPod("other");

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

/** From now on, reads of `alias` give `state`. */
async function interrupt(alias: string, state = "failed"): Promise<void> {
  recover();
  await libraries.render();
  asked.clear();
  const stateOf = ({ watch, namespace }) => (asked.add(`${watch} ${namespace}`), watch === alias ? state : "confirmed");
  libraries.tracker = { served: libraries.snapshot(), stateOf, isPolicyKind: () => false };
}

const asked = new Set<string>();
const recover = () => (libraries.tracker = undefined);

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
  recover();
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
    "b/attached",
    "b/hosts",
    "c/same",
    "set/early",
    "b/guest",
    "labels/guest",
  ];
  const served = ["a/same", "b/same", "a/grown", "a/renamed", "a/attached", "a/hosts", `a${challenge}`];
  const rendered = await assertAnswers({ ...each(closed, 503), ...each(served, "web"), "a/edited": "other" });
  assert.equal(reasons(rendered, "HTTPRoute default/new"), ["PolicyWatchStale"]);
  assert.is(routeProblems(rendered, "grown"), "");
  recover();
  await assertAnswers(each(closed, "web"));
});

test("only new backends answer 503 until BackendTLSPolicies are current", async () => {
  await interrupt("backendTLSPolicies");
  libraries.put(site("fresh"), route("same", [rule("/same", "web"), rule("/more", "web"), rule("/other", "other")]));
  await assertAnswers({ "a/same": "web", "a/more": "web", "a/other": 503, "a/fresh": 503 });
  recover();
  await assertAnswers({ "a/other": "other", "a/fresh": "web" });
});

const only = (policy: string, name: string, sectionName?: string) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyRoutePolicy",
  metadata: { name: policy, namespace: "default" },
  spec: {
    targetRefs: [{ group: "gateway.networking.k8s.io", kind: "HTTPRoute", name, sectionName }],
    sourceAddress: { allow: ["192.0.2.1"] },
  },
});
const annotated = (object, annotations) => ({ ...object, metadata: { ...object.metadata, annotations } });
const ALLOW = { "haproxy-haptic.org/allowlist-source-range": "192.0.2.1" };
const redirect = (statusCode: number) => ({ filters: [{ type: "RequestRedirect", requestRedirect: { statusCode } }] });
const withQuery = (value: string) => ({ path: { value }, queryParams: [{ name: "q", value: "1" }] });

/** For each route: its revisions before and after an edit that moves it to another Service, and what waits meanwhile. */
const EDITS = {
  moved: [[rule("/moved", "web")], [rule("/moved", "other")], { "a/moved": "web" }],
  wide: [[rule("/wide/a", "web")], [rule("/wide", "other")], { "a/wide/a": "web", "a/wide/b": 503 }],
  narrow: [[rule("/narrow", "web")], [rule("/narrow/a", "other")], { "a/narrow/a": "web", "a/narrow/b": 404 }],
  removed: [
    [rule("/removed/a", "web"), rule("/removed/b", "web")],
    [rule("/removed/b", "other")],
    { "a/removed/a": 404, "a/removed/b": "web" },
  ],
  split: [
    [rule("/split", "web")],
    [rule("/split/v2", "other"), rule("/split", "web")],
    { "a/split/v2": "web", "a/split": "web" },
  ],
  filtered: [[rule("/filtered", "web", redirect(301))], [rule("/filtered", "other")], { "a/filtered": 301 }],
  merged: [
    [rule("/merged", "web"), rule("/merged/old", "web", redirect(301))],
    [rule("/merged", "other")],
    { "a/merged/old": 301, "a/merged": "web" },
  ],
  query: [
    [rule(withQuery("/query"), "web")],
    [rule("/query/a", "other")],
    { "a/query/a?q=1": "web", "a/query/a": 503, "a/query/b?q=1": 404 },
  ],
  regex: [
    [rule({ path: { type: "RegularExpression", value: "/regex/[ab]" } }, "web")],
    [rule({ path: { type: "RegularExpression", value: "/regex/[bc]" } }, "other")],
    { "a/regex/a": 404, "a/regex/b": "web", "a/regex/c": 503 },
  ],
};

test("while an edit waits, requests that both revisions match keep their earlier rule", async () => {
  const edits = Object.entries(EDITS);
  libraries.put(edits.map(([name, [before]]) => route(name, before)));
  libraries.put(site("host", { hostnames: ["a.test"] }));
  await interrupt("backendTLSPolicies");
  libraries.put(edits.map(([name, [, after]]) => route(name, after)));
  libraries.put(route("host", [rule("/host", "other")], { hostnames: ["a.test", "c.test"] }));
  const expected = Object.assign({ "a/host": "web", "c/host": 503 }, ...edits.map(([, [, , answers]]) => answers));
  const rendered = await assertAnswers(expected);
  assert.equal(reasons(rendered, "HTTPRoute default/moved"), ["PolicyWatchStale"]);
  assert.match(JSON.stringify([...rendered.result.effects.statusPatches.values()]), "An edit waits for policies");
  recover();
  await assertAnswers(each(["a/moved", "a/wide/b", "a/filtered", "a/merged/old", "a/regex/c", "c/host"], "other"));
});

test("a kept rule keeps the guards that the edit removes, and gains those that it adds", async () => {
  const moved = (name: string, more = {}) => route(name, [rule(`/${name}`, "other", more)]);
  const passing = { "haproxy-haptic.org/allowlist-source-range": "127.0.0.0/8" };
  libraries.put(annotated(site("unguarded"), ALLOW), site("guarded"), site("passed"), site("targeted"));
  libraries.put(site("named", {}, { name: "old" }), only("named", "named", "old"));
  await interrupt("backendTLSPolicies");
  libraries.put(moved("unguarded"), annotated(moved("guarded"), ALLOW), annotated(moved("passed"), passing));
  libraries.put(moved("targeted"), only("targeted", "targeted"));
  libraries.put(moved("named", { name: "new" }), only("named", "named", "new"));
  await assertAnswers({ ...each(["a/unguarded", "a/guarded", "a/targeted", "a/named"], 403), "a/passed": "web" });
  recover();
  await assertAnswers({ "a/unguarded": "other", "a/guarded": 403, "a/passed": "other" });
});

const block = (match) => rule(match, "web", { backendRefs: [] });

test("while a read is late, the requests of a new or renamed route reach no wider rule", async () => {
  libraries.put(site("late"), route("late-block", [block("/late/admin")]));
  await interrupt("routePolicies", "pending");
  libraries.put(route("late-new", [rule("/late/new", "other")]));
  libraries.put(route("late-renamed", [block("/late/admin")])).remove(route("late-block", []));
  const rendered = await assertAnswers({ "a/late": "web", "a/late/new": 503, "a/late/admin": 503 });
  assert.equal(reasons(rendered, "HTTPRoute default/late-new"), []);
});

test("an earlier rule does not get the requests that another route took from it", async () => {
  const taken = [block("/app/admin"), block("/app/ops"), block(withQuery("/app/search"))];
  const parentRefs = [{ name: "edge", namespace: "default", sectionName: "b" }];
  const rival = route("team/rival", taken, { parentRefs });
  libraries.put(edge(http("b", { from: "All" })), site("app"), rival);
  await interrupt("routePolicies");
  const moved = [block("/app/admin"), block("/app/ops/logs"), block("/app/search")];
  libraries.put(route("app", [rule("/app", "web"), ...moved]));
  const kept = each(["b/app", "b/app/search", "a/app/admin"], "web");
  await assertAnswers({ ...kept, "b/app/admin": 500, "b/app/search?q=1": 500, "b/app/ops/logs": 503 });
  libraries.remove(rival);
  await assertAnswers({ ...kept, ...each(["b/app/admin", "b/app/search?q=1", "b/app/ops/logs"], 503) });
});

test("an earlier rule for all hostnames does not get the requests of a route for one of them", async () => {
  const rival = route("one-host", [block("/all/admin")], { ...on("any"), hostnames: ["one.test"] });
  libraries.put(edge(http("b", { from: "All" }), listener("any", "HTTP", 80)), site("all", on("any")), rival);
  await interrupt("routePolicies");
  libraries.put(route("all", [rule("/all", "web"), block("/all/admin")], on("any"))).remove(rival);
  await assertAnswers({ "one/all/admin": 503, "two/all/admin": "web" });
});

test("a kept rule leaves the paths of hundreds of other routes alone, and does not take those of a deleted one", async () => {
  const paths = Array.from({ length: 500 }, (_, index) => route(`many-${index}`, [rule(`/many/${index}`, "other")]));
  libraries.put(site("many"), paths);
  await interrupt("backendTLSPolicies");
  libraries.put(route("many", [rule("/many", "other")]), route("many-1", [rule("/many/1", "web")]));
  await assertAnswers({ "a/many": "web", ...each(["a/many/0", "a/many/1", "a/many/2"], "other") });
  libraries.remove(paths[0]);
  await assertAnswers({ "a/many": "web", "a/many/0": 503, "a/many/2": "other" });
  libraries.remove(paths);
});

test("a kept rule stays served when routes with hundreds of matches are only relabelled", async () => {
  const revision = (object, generation, release) => ({
    ...object,
    metadata: { ...object.metadata, generation, labels: { release } },
  });
  const items = Array.from({ length: 210 }, (_, index) => route(`item-${index}`, [rule(`/shop/${index}`, "web")]));
  libraries.put(
    site("shop"),
    items.map((item) => revision(item, 1, "old")),
  );
  await interrupt("backendTLSPolicies");
  libraries.put(
    route("shop", [rule("/shop", "other")]),
    items.map((item) => revision(item, 1, "new")),
  );
  await assertAnswers({ "a/shop": "web", "a/shop/0": "web" });
  libraries.put(revision(route("item-0", [rule("/moved", "web")]), 2, "new"));
  await assertAnswers({ "a/shop": "web", "a/shop/0": 503, "a/shop/1": "web" });
  libraries.remove(items);
});

test("a rule that keeps its match stays served beside hundreds of previews of the same path", async () => {
  const previews = Array.from({ length: 210 }, (_, index) => {
    const match = { path: { value: "/main" }, queryParams: [{ name: "preview", value: String(index) }] };
    return route(`preview-${index}`, [block(match)]);
  });
  libraries.put(site("main"), previews);
  await interrupt("backendTLSPolicies");
  libraries.put(route("main", [rule("/main", "other")]));
  await assertAnswers({ "a/main": "web", "a/main?preview=0": 500 });
  libraries.remove(previews[0]);
  await assertAnswers({ "a/main": "web", "a/main?preview=0": 503, "a/main?preview=1": 500 });
  libraries.remove(previews);
});

test("policies are read only for what is new, and only in the namespaces where they could be", async () => {
  await interrupt("");
  libraries.put(
    route("late", [rule("/late", "web", redirect(302))]),
    serviceOf("unused", web),
    team({ edge: "yes", a: "b" }),
  );
  await libraries.render();
  assert.equal([...asked], []);
  libraries.put(
    route("team/visitor", [rule("/visitor", "web")], { parentRefs: [{ name: "edge", namespace: "default" }] }),
  );
  await libraries.render();
  assert.equal([...asked].sort(), ["backendTLSPolicies team", "routePolicies default", "routePolicies team"]);
});

test("new GRPCRoutes, TLSRoutes and TCPRoutes wait for their policies too", async () => {
  libraries.put(edge(listener("tcp", "TCP", 5432), listener("tls", "TLS", 443, { tls: { mode: "Passthrough" } })));
  await interrupt("routePolicies");
  const kinds = ["GRPCRoute", "TLSRoute", "TCPRoute"];
  libraries.put(kinds.map((kind) => route("new", [{ backendRefs: [{ name: "web", port: 80 }] }], {}, kind)));
  const rendered = await libraries.render();
  for (const kind of kinds) assert.ok(reasons(rendered, `${kind} default/new`).includes("PolicyWatchStale"), kind);
});

test("an edited Gateway keeps its listeners' auth services, and a new one waits for its TLS policy", async () => {
  libraries.put(edge(filtered("kept", asks("web")), filtered("moved", asks("web"))), site("filtered"));
  await interrupt("backendTLSPolicies");
  libraries.put(edge(filtered("kept", asks("web")), filtered("moved", asks("other"))));
  await assertAnswers({ "kept/filtered": "web", "moved/filtered": 500 });
  recover();
  await assertAnswers({ "moved/filtered": "web" });
});

test.run();

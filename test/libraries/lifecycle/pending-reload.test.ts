/** While a reload waits for its rate limit, everything else changes at once, and what depends on it fails closed. */
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { caBundle, resource } from "../gateway/objects.ts";
import { ingress, issue, secret, service, startBackend, workload } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [one, two, three] = await startApps("app", 3);
const identity = await issue(["backend.test"]);
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });
const HTTPS = { appProtocol: "https" };

const annotated = (name: string, target: string, annotations: Record<string, string>, route = `${name}.test/`) =>
  ingress(
    name,
    { [route]: target },
    {},
    Object.fromEntries(Object.entries(annotations).map(([key, value]) => [`haproxy-haptic.org/${key}`, value])),
  );
const sticky = (cookie: string, more = {}) =>
  annotated("sticky", "sticky", { affinity: "cookie", "session-cookie-name": cookie, ...more });
const allow = (range: string) => ({ "allowlist-source-range": range });
const policy = (name: string, validation: object) =>
  resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: {
      hostname: "backend.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      ...validation,
    },
  });
const wrongSan = { subjectAltNames: [{ type: "URI", uri: "spiffe://other" }] };

const objects = [
  ["web", "sticky", "admin", "blue"].map((name) => serving(name, [one])),
  serving("green", [two]),
  ["san", "host"].map((name) => [workload({ ...secure, name }, HTTPS), httpRoute(name, name)]).flat(2),
  caBundle("ca", identity.ca),
  secret("tls", await issue(["first"])),
  ingress("tls", { "tls.test/": "web" }, { tls: [{ hosts: ["tls.test"], secretName: "tls" }] }),
  sticky("a", allow("127.0.0.0/8")),
  annotated("guarded", "web", allow("127.0.0.0/8")),
  annotated("moved", "admin", allow("10.0.0.0/8")),
  annotated("switched", "blue", {}),
  httpRoute("site", "web"),
];

/** Applies the objects, and asserts that the worker is still the same one. */
async function defer(pod: LivePod, ...changed: object[]): Promise<void> {
  const pid = await pod.workerPid();
  assert.is(await pod.deploy(...changed), "scheduled");
  const { op_results: results, reload_owed: owed } = (await pod.client.state()).last_apply!;
  assert.equal([results.filter(({ ok }) => !ok), owed, await pod.workerPid()], [[], undefined, pid]);
}

const agent = { reloadIntervalMs: 3_600_000 };

podSuite("a pending reload", { agent }, (test) => {
  test("a route whose backend needs the reload keeps serving, and follows its endpoints", async (pod) => {
    assert.is(await pod.deploy(...objects), "reload");
    for (const [cookie, app] of [
      ["b", one],
      ["c", two],
      ["d", three],
    ] as const) {
      await defer(pod, sticky(cookie, allow("127.0.0.0/8")));
      await defer(pod, serving("sticky", [app]));
      assert.is(await pod.outcome("sticky.test"), app.name);
    }
  });

  test("a narrowed allow list applies at once, also on the route that waits", async (pod) => {
    await defer(pod, annotated("guarded", "web", allow("127.0.0.9/32")), sticky("e", allow("127.0.0.9/32")));
    const outcomes = (from) => Promise.all(["guarded.test", "sticky.test"].map((host) => pod.outcome(host, { from })));
    assert.equal(await outcomes("127.0.0.1"), [403, 403]);
    assert.equal(await outcomes("127.0.0.9"), ["app-1", "app-3"]);
  });

  test("endpoints, certificates and routes to loaded backends change at once", async (pod) => {
    await defer(pod, serving("web", [two]), secret("tls", await issue(["renewed"])), httpRoute("new", "web"));
    const { certificate, outcome } = await pod.get("tls.test", { tls: true });
    assert.equal([certificate, outcome], ["renewed", "app-2"]);
    assert.equal([await pod.outcome("site.gateway.test"), await pod.outcome("new.gateway.test")], ["app-2", "app-2"]);
    pod.libraries.remove(httpRoute("new", "web"));
    await defer(pod);
    assert.is(await pod.outcome("new.gateway.test"), 404);
  });

  test("a stream survives when its endpoint leaves and returns", async (pod) => {
    const stream = await pod.openStream("site.gateway.test");
    await defer(pod, serving("web", [one]));
    await defer(pod, serving("web", [two]));
    assert.equal([await pod.outcome("site.gateway.test"), await stream.isOpen()], ["app-2", true]);
    stream.close();
  });

  test("a new BackendTLSPolicy is never bypassed, and undoing it reopens the route", async (pod) => {
    const outcomes = () => Promise.all(["san", "host"].map((name) => pod.outcome(`${name}.gateway.test`)));
    assert.equal(await outcomes(), ["secure", "secure"]);
    const policies = [policy("san", wrongSan), policy("host", { hostname: "other.test" })];
    await defer(pod, policies);
    assert.equal(await outcomes(), [503, 503]);
    pod.libraries.remove(policies);
    await defer(pod);
    assert.equal(await outcomes(), ["secure", "secure"]);
  });

  test("a route that moves to another Service loses no request", async (pod, version) => {
    await defer(pod, annotated("switched", "green", {}));
    assert.is(await pod.outcome("switched.test"), version === "3.4" ? "app-2" : "app-1");
  });

  test("a route that moves and drops its guard does not expose its previous Service", async (pod) => {
    assert.is(await pod.outcome("moved.test"), 403);
    await defer(pod, annotated("moved", "green", { affinity: "cookie", "session-cookie-name": "moved" }));
    assert.is(await pod.outcome("moved.test"), 503);
  });

  test("a new path whose backend needs the reload does not fall to a shorter route", async (pod) => {
    await defer(
      pod,
      annotated("inner", "admin", { affinity: "cookie", "session-cookie-name": "inner" }, "tls.test/admin"),
    );
    assert.is(await pod.outcome("tls.test", { path: "/admin" }), 503);
  });

  test("a new leader keeps applying access rules and endpoints", async (pod) => {
    await pod.failOver();
    await defer(pod, annotated("guarded", "web", allow("127.0.0.1/32")), serving("web", [three]));
    assert.equal(
      [await pod.outcome("guarded.test"), await pod.outcome("guarded.test", { from: "127.0.0.9" })],
      ["app-3", 403],
    );
  });

  test("the reload brings everything that waited", async (pod) => {
    await pod.agent().close();
    await pod.startAgent();
    await until("the reload", async () => (await pod.outcome("moved.test")) === "app-2");
    assert.match((await pod.get("sticky.test", { from: "127.0.0.9" })).headers["set-cookie"]![0], /^e=/);
    assert.equal(
      [await pod.outcome("switched.test"), await pod.outcome("tls.test", { path: "/admin" })],
      ["app-2", "app-1"],
    );
  });
});

const expressions = (...list: string[]) =>
  service("expressions", undefined, { annotations: { list: list.join("\n") } });
const snippets = {
  "backend-profile-500-own": `
{% if resources.services.GetSingle("default", "everywhere") %}
http-response set-header X-Frame-Options DENY
{% end %}
`,
  "map-path-regex-100-own": `
{% for _, name := range []string{"a", "z"} %}
{% if expression := resources.services.GetSingle("default", name) | dig_string("", "metadata", "annotations", "regex"); expression != "" %}
{{ expression }} BACKEND:default_web_80
{% end %}
{% end %}
`,
  "frontend-filters-100-private": `
    {% if resources.services.GetSingle("default", "private") %}
    http-request deny if { var(txn.host) -m str private.test }
    {% end %}
    {% patterns := resources.services.GetSingle("default", "expressions") | dig_string("", "metadata", "annotations", "list") %}
    http-request deny if { path -m reg -f {{ fileRegistry.Register("map", "expressions.map", patterns + "\\n") }} }
`,
};

podSuite("pending frontend rules", { agent, snippets }, (test) => {
  test("a new route stays closed while the reload may bring its guard", async (pod) => {
    await pod.deploy(
      serving("web", [one]),
      annotated("open", "web", {}),
      annotated("guarded", "web", allow("127.0.0.0/8")),
    );
    await defer(pod, serving("private", [one]));
    await defer(pod, annotated("private", "web", {}), annotated("guarded", "web", allow("10.0.0.0/8")));
    assert.equal([await pod.outcome("private.test"), await pod.outcome("guarded.test")], [503, 403]);
  });

  test("a new rule for all backends closes no route", async (pod) => {
    await defer(pod, service("everywhere"));
    await defer(pod, serving("web", [two]));
    assert.is(await pod.outcome("open.test"), "app-2");
    await defer(pod, serving("web", [one]));
  });

  test("access rules still change after an operation has failed", async (pod) => {
    await defer(pod, expressions("^/one"));
    assert.is(await pod.deploy(expressions("^/one", "^/(")), "scheduled");
    assert.match((await pod.client.state()).reload_owed!, "rejected");
    await pod.deploy(expressions("^/two"), annotated("guarded", "web", allow("127.0.0.0/8")));
    const outcomes = ["/one", "/two"].map((path) => pod.outcome("guarded.test", { path }));
    assert.equal(await Promise.all(outcomes), ["app-1", 403]);
    assert.is((await pod.client.state()).worker_ops_plan_id, "");
  });

  test("an ordered map is replaced with its closed routes still closed", async (pod) => {
    const regex = (name: string) => service(name, undefined, { annotations: { regex: `^${name}\\.test/[0-9]+` } });
    await pod.deploy(regex("z"), annotated("z", "web", {}, "z.test/other"), annotated("a", "web", {}, "a.test/other"));
    await pod.deploy(regex("a"));
    assert.ok((await pod.client.state()).last_apply!.op_results.some(({ kind, ok }) => kind === "map_replace" && ok));
    assert.equal(
      [await pod.outcome("z.test", { path: "/1" }), await pod.outcome("a.test", { path: "/1" })],
      [503, 503],
    );
  });
});

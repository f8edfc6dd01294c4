/** While a reload waits for its rate limit, everything else changes at once, and what depends on it fails closed. */
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { createRevokedClient } from "../annotations/revocation.ts";
import { backendRef, caBundle, certificates, filter, gateway, listener, resource } from "../gateway/objects.ts";
import { ingress, issue, secret, service, startBackend, workload } from "../harness/index.ts";
import { agent, annotated, basicAuth, defer, PASSWORD_HASHES, passwords } from "./pending.ts";
import { httpRoute, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [one, two, three] = await startApps("app", 3);
const identity = await issue(["backend.test"]);
const secure = await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } });
const HTTPS = { appProtocol: "https" };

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
  ["green", "unrouted"].map((name) => serving(name, [two])),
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

podSuite("a pending reload", { agent }, (test) => {
  test("a route whose backend change awaits a reload keeps serving, and still gets endpoint updates", async (pod) => {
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

  test("a narrowed IP allow list applies immediately, even on a route whose backend change awaits a reload", async (pod) => {
    await defer(pod, annotated("guarded", "web", allow("127.0.0.9/32")), sticky("e", allow("127.0.0.9/32")));
    const outcomes = (from) => Promise.all(["guarded.test", "sticky.test"].map((host) => pod.outcome(host, { from })));
    assert.equal(await outcomes("127.0.0.1"), [403, 403]);
    assert.equal(await outcomes("127.0.0.9"), ["app-1", "app-3"]);
  });

  test("while a reload is pending, endpoints, certificates and routes to existing backends update immediately", async (pod) => {
    await defer(pod, serving("web", [two]), secret("tls", await issue(["renewed"])), httpRoute("new", "web"));
    const { certificate, outcome } = await pod.get("tls.test", { tls: true });
    assert.equal([certificate, outcome], ["renewed", "app-2"]);
    assert.equal([await pod.outcome("site.gateway.test"), await pod.outcome("new.gateway.test")], ["app-2", "app-2"]);
    pod.libraries.remove(httpRoute("new", "web"));
    await defer(pod);
    assert.is(await pod.outcome("new.gateway.test"), 404);
  });

  test("while a reload is pending, a stream stays open when its endpoint is removed and added again", async (pod) => {
    const stream = await pod.openStream("site.gateway.test");
    await defer(pod, serving("web", [one]));
    await defer(pod, serving("web", [two]));
    assert.equal([await pod.outcome("site.gateway.test"), await stream.isOpen()], ["app-2", true]);
    stream.close();
  });

  test("an HTTPRoute returns 503 while a change to its Service's BackendTLSPolicy awaits an HAProxy reload", async (pod) => {
    const outcomes = () => Promise.all(["san", "host"].map((name) => pod.outcome(`${name}.gateway.test`)));
    assert.equal(await outcomes(), ["secure", "secure"]);
    const policies = [policy("san", wrongSan), policy("host", { hostname: "other.test" })];
    await defer(pod, policies);
    assert.equal(await outcomes(), [503, 503]);
    pod.libraries.remove(policies);
    await defer(pod);
    assert.equal(await outcomes(), ["secure", "secure"]);
  });

  test("while a reload is pending, a route that switches to another Service keeps serving", async (pod, version) => {
    await defer(pod, annotated("switched", "green", {}));
    assert.is(await pod.outcome("switched.test"), version === "3.4" ? "app-2" : "app-1");
  });

  test("a route that drops its IP allow list and switches to a new Service returns 503 until HAProxy reloads", async (pod) => {
    assert.is(await pod.outcome("moved.test"), 403);
    await defer(pod, annotated("moved", "unrouted", { affinity: "cookie", "session-cookie-name": "moved" }));
    assert.is(await pod.outcome("moved.test"), 503);
  });

  test("a new path whose backend awaits a reload returns 503 instead of matching a shorter prefix", async (pod) => {
    await defer(
      pod,
      annotated("inner", "unrouted", { affinity: "cookie", "session-cookie-name": "inner" }, "tls.test/admin"),
    );
    assert.is(await pod.outcome("tls.test", { path: "/admin" }), 503);
  });

  test("after a controller failover during a pending reload, the new leader applies endpoint and allow list changes immediately", async (pod) => {
    const outcomes = (...hosts: string[]) => Promise.all(hosts.map((host) => pod.outcome(host, { from: "127.0.0.9" })));
    await pod.failOver();
    await defer(pod, sticky("e", allow("127.0.0.8/29")), serving("sticky", [one]), httpRoute("new", "web"));
    assert.equal(await outcomes("sticky.test", "new.gateway.test", "moved.test"), ["app-1", "app-2", 503]);
    await pod.uploadPlan();
    await pod.failOver({ hasPlans: true });
    await defer(pod, sticky("e", allow("127.0.0.9/32")), serving("sticky", [two]), httpRoute("newer", "web"));
    assert.equal(await outcomes("sticky.test", "newer.gateway.test", "moved.test"), ["app-2", "app-2", 503]);
  });

  test("a new controller leader updates allow lists and endpoints although the pod's snapshot is outdated", async (pod) => {
    await pod.failOver({ hasPlans: true });
    await defer(pod, annotated("guarded", "web", allow("127.0.0.1/32")), serving("web", [three]));
    assert.equal(
      [await pod.outcome("guarded.test"), await pod.outcome("guarded.test", { from: "127.0.0.9" })],
      ["app-3", 403],
    );
  });

  test("new backends and affinity cookie changes that awaited a reload take effect once HAProxy reloads", async (pod) => {
    await pod.agent().close();
    await pod.startAgent();
    await until("the reload", async () => (await pod.outcome("moved.test")) === "app-2");
    assert.match((await pod.get("sticky.test", { from: "127.0.0.9" })).headers["set-cookie"]![0], /^e=/);
    assert.equal(
      [await pod.outcome("switched.test"), await pod.outcome("tls.test", { path: "/admin" })],
      ["app-2", "app-2"],
    );
  });
});

const { secretData, emptyList, valid, revoked } = await createRevokedClient();
const clientCa = (name: string, data: Record<string, string>) => ({
  ...passwords(name, ""),
  data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, btoa(text)])),
});
const mutual = (name: string, ca?: string, host = name, path = "/") => {
  const route = annotated(name, "web", ca === undefined ? {} : { "auth-tls-secret": ca }, `${host}.test${path}`);
  return { ...route, spec: { ...route.spec, tls: [{ hosts: [`${host}.test`], secretName: host }] } };
};
const weighted = (...weights: [string, number][]) =>
  httpRoute("split", "", { backendRefs: weights.map(([name, weight]) => backendRef(name, { weight })) });
const affinity = { affinity: "cookie", "session-cookie-name": "path" };
const regex = { "path-type": "regex" };
const PATH_EDITS = {
  widened: [
    annotated("widened", "web", {}, "widened.test/api/v1"),
    annotated("widened", "web", {}, "widened.test/api"),
  ],
  exact: [annotated("exact", "web", {}, "=exact.test/api/v1"), annotated("exact", "web", {}, "exact.test/api/v1")],
  beside: [annotated("root", "web", {}, "beside.test/"), annotated("api", "web", {}, "beside.test/api")],
  regex: [
    annotated("regex", "web", regex, "~regex.test/api/v[12]"),
    annotated("regex", "web", regex, "~regex.test/a.*"),
  ],
  // The cookie's path is part of the backend, so this edit changes the map key and the backend together.
  cookie: [
    annotated("cookie", "own", affinity, "cookie.test/api/v1"),
    annotated("cookie", "own", affinity, "cookie.test/api"),
  ],
  "match.gateway": [{ type: "Exact", value: "/api/v1" }, { value: "/api" }].map((path) =>
    httpRoute("match", "web", { matches: [{ path }] }),
  ),
  "regex.gateway": ["/api/v[12]", "/a.*"].map((value) =>
    httpRoute("regex", "web", { matches: [{ path: { type: "RegularExpression", value } }] }),
  ),
};

podSuite("ordinary edits while a reload is pending", { agent }, (test) => {
  test("an added or edited path is served while other tenants' changes await a reload", async (pod) => {
    await pod.deploy(
      ["web", "own", "slow", "retried", "stable", "pages", "auth"].map((name) => serving(name, [one])),
      Object.values(PATH_EDITS).map(([before]) => before),
      [passwords("users", PASSWORD_HASHES[0]), annotated("other", "web", { "auth-secret": "users" })],
      [annotated("slow", "slow", {}), annotated("first", "slow", { "timeout-server": "9s" }, "handed.test/")],
      [httpRoute("retried", "retried"), weighted(["stable", 1]), annotated("login", "web", {})],
      [clientCa("clients", { ...secretData, "ca.crl": emptyList }), mutual("mutual", "clients"), mutual("later")],
      [secret("mutual", await issue(["mutual.test"])), secret("later", await issue(["later.test"]))],
    );
    await defer(
      pod,
      passwords("users", PASSWORD_HASHES[1]),
      annotated("logs", "web", { "access-log": "false", forwardfor: "ignore", "custom-errors": "404" }),
      gateway("second", [listener("http", "HTTP", 80)]),
    );
    await defer(pod, ...Object.values(PATH_EDITS).map(([, after]) => after!));
    for (const name of Object.keys(PATH_EDITS)) {
      assert.is(await pod.outcome(`${name}.test`, { path: "/api/v1" }), "app-1", name);
    }
    await defer(pod, serving("own", [two]));
    assert.is(await pod.outcome("cookie.test", { path: "/api" }), "app-2");
  });

  test("a route whose new timeouts or retries await a reload keeps serving, and still gets endpoint updates", async (pod) => {
    const retried = (request: string) =>
      httpRoute("retried", "retried", { retry: { attempts: 7 }, timeouts: { request } });
    const hosts = ["slow.test", "retried.gateway.test"];
    await defer(
      pod,
      annotated("slow", "slow", { "timeout-tunnel": "2h", "timeout-check": "3s", "download-bandwidth-limit": "1m" }),
      retried("9s"),
    );
    for (const host of hosts) assert.is(await pod.outcome(host), "app-1", host);
    await defer(pod, serving("slow", [two]), serving("retried", [two]), retried("8s"));
    for (const host of hosts) assert.is(await pod.outcome(host), "app-2", host);
  });

  test("while a reload is pending, a path that moves to another Ingress is still served", async (pod) => {
    await defer(pod, annotated("second", "slow", { ...affinity, "timeout-server": "8s" }, "handed.test/"));
    pod.libraries.remove(annotated("first", "slow", {}));
    await defer(pod);
    assert.is(await pod.outcome("handed.test"), "app-2");
  });

  test("while a reload is pending, adding a new Service to a weighted traffic split fails no request", async (pod, version) => {
    await defer(pod, serving("canary", [three]), weighted(["stable", 1], ["canary", 1]));
    await defer(pod, serving("stable", [two]));
    const outcomes = await Promise.all(Array.from({ length: 40 }, () => pod.outcome("split.gateway.test")));
    assert.equal([...new Set(outcomes)].sort(), version === "3.4" ? ["app-2", "app-3"] : ["app-2"]);
  });

  test("while a reload is pending, a new HTTPRoute with 16 backendRefs and 900-byte header filters is served immediately", async (pod) => {
    const filters = [filter("ResponseHeaderModifier", { set: [{ name: "x-long", value: "x".repeat(900) }] })];
    const backendRefs = Array.from({ length: 16 }, () => backendRef("web", { filters }));
    await defer(pod, httpRoute("long", "", { backendRefs, retry: { attempts: 9 } }));
    const outcomes = await Promise.all(Array.from({ length: 60 }, () => pod.outcome("long.gateway.test")));
    assert.equal([...new Set(outcomes)], ["app-1"]);
  });

  test("a response header set by an HTTPRoute is sent unchanged even if its value is the name of a backend that awaits a reload", async (pod) => {
    const value = "default_canary_80";
    const header = filter("ResponseHeaderModifier", { set: [{ name: "x-name", value }] });
    const errors = { "custom-errors": "404", "default-backend": "pages" };
    await defer(pod, httpRoute("header", "web", { filters: [header] }), annotated("errors", "web", errors));
    assert.is((await pod.get("header.gateway.test")).headers["x-name"], value);
    assert.is(await pod.outcome("errors.test"), "app-1");
  });

  test("a CRL update that awaits a reload rejects no valid client and does not delay new certificates", async (pod) => {
    await defer(pod, clientCa("clients", secretData));
    await defer(pod, secret("added", await issue(["added.test"])), mutual("added"), mutual("later", "clients"));
    const outcome = (host: string, tls) => pod.outcome(host, { tls }).catch(() => "rejected");
    assert.equal([await outcome("mutual.test", valid), await outcome("mutual.test", true)], ["app-1", 403]);
    const { certificate, outcome: added } = await pod.get("added.test", { tls: true });
    assert.equal([certificate, added], ["added.test", "app-1"]);
    // Neither a host nor a route that has just got this CA may admit a client that was never valid for it.
    await defer(pod, mutual("mutual-admin", "clients", "mutual", "/admin"));
    assert.is.not(await outcome("later.test", revoked), "app-1");
    assert.is(await pod.outcome("mutual.test", { tls: revoked, path: "/admin" }), 403);
    assert.is(await pod.outcome("mutual.test", { tls: valid, path: "/admin" }), 503);
  });

  test("a revoked client certificate is refused before the reload, and only malformed or several lists close the host", async (pod) => {
    const outcomesWith = async (list: string) => {
      await defer(pod, clientCa("clients", { ...secretData, "ca.crl": list }));
      return Promise.all([valid, revoked].map((tls) => pod.outcome("mutual.test", { tls })));
    };
    assert.equal(await outcomesWith("-----BEGIN X509 CRL-----\nMIQA\n-----END X509 CRL-----\n"), [503, 503]);
    assert.equal(await outcomesWith(emptyList), ["app-1", "app-1"]);
    assert.equal(await outcomesWith(`${emptyList}\n${secretData["ca.crl"]}`), [503, 503]);
    assert.is(await pod.outcome("added.test", { tls: true }), "app-1");
    assert.equal(await outcomesWith(secretData["ca.crl"]), ["app-1", 403]);
  });

  test("a route whose new passwords, client CA or auth service await a reload returns 503, not 401 or 403", async (pod, version) => {
    await defer(pod, passwords("new", PASSWORD_HASHES[2]), annotated("login", "web", { "auth-secret": "new" }));
    assert.equal([await pod.outcome("login.test", basicAuth), await pod.outcome("login.test")], [503, 401]);
    await defer(pod, clientCa("other-ca", { "ca.crt": identity.ca }), mutual("later", "other-ca"));
    assert.is(await pod.outcome("later.test", { tls: true }), 503);
    await defer(pod, annotated("login", "web", { "auth-url": "http://auth.default.svc/" }));
    assert.ok([503, ...(version === "3.4" ? ["app-1"] : [])].includes(await pod.outcome("login.test")));
  });

  test("while a reload is pending, a route's first rate limit is enforced immediately", async (pod) => {
    await defer(pod, annotated("exact", "web", { "rate-limit-rpm": "1" }));
    const outcomes = [];
    for (let i = 0; i < 12; i++) outcomes.push(await pod.outcome("exact.test"));
    assert.equal([outcomes[0], outcomes.at(-1)], ["app-1", 429]);
  });

  test("while a listener's switch from HTTP to HTTPS awaits a reload, a new HTTPRoute returns 503 rather than serve unencrypted", async (pod) => {
    const secured = gateway("edge", [listener("http", "HTTPS", 80, { tls: certificates("mutual") })]);
    await defer(pod, secured, httpRoute("private", "web"));
    assert.is(await pod.outcome("private.gateway.test"), 503);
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
  test("a new Ingress returns 503 while a custom snippet's http-request deny rule in the frontend awaits a reload", async (pod) => {
    await pod.deploy(
      serving("web", [one]),
      annotated("open", "web", {}),
      annotated("guarded", "web", allow("127.0.0.0/8")),
    );
    await defer(pod, serving("private", [one]));
    await defer(pod, annotated("private", "web", {}), annotated("guarded", "web", allow("10.0.0.0/8")));
    assert.equal([await pod.outcome("private.test"), await pod.outcome("guarded.test")], [503, 403]);
  });

  test("existing routes keep serving while a directive added to all backends awaits a reload", async (pod) => {
    await defer(pod, service("everywhere"));
    await defer(pod, serving("web", [two]));
    assert.is(await pod.outcome("open.test"), "app-2");
    await defer(pod, serving("web", [one]));
  });

  test("after HAProxy rejects a runtime update with an invalid regex, a corrected ACL applies without waiting for the reload", async (pod) => {
    await defer(pod, expressions("^/one"));
    assert.is(await pod.deploy(expressions("^/one", "^/(")), "scheduled");
    assert.match((await pod.client.state()).reload_owed!, "rejected");
    await pod.deploy(expressions("^/two"), annotated("guarded", "web", allow("127.0.0.0/8")));
    const outcomes = ["/one", "/two"].map((path) => pod.outcome("guarded.test", { path }));
    assert.equal(await Promise.all(outcomes), ["app-1", 403]);
    assert.is((await pod.client.state()).worker_ops_plan_id, "");
  });

  test("new routes that return 503 until a pending reload are not exposed early by a runtime update of the regex path map", async (pod) => {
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

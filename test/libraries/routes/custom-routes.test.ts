// runner: tier ci
/** `features/forms.test.ts` compares each setting of a custom route with its annotation. This file covers the rest. */
import { test as unit } from "uvu";
import * as assert from "uvu/assert";
import { assembleAndCheck, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { native } from "../annotations/fixtures.ts";
import { customResource, withSites } from "../features/custom-resource.ts";
import {
  assertRoutes,
  ingress,
  issue,
  Libraries,
  reasons,
  secret,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";
import { immutable } from "../policies/fixtures.ts";
import { basic, BCRYPT } from "./site.ts";

const defaults = { sslRedirect: { enabled: true }, routeDefaults: { "max-request-body-size": "1k" } };
const site = (name, settings) => customResource(name, { host: `${name}.test`, settings });
const limit = (requests) => ({ "rate-limit-requests": requests, "rate-limit-period": "1d" });
const allow = (network) => ({ "allowlist-source-range": network });

/** Settings that close their route, with the text of the Event. */
const faults = [
  [{ "rate-limit-request": "1" }, /"rate-limit-request": there is no such setting.*"rate-limit-requests"/],
  [{ throttle: "1" }, /"throttle": there is no such setting/],
  [{ "haproxy-haptic.org/auth-secret": "users" }, /no such setting.*without the prefix/],
  [{ "rate-limit-requests": "many" }, /"rate-limit-requests": the value is invalid/],
  [{ "max-request-body-size": "ten" }, /"max-request-body-size": the value is invalid/],
  [allow(""), /allowlist-source-range: the value is invalid/],
  [{ "auth-secret": "missing" }, /Secret default\/missing does not exist/],
  [{ "auth-secret": "other/users" }, /allowCrossNamespaceSecrets/],
  ...["auth-tls-secret", "canary", "host-defaults", "ssl-ciphers", "ssl-passthrough", "path-type"].map((name) => [
    { [name]: "true" },
    /a custom route cannot have this setting/,
  ]),
];

const objects = [
  workload(await startBackend("web")),
  secret("default-certificate", await issue(["default"])),
  immutable("users", { auth: `ann:${BCRYPT}` }),
  site("plain"),
  site("own", { "https-redirect": "false", "max-request-body-size": "2k" }),
  site("login", { "auth-secret": "users" }),
  site("hooked"),
  site("inherits"),
  ingress("holder", { "inherits.test/other": "web" }, {}, native({ "host-defaults": true, ...allow("192.0.2.1") })),
  customResource(
    "paths",
    { host: "paths.test", path: "/one", settings: limit("1") },
    { host: "paths.test", path: "/two", settings: limit("2") },
    { host: "paths.test", path: "/near", settings: allow("127.0.0.0/8") },
    { host: "paths.test", path: "/far", settings: allow("192.0.2.1") },
    { host: "paths.test", path: "/exact", exact: true, port: "http" },
    { host: "paths.test", path: "/lost", service: "missing" },
  ),
  customResource("invalid", { host: "" }, { host: "invalid.test", path: "no slash" }),
  ingress("open", { "rejected.test/": "web", "alias.test/": "web" }),
  closedFormOf(
    customResource(
      "rejected",
      { host: "rejected.test", path: "/a" },
      { host: "rejected.test", path: "/b", settings: { "host-alias": "alias.test" } },
    ),
  ),
  faults.map(([settings], index) => site(`fault-${index}`, settings)),
];

const hook = `{%- import "util-route-filters" for Filter -%}
{%%- if route.host == "hooked.test" { route["policy"] = tostring(route.policy) + Filter("allowed_methods", "PUT") } -%%}`;

function defineTests(test) {
  test("a custom route gets the operator's defaults, unless it has settings of its own", async ({ proxy }) => {
    const body = " ".repeat(1025);
    const upload = { method: "POST", body, headers: { "content-length": body.length } };
    await assertRoutes(proxy, { "plain.test/": 308, "own.test/": "web" });
    await assertRoutes(proxy, { "plain.test/": "web", "hooked.test/": 405, "inherits.test/": 403 }, true);
    assert.is((await proxy.request({ host: "plain.test", tls: true, ...upload })).status, 413);
    assert.is((await proxy.request({ host: "own.test", ...upload })).status, 200);
  });

  test("a custom route checks bcrypt passwords that no Ingress uses", async ({ proxy }) => {
    const send = async (login) => (await proxy.request({ host: "login.test", tls: true, ...login })).status;
    assert.equal([await send(basic("ann")), await send(basic("ann", "wrong"))], [200, 401]);
  });

  test("each route of an object has its own match, limits and address lists", async ({ proxy, rendered }) => {
    const statuses = [];
    for (const path of "/two /one /two /one /two /near/a /far /exact /exact/a /lost".split(" ")) {
      statuses.push((await proxy.request({ host: "paths.test", path, tls: true })).status);
    }
    assert.equal(statuses, [200, 200, 200, 429, 429, 200, 403, 200, 404, 503]);
    assert.equal(reasons(rendered, "Site default/paths"), ["ServiceNotFound"]);
  });

  test("an unknown, unsupported or invalid setting closes the route, and one Event says why", async (context) => {
    for (const [index, [, message]] of faults.entries()) {
      await assertRoutes(context.proxy, { [`fault-${index}.test/`]: 503 }, true);
      const events = context.rendered.events.filter((event) => event.includes(` default/fault-${index}: `));
      assert.is(events.length, 1, events.join("\n"));
      assert.match(events[0], message);
    }
  });

  test("a rejected object closes its own paths, also on their aliases", async ({ proxy }) => {
    const closed = { "rejected.test/a": 503, "rejected.test/b": 503, "alias.test/b": 503 };
    await assertRoutes(proxy, { ...closed, "alias.test/a": "web" }, true);
  });

  test("a route without a valid host or path is not served", async ({ proxy, rendered }) => {
    await assertRoutes(proxy, { "unknown.test/": 404, "invalid.test/": 404 }, true);
    assert.equal(reasons(rendered, "Site default/invalid"), ["InvalidHost", "InvalidPath"]);
  });
}

// These libraries have hooks for each Ingress, which also run for a custom route.
const libraries = ["nginx-ingress", "haproxytech", "traefik", "shared-address", "client-lists"];
const options = { ...withSites, libraries, extraContext: defaults, snippets: { "ingress-route-700-own": hook } };
trafficSuite("custom routes", (version) => new Libraries({ version, ...options }).put(...objects), defineTests);

unit("a rate limit with an unknown stick table fails the render", async () => {
  const step = `{%- import "util-route-filters" for Filter -%}
  {%%- route["policy"] = Filter("rate_limit", "own", route.host, 1000, "", "", 5, 429) -%%}`;
  const rendering = new Libraries({ snippets: { "ingress-route-700-own": step } })
    .put(ingress("web", { "a.test/": "web" }))
    .render();
  assert.match(await rendering.catch(String), /rate_limit names the unknown stick table "a.test".*PublishCustomRoute/);
});

function warningsOf(extraContext, name: string, template: string): string[] {
  const { config, libraries: bundled } = withBundledLibraries([], {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "haptic", namespace: "default" },
    spec: { templatingSettings: { extraContext }, templateSnippets: { [name]: { template } } },
  });
  const { warnings } = assembleAndCheck(
    config,
    bundled.map(({ object }) => object),
  );
  return warnings.map(({ message }) => message);
}

unit("a template that publishes routes by itself gets one warning if they skip a default guard", () => {
  const entries = `{% MapEntry("path-prefix.map", a, b, c) %}{% MapEntry("path-exact.map", a, b, c) %}`;
  const warning =
    "these routes do not get the defaults routeDefaults.max-request-body-size, sslRedirect; " +
    "publish them with PublishCustomRoute from util-custom-route";
  assert.equal(warningsOf(defaults, "routes-800-own", entries), [warning]);
  assert.equal(warningsOf(defaults, "map-path-prefix-800-own", "a.test/ BACKEND:own"), [warning]);
  assert.equal(warningsOf(defaults, "routes-800-own", withSites.components["routes-800-sites"].template), []);
  const harmless = { routeDefaults: { "timeout-server": "5s", "https-redirect": "false", "rate-limit-rps": 0 } };
  assert.equal(warningsOf(harmless, "routes-800-own", entries), []);
});

unit.run();

/** Settings and snippets as the manual of Go HAPTIC writes them. */
import * as assert from "uvu/assert";
import { ingress, issue, Libraries, secret, startBackend, explainedSuite, workload } from "../harness/index.ts";

const identity = await issue(["default", "site.test"]);
const objects = [
  workload(await startBackend("web")),
  workload(await startBackend("api")),
  secret("default-certificate", identity),
  ingress("site", { "site.test/": "web" }),
  ingress("denied", { "site.test/denied": "web" }),
];
const extraContext = {
  tls: { minVersion: "TLSv1.3", ciphersuites: "TLS_AES_128_GCM_SHA256", hsts: { enabled: true, maxAge: "60" } },
  forwardedHeaders: { trustedProxies: ["127.0.1.0/24"] },
  timeoutConnect: "5000",
  accessLog: { fields: { tenant: "req.hdr(x-tenant)" } },
  diagnostics: { routingHeaders: { enabled: true } },
  proxyProtocol: { enabled: true, httpPort: 8081 },
};
const snippets = {
  "backends-900-own": `{%- import "util-backend" for Backend %}
{%- import "util-backend-servers" for BackendServers %}
{%- import "util-backend-servers-helpers" for BuildServerOptions, ServerName %}
{{ Backend(map[string]any{
  "name": ServerName("own backend"),
  "guid": make_guid("be", "own"),
  "defaultServer": []any{map[string]any{"name": "maxconn", "args": []any{"9"}}},
  "body": []any{"http-request set-header X-Options '" + BuildServerOptions(map[string]any{"flags": []any{"check"}}) + "'"},
  "servers": BackendServers("api", 0, 80, nil, nil, "own", "default"),
}) }}
{{ Backend(map[string]any{"name": "absent", "servers": BackendServers("absent", 0, 80, nil, nil, "absent", "default")}) }}
`,
  "frontend-switching-900-own": `{% import "util-ingress-helpers" for HostMatchCondition %}
use_backend own_backend if {{ HostMatchCondition([]string{"own.test", "*.own.test"}) }}`,
  "frontend-filters-900-own": `{% import "util-register-map" for RegisterMap %}
{% path := RegisterMap("own.map", []string{"site.test mapped"}, map[string]any{"ordered": false}) %}
{% var slice resources.endpoints.T = resources.endpoints.GetSingle("api") %}
http-request deny if { var(txn.resource_key) -m str default/denied }
http-request set-header X-Facts "{{ extraContext.haproxyVersion }} {{ len(resources.endpoints.List()) }} {{ len(slice.endpoints) }} {{ len(resources.httproutes.List()) }} %[var(txn.host),map_str({{ path }})]"`,
};
const PROXY = "PROXY TCP4 192.0.2.9 192.0.2.10 1234 443\r\n";

explainedSuite(
  "Go HAPTIC",
  (version) => new Libraries({ version, extraContext, snippets }).put(...objects),
  (test) => {
    test("TLS settings in the format of HAPTIC's Go version set HSTS and restrict TLS versions and ciphers", async ({
      proxy,
    }) => {
      const request = (tls) => proxy.request({ host: "site.test", tls }).catch(() => undefined);
      assert.is((await request(true)).headers["strict-transport-security"], "max-age=60");
      assert.is(await request({ maxVersion: "TLSv1.2" }), undefined);
      assert.is(await request({ ciphers: "TLS_AES_256_GCM_SHA384" }), undefined);
    });

    test("settings of HAPTIC's Go version configure trusted proxies, log fields, timeouts and debug headers", async ({
      proxy,
      rendered,
    }) => {
      const headers = { "x-forwarded-for": "192.0.2.1", "x-tenant": "blue" };
      const response = await proxy.request({ host: "site.test", path: "/logged", from: "127.0.1.5", headers });
      assert.is(response.echo.headers["x-real-ip"], "192.0.2.1");
      assert.is(response.headers["x-haproxy-backend"], "default_web_80");
      assert.match(response.headers["x-haproxy-path-match"], /^BACKEND:default_web_80:ingress\/default\/site\/\w+$/);
      assert.is(JSON.parse(await proxy.logLine("/logged")).tenant, "blue");
      assert.match(rendered.cfg, "timeout connect 5000ms");
    });

    test("dedicated PROXY protocol ports require the PROXY header, while the regular port works without it", async ({
      proxy,
    }) => {
      const client = async (options) =>
        (await proxy.request({ host: "site.test", ...options }).catch(() => ({}))).echo?.headers["x-real-ip"];
      assert.is(await client({ port: 8081, preamble: PROXY }), "192.0.2.9");
      assert.is(await client({ port: 8444, preamble: PROXY, tls: true }), "192.0.2.9");
      assert.is(await client({ port: 8081 }), undefined);
      assert.is(await client({ from: "127.0.0.9" }), "127.0.0.9");
    });

    test("snippets written for HAPTIC's Go version can still define backends and read resources and variables", async ({
      proxy,
      rendered,
    }) => {
      const own = await proxy.request({ host: "a.own.test" });
      assert.equal([own.outcome, own.echo.headers["x-options"]], ["api", "check"]);
      assert.match(rendered.servers("own_backend")[0], / maxconn 9/);
      const { echo } = await proxy.request({ host: "site.test" });
      assert.is(echo.headers["x-facts"], `${rendered.version} 2 1 0 mapped`);
      assert.is((await proxy.request({ host: "site.test", path: "/denied" })).outcome, 403);
    });
  },
);

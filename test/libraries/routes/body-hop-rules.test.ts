/** An operator's rules treat an upload through the hop that counts bodies like any other request. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { native, opaque, site } from "../annotations/fixtures.ts";
import { Libraries, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";

const authority = await createAuthority("ca", new Date());
const identityOf = async (name: string) => {
  const { certificate: cert, key } = await authority.issue([name], "client");
  return { cert, key };
};
const ann = await identityOf("ann");
const eve = await identityOf("eve");

const tls = { tls: [{ secretName: "tls" }] };
const mutual = native({ "auth-tls-secret": "ca", "auth-tls-verify-client": "optional", "https-redirect": false });
const objects = [
  secret("tls", await authority.issue(["shop.test"], "server")),
  opaque("ca", { "ca.crt": authority.certificate }),
  workload(await startBackend("web")),
  site("shop", mutual, "web", tls),
];

const snippets = {
  "frontend-filters-300-facts": `
    http-request set-var(txn.team) req.hdr(x-team)
    http-request set-var(txn.level) int(7)
    http-request set-var(txn.empty) str()
    http-request set-var(req.zone) str(north)
    http-request set-var(sess.peer) src
    http-request set-var(txn.tier) str(gold)
    http-request set-var(txn.region) str(eu)
    http-request track-sc0 req.hdr(x-user) table users
  `,
  "frontend-switching-950-maintenance": `
    use_backend maintenance if { path /maintenance }
  `,
  "backends-900-maintenance": `
    backend maintenance
      http-request return status 418
    backend users
      stick-table type string size 100 expire 1h store http_req_cnt,gpc0
    backend teams
      stick-table type string size 100 expire 1h store http_req_cnt
  `,
  "backend-directives-100-rules": `
    tcp-request content reject if { ssl_c_s_dn(cn) nobody }
    acl is_eve ssl_c_s_dn(cn) -i EVE
    http-request deny deny_status 403 if is_eve
    http-request deny deny_status 401 if { path /certificate } !{ ssl_c_used } || { ssl_c_verify gt 0 }
    http-request redirect scheme https if { path /secure } !{ ssl_fc }
    http-request deny deny_status 405 if { path /sni } { ssl_fc_sni_end .test }
    http-request set-header X-Client "%[ssl_c_s_dn(,0,rfc2253)] %[ssl_c_sha1,hex] %{+Q}[ssl_fc_sni] %sslv"
    http-request set-header X-Connection "%[fe_name] %[fc_http_major] %[req.ver] %[dst_port]"
    http-request set-header X-Variables "%[var(txn.team)] %[int(1),add(txn.level)] %[var(req.zone)] %[var(sess.peer)]"
    http-request set-header X-Empty found if { var(txn.empty) -m found }
    http-response set-header X-Secure yes if { ssl_fc }
  `,
  "backend-directives-200-counters": `
    acl is_greedy sc0_http_req_cnt gt 2
    acl flag sc0_inc_gpc0 gt 0
    acl is_busy_team sc1_http_req_cnt gt 2
    http-request track-sc1 req.hdr(x-user) table teams if { path /own-counter }
    http-request deny deny_status 429 if { path /own-counter } is_busy_team
    http-request deny deny_status 429 if { path /named } is_greedy flag
    http-request deny deny_status 429 if { path /anonymous } { sc0_tracked } !{ sc_http_req_cnt(0) le 2 }
    http-request set-var(txn.count) sc0_http_req_cnt
    http-request deny deny_status 429 if { path /variable } { var(txn.count) -m int gt 2 }
  `,
  "backend-profile-500-rules": `
    http-request deny deny_status 429 if { path /profile } { sc0_http_req_cnt(users) gt 2 }
    http-request set-header X-Profile "%[var(txn.tier)] %[ssl_fc_cipher]"
  `,
  "service-backend-900-rules": `{%
    options["body"] = append(toStringSlice(options.body), "http-request set-header X-Service %[var(txn.region)]/%[ssl_fc_has_sni]")
  %}`,
};
const extraContext = { routeDefaults: { "max-request-body-size": "1k" } };

const FRAMING_HEADERS = new Set(["content-length", "transfer-encoding", "connection", "x-request-id"]);

/** Sends the request with and without a Content-Length, requires equal results, and returns them. */
async function sendBothWays(proxy, request) {
  const results = [];
  for (const framing of [{ "content-length": "5" }, request.http2 ? {} : { "transfer-encoding": "chunked" }]) {
    const { outcome, headers, echo } = await proxy.request({
      host: "shop.test",
      method: "POST",
      body: "order",
      ...request,
      headers: { ...request.headers, ...framing },
    });
    const received = Object.entries(echo?.headers ?? {}).filter(([name]) => !FRAMING_HEADERS.has(name));
    results.push({ outcome, secure: headers["x-secure"], received: Object.fromEntries(received) });
  }
  assert.equal(results[1], results[0]);
  return results[0];
}

trafficSuite(
  "operator rules and counted uploads",
  (version) => new Libraries({ version, snippets, extraContext }).put(...objects),
  (test) => {
    test("the uploads are counted", async ({ proxy }) => {
      const upload = { method: "POST", headers: { "transfer-encoding": "chunked" }, body: "b".repeat(1025) };
      assert.is((await proxy.request({ host: "shop.test", tls: ann, ...upload })).status, 413);
    });

    test("a rule that tests the client's TLS connection admits and rejects the same clients", async ({ proxy }) => {
      const cases = [
        [{ tls: ann, path: "/certificate" }, "web"],
        [{ tls: true, path: "/certificate" }, 401],
        [{ tls: eve }, 403],
        [{ tls: eve, http2: true }, 403],
        [{ tls: true, path: "/secure" }, "web"],
        [{ path: "/secure" }, 302],
        [{ tls: true, path: "/sni" }, 405],
      ];
      for (const [request, outcome] of cases) assert.is((await sendBothWays(proxy, request)).outcome, outcome);
    });

    test("rules that set headers see the same connection and variables", async ({ proxy }) => {
      const { received, secure } = await sendBothWays(proxy, { tls: ann, http2: true, headers: { "x-team": "red" } });
      assert.match(received["x-client"], /^CN=ann [\dA-F]{40} shop.test TLSv1.3$/);
      assert.match(received["x-profile"], /^gold TLS_\w+$/);
      assert.equal(
        [received["x-connection"], received["x-variables"], received["x-empty"], received["x-service"], secure],
        ["https 2 2.0 8443", "red 8 north 127.0.0.1", "found", "eu/1", "yes"],
      );
    });

    test("a rate limit on a stick counter rejects the same requests, and counts each once", async ({ proxy }) => {
      for (const path of ["/named", "/anonymous", "/variable", "/profile", "/own-counter"]) {
        for (const framing of [{ "content-length": "5" }, { "transfer-encoding": "chunked" }]) {
          const headers = { ...framing, "x-user": `${path} ${Object.keys(framing)[0]}` };
          const send = async () =>
            (await proxy.request({ host: "shop.test", method: "POST", path, headers, body: "order" })).outcome;
          assert.equal([await send(), await send(), await send()], ["web", "web", 429], headers["x-user"]);
        }
      }
    });

    test("a client cannot supply a value for the hop", async ({ proxy, rendered }) => {
      const names = new Set(rendered.cfg.match(/x-haptic-value-\w+/g));
      const forged = Object.fromEntries([...names].map((name) => [name, `${btoa("1")}.`]));
      const headers = { "transfer-encoding": "chunked", ...forged };
      const send = (path: string) => proxy.request({ host: "shop.test", method: "POST", path, headers, body: "order" });
      assert.equal([(await send("/certificate")).status, (await send("/secure")).status], [401, 302]);
      assert.is((await send("/")).echo.headers["x-variables"].trim(), "8 north 127.0.0.1");
    });

    test("a use_backend rule still chooses the backend", async ({ proxy }) => {
      assert.is((await sendBothWays(proxy, { path: "/maintenance" })).outcome, 418);
    });
  },
);

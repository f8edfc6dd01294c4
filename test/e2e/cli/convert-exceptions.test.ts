// runner: tier full
// runner: needs haproxy
// runner: limit 400 s
/** Public paths and the habits of ingress-nginx either convert, or the report says what would be lost. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ingress } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList, native, nginx, references } from "./convert/site.ts";
import { Folder } from "./harness.ts";

const AUTH = { "auth-url": "http://api.default.svc/" };
const TLS = { tls: [{ hosts: ["shop.test"], secretName: "tls" }] };
const at = (name, target, annotations = {}, spec = {}) =>
  ingress(name, { [target]: "web" }, { ingressClassName: "nginx", ...spec }, annotations);
const withPublicPath = (name, login) => [
  at(name, `${name}.test/`, native({ ...login, "host-defaults": "true" })),
  at(`${name}-health`, `=${name}.test/healthz`, native({ "skip-host-login": "true" })),
];
const INGRESSES = [
  ...withPublicPath("password", { "auth-secret": "users" }),
  ...withPublicPath("identity", { ...AUTH, "auth-headers-succeed": "X-User" }),
  at("prefix", "prefix.test/docs/"),
  at("shop", "~shop.test/docs/", nginx({ "proxy-read-timeout": "120" }), TLS),
  at("framed", "framed.test/docs/", nginx({ "configuration-snippet": 'more_set_headers "X-A: 1";' })),
  at("both", "=both.test/docs/"),
  at("both-bare", "=both.test/docs"),
  at("guarded", "guarded.test/docs/", nginx({ "whitelist-source-range": "10.0.0.0/8" })),
  at("query", "query.test/old", nginx({ "rewrite-target": "https://new.test/?page=1" })),
  at("exempt", "exempt.test/", nginx({ ...AUTH, "auth-snippet": "if ($request_uri = /health) { return 200; }" })),
  at("moved", "moved.test/", nginx({ "proxy-redirect-from": "~^http://(.*)", "proxy-redirect-to": "https://$1" })),
  at("gzip", "gzip.test/", nginx({ "configuration-snippet": "gzip on; gzip_types text/css;" })),
  at("length", "length.test/", nginx({ "configuration-snippet": "gzip on; gzip_min_length 1k;" })),
  at("outside", "outside.test/", nginx({ "auth-url": "https://sso.example.com/check" })),
];

const folder = new Folder();
let result;
const reportOn = (name) => result.ingresses.find((each) => each.name === name);

test.before(async () => {
  folder.write({ "all.json": asList([...INGRESSES, ...(await references())]) });
  const { out, err } = await folder.call(["convert", "--haproxy", testHaproxy("3.4"), "-f", "all.json", "-o", "json"]);
  assert.ok(out, err);
  result = JSON.parse(out);
});
test.after(() => folder.remove());

for (const name of ["password", "password-health", "prefix", "shop", "framed", "both", "query", "gzip"]) {
  test(`the routes answer as the Ingress does: ${name}`, () => {
    const { reasons, differences } = reportOn(name);
    assert.deepEqual([...reasons, ...differences], []);
  });
}

test("only a path that redirects to its slash gets a rule for that", () => {
  const redirecting = result.objects.filter((each) => JSON.stringify(each).includes('"replaceFullPath":"/docs/"'));
  assert.deepEqual(redirecting.map(({ spec }) => spec.hostnames[0]).sort(), [
    "framed.test",
    "prefix.test",
    "shop.test",
  ]);
});

test("a guard that would answer before the redirect is a difference that can be accepted", () => {
  const { reasons, differences } = reportOn("guarded");
  assert.match(reasons.join(), /--allow-differences/);
  assert.ok(differences.some((each) => each.ingress === "301" && each.gateway === "403"));
});

test("the report says that a route verifies the auth host that ingress-nginx's annotation did not", () => {
  assert.match(reportOn("outside").notes.join(), /verifies the certificate of sso\.example\.com.*urlHosts/);
});

test("the report names what a route cannot have", () => {
  assert.match(reportOn("identity-health").reasons.join(), /skip-host-login: .* identity headers \(x-user\)/);
  assert.match(reportOn("exempt").reasons.join(), /auth-snippet: return .* an Ingress without auth-url/);
  assert.match(reportOn("moved").reasons.join(), /proxy-redirect-from: this setting is not converted/);
  assert.match(reportOn("length").notes.join(), /gzip_min_length is not converted/);
});

test.run();

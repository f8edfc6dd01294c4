// runner: tier full
// runner: needs haproxy
// runner: limit 600 s
/** Each Ingress converts only if the comparison found no difference, so these tests state what the routes look like. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ingress, issue, secret, service } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList, nginx } from "./convert/site.ts";
import { Folder } from "./harness.ts";

const inLocation = (snippet, others = {}) => ({ "configuration-snippet": snippet, ...others });
const inServer = (snippet, others = {}) => ({ "server-snippet": snippet, ...others });

const CONVERTED = {
  csp: inLocation(`add_header Content-Security-Policy "frame-ancestors 'none'" always;`),
  hsts: inLocation(`more_set_headers "Strict-Transport-Security: max-age=60" "Access-Control-Allow-Origin: *";`),
  cors: inLocation(`more_set_headers "X-A: 1"; add_header X-B 2 always;`, { "enable-cors": "true" }),
  origins: inLocation(`more_set_headers "X-A: 1";`, { "enable-cors": "true", "cors-allow-origin": "https://a.test" }),
  guarded: inLocation(`add_header X-B 2 always;`, { "whitelist-source-range": "10.0.0.0/8" }),
  success: inLocation("add_header Cache-Control max-age=60; proxy_hide_header Cache-Control;"),
  inherited: inServer("add_header X-S 1 always; proxy_set_header X-S 1;", inLocation("add_header X-L 1 always;")),
  constants: inLocation(`set $team blue; proxy_set_header X-To $team.$service_name.$namespace:$service_port;`),
  traced: inLocation("proxy_set_header X-Trace $request_id; proxy_set_header X-Request-ID $req_id;"),
  socket: inLocation(`proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection "upgrade"; proxy_set_header X-Real-IP $remote_addr;
    proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; proxy_set_header X-Forwarded-Proto $scheme;`),
  deny: inServer(String.raw`location /admin { deny all; } location ~* \.(env|sql)$ { return 403; }`),
  expression: inServer("location ^~ /app/private { deny all; }", { "use-regex": "true" }),
  moved: inServer("rewrite ^/old https://new.test/start redirect;"),
  encrypted: { "ssl-passthrough": "true" },
  private: { "ssl-passthrough": "true", "whitelist-source-range": "10.0.0.0/8" },
  slash: { "use-regex": "true" },
  mesh: { "service-upstream": "true" },
  portal: { "auth-url": "https://$host/oauth2/auth", "auth-signin": "https://$host/oauth2/start" },
  vouch: {
    "auth-url": "http://api.default.svc/validate",
    "auth-signin": "https://login.test/?error=$error",
    "auth-snippet": "auth_request_set $error $upstream_http_x_error;",
  },
};
const SHARING = {
  hashed: inLocation("set $visitor $http_x_user;", { "upstream-hash-by": "$visitor" }),
  token: { "auth-url": "http://api.default.svc/", "auth-snippet": "set $a $arg_a; proxy_set_header X-A $a;" },
};
const REFUSED = {
  encoded: inServer(`location "/my files" { deny all; }`),
  partly: inServer("location /admin { allow 10.0.0.0/8; deny all; }"),
  variable: inLocation("proxy_set_header X-URI $request_uri;"),
};
const PATHS = { slash: "~slash.test/app/", expression: "~expression.test/[a-z]+/(private|public)/.*" };

const folder = new Folder();
let result;

const reportOn = (name) => result.ingresses.find((each) => each.name === name);
const find = (kind, name) => result.objects.find((each) => each.kind === kind && each.metadata.name === name);
const rulesOf = (name) => find("HTTPRoute", name).spec.rules;
const policyOf = ({ filters = [] }) => filters.find(({ extensionRef }) => extensionRef)?.extensionRef.name;

test.before(async () => {
  const sites = Object.entries({ ...CONVERTED, ...REFUSED, ...SHARING });
  const objects = [
    ...sites.map(([name, annotations]) => {
      const spec = { ingressClassName: "nginx", tls: [{ hosts: [`${name}.test`], secretName: "tls" }] };
      return ingress(name, { [PATHS[name] ?? `${name}.test/`]: "web" }, spec, nginx(annotations));
    }),
    ingress(
      "oauth",
      { "portal.test/oauth2": "api" },
      { ingressClassName: "nginx" },
      nginx({ "proxy-read-timeout": "300" }),
    ),
    ingress(
      "office",
      { "office.test/app": "web" },
      { ingressClassName: "nginx" },
      nginx({ "whitelist-source-range": "10.0.0.0/8" }),
    ),
    service("web", { clusterIP: "10.96.0.7", ports: [{ name: "http", port: 80 }] }),
    service("api"),
    secret("tls", await issue(sites.map(([name]) => `${name}.test`))),
  ];
  folder.write({ "all.json": asList(objects) });
  const { code, out, err } = await folder.call([
    "convert",
    "--haproxy",
    testHaproxy("3.4"),
    "-f",
    "all.json",
    "-o",
    "json",
  ]);
  assert.equal(code, 1, err);
  result = JSON.parse(out);
});
test.after(() => folder.remove());

test("snippets of literal headers, upgrades, denials and redirects convert without a difference", () => {
  const problems = result.ingresses.filter(
    ({ name, converted }) => !converted && !(name in REFUSED || name in SHARING),
  );
  assert.deepEqual(problems, []);
});

test("a snippet that a route cannot reproduce is not converted", () => {
  for (const name of Object.keys(REFUSED)) assert.match(reportOn(name).reasons.join(), /only directives for literal/);
});

test("an annotation that reads a snippet's variable is not converted", () => {
  assert.match(reportOn("hashed").reasons.join(), /upstream-hash-by: a route has no variables of NGINX snippets/);
  assert.match(reportOn("token").reasons.join(), /auth-snippet: a route has no variables of NGINX snippets/);
});

test("add_header becomes a filter that keeps the pod's own header, also on the redirect to HTTPS", () => {
  const add = [{ name: "Content-Security-Policy", value: "frame-ancestors 'none'" }];
  for (const name of ["csp", "csp-redirect"]) {
    assert.deepEqual(rulesOf(name)[0].filters[0].responseHeaderModifier, { add });
  }
});

test("directives that only pass upgrades and the client's address on leave no filter", () => {
  assert.equal(rulesOf("socket")[0].filters, undefined);
});

test("variables with one value become that value", () => {
  const [{ requestHeaderModifier }] = rulesOf("constants")[0].filters;
  assert.deepEqual(requestHeaderModifier.set, [{ name: "X-To", value: "blue.web.default:80" }]);
});

test("a header with the request's ID becomes a policy", () => {
  assert.deepEqual(find("HAProxyRoutePolicy", "traced").spec.requestID, { header: "X-Trace" });
});

test("a location that denies becomes a rule of the route that it protects", () => {
  const [served, denied] = rulesOf("deny");
  assert.deepEqual([served.backendRefs.length, denied.matches.length], [1, 2]);
  assert.deepEqual(find("HAProxyRoutePolicy", policyOf(denied)).spec, { fixedResponse: { statusCode: 403 } });
});

test("a rewrite to a fixed URL becomes a RequestRedirect filter", () => {
  const hostnames = result.objects
    .filter(({ kind, spec }) => kind === "HTTPRoute" && spec.hostnames[0] === "moved.test")
    .flatMap(({ spec }) =>
      spec.rules.flatMap(({ filters = [] }) => filters.map((each) => each.requestRedirect?.hostname)),
    );
  assert.ok(hostnames.includes("new.test"));
});

test("an auth-url on the route's own host names the Service that has its path", () => {
  const { annotations } = find("HTTPRoute", "portal").metadata;
  assert.equal(annotations["haproxy-haptic.org/auth-url"], "http://api.default.svc:80/oauth2/auth");
});

test("ssl-passthrough becomes a TLSRoute with the address lists, and HTTP is redirected", () => {
  const { metadata, spec } = find("TLSRoute", "private");
  assert.deepEqual(spec.rules, [{ backendRefs: [{ name: "web", port: 80 }] }]);
  assert.equal(metadata.annotations["haproxy-haptic.org/allowlist-source-range"], "10.0.0.0/8");
  const listeners = result.objects.flatMap((each) => each.spec?.listeners ?? []);
  const own = listeners.filter(({ hostname }) => hostname === "private.test");
  assert.deepEqual(
    own.map(({ tls }) => tls),
    [{ mode: "Passthrough" }],
  );
  assert.equal(rulesOf("private-redirect")[0].filters[0].requestRedirect.scheme, "https");
});

test("each route names one policy, which has the route's name", () => {
  for (const name of ["office", "office-response", "mesh"]) assert.deepEqual(rulesOf(name).map(policyOf), [name]);
});

test.run();

import assert from "node:assert/strict";
import { test } from "uvu";
import { createAuthority } from "../../../src/adapters/pki/index.ts";
import { native } from "../annotations/fixtures.ts";
import { backendRef, caBundle, certificates, filter, gateway, listener, route, rule } from "../gateway/objects.ts";
import { ingress, issue, secret } from "../harness/index.ts";
import { immutable, policy, serviceOf, target } from "../policies/fixtures.ts";
import { annotated } from "../routes/site.ts";
import { compare, versionOf } from "./versions.ts";

const office = { "allowlist-source-range": "10.0.0.0/8" };
const site = (name, url, settings = {}, spec = {}) => ingress(name, { [url]: "web" }, spec, native(settings));
const httpRoute = (name, host, rules, settings = {}, parent = "edge") =>
  annotated(route(name, rules, { hostnames: [host], parentRefs: [{ name: parent }] }), native(settings));
const regex = (value) => rule({ path: { type: "RegularExpression", value } }, "web");
const https = listener("https", "HTTPS", 443, { tls: certificates("default-certificate") });
const http = listener("http", "HTTP", 80);
const clientCA = {
  tls: { frontend: { default: { validation: { caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }] } } } },
};
const authority = await createAuthority("clients", new Date());
const stream = (kind, host, service) =>
  route(
    host,
    [{ backendRefs: [backendRef(service)] }],
    { parentRefs: [{ name: kind.toLowerCase() }], ...(kind === "TLSRoute" && { hostnames: [host] }) },
    kind,
  );

/** Each case has the objects of a host before or after the change, and the first finding for that host. */
const cases = {
  "a deleted guarded path falls to the open one": [
    (host, isNew) => [site(host, `${host}/`), isNew ? [] : site(`a.${host}`, `${host}/admin`, office)],
    "lost /admin: 403 200, allow list removed, route removed",
  ],
  "a new open path takes a part of a guarded one": [
    (host, isNew) => [site(host, `${host}/`, office), isNew ? site(`a.${host}`, `${host}/api`) : []],
    "lost /api: 403 200, allow list removed, route added",
  ],
  "a deleted guarded host falls to a wildcard": [
    (host, isNew) => [site(host, `*.${host}/`), isNew ? [] : site(`a.${host}`, `a.${host}/`, office)],
    "lost /: 403 200, allow list removed, route removed",
  ],
  "a deleted host loses no protection": [
    (host, isNew) => (isNew ? [] : site(host, `${host}/`, office)),
    "kept /: 403 404, route removed",
  ],
  "a new host loses no protection": [
    (host, isNew) => (isNew ? site(host, `${host}/`) : []),
    "kept /: 404 200, route added",
  ],
  "a renamed host must keep its guard": [
    (host, isNew) => (isNew ? site(host, `a.${host}/`) : site(host, `${host}/`, office)),
    "lost /: 404 200, allow list removed, route added",
  ],
  "a renamed object and an equivalent address list are no change": [
    (host, isNew) =>
      isNew
        ? site(`a.${host}`, `${host}/`, { "allowlist-source-range": "10.128.0.0/9,10.0.0.0/9" })
        : site(host, `${host}/`, office),
    "",
  ],
  "a narrower allow list keeps protection": [
    (host, isNew) => site(host, `${host}/`, isNew ? { "allowlist-source-range": "10.1.0.0/16" } : office),
    "kept /: 200 403, allow list changed",
  ],
  "an added IPv6 network loses protection": [
    (host, isNew) => site(host, `${host}/`, isNew ? { "allowlist-source-range": "10.0.0.0/8,2001:db8::/32" } : office),
    "lost /: 403 200, allow list changed",
  ],
  "a second way to pass loses protection": [
    (host, isNew) => site(host, `${host}/`, { ...office, ...(isNew && { "api-key-secret": "keys", satisfy: "any" }) }),
    "lost /: 403 401, choice of checks added, API key added",
  ],
  "a client address from a header weakens an allow list": [
    (host, isNew) => site(host, `${host}/`, { ...office, ...(isNew && { "src-ip-header": "X-Client" }) }),
    "lost /: client header added",
  ],
  "a host that moves to a Gateway must take its guarded path along": [
    (host, isNew) =>
      isNew
        ? httpRoute(host, host, [rule("/", "web")])
        : [site(host, `${host}/`), site(`a.${host}`, `${host}/admin`, office)],
    "lost /: 404 200, allow list removed, route added",
  ],
  "a route that moves to another Gateway is unverified": [
    (host, isNew) => [
      gateway("public", [http]),
      httpRoute(host, host, [rule("/", "web")], {}, isNew ? "public" : "edge"),
    ],
    "unverified gateway",
  ],
  "a new header match keeps protection": [
    (host, isNew) => httpRoute(host, host, [rule(isNew ? { headers: [{ name: "x-v", value: "2" }] } : "/", "web")]),
    "kept /: 200 404, route removed",
  ],
  "a new listener lacks the policy of the old one": [
    (host, isNew) => [
      gateway("inner", isNew ? [https, http] : [https]),
      policy("inner", {
        targetRefs: [{ ...target("inner").targetRefs[0], sectionName: "https" }],
        sourceAddress: { allow: ["10.0.0.0/8"] },
      }),
      httpRoute(host, host, [rule("/", "web")], {}, "inner"),
    ],
    "lost /: no response 200, allow list removed, route added",
  ],
  "a route that serves HTTP in place of its redirect to HTTPS loses protection": [
    (host, isNew) =>
      httpRoute(host, host, [isNew ? rule("/", "web") : { filters: [filter("RequestRedirect", { scheme: "https" })] }]),
    "lost /: 302 200, HTTPS redirect removed, backend added",
  ],
  "a rule with conditions is reached": [
    (host, isNew) => {
      const headers = [{ name: "x-v", type: "RegularExpression", value: "v[2-3]" }];
      return httpRoute(
        host,
        host,
        [rule({ method: "PUT", headers, queryParams: [{ name: "q", value: "a b" }] }, "web")],
        isNew ? {} : office,
      );
    },
    "lost / (method PUT, header x-v ~ v[2-3], query q = a b): 403 200, allow list removed",
  ],
  "a narrower expression of a guarded rule is unverified": [
    (host, isNew) => httpRoute(host, host, [regex(isNew ? "/v[1]/admin" : "/v[12]/admin")], office),
    "unverified  ~ /v[12]/admin: route changed",
  ],
  "a rule that no request reaches is unverified": [
    (host) => httpRoute(host, host, [regex("/a\\bb")], office),
    "kept unreached",
  ],
  "a rule that no request reaches still shows its lost guard": [
    (host, isNew) => httpRoute(host, host, [regex("/a\\bb")], isNew ? {} : office),
    "lost  ~ /a\\bb: allow list removed",
  ],
  "an edit of a route without its Secret is unverified": [
    (host, isNew) => site(host, `${host}/`, { "auth-secret": "absent", ...(!isNew && office) }),
    "unverified closed",
  ],
  "a route that no longer needs its missing Secret is unverified": [
    (host, isNew) => site(host, `${host}/`, isNew ? {} : { "auth-secret": "absent" }),
    "unverified closed",
  ],
  "a deleted policy for an unknown route is unverified": [
    (host, isNew) => (isNew ? [] : policy(host, { ...target("absent"), sourceAddress: { allow: ["10.0.0.0/8"] } })),
    "unverified unserved",
  ],
  "a request header that is no longer removed is unverified": [
    (host, isNew) => site(host, `${host}/`, isNew ? {} : { "request-remove-header": "x-debug" }),
    "unverified /: remove request header x-debug removed",
  ],
  "an identity header that is no longer overwritten is unverified": [
    (host, isNew) => site(host, `${host}/`, isNew ? {} : { "request-set-header": "x-user guest" }),
    "unverified /: set request header x-user removed",
  ],
  "other weights are a change": [
    (host, isNew) =>
      httpRoute(host, host, [{ backendRefs: [backendRef("web", { weight: isNew ? 8 : 9 }), backendRef("other")] }]),
    "kept /: traffic split changed",
  ],
  "reordered rules are no change": [
    (host, isNew) =>
      httpRoute(host, host, [rule("/a", "web"), rule("/b", "other")][isNew ? "reverse" : "slice"](), office),
    "",
  ],
  "a host that falls to the default certificate is a change": [
    (host, isNew) => site(host, `${host}/`, {}, isNew ? {} : { tls: [{ hosts: [host], secretName: "own" }] }),
    "kept /: certificate changed",
  ],
  "an Ingress without its client CA loses protection": [
    (host, isNew) =>
      site(host, `${host}/`, isNew ? {} : { "auth-tls-secret": "clients" }, {
        tls: [{ hosts: [host], secretName: "own" }],
      }),
    "lost /: 403 200, client certificate removed, client CA removed",
  ],
  "a Gateway without its client CA loses protection": [
    (host, isNew) => [
      gateway("mutual", [https], isNew ? {} : clientCA),
      httpRoute(host, host, [rule("/", "web")], {}, "mutual"),
    ],
    "lost /: no response 200, client CA removed",
  ],
  "a passthrough host without its allow list loses protection": [
    (host, isNew) => site(host, `${host}/`, { "ssl-passthrough": true, ...(!isNew && office) }),
    "lost /: no response 200, allow list removed, rule set of the passthrough backend removed",
  ],
  "a GRPCRoute without its allow list loses protection": [
    (host, isNew) => ({
      ...httpRoute(host, host, [rule({ method: { service: "a.B", method: "C" } }, "web")], isNew ? {} : office),
      kind: "GRPCRoute",
    }),
    "lost /a.B/C (exact): 403 200, allow list removed",
  ],
  "a TLSRoute's other Service is a change": [
    (host, isNew) => [
      gateway("tlsroute", [listener("tls", "TLS", 9443, { tls: { mode: "Passthrough" } })]),
      stream("TLSRoute", host, isNew ? "tls" : "old-tls"),
    ],
    "kept :9443: backend changed",
  ],
  "a TCPRoute's other Service is a change": [
    (host, isNew) => [
      gateway("tcproute", [listener("tcp", "TCP", 5432)]),
      stream("TCPRoute", host, isNew ? "tcp" : "web"),
    ],
    "kept *:5432: backend changed",
  ],
  "an NGINX snippet without its denied location loses protection": [
    (host, isNew) =>
      ingress(
        host,
        { [`${host}/`]: "web" },
        {},
        { "nginx.ingress.kubernetes.io/server-snippet": `location /${isNew ? "b" : "a"} { deny all; }` },
      ),
    "lost /: 403 200, nginx rules changed",
  ],
};

const common = [
  ["web", "other", "old-tls", "tls", "tcp"].map((name, index) =>
    serviceOf(name, [{ name, address: `127.0.0.${index + 1}`, port: 8080 }]),
  ),
  secret("default-certificate", await issue(["default"])),
  secret("own", await issue(["own.test"])),
  immutable("keys", { keys: "key:acme" }),
  immutable("clients", { "ca.crt": authority.certificate }),
  caBundle("ca", authority.certificate),
  gateway("edge", [http]),
];
const hostOf = (index) => `case-${index}.test`;
const render = (isNew) =>
  versionOf([common, Object.values(cases).map(([build], index) => build(hostOf(index), isNew))], {
    libraries: ["nginx-ingress"],
  });
const comparison = await compare(await render(false), await render(true));

function summarize({ protection, cause, route, host, requests, settings }) {
  if (cause) return `${protection} ${cause}`;
  const status = requests.find(({ field }) => field === "status");
  const parts = [
    ...(status ? [`${status.before} ${status.after}`] : []),
    ...settings.map(({ setting, change }) => `${setting} ${change}`),
  ];
  return `${protection} ${route.slice(host.length)}: ${parts.join(", ")}`;
}

for (const [index, [title, [, expected]]] of Object.entries(cases).entries()) {
  test(title, () => {
    const own = [...comparison.changes, ...comparison.unverified].filter((each) =>
      JSON.stringify(each).includes(hostOf(index)),
    );
    const worst = own.find(({ protection }) => protection !== "kept") ?? own[0];
    assert.equal(worst ? summarize(worst) : "", expected);
    if (/^kept \W/.test(expected)) {
      assert.deepEqual(
        own.filter(({ cause }) => cause),
        [],
      );
    }
  });
}

test("an edited frontend snippet and another load balancer are unverified, even beside another change", async () => {
  const options = { extraContext: { annotations: { allowSnippets: true } } };
  const withRule = (path, more) =>
    versionOf(
      [
        common,
        gateway("lb", [http], { infrastructure: { annotations: { "cloud.test/scope": path } } }),
        site("a", "a.test/", { "config-frontend": `http-request deny if { path ${path} }`, ...more }),
      ],
      options,
    );
  const { unverified } = await compare(await withRule("/old"), await withRule("/new", office));
  assert.deepEqual(unverified.map(summarize), ["unverified configuration", "unverified configuration"]);
});

test("a new open route to the guarded paths of a Service is unverified", async () => {
  const names = ["second", "above", "swapped", "rewritten", "gateway", "beside", "shielded", "guarded", "public"];
  const to = (service, name, url, settings = {}) => ingress(name, { [url]: service }, {}, native(settings));
  const shared = [
    common,
    names.map((name, index) => serviceOf(name, [{ name, address: `127.0.0.${index + 9}`, port: 8080 }])),
    names.map((name) => to(name, name, `${name}.test/admin`, name === "above" ? { "api-key-secret": "keys" } : office)),
    to("above", "above-root", "above.test/"),
    to("public", "public-root", "www.public.test/"),
  ];
  const { unverified } = await compare(
    await versionOf([shared, to("web", "c", "c.test/"), to("above", "j", "j.test/pub")]),
    await versionOf([
      shared,
      to("second", "a", "a.test/admin"),
      to("above", "b", "b.test/"),
      to("swapped", "c", "c.test/"),
      to("rewritten", "d", "d.test/pub", { "prefix-rewrite": "/admin" }),
      httpRoute("e", "e.test", [{ backendRefs: [backendRef("web"), backendRef("gateway")] }]),
      to("beside", "f", "f.test/hook"),
      to("shielded", "g", "shielded.test/"),
      to("guarded", "h", "h.test/admin", office),
      to("public", "i", "i.test/"),
      to("above", "j", "j.test/pub", { "prefix-rewrite": "/admin" }),
      to("public", "k", "k.test/pub", { "prefix-rewrite": "/admin" }),
    ]),
  );
  assert.deepEqual(
    unverified.map((each) => `${summarize(each)} ${each.subject}`),
    ["a.test/admin", "b.test/", "c.test/", "d.test/pub", "e.test/", "j.test/pub"].map(
      (each) => `unverified bypass ${each}`,
    ),
  );
});

test("a wildcard that moves to a shared Gateway is compared over HTTPS, and stops serving an Ingress's host", async () => {
  const options = { libraries: ["shared-address"], extraContext: { sharedAddress: { namespaces: ["default"] } } };
  const staying = [
    serviceOf("web", [{ name: "web", address: "127.0.0.9", port: 8080 }]),
    secret("default-certificate", await issue(["default"])),
    gateway("edge", [listener("http", "HTTP", 80), https], { gatewayClassName: "haptic-shared" }),
    site("partial", "old.wild.test/app"),
  ];
  const { changes, unverified } = await compare(
    await versionOf([staying, site("docs", "*.wild.test/docs")], options),
    await versionOf([staying, httpRoute("docs", "*.wild.test", [rule("/docs", "web")])], options),
  );
  assert.deepEqual(
    unverified.filter(({ cause }) => cause === "unreached"),
    [],
  );
  assert.deepEqual(
    changes.flatMap(({ requests }) => requests).map(({ request, after }) => `${request} ${after}`),
    ["GET https://old.wild.test/docs 404"],
  );
});

test.run();

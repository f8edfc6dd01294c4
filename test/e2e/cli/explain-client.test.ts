// runner: tier full
// runner: needs haproxy
// runner: limit 240 s
/** Each fault is explained, and then explained again with the suggested fix applied. */
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { renderSubject } from "../../../src/cli/input/subject.ts";
import { load } from "../../../src/toolkit/input/loading.ts";
import { allWatches, loadStores } from "../../../src/toolkit/input/resources.ts";
import { explainForClient } from "../../../src/diagnosis/client/index.ts";
import { parseRequest, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { native } from "../../libraries/annotations/fixtures.ts";
import { certificates, filter, gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress, issue, secret, service, workload } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Folder } from "./harness.ts";

const test = needing(suite("haptic explain, as a client"), missingHaproxy("3.4"));
const folder = new Folder();
const list = (...objects) => JSON.stringify({ apiVersion: "v1", kind: "List", items: objects.flat(2) });
const web = workload({ name: "web", address: "127.0.0.1", port: 9 });
const NGINX = "nginx.ingress.kubernetes.io/";
const HAPTIC_API = "haproxy-haptic.org/v1alpha1";
const POLICY = "HAProxyRoutePolicy";
const BALANCER = "10.0.0.5";
const OFFICE = "203.0.113.0/24";
const DAY_MS = 86_400_000;

const site = (name, annotations = {}, spec = {}) => ingress(name, { [`${name}.test/`]: "web" }, spec, annotations);
const tls = (host, secretName) => ({ tls: [{ hosts: [host], secretName }] });
const certificate = async (name, host, days = 0) =>
  secret(name, await issue([host], new Date(Date.now() + days * DAY_MS)));
const attached = (name, parent, rules = [rule("/", "web")], host = `${name}.test`) =>
  route(name, rules, { hostnames: [host], parentRefs: [{ name: parent }] });
const ofClass = (object, gatewayClassName) => ({ ...object, spec: { ...object.spec, gatewayClassName } });
const https = (port, name) => [listener("https", "HTTPS", port, { tls: certificates(name) })];

async function listObjects(isFixed: boolean) {
  const pick = (broken, fixed) => (isFixed ? fixed : broken);
  const balancer = { trustedProxies: [BALANCER, "10.0.0.9"], proxyProtocol: { enabled: true } };
  const extraContext = { sslRedirect: { enabled: true }, ...pick({}, balancer) };
  const toHttps = filter("RequestRedirect", { scheme: "https" });
  const office = filter("ExtensionRef", { group: "haproxy-haptic.org", kind: POLICY, name: "office" });
  const to = (url) => native({ "temporary-redirect": url });
  return list(
    {
      ...service("haptic"),
      apiVersion: HAPTIC_API,
      kind: "HAProxyTemplateConfig",
      spec: { templatingSettings: { extraContext } },
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name: "theirs" },
      spec: { controller: "example.com/other" },
    },
    web,
    await certificate("default-certificate", "default.test"),
    await certificate("expired.tls", "expired.test", pick(-40, 0)),
    site("expired", {}, tls("expired.test", "expired.tls")),
    await certificate("early", "early.test", pick(10, 0)),
    site("early", {}, tls("early.test", "early")),
    await certificate("other", pick("else.test", "other.test")),
    site("other", {}, tls("other.test", "other")),
    await certificate("wild", "*.wild.test"),
    site("a.wild", {}, tls("*.wild.test", "wild")),
    await certificate("deep", pick("*.wild.test", "*.b.wild.test")),
    site("a.b.wild", {}, tls("a.b.wild.test", "deep")),
    pick([], await certificate("absent", "absent.test")),
    site("absent", {}, tls("absent.test", "absent")),
    await certificate("plain", "plain.test"),
    site("plain", {}, pick({}, tls("plain.test", "plain"))),
    await certificate("secure", pick("else.test", "secure.test")),
    gateway("secure", https(8445, "secure")),
    attached("secure", "secure"),

    site("loop", native({ "https-redirect": "true" })),
    site("coded", native({ "https-redirect": "true", "https-redirect-code": "302" })),
    site("forced", { [`${NGINX}force-ssl-redirect`]: "true" }),
    await certificate("implied", "implied.test"),
    site("implied", { [`${NGINX}proxy-read-timeout`]: "5" }, tls("implied.test", "implied")),
    site("ping", to("http://pong.test/")),
    site("pong", pick(to("http://ping.test/"), {})),
    ingress("any", { "/moved": "web" }, {}, to("http://elsewhere.test/moved")),
    ingress("all", { "/all": "web" }),
    site("away", to("https://elsewhere.test/")),
    gateway("edge", [listener("http", "HTTP", 8000)]),
    attached("filtered", "edge", [rule("/", "web", pick({ filters: [toHttps], backendRefs: [] }, {}))]),

    site("office", native({ "allowlist-source-range": OFFICE })),
    site("legacy", { [`${NGINX}whitelist-source-range`]: OFFICE }),
    { ...service("office"), apiVersion: HAPTIC_API, kind: POLICY, spec: { sourceAddress: { allow: [OFFICE] } } },
    attached("policy", "edge", [rule("/", "web", { filters: [office] })]),

    attached("orphan", pick("egde", "edge")),
    attached("orphans", pick("egde", "edge"), undefined, "*.orphans.test"),
    pick([], await certificate("missing", "bare.test")),
    gateway("bare", https(8444, "missing")),
    attached("bare", "bare"),
    gateway("shared", https(443, "missing")),
    attached("shared", "shared", undefined, "bare.test"),
    ofClass(gateway("typo", [listener("http", "HTTP", 8001)]), pick("hatpic", "haptic")),
    attached("typo", "typo"),
    site("misspelled", {}, { ingressClassName: pick("hatpic", undefined) }),
    site("foreign", {}, { ingressClassName: pick("theirs", undefined) }),
  );
}

const sandboxes = [];
async function start(isFixed: boolean) {
  folder.write({ "objects.json": await listObjects(isFixed) });
  const loaded = load([join(folder.path, "objects.json")], { bundled: ["nginx-ingress"] });
  const content = { loaded, watches: allWatches(loaded.spec), ...loadStores(loaded), schemas: loaded.schemas };
  const subject = await renderSubject(content, { version: "3.4", path: testHaproxy("3.4") }, {});
  const sandbox = await startSandbox(subject.outcome.result.plan, testHaproxy("3.4"), false);
  sandboxes.push(sandbox);
  return async (url: string, headers = {}, client = BALANCER) => {
    const request = parseRequest(url, { request: "GET", header: Object.entries(headers), client });
    const explanation = await explainForClient(subject, sandbox, loaded.spec.templatingSettings.extraContext, request);
    return { ...explanation, text: formatExplanation(explanation) };
  };
}

let broken: Awaited<ReturnType<typeof start>>;
let fixed: typeof broken;
test("`haptic explain` starts its local HAProxy for both misconfigured and corrected manifests", async () =>
  void ([broken, fixed] = [await start(false), await start(true)]));

async function assertFixed(url: string, headers = {}) {
  const { outcome, cause, findings, text } = await fixed(url, headers);
  assert.equal([outcome, cause, findings], ["forwarded", undefined, []], `${url}\n${text}`);
}

for (const [url, code, object, mentions] of [
  ["https://expired.test/", "CertificateExpired", "Secret default/expired.tls", /expired at 20[^]*Fix: +Renew/],
  ["https://early.test/", "CertificateNotYetValid", "Secret default/early", /is not valid before 20/],
  [
    "https://other.test/",
    "CertificateHostMismatch",
    "Secret default/other",
    /CertificateHostMismatch Ingress default\/other/,
  ],
  [
    "https://a.b.wild.test/",
    "CertificateHostMismatch",
    "Secret default/deep",
    /\*.wild.test is not valid for a.b.wild/,
  ],
  [
    "https://secure.test:8445/",
    "CertificateHostMismatch",
    "Secret default/secure",
    /CertificateHostMismatch HTTPRoute default\/secure/,
  ],
  ["https://absent.test/", "CertificateNotFound", "Ingress default/absent", /Cause: .*Secret "absent" does not exist/],
  [
    "https://plain.test/",
    "CertificateHostMismatch",
    "Ingress default/plain",
    /Fix: +List plain.test in the Ingress's spec.tls/,
  ],
]) {
  test(`haptic explain says why clients reject the certificate of ${url}, and which object is at fault`, async () => {
    const { cause, findings, text } = await broken(url);
    assert.equal(
      [cause?.reason, cause?.object, findings.map((each) => each.code)],
      ["certificate_rejected", object, [code]],
      text,
    );
    assert.match(text, /^Result: +Clients reject the certificate/);
    assert.match(text, mentions);
    await assertFixed(url);
  });
}

test("haptic explain reports no problem for a host one label below a wildcard certificate's domain", async () => {
  const { findings, events, certificate: served } = await broken("https://a.wild.test/");
  assert.equal([findings, events, served.secret], [[], [], "default/wild"]);
});

const OFFLOADED = { "x-forwarded-proto": "https" };
for (const [url, source] of [
  ["http://loop.test/", "haproxy-haptic.org/https-redirect of Ingress default/loop"],
  ["http://coded.test/", "of Ingress default/coded"],
  ["http://forced.test/", `${NGINX}force-ssl-redirect of Ingress default/forced`],
  ["http://implied.test/", "the HTTPS redirect of Ingress default/implied"],
]) {
  test(`haptic explain traces the redirect loop of ${url} to a missing trustedProxies setting`, async () => {
    const { cause, text } = await broken(url, OFFLOADED);
    assert.is(cause.reason, "redirect_loop", text);
    assert.match(cause.message, source);
    assert.match(
      cause.message,
      `X-Forwarded-Proto was ignored, because ${BALANCER} is not in spec.templatingSettings.extraContext.trustedProxies`,
    );
    await assertFixed(url, OFFLOADED);
  });
}

test("`haptic explain` traces a redirect loop to an unconditional RequestRedirect filter", async () => {
  const { cause, text } = await broken("http://filtered.test:8000/", OFFLOADED);
  assert.match(cause.message, /loop: .*\(RequestRedirect\) of HTTPRoute default\/filtered/, text);
  assert.match(cause.fix, /^Remove the redirect/);
  await assertFixed("http://filtered.test:8000/", OFFLOADED);
});

test("haptic explain names both Ingress annotations that cause a redirect loop between two hosts", async () => {
  const { cause, status } = await broken("http://ping.test/");
  assert.equal([status, cause.location], [302, "http://pong.test/"]);
  assert.match(
    cause.message,
    /temporary-redirect of Ingress default\/ping and \S+temporary-redirect of Ingress default\/pong/,
  );
  assert.equal((await fixed("http://ping.test/")).destination, {
    url: "http://pong.test/",
    outcome: "forwarded",
    status: undefined,
    findings: [],
  });
});

test("`haptic explain` follows a redirect to HTTPS and reports that the redirect target's certificate has expired", async () => {
  const { destination, text } = await broken("http://expired.test/");
  assert.equal([destination.url, destination.findings[0].code], ["https://expired.test/", "CertificateExpired"]);
  assert.match(text, /Fix: +The redirected request fails. Renew[^]*Redirects: +308 to https:\/\/expired.test\//);
  const away = await broken("http://away.test/");
  assert.equal([away.redirects.length, away.destination, away.findings], [1, undefined, []]);
});

test("`haptic explain` reports an Ingress's misspelled IngressClass even if a catch-all route serves the request", async () => {
  const { cause, redirects } = await broken("http://unknown.test/moved");
  assert.equal([cause.reason === "redirect_loop", redirects.length], [false, 1]);
  const { outcome, findings } = await broken("http://misspelled.test/all");
  assert.equal([outcome, findings.map(({ code }) => code)], ["forwarded", ["IngressClassNotFound"]]);
});

const FORWARDED = { "x-forwarded-for": "203.0.113.7" };
for (const url of ["http://office.test/", "http://legacy.test/", "http://policy.test:8000/"]) {
  test(`haptic explain suggests trustedProxies if the allow list of ${url} sees a load balancer's IP`, async () => {
    const { status, cause, client } = await broken(url, FORWARDED);
    assert.equal([status, cause.reason, client.address], [403, "address_denied", BALANCER]);
    assert.match(cause.message, `allow list rejects the address ${BALANCER}. X-Forwarded-For was ignored`);
    assert.match(cause.fix, /trustedProxies. The request then passes as 203.0.113.7/);
    await assertFixed(url, FORWARDED);
  });
}

test("when an IP allow list denies a request, `haptic explain` suggests a fix based on the X-Forwarded-For or X-Real-IP header", async () => {
  const url = "http://office.test/";
  const twoProxies = { "x-forwarded-for": "203.0.113.7, 10.0.0.9" };
  for (const [ask, headers, expected] of [
    [broken, twoProxies, "10.0.0.5 and 10.0.0.9, add them"],
    [
      broken,
      { "x-forwarded-for": "198.51.100.1" },
      "checks 198.51.100.1, which the route's source ranges must admit too",
    ],
    [broken, { "x-real-ip": "203.0.113.7" }, "does not read X-Real-IP"],
    [broken, {}, "extraContext.proxyProtocol"],
    [fixed, { "x-forwarded-for": "203.0.113.7, 10.0.0.8" }, "If you operate 10.0.0.8, add it"],
    [fixed, { "x-forwarded-for": "198.51.100.1" }, "rejects the address 198.51.100.1.\n"],
  ]) {
    assert.match((await ask(url, headers)).text, expected);
  }
  await assertFixed(url, twoProxies);
});

test("`haptic explain` warns if HAProxy ignores a request's X-Forwarded-For header", async () => {
  const { outcome, findings, conditions } = await broken("http://plain.test/", FORWARDED);
  assert.equal(
    [outcome, findings[0].code, findings[0].severity, conditions],
    ["forwarded", "ForwardingHeaderIgnored", "warning", []],
  );
  assert.match((await fixed("http://plain.test/")).conditions[0], "requires a PROXY protocol header");
});

for (const [url, reason, object, message] of [
  ["http://orphan.test:8000/", "no_host", "HTTPRoute default/orphan", "Gateway default/egde does not exist"],
  ["http://a.b.orphans.test:8000/", "no_host", "HTTPRoute default/orphans", "Gateway default/egde does not exist"],
  ["https://bare.test:8444/", "listener_unavailable", "Gateway default/bare", 'Secret "missing" does not exist'],
  ["http://typo.test:8001/", "listener_unavailable", "Gateway default/typo", 'GatewayClass "hatpic"'],
  ["https://bare.test/", "no_path", "Gateway default/shared", 'Secret "missing" does not exist'],
  ["http://misspelled.test/", "no_path", "Ingress default/misspelled", 'IngressClass "hatpic" does not exist'],
  ["http://foreign.test/", "no_path", "Ingress default/foreign", "belongs to the controller example.com/other"],
]) {
  test(`haptic explain names ${object} as the reason why ${url} has no route`, async () => {
    const { cause, text } = await broken(url);
    assert.equal([cause.reason, cause.object], [reason, object], text);
    assert.match(cause.message, message);
    await assertFixed(url);
  });
}

test("haptic explain assumes the IngressClass haptic if the manifests do not define it", async () => {
  folder.write({ "app.json": list(web, site("app", {}, { ingressClassName: "haptic" })) });
  const args = ["http://app.test/", "--library=default", "-f", "app.json", "-o", "json"];
  const { code, out, err } = await folder.call(["explain", "--haproxy", testHaproxy("3.4"), ...args]);
  assert.is(code, 0, err);
  const { outcome, notes, findings } = JSON.parse(out);
  assert.equal([outcome, findings], ["forwarded", []]);
  assert.match(notes.join(), "assuming the IngressClass haptic");
});

test("`haptic explain` and `haptic render` name an Ingress too large for the template execution limit", async () => {
  const huge = site("huge");
  const { http } = huge.spec.rules[0];
  http.paths = Array.from({ length: 100_000 }, (_, i) => ({ ...http.paths[0], path: `/p${i}` }));
  folder.write({ "huge.json": list(web, huge) });
  const input = ["--library=default", "-f", "huge.json"];
  const expected = /Ingress default\/huge: .*7 million steps.*split the Ingress/;
  const { out } = await folder.call([
    "explain",
    "http://huge.test/p1",
    "--haproxy",
    testHaproxy("3.4"),
    "-o",
    "json",
    ...input,
  ]);
  assert.match(JSON.parse(out).cause.message, expected);
  assert.match((await folder.call(["render", ...input])).err, expected);
});

test.after(async () => {
  for (const sandbox of sandboxes) await sandbox.close();
  folder.remove();
});
test.run();

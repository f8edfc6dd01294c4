// runner: tier ci
/** migrate-check names the annotations, Helm values and defaults in which Go HAPTIC differs. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { packagePath } from "../../../src/common/package-path.ts";
import { loadGoCatalog } from "../../../src/toolkit/migration/check/go/catalog.ts";
import { translateGoValues } from "../../../src/toolkit/migration/check/go/values.ts";
import { readSettings, settingsOf } from "../../../src/toolkit/migration/check/values.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, service } from "../harness/objects.ts";
import { check, findingsOf } from "./controller.ts";

const CASES = [
  ["forwardfor", "update", "exposed", /Use "add"/],
  ["forwardfor", "add", "different", /Use "update"/],
  ["forwardfor", "ignore", "same"],
  ["src-ip-header", "X-Real-IP", "exposed", /trustedProxies/],
  ["src-ip-header", "CF-Connecting-IP", "same"],
  ["default-backend", "web", "lost", /unmatched paths/],
  ["consistent-hash-by", "source", "same"],
  ["consistent-hash-by", "req.hdr(x)", "lost", /one pod/],
  ["proxy-protocol", "proxy", "same"],
  ["proxy-protocol", "proxy-v2", "same"],
  ["proxy-protocol", "proxy-v3", "lost", /invalid/],
  ["retry-on", "http_503", "same"],
  ["load-balance", "url_param(id)", "same"],
  ["load-balance", "rdp-cookie(id)", "lost", /invalid/],
  ["hmac-secret", "key", "blocked", /auth-url/],
];
const advised = Object.entries(loadGoCatalog().annotations).flatMap(([name, differences]) =>
  differences.filter(({ use }) => use).map(({ use }) => [name, use]),
);
const ingressesOf = (ingressClassName, controller, cases) => [
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: ingressClassName },
    spec: { controller },
  },
  ...cases.map(([key, value], index) => {
    const name = ingressClassName + index;
    return ingress(name, { [`${name}.test/`]: "web" }, { ingressClassName }, native({ [key]: value }));
  }),
];
const report = await check([
  service("web"),
  ingressesOf("old", "haproxy-haptic.org/controller", CASES),
  ingressesOf("new", "haproxy-haptic.org/ingress", advised),
]);
const verdictsOf = (findings) => Object.fromEntries(findings.map(({ key, impact, status }) => [key, impact ?? status]));

for (const [index, [key, value, verdict, message = /^$/]] of CASES.entries()) {
  test(`${key}: ${value} of Go HAPTIC is reported as ${verdict}`, () => {
    const findings = findingsOf(report, `old${index}`);
    assert.deepEqual(verdictsOf(findings), { [`haproxy-haptic.org/${key}`]: verdict });
    assert.match(findings[0].message, message);
  });
}

test("the advised annotation values pass under the new class, and a note asks for the old Helm values", () => {
  const moved = report.objects.filter((each) => each.class === "new");
  assert.deepEqual(
    moved.map(({ verdict }) => verdict),
    advised.map(() => "same"),
  );
  assert.match(report.notes.join(), /--go-values/);
});

test("the suggested values restore the Service type and NetworkPolicies, and values without them are exposed", () => {
  const { helmValues } = translateGoValues({});
  assert.deepEqual([helmValues.haproxy.service.type, helmValues.networkPolicy.enabled], ["NodePort", true]);
  const exposedBy = (old, values) =>
    translateGoValues(old, settingsOf(values)).subject.findings.flatMap(({ key, impact }) => (impact ? key : []));
  assert.deepEqual(exposedBy({}, {}), ["haproxy.service.type", "networkPolicy.enabled"]);
  assert.deepEqual(exposedBy({}, helmValues), []);
  assert.deepEqual(
    exposedBy({ haproxy: { service: { type: "LoadBalancer" }, networkPolicy: { enabled: false } } }, {}),
    [],
  );
  const service = { type: "NodePort", annotations: { "example.com/load-balancer-internal": "true" } };
  assert.deepEqual(exposedBy({ haproxy: { service } }, helmValues), ["haproxy.service.annotations"]);
});

test("each Helm value is translated or named, and credentials stay out of the report", () => {
  const nodeSelector = { "kubernetes.io/os": "linux" };
  const result = translateGoValues({
    haproxy: {
      replicaCount: 3,
      podSpec: { nodeSelector, dnsPolicy: "Default" },
      shmStats: {},
      networkPolicy: { allowExternal: false },
    },
    controller: { logLevel: "WARN" },
    credentials: { dataplane: { password: "s3cret" } },
  });
  assert.partialDeepStrictEqual(result.helmValues, {
    haproxy: { replicas: 3, nodeSelector, podSpec: { dnsPolicy: "Default" } },
    controller: { logLevel: "warn" },
  });
  assert.partialDeepStrictEqual(verdictsOf(result.subject.findings), {
    "haproxy.shmStats": "lost",
    "haproxy.networkPolicy.allowExternal": "exposed",
    credentials: "different",
  });
  assert.doesNotMatch(JSON.stringify(result), /s3cret/);
});

const withContext = (extraContext) => ({ controller: { config: { templatingSettings: { extraContext } } } });

function settingVerdicts(old, next) {
  const { findings } = translateGoValues(withContext(old), next && settingsOf(withContext(next))).subject;
  return Object.entries(verdictsOf(findings))
    .filter(([key, verdict]) => key.includes(".extraContext.") && verdict !== "different")
    .map(([key, verdict]) => `${key.split(".extraContext.")[1]} ${verdict}`);
}

test("a setting without effect is lost, and exposed if it protects", () => {
  const harmless = { timeoutClient: 5, retryNonIdempotent: false, apiGateway: {}, governance: { enabled: true } };
  assert.deepEqual(settingVerdicts({ ...harmless, retryOn: "none", waf: { policies: { all: {} } } }), [
    "retryOn lost",
    "waf exposed",
  ]);
  assert.deepEqual(settingVerdicts({ ipBlocklists: ["192.0.2.1"] }, {}), ["ipBlocklists exposed"]);
});

test("the PROXY protocol is blocked until it has a port of its own", () => {
  const old = { proxyProtocol: { enabled: true } };
  assert.deepEqual(settingVerdicts(old), ["proxyProtocol blocked"]);
  assert.deepEqual(settingVerdicts(old, { proxyProtocol: { enabled: true, httpPort: 8081 } }), []);
});

test("a value that is no map is lost, and a manifest is not taken for Helm values", () => {
  assert.equal(verdictsOf(translateGoValues({ haproxy: 3 }).subject.findings).haproxy, "lost");
  assert.throws(() => readSettings([packagePath("examples/minimal/config.yaml")]), /this is a Kubernetes object/);
});

test("a note names a class that selects nothing", async () => {
  const objects = ingressesOf("new", "haproxy-haptic.org/ingress", advised);
  const { notes } = await check(objects, { classes: ["new", "odl"] });
  assert.deepEqual(notes.join().match(/"\w+" selects nothing/g), ['"odl" selects nothing']);
});

test.run();

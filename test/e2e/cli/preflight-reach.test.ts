/** `haptic preflight` names the objects that lose a target, and the settings that it prints give them back. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findEvidence, findReach } from "../../../src/cli/preflight/upgrade-conditions.ts";
import { RELEASES } from "../../../src/cli/preflight/upgrade-steps.generated.ts";
import { formatUpgradeSteps } from "../../../src/cli/preflight/upgrade-steps.ts";
import { haproxyIngress, native, nginx } from "../../libraries/annotations/fixtures.ts";
import { alias } from "../../libraries/backends/local-names.ts";
import { asks, filtered } from "../../libraries/gateway/filter-objects.ts";
import { backendRef, filter, gateway, grant, route, rule } from "../../libraries/gateway/objects.ts";
import { ingress, service } from "../../libraries/harness/index.ts";
import { policy } from "../../libraries/policies/fixtures.ts";
import { withEdge } from "../../libraries/routes/site.ts";
import { ingressRoute, rule as traefikRule, traefikClass, traefikCrds } from "../../libraries/traefik/objects.ts";

const ownClass = (name) => ({
  ...traefikClass,
  metadata: { name },
  spec: { controller: "haproxy-haptic.org/ingress" },
});
const site = (name, backend, annotations = {}, ingressClassName = "haptic") =>
  ingress(name, { [`${name}.test/`]: backend }, { ingressClassName }, annotations);
const httpRoute = (name, backend, more) => route(name, [rule("/", backend, more)], { hostnames: [`${name}.test`] });

const objects = [
  ...["haptic", "nginx"].map(ownClass),
  { ...traefikClass, metadata: { name: "other" }, spec: { controller: "example.com/other" } },
  ...["web", "hr/payroll", "audit/copies"].map((id) => service(id)),
  grant("wiki", "HTTPRoute", "Service"),
  ...Object.entries({
    payroll: "payroll.hr.svc.cluster.local",
    twice: "payroll.default.svc.cluster.local.",
    pod: "10-0-0-1.lab.pod.cluster.local",
    wiki: "pages.wiki.svc.cluster.local",
    secret: "vault.secret.svc.cluster.local",
    sso: "sso.example.test",
  }).map(([name, host]) => alias(name, host, 80)),
  site("direct", "payroll"),
  site("chained", "twice"),
  site("pod", "pod"),
  site("outside", "sso"),
  site("imitating", "secret", {}, "nginx"),
  site("unserved", "secret", {}, "other"),
  site("pages", "web", nginx({ "default-backend": "payroll" })),
  site("mirror", "web", native({ "mirror-target": "http://copies.audit" })),
  site("asking", "web", native({ "auth-url": "http://secret/" })),
  httpRoute("granted", "wiki"),
  httpRoute("copying", "web", { filters: [filter("RequestMirror", { backendRef: backendRef("payroll") })] }),
  ingressRoute("traefik", [traefikRule("Host(`traefik.test`)", "payroll")]),
  site("checked", "web", haproxyIngress({ "agent-check-addr": "192.0.2.1", "agent-check-port": 99 })),
  policy("checked", { backend: { healthCheck: { address: "192.0.2.2" } } }),
  site("verified", "web", native({ "auth-url": "https://sso.default.svc/check" })),
  site("unverified", "web", nginx({ "auth-url": "https://sso.default.svc/check" })),
  httpRoute("empty", "web", { filters: [asks("web", { http: {} })] }),
  httpRoute("listed", "web", { filters: [asks("web")] }),
  gateway("control", [filtered("control", asks("web", { http: { allowedResponseHeaders: ["Host"] } }))]),
];

function install(extraContext = {}) {
  const cluster = withEdge({
    libraries: ["nginx-ingress", "haproxy-ingress", "traefik"],
    crds: traefikCrds,
    extraContext,
  });
  const { spec } = cluster.put(objects).renderer();
  return { cluster, spec, ownSpecs: [], bundledLibraries: [], workloads: [], objects, hasAllObjects: true };
}
const before = install();
const CONDITIONS = ["foreign-service", "check-address", "aliased-url"];

/** The objects whose Event or condition advises this setting. */
async function listRefused({ cluster }, setting) {
  const rendered = await cluster.render();
  const byEvent = rendered.events
    .filter((event) => event.includes(setting))
    .map((event) => /^\S+ (\S+ \S+):/.exec(event)[1]);
  const byStatus = objects
    .filter(
      ({ kind, metadata }) =>
        kind === "HTTPRoute" && JSON.stringify(rendered.status(kind, metadata.name)).includes(setting),
    )
    .map(({ metadata }) => `HTTPRoute default/${metadata.name}`);
  return [...new Set([...byEvent, ...byStatus])].toSorted();
}

test("preflight names the objects that the render refuses for another namespace's Service", async () => {
  const named = findEvidence("foreign-service", before).toSorted();
  assert.equal(named, await listRefused(before, "sharedServices"));
  assert.is(named.length, 7);
  assert.equal(findReach("foreign-service", before).values, {
    sharedServices: ["audit/copies", "hr/payroll", "lab/*"],
  });
});

test("preflight names checks of other addresses, and TLS URLs behind an ExternalName", () => {
  assert.equal(findEvidence("check-address", before), [
    "Ingress default/checked",
    "HAProxyRoutePolicy default/checked",
  ]);
  assert.equal(findEvidence("aliased-url", before), ["Ingress default/verified"]);
});

test("with the printed settings, nothing is refused or named any more", async () => {
  const after = install(Object.assign({}, ...CONDITIONS.map((condition) => findReach(condition, before).values)));
  for (const condition of CONDITIONS) assert.equal(findEvidence(condition, after), [], condition);
  assert.equal(await listRefused(after, "sharedServices"), []);
  assert.equal(await listRefused(after, "checkAddresses"), []);
  assert.not.match((await after.cluster.render()).cfg, "verify required");
});

test("the steps since 0.8.0 show those settings, and the ExternalAuth filters that change", () => {
  const text = formatUpgradeSteps(RELEASES, "0.8.0", before);
  assert.match(text, 'Settings:    {"sharedServices":["audit/copies","hr/payroll","lab/*"]} in ');
  assert.match(text, /without `?allowedResponseHeaders`?\n +Check: +HTTPRoute default\/empty\n/);
  assert.match(text, /control header.*\n +Check: +Gateway default\/control\n/);
});

test("without the cluster's Services, finding nothing is not conclusive", () => {
  assert.is(findEvidence("foreign-service", { ...before, objects: [], lacksRelated: true }), undefined);
});

test.run();

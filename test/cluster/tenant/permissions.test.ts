// runner: tier full
// runner: needs haproxy, helm, helm3, kubernetes
// runner: limit 400 s
/** Predictions with the chart's default permissions, and for users who may read only some kinds. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { test as base } from "uvu";
import { programPath } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { GATEWAY_API, missing, site, TenantCluster } from "./harness.ts";

const test = needing(base, missing);
const cluster = new TenantCluster();
const VALUES = {
  ingressClass: { name: "public" },
  controller: { templateLibraries: { nginxIngress: { enabled: true } } },
};
let owner;
let viewer;

const route = (name, gateway, rule) => ({
  apiVersion: GATEWAY_API,
  kind: "HTTPRoute",
  metadata: { namespace: "dev", name },
  spec: {
    parentRefs: [{ namespace: "edge", name: gateway }],
    hostnames: [`${name}.test`],
    rules: [{ backendRefs: [{ name: "web", port: 80 }], ...rule }],
  },
});
const extensionRef = { group: "haproxy-haptic.org", kind: "HAProxyRoutePolicy", name: "limits" };
const summarize = ({ findings }) => findings.map(({ check, code, object }) => `${check} ${code} ${object}`);

/** Runs a command of the owner with Helm values. */
async function withValues(command, file = "platform.yaml") {
  const args = `${command} -n dev --values ${file} --kubeconfig=${owner.kubeconfig}`.split(" ");
  const PATH = `${dirname(programPath("helm"))}:${process.env.PATH}`;
  const { out, err } = await cluster.folder.haptic(args, "", { PATH });
  assert.ok(out, err);
  return out;
}

test.before(async () => {
  await cluster.start("127.98.164.2", {});
  cluster.folder.write({ "platform.yaml": JSON.stringify(VALUES) });
  owner = cluster.addUser("owner", ["*"]);
  viewer = cluster.addUser("viewer", ["ingresses", "services", "httproutes"]);
  const legacy = site("dev/legacy", "web", {}, { ingressClassName: "public" });
  legacy.metadata.annotations = { "nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8" };
  cluster.put(
    legacy,
    site("dev/login", "web", { "auth-type": "basic", "auth-secret": "users" }),
    route("api", "shared"),
    route("limited", "shared", { filters: [{ type: "ExtensionRef", extensionRef }] }),
    {
      apiVersion: GATEWAY_API,
      kind: "Gateway",
      metadata: { namespace: "edge", name: "shared" },
      spec: { gatewayClassName: "haptic", listeners: [{ name: "http", protocol: "HTTP", port: 80 }] },
    },
  );
});
test.after(() => cluster.close());

test("by default no tenant may read the configuration, so the prediction assumes the default one", async () => {
  const { json } = await owner("explain http://office.test/app -n dev -o json");
  assert.equal(json.status, 403);
  assert.match(json.basis.description, /with the default configuration$/);
  assert.match(json.notes[0], /^assuming the default libraries and settings.*--values.*rbac.configReaderGroups/);
  const denied = await owner("explain http://office.test/app -n dev --release-namespace edge");
  assert.deepEqual([denied.code, denied.out], [1, ""]);
  assert.match(denied.err, /forbidden/);
});

test("--values gives the platform's classes and libraries, and without it an unknown class is in doubt", async () => {
  const json = JSON.parse(await withValues("explain http://legacy.test/app -o json"));
  assert.deepEqual([json.status, json.cause.reason, json.conditions], [403, "address_denied", []]);
  assert.match(json.basis.description, /with the Helm values in platform.yaml$/);
  const guessed = await owner("explain http://legacy.test/app -n dev -o json");
  assert.equal(guessed.json.status, 404);
  assert.deepEqual(guessed.json.conditions, ["The cause may not be real, because you may not read IngressClasses."]);
});

test("with --values, the chart's default certificate is marked as assumed", async () => {
  assert.match(await withValues("routes"), /^legacy\.test .* haptic\/haptic-default-certificate \(assumed\)$/m);
});

test("a client list puts the result in doubt until the user may read it, and one with logOnly is named", async () => {
  const clientLists = {
    banned: { action: "deny", routes: "all", configMap: "edge/banned" },
    trial: { action: "deny", routes: "all", configMap: "dev/trial", logOnly: true },
    unused: { action: "allow", routes: "named", url: "https://lists.test/unused" },
  };
  const controller = {
    templateLibraries: { clientLists: { enabled: true } },
    config: { templatingSettings: { extraContext: { clientLists } } },
  };
  cluster.folder.write({ "lists.yaml": JSON.stringify({ controller }) });
  const list = (namespace, name, text) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { namespace, name },
    data: { text },
  });
  cluster.put(list("edge", "banned", "192.0.2.1"), list("dev", "trial", "192.0.2.2"));
  const explain = (more) => withValues(`explain http://shop.test/app ${more}`, "lists.yaml");
  const unread = JSON.parse(await explain("-o json"));
  assert.deepEqual(
    [unread.outcome, unread.client.loggedBy, unread.conditions],
    [
      "forwarded",
      undefined,
      ["The result may not be real, because you may not read the ConfigMap edge/banned of the client list banned."],
    ],
  );
  assert.match(await explain("--client 192.0.2.2"), /^Logged by: +client list trial, which would reject the client/m);
  cluster.addUser("owner", ["configmaps"], "edge");
  const read = JSON.parse(await explain("-o json"));
  assert.deepEqual([read.status, read.cause.reason, read.conditions], [403, "client_list", []]);
});

test("a missing Secret closes a route, and one that the user may not read is assumed", async () => {
  const ofOwner = await owner("explain http://login.test/app -n dev -o json");
  assert.equal(ofOwner.json.status, 503);
  assert.match(ofOwner.json.cause.message, /Secret dev\/users does not exist/);
  const { json } = await viewer("explain http://login.test/app -n dev -o json");
  assert.equal(json.status, 401);
  assert.ok(json.notes.includes("assuming valid content in the Secret dev/users, which you may not read"));
});

test("a policy that the user may not read is not reported as missing", async () => {
  const { json } = await viewer("explain http://limited.test/ -n dev -o json");
  assert.deepEqual(json.conditions, [
    "The cause may not be real, because you may not read HAProxyRoutePolicies in dev.",
  ]);
  const doctor = await viewer("doctor -n dev -o json");
  assert.deepEqual(summarize(doctor.json), ["predicted ServiceNotFound Ingress dev/typo"]);
  const reasons = doctor.json.incomplete.map(({ reason }) => reason).join("\n");
  assert.match(reasons, /Ingress dev\/legacy is left out, because you may not read the IngressClass public/);
  assert.match(reasons, /may not be real.*HTTPRoute dev\/limited/);
});

test("routes --open lists as unknown what is closed only for lack of a permission or of the configuration", async () => {
  const foreign = site("dev/foreign", "web");
  foreign.metadata.annotations = { "nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8" };
  cluster.put(foreign);
  const { json } = await viewer("routes --open -n dev -o json");
  const doubts = json.routes.filter(({ open }) => open === "unknown").map(({ object, doubt }) => [object, doubt]);
  assert.deepEqual(Object.fromEntries(doubts), {
    "Ingress dev/foreign": "the platform's configuration is unknown",
    "Ingress dev/legacy": "you may not read the IngressClass public",
    "HTTPRoute dev/limited": "you may not read HAProxyRoutePolicies in dev",
  });
});

test("a Gateway is assumed until the user may read it", async () => {
  const assumed = await owner("explain http://api.test/ -n dev -o json");
  assert.equal(assumed.json.outcome, "forwarded");
  assert.match(assumed.json.notes.join("\n"), /assuming the Gateway edge\/shared/);
  cluster.addUser("owner", ["gateways"], "edge");
  const { json } = await owner("explain http://api.test/ -n dev -o json");
  assert.deepEqual([json.status, json.findings[0].code, json.conditions], [404, "NotAllowedByListeners", []]);
});

test("the controller's unresolved Events and current conditions are added", async () => {
  const event = (name, object, reason, message, minutesAgo, more = {}) => ({
    apiVersion: "v1",
    kind: "Event",
    metadata: { namespace: "dev", name },
    involvedObject: { kind: "Ingress", namespace: "dev", name: object },
    type: "Warning",
    reason,
    message,
    reportingComponent: "haptic",
    lastTimestamp: new Date(Date.now() - minutesAgo * 60_000).toISOString(),
    ...more,
  });
  const withStatus = (name, observedGeneration) => ({
    ...route(name, "unseen"),
    status: {
      parents: [
        { conditions: [{ type: "Accepted", status: "False", reason: "NoMatchingParent", observedGeneration }] },
      ],
    },
  });
  cluster.put(
    event("active", "shop", "RouteConflict", "An older Ingress has the path.", 1),
    event("rival", "office", "RouteConflict", "spec.rules[0]: HTTPRoute/payroll/wages has the same host.", 1),
    event("old", "shop", "InvalidHost", "Long ago.", 30),
    event("mended", "shop", "InvalidPath", "A typo.", 3),
    event("resolution", "shop", "Resolved", "InvalidPath is resolved: A typo.", 2, { type: "Normal" }),
    event("foreign", "shop", "Sync", "Of another controller.", 1, { reportingComponent: "other" }),
    event("deleted", "gone", "RouteConflict", "Its Ingress is gone.", 1),
    withStatus("current", 1),
    withStatus("outdated", 0),
  );
  const doctor = await owner("doctor -n dev -o json");
  assert.deepEqual(
    summarize(doctor.json).filter((line) => line.startsWith("reported")),
    [
      "reported NoMatchingParent HTTPRoute dev/current",
      "reported RouteConflict Ingress dev/shop",
      "reported RouteConflict Ingress dev/office",
    ],
  );
  assert.match(doctor.out, /spec.rules\[0\]: a route of another namespace has the same host/);
  const { out } = await owner("explain http://shop.test/app -n dev");
  assert.match(out, /^Result: .*\(conditional\)\nFindings: +Ingress dev\/shop: An older Ingress has the path/);
});

test("a namespace without readable routes is never healthy", async () => {
  const explained = await owner("explain http://wages.test/app -n payroll");
  assert.deepEqual([explained.code, explained.out], [1, ""]);
  assert.match(explained.err, /you may list neither routes nor a HAPTIC configuration in namespace payroll/);
  assert.equal((await owner("doctor -n payroll")).code, 1);
  const empty = await cluster.addUser("empty", ["*"], "default")("doctor -n default -o json");
  assert.deepEqual([empty.code, summarize(empty.json)], [1, ["predicted NoRoutes Namespace default"]]);
});

test("an administrator gets the whole cluster's answer, or a tenant's with --release-namespace", async () => {
  const whole = await cluster.admin("explain http://shop.test/bonus -n dev -o json");
  assert.deepEqual([whole.json.basis.source, whole.json.rule.object], ["cluster", "Ingress payroll/bonus"]);
  const { json } = await cluster.admin("explain http://shop.test/bonus -n dev --release-namespace edge -o json");
  assert.deepEqual([json.basis.source, json.status], ["prediction", 404]);
  assert.match((await cluster.admin("doctor -n dev")).out, /^error ConfigMissing[^]*--release-namespace/);
});

test.run();

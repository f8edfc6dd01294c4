/** A release with every feature through its whole life, on a real node and under load. */
// runner: needs valkey, coraza
// runner: limit 3600 s
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { crdFiles } from "../../../conformance/cluster.ts";
import { goProgram, missingGoProgram } from "../../../parts/go-programs.ts";
import { buildRelease, programImage, servicesImage } from "../../../parts/images.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { LAST_RELEASE } from "../../../support/releases.ts";
import { needing } from "../../../support/skip.ts";
import { chart, Release } from "../release.ts";
import { Features, settles } from "./features.ts";

const VALUES = `--values=${join(import.meta.dirname, "values.yaml")}`;
/** The chart's default. The shorter one of the other tests is too little for a node with this many pods. */
const QUIET_PERIOD = "--set=haproxy.drain.quietPeriod=5s";
const RELEASED_FEATURES = ["ingress", "gateway", "cache", "rateLimit", "waf", "telemetry", "signIn"];
const CONTEXT = "controller.config.templatingSettings.extraContext";
const OF_GATEWAYS = "--selector=gateway.networking.k8s.io/gateway-name";
const POLICY = {
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyRoutePolicy",
  metadata: { name: "read-only" },
  spec: { request: { allowedMethods: ["GET"] } },
};

const test = needing(base, (await provideNode())?.reason ?? missingGoProgram("coraza-agent"));
const folder = mkdtempSync(join(tmpdir(), "haptic-lifecycle-"));
const release = new Release();
const features = new Features(release);
const { kubectl, get, helm } = release;
const upgrade = (values) => release.upgrade(values, chart, VALUES, QUIET_PERIOD);
/** The statuses that each route of the Service may answer with. */
const expected = { cached: [200], limited: [200], inspected: [200], edited: [200], intranet: [401] };
let node, previous, gateways, installed;

const gatewayServices = () =>
  node.kubectl(
    "get",
    "services",
    "--all-namespaces",
    OF_GATEWAYS,
    "--output=jsonpath={.items[*].metadata.uid} {.items[*].status}",
  );
const identity = async () => [
  await get("service/haptic", "{.metadata.uid} {.spec.clusterIP} {.status}"),
  await gatewayServices(),
  await get("secret/haptic-agent-tls", "{.data}"),
  await get("secret/haptic-default-certificate", "{.data}"),
  await get("secret/haptic-valkey", "{.data}"),
  await get("secret/haptic-cache", "{.data}"),
];

/** Helm waits neither for the Valkey StatefulSet, which the controller applies, nor for terminating pods. */
const rolledOut = () =>
  settles(
    "the rollouts end",
    async () => {
      const { items } = JSON.parse(await kubectl("get", "statefulsets,pods", "--output=json"));
      const isBusy = ({ kind, metadata, spec, status }) =>
        kind === "Pod"
          ? metadata.deletionTimestamp
          : status.observedGeneration < metadata.generation ||
            Math.min(status.updatedReplicas ?? 0, status.availableReplicas) < spec.replicas;
      assert.deepEqual(
        items.filter(isBusy).map(({ metadata }) => metadata.name),
        [],
      );
    },
    240,
  );

async function assertNoRestarts() {
  const { items } = JSON.parse(await kubectl("get", "pods", "--output=json"));
  const restarted = items.flatMap(({ metadata, status }) =>
    [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
      .filter(({ restartCount }) => restartCount > 0)
      .map(({ name, lastState }) => ({ pod: metadata.name, container: name, ...lastState.terminated })),
  );
  for (const { pod, container } of restarted) {
    console.log(await kubectl("events", `--for=pod/${pod}`));
    console.log(await kubectl("logs", pod, `--container=${container}`, "--previous", "--tail=20").catch(String));
  }
  assert.deepEqual(restarted, []);
}

/** Runs `change` under load on all routes, until the pods are replaced and the `working` features work. */
async function transition(change, working) {
  const address = await release.address();
  const routes = Object.entries(expected).map(([name, expect]) => ({ address, host: `${name}.test`, expect }));
  if (working.includes("gateway")) routes.push(...gateways);
  const action = async () => {
    await change();
    await rolledOut();
    await features.assertWorking(working);
  };
  await release.withoutLoss(action, { routes, pauseMs: 400, least: 0 });
  await assertNoRestarts();
}

/** The objects that a release could have left, as NAMESPACE/KIND/NAME. The CRDs stay, and so do their APIServices. */
async function inventory() {
  const kinds = (await node.kubectl("api-resources", "--verbs=list", "--output=name"))
    .split("\n")
    .filter(
      (kind) => kind && !/^(events|componentstatuses|ipaddresses|apiservices|customresourcedefinitions)\b/.test(kind),
    );
  const columns = "--output=custom-columns=A:.metadata.namespace,B:.kind,C:.metadata.name";
  const rows = await node.kubectl("get", kinds.join(), "--all-namespaces", "--no-headers", columns);
  return rows
    .trim()
    .split("\n")
    .map((row) => row.trim().replaceAll(/ +/g, "/"))
    .filter((name) => !name.startsWith("kube-node-lease/"));
}

let before;

test.before(async () => {
  previous = await buildRelease(LAST_RELEASE);
  const images = [
    previous,
    await servicesImage(),
    await programImage(folder, "localhost/coraza-agent:1", goProgram("coraza-agent")),
  ];
  await release.start(
    images.map(({ archive }) => archive),
    { dns: true },
  );
  ({ node } = release);
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  await node.kubectl("wait", "--for=condition=Established", "crd", "--all", timeoutFlag(30));
  await node.kubectl("create", "--filename", join(import.meta.dirname, "routes.yaml"));
  await node.kubectl("wait", "--for=condition=Ready", "pods", "--all", "--all-namespaces", timeoutFlag(180));
  before = await inventory();
});
test.after(async () => {
  await release.stop();
  rmSync(folder, { recursive: true, force: true });
});

test(`the chart of ${LAST_RELEASE} installs, and serves requests with its optional features on`, async () => {
  await release.upgrade({}, previous.chart, VALUES, QUIET_PERIOD, `--set-string=image.tag=${previous.tag}`);
  await settles("the policy is admitted", () => node.exec(["kubectl", "apply", "-f-"], JSON.stringify(POLICY)));
  await rolledOut();
  await features.assertWorking(RELEASED_FEATURES);
  gateways = await features.gateways();
  installed = await identity();
});

test("an Ingress edit that HAProxy rejects gets an Event, and the previous revision keeps serving", async () => {
  const annotations = { "haproxy-haptic.org/config-backend": "no-such-keyword" };
  const patch = JSON.stringify({ metadata: { labels: { "skip-webhook": "true" } } });
  await node.kubectl("patch", "ingress/edited", "--patch", patch);
  await node.kubectl("patch", "ingress/edited", "--patch", JSON.stringify({ metadata: { annotations } }));
  await settles("the Event is written", async () =>
    assert.match(await node.kubectl("events", "--for=ingress/edited"), /HAProxyValidationFailed.*unknown keyword/),
  );
  await kubectl("wait", "secret/haptic-quarantine", "--for=create", timeoutFlag(30));
  assert.equal(await features.status("edited.test"), 200);
});

test("helm upgrade under load keeps serving, and keeps Service addresses and generated credentials", async () => {
  await transition(() => upgrade({}), RELEASED_FEATURES);
  assert.deepEqual(await identity(), installed);
});

test("helm rollback under load loses no request, and keeps Service addresses and generated credentials", async () => {
  await transition(() => helm("rollback", "1"), RELEASED_FEATURES);
  assert.deepEqual(await identity(), installed);
});

test("helm upgrade after a rollback loses no request", async () => {
  await transition(() => upgrade({}), RELEASED_FEATURES);
  assert.deepEqual(await identity(), installed);
});

const isGone = (...selection) =>
  settles(`${selection.join(" ")} is gone`, async () =>
    assert.equal(await node.kubectl("get", ...selection, "--all-namespaces", "--output=name"), ""),
  );
const componentIsGone = (name) =>
  isGone("all,secrets,configmaps,pdb,networkpolicies", `--selector=app.kubernetes.io/component=${name}`);
// The upgrades above have run the preflight Job.
const values = { "preRolloutValidation.enabled": false };

test("a Helm upgrade that disables Varnish, shared rate limits and telemetry loses no request", async () => {
  Object.assign(values, {
    "cache.varnish.enabled": false,
    "rateLimit.shared.enabled": false,
    "haproxy.telemetry.enabled": false,
    [`${CONTEXT}.tracing.enabled`]: false,
  });
  await transition(() => upgrade(values), ["ingress", "gateway", "waf", "signIn"]);
  await componentIsGone("cache");
  await componentIsGone("rate-limit-store");
  assert.deepEqual(
    (await release.warnings()).filter((line) => /forbidden/i.test(line)),
    [],
  );
});

test("disabling OIDC sign-in and the WAF makes only the routes that require them answer 503", async () => {
  Object.assign(values, {
    signIn: { enabled: false },
    "spoaHub.agent": null,
    "controller.templateLibraries.spoaHub.enabled": false,
  });
  Object.assign(expected, { intranet: [401, 503], inspected: [200, 503] });
  await transition(() => upgrade(values), ["ingress", "gateway"]);
  Object.assign(expected, { intranet: [503], inspected: [503] });
});

test("a Helm upgrade that disables Gateway API deletes the Gateways' Services and keeps Ingresses served", async () => {
  const vendors = ["haproxytech", "haproxyIngress", "nginxIngress", "traefik"];
  for (const key of ["gateway", "clusterTrustBundles", "zoneAwareRouting", "governance", ...vendors]) {
    values[`controller.templateLibraries.${key}.enabled`] = false;
  }
  values["sharedAddress.namespaces"] = [];
  await transition(() => upgrade(values), ["ingress"]);
  await isGone("services,endpointslices", OF_GATEWAYS);
  await isGone("gatewayclasses");
});

test("a Helm upgrade that re-enables Gateway API, cache, WAF and OIDC under load loses no request", async () => {
  Object.assign(expected, { intranet: [503, 401], inspected: [503, 200] });
  await transition(() => upgrade({ "preRolloutValidation.enabled": false }), ["ingress"]);
  await features.assertWorking(Object.keys(features.checks));
});

test("helm uninstall leaves only CRDs, user objects, GatewayClass, Gateway Services and a TLS Secret", async () => {
  await helm("uninstall");
  const documented = [
    /^default\/HAProxyRoutePolicy\/read-only$/,
    /\/GatewayClass\/haptic(-shared)?$/,
    /\/(Service|Endpoints|EndpointSlice)\/gateway-(edge|local)-/,
    /\/Secret\/haptic-default-certificate$/,
  ];
  await settles("the release's objects are gone", async () =>
    assert.deepEqual(
      (await inventory()).filter((name) => !before.includes(name) && !documented.some((each) => each.test(name))),
      [],
    ),
  );
});

test("a reinstall under another Helm release name serves the existing Ingresses and Gateways", async () => {
  const services = await gatewayServices();
  release.name = "haptic-moved";
  await upgrade({});
  await rolledOut();
  await features.assertWorking(Object.keys(features.checks));
  await assertNoRestarts();
  assert.equal(await gatewayServices(), services);
});

test.run();

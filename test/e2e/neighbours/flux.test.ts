// runner: needs node, helm, flux
// runner: limit 1800 s
/** The real Flux with the GitRepository and the HelmRelease of the GitOps guide, on a real node. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingGoProgram } from "../../parts/go-programs.ts";
import { buildRelease } from "../../parts/images.ts";
import { provideNode } from "../../parts/real-node.ts";
import { eventually } from "../../support/poll.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { chart, Release, until } from "../install/release.ts";
import { conditionOf, Flux } from "./flux.ts";

const missingFlux = missingGoProgram("source-controller") ?? missingGoProgram("helm-controller");
const test = needing(base, (await provideNode())?.reason ?? missingFlux);
const release = new Release();
const flux = new Flux();
const { kubectl, get, curl } = release;
let previous;

/** Makes the API server refuse a write in the middle of an upgrade, after the hooks and other objects. */
const OUTAGE = [
  {
    kind: "ValidatingAdmissionPolicy",
    spec: {
      matchConstraints: {
        resourceRules: [
          { apiGroups: ["apps"], apiVersions: ["v1"], operations: ["UPDATE"], resources: ["deployments"] },
        ],
      },
      validations: [{ expression: "object.metadata.labels == oldObject.metadata.labels", message: "planned outage" }],
    },
  },
  { kind: "ValidatingAdmissionPolicyBinding", spec: { policyName: "outage", validationActions: ["Deny"] } },
].map((each) => ({ apiVersion: "admissionregistration.k8s.io/v1", metadata: { name: "outage" }, ...each }));

const outage = (verb) =>
  release.node.exec(["kubectl", verb, "-f-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: OUTAGE }));
const untilServed = () => until("the Ingress is served", async () => (await curl()).includes("hello"));
const pods = async () => [await release.podsOf("controller"), await release.podsOf("loadbalancer")];
const identity = async () => [
  await get("service/haptic", "{.metadata.uid} {.spec.clusterIP} {.status}"),
  await get("htplcfg/haptic", "{.metadata.uid}"),
  await get("secret/haptic-agent-tls", "{.data}"),
  await get("secret/haptic-default-certificate", "{.data}"),
];

async function assertNoDrift() {
  const { status, message } = conditionOf(await flux.compare(), "Drifted");
  assert.equal(status, "False", message);
}

test.before(async () => {
  previous = await buildRelease(LAST_RELEASE);
  await release.start([previous.archive]);
  await flux.start(release.node);
});
test.after(() => release.stop());

test(`the HelmRelease installs ${LAST_RELEASE} at the first attempt, which then serves an Ingress`, async () => {
  const commit = flux.commitChart(previous.chart, previous.tag);
  await flux.createDocumented();
  const { history } = await flux.untilReady(commit);
  assert.equal(history[0].version, 1);
  await release.untilAllPodsRun(previous.name);
  await untilServed();
});

test("a commit upgrades the release, loses no request, and keeps the Service and the certificates", async () => {
  const before = await identity();
  const upgrade = async () => {
    const commit = flux.commitChart(chart, "test");
    await flux.fetch();
    const { history } = await flux.untilReady(commit);
    assert.equal(history[0].version, 2);
    await release.untilAllPodsRun("localhost/haptic:test");
    await until("the pods have the configuration", async () =>
      (await get("htplcfg/haptic", '{.status.conditions[?(@.type=="Deployed")].status}')).includes("True"),
    );
  };
  await release.withoutLoss(upgrade, { pauseMs: 100, least: 0 });
  assert.deepEqual(await identity(), before);
});

test("Flux finds no drift in the running release, and finds and corrects a manual edit", async () => {
  // This mode corrects nothing, so a drift would stay visible.
  await flux.editRelease({ driftDetection: { mode: "warn" } });
  await assertNoDrift();

  const spec = await get("htplcfg/haptic", "{.spec}");
  const edit = [{ op: "remove", path: "/spec/podSelector/matchLabels/app.kubernetes.io~1name" }];
  await kubectl("patch", "htplcfg/haptic", "--type=json", `--patch=${JSON.stringify(edit)}`);
  const { status, message } = conditionOf(await flux.compare(), "Drifted");
  assert.equal(status, "True");
  assert.deepEqual(message.match(/^\w+\/\S+/gm), ["HAProxyTemplateConfig/haptic-system/haptic"]);

  await flux.editRelease({ driftDetection: { mode: "enabled" } });
  await flux.until("has corrected the drift", (now) => conditionOf(now, "Drifted").status === "False");
  assert.equal(await get("htplcfg/haptic", "{.spec}"), spec);
  await flux.editRelease({ driftDetection: { mode: "warn" } });
});

test("a failed upgrade is repeated until it succeeds, and a new chart version alone replaces no pod", async () => {
  const before = await pods();
  await outage("create");
  const probe = () => kubectl("label", "deployments", "--all", "probe=true", "--dry-run=server");
  await eventually("the outage has begun", () => assert.rejects(probe, /planned outage/).then(() => true));

  const commit = flux.commit();
  await flux.fetch();
  const isWaiting = (status) => conditionOf(status, "Reconciling")?.reason === "ProgressingWithRetry";
  const failed = await flux.until("has failed", isWaiting);
  assert.match(conditionOf(failed, "Ready").message, /planned outage/);
  assert.equal(conditionOf(failed, "Reconciling").message, "retrying after 5m0s");

  // This edit starts the second attempt. Nothing but the interval starts a later one.
  await flux.editRelease({ upgrade: { strategy: { retryInterval: "10s" } } });
  await flux.until("has failed again", (status) => isWaiting(status) && status.history[0].version > 3);
  assert.match(await curl(), /hello/);
  await outage("delete");
  await flux.untilReady(commit);

  const revisions = JSON.parse(await release.node.helm("history", "haptic", "-n", "haptic-system", "--output=json"));
  const results = revisions.map(({ description }) => /planned outage|Upgrade complete|Rollback/.exec(description)?.[0]);
  assert.match(results.join(), /Upgrade complete(,planned outage){2,},Upgrade complete$/);
  assert.deepEqual(await pods(), before);
  await assertNoDrift();
});

test.run();

// runner: needs argocd, helm3, valkey
// runner: limit 1200 s
/** Trials under the real Argo CD, with the Application of the GitOps guide. The tests build on one another. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { createAuthority } from "../../../../src/adapters/pki/authority.ts";
import { argoValues, documented } from "../../../cluster/chart/gitops-guide.ts";
import { missingPrograms } from "../../../parts/programs.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { needing } from "../../../support/skip.ts";
import { ArgoCD } from "../../gitops/argo-cd.ts";
import { issueSecret } from "../../gitops/certificates.ts";
import { nodeCluster } from "../../gitops/node-cluster.ts";
import { chart } from "../release.ts";
import { gitOpsValues, SHORT_TIMEOUT, TrialSite, withHeader } from "./site.ts";

const test = needing(base, (await provideNode())?.reason ?? missingPrograms("argocd", "helm3", "valkey-server"));
const site = new TrialSite();
const argo = new ArgoCD();
let cluster;

/** Returns the result of the trial's Job. */
async function sync(config = {}, phase = "Succeeded") {
  const application = structuredClone(documented("Application"));
  const values = gitOpsValues(config);
  application.spec.source.helm.valuesObject = {
    ...argoValues,
    ...values,
    image: { repository: "localhost/haptic", tag: "test" },
    // No cert-manager would give the webhook its CA.
    controller: { ...argoValues.controller, ...values.controller, webhook: { enabled: false } },
  };
  // By default, a sync counts as failed only after five retries.
  application.spec.syncPolicy.retry = { limit: 0 };
  const { operationState } = await argo.sync(application, phase);
  return operationState.syncResult.resources.find(({ kind, name }) => kind === "Job" && name === "haptic-trial")
    .hookPhase;
}

async function issueCertificates() {
  const authority = await createAuthority("cert-manager", new Date());
  const { items } = JSON.parse(await site.release.kubectl("get", "certificates", "--output=json"));
  const leaves = items.filter(({ spec }) => !spec.isCA);
  await cluster.apply(...(await Promise.all(leaves.map((each) => issueSecret(authority, each)))));
}

test.before(async () => {
  await site.start();
  cluster = nodeCluster(site.release.node);
  await cluster.plane.defineKinds("cert-manager.io/v1", ["Certificate", "Issuer"]);
  await argo.start(cluster);
  cpSync(chart, join(argo.repository, documented("Application").spec.source.path), {
    recursive: true,
    dereference: true,
  });
});
test.after(() => site.release.stop());

test("a first installation runs the Job without the release's Secrets, and is not tried", async () => {
  assert.equal(await sync(), "Succeeded");
  await issueCertificates();
  await site.untilServed();
  assert.equal(await site.countTrials(), 0);
});

test("a bad timeout fails the sync, and the next commit's sync without a trial", async () => {
  await site.assertWithdrawn(async () => assert.equal(await sync(SHORT_TIMEOUT, "Failed"), "Failed"), 504);
  assert.equal(await sync(SHORT_TIMEOUT, "Failed"), "Failed");
  assert.match((await site.result()).message, /withdrawn before/);
  assert.equal(await site.countTrials(), 1);
});

test("the next change is tried, and passes", async () => {
  await site.assertPasses(async () => {
    await sync(withHeader("next"));
    await site.untilHeaderIs("next");
  });
  assert.equal(await site.countTrials(), 2);
});

test("its revert is not tried", async () => {
  await sync();
  await site.untilHeaderIs(undefined);
  assert.match((await site.result()).message, /returns to the previous release/);
  assert.equal(await site.countTrials(), 2);
});

test.run();

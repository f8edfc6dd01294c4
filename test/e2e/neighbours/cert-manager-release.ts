/** Observes the release's pods while their certificates change. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { scaled } from "../../support/time-factor.ts";
import { HOST, NAMESPACE, type Release, until } from "../install/release.ts";
import { servedCertificate } from "./cert-manager.ts";

const METRICS_PORTS = { controller: 9090, loadbalancer: 5557 };
type Component = keyof typeof METRICS_PORTS;

/** Calls `read` with the address of each of the component's two pods. */
export async function fromEachPod<T>(release: Release, component: Component, read: (address: string) => Promise<T>) {
  const selector = `--selector=app.kubernetes.io/component=${component}`;
  const addresses = await release.kubectl("get", "pods", selector, "-o=jsonpath={.items[*].status.podIP}");
  assert.equal(addresses.split(" ").length, 2, `two pods of ${component} have addresses`);
  return Promise.all(addresses.split(" ").map(read));
}

/** For each pod of the component, the sum of a metric's series. */
export const metric = (release: Release, component: Component, name: string) =>
  fromEachPod(release, component, async (address) => {
    const page = await release.node.exec(["curl", "-sf", `http://${address}:${METRICS_PORTS[component]}/metrics`]);
    assert.ok(page.includes(`# TYPE ${name} `), `${component} exports ${name}`);
    const series = page.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, "gm"));
    return series.reduce((sum, [, value]) => sum + Number(value), 0);
  });

/** The certificate of each controller's webhook. Throws if the API server would not trust it on a new connection. */
export async function webhookCertificates(release: Release) {
  const configuration = `validatingwebhookconfiguration/${NAMESPACE}-haptic-webhook`;
  const caFile = join(release.node.folder, `webhook-ca-${crypto.randomUUID()}.pem`);
  writeFileSync(caFile, atob(await release.get(configuration, "{.webhooks[0].clientConfig.caBundle}")));
  return fromEachPod(release, "controller", (address) =>
    servedCertificate(release.node, `${address}:9443`, `haptic-webhook.${NAMESPACE}.svc`, caFile),
  );
}

export const agentCertificates = (release: Release) =>
  fromEachPod(release, "loadbalancer", (address) =>
    servedCertificate(release.node, `${address}:5555`, `haptic-agent.${NAMESPACE}.svc`),
  );

let revision = 0;

/** Changes an Ingress, which the webhook must admit at the first attempt, and waits until both HAProxy pods serve that. */
export async function editIngress(release: Release): Promise<void> {
  const { node } = release;
  const annotation = `haproxy-haptic.org/response-set-header=x-revision ${++revision}`;
  await node.kubectl("annotate", "--overwrite", "ingress/web", annotation);
  const request = (address) => node.exec(["curl", "-si", `-m${scaled(10)}`, `-HHost: ${HOST}`, `${address}:8080`]);
  await until(`both HAProxy pods serve revision ${revision}`, async () => {
    const responses = await fromEachPod(release, "loadbalancer", request);
    return responses.every((response) => response.includes(`x-revision: ${revision}\r`));
  });
}

/** Everything that a failed apply or a restart would change. */
const failures = async (release: Release) => ({
  failedDeployments: await metric(release, "controller", "haptic_deployment_errors_total"),
  rejectedApplies: await metric(release, "controller", "haptic_apply_rejected_total"),
  unreachablePods: await metric(release, "controller", "haptic_haproxy_pods_rejected_total"),
  containers: await release.get("pods", "{.items[*].status.containerStatuses[*].containerID}"),
});

/** Edits an Ingress again and again, during `action` and once after it. No admission or apply may fail. */
export async function withoutFailedEdit(release: Release, action: () => Promise<void>): Promise<void> {
  const before = await failures(release);
  const firstRevision = revision;
  let isRunning = true;
  const editRepeatedly = async () => {
    while (isRunning) {
      await editIngress(release);
      await webhookCertificates(release);
    }
  };
  const results = await Promise.allSettled([editRepeatedly(), action().finally(() => (isRunning = false))]);
  for (const result of results) if (result.status === "rejected") throw result.reason;
  await editIngress(release);
  console.log(`\n  note: ${revision - firstRevision} edits were admitted and applied`);
  assert.deepEqual(await failures(release), before);
}

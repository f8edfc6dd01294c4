/** The ordinary troubles of a cluster's control plane. Each ends within seconds, and the teams edit routes meanwhile. */
import { setTimeout as sleep } from "node:timers/promises";
import { eventually } from "../system.ts";
import { gatewayCrds, type Installation } from "./installation.ts";

interface Life {
  readonly cluster: Installation;
  /** Lets each team make a few edits. */
  readonly edit: () => Promise<unknown>;
}

type Incident = (life: Life) => Promise<unknown>;

/** The namespace that is deleted. */
export const LEAVING = "leaving";
const NAMESPACES = { apiVersion: "v1", resource: "namespaces" };
const CONTENTS = {
  HTTPRoute: "gateway.networking.k8s.io/v1",
  HAProxyRoutePolicy: "haproxy-haptic.org/v1alpha1",
  Ingress: "networking.k8s.io/v1",
  EndpointSlice: "discovery.k8s.io/v1",
  Service: "v1",
  Secret: "v1",
};
/** Longer than the two seconds after which an interrupted watch is stale. */
const HOLD_MS = 3_000;

/** The BackendTLSPolicy CRD, which serves only this version. */
export function backendTlsCrd(served: "v1" | "v1alpha3") {
  const crd = gatewayCrds.find(({ spec }) => spec.names.kind === "BackendTLSPolicy")!;
  const [template] = crd.spec.versions;
  const versions = ["v1", "v1alpha3"].map((name) => ({
    ...template,
    name,
    served: name === served,
    storage: name === "v1",
  }));
  return { ...crd, spec: { ...crd.spec, versions } };
}

function resetConnections({ controllers }: Installation): void {
  for (const { proxy } of controllers) proxy.resetConnections();
}

async function editAndHold({ edit }: Life): Promise<void> {
  await edit();
  await sleep(HOLD_MS);
}

/** Does the work of the namespace controller, which the test's control plane lacks. */
async function deleteNamespace(cluster: Installation, name: string): Promise<void> {
  const { admin } = cluster;
  await admin.delete(NAMESPACES, name);
  for (const { proxy } of cluster.controllers) proxy.forbidden.add(name);
  for (const [kind, apiVersion] of Object.entries(CONTENTS)) {
    const target = await cluster.targetOf(apiVersion, kind, name);
    for (const { metadata } of (await admin.list(target)).items) await admin.delete(target, metadata.name);
  }
  const finalized = { ...(await admin.get(NAMESPACES, name)), spec: { finalizers: [] } };
  await admin.replace(NAMESPACES, finalized, { subresource: "finalize" });
}

export const INCIDENTS: Record<string, Incident> = {
  "slow answers": async (life) => {
    life.cluster.congest({ latencyMs: 700, lagMs: { haproxyroutepolicies: 1_000 } });
    await editAndHold(life);
  },
  "reset connections": async ({ cluster, edit }) => {
    for (let round = 0; round < 2; round++) {
      const editing = edit();
      await sleep(100);
      resetConnections(cluster);
      await editing;
    }
  },
  "a deleted namespace": async ({ cluster, edit }) => {
    await Promise.all([deleteNamespace(cluster, LEAVING), edit()]);
    // An open watch outlives its Role, until the API server ends it.
    resetConnections(cluster);
    await edit();
  },
  "a CRD upgrade": async ({ cluster, edit }) => {
    await cluster.apply(backendTlsCrd("v1"));
    await sleep(1_000);
    await edit();
  },
  "an outage": async ({ cluster, edit }) => {
    const editing = edit();
    await sleep(100);
    for (const { proxy } of cluster.controllers) proxy.cutOff();
    await sleep(HOLD_MS);
    await Promise.all([cluster.recover(), editing]);
  },
};

/** CI has no time for these. Its simulation and `api-faults.test.ts` have throttling and failovers. */
export const FULL_TIER_INCIDENTS: Record<string, Incident> = {
  throttling: async (life) => {
    life.cluster.congest({ throttled: /./ });
    await editAndHold(life);
  },
  "a failover": ({ cluster, edit }) => Promise.all([cluster.failOver(), edit()]),
  "a restarted API server": ({ cluster, edit }) => Promise.all([cluster.plane!.restart(), sleep(500).then(edit)]),
  "throttling after reset connections": async (life) => {
    life.cluster.congest({ throttled: /./ });
    resetConnections(life.cluster);
    await editAndHold(life);
  },
  "a failover during throttling": async (life) => {
    life.cluster.congest({ throttled: /./ });
    await life.edit();
    await life.cluster.failOver();
    await editAndHold(life);
  },
  "restarted controllers that cannot read Secrets": async (life) => {
    const { cluster } = life;
    cluster.congest({ throttled: /\/namespaces\/(?!default\/)[^/]+\/secrets\// });
    await Promise.all([cluster.restart(), life.edit()]);
    await eventually("the controllers are ready", () => cluster.controllers.every(({ replica }) => replica!.ready()));
    await cluster.leader();
    await editAndHold(life);
  },
};

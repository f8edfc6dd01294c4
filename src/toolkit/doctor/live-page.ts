/** Finds the controller pod whose live page knows the most. */
import { UsageError } from "../../common/errors.ts";
import { assemble, leaseNameOf } from "../../engine/config/index.ts";
import { type PodPort, readLease } from "../../adapters/kube/index.ts";
import type { Release } from "./release.ts";
import { controllerFlag } from "./workloads.ts";

export interface LivePage extends PodPort {
  /** False if no running pod holds the Lease. The page of any pod may then say why. */
  readonly isLeader: boolean;
}

/** Reads the Lease and the pods again at each call. */
export async function findLivePage(release: Release): Promise<LivePage> {
  const { kube, namespace, signal } = release;
  const config = await release.findConfig();
  if (config === undefined) {
    throw new UsageError(`namespace ${namespace} has no such release`, "Select its namespace with --namespace.");
  }
  const merged = assemble(config, await release.libraries());
  const { spec } = merged.state === "hold" ? config : merged;
  const deployment = await release.findController();
  if (deployment === undefined) {
    throw new UsageError(
      `no Deployment in namespace ${namespace} runs the configuration ${config.metadata.name}`,
      "With haptic dev, open the address that it prints. Otherwise forward the controller's --debug-port yourself.",
    );
  }
  const [lease, pods] = await Promise.all([
    readLease(kube, { namespace, name: leaseNameOf(spec) }, signal),
    release.controllerPods(),
  ]);
  const running = pods.filter(({ status }) => status?.phase === "Running");
  const isElected = spec.controller?.leaderElection?.enabled !== false;
  const leader = running.find(({ metadata }) => !isElected || metadata.name === lease?.holder);
  const pod = leader ?? running[0];
  if (pod === undefined) {
    throw new UsageError(
      `Deployment ${namespace}/${deployment.metadata.name} has no running pod`,
      "Run haptic doctor.",
    );
  }
  const { name } = pod.metadata;
  const port = Number(controllerFlag(pod.spec, "--debug-port", "DEBUG_PORT"));
  if (!(port > 0)) throw new UsageError(`pod ${namespace}/${name} serves no web UI`, "Start it with --debug-port.");
  return { namespace, name, port, isLeader: leader !== undefined };
}

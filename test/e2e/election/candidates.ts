/**
 * The controllers of an election: the cluster's own and a second one. Each can be queried, frozen, killed and stopped.
 */
import type { RunningProcess } from "../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { type Cluster } from "../harness/cluster.ts";

/**
 * leaseDuration, renewDeadline and retryPeriod: long enough to tell a handover from an expired Lease, and short enough
 * for a quick test.
 */
export const LEASE_TIMES = "12s,8s,2s";
const NAMESPACE = "default";
const LEASE = { apiVersion: "coordination.k8s.io/v1", resource: "leases", namespace: NAMESPACE } as const;
const LEASE_NAME = "haptic-leader";
const SECOND_PORT = 6070;

export interface LeaseState {
  readonly holder: string;
  readonly epoch: number;
}

export async function leaseOf(cluster: Cluster): Promise<LeaseState> {
  const lease = await cluster.client.get(LEASE, LEASE_NAME);
  const { holderIdentity = "" } = lease["spec"] as { holderIdentity?: string };
  return {
    holder: holderIdentity,
    epoch: Number(lease.metadata.annotations?.["haproxy-haptic.org/leader-epoch"]),
  };
}

export const deleteLease = (cluster: Cluster): Promise<void> => cluster.client.delete(LEASE, LEASE_NAME);

export abstract class Candidate {
  /** The Lease's holder identity while this controller leads. */
  abstract readonly name: string;
  abstract readonly port: number;
  abstract get pid(): number;
  abstract start(): void;
  /** Sends SIGTERM and resolves when the process has exited. */
  abstract stop(): Promise<void>;

  async variable<T>(name: string): Promise<T> {
    const answer = await fetch(`http://127.0.0.1:${this.port}/debug/vars/${name}`, {
      signal: AbortSignal.timeout(scaled(3_000)),
    });
    return (await answer.json()) as T;
  }

  async leads(): Promise<boolean> {
    return (await this.variable<{ leading: boolean }>("term")).leading;
  }

  async ready(limitMs = 120_000): Promise<void> {
    await eventually(
      `${this.name} is ready`,
      async () =>
        (await fetch(`http://127.0.0.1:${this.port}/readyz`, { signal: AbortSignal.timeout(scaled(3_000)) })).ok,
      limitMs,
    );
  }

  freeze(): void {
    process.kill(this.pid, "SIGSTOP");
  }
  wake(): void {
    process.kill(this.pid, "SIGCONT");
  }
  kill(): void {
    process.kill(this.pid, "SIGKILL");
  }
}

/** The controller that `Cluster` starts. */
export class FirstCandidate extends Candidate {
  readonly name = "haptic-controller";
  readonly port = 6060;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super();
    this.#cluster = cluster;
  }

  get pid(): number {
    return this.#cluster.controllerPid;
  }
  start(): void {
    this.#cluster.startController();
  }
  stop(): Promise<void> {
    return this.#cluster.stopController();
  }
}

export class SecondCandidate extends Candidate {
  readonly name = "haptic-second";
  readonly port = SECOND_PORT;
  readonly #cluster: Cluster;
  #process: RunningProcess | undefined;

  constructor(cluster: Cluster) {
    super();
    this.#cluster = cluster;
  }

  get pid(): number {
    if (this.#process === undefined) throw new Error("it was not started");
    return this.#process.pid;
  }

  start(): void {
    const flags = [`--debug-port=${SECOND_PORT}`, "--metrics-port=9091"];
    this.#process = this.#cluster.runController(this.name, "second", flags);
  }

  async stop(): Promise<void> {
    await this.#process?.end(5_000);
  }
}

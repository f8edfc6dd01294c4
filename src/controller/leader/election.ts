/**
 * Implements the `leaderElection` machine's actors: watching, acquiring, renewing and releasing the Lease. The epoch is
 * a number that increases with each change of leader.
 *
 * After a crash, a warm standby has to wait for the Lease to expire. The restarted container could take the Lease back
 * sooner, but only after a start that grows with the cluster.
 *
 * As soon as a process has read the Lease's name from the configuration, it releases a Lease that another process holds
 * under its own pod's name. The kubelet starts a container only after the previous one has ended, so that holder writes
 * nothing any more. The release is a compare-and-swap and keeps the epoch, so it cannot depose a standby that has taken
 * over meanwhile.
 *
 * It is tried once. If it fails, the Lease expires, or the process takes it back once it has checked its configuration.
 *
 * No standby takes over because a probe of the leader failed: the epoch fences agents, but not status writes or
 * publishing. The default times stay, because a shorter Lease lets a shorter outage of the API server end a term. Each
 * replica needs its own `POD_NAME`. A lost node, or a container whose restart the kubelet delays, still costs up to
 * `leaseDuration`.
 */
import { fromCallback, fromPromise } from "xstate";
import type { ElectionSettings } from "../../../machines/controller/events.ts";
import { leaderElectionMachine, leaderElectionReads } from "../../../machines/controller/leaderElection.ts";
import type {
  ClaimReply,
  ClaimRequest,
  LeaderElectionEvent,
  LeaseView,
  RenewReply,
} from "../../../machines/controller/leaderElection.ts";
import { electionTimings, leaseNameOf } from "../../engine/config/index.ts";
import type { HAProxyTemplateConfigSpec } from "../../engine/config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import {
  claimLease,
  isHeldBy,
  releaseLease,
  releasePredecessorsLease,
  renewLease,
  watchLease,
} from "../../adapters/kube/index.ts";
import type { Candidate, LeaseRecord } from "../../adapters/kube/index.ts";
import type { Bus } from "../actors/bus.ts";
import { onBus } from "../actors/component.ts";
import type { ActorRegistry } from "../actors/component.ts";
import type { Iteration } from "../config/iteration.ts";
import type { ConfigSource } from "../config/source.ts";
import type { ControllerPorts } from "../ports.ts";
import { createLeaseTimesCheck } from "./lease-times.ts";
import type { Term } from "./term.ts";

/** The last observed Lease, for `/debug/vars` and the live page. */
export interface ObservedLease {
  readonly name: string;
  readonly enabled: boolean;
  /** "" if the Lease is free or has not been read yet. */
  readonly holder: string;
  readonly epoch: number;
  readonly renewed: string | null;
  readonly transitions: number;
}

/** Reads the election settings from a configuration. Missing or unreadable values fall back to the defaults. */
export function electionSettings(
  spec: HAProxyTemplateConfigSpec,
  times: ControllerPorts["leaseTimes"],
): ElectionSettings {
  return {
    enabled: spec.controller?.leaderElection?.enabled !== false,
    leaseName: leaseNameOf(spec),
    ...electionTimings(spec, times),
  };
}

/** The holder identity that is used when election is disabled. */
const STANDALONE = "standalone";

export class LeaseLock {
  readonly #ports: Pick<ControllerPorts, "kube" | "namespace" | "identity" | "wallClock" | "clock" | "log">;
  readonly #term: Term;
  readonly #instance: string;
  readonly #serving: () => Pick<Iteration, "watchVersions"> | undefined;
  #candidate: Candidate | undefined;
  #settings: ElectionSettings | undefined;
  #held: LeaseRecord | undefined;
  #seen: LeaseRecord | undefined;

  constructor(ports: ControllerPorts, term: Term, serving: () => Pick<Iteration, "watchVersions"> | undefined) {
    this.#serving = serving;
    this.#ports = ports;
    this.#term = term;
    this.#instance = `${ports.identity}-${Math.floor(ports.random() * 2 ** 48).toString(36)}`;
  }

  observedLease(): ObservedLease {
    const lease = this.#seen;
    return {
      name: this.#settings?.leaseName ?? "",
      enabled: this.#settings?.enabled ?? true,
      holder: lease?.holder ?? "",
      epoch: lease?.epoch ?? 0,
      renewed: lease?.renewTimeMs === undefined ? null : new Date(lease.renewTimeMs).toISOString(),
      transitions: lease?.transitions ?? 0,
    };
  }

  /** Calls `onChange` at each change of the Lease. Does nothing when election is disabled. */
  watch(settings: ElectionSettings, onChange: (lease: LeaseView | undefined) => void): () => void {
    this.#settings = settings;
    if (!settings.enabled) return () => {};
    const subscription = watchLease(this.#ports.kube, {
      namespace: this.#ports.namespace,
      name: settings.leaseName,
    }).subscribe({
      next: (lease) => {
        this.#note(lease);
        onChange(lease === undefined ? undefined : this.#view(lease));
      },
      error: (error: unknown) => {
        throw error;
      },
    });
    return () => {
      subscription.unsubscribe();
    };
  }

  async claim({ settings, version, first, above }: ClaimRequest, signal: AbortSignal): Promise<ClaimReply> {
    const { kube, clock } = this.#ports;
    const candidate = this.#candidateFor(settings);
    this.#candidate = candidate;
    const sent = clock.now();
    const claim = await claimLease(
      kube,
      candidate,
      {
        mayTake: (lease) =>
          !settings.enabled ||
          lease.holder === "" ||
          isHeldBy(lease, candidate) ||
          // After a container restart, the Lease may still carry this pod's name. No other replica uses it, so take
          // over.
          (first && lease.holder === candidate.holder) ||
          lease.resourceVersion === version,
        mayCreate: !settings.enabled || version !== undefined,
        atLeast: Math.max(above, this.#term.highestSeen),
      },
      signal,
    );
    const tookMs = clock.now() - sent;
    if (claim.kind === "missing") return { kind: "missing", lease: undefined, tookMs };
    this.#note(claim.lease);
    if (claim.kind === "taken") {
      this.#held = claim.lease;
      this.#term.begin(claim.lease.epoch, claim.lease.previousVersions);
    }
    return { kind: claim.kind, lease: this.#view(claim.lease), tookMs };
  }

  async renew(signal: AbortSignal): Promise<RenewReply> {
    const { kube, clock } = this.#ports;
    if (this.#candidate === undefined || this.#held === undefined) throw new ControllerError("no Lease is held");
    const sent = clock.now();
    const { kind, lease } = await renewLease(kube, this.#candidate, this.#held, signal);
    this.#note(lease);
    if (kind === "renewed") this.#held = lease;
    return { kind, lease: this.#view(lease), tookMs: clock.now() - sent };
  }

  async release(signal: AbortSignal): Promise<void> {
    const candidate = this.#candidate;
    if (candidate === undefined) return;
    this.#held = undefined;
    await releaseLease(this.#ports.kube, candidate, signal);
  }

  async releasePredecessor(settings: ElectionSettings, signal: AbortSignal): Promise<void> {
    const { kube, log } = this.#ports;
    if (await releasePredecessorsLease(kube, this.#candidateFor(settings), signal)) {
      log.info(
        { event: "lease.predecessor_released", lease: settings.leaseName },
        "Released the Lease that this pod held before its restart",
      );
    }
  }

  #candidateFor(settings: ElectionSettings): Candidate {
    const { namespace, identity, wallClock } = this.#ports;
    return {
      namespace,
      name: settings.leaseName,
      holder: settings.enabled ? identity : STANDALONE,
      instance: this.#instance,
      durationSeconds: Math.max(1, Math.ceil(settings.leaseDurationMs / 1_000)),
      now: wallClock,
      isYielding: () => settings.enabled && this.#serving() === undefined,
      watchVersions: () => (this.#term.hasCaughtUp ? this.#serving()?.watchVersions() : undefined) ?? new Map(),
    };
  }

  #note(lease: LeaseRecord | undefined): void {
    this.#seen = lease;
    // Remember the epoch, so that a deleted Lease is recreated with a higher one.
    if (lease !== undefined) this.#term.observeEpoch(lease.epoch);
  }

  #view(lease: LeaseRecord): LeaseView {
    return {
      version: lease.resourceVersion,
      holder: lease.holder,
      mine: this.#candidate !== undefined && isHeldBy(lease, this.#candidate),
      isYielding: lease.isYielding,
      epoch: lease.epoch,
      durationMs: lease.durationSeconds * 1_000,
    };
  }
}

export const wireLeaderElection = (
  lock: LeaseLock,
  hasUnpublishedRecord: () => boolean,
  bus: Bus,
  registry: ActorRegistry,
) =>
  onBus(
    leaderElectionMachine.provide({
      guards: { hasUnpublishedRecord },
      actors: {
        watchLease: fromCallback<LeaderElectionEvent, ElectionSettings>(({ input, sendBack }) =>
          lock.watch(input, (lease) => {
            sendBack({ type: "LEASE.SEEN", lease });
          }),
        ),
        claim: fromPromise<ClaimReply, ClaimRequest>(({ input, signal }) => lock.claim(input, signal)),
        renew: fromPromise<RenewReply>(({ signal }) => lock.renew(signal)),
        release: fromPromise<void>(({ signal }) => lock.release(signal)),
        releasePredecessor: fromPromise<void, ElectionSettings>(({ input, signal }) =>
          lock.releasePredecessor(input, signal),
        ),
      },
    }),
    leaderElectionReads,
    bus,
    registry,
  );

/**
 * Publishes the election settings of each configuration. If none could be assembled yet, uses the raw object's spec.
 */
export function followElectionSettings(source: ConfigSource, ports: ControllerPorts, bus: Bus): void {
  const checkLeaseTimes = createLeaseTimesCheck(ports);
  bus.subscribe("electionSettings", ["CONFIG.LOADED", "CONFIG.HELD", "CONFIG.INVALID"], (event) => {
    const spec = source.loaded?.assembled.spec ?? source.config?.spec;
    if (spec === undefined) return;
    checkLeaseTimes(spec);
    bus.publish({
      type: "ELECTION.CONFIGURED",
      settings: electionSettings(spec, ports.leaseTimes),
      isConfigChecked: event.type !== "CONFIG.LOADED",
    });
  });
}

/**
 * Keeps a connection and the last reported state for each pod, and sends the requests of the `podApply` machine. An
 * apply is the request that brings a pod to a plan. Agents reject requests with the epoch of an earlier leader.
 */
import type { PodRef } from "../../../machines/controller/events.ts";
import type { ApplyResult, Manifest, OwnReload, Token } from "../../agent/api.ts";
import { AgentClientError, ControllerError } from "../../common/errors.ts";
import { agentVersion, missedOps, REFUSED_PLAN, UNKNOWN_BASELINE, WHOLE_SET } from "../../engine/plan/index.ts";
import { hideSecrets } from "../../adapters/haproxy/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";
import type { ApplyForm, ApplyReply, KnownState } from "../../../machines/controller/leader/podApply.ts";
import type { AgentConnect, AgentPort, ApplyPart } from "../agent-port.ts";
import {
  assertWithinLimits,
  deltaDelivery,
  fullDelivery,
  isConfigured,
  podStateOf,
  promotion,
  checksumsOf,
  reversion,
} from "./apply-request.ts";
import type { Delivery, PodState } from "./apply-request.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { KnownWorker } from "./in-place.ts";
import { viewAfterRuntimeUpdate } from "./partial-update.ts";
import { PodRecord } from "./pod-record.ts";
import { applyInventoryDelta, loadedFiles } from "./inventory.ts";
import { describeRejection } from "./apply-error.ts";
import { agentReasons, agentReload, describeReasons } from "../plans/reload-reasons.ts";
import { SharedSnapshot } from "./shared-changes.ts";
import type { ApplyRecord } from "../plans/apply-record.ts";

export interface PodSessionsDeps {
  readonly connect: AgentConnect;
  readonly plans: PlanCache;
  /** The epoch of this replica's current leadership. */
  readonly epoch: () => number;
  /** The number of the newest render since this replica became leader. */
  readonly seq: () => number;
  readonly now: () => number;
  /** Called for every apply response, including promotions and reverts. */
  readonly onApply: (record: ApplyRecord) => void;
  /** Returns the running preload of the pod at this address, if any. */
  readonly preloadAt?: (address: string) => Promise<unknown> | undefined;
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  /** Also waits for a change that is being deployed. */
  readonly pauseBackground?: () => Promise<void>;
}

interface Session {
  readonly pod: PodRef;
  readonly port: AgentPort;
  readonly record: PodRecord;
  state: PodState | undefined;
  /** The last apply left a reload pending. */
  wasDeferred: boolean;
  /** The last known applied plan and the last one sent. The next change is a difference from one of them. */
  baseline: string;
  sent: string;
  /**
   * The time of the last reload that the agent started; "" if there was none, and undefined before the first state
   * read.
   */
  lastSeenReloadAt: string | undefined;
  /** The last apply, if it needed a reload and got no response. */
  unanswered?: Pick<ApplyRecord, "planId" | "reasons"> | undefined;
  /** The possible states of a worker that waits for a reload, in case its agent has no record of it. */
  workers: readonly KnownWorker[];
}

export interface PodView {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly haproxy: string;
  readonly applied: string;
  readonly running: string;
  readonly lastGood: string;
  /** The pod can describe its plan, and no snapshot is due. */
  readonly blobStored: boolean;
}

export class PodSessions {
  readonly #deps: PodSessionsDeps;
  readonly #sessions = new Map<string, Session>();
  /** These are separate, so that an apply never waits for background work. */
  readonly #snapshotForApplies: SharedSnapshot;
  readonly #snapshotForUploads: SharedSnapshot;
  /** The last epoch in which this process wrote to an agent. */
  #lastWrittenEpoch = 0;

  constructor(deps: PodSessionsDeps) {
    this.#deps = deps;
    this.#snapshotForApplies = new SharedSnapshot(deps.pause);
    this.#snapshotForUploads = new SharedSnapshot(deps.pauseBackground ?? deps.pause);
    deps.plans.retain(() => this.#sessions.values().flatMap(({ baseline, sent }) => [baseline, sent]));
  }

  /** Opens and closes connections so that there is one for each of these pods. */
  follow(pods: readonly PodRef[]): void {
    const wanted = new Set(pods.map((pod) => pod.id));
    for (const [id, session] of this.#sessions) {
      if (wanted.has(id)) continue;
      this.#sessions.delete(id);
      session.port.close().catch(() => {});
    }
    for (const pod of pods) {
      if (this.#sessions.has(pod.id)) continue;
      const port = this.#deps.connect(pod.address);
      this.#sessions.set(pod.id, {
        pod,
        port,
        record: new PodRecord(port, this.#deps.plans, this.#deps.pause),
        wasDeferred: false,
        state: undefined,
        baseline: "",
        sent: "",
        lastSeenReloadAt: undefined,
        workers: [],
      });
    }
  }

  /**
   * Records that this leader wrote to an agent other than by `send`, so that finding its epoch there is not mistaken
   * for a second leader.
   */
  noteEpochUsed(): void {
    this.#lastWrittenEpoch = this.#deps.epoch();
  }

  dropConnections(podId: string): void {
    this.#sessions.get(podId)?.port.dropConnections();
  }

  view(): readonly PodView[] {
    return [...this.#sessions.values()].map(({ pod, state, record }) => ({
      id: pod.id,
      name: `${pod.namespace}/${pod.name}`,
      address: pod.address,
      haproxy: state?.haproxyVersion ?? pod.version,
      applied: state?.applied ?? "",
      running: state?.running ?? "",
      lastGood: state?.lastGood ?? "",
      blobStored: state !== undefined && !record.needsSnapshot(state),
    }));
  }

  /** Returns the plan ids that the pod last reported; "" if unknown. */
  plansOf(podId: string): { readonly applied: string; readonly running: string } {
    const state = this.#sessions.get(podId)?.state;
    return { applied: state?.applied ?? "", running: state?.running ?? "" };
  }

  async readState(podId: string, verify: boolean, signal: AbortSignal): Promise<KnownState> {
    const session = this.#session(podId);
    // Otherwise the pod would look empty, and get all files a second time.
    const preload = this.#deps.preloadAt?.(session.pod.address);
    if (preload !== undefined) await preload;
    const state = await this.#read(session, verify, signal);
    return toKnownState(state, session.record, verify && this.#hasDrifted(state));
  }

  async send(podId: string, planId: string, seq: number, form: ApplyForm, signal: AbortSignal): Promise<ApplyReply> {
    const session = this.#session(podId);
    const plan = this.#deps.plans.require(planId);
    let { state } = session;
    if (state === undefined || session.wasDeferred || mayBeStale(state)) {
      state = await this.#read(session, false, signal);
    }
    if (this.#isEpochReused(state.token)) return { kind: "deposed", epoch: state.token.leader_epoch + 1 };
    session.sent = planId;
    const token = this.#token(seq);
    let delivery = await this.#buildDelivery(session, plan, token, form, signal);
    for (let attempt = 0; ; attempt += 1) {
      assertWithinLimits(delivery);
      const { parts, reasons } = delivery;
      const { manifest, blob } = await session.record.attachTo(delivery, plan, state, this.#snapshotForApplies);
      const reply = await this.#post(session, manifest, parts, reasons, signal, blob).catch(replyIfUnavailable);
      if (reply.kind !== "missing") return reply;
      // The agent lacks content that the request left out. Unless only a delta is allowed, retry once with all files.
      if (attempt > 0 || form === "delta") return { kind: "baseline_unknown" };
      delivery = fullDelivery(plan, state, token, delivery.reasons, true);
    }
  }

  /**
   * Makes the plan the pod's last good one, which is its rollback target. This runs concurrently with applies, so the
   * plan ids in its response are otherwise ignored.
   */
  async promote(podId: string, planId: string, signal: AbortSignal): Promise<ApplyReply> {
    const session = this.#session(podId);
    if (session.state === undefined) return { kind: "moved" };
    const started = this.#deps.now();
    const { token } = session.state;
    // Reuse the epoch and render number of the applied plan, so that the agent does not reject an apply in flight as
    // outdated.
    const isOurs = token.leader_epoch === this.#deps.epoch();
    const manifest = promotion(planId, session.state, isOurs ? token : this.#token(this.#deps.seq()));
    // This is the first write of a new leader that found the pods up to date.
    if (!isOurs) this.noteEpochUsed();
    const response = await session.port.apply(manifest, [], signal);
    if (response.kind !== "result" || !response.result.ok || response.result.lkg_plan_id !== planId) {
      return { kind: "moved" };
    }
    const { mode } = response.result;
    this.#deps.onApply({
      pod: podId,
      planId,
      mode,
      ok: true,
      reasons: [],
      message: "",
      tookMs: this.#deps.now() - started,
    });
    const { lastGood } = checksumsOf(response.result);
    session.state = {
      ...session.state,
      lastGood: planId,
      checksums: { ...session.state.checksums, lastGood },
      token: response.result.applied_token,
      loaded: loadedAfter(session.state, response.result),
    };
    return { kind: "applied", mode, known: toKnownState(session.state, session.record, false) };
  }

  async revert(podId: string, planId: string, signal: AbortSignal): Promise<ApplyReply> {
    const session = this.#session(podId);
    if (session.state === undefined || session.state.applied !== planId) return { kind: "moved" };
    const reply = await this.#post(
      session,
      reversion(session.state, this.#token(this.#deps.seq())),
      [],
      describeReasons([REFUSED_PLAN]),
      signal,
    );
    // The worker still runs the rejected plan, so even the last good plan would have to be sent.
    if (reply.kind === "applied" && reply.mode === "scheduled") {
      return { ...reply, known: { ...reply.known, needsRepeat: true } };
    }
    return reply.kind === "missing" ? { kind: "baseline_unknown" } : reply;
  }

  /**
   * Uploads a snapshot of the plan, which replaces the pod's deltas up to it. A plan that is no longer cached or is too
   * large is skipped.
   */
  async storeBlob(podId: string, planId: string, signal: AbortSignal): Promise<void> {
    const session = this.#session(podId);
    const plan = this.#deps.plans.get(planId);
    if (plan === undefined) return;
    const blob = await this.#snapshotForUploads.of(plan);
    session.record.isPlanTooLarge = blob === undefined;
    const stored = blob !== undefined && !signal.aborted && (await session.port.storePlan(planId, blob, signal));
    if (stored) session.record.noteSnapshot();
    if (!stored) signal.throwIfAborted();
    if (stored && session.state?.applied === planId) {
      session.state = { ...session.state, blobStored: true, isRecorded: true };
    }
  }

  async close(): Promise<void> {
    const sessions = [...this.#sessions.values()];
    this.#sessions.clear();
    await Promise.all(sessions.map((session) => session.port.close()));
  }

  async #read(session: Session, verify: boolean, signal: AbortSignal): Promise<PodState> {
    const agentState = await session.port.state({ verify, plan: false, worker: true }, signal);
    const state = podStateOf(agentState);
    this.#storeState(session, state);
    this.#recordOwnReload(session, agentState.own_reload);
    this.#recordUnansweredReload(session, state);
    return state;
  }

  #recordUnansweredReload(session: Session, { applied, running }: PodState): void {
    const { unanswered, pod } = session;
    if (unanswered?.planId !== applied) return;
    session.unanswered = undefined;
    const mode = running === applied ? "reload" : "scheduled";
    this.#deps.onApply({ ...unanswered, pod: pod.id, mode, ok: true, message: "", tookMs: 0 });
  }

  /**
   * Reports a new reload that the agent started, and returns its reasons. One found at the first read was reported by
   * an earlier leader.
   */
  #recordOwnReload(session: Session, reload: OwnReload | undefined): readonly string[] {
    const before = session.lastSeenReloadAt;
    session.lastSeenReloadAt = reload?.at ?? before ?? "";
    if (reload === undefined || before === undefined || before === reload.at) return [];
    const reasons = describeReasons([agentReload(hideSecrets(reload.reason, this.#filesOf(reload.plan_id)))]);
    this.#deps.onApply({
      pod: session.pod.id,
      planId: reload.plan_id,
      mode: reload.ok ? "reload" : "rejected",
      ok: reload.ok,
      isOwn: true,
      reasons,
      message: reload.ok ? "" : "HAProxy rejected the configuration",
      tookMs: 0,
    });
    return reasons;
  }

  #session(podId: string): Session {
    const session = this.#sessions.get(podId);
    if (session === undefined) throw new ControllerError(`pod ${podId} is gone`);
    return session;
  }

  #storeState(session: Session, state: PodState | undefined): void {
    session.state = state;
    // The old plans need not stay in memory after the reload.
    if (state !== undefined && state.workerOps === state.applied && state.running === state.applied) {
      session.workers = [];
    }
    session.baseline = state?.applied ?? session.baseline;
  }

  /**
   * Whether another leader used this leader's epoch. That happens when the Lease is deleted and its counter restarts.
   */
  #isEpochReused({ leader_epoch: epoch }: Token): boolean {
    return epoch === this.#deps.epoch() && this.#lastWrittenEpoch !== epoch;
  }

  #token(seq: number): Token {
    return { leader_epoch: this.#deps.epoch(), render_seq: seq };
  }

  /** Builds a delta from the pod's applied plan where that is safe, and otherwise a request with all files. */
  async #buildDelivery(
    session: Session,
    plan: RenderPlan,
    token: Token,
    form: ApplyForm,
    signal: AbortSignal,
  ): Promise<Delivery> {
    const { state } = session;
    if (state === undefined) throw new ControllerError(`the state of pod ${session.pod.name} is unknown`);
    if (form === "full") return fullDelivery(plan, state, token, describeReasons([WHOLE_SET]));
    if (state.skew !== undefined) return fullDelivery(plan, state, token, describeReasons([agentVersion(state.skew)]));
    const baseline = await session.record.readBaseline(state, signal);
    if (baseline === undefined) return fullDelivery(plan, state, token, describeReasons([UNKNOWN_BASELINE]));
    const workers = await session.record.readWorkers(state, session.workers, signal);
    // A cancelled apply must not overwrite the workers of the one that has replaced it.
    signal.throwIfAborted();
    // The worker may lack any guard of the baseline, so a new server or a deleted route could open a path.
    if (session.record.isPlanTooLarge && state.worker !== undefined && workers.length === 0) {
      return fullDelivery(plan, state, token, describeReasons([UNKNOWN_BASELINE]));
    }
    const delivery = deltaDelivery(plan, baseline, state, token, workers);
    session.workers = delivery.workers ?? [];
    return delivery;
  }

  /** The worker after a runtime update that ended in a deferred reload. */
  #workersAfterFailure(manifest: Manifest, result: ApplyResult): KnownWorker[] {
    const baseline = this.#deps.plans.get(manifest.expected_prev_plan_id);
    const plan = this.#deps.plans.get(manifest.plan_id);
    if (baseline === undefined || plan === undefined) return [];
    const missed = missedOps(operationsOf(manifest), result.op_results);
    return [{ id: result.worker_ops_plan_id, view: viewAfterRuntimeUpdate(baseline, plan, missed) }];
  }

  #filesOf(planId: string): PlanFile[] {
    return [...(this.#deps.plans.get(planId)?.files.values() ?? [])];
  }

  /** Sends one apply, records its result in the session, and converts the response for the `podApply` machine. */
  async #post(
    session: Session,
    manifest: Manifest,
    parts: readonly ApplyPart[],
    reasons: readonly string[],
    signal: AbortSignal,
    blob?: Uint8Array,
  ): Promise<ApplyReply | { kind: "missing" }> {
    const started = this.#deps.now();
    const isReload = reasons.length > 0 && session.state?.applied !== manifest.plan_id;
    const response = await session.port.apply(manifest, parts, signal, blob).catch((error: unknown) => {
      // Record the epoch although the request failed. The agent may have applied it, and this epoch on the pod is then
      // no sign of a second leader.
      this.#lastWrittenEpoch = Math.max(this.#lastWrittenEpoch, manifest.token.leader_epoch);
      if (isReload) session.unanswered = { planId: manifest.plan_id, reasons };
      throw error;
    });
    if (response.kind === "missing") return { kind: "missing" };
    if (response.kind === "conflict") {
      const { conflict } = response;
      session.state = undefined;
      const { leader_epoch: epoch, render_seq: seq } = conflict.applied_token;
      // The pod has a render of this epoch that this process never made. A restored or deleted Lease has reused the
      // epoch.
      const isEpochReused = epoch === this.#deps.epoch() && seq > this.#deps.seq();
      if (conflict.reason === "stale_epoch" || isEpochReused) {
        return { kind: "deposed", epoch: Math.max(epoch, this.#deps.epoch() + 1) };
      }
      return { kind: conflict.reason === "unknown_baseline" ? "baseline_unknown" : "moved" };
    }
    const { result } = response;
    session.unanswered = undefined;
    if (blob !== undefined && manifest.plan_is_delta === true) session.record.noteDelta(blob);
    else if (blob !== undefined) session.record.noteSnapshot();
    const ownReloadReasons = result.own_reload === undefined ? [] : this.#recordOwnReload(session, result.own_reload);
    this.#lastWrittenEpoch = this.#deps.epoch();
    session.wasDeferred = result.mode === "scheduled";
    // The update was meant to need no reload, but the agent scheduled one, so some operations may not have run.
    const isInterrupted = manifest.mode === "auto" && session.wasDeferred;
    if (isInterrupted) session.workers = this.#workersAfterFailure(manifest, result);
    this.#storeState(session, afterApply(session.state, result));
    const isUnplannedReload = reasons.length === 0 && (result.mode === "reload" || result.mode === "scheduled");
    const message = result.ok ? "" : describeRejection(result, this.#filesOf(manifest.plan_id));
    this.#deps.onApply({
      pod: session.pod.id,
      planId: manifest.plan_id,
      mode: result.mode,
      ok: result.ok,
      reasons: [
        ...ownReloadReasons,
        ...(isUnplannedReload
          ? describeReasons(agentReasons(result, operationsOf(manifest), this.#deps.plans.get(manifest.plan_id))).map(
              (reason) => hideSecrets(reason, this.#filesOf(manifest.plan_id)),
            )
          : reasons),
      ],
      message,
      tookMs: this.#deps.now() - started,
      ...(result.reload?.scheduled_at !== undefined && { reloadDue: result.reload.scheduled_at }),
    });
    if (session.state === undefined) return { kind: "moved" };
    // The repeat has the mode `reload`, so an operation that fails again causes no further one.
    const state = { ...toKnownState(session.state, session.record, false), needsRepeat: isInterrupted };
    if (result.ok) return { kind: "applied", mode: result.mode, known: state };
    return { kind: "rejected", cause: result.reload?.ok === false ? "configRejected" : "other", message, known: state };
  }

  /** Whether the files on the pod differ from those of its applied plan. */
  #hasDrifted(state: PodState): boolean {
    const plan = this.#deps.plans.get(state.applied);
    if (plan === undefined || state.files === undefined) return false;
    for (const [path, file] of plan.files.entries()) if (state.files[path]?.digest !== file.digest) return true;
    return Object.keys(state.files).some((path) => plan.files.get(path) === undefined);
  }
}

const toKnownState = (state: PodState, record: PodRecord, drifted: boolean): KnownState => ({
  // A preloaded plan needs an apply even if it is the desired one, because that makes the pod ready.
  applied: isConfigured(state) ? state.applied : "",
  isLoaded: state.running === state.applied && state.workerOps === state.applied,
  lastGood: state.lastGood,
  needsBlob: record.needsSnapshot(state),
  drifted,
  needsRepeat: needsRepeat(state),
});

/** HAProxy may have started or done a deferred reload since. The old state would then cause a needless reload. */
const mayBeStale = ({ isProvisional, worker, workerOps, applied }: PodState): boolean =>
  isProvisional || worker !== undefined || workerOps !== applied;

/** The worker has missed operations, or has kept the changes of a plan whose reload HAProxy rejected. */
const needsRepeat = ({ worker, pendingReload, applied, running }: PodState): boolean =>
  worker !== undefined && (worker.missed_ops.length > 0 || (pendingReload !== "" && applied === running));

/** An agent responds with 503 while its HAProxy is not running. Any other error is thrown again. */
function replyIfUnavailable(error: unknown): ApplyReply {
  if (!(error instanceof AgentClientError) || error.status !== 503) throw error;
  return { kind: "rejected", cause: "unavailable", message: String(error) };
}

function afterApply(before: PodState | undefined, result: ApplyResult): PodState | undefined {
  if (before === undefined) return undefined;
  const hasPlanChanged = result.applied_plan_id !== before.applied;
  return {
    ...before,
    applied: result.applied_plan_id,
    running: result.running_plan_id,
    workerOps: result.worker_ops_plan_id,
    lastGood: result.lkg_plan_id,
    checksums: checksumsOf(result),
    token: result.applied_token,
    pendingReload: result.reload_owed ?? "",
    blobStored: before.blobStored && !hasPlanChanged,
    isRecorded: result.applied_plan_recorded === true,
    worker: undefined,
    haproxyVersion: result.haproxy?.version ?? before.haproxyVersion,
    files: hasPlanChanged ? undefined : before.files,
    loaded: loadedAfter(before, result),
  };
}

/** Returns the worker's loaded files after an apply. The response lists either all of them or the changes. */
function loadedAfter(before: PodState, result: ApplyResult): PodState["loaded"] {
  if (result.runtime_inventory !== undefined) return loadedFiles(result.runtime_inventory);
  if (before.loaded !== undefined) applyInventoryDelta(before.loaded, result.runtime_inventory_delta);
  return before.loaded;
}

const operationsOf = ({ ops, op_batches: batches = [] }: Manifest): Manifest["ops"] => [...ops, ...batches.flat()];

/**
 * Keeps a connection and the last reported state for each pod, and sends the requests of the `podApply` machine. An
 * apply is the request that brings a pod to a plan. Its fencing token has the epoch, which increases with each leader,
 * and the render's number. Agents reject requests with the epoch of an earlier leader.
 */
import type { PodRef } from "../../../machines/controller/events.ts";
import type { ApplyResult, Conflict, Manifest, OwnReload, Token } from "../../agent/api.ts";
import { ControllerError } from "../../common/errors.ts";
import { agentVersion, missedOps, REFUSED_PLAN, UNKNOWN_BASELINE, WHOLE_SET } from "../../engine/plan/index.ts";
import { hideSecrets } from "../../adapters/haproxy/index.ts";
import type { PlanFile, RenderPlan } from "../../engine/plan/types.ts";
import type { ApplyForm, ApplyReply, KnownState } from "../../../machines/controller/leader/podApply.ts";
import type { AgentConnect, AgentPort } from "../agent-port.ts";
import { assertWithinLimits, deltaDelivery, fullDelivery, podStateOf, promotion, reversion } from "./apply-request.ts";
import type { Delivery, PodState } from "./apply-request.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { KnownWorker } from "./in-place.ts";
import { viewAfterRuntimeUpdate } from "./partial-update.ts";
import { PodRecord } from "./pod-record.ts";
import { afterApply, afterPromotion, hasDrifted, mayBeStale, replyIfUnavailable, toKnownState } from "./pod-state.ts";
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
  /** How far the watches have got, for a successor. */
  readonly inputVersions?: () => string | undefined;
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
  /** When the agent last started a reload itself; "" if never, and undefined before the first state read. */
  lastSeenReloadAt: string | undefined;
  /** The last apply, if it needed a reload and got no response. */
  unanswered?: Pick<ApplyRecord, "planId" | "reasons"> | undefined;
  /** The possible states of a worker that waits for a reload, in case its agent has no record of it. */
  workers: readonly KnownWorker[];
}

interface ApplyRequest extends Pick<Delivery, "manifest" | "parts" | "reasons"> {
  /** The serialized plan or its delta, which the agent stores for later leaders. */
  readonly blob?: Uint8Array | undefined;
}

/** `missing`: the agent lacks file content that the request left out. */
type PostReply = ApplyReply | { readonly kind: "missing" };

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
    const isDrifted = verify && hasDrifted(state, this.#deps.plans.get(state.applied));
    return toKnownState(state, session.record, isDrifted);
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
    const deliver = async (delivery: Delivery): Promise<PostReply> => {
      assertWithinLimits(delivery);
      const { parts, reasons } = delivery;
      const { manifest, blob } = await session.record.attachTo(delivery, plan, state, this.#snapshotForApplies);
      return this.#post(session, { manifest, parts, reasons, blob }, signal).catch(replyIfUnavailable);
    };
    const delivery = await this.#buildDelivery(session, plan, token, form, signal);
    let reply = await deliver(delivery);
    if (reply.kind === "missing" && form === "full") {
      // Send the content of all files, also of those that the pod seemed to have.
      reply = await deliver(fullDelivery(plan, state, token, delivery.reasons, true));
    }
    return reply.kind === "missing" ? { kind: "baseline_unknown" } : reply;
  }

  /** Makes the plan the pod's last good one, which is its rollback target. */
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
    const tookMs = this.#deps.now() - started;
    this.#deps.onApply({ pod: podId, planId, mode, ok: true, reasons: [], message: "", tookMs });
    session.state = afterPromotion(session.state, response.result);
    return { kind: "applied", mode, known: toKnownState(session.state, session.record, false) };
  }

  async revert(podId: string, planId: string, signal: AbortSignal): Promise<ApplyReply> {
    const session = this.#session(podId);
    if (session.state === undefined || session.state.applied !== planId) return { kind: "moved" };
    const manifest = reversion(session.state, this.#token(this.#deps.seq()));
    const reply = await this.#post(session, { manifest, parts: [], reasons: describeReasons([REFUSED_PLAN]) }, signal);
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
    const isStored = blob !== undefined && !signal.aborted && (await session.port.storePlan(planId, blob, signal));
    if (!isStored) return signal.throwIfAborted();
    session.record.noteSnapshot();
    if (session.state?.applied === planId) session.state = { ...session.state, blobStored: true, isRecorded: true };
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

  #storeState(session: Session, state: PodState): void {
    session.state = state;
    session.baseline = state.applied;
    // The old plans need not stay in memory after the reload.
    if (state.workerOps === state.applied && state.running === state.applied) session.workers = [];
  }

  /** Whether another leader used this epoch. That happens when the Lease is deleted and its counter restarts. */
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

  /** Sends one apply, and converts the response for the `podApply` machine. */
  async #post(session: Session, request: ApplyRequest, signal: AbortSignal): Promise<PostReply> {
    const { manifest, parts, reasons, blob } = request;
    const startedAt = this.#deps.now();
    const isReload = reasons.length > 0 && session.state?.applied !== manifest.plan_id;
    const versions = this.#deps.inputVersions?.();
    const sent = versions === undefined ? manifest : { ...manifest, input_versions: versions };
    const response = await session.port.apply(sent, parts, signal, blob).catch((error: unknown) => {
      // Record the epoch although the request failed. The agent may have applied it, and this epoch on the pod is then
      // no sign of a second leader.
      this.#lastWrittenEpoch = Math.max(this.#lastWrittenEpoch, manifest.token.leader_epoch);
      if (isReload) session.unanswered = { planId: manifest.plan_id, reasons };
      throw error;
    });
    if (response.kind === "missing") return { kind: "missing" };
    if (response.kind === "conflict") {
      session.state = undefined;
      return this.#replyToConflict(response.conflict);
    }
    const { result } = response;
    this.#noteDelivered(session, request);
    const ownReloadReasons = result.own_reload === undefined ? [] : this.#recordOwnReload(session, result.own_reload);
    this.noteEpochUsed();
    this.#storeResult(session, manifest, result);
    const message = result.ok ? "" : describeRejection(result, this.#filesOf(manifest.plan_id));
    this.#deps.onApply({
      pod: session.pod.id,
      planId: manifest.plan_id,
      mode: result.mode,
      ok: result.ok,
      reasons: [...ownReloadReasons, ...this.#explainReload(request, result)],
      message,
      tookMs: this.#deps.now() - startedAt,
      ...(result.reload?.scheduled_at !== undefined && { reloadDue: result.reload.scheduled_at }),
    });
    if (session.state === undefined) return { kind: "moved" };
    // The repeat has the mode `reload`, so an operation that fails again causes no further one.
    const needsRepeat = wasInterrupted(manifest, result);
    const known = { ...toKnownState(session.state, session.record, false), needsRepeat };
    if (result.ok) return { kind: "applied", mode: result.mode, known };
    return { kind: "rejected", cause: result.reload?.ok === false ? "configRejected" : "other", message, known };
  }

  #replyToConflict({ reason, applied_token: { leader_epoch: epoch, render_seq: seq } }: Conflict): ApplyReply {
    // The pod has a render of this epoch that this process never made. A restored or deleted Lease has reused the epoch.
    const isEpochReused = epoch === this.#deps.epoch() && seq > this.#deps.seq();
    if (reason === "stale_epoch" || isEpochReused) {
      return { kind: "deposed", epoch: Math.max(epoch, this.#deps.epoch() + 1) };
    }
    return { kind: reason === "unknown_baseline" ? "baseline_unknown" : "moved" };
  }

  #noteDelivered(session: Session, { manifest, blob }: ApplyRequest): void {
    session.unanswered = undefined;
    if (blob !== undefined && manifest.plan_is_delta === true) session.record.noteDelta(blob);
    else if (blob !== undefined) session.record.noteSnapshot();
  }

  #storeResult(session: Session, manifest: Manifest, result: ApplyResult): void {
    session.wasDeferred = result.mode === "scheduled";
    if (wasInterrupted(manifest, result)) session.workers = this.#workersAfterFailure(manifest, result);
    if (session.state !== undefined) this.#storeState(session, afterApply(session.state, result));
  }

  /** The request's reasons for a reload, or the agent's if the request had planned none. */
  #explainReload({ manifest, reasons }: ApplyRequest, result: ApplyResult): readonly string[] {
    const isUnplanned = reasons.length === 0 && (result.mode === "reload" || result.mode === "scheduled");
    if (!isUnplanned) return reasons;
    const causes = agentReasons(result, operationsOf(manifest), this.#deps.plans.get(manifest.plan_id));
    return describeReasons(causes).map((reason) => hideSecrets(reason, this.#filesOf(manifest.plan_id)));
  }
}

/** The update was meant to need no reload, but the agent scheduled one, so some operations may not have run. */
const wasInterrupted = (manifest: Manifest, result: ApplyResult): boolean =>
  manifest.mode === "auto" && result.mode === "scheduled";

const operationsOf = ({ ops, op_batches: batches = [] }: Manifest): Manifest["ops"] => [...ops, ...batches.flat()];

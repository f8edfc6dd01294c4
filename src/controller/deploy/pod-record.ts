/**
 * Reads and writes the record that an agent keeps for any leader: the pod's plans, and the last update of a worker that
 * waits for a reload. See docs/adr/0022-update-the-worker-while-a-reload-is-pending.md.
 */
import { LIMITS, type Manifest, type WorkerRecord } from "../../agent/api.ts";
import { PlanBlobError } from "../../common/errors.ts";
import {
  compress,
  decodeChain,
  decodeView,
  decompress,
  encodeDelta,
  encodeView,
  type Pause,
  planChecksum,
  type RenderPlan,
  type WorkerView,
} from "../../engine/plan/index.ts";
import type { AgentPort } from "../agent-port.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { Delivery, PodState } from "./apply-request.ts";
import type { KnownWorker } from "./in-place.ts";
import { viewAfterRuntimeUpdate, viewWithout, type WorkerChange } from "./partial-update.ts";
import type { SharedSnapshot } from "./shared-changes.ts";

/** A quarter of the agent's limit for a manifest. */
const MAX_VIEWS_BYTES = 4 * 1024 * 1024;
/** The agent drops deltas beyond its limit, and more arrive while the snapshot is encoded and uploaded. */
const MAX_DELTA_BYTES = LIMITS.planBlobBytes / 4;

/** The last delta to each plan, because most pods need the same one. */
const deltas = new WeakMap<RenderPlan, { readonly baseId: string; readonly bytes: Buffer | undefined }>();

function deltaBetween(base: RenderPlan, plan: RenderPlan): Buffer | undefined {
  if (deltas.get(plan)?.baseId !== base.id) deltas.set(plan, { baseId: base.id, bytes: encodeDelta(plan, base) });
  return deltas.get(plan)?.bytes;
}

export class PodRecord {
  /** The last snapshot exceeded the agent's limit, so applies do not try to encode one. */
  isPlanTooLarge = false;
  /** The deltas since the last snapshot, counted as the agent does. Those of an earlier leader may be many. */
  #deltaBytes = Infinity;
  readonly #port: AgentPort;
  readonly #plans: PlanCache;
  readonly #pause: Pause;
  /** The views that were sent last, which need no decoding when the agent reports them. */
  #lastSent: { readonly views: string; readonly change: WorkerChange } | undefined;

  constructor(port: AgentPort, plans: PlanCache, pause: Pause) {
    this.#port = port;
    this.#plans = plans;
    this.#pause = pause;
  }

  needsSnapshot({ blobStored, isRecorded }: PodState): boolean {
    return !blobStored && (!isRecorded || this.#deltaBytes > MAX_DELTA_BYTES);
  }

  noteSnapshot(): void {
    this.#deltaBytes = 0;
  }

  noteDelta({ length }: Uint8Array): void {
    this.#deltaBytes += Math.max(LIMITS.minDeltaBytes, length);
  }

  /** Returns the manifest and the plan's blob for an apply, with everything that the agent should record. */
  async attachTo(
    { manifest: baseManifest, baseline, workers = [] }: Delivery,
    plan: RenderPlan,
    state: PodState,
    snapshot: SharedSnapshot,
  ): Promise<{ manifest: Manifest; blob: Buffer | undefined }> {
    const manifest = { ...baseManifest, ...this.#describeWorker(workers) };
    // Send as little as possible: nothing if the agent has this plan, else a delta, else a whole snapshot.
    if (baseline?.id === plan.id && state.isRecorded) return { manifest, blob: undefined };
    const delta = baseline !== undefined && state.isRecorded ? deltaBetween(baseline, plan) : undefined;
    if (delta !== undefined) return { manifest: { ...manifest, plan_is_delta: true }, blob: delta };
    const blob = this.isPlanTooLarge ? undefined : await snapshot.of(plan);
    this.isPlanTooLarge = blob === undefined;
    return { manifest, blob };
  }

  /** The pod's applied plan, from the cache or else from the pod. Undefined if neither has it. */
  async readBaseline(state: PodState, signal: AbortSignal): Promise<RenderPlan | undefined> {
    const plan = state.applied === "" ? undefined : await this.#readPlan(state.applied, state, signal);
    const { applied: checksum } = state.checksums;
    // The id alone is not enough: the pod's checksum must match too.
    if (plan === undefined || (checksum !== "" && planChecksum(plan) !== checksum)) return undefined;
    this.#plans.putFromAgent(plan);
    return plan;
  }

  /** The state of a worker that waits for a reload. `remembered` counts only if the agent has no record of it. */
  async readWorkers(
    state: PodState,
    remembered: readonly KnownWorker[],
    signal: AbortSignal,
  ): Promise<readonly KnownWorker[]> {
    const view = state.worker && (await this.#readView(state.worker, state, signal));
    return view === undefined ? remembered : [{ id: state.workerOps, view, isReported: true }];
  }

  /** Encodes the worker's state before and after the update, as two base64 words that `#readView` decodes. */
  #describeWorker([after, before]: readonly KnownWorker[]): Pick<Manifest, "worker_update"> {
    this.#lastSent = undefined;
    if (after === undefined || before === undefined) return {};
    const encode = ({ view }: KnownWorker): string => compress(encodeView(view)).toString("base64");
    const views = `${encode(before)} ${encode(after)}`;
    if (views.length > MAX_VIEWS_BYTES) return {};
    this.#lastSent = { views, change: { before: before.view, after: after.view } };
    return { worker_update: { base_plan_id: before.view.base.id, views } };
  }

  /** Rebuilds the worker's state from the agent's record. Undefined if a plan or a view cannot be read. */
  async #readView(record: WorkerRecord, state: PodState, signal: AbortSignal): Promise<WorkerView | undefined> {
    const { views, missed_ops: missed } = record;
    if (views !== undefined && views === this.#lastSent?.views) return viewWithout(missed, this.#lastSent.change);
    const plan = await this.#readPlan(record.plan_id, state, signal);
    // The state before the update is needed only to undo missed operations.
    const base = missed.length === 0 ? plan : await this.#readPlan(record.base_plan_id, state, signal);
    if (plan === undefined || base === undefined) return undefined;
    if (views === undefined) return viewAfterRuntimeUpdate(base, plan, missed);
    const [encodedBefore = "", encodedAfter = ""] = views.split(" ");
    const after = readEncodedView(encodedAfter, plan);
    const before = missed.length === 0 ? after : readEncodedView(encodedBefore, base);
    return before && after && viewWithout(missed, { before, after });
  }

  async #readPlan(planId: string, state: PodState, signal: AbortSignal): Promise<RenderPlan | undefined> {
    const cached = this.#plans.get(planId);
    if (cached !== undefined) return cached;
    let blobs = await this.#port.readPlan(planId, signal);
    if (blobs.length === 0) blobs = await this.#readPublished(planId, state, signal);
    if (blobs.length === 0) return undefined;
    return decodeChain(planId, blobs, this.#pause).catch((error: unknown) => {
      // Treat a stored plan as absent if it is damaged or has another format version.
      if (error instanceof PlanBlobError) return undefined;
      throw error;
    });
  }

  /** The snapshot in the agent's state, if it is of this plan. A folder from an agent before 0.4.0 has no other. */
  async #readPublished(planId: string, state: PodState, signal: AbortSignal): Promise<Buffer[]> {
    if (!state.blobStored || planId !== state.applied) return [];
    const { applied_plan: blob, applied_plan_id: id } = await this.#port.state({ verify: false, plan: true }, signal);
    return blob === undefined || id !== planId ? [] : [Buffer.from(blob, "base64")];
  }
}

function readEncodedView(text: string, base: RenderPlan): WorkerView | undefined {
  try {
    return decodeView(decompress(Buffer.from(text, "base64")), base);
  } catch {
    // The worker's state is then assumed, which keeps new routes closed until the reload.
    return undefined;
  }
}

/**
 * Chooses the in-place operations: the runtime API changes that a pod makes at once if it has to defer its reload. It
 * does no I/O.
 */
import { type ApplyResult, LIMITS } from "../../agent/api.ts";
import {
  attachmentOf,
  decodeView,
  definitionsOf,
  diffInPlace,
  type DiffOptions,
  encodePlan,
  encodeView,
  type InPlaceDiff,
  type Op,
  type Pause,
  type PlanDiff,
  type RenderPlan,
  sha256,
  type WorkerView,
  workerView,
} from "../../plan/index.ts";

/** The state of a worker whose agent reports `id` as its `worker_ops_plan_id`. */
export interface KnownWorker {
  readonly id: string;
  readonly view: WorkerView;
}

interface InPlaceRequest {
  readonly plan: RenderPlan;
  /** The pod's applied plan. `diff` is the difference from it. */
  readonly baseline: RenderPlan;
  readonly diff: PlanDiff;
  readonly options: DiffOptions;
  readonly workerOps: string;
  readonly known: readonly KnownWorker[];
}

interface InPlaceChange extends Omit<InPlaceDiff, "view"> {
  /** The worker's two possible states, in this order: with and without the operations. */
  readonly workers: readonly KnownWorker[];
}

/** The `worker_ops_plan_id` of a worker that has run a plan's in-place operations but has not reloaded yet. */
export const partialId = (plan: RenderPlan): string => sha256(`haptic-in-place ${plan.id}`);

/** The attachment for the stored plan of a worker that waits for a reload, from which another leader can continue. */
export function storedWorker(known: readonly KnownWorker[], workerOps: string, plan: RenderPlan): Buffer | undefined {
  const worker = known.find(({ id, view }) => view.base.id === plan.id && (workerOps === "" || id === workerOps));
  return worker && encodeView(workerOps, worker.view);
}

/** Up to this estimated size before compression, a plan adds about a millisecond to an apply. */
const SMALL_PLAN_BYTES = 1024 * 1024;
const BYTES_PER_BACKEND = 400;

/**
 * The blob to send with an apply whose reload may be deferred, so that no change of leader can separate the two. A
 * large plan is left to the later upload, because every change would cost its whole size.
 */
export async function blobForApply(
  plan: RenderPlan,
  [worker]: readonly KnownWorker[],
  pause: Pause,
): Promise<Buffer | undefined> {
  if (worker === undefined) return undefined;
  let bytes = plan.backends.size * BYTES_PER_BACKEND;
  for (const [path] of plan.maps.entries()) bytes += plan.files.get(path)?.size ?? 0;
  return bytes > SMALL_PLAN_BYTES ? undefined : encodePlan(plan, pause, undefined, encodeView(worker.id, worker.view));
}

/** Reads the view that is attached to the blob. Empty if that is damaged or outdated. */
export function restoredWorkers(blob: Buffer, workerOps: string, plan: RenderPlan): KnownWorker[] {
  try {
    const attachment = attachmentOf(blob);
    const view = attachment && decodeView(attachment, workerOps, plan);
    return view === undefined ? [] : [{ id: workerOps, view }];
  } catch {
    // The caller then assumes the worker's state, and keeps new routes closed until the reload.
    return [];
  }
}

/** These operations come first, and a rejected certificate makes the agent skip all others. */
const TLS_OPERATION = /^(cert|ca|crtlist|jwt)_/;

/**
 * The worker after a runtime update from `baseline` that ended in a deferred reload. If the agent skipped its changes,
 * the next update must repeat them: a route could otherwise arrive without its credentials or servers.
 */
export function workersAfterFailure(baseline: RenderPlan, { op_results: results }: ApplyResult): KnownWorker[] {
  const changes = results.filter(({ kind }) => !TLS_OPERATION.test(kind));
  const failed = changes.filter(({ ok }) => !ok);
  const wasSkipped = failed.some(({ kind }) => failed.length === changes.length || kind.startsWith("map_"));
  return wasSkipped ? [{ id: "", view: workerView(baseline, true) }] : [];
}

export const definitionsBetween = (ops: readonly Op[], before: RenderPlan, after: RenderPlan): Record<string, string> =>
  definitionsOf(
    ops,
    (name) => before.backends.get(name)?.record,
    (name) => after.backends.get(name)?.record,
  );

/**
 * Returns the operations and the worker states that can result. After a failed operation, `workerOps` is "" until the
 * reload. That worker still gets changes, but its state is marked as assumed rather than known.
 */
export function inPlaceChange({ plan, baseline, diff, options, workerOps, known }: InPlaceRequest): InPlaceChange {
  const isLarge = diff.reloads.some(({ rule }) => rule === "many-operations" || rule === "many-backends");
  if (options.features?.has("in_place_files") === true && !isLarge) {
    const found = workerOps === "" ? known[0] : known.find(({ id }) => id === workerOps);
    const last = found?.view ?? workerView(baseline, workerOps !== baseline.id);
    const before = { ...last, isAssumed: last.isAssumed || workerOps === "" };
    const { ops, definitions, view } = diffInPlace(plan, before, options);
    const workers = [
      { id: ops.length > 0 ? partialId(plan) : workerOps, view },
      { id: workerOps, view: before },
    ];
    if (ops.length <= LIMITS.opsPerBatch * LIMITS.opBatches) return { ops, definitions, workers };
  }
  const ops = workerOps !== "" && diff.inPlaceOps.length <= LIMITS.opsPerBatch ? diff.inPlaceOps : [];
  return { ops, definitions: definitionsBetween(ops, baseline, plan), workers: [] };
}

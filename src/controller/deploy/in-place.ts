/**
 * Chooses the in-place operations: the runtime API changes that a pod makes at once if it has to defer its reload. It
 * does no I/O.
 */
import { LIMITS } from "../../agent/api.ts";
import {
  definitionsOf,
  diffInPlace,
  type DiffOptions,
  type InPlaceDiff,
  type Op,
  type PlanDiff,
  type RenderPlan,
  sha256,
  startsServer,
  type WorkerView,
  workerView,
} from "../../engine/plan/index.ts";

/** The state of a worker whose agent reports `id` as its `worker_ops_plan_id`. */
export interface KnownWorker {
  readonly id: string;
  readonly view: WorkerView;
  /** The view follows from the agent's record, so it accounts for failed operations. */
  readonly isReported?: true;
  /** The worker has missed a change that was too large, so no server starts before the reload. */
  readonly mayLackGuards?: true;
}

interface InPlaceRequest {
  readonly plan: RenderPlan;
  /** The pod's applied plan. `diff` is the difference from it. */
  readonly baseline: RenderPlan;
  readonly diff: PlanDiff;
  readonly options: DiffOptions;
  /** The agent's `worker_ops_plan_id`: the worker's state, or "" from a failed operation until the reload. */
  readonly workerOps: string;
  /** The states that the worker may be in. */
  readonly known: readonly KnownWorker[];
}

interface InPlaceChange extends Omit<InPlaceDiff, "view"> {
  /** The worker's two possible states, in this order: with and, if known, without the operations. */
  readonly workers: readonly KnownWorker[];
}

/** The `worker_ops_plan_id` of a worker that has run a plan's in-place operations but has not reloaded yet. */
export const partialId = (plan: RenderPlan): string => sha256(`haptic-in-place ${plan.id}`);

export const definitionsBetween = (ops: readonly Op[], before: RenderPlan, after: RenderPlan): Record<string, string> =>
  definitionsOf(
    ops,
    (name) => before.backends.get(name)?.record,
    (name) => after.backends.get(name)?.record,
  );

/** Adding more backends than this to a running worker takes longer than a reload. */
const MAX_NEW_BACKENDS = 1_000;

/** Half of the agent's limit for a manifest. */
export const MAX_OPS_BYTES = 8 * 1024 * 1024;

const fitsOneUpdate = (ops: readonly Op[]): boolean =>
  ops.length <= LIMITS.opsPerBatch * LIMITS.opBatches &&
  ops.filter(({ kind }) => kind === "backend_add").length <= MAX_NEW_BACKENDS &&
  JSON.stringify(ops).length <= MAX_OPS_BYTES;

/** The worker's state before this change. After a failed operation it is only assumed, unless the agent reported it. */
function findCurrentView({ baseline, workerOps, known }: InPlaceRequest): WorkerView {
  const hasFailedOp = workerOps === "";
  const worker = hasFailedOp ? known[0] : known.find(({ id }) => id === workerOps);
  const view = worker?.view ?? workerView(baseline, workerOps !== baseline.id);
  const isUnconfirmed = hasFailedOp && worker?.isReported !== true;
  return { ...view, isAssumed: view.isAssumed || isUnconfirmed };
}

/** The change from `view` to the plan, without the new backends if need be. Undefined if even that is too large. */
function diffWithinLimits({ plan, diff, options }: InPlaceRequest, view: WorkerView): InPlaceDiff | undefined {
  const isLarge = diff.reloads.some(({ rule }) => rule === "many-operations" || rule === "many-backends");
  const withoutNewBackends = { ...options, agentOps: options.agentOps.difference(new Set(["backend_add"])) };
  const attempts = isLarge ? [withoutNewBackends] : [options, withoutNewBackends];
  for (const attempt of attempts) {
    const change = diffInPlace(plan, view, attempt);
    if (fitsOneUpdate(change.ops)) return change;
  }
  return undefined;
}

/** Returns the operations and the worker states that can result. */
export function inPlaceChange(request: InPlaceRequest): InPlaceChange {
  const { plan, baseline, diff, workerOps, known } = request;
  const idAfter = (ops: readonly Op[]): string => (ops.length > 0 ? partialId(plan) : workerOps);

  // The usual case: one update takes the worker from its current state as close to the plan as it can get.
  const currentView = findCurrentView(request);
  const catchUp = diffWithinLimits(request, currentView);
  const hasMissedChange = known.some(({ mayLackGuards }) => mayLackGuards);
  if (catchUp !== undefined && !hasMissedChange) {
    const workers = [
      { id: idAfter(catchUp.ops), view: catchUp.view },
      { id: workerOps, view: currentView },
    ];
    return { ops: catchUp.ops, definitions: catchUp.definitions, workers };
  }

  // A worker that is too far behind to catch up still gets the change since the baseline, or else that of the servers.
  const isBehindBaseline = currentView.base.id !== baseline.id;
  const partial = catchUp ?? (isBehindBaseline ? diffWithinLimits(request, workerView(baseline, true)) : undefined);
  const hasFailedOp = workerOps === "";
  const serverOps = !hasFailedOp && diff.inPlaceOps.length <= LIMITS.opsPerBatch ? diff.inPlaceOps : [];
  // The missed change may have added a guard, such as a password check, so no new server may get requests.
  const ops = (partial?.ops ?? serverOps).filter((op) => !startsServer(op));
  return {
    ops,
    definitions: partial?.definitions ?? definitionsBetween(ops, baseline, plan),
    workers: [{ id: idAfter(ops), view: partial?.view ?? workerView(plan, true), mayLackGuards: true }],
  };
}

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
  readonly workerOps: string;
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

/**
 * Returns the operations and the worker states that can result. After a failed operation, `workerOps` is "" until the
 * reload. That worker still gets changes, but its state is marked as assumed unless its agent reported it.
 */
export function inPlaceChange({ plan, baseline, diff, options, workerOps, known }: InPlaceRequest): InPlaceChange {
  const serverOps = workerOps !== "" && diff.inPlaceOps.length <= LIMITS.opsPerBatch ? diff.inPlaceOps : [];
  if (options.features?.has("in_place_files") !== true) {
    return { ops: serverOps, definitions: definitionsBetween(serverOps, baseline, plan), workers: [] };
  }

  const isLarge = diff.reloads.some(({ rule }) => rule === "many-operations" || rule === "many-backends");
  const withoutNewBackends = { ...options, agentOps: options.agentOps.difference(new Set(["backend_add"])) };
  const diffFrom = (view: WorkerView): InPlaceDiff | undefined =>
    (isLarge ? [withoutNewBackends] : [options, withoutNewBackends])
      .values()
      .map((each) => diffInPlace(plan, view, each))
      .find(({ ops }) => fitsOneUpdate(ops));
  const idAfter = (ops: readonly Op[]): string => (ops.length > 0 ? partialId(plan) : workerOps);

  const found = workerOps === "" ? known[0] : known.find(({ id }) => id === workerOps);
  const last = found?.view ?? workerView(baseline, workerOps !== baseline.id);
  const before = { ...last, isAssumed: last.isAssumed || (workerOps === "" && found?.isReported !== true) };
  const change = diffFrom(before);
  if (change !== undefined && !known.some(({ mayLackGuards }) => mayLackGuards)) {
    const workers = [
      { id: idAfter(change.ops), view: change.view },
      { id: workerOps, view: before },
    ];
    return { ops: change.ops, definitions: change.definitions, workers };
  }
  // A worker that is too far behind to catch up still gets the newest change, except for its new servers.
  const newest = change ?? (last.base.id === baseline.id ? undefined : diffFrom(workerView(baseline, true)));
  const ops = (newest?.ops ?? serverOps).filter((op) => !startsServer(op));
  return {
    ops,
    definitions: newest?.definitions ?? definitionsBetween(ops, baseline, plan),
    workers: [{ id: idAfter(ops), view: newest?.view ?? workerView(plan, true), mayLackGuards: true }],
  };
}

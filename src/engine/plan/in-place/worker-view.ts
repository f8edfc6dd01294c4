/**
 * The state of a worker that waits for a reload: a plan, and the parts of it that the worker could not take. A plan is
 * the output of one render: haproxy.cfg, its other files and a description of its backends.
 */
import type { BackendRecord, Digest, PlanFile, RenderPlan } from "../types.ts";

/** A map entry that differs from the plan. Undefined values stand for an absent entry. */
export interface EntryOverride {
  /** The worker's value before it first differed. */
  readonly original: string | undefined;
  readonly actual: string | undefined;
  readonly planned: string | undefined;
  /** Another entry that may belong to the same route has changed since. */
  readonly hasRelatedChange: boolean;
}

export interface WorkerView {
  /** The last plan that the worker ran completely. The worker has loaded this plan's haproxy.cfg. */
  readonly running: RenderPlan;
  /** The ID of the configuration that rendered `running`, if it is known. */
  readonly configuration: Digest | undefined;
  /** The plan that the fields below are exceptions to. */
  readonly base: RenderPlan;
  /** The worker's history is unknown, as after a failed operation, so it may differ in other ways too. */
  readonly isAssumed: boolean;
  /** Backends and files that differ from `base`. An undefined value means that the worker does not have it. */
  readonly backends: ReadonlyMap<string, BackendRecord | undefined>;
  readonly files: ReadonlyMap<string, PlanFile | undefined>;
  /** Map entries that differ from `base`, by path and key. */
  readonly entries: ReadonlyMap<string, ReadonlyMap<string, EntryOverride>>;
}

/** A worker that runs exactly this plan, or is assumed to. */
export function workerView(plan: RenderPlan, isAssumed = false): WorkerView {
  const configuration = plan.origins?.configuration.id ?? plan.renderedBy;
  return {
    running: plan,
    configuration,
    base: plan,
    isAssumed,
    backends: new Map(),
    files: new Map(),
    entries: new Map(),
  };
}

export function backendOf(
  { backends, base }: Pick<WorkerView, "backends" | "base">,
  name: string,
): BackendRecord | undefined {
  return backends.has(name) ? backends.get(name) : base.backends.get(name)?.record;
}

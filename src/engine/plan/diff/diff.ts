/**
 * Compares a plan with a pod's plan. The result is runtime operations, a file-only change, or a reload with reasons.
 * Trees are compared by digest, so the cost is proportional to the change. A plan is the output of one render:
 * haproxy.cfg, its other files and a description of its backends.
 */
import { diffBackends } from "./backends.ts";
import { diffFiles } from "./files.ts";
import { changedProfiles, changedText } from "./text.ts";
import { DiffBuilder, type LoadedFiles } from "./diff-builder.ts";
import type { OpKind } from "../ops.ts";
import { versionNumber } from "../servers/servers.ts";
import { ChangeSources } from "./change-sources.ts";
import { OTHER_SCHEMA, type ReloadReason, UNKNOWN_BASELINE } from "../reasons/reasons.ts";
import type { PlanDiff, RenderPlan } from "../types.ts";

export interface DiffOptions {
  /** The pod's HAProxy version, such as `3.4.7`. */
  readonly haproxyVersion: string;
  /** `agent_ops` of the pod's agent. */
  readonly agentOps: ReadonlySet<OpKind>;
  /** The files that the worker has loaded. If absent, the baseline's files are assumed to be loaded. */
  readonly loaded?: LoadedFiles;
  /** Operations one deployment may carry; default 8 batches of 1,000. */
  readonly maxOps?: number;
  /** The most backends to add or remove at run time; beyond that, a reload is faster. Default: 1,000. */
  readonly maxBackendChanges?: number;
  /** How long one removal may wait for the last request, in ms (default 10,000). */
  readonly waitMs?: number;
}

/** Compares `next` with the plan that the pod is known to run. */
export function diffPlans(next: RenderPlan, baseline: RenderPlan | undefined, options: DiffOptions): PlanDiff {
  if (baseline === undefined || baseline.schemaVersion !== next.schemaVersion) {
    return {
      ...verdict("reload", [baseline === undefined ? UNKNOWN_BASELINE : OTHER_SCHEMA]),
      changed: [...next.files.values()],
    };
  }
  if (baseline.id === next.id) return verdict("noop");

  const builder = createDiffBuilder(options);
  const sources = new ChangeSources(next, baseline);
  changedText(next, baseline, sources, builder);
  changedProfiles(next, baseline, sources, builder);
  diffBackends(next, baseline, sources, builder);
  const { changed, removed } = diffFiles(next, baseline, sources, builder);

  const maxOps = options.maxOps ?? 8000;
  if (builder.count > maxOps) builder.reload("many-operations", `${builder.count} operations are more than ${maxOps}`);
  const maxBackends = options.maxBackendChanges ?? 1000;
  if (builder.backendChanges > maxBackends) {
    builder.reload("many-backends", `${builder.backendChanges} backends come or go, more than ${maxBackends}`);
  }

  const inPlaceOps = builder.count > maxOps ? [] : builder.inPlace();
  if (builder.reasons.length > 0) return { ...verdict("reload", builder.reasons), inPlaceOps, changed, removed };
  const ops = builder.ops();
  return { ...verdict(ops.length > 0 ? "runtime" : "file_only"), ops, inPlaceOps, changed, removed };
}

export function createDiffBuilder(options: DiffOptions): DiffBuilder {
  return new DiffBuilder({
    version: versionNumber(options.haproxyVersion),
    supported: options.agentOps,
    loaded: options.loaded,
    waitMs: options.waitMs ?? 10_000,
  });
}

function verdict(word: PlanDiff["verdict"], reloads: readonly ReloadReason[] = []): PlanDiff {
  const reasons = reloads.map(({ text }) => text);
  return { verdict: word, reasons, reloads, ops: [], inPlaceOps: [], changed: [], removed: [] };
}

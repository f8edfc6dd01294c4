/**
 * Runs the pending root templates (those that produce a whole file or Kubernetes objects) in order. Templates that use
 * `shared.Get`, `shared.ComputeIfAbsent` or `first_seen` share state, so if one of them must run, all of them do.
 */
import { sameJson } from "../../stores/index.ts";
import { SharedValues } from "../globals/shared.ts";
import { Dependency, sameList } from "../state/dependency-index.ts";
import type { Views } from "../state/graph.ts";
import { type NodeId, outputOf, type RunResult } from "../state/nodes.ts";
import type { Completion, Executor } from "./executor.ts";
import type { RunScope } from "./run.ts";
import type { Worklist } from "./worklist.ts";

/** Makes one pass over the root templates. A template stays pending if it waits for an input or must run again. */
export async function runRoots({ program, graph }: RunScope, work: Worklist, executor: Executor): Promise<void> {
  const roots = program.roots.map(({ id }) => id);
  const pending = work.templates;
  const rootsUsingShared = (): NodeId[] => roots.filter((id) => graph.node(id)?.usesShared === true);
  if (rootsUsingShared().some((id) => pending.has(id))) for (const id of rootsUsingShared()) pending.add(id);
  const shared = new SharedValues();
  // The shared values start empty in each pass, so they lack the writes of any template that the pass skips.
  let isSharedStatePartial = false;
  let { views } = graph;
  for (const [index, id] of roots.entries()) {
    const isMainConfig = index === 0;
    const before = graph.node(id);
    if (pending.has(id)) {
      let completion!: Completion;
      await executor.execute([{ id, views, shared }], (done) => (completion = done));
      const { suspended, usesShared } = completion.run;
      const mustRunAgain = suspended || (usesShared && isSharedStatePartial);
      if (usesShared || before?.usesShared === true) {
        // Later templates may read this one's writes. If this one runs again, the earlier ones must repeat theirs too.
        for (const other of rootsUsingShared()) if (mustRunAgain || other.order > id.order) pending.add(other);
      }
      // Continue with the independent root templates, so that their missing inputs are loaded in the same batch.
      if (suspended && !isMainConfig && !usesShared && before?.usesShared !== true) continue;
      if (mustRunAgain) return;
      pending.delete(id);
      const oldOutput = outputOf(before);
      const newOutput = work.complete(completion).output;
      // Later templates see the objects that this one changed with `deriveResource`.
      if (!sameJson(oldOutput.derived, newOutput.derived)) {
        for (const later of roots.slice(index + 1)) pending.add(later);
      }
      if (isMainConfig && !sameList(completedGroups(oldOutput), completedGroups(newOutput))) {
        for (const reader of graph.dependencies.readers(Dependency.mainGroups)) pending.add(reader);
      }
    } else if (before?.usesShared === true) {
      isSharedStatePartial = true;
    }
    views = withDerived(views, outputOf(graph.node(id)));
  }
}

const completedGroups = ({ usage }: RunResult): string[] => [...(usage?.completedGroups ?? [])];

function withDerived(views: Views, { derived }: RunResult): Views {
  if (derived.length === 0) return views;
  const next = new Map(views);
  for (const [alias, entries] of Map.groupBy(derived, (entry) => entry.alias)) {
    next.set(alias, views.get(alias)?.overlay(entries));
  }
  return next;
}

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
  const sharers = (): NodeId[] => roots.filter((id) => graph.node(id)?.usesShared === true);
  if (sharers().some((id) => pending.has(id))) for (const id of sharers()) pending.add(id);
  const shared = new SharedValues();
  let skippedSharer = false;
  let { views } = graph;
  for (const [index, id] of roots.entries()) {
    const before = graph.node(id);
    if (pending.has(id)) {
      let completion!: Completion;
      await executor.execute([{ id, views, shared }], (done) => (completion = done));
      const { suspended, usesShared } = completion.run;
      const incomplete = suspended || (usesShared && skippedSharer);
      if (usesShared || before?.usesShared === true) {
        for (const other of sharers()) if (incomplete || other.order > id.order) pending.add(other);
      }
      // Continue with the independent root templates, so that their missing inputs are loaded in the same batch.
      if (suspended && index > 0 && !usesShared && before?.usesShared !== true) continue;
      if (incomplete) return;
      pending.delete(id);
      const old = outputOf(before);
      const now = work.complete(completion).output;
      if (!sameJson(old.derived, now.derived)) for (const later of roots.slice(index + 1)) pending.add(later);
      if (index === 0 && !sameList(completedGroups(old), completedGroups(now))) {
        for (const reader of graph.dependencies.readers(Dependency.mainGroups)) pending.add(reader);
      }
    } else if (before?.usesShared === true) {
      skippedSharer = true;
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

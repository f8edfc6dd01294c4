/**
 * Lets a node share memory with an earlier run of its template. While an edit of the configuration is validated, two
 * render graphs exist, and most of their nodes are equal.
 */
import { sameJson } from "../../stores/index.ts";
import { sameList } from "./dependency-index.ts";
import type { GraphNode, NodeId, Publication, RunResult } from "./nodes.ts";

/** Equal orders do not suffice: another configuration may watch another kind under the same alias. */
export function reuseId(id: NodeId, earlier: GraphNode | undefined): NodeId {
  return id.kind === "instance" && earlier?.id.source?.kind === id.source!.kind ? earlier.id : id;
}

export function reuseReads(reads: readonly string[], earlier: GraphNode | undefined): readonly string[] {
  return earlier !== undefined && sameList(reads, earlier.reads) ? earlier.reads : reads;
}

function samePublication(a: Publication, b: Publication | undefined): b is Publication {
  return (
    a.key === b?.key &&
    a.order === b.order &&
    a.owner.source?.kind === b.owner.source?.kind &&
    sameJson(a.value, b.value)
  );
}

/** Only plain data is reused. Backends, files and text may refer to the configuration that produced them. */
export function reuseResult(result: RunResult, earlier: GraphNode | undefined): RunResult {
  if (earlier?.id.kind !== "instance") return result;
  const old = earlier.result;
  const publications = result.publications.map((each, i) =>
    samePublication(each, old.publications[i]) ? old.publications[i] : each,
  );
  return {
    ...result,
    publications: sameList(publications, old.publications) ? old.publications : publications,
    statusPatches: sameJson(result.statusPatches, old.statusPatches) ? old.statusPatches : result.statusPatches,
  };
}

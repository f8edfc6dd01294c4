/** Map files that ACLs read with `-f`: each line is one pattern, and the order has no meaning. */
import { splices } from "../tree/chunks.ts";
import type { DiffBuilder } from "./diff-builder.ts";
import { isPayloadSafe, textOf } from "../files/maps.ts";
import { isTooLong } from "../files/payloads.ts";
import type { ReasonDetails } from "../reasons/reasons.ts";
import type { Block, PlanFile } from "../types.ts";

/** HAProxy strips leading blanks and the line ending. Trailing blanks belong to the pattern. */
function patternsOf(blocks: readonly Block[]): Set<string> {
  const lines = blocks.flatMap((block) => textOf(block).split(/\r?\n/));
  const patterns = lines.filter((line) => !line.startsWith("#")).map((line) => line.replace(/^[ \t]+/, ""));
  return new Set(patterns.filter((pattern) => pattern !== ""));
}

/**
 * Updates a pattern file. Patterns are added before map entries and deleted after them, so that a route is never active
 * without the ACL that may restrict it.
 */
export function changedPatterns(
  before: PlanFile,
  after: PlanFile,
  builder: DiffBuilder,
  details: () => ReasonDetails,
): void {
  const { path } = after;
  const cuts = splices(before.blocks, after.blocks);
  const was = patternsOf(cuts.flatMap(({ index, remove }) => before.blocks.slice(index, index + remove)));
  const is = patternsOf(cuts.flatMap(({ insert }) => insert));
  const added = [...is].filter((pattern) => !was.has(pattern));
  let deleted = [...was].filter((pattern) => !is.has(pattern));
  if (deleted.length > 0) {
    // An unchanged block may have the same pattern.
    const all = patternsOf(after.blocks);
    deleted = deleted.filter((pattern) => !all.has(pattern));
  }
  // Escaping can double the length, and `del acl` takes a leading # for an entry's id.
  const isSendable = (pattern: string): boolean =>
    isPayloadSafe(pattern) && !isTooLong(pattern + pattern) && !pattern.startsWith("#");
  if (![...added, ...deleted].every(isSendable)) {
    return builder.reload(
      "file-unmanaged",
      `pattern file ${path} has a line that the runtime API cannot carry`,
      details,
    );
  }
  for (const value of added) builder.add("settings", [{ kind: "acl_add", path, value }]);
  for (const value of deleted) builder.add("settingsDel", [{ kind: "acl_del", path, value }]);
}

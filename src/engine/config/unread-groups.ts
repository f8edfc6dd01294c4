/** Warns about snippets that publish values for other templates under a group name that no template reads. */
import { nearestName } from "../../common/spelling.ts";
import type { Assembled } from "./assemble.ts";
import { type ConfigProblem, fieldPath } from "./problems.ts";
import { toTemplateSources } from "./sources.ts";

const READ = /(?<=\bincremental_\w+\(\s*["`])[^"`]+/g;

/** Checks the snippets of all objects except `skipped`. */
export function checkUnreadGroups(assembled: Assembled, skipped: ReadonlySet<string>): ConfigProblem[] {
  const snippets = assembled.spec.templateSnippets ?? {};
  const sources = toTemplateSources(assembled);
  const own = sources.filter(({ origin }) => !skipped.has(origin.object));
  const publishers = own.filter(({ name }) => snippets[name]?.incremental?.effects?.includes("publishValue"));
  if (publishers.length === 0) return [];
  const read = new Set([
    // The webhook reads this group.
    "takeovers",
    ...sources.flatMap(({ text }) => text.match(READ) ?? []),
    ...Object.values(snippets).flatMap(({ incremental }) => [
      ...(incremental?.consumes ?? []),
      ...(incremental?.optionalConsumes ?? []),
    ]),
  ]);
  return publishers.flatMap(({ name, origin: { object } }): ConfigProblem[] => {
    const group = snippets[name]!.incremental!.group || name;
    // A template may pass the group's name through a variable, so any quoted occurrence counts as a read.
    if (read.has(group) || own.some(({ text }) => text.includes(`"${group}"`))) return [];
    const suggestion = nearestName(group, read) ?? [...read].find((other) => name.startsWith(`${other}-`));
    const advice =
      suggestion === undefined ? "read it with incremental_values, or correct it" : `did you mean "${suggestion}"?`;
    const field = fieldPath("spec", "templateSnippets", name, "incremental", "group");
    return [{ kind: "ignored", object, field, message: `nothing reads the values of group "${group}"; ${advice}` }];
  });
}

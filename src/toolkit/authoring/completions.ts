/** Completes names in templates, and the names of new snippets. */
import { type Cursor, findSnippetKey, listSnippets, readWord } from "./cursor.ts";
import type { Entry } from "./entries.ts";
import { toFileSpan } from "./regions.ts";
import type { Completions } from "./types.ts";

/** The prefixes of the snippet names that the templates render by pattern. */
function listExtensionPoints({ templates }: Cursor): Entry[] {
  const prefixes = templates.renders.flatMap(({ pattern }) => /^[\w-]+(?=\*$)/.exec(pattern)?.[0] ?? []);
  return [...new Set(prefixes)].map((label) => ({ label, type: "text", detail: "extension point" }));
}

const toCompletions = (length: number, entries: readonly Entry[]): Completions => ({
  length,
  options: entries.map(({ label, type, detail, info }) => ({ label, type, detail, info })),
});

export function complete(cursor: Cursor): Completions {
  const { offset, region, site } = cursor;
  const key = findSnippetKey(cursor);
  if (key !== undefined) {
    return toCompletions(offset - key.from, [...listExtensionPoints(cursor), ...listSnippets(cursor)]);
  }
  const word = site && readWord(site, cursor);
  if (word === undefined) return toCompletions(0, []);
  const length = word.from < site!.at ? offset - toFileSpan(region!, word.from, word.to).from : 0;
  return toCompletions(length, word.entries);
}

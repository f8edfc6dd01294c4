/**
 * Keeps the comment `# Inherits: a, b` above each hook true. A hook is a snippet that is rendered with
 * `inherit_context`. The comment lists the callers' variables that it uses, itself or through the hooks that it renders.
 */
import { globMatcher } from "../../../src/engine/templating/index.ts";
import { findNameUses, type HookCall } from "./free-names.ts";
import type { LibraryFile } from "./sources.ts";

const PREFIX = "  # Inherits: ";

interface Snippet {
  readonly file: LibraryFile;
  /** Undefined for a template that is no snippet, such as that of haproxy.cfg. */
  readonly name: string | undefined;
  readonly free: ReadonlySet<string>;
  readonly calls: readonly HookCall[];
}

interface Call extends HookCall {
  readonly caller: Snippet;
  readonly hook: Snippet;
}

function listSnippets(file: LibraryFile): Snippet[] {
  const named = Object.entries(file.spec.templateSnippets ?? {}).map(([name, { template = "" }]) => ({
    name,
    text: template,
  }));
  const others = file.templates.filter(({ text }) => !named.some((snippet) => snippet.text === text));
  return [
    ...named.map(({ name, text }) => ({ file, name, ...findNameUses(text) })),
    ...others.map(({ text }) => ({ file, name: undefined, ...findNameUses(text) })),
  ];
}

function listCalls(snippets: readonly Snippet[]): Call[] {
  return snippets.flatMap((caller) =>
    caller.calls.flatMap((call) => {
      const matches = globMatcher(call.pattern);
      const hooks = snippets.filter(({ name }) => name !== undefined && matches?.(name));
      return hooks.map((hook) => ({ ...call, caller, hook }));
    }),
  );
}

/** The comment that each hook must have. */
function describeHooks(snippets: readonly Snippet[]): Map<Snippet, string> {
  const calls = listCalls(snippets);
  const callsBy = Map.groupBy(calls, ({ caller }) => caller);
  const callsOf = Map.groupBy(calls, ({ hook }) => hook);
  const listNeeded = (snippet: Snippet): string[] => [
    ...snippet.free,
    ...(callsBy.get(snippet) ?? []).flatMap(({ hook, declared }) =>
      listNeeded(hook).filter((name) => !declared.has(name)),
    ),
  ];
  // Any other free name is a global, a function or an import.
  const isPassed = (hook: Snippet, name: string): boolean =>
    (callsOf.get(hook) ?? []).some(({ caller, declared }) => declared.has(name) || isPassed(caller, name));

  const comments = new Map<Snippet, string>();
  for (const hook of callsOf.keys()) {
    const names = [...new Set(listNeeded(hook))].filter((name) => isPassed(hook, name));
    comments.set(hook, PREFIX + (names.toSorted().join(", ") || "nothing"));
  }
  return comments;
}

/** The files with a missing or outdated comment, each with its first wrong line and its corrected text. */
export function correctHookComments(files: readonly LibraryFile[]): { path: string; line: number; text: string }[] {
  const comments = [...describeHooks(files.flatMap(listSnippets))];
  return files.flatMap((file) => {
    const lines = file.text.split("\n");
    const corrected = lines.filter((line) => !line.startsWith(PREFIX));
    for (const [hook, comment] of comments) {
      if (hook.file !== file) continue;
      const start = corrected.indexOf("templateSnippets:");
      const key = corrected.findIndex((line, index) => index > start && line.startsWith(`  ${hook.name}:`));
      corrected.splice(key, 0, comment);
    }
    const difference = corrected.findIndex((line, index) => line !== lines[index]);
    return difference < 0 ? [] : { path: file.path, line: difference + 1, text: corrected.join("\n") };
  });
}

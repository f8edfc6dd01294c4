/** Builds a template that prints the output of a single snippet, for previewing it. */
import { declareGroups, publishes } from "./components.ts";
import type { RenderSpec } from "./spec.ts";

/**
 * Incremental snippets that the previewed one may depend on, because they publish values or modify objects, are
 * rendered too, and so are the snippets with the same `incremental.group`. Their text is discarded.
 */
export function previewTemplate(spec: RenderSpec, snippet: string): string {
  // Invalid declarations are reported when the result is compiled.
  const groups = [...declareGroups(spec.templateSnippets, undefined, () => undefined).values()];
  const needed = groups.filter(
    (members) =>
      !members[0]!.isFunction &&
      (publishes(members) || members.some(({ name, effects }) => name === snippet || effects.has("deriveResource"))),
  );
  const calls = [...new Set([...needed.flat().map(({ name }) => name), snippet])].map((name) =>
    name === snippet ? `{{ render ${JSON.stringify(name)} }}` : `{% _ = render ${JSON.stringify(name)} %}`,
  );
  return `{{ planRegistry.ProfileGroup() }}${calls.join("")}`;
}

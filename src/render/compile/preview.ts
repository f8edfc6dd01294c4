/** Builds a root template that previews one snippet. */
import { declareGroups, publishes } from "./components.ts";
import type { RenderSpec } from "./spec.ts";

/** The snippet's own group and the groups that it may read are rendered too, with their text discarded. */
export function previewTemplate(spec: RenderSpec, snippet: string): string {
  // Invalid declarations are reported when the result is compiled.
  const groups = [...declareGroups(spec.templateSnippets, undefined, () => undefined).values()];
  const needed = groups.filter(
    (members) =>
      publishes(members) || members.some(({ name, effects }) => name === snippet || effects.has("deriveResource")),
  );
  const calls = [...new Set([...needed.flat().map(({ name }) => name), snippet])].map((name) =>
    name === snippet ? `{{ render ${JSON.stringify(name)} }}` : `{% _ = render ${JSON.stringify(name)} %}`,
  );
  return `{{ planRegistry.ProfileGroup() }}${calls.join("")}`;
}

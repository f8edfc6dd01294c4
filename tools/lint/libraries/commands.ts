/** Compiles the templates that commands merge into the bundled libraries, because they use internal names of those. */
import {
  type HAProxyTemplateConfigSpec,
  mergeAll,
  readCatalog,
  withBundledLibraries,
} from "../../../src/engine/config/index.ts";
import { findRemoval } from "../../../src/engine/config/removed-snippets.ts";
import { loadRules, loadSpec } from "../../../src/toolkit/migration/check/input.ts";
import { Libraries } from "../../release/contracts/libraries.ts";

/** Also reports a hook whose pattern is gone: it compiles, but never runs. */
export function checkCommand(name: string, spec: HAProxyTemplateConfigSpec, bundled: readonly string[]): string[] {
  const { config, libraries } = withBundledLibraries(bundled);
  const layers = [...libraries.map(({ object }) => object["spec"] as object), config.spec, spec];
  const merged = new Libraries([{ name, spec: mergeAll(layers) }]);
  const { errors, exports } = merged.compiled;
  const unused = Object.keys(spec.templateSnippets ?? {}).flatMap((snippet) => {
    const removal = findRemoval(merged.removals, snippet);
    if (removal !== undefined) return `${snippet}: ${removal.name} is gone; use ${removal.successor}`;
    const isUsed = merged.callsOf(snippet).length > 0 || exports.has(snippet);
    return isUsed ? [] : `${snippet}: nothing renders or imports it; rename or delete it`;
  });
  return [...errors, ...unused].map((problem) => `charts/haptic/files, for ${name}: ${problem}`);
}

/** `migrate-check` replaces a snippet that optional libraries import, so it is also checked with all of them. */
export function checkCommands(): string[] {
  const { spec } = loadRules();
  const all = readCatalog().map(({ name }) => name);
  return [
    ...new Set([
      ...checkCommand("migrate-check", spec, ["nginx-ingress"]),
      ...checkCommand("migrate-check", mergeAll([spec, loadSpec("migrate-traefik.yaml")]), all),
      ...checkCommand("convert", loadSpec("migrate-convert.yaml"), ["default"]),
    ]),
  ];
}

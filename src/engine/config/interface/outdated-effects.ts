/** What follows from outdated copies: closed routes, and the inputs that let bundled tests allow for them. */
import { deepMerge, type JsonMap } from "../merge.ts";
import { readRouteCatalog } from "../route-catalog.ts";
import type { HAProxyTemplateConfigSpec } from "../types.ts";
import type { OutdatedCopy } from "./outdated-copies.ts";

/** Renders of the bundled snippets in place of the copies. An assertion that tells them apart needs a lacking setting. */
export interface CopyComparison {
  readonly originals: NonNullable<HAProxyTemplateConfigSpec["templateSnippets"]>;
  /** The `extraContext` with which all settings take effect. */
  readonly complete: JsonMap;
  /** The `extraContext` with which the lacking settings close their routes or are ignored. */
  readonly lacking: JsonMap;
}

/**
 * The libraries close the routes that have a setting in `extraContext.unenforcedSettings`, and name its snippet. For a
 * setting with `restricts: false`, they only warn.
 */
export function withClosedRoutes(
  spec: HAProxyTemplateConfigSpec,
  copies: readonly OutdatedCopy[],
): HAProxyTemplateConfigSpec {
  const entries = copies.flatMap(({ name, closes, warns }) => [...closes, ...warns].map((setting) => [setting, name]));
  if (entries.length === 0) return spec;
  const extraContext = { unenforcedSettings: Object.fromEntries(entries) as JsonMap };
  const forTests = spec.templatingSettings?.testExtraContext !== undefined && { testExtraContext: extraContext };
  return deepMerge(spec as JsonMap, { templatingSettings: { extraContext, ...forTests } }) as JsonMap;
}

export function prepareComparison(
  bundled: HAProxyTemplateConfigSpec,
  copies: readonly OutdatedCopy[],
): CopyComparison | undefined {
  const older = copies.filter(({ closes, ignores }) => closes.length + ignores.length > 0);
  if (older.length === 0) return undefined;
  const ignored = new Set(older.flatMap(({ ignores }) => ignores));
  const { dialects } = readRouteCatalog(bundled.templatingSettings?.extraContext as JsonMap);
  const ignore = dialects.flatMap(({ annotations, detect }) =>
    annotations
      .filter(({ setting }) => ignored.has(setting))
      .flatMap(({ name }) => detect.annotationPrefixes.map((prefix) => prefix + name)),
  );
  return {
    originals: Object.fromEntries(older.map(({ name }) => [name, bundled.templateSnippets![name]!])),
    complete: { unenforcedSettings: null },
    lacking: { annotations: { ignore } },
  };
}

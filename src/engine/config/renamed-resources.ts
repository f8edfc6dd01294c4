/** Other names for watched resources, which libraries declare in `extraContext.renamedResources`. */
import type { HAProxyTemplateConfigSpec, TemplateSnippet, ValidationTest } from "./types.ts";

export interface RenamedResource {
  readonly to: string;
  /**
   * The lookup keys of the template methods `Fetch` and `GetSingle` when they are called through the alternative name.
   * Such a lookup reads all objects of the resource.
   */
  readonly indexBy?: readonly string[];
}

/**
 * Returns the alternative names that apply. One that the configuration uses as a `watchedResources` key is left out.
 */
export function findRenamedResources(spec: {
  readonly watchedResources?: object;
  readonly templatingSettings?: { readonly extraContext?: Readonly<Record<string, unknown>> };
}): ReadonlyMap<string, RenamedResource> {
  const declared = (spec.templatingSettings?.extraContext?.["renamedResources"] ?? {}) as Record<
    string,
    RenamedResource | null
  >;
  const isWatched = (alias: string): boolean => Object.hasOwn(spec.watchedResources ?? {}, alias);
  return new Map(
    Object.entries(declared).flatMap(([name, entry]) =>
      entry !== null && isWatched(entry.to) && !isWatched(name) ? [[name, entry] as const] : [],
    ),
  );
}

/**
 * Translates the names in `requires`, `incremental.source` and `fixtures`. Templates resolve theirs when they are
 * compiled.
 */
export function applyRenamedResources(spec: HAProxyTemplateConfigSpec): HAProxyTemplateConfigSpec {
  const renamed = findRenamedResources(spec);
  if (renamed.size === 0) return spec;
  const translate = (alias: string): string => renamed.get(alias)?.to ?? alias;
  const withRequires = <T extends TemplateSnippet | ValidationTest>(entry: T): T =>
    entry.requires === undefined ? entry : { ...entry, requires: entry.requires.map(translate) };
  const withSource = ({ incremental, ...snippet }: TemplateSnippet): TemplateSnippet => ({
    ...snippet,
    ...(incremental && {
      incremental: {
        ...incremental,
        ...(incremental.source !== undefined && { source: translate(incremental.source) }),
      },
    }),
  });
  const withFixtures = (test: ValidationTest): ValidationTest => {
    if (test.fixtures === undefined) return test;
    const groups = Map.groupBy(Object.entries(test.fixtures), ([alias]) => translate(alias));
    const fixtures = [...groups].map(([alias, lists]) => [alias, lists.flatMap(([, list]) => list)] as const);
    return { ...test, fixtures: Object.fromEntries(fixtures) };
  };
  const convertAll = <T extends TemplateSnippet | ValidationTest>(
    entries: Readonly<Record<string, T>>,
    convert: (entry: T) => T,
  ): Record<string, T> =>
    Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, convert(withRequires(entry))]));
  const { templateSnippets, validationTests } = spec;
  return {
    ...spec,
    ...(templateSnippets && { templateSnippets: convertAll(templateSnippets, withSource) }),
    ...(validationTests && { validationTests: convertAll(validationTests, withFixtures) }),
  };
}

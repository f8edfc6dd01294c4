/**
 * Resolves `apiVersions` and `optional`, and strips snippets and tests whose `requires` or `requiresFields` are not
 * met. An alias is a key of `spec.watchedResources`.
 */
import type { Assembled } from "./assemble.ts";
import type { HAProxyTemplateConfigSpec, ValidationTest, WatchedResource } from "./types.ts";

/** The resources that a cluster, or a set of schema files, provides. */
export interface ApiCatalog {
  serves(apiVersion: string, resource: string): boolean;
  /** Whether the resource's schema has this field; undefined when there is no schema. */
  hasField(apiVersion: string, resource: string, path: readonly string[]): boolean | undefined;
}

/** Served at `/debug/vars/effectiveConfigResolution`. */
export interface Resolution {
  /** Alias → the API version that is watched. */
  readonly resolvedVersions: Readonly<Record<string, string>>;
  /** Optional aliases that were dropped. */
  readonly unavailable: readonly string[];
  /** Optional aliases without a served version that stay, without objects, because of `neededBy`. */
  readonly empty: readonly string[];
  /**
   * Required aliases without a served version. They keep their first candidate; the caller decides whether that is an
   * error.
   */
  readonly missing: readonly string[];
  /** Name → the requirement that is not met. */
  readonly strippedSnippets: Readonly<Record<string, string>>;
  readonly strippedTests: Readonly<Record<string, string>>;
}

export interface ResolvedConfig {
  /** The effective configuration: each watched resource has one `apiVersion`. */
  readonly assembled: Assembled;
  readonly resolution: Resolution;
}

const SERVES_EVERYTHING: ApiCatalog = { serves: () => true, hasField: () => undefined };

/** The API versions that an entry accepts, in order of preference. */
export function candidateVersions({ apiVersion, apiVersions = [] }: WatchedResource): readonly string[] {
  return apiVersion === undefined ? apiVersions : [apiVersion];
}

/** Without a catalog, each entry resolves to its first candidate and nothing is stripped. */
export function resolveConfig(assembled: Assembled, catalog: ApiCatalog = SERVES_EVERYTHING): ResolvedConfig {
  const { spec } = assembled;
  const watched = new Map<string, WatchedResource & { readonly apiVersion: string }>();
  const unavailable: string[] = [];
  const empty: string[] = [];
  const missing: string[] = [];
  const findServed = (entry: WatchedResource | undefined): string | undefined =>
    entry && candidateVersions(entry).find((version) => catalog.serves(version, entry.resources));
  for (const [alias, entry] of Object.entries(spec.watchedResources ?? {})) {
    const candidates = candidateVersions(entry);
    const served = findServed(entry);
    const isNeeded = entry.neededBy !== undefined && findServed(spec.watchedResources?.[entry.neededBy]) !== undefined;
    if (served === undefined && entry.optional === true && !isNeeded) {
      unavailable.push(alias);
      continue;
    }
    if (served === undefined) (entry.optional === true ? empty : missing).push(alias);
    const { apiVersions: _, ...rest } = entry;
    watched.set(alias, { ...rest, apiVersion: served ?? candidates[0] ?? "" });
  }

  const lacksField = (field: string): boolean => {
    const [alias = "", ...path] = field.split(".");
    const entry = watched.get(alias);
    if (entry === undefined) return unavailable.includes(alias);
    return empty.includes(alias) || catalog.hasField(entry.apiVersion, entry.resources, path) === false;
  };
  const findUnmet = ({ requires, requiresFields }: Requirements): string | undefined => {
    const alias = requires?.find((name) => unavailable.includes(name));
    if (alias !== undefined) return `requires ${alias}, which is not available`;
    const field = requiresFields?.find(lacksField);
    return field === undefined ? undefined : `requires the field ${field}, which is not in the schema`;
  };
  const snippets = partition(spec.templateSnippets, findUnmet);
  const tests = partition(spec.validationTests, findUnmet);

  const effective: HAProxyTemplateConfigSpec = {
    ...spec,
    watchedResources: Object.fromEntries(watched),
    ...(spec.templateSnippets !== undefined && { templateSnippets: Object.fromEntries(snippets.kept) }),
    ...(spec.validationTests !== undefined && {
      validationTests: Object.fromEntries(tests.kept.map(([name, test]) => [name, withoutFixtures(test, unavailable)])),
    }),
  };
  return {
    assembled: { ...assembled, spec: effective, strippedSnippets: Object.fromEntries(snippets.stripped) },
    resolution: {
      resolvedVersions: Object.fromEntries([...watched].map(([alias, { apiVersion }]) => [alias, apiVersion])),
      unavailable,
      empty,
      missing,
      strippedSnippets: Object.fromEntries(snippets.reasons),
      strippedTests: Object.fromEntries(tests.reasons),
    },
  };
}

type Requirements = Pick<ValidationTest, "requires" | "requiresFields">;

interface Partition<T> {
  readonly kept: [string, T][];
  readonly stripped: [string, T][];
  readonly reasons: [string, string][];
}

function partition<T extends Requirements>(
  entries: Readonly<Record<string, T>> | undefined,
  findUnmet: (entry: Requirements) => string | undefined,
): Partition<T> {
  const result: Partition<T> = { kept: [], stripped: [], reasons: [] };
  for (const [name, entry] of Object.entries(entries ?? {})) {
    const reason = findUnmet(entry);
    result[reason === undefined ? "kept" : "stripped"].push([name, entry]);
    if (reason !== undefined) result.reasons.push([name, reason]);
  }
  return result;
}

/**
 * Removes a test's fixtures for unavailable resources. The `_global` entry can have some, because all libraries share
 * it.
 */
function withoutFixtures(test: ValidationTest, aliases: readonly string[]): ValidationTest {
  if (test.fixtures === undefined) return test;
  const fixtures = Object.entries(test.fixtures).filter(([alias]) => !aliases.includes(alias));
  return { ...test, fixtures: Object.fromEntries(fixtures) };
}

/** Merges a configuration with the libraries it refers to: the effective specification that a controller runs. */
import { findOutdatedCopies, type OutdatedCopy } from "./interface/outdated-copies.ts";
import { type CopyComparison, prepareComparison, withClosedRoutes } from "./interface/outdated-effects.ts";
import { deepMerge, isMap, type Json, type JsonMap } from "./merge.ts";
import { GLOBAL_TEST, ISOLATED_TESTS_ANNOTATION } from "./names.ts";
import { type OwnSettings, separateOwnAnnotations } from "./own-annotations/separate.ts";
import { type ConfigProblem, fieldPath, objectName } from "./problems.ts";
import { applyRenamedResources } from "./renamed-resources.ts";
import { applyRenamedSettings } from "./renamed-settings.ts";
import { findSettingRule } from "./setting-rules.ts";
import { distributeRequires } from "./shared-requires.ts";
import type { HAProxyTemplateConfig, HAProxyTemplateConfigSpec, HAProxyTemplateLibrary } from "./types.ts";

/** Spec fields that hold named templates. An entry of a later object overrides an earlier one of the same name. */
const TEMPLATE_FIELDS = ["templateSnippets", "maps", "files", "sslCertificates", "k8sResources"] as const;
const LIBRARY_FIELDS = [...TEMPLATE_FIELDS, "haproxyConfig", "templatingSettings", "validationTests"] as const;

export type TemplateField = (typeof TEMPLATE_FIELDS)[number];

/** A template of an earlier object that a later one replaced. */
export interface Override {
  readonly field: TemplateField;
  readonly name: string;
  /** The object whose template is used. */
  readonly by: string;
  /** The object whose template was replaced. */
  readonly overrode: string;
}

export interface Origin {
  /** The object that defines the template. */
  readonly object: string;
  readonly overrode?: string;
}

/** The tests of libraries with the isolated-tests annotation. They run with the libraries' default settings. */
export interface IsolatedTests {
  readonly names: readonly string[];
  /** The libraries' values of the settings that those libraries define. These tests see them instead of the user's. */
  readonly defaults: JsonMap;
  /** Present if a copy of a snippet lacks a newer setting, which these tests may use. */
  readonly comparison?: CopyComparison | undefined;
}

export interface Assembled {
  readonly state: "assembled";
  /** The name of the configuration, as `objectName` prints it. */
  readonly object: string;
  /** The merged spec. Fields other than `LIBRARY_FIELDS` come from the configuration alone. */
  readonly spec: HAProxyTemplateConfigSpec;
  /** By field path of a template or test, e.g. `spec.maps["host.map"].template`. */
  readonly origins: ReadonlyMap<string, Origin>;
  readonly overrides: readonly Override[];
  /** Contradictions between the objects. */
  readonly problems: readonly ConfigProblem[];
  /** The names and revisions of the libraries and the configuration. Equal lists mean equal input. */
  readonly members: readonly string[];
  readonly isolatedTests: IsolatedTests;
  /** The names of the bundled libraries among the members. */
  readonly bundled?: readonly string[];
  readonly outdatedCopies?: readonly OutdatedCopy[];
  readonly ownSettings?: OwnSettings;
  /** Set by `resolveConfig`: snippets that were removed from `spec` because an optional resource is unavailable. */
  readonly strippedSnippets?: NonNullable<HAProxyTemplateConfigSpec["templateSnippets"]>;
}

/** A library is missing or has another revision. The last good configuration stays active. */
export interface Held {
  readonly state: "hold";
  readonly reason: "libraryMissing" | "revisionMismatch";
  /** Names the library, the expected revision and the actual one. */
  readonly message: string;
}

/**
 * Merges the libraries in the order of `libraryRefs`, and the configuration's own content last. `libraries` may hold
 * more than those referred to; only objects of the configuration's namespace count.
 */
export function assemble(
  config: HAProxyTemplateConfig,
  libraries: readonly HAProxyTemplateLibrary[] = [],
): Assembled | Held {
  const namespace = config.metadata.namespace;
  const byName = new Map(
    libraries.filter((each) => each.metadata.namespace === namespace).map((each) => [each.metadata.name, each]),
  );
  const members: Member[] = [];
  for (const reference of config.spec.libraryRefs ?? []) {
    const library = byName.get(reference.name);
    const wanted = `libraryRefs requires HAProxyTemplateLibrary ${reference.name} at revision ${JSON.stringify(reference.revision)}`;
    if (library === undefined) {
      return { state: "hold", reason: "libraryMissing", message: `${wanted}, but it does not exist` };
    }
    if (library.spec.revision !== reference.revision) {
      const found = `${wanted}, but its revision is ${JSON.stringify(library.spec.revision)}`;
      return { state: "hold", reason: "revisionMismatch", message: found };
    }
    members.push({
      object: objectName(library),
      spec: applyRenamedSettings(pick(library.spec), mergeSettings(members)),
      revision: library.spec.revision,
      isolated: hasIsolatedTests(library),
    });
  }
  const { libraryRefs: _, ...own } = stripScratch(config.spec as unknown as JsonMap);
  const spec = applyRenamedSettings(own, mergeSettings(members));
  members.push({ object: objectName(config), spec, revision: String(config.metadata.generation ?? 0) });
  return withOutdatedCopies(mergeMembers(members), members);
}

function withOutdatedCopies(assembled: Assembled, members: readonly Member[]): Assembled {
  const isBundled = (object: string): boolean => assembled.bundled!.includes(object);
  const replaced = assembled.overrides
    .filter(({ field, by, overrode }) => field === "templateSnippets" && isBundled(overrode) && !isBundled(by))
    .map(({ name }) => name);
  if (replaced.length === 0) return assembled;
  const specs = members.filter(({ isolated }) => isolated).map(({ spec }) => spec);
  const bundled = specs.reduce((merged, spec) => deepMerge(merged, spec) as JsonMap);
  const outdatedCopies = findOutdatedCopies(assembled.spec, bundled, replaced);
  return {
    ...assembled,
    spec: withClosedRoutes(assembled.spec, outdatedCopies),
    isolatedTests: { ...assembled.isolatedTests, comparison: prepareComparison(bundled, outdatedCopies) },
    outdatedCopies,
  };
}

interface Member {
  readonly object: string;
  readonly spec: JsonMap;
  readonly revision: string;
  readonly isolated?: boolean;
}

export function hasIsolatedTests({ metadata }: HAProxyTemplateLibrary): boolean {
  return metadata.annotations?.[ISOLATED_TESTS_ANNOTATION] === "true";
}

const settingsOf = (spec: JsonMap): JsonMap => (spec["templatingSettings"] ?? {}) as JsonMap;

function mergeSettings(members: readonly Member[]): JsonMap {
  return members.reduce<JsonMap>(
    (merged, { spec }) => deepMerge(merged, settingsOf(spec)["extraContext"]) as JsonMap,
    {},
  );
}

function findIsolatedTests(members: readonly Member[]): IsolatedTests {
  const libraries = members.slice(0, -1);
  const isolated = libraries.filter((library) => library.isolated === true);
  const names = isolated.flatMap(({ spec }) => entries(spec["validationTests"]).map(([name]) => name));
  const defined = mergeSettings(isolated);
  const all = mergeSettings(members);
  const withAdditions = ([key, value]: [string, Json]): [string, Json] =>
    findSettingRule(defined, [key]).keptInTests === true && isMap(value)
      ? [key, { ...Object.fromEntries(entries(all[key])), ...value }]
      : [key, value];
  const defaults = entries(mergeSettings(libraries)).filter(([key]) => Object.hasOwn(defined, key));
  return {
    names: names.filter((name) => name !== GLOBAL_TEST),
    defaults: Object.fromEntries(defaults.map(withAdditions)),
  };
}

/** Keeps the spec fields that a library may contribute: templates, their settings and tests. */
function pick(spec: object): JsonMap {
  const fields = new Set<string>(LIBRARY_FIELDS);
  return Object.fromEntries(Object.entries(distributeRequires(spec as JsonMap)).filter(([key]) => fields.has(key)));
}

/** Top-level keys that begin with an underscore are the author's scratch values (YAML anchors). */
function stripScratch(spec: JsonMap): JsonMap {
  return Object.fromEntries(Object.entries(spec).filter(([key]) => !key.startsWith("_")));
}

function mergeMembers(members: readonly Member[]): Assembled {
  const origins = new Map<string, Origin>();
  const overrides: Override[] = [];
  const problems: ConfigProblem[] = [];
  const tests = new Map<string, { object: string; test: Json }>();
  let spec: Json = {};
  let mainFrom: string | undefined;

  for (const member of members) {
    for (const field of TEMPLATE_FIELDS) {
      for (const [name, entry] of entries(member.spec[field])) {
        if (!isMap(entry) || entry["template"] === undefined) continue;
        const path = fieldPath("spec", field, name, "template");
        const before = origins.get(path);
        if (before === undefined) {
          origins.set(path, { object: member.object });
        } else {
          origins.set(path, { object: member.object, overrode: before.object });
          overrides.push({ field, name, by: member.object, overrode: before.object });
        }
      }
    }
    if (member.spec["haproxyConfig"] !== undefined) {
      if (mainFrom !== undefined) {
        problems.push({
          kind: "conflict",
          object: member.object,
          field: "spec.haproxyConfig",
          message: `${mainFrom} also defines haproxyConfig; only one object may define it`,
          hint: "keep it in one of the two objects",
        });
      }
      mainFrom = member.object;
      origins.set("spec.haproxyConfig.template", { object: member.object });
    }
    for (const [name, test] of entries(member.spec["validationTests"])) {
      const before = tests.get(name);
      if (before === undefined) {
        tests.set(name, { object: member.object, test });
      } else if (name === GLOBAL_TEST) {
        tests.set(name, { object: member.object, test: accumulate(before.test, test) ?? null });
      } else {
        problems.push({
          kind: "conflict",
          object: member.object,
          field: fieldPath("spec", "validationTests", name),
          message: `${before.object} also defines a validation test with this name`,
          hint: "rename one of the two tests",
        });
      }
    }
    spec = deepMerge(spec, member.spec) ?? {};
  }

  for (const [name, { object }] of tests) origins.set(fieldPath("spec", "validationTests", name), { object });
  const { validationTests: _, ...rest } = withTestDefaults(spec as JsonMap, members.slice(0, -1));
  const named = Object.fromEntries([...tests].map(([name, { test }]) => [name, test]));
  const { bundled = [], own = [] } = Object.groupBy(members, ({ isolated }) => (isolated ? "bundled" : "own"));
  const merged = tests.size === 0 ? rest : { ...rest, validationTests: named };
  const {
    spec: effective,
    ownSettings,
    warnings,
  } = separateOwnAnnotations(merged, { bundled, own }, mergeSettings(bundled));
  return {
    state: "assembled",
    object: members.at(-1)!.object,
    spec: applyRenamedResources(effective),
    origins,
    overrides,
    problems: [...problems, ...warnings],
    members: members.map((member) => `${member.object}@${member.revision}`),
    isolatedTests: findIsolatedTests(members),
    bundled: bundled.map(({ object }) => object),
    ...(ownSettings && { ownSettings }),
  };
}

/** `testExtraContext` replaces only the configuration's own `extraContext`. The libraries' defaults stay underneath. */
function withTestDefaults(spec: JsonMap, libraries: readonly Member[]): JsonMap {
  const settings = settingsOf(spec);
  if (settings["testExtraContext"] === undefined) return spec;
  const testExtraContext = deepMerge(mergeSettings(libraries), settings["testExtraContext"])!;
  return { ...spec, templatingSettings: { ...settings, testExtraContext } };
}

/**
 * Merges the `_global` test entry, which all tests inherit from. Lists are joined, maps are merged key by key, and a
 * later scalar wins.
 */
function accumulate(earlier: Json | undefined, later: Json): Json {
  if (earlier === undefined) return later;
  if (Array.isArray(earlier) && Array.isArray(later)) return [...(earlier as Json[]), ...(later as Json[])];
  if (!isMap(earlier) || !isMap(later)) return later;
  const merged = new Map<string, Json>(Object.entries(earlier));
  for (const [key, value] of Object.entries(later)) merged.set(key, accumulate(merged.get(key), value));
  return Object.fromEntries(merged);
}

function entries(value: Json | undefined): [string, Json][] {
  return isMap(value) ? Object.entries(value) : [];
}

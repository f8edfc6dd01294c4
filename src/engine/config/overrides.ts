/**
 * Warns about the user's settings and snippets that were probably meant for a library, but have no effect because the
 * library expects another name or value.
 */
import { nearestName } from "../../common/spelling.ts";
import { sameJson } from "../stores/index.ts";
import { hasIsolatedTests } from "./assemble.ts";
import { deepMerge, type JsonMap } from "./merge.ts";
import { type ConfigProblem, fieldPath, objectName } from "./problems.ts";
import { findRemoval, readRemovals } from "./removed-snippets.ts";
import { readRenamedSettings, settingAt } from "./renamed-settings.ts";
import { checkSettings, type Finding } from "./setting-checks.ts";
import type { HAProxyTemplateConfig, HAProxyTemplateLibrary } from "./types.ts";

/** One of the objects that are merged into a configuration. */
type Member = HAProxyTemplateConfig | HAProxyTemplateLibrary;
/** Without a kind, a finding is a warning. */
type KindedFinding = Finding & Partial<Pick<ConfigProblem, "kind">>;

const settingsOf = ({ spec }: Member): JsonMap => (spec.templatingSettings?.extraContext ?? {}) as JsonMap;
const mergeSettings = (members: readonly Member[]): JsonMap =>
  members.map(settingsOf).reduce((merged, next) => deepMerge(merged, next) as JsonMap, {});

function templateText({ spec }: Member): string {
  const groups = [spec.templateSnippets, spec.maps, spec.files, spec.sslCertificates, spec.k8sResources];
  const entries = groups.flatMap((group) => Object.values<{ readonly template?: string }>(group ?? {}));
  return [spec.haproxyConfig, ...entries].map((entry) => entry?.template).join("\n");
}

/**
 * Warns about a setting that is given under both its former and its current name, and about one that has no effect
 * unless the user's own templates read it.
 */
function checkRenamedSettings(
  own: JsonMap,
  defaults: JsonMap,
  bundledDefaults: JsonMap,
  ownText: string,
): KindedFinding[] {
  // Finds the first key in `extraContext.key`, `extraContext["key"]` and `extraContext | dig("key")`.
  const keysReadByOwnTemplates = new Set(ownText.match(/(?<=extraContext\W{1,4}(?:dig\W{1,2})?)\w+/g));
  return readRenamedSettings(defaults).flatMap(([path, entry]): KindedFinding | [] => {
    const { to, alias, hint, protects, accepts = [] } = entry;
    const value = settingAt(own, path) ?? undefined;
    const keys = path.split(".");
    if (value === undefined || alias === true) return [];
    const field = fieldPath("spec", "templatingSettings", "extraContext", ...keys);
    if (to !== undefined) {
      return settingAt(own, to) === undefined ? [] : { field, message: `${to} is also set and takes precedence` };
    }
    // An enabled library has a default for this setting, so it does implement it.
    if (settingAt(bundledDefaults, path) !== undefined) return [];
    if (keysReadByOwnTemplates.has(keys[0]!) || accepts.some((accepted) => sameJson(accepted, value))) return [];
    if (protects === true) return { kind: "structure", field, message: `this setting is not supported; ${hint}` };
    return { field, message: `this setting has no effect; ${hint}` };
  });
}

/**
 * Warns about snippets that no template uses. Searches all template text for name patterns, because a pattern can also
 * reach `render_glob` or `glob_match` through a variable.
 */
function checkUnusedSnippets(names: readonly string[], text: string): Finding[] {
  // The text before the first wildcard of each quoted pattern: "backends-*" gives "backends-".
  const prefixes = [...new Set(text.match(/(?<=["`])\w[\w./-]*(?=[*?[])/g))];
  const isUsed = (name: string): boolean =>
    prefixes.some((prefix) => name.startsWith(prefix)) || text.includes(`"${name}"`) || text.includes(`\`${name}\``);
  const unused = names.filter((name) => !isUsed(name));
  return unused.map((name) => {
    // Cut at the first digit or after the last hyphen: "backend-500-mine" gives "backend-".
    const suggestion = nearestName(name.replace(/\d.*|[^-]*$/, ""), prefixes);
    const advice = suggestion === undefined ? "" : `; should its name start with "${suggestion}"?`;
    return {
      field: fieldPath("spec", "templateSnippets", name),
      message: `no template refers to this snippet${advice}`,
    };
  });
}

export function checkOverrides(
  config: HAProxyTemplateConfig,
  available: readonly HAProxyTemplateLibrary[],
): ConfigProblem[] {
  const inNamespace = available.filter(({ metadata }) => metadata.namespace === config.metadata.namespace);
  const findLibrary = (name: string) => inNamespace.findLast(({ metadata }) => metadata.name === name);
  const libraries = (config.spec.libraryRefs ?? []).flatMap(({ name }) => findLibrary(name) ?? []);
  if (libraries.length === 0) return [];
  const defaults = mergeSettings(libraries);
  // Only the bundled libraries have isolated tests.
  const bundledDefaults = mergeSettings(libraries.filter(hasIsolatedTests));
  const own = [config, ...libraries.filter((library) => !hasIsolatedTests(library))];
  const ownText = own.map(templateText).join("\n");
  const removals = readRemovals(defaults);
  const checkEach = (members: readonly Member[], check: (member: Member) => KindedFinding[]): ConfigProblem[] =>
    members.flatMap((member) =>
      check(member).map((finding) => ({ kind: "ignored" as const, object: objectName(member), ...finding })),
    );

  const renamed = checkEach(own, (each) => checkRenamedSettings(settingsOf(each), defaults, bundledDefaults, ownText));
  const settings = checkEach(own, (each) => {
    // A user's library may define new settings, so check its settings only against the bundled libraries' defaults.
    const context = { defaults: each === config ? defaults : bundledDefaults, bundledDefaults, ownText };
    return checkSettings(settingsOf(each), context);
  });
  const snippets = Object.keys(config.spec.templateSnippets ?? {}).filter((name) => !findRemoval(removals, name));
  const allText = [config, ...libraries].map(templateText).join("\n");
  const unused = checkEach([config], () => checkUnusedSnippets(snippets, allText));
  return [...renamed, ...settings, ...unused];
}

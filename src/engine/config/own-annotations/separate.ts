/**
 * Keeps a user's annotation apart from a bundled setting that has its name, so that only the user's hook acts on it.
 * See docs/reference/annotation-rules.md, "Names of bundled settings".
 */
import { deepMerge, isMap, type Json, type JsonMap } from "../merge.ts";
import { type ConfigProblem, fieldPath } from "../problems.ts";
import { type Annotation, readRouteCatalog } from "../route-catalog.ts";
import {
  findInheritedAccesses,
  findUnquotedAccesses,
  listAssignedSettings,
  listOtherKeys,
  toOwnSetting,
} from "./accesses.ts";
import { IMPLICIT_SETTINGS } from "./implicit-settings.ts";

/** The settings that `snippets` use under the names of `toOwnSetting`. */
export interface OwnSettings {
  readonly names: readonly string[];
  readonly snippets: readonly string[];
}

interface Member {
  readonly object: string;
  readonly spec: JsonMap;
}

/** An annotation that the user has declared, with the path to it from the spec. */
interface OwnEntry {
  readonly path: readonly string[];
  readonly name: string;
  readonly entry: Partial<Annotation> & { readonly needs?: string; readonly enabledBy?: readonly string[] };
}

const valueAt = (root: Json | undefined, ...path: readonly string[]): Json | undefined =>
  path.reduce<Json | undefined>(
    (value, key) => (isMap(value) && Object.hasOwn(value, key) ? value[key] : undefined),
    root,
  );
const entriesOf = (value: Json | undefined): [string, Json][] => (isMap(value) ? Object.entries(value) : []);

function listOwnEntries(spec: JsonMap, bundledContext: JsonMap): OwnEntry[] {
  const contexts = [
    ["templatingSettings", "extraContext"],
    ["templatingSettings", "testExtraContext"],
    ...entriesOf(spec["validationTests"]).map(([test]) => ["validationTests", test, "extraContext"]),
  ];
  return contexts.flatMap((context) =>
    entriesOf(valueAt(spec, ...context, "annotationDialects")).flatMap(([dialect, declared]) =>
      entriesOf(valueAt(declared, "annotations")).flatMap(([name, entry]) => {
        const path = ["annotationDialects", dialect, "annotations", name];
        if (valueAt(bundledContext, ...path) !== undefined) return [];
        return { path: [...context, ...path], name, entry: isMap(entry) ? entry : {} };
      }),
    ),
  );
}

/** Whether each bundled setting belongs to a guard. */
function readBundledSettings(bundledContext: JsonMap): Map<string, boolean> {
  const { features, dialects } = readRouteCatalog(bundledContext);
  const annotations = dialects.flatMap((each) => each.annotations).filter(({ status }) => status !== "unsupported");
  return new Map([
    ...annotations.map(({ setting, guard, security }) => [setting, guard === true || security === true] as const),
    ...features.flatMap(({ isGuard, settings }) =>
      settings.map(({ name, security }) => [name, isGuard || security === true] as const),
    ),
  ]);
}

function renameEntry({ path, name, entry }: OwnEntry, names: readonly string[]): Json {
  const rename = (setting: string): string => (names.includes(setting) ? toOwnSetting(setting) : setting);
  const renamed = {
    ...(entry.setting === undefined && names.includes(name) && { setting: rename(name) }),
    ...(typeof entry.needs === "string" && { needs: rename(entry.needs) }),
    ...(Array.isArray(entry.enabledBy) && { enabledBy: entry.enabledBy.map(rename) }),
  };
  return path.reduceRight<Json>((inner, key) => ({ [key]: inner }), renamed);
}

/** `spec` is the merge of the `bundled` and the `own` members, and `bundledContext` that of the former's settings. */
export function separateOwnAnnotations(
  spec: JsonMap,
  { bundled, own }: Readonly<Record<"bundled" | "own", readonly Member[]>>,
  bundledContext: JsonMap,
): { spec: JsonMap; ownSettings?: OwnSettings; warnings: ConfigProblem[] } {
  const entries = listOwnEntries(spec, bundledContext);
  if (entries.length === 0) return { spec, warnings: [] };
  const guards = readBundledSettings(bundledContext);
  const colliding = entries.filter(
    ({ name, entry }) => guards.has(name) && entry.setting === undefined && entry.status !== "unsupported",
  );

  // A replacement of a bundled snippet reads the bundled settings.
  const snippets = Object.keys(spec["templateSnippets"] ?? {}).filter((name) =>
    bundled.every((member) => valueAt(member.spec, "templateSnippets", name) === undefined),
  );
  const texts = snippets.map((name) => valueAt(spec, "templateSnippets", name, "template"));
  const code = texts.filter((text) => typeof text === "string");
  const read = new Set(code.flatMap(findInheritedAccesses).map(({ setting }) => setting));
  const readUnquoted = new Set(code.flatMap(findUnquotedAccesses).map(({ setting }) => setting));
  const assigned = new Set(code.flatMap(listAssignedSettings));
  const otherKeys = new Set(code.flatMap(listOtherKeys));

  // An entry without a type relies on the bundled one, and a hook that assigns the setting feeds the bundled code.
  const isImplementedByHook = ({ name, entry }: OwnEntry): boolean =>
    (entry.type ?? entry.values) !== undefined && readUnquoted.has(name) && !assigned.has(name);
  const canSeparate = (name: string): boolean => !guards.get(name) && !otherKeys.has(name);
  const names = colliding
    .filter((each) => !IMPLICIT_SETTINGS.has(each.name) || (isImplementedByHook(each) && canSeparate(each.name)))
    .map(({ name }) => name);

  const warnings = colliding.flatMap(({ path, name }): ConfigProblem[] => {
    if (names.includes(name) && read.has(name)) return [];
    const { object } = own.findLast((member) => valueAt(member.spec, ...path) !== undefined) ?? own.at(-1)!;
    const message = names.includes(name)
      ? `no hook of yours reads this annotation; to set the bundled setting of this name, add "setting: ${name}"`
      : `HAPTIC's own code acts on this annotation, because it has the name of a bundled setting, and your hook also gets that setting's values from other annotations; add "setting: ${name}" if you want that, or else give it another setting and read that in your hook`;
    return [{ kind: "ignored", object, field: fieldPath("spec", ...path), message }];
  });
  if (names.length === 0) return { spec, warnings };
  const renamed = entries.reduce<Json>((merged, each) => deepMerge(merged, renameEntry(each, names))!, spec);
  return { spec: renamed as JsonMap, ownSettings: { names, snippets }, warnings };
}

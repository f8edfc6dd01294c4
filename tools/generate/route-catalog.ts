/**
 * Writes what follows from the catalog of route features: the fields of the HAProxyRoutePolicy CRD, the names of
 * the native annotations and the lists of bundled features and guards. With --check, fails if a file is outdated.
 */
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse, parseDocument } from "yaml";
import type { Setting } from "../../src/engine/config/index.ts";
import { loadCatalog } from "./annotation-coverage.ts";

interface Schema {
  type?: string;
  description?: string;
  properties?: Record<string, Schema>;
  [keyword: string]: unknown;
}

const LIBRARIES = "charts/haptic/charts/libraries";
const CRD = "crds/haproxyroutepolicies.yaml";
const NAMES = `${LIBRARIES}/haptic-annotations/catalog.generated.yaml`;
const FEATURES = `${LIBRARIES}/ingress-annotations-compat/catalog/bundled.generated.yaml`;
const HEADER = `# Generated from the catalog of route features by \`npm run generate\`. Do not edit.
templatingSettings:
  extraContext:
`;
const LIST = { type: "array", minItems: 1, maxItems: 32, items: { type: "string", minLength: 1, maxLength: 256 } };

const root = resolve(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const { features } = loadCatalog();
const settings = features.flatMap((feature) => feature.settings);

/** Loading a library drops top-level keys that start with "_", so these come from its files. */
const fragments = globSync(`${LIBRARIES}/ingress-annotations-compat/**/*.yaml`, { cwd: root })
  .toSorted()
  .map((file) => parse(read(file)) as Record<string, Record<string, Schema> | undefined>);
const collect = (key: string): Map<string, Schema> =>
  new Map(fragments.flatMap((fragment) => Object.entries(fragment[key] ?? {})));
const typeSchemas = collect("_typeSchemas");
const declaredSchemas = collect("_policySchema");

function schemaOfType({ type = "", values, fieldValue, isList }: Setting): Schema {
  if (fieldValue !== undefined) return { type: "object" };
  if (values !== undefined) return { type: "string", enum: Array.isArray(values) ? values : Object.keys(values) };
  return typeSchemas.get(type) ?? (isList ? LIST : { type: "string" });
}

function describe({ doc, defaultDoc }: Setting): string | undefined {
  return (defaultDoc === undefined ? doc : `${doc} The default is ${defaultDoc}.`)?.replaceAll("`", "");
}

/** A declared schema adds to that of the setting's type, or replaces it if it has a `type`. */
function schemaOfSetting(setting: Setting): Schema {
  const declared = declaredSchemas.get(setting.field!);
  // The object around a reference's name describes it.
  const description = setting.type === "reference" ? undefined : describe(setting);
  return { ...(description && { description }), ...(declared?.type ? {} : schemaOfType(setting)), ...declared };
}

function buildFields(): Record<string, Schema> | undefined {
  const schemas = new Map(declaredSchemas);
  for (const setting of settings) if (setting.field) schemas.set(setting.field, schemaOfSetting(setting));
  const spec: Schema = {};
  for (const path of [...schemas.keys()].toSorted()) {
    let node = spec;
    for (const name of path.split(".")) node = (node.properties ??= {})[name] ??= { type: "object" };
    const { description, ...rest } = structuredClone(schemas.get(path)!);
    Object.assign(node, description && { description }, rest);
  }
  return spec.properties;
}

function formatCrd(): string {
  const crd = parseDocument(read(CRD));
  const path = ["spec", "versions", 0, "schema", "openAPIV3Schema", "properties", "spec", "properties"];
  crd.setIn(path, crd.createNode(buildFields(), { aliasDuplicateObjects: false }));
  crd.commentBefore = " The fields of spec are generated from the catalog of route features by `npm run generate`.";
  return crd.toString({ lineWidth: 0 });
}

function formatNames(): string {
  const names = settings.filter(({ native }) => native !== false).map(({ name }) => `          ${name}: {}\n`);
  return `${HEADER}    annotationDialects:
      haptic-annotations:
        annotations:
${names.join("")}`;
}

function formatFeatures(): string {
  const list = (key: string, names: readonly string[]): string =>
    `    ${key}:\n${names.map((name) => `      - ${name}\n`).join("")}`;
  const guards = [...collect("templateSnippets").keys()].filter((name) => name.startsWith("route-guard-"));
  const names = features.map(({ name }) => name);
  return HEADER + list("bundledRouteFeatures", names) + list("bundledGuards", guards.toSorted());
}

for (const [file, text] of [
  [CRD, formatCrd()],
  [NAMES, formatNames()],
  [FEATURES, formatFeatures()],
] as const) {
  if (!process.argv.includes("--check")) {
    writeFileSync(join(root, file), text);
  } else if (!existsSync(join(root, file)) || read(file) !== text) {
    console.error(`${file} is outdated. Run npm run generate.`);
    process.exitCode = 1;
  }
}

/** Reads kustomization files. */
import { basename, dirname, join } from "node:path/posix";
import { stringsAt } from "../../input/model/references.ts";
import { resolvePath, type Tree } from "../git/tree.ts";
import { type Fields, listTexts, parseFields, toComparable } from "./fields.ts";
import { BuildError } from "./tools.ts";

const FILE_NAMES = ["kustomization.yaml", "kustomization.yml", "Kustomization"];

export const PLUGIN_FIELDS = ["generators", "transformers", "validators"];
/** These can change the routes among a kustomization's resources. */
export const TRANSFORMING_FIELDS = [
  "namespace",
  "namePrefix",
  "nameSuffix",
  "labels",
  "commonLabels",
  "commonAnnotations",
  "components",
  "patches",
  "patchesJson6902",
  "patchesStrategicMerge",
  "replacements",
  "vars",
  "transformers",
];
const FIELDS = [
  ...PLUGIN_FIELDS,
  ...TRANSFORMING_FIELDS,

  "apiVersion",
  "kind",
  "metadata",
  "resources",
  "bases",
  "crds",
  "openapi",
  "configurations",
  "images",
  "imageTags",
  "replicas",
  "configMapGenerator",
  "secretGenerator",
  "generatorOptions",
  "helmCharts",
  "helmGlobals",
  "buildMetadata",
  "sortOptions",
];

export const isKustomizationFile = (path: string): boolean => FILE_NAMES.includes(basename(path));

export const findKustomization = (tree: Tree, directory: string): string | undefined =>
  FILE_NAMES.map((name) => join(directory, name)).find((path) => tree.isFile(path));

/** Kustomize ignores the case of keys. An unknown key is an error, because it may name a directory. */
export function parseKustomization(text: string, file: string): Fields {
  const entries = Object.entries(parseFields(text, file)).map(([key, value]): [string, unknown] => {
    const known = FIELDS.find((each) => each.toLowerCase() === key.toLowerCase());
    if (known === undefined) throw new BuildError(`${file}: the field ${key} is not supported`);
    return [known, value];
  });
  return Object.fromEntries(entries);
}

/** The files that these fields name, directly or through other kustomizations. It also works for those that do not build. */
export function listReferences(tree: Tree, directory: string, fields: unknown, found = new Set<string>()): Set<string> {
  const directories = new Set(
    ["resources", "bases", "components", ...PLUGIN_FIELDS].flatMap((key) => stringsAt(fields, key)),
  );
  for (const text of listTexts(fields)) {
    // A generator's file may follow "KEY=".
    const path = resolvePath(directory, text.replace(/^[^=]*=/, ""));
    if (path === undefined) continue;
    const file = (directories.has(text) ? findKustomization(tree, path) : undefined) ?? path;
    if (!tree.isFile(file) || found.has(file)) continue;
    found.add(file);
    if (isKustomizationFile(file)) listReferences(tree, dirname(file), toComparable(tree.text(file)), found);
  }
  return found;
}

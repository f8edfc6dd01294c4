/**
 * Generates the Helm values reference, and the copies of files that the chart needs. Copies are necessary because a
 * chart cannot read files outside its folder, nor its own values.yaml, and npm packs no symlinks. `--check` only
 * compares.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isMap, type Node, parse, parseDocument, type Scalar, type YAMLMap } from "yaml";
import { toCompressibleJson } from "./compressible-json.ts";

const root = resolve(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const errors: string[] = [];

/** One table row for each key with a comment. A key without one must be a map of such keys. */
function buildRows(map: YAMLMap<Scalar<string>, Node>, prefix = ""): { section: string; text: string }[] {
  return map.items.flatMap(({ key, value }, index) => {
    const path = prefix + key.value;
    const comment = (key.commentBefore ?? (index === 0 ? map.commentBefore : undefined))
      ?.split("\n\n")
      .at(-1)
      ?.replace(/\s+/g, " ")
      .trim();
    if (comment === undefined && isMap<Scalar<string>, Node>(value) && value.items.length > 0) {
      return buildRows(value, `${path}.`);
    }
    if (comment === undefined) errors.push(`charts/haptic/values.yaml: ${path} needs a comment`);
    const initial = JSON.stringify(value, null, 1).replace(/\n */g, " ");
    return [{ section: prefix.split(".")[0] || "General", text: `| \`${path}\` | \`${initial}\` | ${comment} |\n` }];
  });
}

const values = parseDocument(read("charts/haptic/values.yaml"));
const sections = Map.groupBy(buildRows(values.contents as YAMLMap<Scalar<string>, Node>), ({ section }) => section);
const tables = [...sections].map(
  ([section, rows]) =>
    `## ${section}\n\n| Value | Default | Description |\n|---|---|---|\n${rows.map(({ text }) => text).join("")}`,
);
const page = `# Helm values

Generated from [\`values.yaml\`](../../charts/haptic/values.yaml) by \`npm run generate helm\`. NAME stands for the release's full name.
The chart rejects unknown values and combinations that cannot work. The keys of \`controller.templateLibraries\` and their defaults
are in [\`libraries.yaml\`](../../charts/haptic/charts/libraries/libraries.yaml).

${tables.join("\n")}`;

const crds = readdirSync(join(root, "crds")).sort();
const definitions = crds.map((name): unknown => parse(read(`crds/${name}`)));
/** Helm stores these files in every release, in this order. Helm 3 prints no separator between them. */
function chartCrd(name: string, index: number): string {
  const header = `---\n# Generated from crds/${name} by \`npm run generate helm\`.\n`;
  return `${toCompressibleJson(header, definitions[index], definitions[index + 1])}\n`;
}
const outputs = new Map([
  ["docs/reference/helm-values.md", page],
  [
    "charts/haptic/charts/assets/defaults.yaml",
    `# Generated from values.yaml by \`npm run generate helm\`.\n${JSON.stringify(values)}\n`,
  ],
  ...crds.map((name, index) => [`charts/haptic/crds/${name}`, chartCrd(name, index)] as const),
]);
for (const [path, text] of outputs) {
  if (!process.argv.includes("--check")) {
    writeFileSync(join(root, path), text);
  } else if (!existsSync(join(root, path)) || read(path) !== text) {
    errors.push(`${path} is out of date: run \`npm run generate helm\``);
  }
}
for (const name of readdirSync(join(root, "charts/haptic/crds"))) {
  if (!crds.includes(name)) errors.push(`charts/haptic/crds/${name} is not in crds/: delete it`);
}

const { version } = JSON.parse(read("package.json")) as { version: string };
const { appVersion } = parse(read("charts/haptic/Chart.yaml")) as { appVersion: string };
if (appVersion !== version) {
  errors.push(`Chart.yaml has appVersion ${appVersion}, but package.json has version ${version}`);
}

for (const error of errors) process.stderr.write(`${error}\n`);
process.exitCode = errors.length === 0 ? 0 : 1;

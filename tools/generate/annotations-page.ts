/**
 * Writes the annotation reference, one page for each dialect, from the catalog of route features and
 * annotation-examples.yaml. With --check, fails if a page is outdated.
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { parse, stringify } from "yaml";
import type { Dialect } from "../../src/engine/config/route-catalog.ts";
import type { Annotation } from "../../src/engine/config/route-catalog.ts";
import { loadCatalog, loadContext, loadCoverage } from "./annotation-coverage.ts";

const NATIVE = "haptic-annotations";
/** The most frequent types appear by name, and the introduction explains them. */
const NAMED_TYPES = ["bool", "number", "duration", "size", "token", "reference"];
const LEGEND = `In the tables:

- *security* marks an annotation that protects a route. If it is invalid or unsupported, the route *fails closed*: it answers 503.
- *Service* marks one that also works on a Service.
- A name in parentheses after a default is the [operator setting](operator-settings.md) that changes it. You can also [set your own defaults](../guides/annotations.md#set-defaults).`;

const { features } = loadCatalog();
const context = loadContext() as Record<string, Record<string, string> | undefined>;
const dialects = loadCoverage();
const settings = new Map(features.flatMap((feature) => feature.settings).map((each) => [each.name, each]));
const examples = parse(readFileSync(resolve(import.meta.dirname, "annotation-examples.yaml"), "utf8")) as Record<
  string,
  Record<string, Record<string, string> | undefined>
>;

const code = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(", ");
const row = (...cells: string[]): string => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
const pageOf = (library: string): string => (library === NATIVE ? "annotations.md" : `annotations-${library}.md`);

function formatName({ name, security, service }: Annotation): string {
  return `${code([name])}${security ? " *security*" : ""}${service ? " *Service*" : ""}`;
}

/** Puts the bundled value before the name of a setting, as in "`60s` (`timeouts.server`)". */
function withSettingValue(text: string): string {
  return text.replace(/^`(\w+)\.(\w+)`/, (name, group: string, key: string) => `\`${context[group]![key]}\` (${name})`);
}

/** A value that the dialect implies wins over the catalog's, as it does in a render. */
function formatDefault({ setting, type, defaultDoc }: Annotation, { annotations }: Dialect): string {
  const implying = annotations.filter(({ defaults }) => defaults?.[setting] !== undefined);
  const overriding = implying.find((each) => settings.get(each.setting)?.defaults?.[setting] === undefined);
  if (overriding === undefined && defaultDoc !== undefined) return withSettingValue(defaultDoc);
  const value = (overriding ?? implying[0])?.defaults?.[setting] ?? (type === "bool" ? false : undefined);
  if (value === undefined) return "";
  return code([value].flat().map((each) => (typeof each === "string" ? each : JSON.stringify(each))));
}

/** Says what the annotation does, and then how it differs. A sentence that both have is printed once. */
function formatMeaning({ name, status, doc, note = "" }: Annotation, { library }: Dialect): string {
  if (!doc) throw new Error(`The annotation ${name} of ${library} has no description. Add \`doc\` to its entry.`);
  const [summary, ...details] = doc.split(/(?<=\.) /);
  const remark = note.replace(`${summary} `, "");
  const label = status === "different" ? ["**Differs:**"] : [];
  return [summary, ...details.filter((each) => !remark.includes(each)), ...label, remark].join(" ").trimEnd();
}

function formatAnnotation(annotation: Annotation, dialect: Dialect): string {
  const { type = "", values, expected = "" } = annotation;
  const choices = values && code(Array.isArray(values) ? values : Object.keys(values));
  const value = choices ?? (NAMED_TYPES.includes(type) ? type : expected.replace(/^an? /, ""));
  return row(formatName(annotation), value, formatDefault(annotation, dialect), formatMeaning(annotation, dialect));
}

function formatExample(feature: string, { library, detect }: Dialect): string {
  const example = Object.entries(examples[library]?.[feature] ?? {});
  if (example.length === 0) return "";
  const annotations = Object.fromEntries(example.map(([name, value]) => [detect.annotationPrefixes[0] + name, value]));
  return `\`\`\`yaml\n${stringify({ annotations }, { lineWidth: 0 })}\`\`\`\n\n`;
}

function formatFeatures(dialect: Dialect): string {
  const implemented = dialect.annotations.filter(({ status }) => status !== "unsupported");
  const groups = Map.groupBy(implemented, ({ feature }) => features.find(({ name }) => name === feature));
  return [...features, undefined]
    .filter((feature) => groups.has(feature))
    .map((feature) => {
      const rows = groups.get(feature)!.map((annotation) => formatAnnotation(annotation, dialect));
      return `## ${feature?.title ?? "Other"}

${feature ? `${feature.doc}\n\n` : ""}${formatExample(feature?.name ?? "", dialect)}| Annotation | Value | Default | Meaning |
|---|---|---|---|
${rows.join("\n")}
`;
    })
    .join("\n");
}

function formatUnsupported({ annotations }: Dialect): string {
  const unsupported = annotations.filter(({ status }) => status === "unsupported");
  const groups = Map.groupBy(unsupported, ({ note, accepts }) => JSON.stringify([note, accepts]));
  const rows = [...groups.values()].map((group) =>
    row(group.map(formatName).join(", "), code(group[0]!.accepts ?? []), group[0]!.note ?? ""),
  );
  return `## Unsupported

These have no effect, and cause an Event unless they have an accepted value.

| Annotations | Accepted values | Reason or alternative |
|---|---|---|
${rows.join("\n")}
`;
}

function formatSummary({ library, source, annotations }: Dialect): string {
  const count = (wanted: string): string => String(annotations.filter(({ status }) => status === wanted).length);
  const name = library === NATIVE ? source : `[${source}](${pageOf(library)})`;
  return row(name, code([library]), count("supported"), count("different"), count("unsupported"));
}

function formatNativeIntroduction({ detect, annotations }: Dialect): string {
  const types = NAMED_TYPES.map((name) => `*${name}* is ${annotations.find(({ type }) => type === name)!.expected}`);
  return `# HAPTIC annotations

An annotation turns on a feature for one Ingress or [route](gateway-api.md#annotations). Write it in \`metadata.annotations\`, with the prefix ${code(detect.annotationPrefixes)}.
The [recipes](../recipes/README.md) have complete manifests, and [Rules for annotations](annotation-rules.md) covers scope, errors and variables.

${LEGEND}

The column "Value" uses these types:

${types.map((type) => `- ${type}.`).join("\n")}

The annotations of other controllers have their own pages:

| Annotations of | Library | Supported | Different | Unsupported |
|---|---|---|---|---|
${dialects.map(formatSummary).join("\n")}
`;
}

function formatIntroduction({ library, source, detect, controllerDefaults }: Dialect): string {
  const values = { controller: { config: { templatingSettings: { extraContext: controllerDefaults } } } };
  const defaults = `\nThese Helm values reproduce that controller's HTTPS defaults:\n\n\`\`\`yaml\n${stringify(values)}\`\`\`\n`;
  const behavior =
    library === "nginx-ingress"
      ? "[Differences from ingress-nginx](ingress-nginx-differences.md)"
      : "[path matching and further annotations on Services](annotation-rules.md#ingresses-of-the-haproxy-controllers)";
  return `# Annotations of ${source}

HAPTIC can serve Ingresses that were written for ${source}, with the prefix ${code(detect.annotationPrefixes)}.
[Turn on the library](../guides/annotations.md) \`${library}\` to use them. See also ${behavior}.

${LEGEND}
- **Differs** says how HAPTIC departs from that controller.
- Types such as *duration* are explained under [HAPTIC annotations](annotations.md).
${controllerDefaults ? defaults : ""}`;
}

for (const dialect of dialects) {
  const page = `docs/reference/${pageOf(dialect.library)}`;
  const text = [
    "<!-- Generated by `npm run generate` from the catalog of route features. Do not edit. -->\n",
    dialect.library === NATIVE ? formatNativeIntroduction(dialect) : formatIntroduction(dialect),
    formatFeatures(dialect),
    formatUnsupported(dialect),
  ].join("\n");
  const file = resolve(import.meta.dirname, "../..", page);
  if (!process.argv.includes("--check")) {
    writeFileSync(file, text);
  } else if (!existsSync(file) || readFileSync(file, "utf8") !== text) {
    console.error(`${page} is outdated. Run npm run generate pages.`);
    process.exitCode = 1;
  }
}

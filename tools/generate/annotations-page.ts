/**
 * Writes docs/reference/annotations.md from the catalog of route features. With --check, fails if it is outdated.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import type { Annotation, Dialect } from "../../src/config/index.ts";
import { loadCatalog, loadCoverage } from "./annotation-coverage.ts";

const PAGE = "docs/reference/annotations.md";

const { features } = loadCatalog();
const dialects = loadCoverage();

const code = (words: readonly string[]): string => words.map((word) => `\`${word}\``).join(", ");
const row = (...cells: string[]): string => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;

function formatAnnotation(annotation: Annotation): string {
  const { name, status, security, service, values, accepts, expected = "", doc = "", note = "" } = annotation;
  const labels = `${status}${security ? ", security" : ""}${service ? ", Service" : ""}`;
  if (status === "unsupported") return row(code([name]), labels, code(accepts ?? []), note);
  const choices = values && code(Array.isArray(values) ? values : Object.keys(values));
  return row(code([name]), labels, choices ?? expected, note || doc);
}

function formatSummary({ library, source, annotations }: Dialect): string {
  const count = (wanted: string): string => String(annotations.filter(({ status }) => status === wanted).length);
  return row(`[${library}](#${library})`, source, count("supported"), count("different"), count("unsupported"));
}

function formatFeature(title: string, annotations: readonly Annotation[]): string {
  return `### ${title}

| Annotation | Status | Value | Meaning or difference |
|---|---|---|---|
${annotations.map(formatAnnotation).join("\n")}
`;
}

function formatDialect({ library, detect, annotations, controllerDefaults }: Dialect): string {
  const defaults = controllerDefaults
    ? ` For that controller's HTTPS defaults, set \`extraContext\` to \`${JSON.stringify(controllerDefaults)}\`.`
    : "";
  const groups = Map.groupBy(annotations, ({ feature }) => features.find(({ name }) => name === feature));
  const sections = [...features, undefined]
    .filter((feature) => groups.has(feature))
    .map((feature) => formatFeature(feature?.title ?? "Other", groups.get(feature)!));
  return `## ${library}

Prefix: ${code(detect.annotationPrefixes)}.${defaults}

${sections.join("\n")}`;
}

const text = `# Annotation reference

Generated from the [catalog](route-features.md) and each library's \`coverage.yaml\`. The [annotation guide](../guides/annotations.md) has the rules that apply to all of them,
and the [recipes](../recipes/README.md) have complete examples. Each library's annotations are grouped by feature.

- **different:** implemented, with the stated difference.
- **unsupported:** has no effect and causes an Event, unless it has one of the listed values.
- **security:** if it is invalid or unsupported, the routes of its Ingress return 503.
- **Service:** also read from Services.

| Library | Annotations of | Supported | Different | Unsupported |
|---|---|---|---|---|
${dialects.map(formatSummary).join("\n")}

${dialects.map(formatDialect).join("\n")}`;

const file = resolve(import.meta.dirname, "../..", PAGE);
if (!process.argv.includes("--check")) writeFileSync(file, text);
else if (readFileSync(file, "utf8") !== text) {
  console.error(`${PAGE} is outdated. Run node tools/generate/annotations-page.ts.`);
  process.exitCode = 1;
}

/** The text form of a migration report. */
import { formatYaml } from "../../../engine/manifest/index.ts";
import type { Comparison } from "./compare.ts";
import { describeObject, VERDICTS } from "./findings.ts";
import type { Report } from "./types.ts";

const joinLines = (lines: readonly string[]): string =>
  lines.map((line) => `${line.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ")}\n`).join("");

function formatObject(subject: Report["objects"][number]): string[] {
  const id = describeObject(subject);
  const lines = [`${id}${subject.class ? ` (class ${subject.class})` : ""}: ${subject.verdict}`];
  for (const { object, key, status, impact, message, accepted } of subject.findings) {
    const label = accepted ? "accepted" : (impact?.toUpperCase() ?? status);
    lines.push(`  ${label.padEnd(12)}${key}${object === id ? "" : ` on ${object}`}`);
    if (message !== "") lines.push(`${" ".repeat(16)}${message}`);
  }
  return [...lines, ""];
}

function formatValues(title: string, values: object): string[] {
  return Object.keys(values).length === 0 ? [] : [`# ${title}`, ...formatYaml(values).split("\n")];
}

/**
 * Formats the Helm values, preceded by comments that list the old controller's settings that they cannot carry over.
 */
export function formatHelmValues({ objects, helmValues, notes }: Report): string {
  const omitted = objects
    .filter((subject) => subject.class === undefined)
    .flatMap(({ findings }) => findings)
    .filter(({ status }) => status === "lost" || status === "unverified")
    .map(
      ({ object, key, message, impact, accepted }) =>
        `${impact && !accepted ? `${impact.toUpperCase()} ` : ""}${object}, ${key}: ${message}`,
    );
  return joinLines([...notes, ...omitted].map((line) => `# ${line}`)) + formatYaml(helmValues);
}

/** The worst objects come last, where a terminal still shows them. */
export function formatReport({ objects, summary, helmValues, optInValues, notes }: Report): string {
  const lines = [
    ...objects.toSorted((a, b) => VERDICTS.indexOf(a.verdict) - VERDICTS.indexOf(b.verdict)).flatMap(formatObject),
    ...formatValues("Helm values to set", helmValues),
    ...formatValues(
      "Opt-ins, only if you trust every author of these objects. Check again with --values.",
      optInValues,
    ),
    ...notes.map((note) => `Note: ${note}`),
    `Checked ${objects.length}: ${VERDICTS.map((verdict) => `${summary[verdict]} ${verdict}`).join(", ")}`,
  ];
  return joinLines(lines);
}

const HEADINGS: Readonly<Record<string, string>> = {
  exposed: "EXPOSED: the old proxy refused these requests, and the new one did not",
  blocked: "BLOCKED: these requests fail only on the new proxy",
  unverified: "Unverified: the old proxy gave no usable response, or no request reached a rule",
  different: "Different",
};

export function formatComparison({ differences, summary }: Comparison): string {
  const lines = [...Map.groupBy(differences, ({ verdict }) => verdict)].flatMap(([verdict, results]) => [
    HEADINGS[verdict]!,
    ...results.flatMap((result) => [
      `  ${result.method} ${result.url}: ${result.old.status} -> ${result.new.status} (${result.object})`,
      ...(result.unreached ? [`      No request is known to match ${result.unreached}. Try that rule by hand.`] : []),
      ...(result.fields.includes("status") ? result.fields.filter((field) => field === "location") : result.fields).map(
        (field) => `      ${field}: ${result.old[field] ?? "(none)"} -> ${result.new[field] ?? "(none)"}`,
      ),
    ]),
    "",
  ]);
  const counts = Object.entries(summary);
  const total = counts.reduce((sum, [, count]) => sum + count, 0);
  return joinLines([
    ...lines,
    `Compared ${total} requests: ${counts.map(([name, count]) => `${count} ${name}`).join(", ")}`,
  ]);
}

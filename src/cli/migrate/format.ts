/** The text form of a migration report. */
import { formatYaml } from "../../manifest/index.ts";
import { describeObject, VERDICTS } from "./findings.ts";
import type { Report } from "./types.ts";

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
  return lines.map((line) => `${line.replace(/\p{Cc}/gu, " ")}\n`).join("");
}

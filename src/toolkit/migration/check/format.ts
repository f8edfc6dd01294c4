/** The text form of a migration report. */
import { formatYaml } from "../../../engine/manifest/index.ts";
import { countAssumptions, isAssumption } from "../../input/model/notes.ts";
import type { Comparison } from "./compare.ts";
import { describeObject, VERDICTS, worstVerdict } from "./findings.ts";
import type { Finding, Report } from "./types.ts";

const SHOWN_OBJECTS = 3;

const joinLines = (lines: readonly string[]): string =>
  lines.map((line) => `${line.replace(/[\p{Cc}\p{Zl}\p{Zp}]/gu, " ")}\n`).join("");

const rank = (findings: readonly Finding[]): number => VERDICTS.indexOf(worstVerdict(findings));

function formatObject(subject: Report["objects"][number]): string[] {
  const id = describeObject(subject);
  const lines = [`${id}${subject.class ? ` (class ${subject.class})` : ""}: ${subject.verdict}`];
  const findings = subject.findings.toSorted((a, b) => rank([b]) - rank([a]));
  for (const { object, key, status, impact, message, accepted, source } of findings) {
    const label = accepted ? "accepted" : (impact?.toUpperCase() ?? status);
    lines.push(`  ${label.padEnd(12)}${key}${object === id ? "" : ` on ${object}`}${source ? ` (${source})` : ""}`);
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
  const comments = notes.filter((note) => !isAssumption(note));
  // The subjects without a class are the old controller's settings.
  for (const { findings } of objects.filter((subject) => subject.class === undefined)) {
    for (const { object, key, status, message, impact, accepted } of findings) {
      const label = impact && !accepted ? `${impact.toUpperCase()} ` : "";
      if (status === "lost" || status === "unverified") comments.push(`${label}${object}, ${key}: ${message}`);
    }
  }
  return joinLines(comments.map((line) => `# ${line}`)) + formatYaml(helmValues);
}

function formatUnchecked(notChecked: Report["notChecked"]): string[] {
  const lines = [...Map.groupBy(notChecked, ({ key }) => key)].map(([key, same]) => {
    const more = same.length > SHOWN_OBJECTS ? ` and ${same.length - SHOWN_OBJECTS} more` : "";
    const shown = same.slice(0, SHOWN_OBJECTS).map(({ object }) => object);
    return `  ${key}: ${shown.join(", ")}${more}`;
  });
  return lines.length === 0 ? [] : ["Not checked. No result covers these, so review them yourself:", ...lines, ""];
}

/** The worst objects come first. Unless `isVerbose`, those that are the same and the assumptions are only counted. */
export function formatReport(report: Report, isVerbose = false): string {
  const { objects, summary, helmValues, optInValues, notChecked, notes } = report;
  const shown = objects.filter(({ verdict }) => isVerbose || verdict !== "same");
  const hidden = objects.length - shown.length;
  const counts = VERDICTS.map((verdict) => `${summary[verdict]} ${verdict}`).join(", ");
  const sections = [
    shown.toSorted((a, b) => VERDICTS.indexOf(b.verdict) - VERDICTS.indexOf(a.verdict)).flatMap(formatObject),
    formatUnchecked(notChecked),
    formatValues("Helm values to set", helmValues),
    formatValues("Opt-ins, only if you trust every author of these objects. Check again with --values.", optInValues),
    (isVerbose ? notes : countAssumptions(notes)).map((note) => `Note: ${note}`),
    hidden === 0
      ? []
      : `${hidden} ${hidden === 1 ? "object stays" : "objects stay"} the same. Pass --verbose for the list.`,
  ];
  return joinLines([...sections.flat(), `Checked ${objects.length}: ${counts}`]);
}

const NOSNIFF = "x-content-type-options";
const HEADINGS: Readonly<Record<string, string>> = {
  exposed: "EXPOSED: the old proxy rejected these requests, and the new one did not",
  blocked: "BLOCKED: these requests fail only on the new proxy",
  unverified: "Unverified: the old proxy gave no usable response, or no request reached a rule",
  different: "Different",
};

/** Traefik's own 404 page has this header, and HAPTIC's does not. */
const isOwnNotFound = ({ old, new: next, fields }: Comparison["differences"][number]): boolean =>
  old.status === "404" && next.status === "404" && fields.join() === NOSNIFF && next[NOSNIFF] === undefined;

function formatDifference(difference: Comparison["differences"][number]): string[] {
  const { method, url, object, old, new: next, fields, unreached } = difference;
  const lines = [`  ${method} ${url}: ${old.status} -> ${next.status} (${object})`];
  if (unreached) lines.push(`      No request is known to match ${unreached}. Try that rule by hand.`);
  // Responses with different statuses differ in most headers.
  const shown = fields.includes("status") ? fields.filter((field) => field === "location") : fields;
  for (const field of shown) lines.push(`      ${field}: ${old[field] ?? "(none)"} -> ${next[field] ?? "(none)"}`);
  return lines;
}

export function formatComparison({ differences, summary }: Comparison): string {
  const notFound = differences.filter((each) => each.verdict === "different" && isOwnNotFound(each));
  const others = differences.filter((each) => !notFound.includes(each));
  const byVerdict = Map.groupBy(others, ({ verdict }) => verdict);
  const lines: string[] = [];
  for (const [verdict, same] of byVerdict) lines.push(HEADINGS[verdict]!, ...same.flatMap(formatDifference), "");
  if (notFound[0] !== undefined) {
    const requests = `${notFound.length} requests, such as ${notFound[0].url},`;
    lines.push(`${requests} get 404 from both. Only the old page has ${NOSNIFF}.`);
  }
  const total = Object.values(summary).reduce((sum, count) => sum + count, 0);
  const counts = Object.entries(summary).map(([name, count]) => `${count} ${name}`);
  return joinLines([...lines, `Compared ${total} requests: ${counts.join(", ")}`]);
}

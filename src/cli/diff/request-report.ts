/**
 * Formats the result of `haptic diff --requests` as text or Markdown. A report has sections, and those have items:
 *
 *     Lost protection
 *       shop.example.com/admin: 403 becomes 200; the allow list is gone
 *         Ingress default/shop (new.yaml:2)
 */
import type { InheritedChange, RouteChange, SettingChange, Unverified } from "../../toolkit/comparison/index.ts";
import type { Warning } from "../../diagnosis/explain/index.ts";
import { describeMembers, type Quote, splitCommon } from "./common-findings.ts";
import type { Located, LocatedComparison } from "./positions.ts";
import { inUsersWords } from "./user-words.ts";

/** A headline and its details. */
type Item = readonly [string, ...string[]];
type Section = { readonly title: string; readonly items: readonly Item[]; readonly isFolded?: boolean };

const MAX_VALUE_LENGTH = 400;
/** A comment on GitHub has at most 65,536 characters. */
const MAX_MARKDOWN_LENGTH = 60_000;
const MAX_QUESTIONS = 5;
const QUESTIONS = "To decide";

const CAUSES: Readonly<Record<Unverified["cause"], string>> = {
  unreached: "no request reached this rule",
  closed: "it answers every request with an error, so its settings were not compared",
  unserved: "it is not served, so it was not compared",
  assumed: "it gains a listener, and the files lack this Gateway and its policies",
  bypass: "it opens another way to a protected Service",
  gateway: "it gains a Gateway or class, which other clients may reach",
  ignored: "some of its annotations were not read; pass --library or your platform's --values",
  class: "only the new version uses its class, which may not exist or may ignore its access checks",
  service: "it now leads to a Service that the files do not show",
  unread: "it differs, but was not read",
  download: "the cluster stores no copy of it, so it counted as not yet downloaded",
  configuration: "the configuration differs outside the routes, and requests may not show the effect",
};

/** Escapes line breaks, a terminal's control codes and characters that reorder text. */
export const toOneLine = (text: string): string =>
  text.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, (each) => `\\u{${each.codePointAt(0)!.toString(16)}}`);

const asText: Quote = (text) =>
  toOneLine(text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text);

/** Nothing in a code span becomes markup, a link or a mention. */
const asCode: Quote = (text) => {
  const line = asText(text);
  const backtickRuns = line.match(/`+/g);
  if (backtickRuns === null) return `\`${line || " "}\``;
  const fence = "`".repeat(1 + Math.max(...backtickRuns.map(({ length }) => length)));
  return `${fence} ${line} ${fence}`;
};

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`;

function describePosition({ file, line, environments }: Located<object>, quote: Quote): string {
  const position = file === undefined ? "" : ` (${quote(`${file}:${line}`)})`;
  return environments === undefined ? position : `${position} in ${environments.map(quote).join(" and ")}`;
}

function describeValues(before: string | undefined, after: string | undefined, quote: Quote): string {
  if (before === after) return "changes";
  return `${before ? quote(before) : "none"} becomes ${after ? quote(after) : "none"}`;
}

/** Of a long list, each value has only the items that the other lacks, and `…` for the rest. */
function describeEdit(before: string, after: string, quote: Quote): string {
  const isLongList = (value: string): boolean =>
    value.endsWith("…") || (value.length > MAX_VALUE_LENGTH && value.includes(", "));
  if (!isLongList(before) && !isLongList(after)) return describeValues(before, after, quote);
  const describe = (verb: string, own: string, other: string): string[] => {
    const common = new Set([...other.split(", "), "…", ""]);
    const items = new Set(own.split(", ")).difference(common);
    return items.size === 0 ? [] : [`${verb} ${[...items].map(quote).join(", ")}`];
  };
  const edits = [...describe("adds", after, before), ...describe("drops", before, after)];
  return edits.join(" and ") || "changes";
}

/** One line such as `LABEL: a, b`, or none if there are no values. */
const describeList = (label: string, values: readonly string[] | undefined, quote: Quote): string[] =>
  values?.length ? [`${label}: ${[...new Set(values)].map(quote).join(", ")}`] : [];

function summarizeSetting({ kind, setting, change, protection }: SettingChange, quote: Quote): string {
  if (kind === "exposed_path") return "a path that was kept from the pods now reaches them";
  const verbs = { added: "is new", removed: "is gone", changed: protection === "lost" ? "is looser" : "changes" };
  return `the ${quote(setting)} ${verbs[change]}`;
}

function describeFields({ kind, setting, change, fields }: SettingChange, quote: Quote): string[] {
  if (kind === "text_guard") return [`HAPTIC cannot run the ${quote(setting)}, so only its text was compared`];
  if (kind === "ignored_text") return [];
  const parts = fields.flatMap(({ name, before, after }) => {
    const label = setting.endsWith(name) ? "" : `${quote(name)} `;
    if (change === "changed") return label + describeEdit(before, after, quote);
    // A setting that was added or removed has a value in only one version.
    const value = before + after;
    // Most options of a whole backend are the platform's defaults.
    return value === "***" || (kind === "pods" && name === "options") ? [] : label + quote(value);
  });
  const prefix = { added: "new ", removed: "former ", changed: "" }[change];
  return parts.length === 0 ? [] : [`${prefix}${quote(setting)}: ${parts.join("; ")}`];
}

const findFailing = ({ isBroken, requests }: RouteChange): RouteChange["requests"][number] | undefined =>
  requests.find(({ field, before }) => isBroken && field === "status" && /^(200|connected)$/.test(before ?? ""));

/** Picks the requests to show: one for each finding, or all if neither a status nor a setting explains them. */
function selectExamples(change: RouteChange): RouteChange["requests"] {
  const { settings, requests } = change;
  const statuses = requests.filter(({ field }) => field === "status");
  const exposed = requests.find(({ isExposed }) => isExposed);
  const findings = [exposed, findFailing(change)].filter((each) => each !== undefined);
  if (findings.length > 0) return findings;
  if (statuses.length > 0) return statuses.slice(0, 1);
  return settings.length > 0 ? requests.slice(0, 1) : requests;
}

/** The objects that serve the route, with their position and Gateways. */
function describeOwners(change: Located<RouteChange>, quote: Quote): string {
  const { before, after, gateways } = change;
  const hasNewOwner = before && after && before !== after;
  const objects = hasNewOwner ? describeValues(before, after, quote) : quote(before ?? after ?? "no route");
  const onGateways = gateways.length > 0 ? ` on ${gateways.map(quote).join(" and ")}` : "";
  return objects + describePosition(change, quote) + onGateways;
}

function summarizeChange(change: RouteChange, quote: Quote): string {
  const statuses = selectExamples(change).filter(({ field }) => field === "status");
  const summary = new Set([
    ...statuses.map(({ before, after }) => `${before} becomes ${after}`),
    ...change.settings.map((setting) => summarizeSetting(setting, quote)),
  ]);
  return [...summary].join("; ") || "its requests are handled differently";
}

function describeChange(change: Located<RouteChange>, quote: Quote): Item {
  const details = new Set([
    describeOwners(change, quote),
    ...describeList("edited annotations", change.annotations, quote),
    ...describeList("still served on another listener by", change.servedBy, quote),
    ...change.settings.flatMap((setting) => describeFields(setting, quote)),
    ...selectExamples(change).map(
      ({ request, field, before, after }) =>
        `${quote(request)}: ${quote(field)} ${describeValues(before, after, quote)}`,
    ),
  ]);
  return [`${quote(change.route)}: ${summarizeChange(change, quote)}`, ...details];
}

const ownerOf = ({ before, after }: RouteChange): string | undefined => after ?? before;

/** Two changes have the same effect if the same fields differ. Their values are often the route's own. */
function splitChanges(changes: readonly Located<RouteChange>[]): ReturnType<typeof splitCommon<Located<RouteChange>>> {
  const effectOf = (change: RouteChange): unknown => {
    const edited = change.settings.filter((setting) => setting.change === "changed");
    const fields = edited.flatMap((setting) => setting.fields.map(({ name }) => name));
    const observed = change.settings.length > 0 ? [] : selectExamples(change).map(({ field }) => field);
    return [change.isBroken, summarizeChange(inUsersWords(change), asText), fields, [...new Set(observed)].sort()];
  };
  return splitCommon(changes, { effectOf, objectOf: ownerOf });
}

function describeCommonChange(group: readonly Located<RouteChange>[], quote: Quote): Item {
  const first = inUsersWords(group[0]!);
  const [, owners, ...details] = describeChange(first, quote);
  const members = group.map((change) => ({ name: change.route, object: ownerOf(change) }));
  return [
    `${count(group.length, "route")}: ${summarizeChange(first, quote)}`,
    ...describeMembers(members, quote),
    `the first is of ${owners}`,
    ...details,
  ];
}

/** Equal effects on many objects share an item, and so do the routes of an object whose protection changes alike. */
function describeChanges(changes: readonly Located<RouteChange>[], quote: Quote): Item[] {
  const { common, single } = splitChanges(changes);
  const groups = Map.groupBy(single, (change) => {
    const standsAlone = change.protection === "kept" || change.settings.length === 0;
    return standsAlone ? change : JSON.stringify({ ...change, route: "", host: "", requests: [] });
  });
  const ofObjects = [...groups.values()].map(([first, ...others]): Item => {
    const routes = others.map(({ route }) => route);
    return [...describeChange(inUsersWords(first!), quote), ...describeList("also", routes, quote)];
  });
  return [...common.map((group) => describeCommonChange(group, quote)), ...ofObjects];
}

function describeInherited(change: Located<InheritedChange>, quote: Quote): Item {
  const { setting, before, after, routes } = change;
  const members = routes.map(({ route, object }) => ({ name: route, object }));
  const headline = `${quote(setting)}: ${describeValues(before, after, quote)} for ${count(routes.length, "route")}`;
  return [headline + describePosition(change, quote), ...describeMembers(members, quote)];
}

/** A message without the names of its own object. */
function generalize(message: string | undefined, object: string): string | undefined {
  const names = new Set(object.split(/[ /]/).slice(1));
  return message?.replaceAll(/[-.a-z\d]+/g, (word) => (names.has(word) ? "" : word));
}

function splitGaps<T extends Located<Unverified>>(gaps: readonly T[]): ReturnType<typeof splitCommon<T>> {
  const objectOf = ({ object, subject }: Unverified): string => object ?? subject;
  const effectOf = (gap: Unverified): unknown => [gap.cause, generalize(gap.detail, objectOf(gap))];
  const { common, single } = splitCommon(gaps, { effectOf, objectOf });
  // Of the files that an upgrade changes, this is the one to name.
  const isMainFile = ({ subject }: Unverified): number => Number(subject === "haproxy.cfg");
  return { common: common.map((group) => group.toSorted((a, b) => isMainFile(b) - isMainFile(a))), single };
}

function describeCommonGap(group: readonly Unverified[], quote: Quote): Item {
  const { cause, object, detail } = group[0]!;
  const members = group.map((gap) => ({ name: gap.subject, object: gap.object ?? gap.subject }));
  const headline = `each of ${count(group.length, object === undefined ? "part" : "route")}: ${CAUSES[cause]}`;
  return [headline, ...describeMembers(members, quote), ...(detail === undefined ? [] : [quote(detail)])];
}

function describeWarnings(warnings: readonly Located<Warning>[], quote: Quote): Item[] {
  const { common, single } = splitCommon(warnings, {
    effectOf: ({ message, object }) => generalize(message, object),
    objectOf: ({ object }) => object,
  });
  const describeGroup = (group: readonly Warning[]): Item => {
    const members = group.map(({ object }) => ({ name: object, object }));
    return [`${count(group.length, "object")}: ${quote(group[0]!.message)}`, ...describeMembers(members, quote)];
  };
  const describeOne = (warning: Located<Warning>): Item => [
    `${quote(warning.object)}${describePosition(warning, quote)}: ${quote(warning.message)}`,
  ];
  return [...common.map(describeGroup), ...single.map(describeOne)];
}

/** Groups the routes of an object that are unverified for the same reason. Those with edited annotations come first. */
function groupGaps<T extends Unverified>(gaps: readonly T[]): T[][] {
  const groups = Map.groupBy(gaps, (gap) => JSON.stringify({ ...gap, subject: gap.object ?? gap.subject }));
  const isEdited = ([first]: T[]): number => Number(Boolean(first!.annotations?.length));
  return [...groups.values()].sort((a, b) => isEdited(b) - isEdited(a));
}

function describeGaps(gaps: readonly Located<Unverified>[], quote: Quote): Item[] {
  const { common, single } = splitGaps(gaps);
  const ofObjects = groupGaps(single).map(([first, ...others]): Item => {
    const { subject, cause, object, detail, annotations } = first!;
    const position = describePosition(first!, quote);
    const headline = `${quote(subject)}${object === undefined ? position : ""}: ${CAUSES[cause]}`;
    const details = object === undefined ? [] : [quote(object) + position];
    if (detail !== undefined) details.push(quote(detail));
    const subjects = others.map((gap) => gap.subject);
    details.push(...describeList("edited annotations", annotations, quote), ...describeList("also", subjects, quote));
    return [headline, ...details];
  });
  return [...common.map((group) => describeCommonGap(group, quote)), ...ofObjects];
}

const isRisky = ({ protection, isFailedBuild }: Unverified): boolean => protection !== "kept" && !isFailedBuild;

function phraseQuestion({ cause, subject, object = subject }: Unverified, quote: Quote): string {
  if (cause === "bypass") return `Should ${quote(subject)} reach its pods without their other routes' access checks?`;
  if (cause === "service") return `Does the new Service of ${quote(subject)} exist?`;
  if (cause === "class") return `Does the new class of ${quote(subject)} exist, and enforce its access checks?`;
  if (cause === "gateway" || cause === "assumed") {
    return `Should ${quote(subject)} be open to the clients of its new Gateway, listener or class?`;
  }
  return `Is the change safe for ${quote(object)}, which could not be compared?`;
}

/** For each common effect and each other object, a phrase such as `shop.example.com/ and 2 other routes`. */
function nameRoutes(changes: readonly RouteChange[], quote: Quote): string[] {
  const { common, single } = splitChanges(changes);
  return [...common, ...Map.groupBy(single, ownerOf).values()].map((group) => {
    const [first, ...others] = new Set(group.map(({ route }) => route));
    return quote(first!) + (others.length > 0 ? ` and ${count(others.length, "other route")}` : "");
  });
}

/** The builds that the change breaks, and then one question for each object and kind of finding, the worst first. */
function listQuestions({ changes, unverified: gaps }: LocatedComparison, quote: Quote): Item[] {
  const { lost = [], unverified = [] } = Object.groupBy(changes, ({ protection }) => protection);
  // A route that only gains an access check which HAPTIC cannot run has no failing request, and is not under "Broken".
  const broken = changes.filter((change) => (change.protection === "kept" ? change.isBroken : findFailing(change)));
  const riskyGaps = gaps.filter(isRisky);
  const questions = new Set<string>();
  for (const routes of nameRoutes(lost, quote)) questions.add(`Should ${routes} admit more requests?`);
  for (const routes of nameRoutes(unverified, quote)) {
    questions.add(`Are the access checks of ${routes} still strict enough?`);
  }
  const { common, single } = splitGaps(riskyGaps);
  for (const [first, ...others] of common) {
    questions.add(phraseQuestion(first!, (text) => `${quote(text)} and ${others.length} more`));
  }
  for (const [first] of groupGaps(single)) questions.add(phraseQuestion(first!, quote));
  for (const routes of nameRoutes(broken, quote)) questions.add(`Should requests for ${routes} fail?`);
  const lines = [...questions].slice(0, MAX_QUESTIONS);
  if (questions.size > MAX_QUESTIONS) lines.push(`See below for ${questions.size - MAX_QUESTIONS} more.`);
  const failedBuilds = gaps
    .filter(({ isFailedBuild }) => isFailedBuild)
    .map((gap): Item => [
      `${quote(gap.subject)}${describePosition(gap, quote)} no longer builds, so what it deploys was not compared`,
      quote(gap.detail ?? ""),
    ]);
  return [...failedBuilds, ...lines.map((line): Item => [line])];
}

function listSections(comparison: LocatedComparison, quote: Quote): Section[] {
  const { changes, inherited, unverified: gaps, warnings } = comparison;
  const { lost = [], unverified = [], kept = [] } = Object.groupBy(changes, ({ protection }) => protection);
  const { broken = [], working = [] } = Object.groupBy(kept, ({ isBroken }) => (isBroken ? "broken" : "working"));
  const riskyGaps = gaps.filter(isRisky);
  const harmlessGaps = gaps.filter(({ protection, isAffected }) => protection === "kept" && isAffected);
  const untouchedGaps = gaps.filter(({ isAffected }) => !isAffected);
  const unverifiedItems = [...describeChanges(unverified, quote), ...describeGaps(riskyGaps, quote)];
  const sections: Section[] = [
    { title: QUESTIONS, items: listQuestions(comparison, quote) },
    { title: "Lost protection", items: describeChanges(lost, quote) },
    { title: "Unverified protection", items: unverifiedItems },
    { title: "Broken", items: describeChanges(broken, quote) },
    { title: "Inherited settings", items: inherited.map((change) => describeInherited(change, quote)) },
    { title: "Changed", items: describeChanges(working, quote) },
    { title: "Unverified", items: describeGaps(harmlessGaps, quote) },
    { title: "New warnings", items: describeWarnings(warnings, quote) },
    { title: "Unverified, but not touched by this change", items: describeGaps(untouchedGaps, quote), isFolded: true },
  ];
  return sections.filter(({ items }) => items.length > 0);
}

function describeAssumption({ assumedClasses = [] }: LocatedComparison, quote: Quote): string {
  if (assumedClasses.length === 0) return "";
  const classes = `${assumedClasses.length === 1 ? "class" : "classes"} ${assumedClasses.map(quote).join(", ")}`;
  return `Assuming that HAPTIC serves the ${classes}: routes are evaluated as HAPTIC would serve them. Another controller may differ.\n`;
}

function summarize(comparison: LocatedComparison): string {
  const { routes, requests, changes, unverified: gaps, unchanged, untouchedRoutes = 0, leftOut = 0 } = comparison;
  const { lost = [], unverified = [], kept = [] } = Object.groupBy(changes, ({ protection }) => protection);
  const touched = gaps.filter(({ isAffected }) => isAffected);
  const rest = leftOut > 0 ? ` Not compared: ${count(leftOut, "part")} that the change does not touch.` : "";
  if (routes === 0 && touched.length > 0) return `No route was compared: ${touched.length} unverified.${rest}\n`;
  if (routes === 0 && untouchedRoutes > 0) {
    return `No effect on routes: the change leaves ${count(untouchedRoutes, "rendered route object")} as before.${rest}\n`;
  }
  if (routes === 0) return `No route was compared, because none of them is served.${rest}\n`;
  return (
    `Compared ${count(routes, "route")} with ${count(requests, "request")}: ${lost.length} lost protection, ` +
    `${unverified.length + touched.length} unverified, ${kept.length + comparison.inheriting} changed, ${unchanged} unchanged.${rest}\n`
  );
}

export function formatText(comparison: LocatedComparison): string {
  let text = "";
  for (const { title, items } of listSections(comparison, asText)) {
    const indented = items.map((lines) => `  ${lines.join("\n    ")}\n`);
    text += `${title}\n${indented.join("")}\n`;
  }
  return text + describeAssumption(comparison, asText) + summarize(comparison);
}

export function formatMarkdown(comparison: LocatedComparison, notes: readonly string[]): string {
  const sections = listSections(comparison, asCode);
  if (notes.length > 0) sections.push({ title: "Input", items: notes.map((note) => [asCode(note)]), isFolded: true });
  const summary = summarize(comparison) + describeAssumption(comparison, asCode);
  const hasQuestions = sections[0]?.title === QUESTIONS;
  let text = `## Changes to requests\n${hasQuestions ? "" : `\n**Nothing to decide.** ${summary}`}`;
  for (const { title, items, isFolded } of sections) {
    const end = isFolded ? "\n</details>\n" : "";
    text += isFolded ? `\n<details><summary>${title} (${items.length})</summary>\n\n` : `\n### ${title}\n\n`;
    for (const lines of items) {
      const next = `- ${lines.join("\n  - ")}\n`;
      if (text.length + next.length > MAX_MARKDOWN_LENGTH) {
        return `${text}${end}\nThis report is cut short. \`-o text\` prints all of it.\n`;
      }
      text += next;
    }
    text += title === QUESTIONS ? `\n${summary}` : end;
  }
  return text;
}

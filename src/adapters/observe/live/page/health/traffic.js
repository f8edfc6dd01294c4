/** Draws recent requests and response times as one bar for each minute. */
import { counted, make, number } from "../dom.js";
import { chip, muted, status } from "./cells.js";

/**
 * @typedef {{ requests: number, errors: number, statuses?: Record<string, number>, averageMs?: number,
 *   longestMs?: number }} Minute
 * @typedef {{ name: string, service?: string, minutes?: Minute[], otherRoutes?: number }} Source
 * @typedef {{ title: string, parts: Record<string, number> }} Bar Its parts are by their class in the style sheet.
 */

/** The tone of a status, by its first digit. @type {Record<string, string>} */
const TONES = { 3: "redirect", 4: "busy", 5: "bad" };

/** @param {number[]} counts */
const sum = (counts) => counts.reduce((a, b) => a + b, 0);

/** @param {number} ms */
export const duration = (ms) => {
  if (ms < 1) return "under 1\u00a0ms";
  return ms < 1_000 ? `${ms}\u00a0ms` : `${(ms / 1_000).toFixed(1)}\u00a0s`;
};

/** @param {Pick<Minute, "requests" | "errors">} minute */
const describe = ({ requests, errors }) => `${counted(requests, "request")}, ${number(errors)} failed`;

/** @param {Minute} minute @param {string} digit */
const countClass = ({ statuses = {} }, digit) =>
  sum(Object.entries(statuses).map(([label, count]) => (label.startsWith(digit) ? count : 0)));

/** @param {Bar[]} bars @param {string} summary @param {(peak: number) => string} format */
function chart(bars, summary, format) {
  const peak = Math.max(...bars.map(({ parts }) => sum(Object.values(parts))));
  const columns = bars.map(({ title, parts }, at) => {
    const age = bars.length - 1 - at;
    const column = make("div", { title: `${age === 0 ? "This minute" : `${counted(age, "minute")} ago`}: ${title}` });
    for (const [tone, value] of Object.entries(parts)) {
      if (value > 0) column.appendChild(make("span", { class: tone })).style.height = `${(100 * value) / peak}%`;
    }
    return column;
  });
  const graph = make("div", { class: "bars" }, ...columns);
  graph.role = "img";
  graph.ariaLabel = `${summary}, in the last ${bars.length} minutes`;
  const labels = [`${bars.length} minutes ago`, `peak ${format(peak)}`, "now"].map((text) => make("small", { text }));
  return [graph, make("div", { class: "axis" }, ...labels)];
}

/** The responses of all minutes, by status. @param {Minute[]} minutes */
function statusList(minutes) {
  /** @type {Map<string, number>} */
  const totals = new Map();
  for (const [label, count] of minutes.flatMap(({ statuses = {} }) => Object.entries(statuses))) {
    totals.set(label, (totals.get(label) ?? 0) + count);
  }
  const items = [...totals]
    .sort(([a], [b]) => a.localeCompare(b))
    .map(([label, count]) => make("li", {}, chip(label, TONES[label.charAt(0)]), ` × ${number(count)}`));
  return make("ul", { class: "statuses" }, ...items);
}

/** @param {Source} source @param {Node | string} summary @param {Node[]} content */
function figure({ name, service = name, otherRoutes = 0 }, summary, ...content) {
  const shared = `Includes the requests of ${counted(otherRoutes, "other route")} to this backend.`;
  const note = otherRoutes > 0 && content.length > 0 ? [make("small", { text: shared })] : [];
  return make("div", { class: "graph" }, make("p", {}, service, ": ", summary), ...content, ...note);
}

/** @param {Source} source */
export function trafficOf(source, hasStatuses = false) {
  const { minutes } = source;
  if (minutes === undefined) {
    return figure(source, muted("unknown. Only the leader has the counts, if the agents report them."));
  }
  const total = {
    requests: sum(minutes.map((each) => each.requests)),
    errors: sum(minutes.map((each) => each.errors)),
  };
  if (total.requests === 0) return figure(source, muted(`no request was seen in the last ${minutes.length} minutes.`));
  const bars = minutes.map((minute) => {
    const redirect = countClass(minute, "3");
    const warning = countClass(minute, "4");
    const other = minute.requests - minute.errors - redirect - warning;
    return { title: describe(minute), parts: { other, redirect, warning, failing: minute.errors } };
  });
  const summary = make("span", {}, counted(total.requests, "request"), " ");
  if (total.errors > 0) summary.append(status("failing", `${number(total.errors)} failed`));
  const statuses = hasStatuses ? [statusList(minutes)] : [];
  return figure(source, summary, ...chart(bars, describe(total), number), ...statuses);
}

/** Empty for TCP, without requests, and with agents that report no times. @param {Source} backend */
export function responsesOf(backend) {
  const { minutes = [] } = backend;
  const { averageMs, longestMs = 0 } = minutes.findLast((minute) => minute.averageMs !== undefined) ?? {};
  if (averageMs === undefined) return [];
  const bars = minutes.map((minute) => ({
    title: minute.averageMs === undefined ? "no request" : duration(minute.averageMs),
    parts: { time: minute.averageMs ?? 0 },
  }));
  const average = `${duration(averageMs)} on average`;
  const summary = make("span", {}, average, muted(`, slowest ${duration(longestMs)}`));
  return [figure(backend, summary, ...chart(bars, average, duration), statusList(minutes))];
}

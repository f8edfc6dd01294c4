/** The pieces that several views draw: health, a route's address, endpoints and certificates. */
import { counted, make } from "../dom.js";

/**
 * @typedef {"failing" | "warning" | "healthy" | "idle" | "unknown"} Health
 * @typedef {Record<"failing" | "warning" | "healthy", number> & Partial<Record<Health, number>>} Counts
 * @typedef {import("./findings.js").Finding} Finding
 * @typedef {{ name: string, service?: string, ready: number, total: number, up?: number,
 *   requestFinding?: Finding, percent?: number, isCanary?: boolean, isSelectable?: boolean, isUnused?: boolean }} Backend
 * @typedef {{ notAfter: string, daysLeft: number, isFallback?: boolean, secret?: string, names?: string[],
 *   issuer?: string, finding?: Finding }} Certificate
 * @typedef {{ id: string, health?: Health, host: string, hosts?: string[], path: string, match: string,
 *   conditions: string[], port?: number, object: string, policies: string[], certificate?: Certificate,
 *   access?: { open: "yes" | "no" | "unknown", checks: string[], isOpenDespiteChecks: boolean },
 *   backends: Backend[], answers?: number, findings: Finding[] }} Route
 */

/** Worst first. @type {Readonly<Record<Health, string>>} */
export const HEALTH_LABELS = {
  failing: "Failing",
  warning: "Warning",
  healthy: "Healthy",
  idle: "No traffic",
  unknown: "Unknown",
};
const HEALTHS = /** @type {Health[]} */ (Object.keys(HEALTH_LABELS));

/** The states that a table has, each with its count. @param {Counts} counts */
export const statesOf = (counts) =>
  HEALTHS.filter((health) => health in counts).map((health) => ({ health, count: counts[health] ?? 0 }));

export const MATCHES = /** @type {Record<string, string>} */ ({
  prefix: "path prefix",
  exact: "exact path",
  regex: "regular expression",
  default: "default backend",
  stream: "TCP or TLS stream",
  key: "map entry",
  none: "no route of its own",
  backend: "backend without a map entry",
});

/** @param {Counts} counts */
export const totalOf = (counts) => statesOf(counts).reduce((total, { count }) => total + count, 0);

/** @param {string} text @param {string} tone */
export const chip = (text, tone = "") => make("span", { class: `chip ${tone}`, text });

/** @param {string} text */
export const muted = (text) => make("span", { class: "muted", text });

/** Each health has its own shape as well as its color. @param {Health} health */
export const status = (health, text = HEALTH_LABELS[health]) => make("span", { class: `status ${health}`, text });

/** @param {{ health?: Health, findings: Finding[] }} row */
export function healthOf({ health, findings }) {
  if (health === undefined) return [];
  const onlyRejects = health === "warning" && findings.some(({ code }) => code === "OnlyRejections");
  return [status(health, onlyRejects ? "Rejecting" : undefined)];
}

/** `Kind namespace/name`, with the kind in a lighter color. @param {string} object */
export function objectName(object) {
  const [, kind, name = object] = /^(\S+ )(.*)/s.exec(object) ?? [];
  return make("span", { class: "object" }, ...(kind === undefined ? [] : [muted(kind)]), name);
}

/** Ready pods are no good news on a failing route. @param {Backend} backend @param {Health} [ofRoute] */
export function readiness({ ready, total, up = ready, isUnused, requestFinding }, ofRoute) {
  if (total === 0) return chip("no endpoints", isUnused === true ? "" : "bad");
  const text = up < ready ? `${up} of ${ready} up` : `${ready} of ${total} ready`;
  if (isUnused === true) return chip(text);
  if (up === 0) return chip(text, "bad");
  if (requestFinding?.severity === "error") return chip(`${text}, failing`, "bad");
  if (up < total) return chip(text, "busy");
  return chip(text, ofRoute === "failing" ? "" : "good");
}

/** Empty unless the route has several backends. @param {Backend} backend */
export function weight({ percent, isCanary, isSelectable }) {
  if (percent === undefined) return [];
  const share = `${isCanary === true ? "canary, " : ""}weight ${Number(percent.toPrecision(3))} %`;
  return [make("small", { class: "weight", text: isSelectable === true ? `${share}, or by header or cookie` : share })];
}

/** @param {Backend} backend @param {Health} [ofRoute] */
export function endpoints(backend, ofRoute) {
  const name = make("small", { text: backend.service ?? backend.name });
  return make("div", { class: "backend" }, readiness(backend, ofRoute), " ", name, " ", ...weight(backend));
}

/** @param {number} code */
export const fixedAnswer = (code) => chip(`HAProxy answers ${code}`, code >= 500 ? "bad" : "");

/** @param {Certificate["finding"]} finding */
function findingTone(finding) {
  if (finding === undefined) return "";
  return finding.severity === "error" ? "bad" : "busy";
}

/** @param {Certificate} certificate */
export function validity({ daysLeft, isFallback, finding }) {
  const tone = findingTone(finding);
  if (isFallback === true) return tone === "" ? muted("default certificate") : chip("default certificate", tone);
  if (daysLeft < 0) return chip("expired", "bad");
  if (tone === "bad") return chip("clients reject it", tone);
  return chip(daysLeft === 0 ? "under a day left" : `${counted(daysLeft, "day")} left`, tone);
}

/** @param {Route} route */
export function address({ host, hosts = [], path, match, object, backends }) {
  if (match === "backend") return [make("b", { text: backends[0]?.name ?? object })];
  if (match === "none") return [make("b", { text: hosts.join(", ") || host || object })];
  return [make("b", { text: host || "any host" }), make("span", { class: "path", text: path })];
}

/** A URL that the route could serve. @param {Route} route */
export function exampleUrl({ host, hosts = [], path, match, port, certificate }) {
  const name = (host || (hosts[0] ?? "")).replace("*", "www");
  if (match === "none" ? name === "" : !["prefix", "exact", "default", "key"].includes(match)) return undefined;
  const isTls = port === undefined ? certificate?.isFallback === false : certificate !== undefined;
  return `${isTls ? "https" : "http"}://${name || "example.com"}${port === undefined ? "" : `:${port}`}${path || "/"}`;
}

/** Leaves out the labels that have no value. @param {Record<string, (Node | string | undefined)[]>} facts */
export function factList(facts) {
  const items = Object.entries(facts).flatMap(([label, values]) => {
    const lines = values.flatMap((value) => (value === undefined || value === "" ? [] : [make("dd", {}, value)]));
    return lines.length === 0 ? [] : [make("dt", { text: label }), ...lines];
  });
  return make("dl", {}, ...items);
}

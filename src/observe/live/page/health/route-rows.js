/** A route as table rows. */
import { make } from "../dom.js";

/**
 * @typedef {{ name: string, ready: number, total: number }} Backend
 * @typedef {{ reason: string, message: string }} Warning
 * @typedef {{ notAfter: string, isFallback: boolean, daysLeft: number }} Certificate
 * @typedef {{ host: string, path: string, match: string, conditions: string[], port?: number, object: string,
 *   policies: string[], certificate?: Certificate, backends: Backend[], answers?: number, warnings: Warning[] }} Route
 */

const EXPIRY_WARNING_DAYS = 14;

const MATCHES = /** @type {Record<string, string>} */ ({
  prefix: "path prefix",
  exact: "exact path",
  regex: "regular expression",
  default: "default backend",
  stream: "TCP or TLS stream",
  key: "map entry",
});

const WITHOUT_ROUTE = /** @type {Record<string, string>} */ ({
  none: "No route of its own",
  backend: "Backend without a map entry",
});

/** @param {string} text @param {string} tone */
export const chip = (text, tone = "") => make("span", { class: `chip ${tone}`, text });

/** @param {Backend} backend */
export function endpoints({ name, ready, total }) {
  const text = total === 0 ? "no endpoints" : `${ready} of ${total} ready`;
  const tone = ready === 0 ? "bad" : ready < total ? "busy" : "good";
  return make("div", { class: "backend" }, chip(text, tone), " ", make("small", { text: name }));
}

/** @param {Warning} warning */
export const warningLine = ({ reason, message }) =>
  make("p", { class: "warning" }, make("b", { text: reason }), ` ${message}`);

/** @param {Certificate} certificate */
function expiry({ notAfter, isFallback, daysLeft }) {
  const date = make("small", { text: notAfter.slice(0, 10) });
  if (isFallback) return [make("span", { class: "muted", text: "default certificate" })];
  if (daysLeft < 0) return [chip("expired", "bad"), " ", date];
  const text = daysLeft === 0 ? "under a day left" : `${daysLeft} ${daysLeft === 1 ? "day" : "days"} left`;
  return [chip(text, daysLeft < EXPIRY_WARNING_DAYS ? "busy" : ""), " ", date];
}

/** @param {Route} route */
function address({ host, path, match, conditions, port }) {
  if (match in WITHOUT_ROUTE) return [make("span", { class: "muted", text: WITHOUT_ROUTE[match] ?? "" })];
  const details = [MATCHES[match], port === undefined ? "" : `port ${port}`, ...conditions.map((text) => `if ${text}`)];
  return [
    make("div", {}, make("b", { text: host || "any host" }), " ", make("code", { text: path })),
    make("small", { text: details.filter(Boolean).join(" · ") }),
  ];
}

/** A URL that the route could serve. @param {Route} route */
function exampleUrl({ host, path, match, port, certificate }) {
  if (!["prefix", "exact", "default", "key"].includes(match)) return undefined;
  const isTls = port === undefined ? certificate?.isFallback === false : certificate !== undefined;
  const authority = (host.replace("*", "www") || "example.com") + (port === undefined ? "" : `:${port}`);
  return `${isTls ? "https" : "http"}://${authority}${path || "/"}`;
}

/** @param {string} label Shown on narrow screens. @param {(Node | string)[]} content */
const cell = (label, content) => make("td", { data: { label } }, ...content);

/** @param {Route} route @param {(url: string) => void} onExplain */
export function routeRows(route, onExplain) {
  const { object, policies, certificate, backends, answers, warnings } = route;
  const url = exampleUrl(route);
  const button = make("button", { text: "Explain", title: url ?? "" });
  button.type = "button";
  button.addEventListener("click", () => onExplain(url ?? ""));
  const reply = answers === undefined ? [] : [chip(`HAProxy answers ${answers}`, answers >= 500 ? "bad" : "")];
  const rows = [
    make(
      "tr",
      {},
      make("td", { class: "address" }, ...address(route)),
      cell("Object", object === "" ? [] : [object]),
      cell(
        "Policies",
        policies.flatMap((name) => [chip(name), " "]),
      ),
      cell("Certificate", certificate === undefined ? [] : expiry(certificate)),
      cell("Endpoints", [...reply, ...backends.map(endpoints)]),
      make("td", { class: "action" }, ...(url === undefined ? [] : [button])),
    ),
  ];
  if (warnings.length > 0) {
    const all = make("td", {}, ...warnings.map(warningLine));
    all.colSpan = 6;
    rows.push(make("tr", { class: "warnings" }, all));
  }
  return make("tbody", {}, ...rows);
}

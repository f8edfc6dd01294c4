/** The view of one route, in the order in which a request meets its parts. */
import { byId, link, make, number, redraw } from "../dom.js";
import { bindKeys } from "../frame.js";
import { poll } from "./api.js";
import {
  address,
  exampleUrl,
  factList,
  fixedAnswer,
  healthOf,
  MATCHES,
  muted,
  objectName,
  readiness,
  status,
  validity,
  weight,
} from "./cells.js";
import { suggestUrl } from "./explain-box.js";
import { findingLine } from "./findings.js";
import { duration, responsesOf, trafficOf } from "./traffic.js";

/**
 * @typedef {{ name: string, state: string, detail?: string, averageMs?: number, longestMs?: number }} Server
 * @typedef {Omit<import("./cells.js").Route, "backends"> & { steps: { name: string, descriptions: string[] }[],
 *   minutes?: import("./traffic.js").Minute[],
 *   backends: (import("./cells.js").Backend & import("./traffic.js").Source & { servers: Server[] })[] }} Route
 */

/** Any other state is a failure. @type {Record<string, import("./cells.js").Health | undefined>} */
const SERVER_HEALTH = { up: "healthy", draining: "warning", "not ready": "warning" };

const OPENNESS = { yes: "to everyone", no: "no", unknown: "unknown" };

/** @param {Route} route */
function certificateFacts({ certificate }) {
  if (certificate === undefined) return [muted("None. HAProxy does not end TLS for this route.")];
  const { secret, names = [], issuer, notAfter, isFallback } = certificate;
  return [
    factList({
      State: [validity(certificate)],
      Secret: [secret && !isFallback ? link("certificates", { object: `Secret ${secret}` }, secret) : secret],
      Names: names,
      Issuer: [issuer],
      Expires: [`${notAfter.slice(0, 16).replace("T", " ")} UTC`],
    }),
  ];
}

/** @param {Route} route */
const ruleFacts = ({ host, path, match, port, conditions, access }) => [
  factList({
    Host: [host || (match === "none" || match === "backend" ? "" : "any")],
    Port: [port?.toString()],
    Path: [path && make("code", { text: path })],
    Match: [MATCHES[match]],
    "Only if": conditions,
    Open: [access && OPENNESS[access.open]],
    Checks: access?.checks ?? [],
  }),
];

/** @param {Route} route */
function stepList({ steps }) {
  if (steps.length === 0) return [muted("None.")];
  const items = steps.map(({ name, descriptions }) =>
    make("li", {}, make("b", { text: name }), ...descriptions.map((text) => make("p", { class: "muted", text }))),
  );
  return [make("ol", { class: "steps" }, ...items)];
}

/** @param {Server} server @param {import("./cells.js").Health} [ofRoute] */
function serverLine({ name, state, detail, averageMs, longestMs = 0 }, ofRoute) {
  const health = state === "up" && ofRoute === "failing" ? "unknown" : (SERVER_HEALTH[state] ?? "failing");
  const label = state === "unknown" ? muted("ready") : status(health, state);
  const time = averageMs === undefined ? "" : `${duration(averageMs)} on average, slowest ${duration(longestMs)}`;
  const notes = [detail, time].flatMap((text) => (text ? [make("small", { text })] : []));
  return make("li", {}, make("code", { text: name }), label, ...notes);
}

/** @param {Route} route */
function serverList({ answers, backends, health }) {
  if (answers !== undefined) {
    return [fixedAnswer(answers), make("p", { class: "muted", text: "No pod gets the request." })];
  }
  if (backends.length === 0) return [muted("None are declared.")];
  return backends.map((backend) => {
    const { name, service = name, servers, total } = backend;
    const more = total > servers.length ? [make("li", {}, muted(`and ${number(total - servers.length)} more`))] : [];
    return make(
      "div",
      { class: "servers" },
      make("h3", {}, service, " ", readiness(backend, health)),
      ...weight(backend),
      make("ul", {}, ...servers.map((server) => serverLine(server, health)), ...more),
    );
  });
}

/** @param {string} title @param {(Node | string)[]} content */
const stage = (title, content) => make("section", { id: title.toLowerCase() }, make("h2", { text: title }), ...content);

/** @param {import("./api.js").Basis & { route: Route }} data */
function show({ route }) {
  const { object, health, findings } = route;
  redraw(byId("address"), route.id, () => address(route));
  document.title = `${byId("address").textContent} · HAPTIC`;
  redraw(byId("owner"), object, () => (object ? [link("routes", { object }, objectName(object))] : []));
  redraw(byId("routeHealth"), [health, findings], () => healthOf(route));
  byId("attention").hidden = findings.length === 0;
  redraw(byId("findings"), findings, () => findings.map((finding) => findingLine(finding)));
  redraw(byId("stages"), route, () =>
    route.match === "none"
      ? []
      : [
          stage("Certificate", certificateFacts(route)),
          stage("Rule", ruleFacts(route)),
          stage("Steps", stepList(route)),
          stage("Servers", serverList(route)),
        ],
  );
  const graphs = route.minutes === undefined ? route.backends : [{ name: "This route", minutes: route.minutes }];
  byId("traffic").hidden = graphs.length === 0;
  redraw(byId("graphs"), graphs, () => graphs.map((each) => trafficOf(each, route.minutes !== undefined)));
  redraw(byId("times"), route.backends, () => route.backends.flatMap(responsesOf));
  byId("responses").hidden = !byId("times").hasChildNodes();
  suggestUrl(exampleUrl(route) ?? "");
}

bindKeys({ e: ["explain", () => byId("url").focus()] });
poll("route", show);

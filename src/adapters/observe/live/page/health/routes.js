/** The Routes view. */
import { button, byId, link, make } from "../dom.js";
import { bindKeys } from "../frame.js";
import { address, chip, endpoints, exampleUrl, fixedAnswer, MATCHES, objectName, validity } from "./cells.js";
import { explain } from "./explain-box.js";
import { SEARCH_KEY, startTable } from "./table.js";

/** @typedef {import("./cells.js").Route} Route */

/** @param {Route} route */
function match(route) {
  const { id, port, conditions } = route;
  const details = [MATCHES[route.match], port && `port ${port}`, ...conditions.map((text) => `if ${text}`)];
  return [link("route", { id }, ...address(route)), make("small", { text: details.filter(Boolean).join(" · ") })];
}

/** @param {Route} route */
function action(route) {
  const url = exampleUrl(route);
  if (url === undefined) return [];
  return [button({ id: `explain-${route.id}`, class: "quiet", text: "Explain", title: url }, () => void explain(url))];
}

/** @param {Route} route */
const policyChips = ({ policies, access }) => [
  ...policies.flatMap((name) => [chip(name), " "]),
  ...(access?.isOpenDespiteChecks === true ? [chip("open to everyone", "busy")] : []),
];

/** @type {import("./table.js").Column<Route>[]} */
const columns = [
  { label: "Host and path", name: "host", isSortable: true, draw: match },
  { label: "Object", name: "object", isSortable: true, draw: ({ object }) => (object ? [objectName(object)] : []) },
  { label: "Policies", name: "policies", draw: policyChips },
  {
    label: "Certificate",
    name: "expiry",
    isSortable: true,
    draw: ({ certificate }) => (certificate ? [validity(certificate)] : []),
  },
  {
    label: "Endpoints",
    name: "endpoints",
    isSortable: true,
    draw: ({ answers, backends, health }) =>
      answers === undefined ? backends.map((backend) => endpoints(backend, health)) : [fixedAnswer(answers)],
  },
  { label: "Actions", name: "action", draw: action },
];

startTable({
  view: "routes",
  title: "Routes",
  noun: "route",
  searchHint: "Host, path, object, policy or finding",
  columns,
  whenEmpty: ({ isCustom }) =>
    isCustom === true
      ? "The templates declare no backends. You can still explain a URL."
      : "No routes yet. If you have created one, check its ingress class or its parentRefs.",
  note: ({ isCustom }) =>
    isCustom === true
      ? "These are custom templates. The list has their declared backends, and the map entries that lead to them."
      : "",
});
bindKeys({ ...SEARCH_KEY, e: ["explain", () => byId("url").focus()] });

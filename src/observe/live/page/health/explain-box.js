/** The form that shows how HAProxy would handle a request for a URL. */
import { byId, make } from "../dom.js";
import { call, messageOf } from "./route-api.js";
import { chip, endpoints, warningLine } from "./route-rows.js";

/**
 * @typedef {{ object: string, match?: string, reason?: string }} Rule
 * @typedef {{ outcome: string, status?: number, cause?: { message: string, fix: string }, conditions: string[],
 *   listener: { frontend: string, podPort: number, owner?: string }, alsoServedBy: string[],
 *   certificate?: { names: string[], notAfter: string }, rule?: Rule, otherRules: Rule[], moreRules: number,
 *   steps: { name: string, answered?: number }[], backend?: import("./route-rows.js").Backend,
 *   warnings: import("./route-rows.js").Warning[] }} Answer
 */

const input = /** @type {HTMLInputElement} */ (byId("url"));
const method = /** @type {HTMLSelectElement} */ (byId("method"));
const output = byId("answer");

/** @param {(string | undefined)[]} parts */
const join = (...parts) => parts.filter(Boolean).join(", ");

/** @param {Answer} response */
function result({ outcome, status = 0 }) {
  if (outcome === "forwarded") return chip("The request reaches a pod", "good");
  if (outcome === "passthrough") return chip("The connection is passed to a pod", "good");
  if (outcome === "closed") return chip("No response", "bad");
  return chip(`HAProxy answers ${status}`, status < 400 ? "" : status < 500 ? "busy" : "bad");
}

/** @param {Answer} response @param {boolean} hadQuery */
function describe(response, hadQuery) {
  const { cause, listener, certificate, rule, steps, backend, moreRules } = response;
  const chain = steps.flatMap(({ name, answered }) => [
    answered === undefined ? chip(name) : chip(`${name}: answers ${answered}`, "busy"),
    " ",
  ]);
  /** @type {Record<string, (Node | string | undefined)[]>} */
  const facts = {
    Result: [result(response)],
    Cause: [cause?.message],
    "Next step": [cause?.fix],
    Note: [...response.conditions, hadQuery ? "The query was left out. haptic explain sends it." : undefined],
    Listener: [join(listener.owner, `frontend ${listener.frontend}`, `pod port ${listener.podPort}`)],
    "Also on": response.alsoServedBy,
    Certificate: [certificate && join(...certificate.names, `valid until ${certificate.notAfter.slice(0, 10)}`)],
    Rule: [rule && join(rule.object, rule.match)],
    "Other rules": [
      ...response.otherRules.map(({ object, match, reason }) => `${join(object, match)}: ${reason}`),
      moreRules === 0 ? undefined : `and ${moreRules} more`,
    ],
    Policies: chain.length === 0 ? [] : [make("div", {}, ...chain)],
    Endpoints: [backend && endpoints(backend)],
    Warnings: response.warnings.map(warningLine),
  };
  const items = Object.entries(facts).flatMap(([label, values]) => {
    const lines = values.flatMap((value) => (value === undefined ? [] : [make("dd", {}, value)]));
    return lines.length === 0 ? [] : [make("dt", { text: label }), ...lines];
  });
  return make("dl", {}, ...items);
}

/** @param {"running" | "done" | "failed"} state @param {Node} content */
function show(state, content) {
  output.dataset["state"] = state;
  output.replaceChildren(content);
  byId("ask").setAttribute("aria-disabled", String(state === "running"));
}

/** Explains the given URL, or else the one in the box. @param {string} [url] */
export async function explain(url = input.value) {
  output.closest("section")?.scrollIntoView({ block: "nearest" });
  if (output.dataset["state"] === "running") return;
  input.value = url;
  show("running", make("p", { class: "empty", text: "Starting a private HAProxy…" }));
  try {
    const body = JSON.stringify({ url, method: method.value });
    const response = await call("explain", { method: "POST", headers: { "content-type": "application/json" }, body });
    show("done", describe(response, /^[^#]*\?/.test(url)));
  } catch (error) {
    show("failed", make("p", { class: "notice bad", text: messageOf(error) }));
  }
}

byId("explain").addEventListener("submit", (event) => {
  event.preventDefault();
  void explain();
});

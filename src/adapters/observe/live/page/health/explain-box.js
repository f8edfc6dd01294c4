/** The form that shows how HAProxy would handle a request for a URL. */
import { byId, make } from "../dom.js";
import { call, messageOf } from "./api.js";
import { chip, endpoints, factList } from "./cells.js";
import { findingLine } from "./findings.js";

/**
 * @typedef {{ object: string, match?: string, reason?: string }} Rule
 * @typedef {{ object?: string, reason: string, message: string, severity?: "error" | "warning", fix?: string }} Warning
 * @typedef {{ outcome: string, status?: number, cause?: { reason: string, message: string, fix: string }, conditions: string[],
 *   basis?: { description: string }, notChecked?: string[],
 *   listener: { frontend: string, podPort: number, owner?: string }, alsoServedBy: string[],
 *   certificate?: { names: string[], notAfter: string, secret?: string, finding?: import("./findings.js").Finding },
 *   rule?: Rule, otherRules: Rule[], moreRules: number,
 *   steps: { name: string, answered?: number }[], backend?: import("./cells.js").Backend,
 *   requestFinding?: import("./findings.js").Finding, warnings: Warning[] }} Answer
 */

const input = /** @type {HTMLInputElement} */ (byId("url"));
const method = /** @type {HTMLSelectElement} */ (byId("method"));
/** The controller itself gives up after 30 seconds. */
const TIMEOUT_MS = 40_000;
const output = byId("answer");
let newest = { url: "", method: "" };

/** @param {(string | undefined)[]} parts */
const join = (...parts) => parts.filter(Boolean).join(", ");

/** @param {number} status */
function statusTone(status) {
  if (status < 400) return "";
  return status < 500 ? "busy" : "bad";
}

/** @param {Answer} response */
function result({ outcome, status = 0, cause }) {
  if (cause?.reason === "redirect_loop") return chip("Redirect loop", "bad");
  if (outcome === "forwarded") return chip("Forwarded to a pod, which was not contacted", "good");
  if (outcome === "passthrough") return chip("Passed through to a pod, which was not contacted", "good");
  if (outcome === "closed") return chip("No response", "bad");
  return chip(`HAProxy answers ${status}`, statusTone(status));
}

/** @param {Answer} response @param {typeof newest} query */
function describe(response, { method, url }) {
  const hadQuery = /^[^#]*\?/.test(url);
  const { cause, listener, certificate, rule, steps, backend, moreRules } = response;
  const chain = steps.flatMap(({ name, answered }) => [
    answered === undefined ? chip(name) : chip(`${name}: answers ${answered}`, "busy"),
    " ",
  ]);
  const isRejected = certificate?.finding?.severity === "error";
  return factList({
    Request: [`${method} ${url.replace(/[?#].*/s, "")}, from the client 192.0.2.1`],
    Result: [isRejected ? chip("Clients reject the certificate", "bad") : undefined, result(response)],
    "Recent requests": [backend?.requestFinding, response.requestFinding].map((each) => each && findingLine(each)),
    Cause: [cause?.message],
    "Next step": [cause?.fix],
    Note: [...response.conditions, hadQuery ? "The query was left out. haptic explain sends it." : undefined],
    Listener: [
      join(listener.owner, listener.frontend && `frontend ${listener.frontend}, pod port ${listener.podPort}`),
    ],
    "Also on": response.alsoServedBy,
    Certificate: [
      certificate &&
        join(
          certificate.secret && `Secret ${certificate.secret}`,
          ...certificate.names,
          `expiry ${certificate.notAfter.slice(0, 10)}`,
        ),
    ],
    Rule: [rule && join(rule.object, rule.match)],
    "Other rules": [
      ...response.otherRules.map(({ object, match, reason }) => `${join(object, match)}: ${reason}`),
      moreRules === 0 ? undefined : `and ${moreRules} more`,
    ],
    Policies: chain.length === 0 ? [] : [make("div", {}, ...chain)],
    Endpoints: [backend && endpoints(backend)],
    "Based on": [response.basis?.description],
    "Not checked": response.notChecked ?? [],
    Findings: response.warnings.map(({ object = "", reason, message, severity = "warning", fix = "" }) =>
      findingLine({ object, code: reason, severity, cause: message, fix }, rule?.object),
    ),
  });
}

/** @param {"running" | "done" | "failed"} state @param {Node} content */
function show(state, content) {
  output.dataset["state"] = state;
  output.replaceChildren(content);
  byId("ask").setAttribute("aria-disabled", String(state === "running"));
}

/** Fills the box, unless the user has typed in it. @param {string} url */
export function suggestUrl(url) {
  input.defaultValue = url;
}

/** Explains the given URL, or else the one in the box. @param {string} [url] */
export async function explain(url = input.value) {
  output.closest("section")?.scrollIntoView({ block: "nearest" });
  input.value = url;
  const query = { url, method: method.value };
  newest = query;
  // The controller runs one explanation at a time, so the newest waits for the running one.
  if (output.dataset["state"] === "running") return;
  show("running", make("p", { class: "empty", text: "Starting a private HAProxy…" }));
  try {
    const body = JSON.stringify(query);
    const headers = { "content-type": "application/json" };
    const response = await call("explain", { method: "POST", headers, body, signal: AbortSignal.timeout(TIMEOUT_MS) });
    show("done", describe(response, query));
  } catch (error) {
    show("failed", make("p", { class: "notice bad", text: messageOf(error) }));
  }
  if (newest.url !== url || newest.method !== query.method) await explain(newest.url);
}

byId("explain").addEventListener("submit", (event) => {
  event.preventDefault();
  void explain();
});

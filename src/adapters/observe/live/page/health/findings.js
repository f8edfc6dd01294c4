/** Draws findings: an object, a cause and a fix. */
import { button, make } from "../dom.js";
import { request } from "../request.js";
import { objectName } from "./cells.js";

/**
 * @typedef {{ object: string, code: string, severity: "error" | "warning", cause: string, fix: string,
 *   hasMessage?: boolean }} Finding
 */

const TIMESTAMP = /\b(\d{4}-\d\d-\d\d)T(\d\d:\d\d):[\d.]+Z/g;

/** A message can quote rendered output, so it loads only on request. @param {{ object: string, code: string }} fault */
export function messageButton({ object, code }) {
  const output = make("pre", { class: "message notice" });
  const load = async () => {
    /** @type {{ object: string, reason: string, message: string }[] | undefined} */
    const faults = await request("../debug/vars/faults")
      .then((response) => (response.ok ? response.json() : undefined))
      .catch(() => undefined);
    const own = faults?.filter((fault) => fault.object === object && fault.reason === code);
    output.textContent =
      own === undefined ? "The message cannot be loaded." : own.map(({ message }) => message).join("\n") || "Resolved.";
  };
  output.ariaLive = "polite";
  return [button({ class: "quiet", text: "Show message" }, () => void load()), output];
}

/** Sets the commands that a text has in backticks as code. @param {string} text */
const withCode = (text) =>
  text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 0 ? part : make("code", { text: part })));

/** @param {Finding} finding @param {(Node | string)[]} subject Stands before the cause. */
export function causeAndFix(finding, subject = []) {
  const { cause, fix, code, hasMessage } = finding;
  return [
    make("p", { class: "cause", title: code }, ...subject, cause.replaceAll(TIMESTAMP, "$1 $2 UTC")),
    ...(fix === "" ? [] : [make("p", { class: "fix" }, make("b", { text: "Fix " }), ...withCode(fix))]),
    ...(hasMessage === true ? messageButton(finding) : []),
  ];
}

/** @param {Finding} finding @param {string} [context] The object that the reader is looking at, which is not repeated. */
export function findingLine(finding, context) {
  const subject = [context, ""].includes(finding.object) ? [] : [objectName(finding.object), ": "];
  return make("div", { class: `finding ${finding.severity}` }, ...causeAndFix(finding, subject));
}

/**
 * Draws the panels that show current state: leadership, validation, unresolved problems, pods and watched resources.
 */
import { byId, counted, dayAndTime, flash, make, ms, redraw, setText, short } from "../dom.js";
import { messageButton } from "../health/findings.js";
import { modeClass, modeLabel } from "./state-labels.js";

/**
 * @typedef {{ id: string, name: string, address: string, haproxy: string, applied: string, running: string, lastGood: string,
 *   last?: { mode: string, ok: boolean, tookMs: number, at: number } }} Pod
 * @typedef {{ term: { leading: boolean, epoch: number, render: number, leader: string }, gate: string, published: string, serving: { generation: number } | null,
 *   held: { object: string, reason: string, since: string }[], stores: { alias: string, objects: number, revision: number }[],
 *   pods: Pod[], counters: Record<string, number> }} Panels
 */

const GATE = /** @type {Record<string, string>} */ ({
  "": "Standby: this replica renders but does not deploy.",
  closed: "The first plan is validated before it is deployed.",
  open: "Plans are deployed at once and validated in the background.",
  holding: "HAProxy rejected a plan. Deployments wait for a valid one.",
  pinned: "HAProxy rejected consecutive plans. The last valid one stays active.",
});

const PUBLISHED = /** @type {Record<string, [text: string, tone: string]>} */ ({
  nothing: ["nothing published", "quiet"],
  waiting: ["publishing", ""],
  published: ["published", "good"],
});

/** @type {Map<string, number>} */
const revisions = new Map();

/** @param {Panels} panels */
export function showPanels(panels) {
  const { term, gate, published, serving, held, stores, pods, counters } = panels;
  chips([
    term.leading ? ["leading", "good"] : [term.leader === "" ? "no leader" : `following ${term.leader}`, "quiet"],
    [`epoch ${term.epoch}`, ""],
    serving === null ? ["no active configuration", "bad"] : [`generation ${serving.generation}`, ""],
    [counted(counters["renders"] ?? 0, "render"), ""],
    [counted(counters["reloads"] ?? 0, "reload"), ""],
    ...(term.leading ? [PUBLISHED[published] ?? [`not published: ${published}`, "bad"]] : []),
  ]);
  setText("gate", GATE[gate] ?? gate);
  byId("gate").dataset["gate"] = gate;
  showHeld(held);
  showPods(pods);
  showStores(stores);
}

/** @param {[text: string, tone: string][]} texts */
function chips(texts) {
  byId("chips").replaceChildren(...texts.map(([text, tone]) => make("li", { class: `chip ${tone}`, text })));
}

/** @param {Panels["held"]} held */
function showHeld(held) {
  /** @param {Panels["held"][number]} fault */
  const item = ({ object, reason, since }) =>
    make(
      "li",
      { class: "fault", data: { object, reason } },
      make("b", { text: reason }),
      make("span", { text: object }),
      make("time", { text: `since ${dayAndTime(new Date(since))}` }),
      ...messageButton({ object, code: reason }),
    );
  const none = make("li", { class: "fine", text: "No faults." });
  redraw(byId("held"), [new Date().toDateString(), held], () => (held.length === 0 ? [none] : held.map(item)));
}

/** @param {boolean} hasFailed @param {boolean} hasNewestPlan */
function podTone(hasFailed, hasNewestPlan) {
  if (hasFailed) return "bad";
  return hasNewestPlan ? "good" : "busy";
}

/** @param {readonly Pod[]} pods */
function showPods(pods) {
  const newest = mostCommon(pods.map((pod) => pod.applied));
  byId("pods").replaceChildren(
    ...(pods.length === 0
      ? [make("li", { class: "empty", text: "No HAProxy pods found." })]
      : pods
          .toSorted((a, b) => (a.name < b.name ? -1 : 1))
          .map((pod) => {
            const { last } = pod;
            const same = pod.applied !== "" && pod.applied === newest;
            return make(
              "li",
              { data: { pod: pod.name, applied: pod.applied, mode: last?.mode ?? "" } },
              make("span", { class: `dot ${podTone(last?.ok === false, same)}` }),
              make("b", { text: pod.name }),
              make("span", {
                class: "muted",
                text: pod.haproxy === "" ? "HAProxy is not running" : `HAProxy ${pod.haproxy}`,
              }),
              make(
                "span",
                { class: "plan" },
                "plan ",
                make("code", { text: short(pod.applied), title: pod.applied }),
                pod.running === pod.applied ? "" : " · loaded ",
                pod.running === pod.applied ? "" : make("code", { text: short(pod.running) }),
                pod.lastGood === pod.applied ? " · validated" : " · last good ",
                pod.lastGood === pod.applied ? "" : make("code", { text: short(pod.lastGood) }),
              ),
              last ? make("span", { class: modeClass(last), text: `${modeLabel(last.mode)} ${ms(last.tookMs)}` }) : "",
            );
          })),
  );
}

/** @param {readonly string[]} words */
function mostCommon(words) {
  return words.toSorted(
    (a, b) => words.filter((word) => word === b).length - words.filter((word) => word === a).length,
  )[0];
}

/** @param {Panels["stores"]} stores */
function showStores(stores) {
  byId("stores").replaceChildren(
    ...(stores.length === 0
      ? [make("li", { class: "empty", text: "No active configuration." })]
      : stores.map(({ alias, objects, revision }) => {
          const item = make(
            "li",
            { data: { alias, objects: String(objects) }, title: `revision ${revision}` },
            make("span", { text: alias }),
            make("b", { text: objects.toLocaleString("en") }),
          );
          if (revisions.has(alias) && revisions.get(alias) !== revision) flash(item, "stepped");
          revisions.set(alias, revision);
          return item;
        })),
  );
}

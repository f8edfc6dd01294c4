/** The Health view's list of recent changes. */
import { byId, dayAndTime, make, redraw, setText } from "../dom.js";
import { modeLabel } from "../statecharts/state-labels.js";
import { BATCH_NOTE, cause, stateLabel, tone } from "../statecharts/traces.js";
import { chip, muted } from "./cells.js";

/** @typedef {Omit<import("../statecharts/traces.js").RenderTrace, "pods">} Change */

const SHOWN = 8;

/** @param {number} at */
function timeOf(at) {
  const date = new Date(at);
  const element = make("time", { text: dayAndTime(date), title: date.toString() });
  element.dateTime = date.toISOString();
  return element;
}

/** @param {Change} change */
function item(change) {
  const note = [...change.modes.map(modeLabel), ...(change.isBatch ? [BATCH_NOTE] : [])].join(", ");
  const outcome = make("span", { class: "outcome" }, muted(note), " ", chip(stateLabel(change), tone(change)));
  return make("li", {}, timeOf(change.at), make("span", { text: cause(change) }), outcome);
}

/** @param {{ changes?: Change[], isLeader: boolean }} summary */
export function showChanges({ changes = [], isLeader }) {
  const known = isLeader ? changes : [];
  // One busy object must not fill the list, so only its newest change is shown at first.
  const latest = [...Map.groupBy(known, cause).values()].slice(0, SHOWN).flatMap((group) => group.slice(0, 1));
  const older = known.filter((change) => !latest.includes(change));
  setText(
    "noChanges",
    isLeader ? "Nothing has changed since this controller became the leader." : "Only the leader knows.",
  );
  byId("noChanges").hidden = known.length > 0;
  byId("older").hidden = older.length === 0;
  setText("olderCount", `${older.length} older or repeated`);
  const today = new Date().toDateString();
  redraw(byId("changes"), [today, known], () => latest.map(item));
  redraw(byId("olderChanges"), [today, older], () => older.map(item));
}

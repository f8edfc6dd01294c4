/**
 * The live page's Statecharts view. The server streams one full frame and then updates (ticks), with
 * bus events, actor states, render traces and panel data.
 */
import { Charts } from "./charts.js";
import { isOld, showAge } from "../data-age.js";
import { button, byId, clock, make, number, redraw, setText } from "../dom.js";
import { cause, isEmptyDriftCheck, row, stateLabel } from "./traces.js";
import { ComponentMap } from "./map.js";
import { showPanels } from "./panels.js";
import { followStream } from "./stream.js";
import { bindKeys } from "../frame.js";

/**
 * @typedef {{ number: number, at: number, type: string, source: string, id: string, fields: Record<string, unknown> }} BusEvent
 * @typedef {import("./map.js").Actor} Actor
 * @typedef {import("./traces.js").RenderTrace} RenderTrace
 * @typedef {import("./panels.js").Panels} Panels
 * @typedef {{ about: Record<string, string>, count: number, events: BusEvent[], actors: Actor[], lives: RenderTrace[], panels: Panels }} Full
 * @typedef {{ count: number, left: number, events: BusEvent[], flows: Record<string, number>, actors: Actor[], gone: string[],
 *   lives: RenderTrace[], panels?: Panels }} Tick
 */

const EVENTS_KEPT = 600;
const EVENTS_SHOWN = 200;
const MAX_TRACES = 40;

const charts = new Charts(byId("actors"), byId("chart"));
const map = new ComponentMap(byId("map"), (machine) => {
  charts.chooseMachine(machine);
  syncButtons();
});

/** @type {BusEvent[]} */
let events = [];
/** Newest first. @type {Map<number, RenderTrace>} */
let traces = new Map();
/** @type {Map<string, string>} */
const podNames = new Map();
let followed = "";
let paused = false;
/** @type {(() => void) | undefined} */
let stopStream;
let count = 0;
let dropped = 0;
let lastCount = 0;
let lastCountAt = performance.now();
let frame = 0;

/** @param {string} pod */
const nameOf = (pod) => podNames.get(pod) ?? pod.slice(0, 8);

/** @param {Panels} panels */
function takePanels(panels) {
  for (const pod of panels.pods) podNames.set(pod.id, pod.name.replace(/^.*\//, ""));
  charts.names = podNames;
  podCount = panels.pods.length;
  showPanels(panels);
}
let podCount = 0;

/** @param {Full} full */
function takeFull(full) {
  const { about } = full;
  byId("who").textContent =
    `${about["identity"]} · ${about["namespace"]}/${about["config"]} · HAProxy ${about["haproxy"]}`;
  byId("who").title = byId("who").textContent;
  events = full.events;
  traces = new Map(full.lives.map((trace) => [trace.key, trace]));
  count = full.count;
  lastCount = count;
  takePanels(full.panels);
  charts.reset(full.actors);
  draw();
}

/** @param {Tick} tick */
function takeTick(tick) {
  count = tick.count;
  dropped += tick.left;
  events.push(...tick.events);
  if (events.length > EVENTS_KEPT) events.splice(0, events.length - EVENTS_KEPT);
  if (tick.lives.length > 0) {
    const merged = new Map(tick.lives.map((trace) => [trace.key, trace]));
    for (const [key, trace] of traces) if (!merged.has(key) && !isEmptyDriftCheck(trace)) merged.set(key, trace);
    traces = new Map([...merged].toSorted(([, a], [, b]) => b.at - a.at || a.key - b.key).slice(0, MAX_TRACES));
  }
  if (tick.panels !== undefined) takePanels(tick.panels);
  charts.update(tick.actors, tick.gone);
  map.light(tick.flows);
  draw(tick);
}

/**
 * Schedules a redraw of what changed, at most once per animation frame.
 * @param {Tick} [tick]
 */
function draw(tick) {
  showAge(Date.now());
  showStatus("live", "good");
  pending.events ||= tick === undefined || tick.events.length > 0;
  pending.traces ||= tick === undefined || tick.lives.length > 0 || tick.panels !== undefined;
  if (frame !== 0) return;
  frame = requestAnimationFrame(() => {
    frame = 0;
    map.show([...charts.actors.values()], podCount);
    if (pending.events) drawEvents();
    if (pending.traces) drawTraces();
    pending = { events: false, traces: false };
  });
}
let pending = { events: false, traces: false };

function drawTraces() {
  const current = [...traces.values()].find(({ id }) => id === followed);
  setText("followedWhat", current === undefined ? "" : `${cause(current)}: ${stateLabel(current)}`);
  byId("noTraces").hidden = traces.size > 0;
  redraw(byId("traces"), [[...traces.values()], [...podNames], followed], () =>
    [...traces.values()].map((trace) => {
      const drawn = row(trace, nameOf, follow);
      drawn.classList.toggle("followed", followed === trace.id);
      drawn.classList.toggle("dimmed", followed !== "" && followed !== trace.id);
      return drawn;
    }),
  );
}

function drawEvents() {
  const words = /** @type {HTMLInputElement} */ (byId("filter")).value.trim().toLowerCase();
  /** @type {HTMLElement[]} */
  const shown = [];
  for (let index = events.length - 1; index >= 0 && shown.length < EVENTS_SHOWN; index -= 1) {
    const event = events[index];
    if (event === undefined || (followed !== "" && event.id !== followed)) continue;
    if (
      words !== "" &&
      !`${event.source} ${event.type} ${event.id} ${JSON.stringify(event.fields)}`.toLowerCase().includes(words)
    ) {
      continue;
    }
    shown.push(line(event));
  }
  byId("events").replaceChildren(
    ...(shown.length === 0 ? [make("li", { class: "empty", text: "No event matches." })] : shown),
  );
}

/** @param {string} key @param {unknown} value */
function formatField(key, value) {
  if (key === "planId") return String(value).slice(0, 8);
  if (key === "pod") return nameOf(String(value));
  return Array.isArray(value) ? value.join(", ") : String(value);
}

/** @param {BusEvent} event */
function line({ at, type, source, id, fields }) {
  const follower = button({ class: "id", text: id, title: "Follow this change through the page" }, () => follow(id));
  const facts = Object.entries(fields).map(([key, value]) => {
    const text = formatField(key, value);
    return make("span", { class: "fact" }, make("i", { text: key === "planId" ? "plan" : key }), ` ${text}`);
  });
  return make(
    "li",
    { data: { type, id } },
    make("time", { text: clock(at) }),
    make("span", { class: "source", text: source === "" ? "controller" : source }),
    make("b", { class: family(type), text: type }),
    make("span", { class: "facts" }, ...facts),
    follower,
  );
}

/** @param {string} type */
function family(type) {
  if (/FAILED|FAULTED|REJECTED|INVALID|HELD|PINNED|UNREACHABLE|DEPOSED|MISSING|ERRORED|REVERTED/.test(type)) {
    return "bad";
  }
  if (/APPLIED|PASSED|COMPLETED|RECOVERED|ACCEPTED/.test(type)) return "good";
  return "";
}

/** @param {string} id */
function follow(id) {
  followed = followed === id ? "" : id;
  byId("following").hidden = followed === "";
  byId("followed").textContent = followed;
  drawEvents();
  drawTraces();
}

/** A hidden tab leaves the stream to the others, because the browser may put it to sleep. */
function syncStream() {
  stopStream?.();
  if (paused || document.hidden) return;
  stopStream = followStream({ full: takeFull, tick: takeTick, lost: () => showStatus("reconnecting", "bad") });
}

/** @param {string} text @param {string} tone */
function showStatus(text, tone) {
  setText("connection", text);
  byId("connection").className = `chip ${tone}`;
  document.body.dataset["connection"] = text;
}

function syncButtons() {
  byId("all").setAttribute("aria-pressed", String(charts.all));
}

function togglePause() {
  paused = !paused;
  byId("pause").setAttribute("aria-pressed", String(paused));
  byId("pause").textContent = paused ? "Resume" : "Pause";
  syncStream();
  if (paused) showStatus("paused", "busy");
}

function toggleAll() {
  charts.all = !charts.all;
  charts.arrange();
  syncButtons();
}

/** @param {number} rate */
function formatRate(rate) {
  if (rate < 0.05) return "0";
  return rate < 10 ? rate.toFixed(1) : String(Math.round(rate));
}

function toggleFit() {
  const fits = byId("fit").getAttribute("aria-pressed") !== "true";
  byId("fit").setAttribute("aria-pressed", String(fits));
  byId("chart").classList.toggle("actual", !fits);
}

byId("pause").addEventListener("click", togglePause);
byId("all").addEventListener("click", toggleAll);
byId("fit").addEventListener("click", toggleFit);
byId("unfollow").addEventListener("click", () => follow(followed));
byId("filter").addEventListener("input", drawEvents);
byId("actors").addEventListener("click", syncButtons);
document.addEventListener("keydown", ({ key, target }) => {
  if (key !== "Escape") return;
  map.select("");
  if (!(target instanceof HTMLInputElement) && followed !== "") follow(followed);
});
bindKeys({
  "/": ["filter", () => byId("filter").focus()],
  a: ["all statecharts", toggleAll],
  f: ["fit", toggleFit],
  p: ["pause", togglePause],
});
setInterval(() => {
  const now = performance.now();
  const rate = ((count - lastCount) * 1000) / (now - lastCountAt);
  lastCount = count;
  lastCountAt = now;
  const omitted = dropped === 0 ? "" : `, ${number(dropped)} not listed`;
  setText("rate", `${number(count)} events, ${formatRate(rate)} per second${omitted}`);
  if (isOld() && !paused && document.body.dataset["connection"] !== "reconnecting") showStatus("no updates", "bad");
  document.body.dataset["rate"] = rate.toFixed(1);
}, 1000);
// Start at full size on a phone, where a diagram that is shrunk to fit is unreadable.
if (matchMedia("(max-width: 760px)").matches) toggleFit();
document.addEventListener("visibilitychange", syncStream);
syncStream();

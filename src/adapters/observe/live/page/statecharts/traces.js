/** Draws the trace of one render as a row: its triggers, a bar of its phases and each pod's result. */
import { button, clock, make, ms, short } from "../dom.js";
import { modeClass, modeLabel } from "./state-labels.js";

/**
 * @typedef {{ pod: string, mode: string, ok: boolean, tookMs?: number, atMs: number, reasons: string[] }} PodOutcome
 * @typedef {{ key: number, id: string, at: number, state: string, reasons: string[], changes: Record<string, number>, merged: number,
 *   objects: string[], unnamed: number, isRollback: boolean, modes: string[], isBatch: boolean, enforcedMs?: number,
 *   renderBeganMs: number, renderedMs?: number, releasedMs?: number, judgedMs?: number, passed?: boolean, scheduledMs?: number,
 *   completedMs?: number, seq: number, planId: string, deployment?: number,
 *   figures?: { cacheState: string, components: number, executed: number }, pods: PodOutcome[] }} RenderTrace
 */

const WORDS = /** @type {Record<string, string>} */ ({
  configuration: "new configuration",
  resource_change: "",
  resync: "resync",
  http_content: "downloaded content",
  pods_changed: "pods changed",
  became_leader: "became leader",
  drift_prevention: "drift check",
  time_passed: "a time has passed",
});

/**
 * Display labels for a trace's states. The states cannot be renamed, because they are the values of the log key
 * `outcome`.
 */
const STATE_LABELS = /** @type {Record<string, string>} */ ({
  "waiting for HAProxy's verdict": "validating",
  "in force": "deployed",
  "in force on some pods": "partly deployed",
  "nothing to deploy": "unchanged",
  "replaced by a newer one": "joined a later change",
  "refused by HAProxy": "rejected by HAProxy",
});

export const BATCH_NOTE = "due to this or another change in its batch";

/** @param {{ state: string }} trace */
export const stateLabel = ({ state }) => STATE_LABELS[state] ?? state;

/**
 * Names what a render took up, such as `drift check, Ingress default/hello`. If it found no new revision, only the
 * resources that triggered it are known.
 * @param {Pick<RenderTrace, "changes" | "objects" | "unnamed" | "isRollback" | "reasons">} trace
 */
export function cause(trace) {
  const { objects, unnamed, isRollback } = trace;
  let changes = Object.entries(trace.changes).map(([alias, count]) => (count === 1 ? alias : `${alias} ×${count}`));
  if (objects.length > 0) changes = [objects.join(", ") + (unnamed > 0 ? ` and ${unnamed} more` : "")];
  else if (isRollback) changes = ["rollback of a rejected edit"];
  const reasons = trace.reasons.map((reason) => WORDS[reason] ?? reason);
  const all = [...reasons, ...changes].filter((text) => text !== "");
  return all.length === 0 ? "a change" : all.join(", ");
}

/** @param {RenderTrace} trace */
export const isEmptyDriftCheck = ({ reasons, state, pods }) =>
  reasons.join() === "drift_prevention" &&
  (state === "in force" || state === "nothing to deploy") &&
  pods.every(({ mode }) => mode === "noop");

/** @param {{ state: string }} trace */
export const tone = ({ state }) => {
  if (state === "in force" || state === "nothing to deploy") return "good";
  if (["failed", "refused by HAProxy", "not deployed"].includes(state)) return "bad";
  return ["replaced by a newer one", "left to the next leader"].includes(state) ? "quiet" : "busy";
};

/** @param {RenderTrace} trace */
function segments(trace) {
  const { renderBeganMs, renderedMs, releasedMs, scheduledMs, completedMs, enforcedMs } = trace;
  /** @type {[string, number, number | undefined][]} */
  const spans = [
    ["wait", 0, renderBeganMs],
    ["render", renderBeganMs, renderedMs],
    ["hold", renderedMs ?? 0, releasedMs],
    ["queue", releasedMs ?? 0, scheduledMs],
    ["deploy", scheduledMs ?? releasedMs ?? 0, enforcedMs ?? completedMs],
  ];
  return spans.flatMap(([name, from, to]) => (to === undefined || to < from ? [] : [{ name, took: to - from }]));
}

/** @param {RenderTrace} trace @param {(pod: string) => string} nameOf @param {(id: string) => void} onFollow */
export function row(trace, nameOf, onFollow) {
  const parts = segments(trace);
  const bar = make("div", { class: "spans" });
  for (const { name, took } of parts) {
    const part = make("span", { class: name, title: `${name} ${ms(took)}` });
    part.style.flexGrow = String(Math.max(took, 0.01));
    bar.append(part);
  }
  bar.setAttribute("role", "img");
  bar.setAttribute("aria-label", parts.map(({ name, took }) => `${name} ${ms(took)}`).join(", "));
  const head = button(
    { id: `trace-${trace.key}`, class: "head", title: "Follow this change through the page" },
    () => onFollow(trace.id),
    make("span", { class: `state chip ${tone(trace)}`, text: stateLabel(trace) }),
    make("span", { class: "cause", text: cause(trace) }),
    make("span", {
      class: "total",
      text: ms(trace.enforcedMs ?? (trace.state === "nothing to deploy" ? trace.releasedMs : undefined)),
    }),
  );
  const details = [
    clock(trace.at).slice(0, 8),
    trace.planId === "" ? "" : `plan ${short(trace.planId)}`,
    trace.figures === undefined
      ? ""
      : `${trace.figures.cacheState}: ${trace.figures.executed} of ${trace.figures.components} incremental snippets ran`,
    trace.judgedMs === undefined
      ? ""
      : `${trace.passed === true ? "validated" : "rejected"} after ${ms(trace.judgedMs)}`,
    trace.merged === 0 ? "" : `${trace.merged + 1} triggers`,
    trace.isBatch ? BATCH_NOTE : "",
  ].filter((text) => text !== "");
  // The deployment of an unchanged render may have delivered an earlier one, whose row has these results.
  const results = trace.pods.filter(({ ok, mode }) => trace.state !== "nothing to deploy" || !ok || mode === "noop");
  const pods = results.map((pod) =>
    make(
      "li",
      { class: modeClass(pod), title: pod.reasons.join("\n") },
      make("b", { text: nameOf(pod.pod) }),
      ` ${modeLabel(pod.mode)}${pod.tookMs === undefined ? "" : ` ${ms(pod.tookMs)}`}`,
    ),
  );
  // Show each reload reason once, however many pods report it.
  const why = [...new Set(results.flatMap(({ reasons }) => reasons))].map((text) => make("small", { text }));
  return make(
    "li",
    { data: { id: trace.id, state: trace.state } },
    head,
    bar,
    make(
      "div",
      { class: "details" },
      make("code", { text: trace.id }),
      make("span", { text: details.join(" · ") }),
      make("ul", { class: "modes" }, ...pods),
      ...why,
    ),
  );
}

/** The status badges and the panels below the editor. */
import type { Position, Problem, Update } from "../protocol.ts";
import { createRow, element } from "./dom.ts";

const PANELS = ["problems", "haproxy", "tests", "request", "reload", "events"];
const COMPARED_WITH = "Compared with the files at the playground's start, or at your last Mark as deployed:";
const BADGES = ["render", "haproxy", "tests", "reload"];

const VERDICTS: Readonly<Record<string, readonly [text: string, className: string]>> = {
  noop: ["No change", "muted"],
  runtime: ["No reload", "good"],
  file_only: ["No reload", "good"],
  reload: ["Reloads", "warning"],
};

const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? "" : "s"}`;

function setBadge(name: string, text: string, className: string): void {
  Object.assign(element(`${name}-badge`), { textContent: text, className: `chip ${className}` });
}

function fillPanel(name: string, rows: readonly HTMLElement[], whenEmpty: string): void {
  element(name).replaceChildren(...(rows.length === 0 ? [createRow(whenEmpty, "muted")] : rows));
}

function selectPanel(name: string): void {
  for (const panel of PANELS) element(panel).hidden = panel !== name;
  for (const tab of document.querySelectorAll<HTMLElement>("[role=tab][data-panel]")) {
    tab.ariaSelected = String(tab.dataset["panel"] === name);
  }
}

export class Results {
  /** The problems from all steps of the current evaluation. */
  problems: readonly Problem[] = [];
  readonly #reveal: (position: Position) => void;

  constructor(reveal: (position: Position) => void) {
    this.#reveal = reveal;
    for (const button of document.querySelectorAll<HTMLElement>("[data-panel]")) {
      button.addEventListener("click", () => selectPanel(button.dataset["panel"]!));
    }
    selectPanel("problems");
    setBadge("render", "Rendering", "muted");
    this.#clearLaterSteps();
  }

  /** Dims each badge until the server sends a new result for it. */
  markPending(): void {
    for (const name of BADGES) element(`${name}-badge`).classList.add("stale");
  }

  show(update: Update): void {
    if ("problems" in update) {
      this.#showProblems(update.type === "rendered" ? update.problems : [...this.problems, ...update.problems]);
    }
    switch (update.type) {
      case "rendered":
        return this.#showRender(update);
      case "compared":
        setBadge("reload", ...(VERDICTS[update.verdict] ?? ["Reload: unknown", "muted"]));
        return fillPanel("reload", [createRow(COMPARED_WITH, "muted"), createRow(update.details)], "");
      case "checked":
        return this.#showCheck(update);
      case "tested":
        return this.#showTests(update);
      default:
    }
  }

  #row(text: string, className: string, position: Position | undefined): HTMLElement {
    return createRow(text, className, position && (() => this.#reveal(position)));
  }

  #clearLaterSteps(): void {
    for (const [name, label] of Object.entries({ haproxy: "HAProxy", tests: "Tests", reload: "Reload" })) {
      setBadge(name, `${label}: not run`, "muted");
      fillPanel(name, [], "This needs a configuration that renders.");
    }
  }

  /** A test often fails on the line that HAProxy already rejected, so each position is listed once. */
  #showProblems(all: readonly Problem[]): void {
    const keyOf = ({ severity, position, text }: Problem): string =>
      position !== undefined && text.includes(" comes from ") ? `${severity} ${position.file}:${position.line}` : text;
    this.problems = [...Map.groupBy(all, keyOf).values()].map(([first]) => first!);
    const rows = this.problems.map(({ text, severity, position }) => this.#row(text, severity, position));
    fillPanel("problems", rows, "No problems.");
  }

  #showRender({ outputs, events, notes, problems }: Update & { type: "rendered" }): void {
    const errors = problems.filter(({ severity }) => severity === "error").length;
    if (errors > 0) setBadge("render", count(errors, "error"), "error");
    else if (problems.length > 0) setBadge("render", count(problems.length, "warning"), "warning");
    else setBadge("render", "Renders", "good");
    if (outputs === undefined) this.#clearLaterSteps();
    const rows = [
      ...events.map((text) => createRow(text, "warning")),
      ...notes.map((text) => createRow(text, "muted")),
    ];
    fillPanel("events", rows, "No Events.");
    document.querySelector("[role=tab][data-panel=events]")!.textContent =
      events.length === 0 ? "Events" : `Events (${events.length})`;
  }

  #showCheck({ accepted, version, message, problems }: Update & { type: "checked" }): void {
    const warnings = count(problems.length, "warning");
    if (accepted === undefined) setBadge("haproxy", "HAProxy: not installed", "muted");
    else if (!accepted) setBadge("haproxy", `HAProxy ${version} rejects`, "error");
    else if (problems.length > 0) setBadge("haproxy", `HAProxy ${version} accepts, with ${warnings}`, "warning");
    else setBadge("haproxy", `HAProxy ${version} accepts`, "good");
    fillPanel("haproxy", message === "" ? [] : [createRow(message)], "haproxy -c has no messages.");
  }

  #showTests({ tests }: Update & { type: "tested" }): void {
    const withState = (wanted: string): number => tests.filter(({ state }) => state === wanted).length;
    if (withState("failed") > 0) setBadge("tests", `${count(withState("failed"), "test")} failed`, "error");
    else if (withState("passed") > 0) setBadge("tests", `${count(withState("passed"), "test")} passed`, "good");
    else setBadge("tests", "No tests ran", "muted");
    const styles = { passed: ["✓", "good"], failed: ["✗", "error"], skipped: ["⊘", "muted"] } as const;
    const rows = tests.map(({ name, state, details, position }) =>
      this.#row(`${styles[state][0]} ${name}\n${details}`.trim(), styles[state][1], position),
    );
    fillPanel("tests", rows, "The configuration has no validationTests of its own.");
  }
}

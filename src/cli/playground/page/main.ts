/** Connects the editor, the output viewer and the results to the server. */
import { toggleTheme } from "../../../adapters/observe/live/page/theme.js";
import type { Position, SourceFile, Update, Workspace } from "../protocol.ts";
import { evaluate, fetchWorkspaces } from "./client.ts";
import { element } from "./dom.ts";
import { Editor } from "./editor.ts";
import { RequestPanel } from "./request-panel.ts";
import { Results } from "./results.ts";
import { SaveButton } from "./save-button.ts";
import { Viewer } from "./viewer.ts";

const DEBOUNCE_MS = 40;

interface Draft {
  readonly files: readonly SourceFile[];
  readonly baseline: readonly SourceFile[];
}

const workspaces = await fetchWorkspaces();
const picker = element("workspace") as HTMLSelectElement;
const bundledTests = element("bundled-tests") as HTMLInputElement;
const editor = new Editor(scheduleEvaluation, () => saveButton.update());
const reveal = (position: Position): void => void editor.reveal(position).catch(showFailure);
const viewer = new Viewer(reveal);
const results = new Results(reveal);
const requestPanel = new RequestPanel(() => editor.files);

let baseline: readonly SourceFile[] = [];
let running = new AbortController();
let timer: number | undefined;

const currentWorkspace = (): Workspace => workspaces[picker.selectedIndex]!;
const saveButton: SaveButton = new SaveButton(editor, currentWorkspace);
/**
 * The sessionStorage key of the unsaved edits. It includes the URL path, which differs for each start of the server,
 * because a restarted server may have read other files.
 */
const draftKey = (): string => `${location.pathname} ${currentWorkspace().title}`;

function show(update: Update): void {
  results.show(update);
  if (update.type === "rendered") viewer.update(update.outputs);
  if (update.type === "traced") viewer.setSources(update.sources, new Set(editor.files.map(({ name }) => name)));
  if ("problems" in update) editor.markProblems(results.problems);
}

function showFailure(error: unknown): void {
  const text = `The request failed. Is haptic playground still running?\n${String(error)}`;
  show({ type: "rendered", events: [], notes: [], problems: [{ severity: "error", message: text, text }] });
}

async function runEvaluation({ signal }: AbortController): Promise<void> {
  try {
    for await (const update of evaluate(
      { files: editor.files, baseline, withBundledTests: bundledTests.checked },
      signal,
    )) {
      show(update);
    }
  } catch (error) {
    if (!signal.aborted) showFailure(error);
  }
}

/** Keeps edits across a reload of the page and a change of the example. */
function saveDraft(): void {
  try {
    sessionStorage.setItem(draftKey(), JSON.stringify({ files: editor.files, baseline } satisfies Draft));
  } catch {
    // Files that exceed the quota are still evaluated.
    sessionStorage.removeItem(draftKey());
  }
}

function scheduleEvaluation(): void {
  running.abort();
  running = new AbortController();
  results.markPending();
  requestPanel.markStale();
  saveDraft();
  saveButton.update();
  clearTimeout(timer);
  timer = setTimeout(() => void runEvaluation(running), DEBOUNCE_MS);
}

function openWorkspace(): void {
  const { files } = currentWorkspace();
  const draft = JSON.parse(sessionStorage.getItem(draftKey()) ?? "null") as Draft | null;
  sessionStorage.setItem(location.pathname, String(picker.selectedIndex));
  baseline = draft?.baseline ?? files;
  editor.load(draft?.files ?? files);
  viewer.clear();
  scheduleEvaluation();
}

function downloadFile(): void {
  const { name, text } = editor.currentFile;
  const href = URL.createObjectURL(new Blob([text], { type: "application/yaml" }));
  Object.assign(document.createElement("a"), { href, download: name.split("/").at(-1) }).click();
  URL.revokeObjectURL(href);
}

picker.replaceChildren(...workspaces.map(({ title }) => new Option(title)));
picker.selectedIndex = Number(sessionStorage.getItem(location.pathname));
picker.addEventListener("change", openWorkspace);
bundledTests.addEventListener("change", scheduleEvaluation);
element("theme").addEventListener("click", toggleTheme);
element("download").addEventListener("click", downloadFile);
element("deploy").addEventListener("click", () => {
  baseline = editor.files;
  scheduleEvaluation();
});
element("reset").addEventListener("click", () => {
  if (!confirm("Discard your edits of these files?")) return;
  sessionStorage.removeItem(draftKey());
  openWorkspace();
});
openWorkspace();

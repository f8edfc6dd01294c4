/** Connects the editor, the output viewer and the results to the server. */
import { toggleTheme } from "../../../adapters/observe/live/page/theme.js";
import type { EvaluateRequest, Position, SaveRequest, SourceFile, Update } from "../protocol.ts";
import { fetchWorkspaces, saveFile, stream } from "./client.ts";
import { element } from "./dom.ts";
import { Editor } from "./editor.ts";
import { RequestPanel } from "./request-panel.ts";
import { Results } from "./results.ts";
import { Viewer } from "./viewer.ts";

const DEBOUNCE_MS = 40;
const HTTP_CONFLICT = 409;
/** The URL's path differs for each start of the server, which may then have other files. */
const DRAFTS_KEY = `${location.pathname} drafts`;

/** The state of a workspace that outlasts a reload of the page. */
interface Draft {
  edits: readonly SaveRequest[];
  deployed?: readonly SourceFile[];
}

const workspaces = await fetchWorkspaces();
const stored = JSON.parse(sessionStorage.getItem(DRAFTS_KEY) ?? "[]") as Draft[];
const drafts = workspaces.map((_, index): Draft => stored[index] ?? { edits: [] });
const picker = element("workspace") as HTMLSelectElement;
const bundledTests = element("bundled-tests") as HTMLInputElement;
const saveButton = element("save") as HTMLButtonElement;
const editor = new Editor(scheduleEvaluation, showFileState);
const reveal = (position: Position): void => void editor.reveal(position).catch(showFailure);
const viewer = new Viewer(reveal, (source) => editor.findTracedLine(source));
const results = new Results(reveal);
const requestPanel = new RequestPanel(() => editor.files);

let workspace = workspaces[0]!;
let draft = drafts[0]!;
let running = new AbortController();
let timer: number | undefined;

const findEdit = (name = editor.currentFile.name): SaveRequest | undefined =>
  draft.edits.find((edit) => edit.name === name);

function show(update: Update): void {
  results.show(update);
  if (update.type === "rendered") viewer.update(update.outputs);
  if (update.type === "traced") {
    editor.markTraced();
    viewer.setSources(update.sources, new Set(editor.files.map(({ name }) => name)));
  }
  if ("problems" in update) editor.markProblems(results.problems);
}

function showFailure(error: unknown): void {
  const text = `The request failed. Is haptic playground still running?\n${String(error)}`;
  show({ type: "rendered", events: [], notes: [], problems: [{ severity: "error", message: text, text }] });
}

async function runEvaluation({ signal }: AbortController): Promise<void> {
  const baseline = draft.deployed ?? workspace.initial;
  const request: EvaluateRequest = { files: editor.files, baseline, withBundledTests: bundledTests.checked };
  try {
    for await (const update of stream<Update>("evaluate", request, signal)) show(update);
  } catch (error) {
    if (!signal.aborted) showFailure(error);
  }
}

/** An edit keeps the text that it started from, so that it cannot overwrite a newer file. */
function recordEdits(): void {
  draft.edits = editor.files.flatMap(({ name, text }) => {
    const saved = workspace.files.find((file) => file.name === name)?.text;
    return text === saved ? [] : { name, text, previous: findEdit(name)?.previous ?? saved! };
  });
  try {
    sessionStorage.setItem(DRAFTS_KEY, JSON.stringify(drafts));
  } catch {
    // Drafts that exceed the quota stay in memory.
    sessionStorage.removeItem(DRAFTS_KEY);
  }
}

function showFileState(): void {
  const { name } = editor.currentFile;
  const { files, writable, leftOut, unreadable } = workspace;
  const { readOnlyReason, missingNote } = files.find((file) => file.name === name) ?? {};
  const notes = [
    readOnlyReason ?? missingNote ?? [],
    leftOut.length === 0 ? [] : `Left out, as folders or without Kubernetes objects: ${leftOut.join(", ")}.`,
    unreadable.map((reason) => `${reason}.`),
  ];
  const note = notes.flat().join(" ");
  recordEdits();
  editor.showTabs(draft.edits.map((edit) => edit.name));
  Object.assign(element("notice"), { textContent: note, hidden: note === "" });
  element("download").hidden = readOnlyReason !== undefined && !findEdit();
  saveButton.hidden = !writable.includes(name) || readOnlyReason !== undefined;
  saveButton.disabled = !findEdit() || picker.disabled;
  saveButton.textContent = findEdit() || missingNote ? "Save" : "Saved";
}

function scheduleEvaluation(): void {
  running.abort();
  running = new AbortController();
  results.markPending();
  requestPanel.markStale();
  showFileState();
  clearTimeout(timer);
  timer = setTimeout(() => void runEvaluation(running), DEBOUNCE_MS);
}

/** Reads the files again, and keeps the edits other than `discarded`. */
async function openWorkspace(discarded: readonly SaveRequest[] = [], selectedFile?: string): Promise<void> {
  running.abort();
  results.markPending();
  const latest = await fetchWorkspaces().catch(showFailure);
  if (latest === undefined) return;
  draft.edits = draft.edits.filter(({ name }) => !discarded.some((edit) => edit.name === name));
  workspace = latest[picker.selectedIndex]!;
  draft = drafts[picker.selectedIndex]!;
  sessionStorage.setItem(location.pathname, String(picker.selectedIndex));
  editor.load([...workspace.files, ...draft.edits], selectedFile);
  viewer.clear();
  scheduleEvaluation();
}

async function save(edit: SaveRequest): Promise<void> {
  // The picker is disabled while a file is saved, so that the result reaches its own workspace.
  picker.disabled = true;
  showFileState();
  try {
    await saveFile(edit);
    const { name, text } = edit;
    workspace.files = workspace.files.map((file) => (file.name === name ? { name, text } : file));
    draft.edits = draft.edits.filter((each) => each.name !== name);
  } catch (error) {
    const problem = `${edit.name} was not saved. ${(error as Error).message}`;
    const question = "Discard your edit and read the file again? To keep a copy first, cancel and choose Download.";
    if ((error as Error).cause !== HTTP_CONFLICT) alert(problem);
    else if (confirm(`${problem} ${question}`)) await openWorkspace([edit], edit.name);
  }
  picker.disabled = false;
  showFileState();
}

function downloadFile(): void {
  const { name, text } = editor.currentFile;
  const href = URL.createObjectURL(new Blob([text], { type: "application/yaml" }));
  Object.assign(document.createElement("a"), { href, download: name.split("/").at(-1) }).click();
  URL.revokeObjectURL(href);
}

picker.replaceChildren(...workspaces.map(({ title }) => new Option(title)));
picker.selectedIndex = Number(sessionStorage.getItem(location.pathname));
picker.addEventListener("change", () => void openWorkspace());
bundledTests.addEventListener("change", scheduleEvaluation);
element("theme").addEventListener("click", toggleTheme);
element("download").addEventListener("click", downloadFile);
element("deploy").addEventListener("click", () => {
  draft.deployed = editor.files;
  scheduleEvaluation();
});
element("reset").addEventListener("click", () => {
  if (!confirm("Discard your edits and the deployed mark, and read these files again?")) return;
  delete draft.deployed;
  void openWorkspace(draft.edits);
});
saveButton.addEventListener("click", () => void save(findEdit()!));
document.addEventListener("keydown", (event) => {
  if (event.key !== "s" || !(event.ctrlKey || event.metaKey) || saveButton.hidden) return;
  event.preventDefault();
  saveButton.click();
});
window.addEventListener("beforeunload", (event) => {
  if (drafts.some(({ edits }) => edits.length > 0)) event.preventDefault();
});
await openWorkspace();

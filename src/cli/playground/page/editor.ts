/** The editor: one tab for each file, and one read-only tab for a file of the bundled libraries. */
import {
  acceptCompletion,
  autocompletion,
  type Completion,
  type CompletionContext,
  type CompletionResult,
} from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { yaml } from "@codemirror/lang-yaml";
import { indentService } from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { type ChangeDesc, EditorState, MapMode, type Text } from "@codemirror/state";
import { EditorView, keymap, type ViewUpdate } from "@codemirror/view";
import type { Completions, CursorRequest, Position, Problem, SourceFile, WorkspaceFile } from "../protocol.ts";
import { common } from "./appearance.ts";
import { fetchCompletions, fetchLibraryFile } from "./client.ts";
import { createRow, element, shortName } from "./dom.ts";
import { keepLineEnds, readExactText } from "./line-ends.ts";
import { placePastedTests } from "./paste.ts";
import { templateSupport } from "./template-support.ts";

const lineOf = (doc: Text, number: number): ReturnType<Text["line"]> =>
  doc.line(Math.min(Math.max(number, 1), doc.lines));

const indentationOf = (line: string): number => line.search(/\S|$/);

function toDiagnostic({ severity, message, position, columns }: Problem, doc: Text): Diagnostic {
  const { from, to, text } = lineOf(doc, position!.line);
  const [start, end] = columns ?? [indentationOf(text), text.length];
  return { from: Math.min(from + start, to), to: Math.min(from + end, to), severity, message };
}

/** CodeMirror shows the detail directly after the label. */
const toOption = ({ label, type, detail = "", info }: Completions["options"][number]): Completion => ({
  label,
  type,
  detail: detail.startsWith(label) ? detail.slice(label.length) : "",
  ...(info && { info }),
});

/** A new line keeps the indentation, which is what a template in a block scalar needs. */
const keepIndentation = indentService.of((context, position) => {
  const { text } = context.lineAt(position, -1);
  const opensBlock = /:( \|)?$/.test(text);
  return indentationOf(text) + (opensBlock ? 2 : 0);
});

export class Editor {
  readonly #view = new EditorView({ parent: element("editor") });
  readonly #onChange: () => void;
  readonly #onSelect: () => void;
  /** Editor states by file name. For the current file, the view has the latest state. */
  #states = new Map<string, EditorState>();
  #current = "";
  #libraryFile = "";
  #unsaved: readonly string[] = [];
  #problems: readonly Problem[] = [];
  /** For each file that was edited since the output was traced, its text at that time and the edits. */
  readonly #sinceTrace = new Map<string, { readonly doc: Text; readonly changes: ChangeDesc }>();

  constructor(onChange: () => void, onSelect: () => void) {
    this.#onSelect = onSelect;
    this.#onChange = onChange;
  }

  get files(): SourceFile[] {
    this.#save();
    const own = [...this.#states].filter(([name]) => name !== this.#libraryFile);
    return own.map(([name, state]) => ({ name, text: readExactText(state) }));
  }

  get currentFile(): SourceFile {
    return { name: this.#current, text: readExactText(this.#view.state) };
  }

  /** A later file replaces an earlier one of the same name. */
  load(files: readonly WorkspaceFile[], selected = ""): void {
    this.#states = new Map(files.map((file) => [file.name, this.#createState(file.text, "readOnlyReason" in file)]));
    this.#problems = [];
    this.#sinceTrace.clear();
    this.#current = "";
    this.#select(this.#states.has(selected) ? selected : files[0]!.name);
  }

  markProblems(problems: readonly Problem[]): void {
    this.#problems = problems;
    const { state } = this.#view;
    const own = problems.filter(({ position }) => position?.file === this.#current);
    const diagnostics = own.map((problem) => toDiagnostic(problem, state.doc));
    this.#view.dispatch(setDiagnostics(state, diagnostics));
    this.showTabs();
  }

  /** The output's sources now refer to the current text. */
  markTraced(): void {
    this.#sinceTrace.clear();
  }

  /** Where a line of the traced text is now. Undefined if it was deleted. */
  findTracedLine({ file, line }: Position): number | undefined {
    const edited = this.#sinceTrace.get(file);
    if (edited === undefined) return line;
    const { from, text } = lineOf(edited.doc, line);
    const offset = edited.changes.mapPos(from + indentationOf(text), 1, MapMode.TrackDel);
    this.#save();
    return offset === null ? undefined : this.#states.get(file)!.doc.lineAt(offset).number;
  }

  async reveal({ file, line }: Position): Promise<void> {
    if (!this.#states.has(file)) {
      const text = await fetchLibraryFile(file);
      this.#states.delete(this.#libraryFile);
      this.#libraryFile = file;
      this.#states.set(file, this.#createState(text, true));
    }
    this.#select(file);
    const { from, text } = lineOf(this.#view.state.doc, line);
    const anchor = from + indentationOf(text);
    this.#view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: "center" }) });
    this.#view.focus();
  }

  #save(): void {
    if (this.#states.has(this.#current)) this.#states.set(this.#current, this.#view.state);
  }

  #select(name: string): void {
    this.#save();
    this.#current = name;
    this.#view.setState(this.#states.get(name)!);
    this.markProblems(this.#problems);
    this.#onSelect();
    element("files").querySelector("[aria-selected=true]")!.scrollIntoView({ block: "nearest" });
  }

  showTabs(unsaved = this.#unsaved): void {
    this.#unsaved = unsaved;
    const tabs = [...this.#states].map(([name, { readOnly }]) => {
      const hasError = this.#problems.some(({ severity, position }) => severity === "error" && position?.file === name);
      const mark = unsaved.includes(name) ? " (unsaved)" : "";
      const label = `${shortName(name)}${mark}${readOnly ? " (read-only)" : ""}${hasError ? " ✗" : ""}`;
      const tab = createRow(label, "", () => this.#select(name));
      return Object.assign(tab, { role: "tab", ariaSelected: String(name === this.#current) });
    });
    const focused = [...element("files").children].indexOf(document.activeElement!);
    element("files").replaceChildren(...tabs);
    tabs[focused]?.focus();
  }

  #recordEdit({ startState, changes }: ViewUpdate): void {
    const earlier = this.#sinceTrace.get(this.#current);
    const doc = earlier?.doc ?? startState.doc;
    this.#sinceTrace.set(this.#current, { doc, changes: earlier?.changes.composeDesc(changes) ?? changes });
    this.#onChange();
  }

  #describeCursor(offset: number): CursorRequest {
    const { state } = this.#view;
    return { files: this.files, before: state.sliceDoc(0, offset), after: state.sliceDoc(offset) };
  }

  async #complete(context: CompletionContext): Promise<CompletionResult | null> {
    if (!context.explicit && context.matchBefore(/[\w."-]/) === null) return null;
    const { length, options } = await fetchCompletions(this.#describeCursor(context.pos));
    if (options.length === 0) return null;
    return { from: context.pos - length, options: options.map(toOption), validFor: /^[\w-]*$/ };
  }

  #createState(text: string, readOnly: boolean): EditorState {
    const yamlWithTemplates = [yaml(), templateSupport((offset) => this.#describeCursor(offset))];
    const completion = autocompletion({ override: [(context) => this.#complete(context)] });
    const keys = keymap.of([{ key: "Tab", run: acceptCompletion }, indentWithTab, ...defaultKeymap, ...historyKeymap]);
    const listener = EditorView.updateListener.of((update) => update.docChanged && this.#recordEdit(update));
    const extensions = [
      common,
      keepIndentation,
      placePastedTests,
      keepLineEnds(text),
      yamlWithTemplates,
      history(),
      lintGutter(),
      completion,
      keys,
      EditorState.readOnly.of(readOnly),
      EditorView.contentAttributes.of({ "aria-label": "Editor. Press Escape, then Tab, to leave it." }),
      listener,
    ];
    return EditorState.create({ doc: text.replace(/^\uFEFF/, ""), extensions });
  }
}

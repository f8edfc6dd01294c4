/** The editor: one tab for each file, and one read-only tab for a file of the bundled libraries. */
import {
  acceptCompletion,
  autocompletion,
  type CompletionContext,
  type CompletionResult,
} from "@codemirror/autocomplete";
import { defaultKeymap, history, historyKeymap, indentWithTab } from "@codemirror/commands";
import { indentService } from "@codemirror/language";
import { type Diagnostic, lintGutter, setDiagnostics } from "@codemirror/lint";
import { EditorState, type Text } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import type { Position, Problem, SourceFile } from "../protocol.ts";
import { common, yamlWithTemplates } from "./appearance.ts";
import { fetchCompletions, fetchLibraryFile } from "./client.ts";
import { createRow, element, shortName } from "./dom.ts";

const lineOf = (doc: Text, number: number): ReturnType<Text["line"]> =>
  doc.line(Math.min(Math.max(number, 1), doc.lines));

/** Underlines the word at the error if it can be found, and otherwise the whole line. */
function toDiagnostic({ severity, message, position, excerpt = "" }: Problem, doc: Text): Diagnostic {
  const { from, to, text } = lineOf(doc, position!.line);
  if (excerpt === "" || !text.endsWith(excerpt)) return { from: from + text.search(/\S|$/), to, severity, message };
  const start = to - excerpt.length;
  return { from: start, to: start + (/^\w+/.exec(excerpt)?.[0].length ?? 1), severity, message };
}

/** A new line keeps the indentation, which is what a template in a block scalar needs. */
const keepIndentation = indentService.of((context, position) => {
  const { text } = context.lineAt(position, -1);
  return text.search(/\S|$/) + (/:( \|)?$/.test(text) ? 2 : 0);
});

export class Editor {
  readonly #view = new EditorView({ parent: element("editor") });
  readonly #onChange: () => void;
  /** Editor states by file name. For the current file, the view has the latest state. */
  #states = new Map<string, EditorState>();
  #current = "";
  #problems: readonly Problem[] = [];

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get files(): SourceFile[] {
    this.#save();
    return [...this.#states].flatMap(([name, state]) => (state.readOnly ? [] : { name, text: state.doc.toString() }));
  }

  get currentFile(): SourceFile {
    return { name: this.#current, text: this.#view.state.doc.toString() };
  }

  load(files: readonly SourceFile[]): void {
    this.#states = new Map(files.map(({ name, text }) => [name, this.#createState(text, false)]));
    this.#problems = [];
    this.#current = "";
    this.#select(files[0]!.name);
  }

  markProblems(problems: readonly Problem[]): void {
    this.#problems = problems;
    const { state } = this.#view;
    const own = problems.filter(({ position }) => position?.file === this.#current);
    this.#view.dispatch(
      setDiagnostics(
        state,
        own.map((problem) => toDiagnostic(problem, state.doc)),
      ),
    );
    this.#showTabs();
  }

  async reveal({ file, line }: Position): Promise<void> {
    if (!this.#states.has(file)) {
      const text = await fetchLibraryFile(file);
      for (const [name, state] of this.#states) if (state.readOnly) this.#states.delete(name);
      this.#states.set(file, this.#createState(text, true));
    }
    this.#select(file);
    const { from, text } = lineOf(this.#view.state.doc, line);
    const anchor = from + text.search(/\S|$/);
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
  }

  #showTabs(): void {
    const tabs = [...this.#states].map(([name, { readOnly }]) => {
      const hasError = this.#problems.some(({ severity, position }) => severity === "error" && position?.file === name);
      const label = `${shortName(name)}${readOnly ? " (read-only)" : ""}${hasError ? " ✗" : ""}`;
      const tab = createRow(label, "", () => this.#select(name));
      return Object.assign(tab, { role: "tab", ariaSelected: String(name === this.#current) });
    });
    element("files").replaceChildren(...tabs);
  }

  async #complete(context: CompletionContext): Promise<CompletionResult | null> {
    if (!context.explicit && context.matchBefore(/[\w."-]/) === null) return null;
    const before = context.state.sliceDoc(0, context.pos);
    const { length, options } = await fetchCompletions({ files: this.files, before });
    return options.length === 0 ? null : { from: context.pos - length, options, validFor: /^[\w-]*$/ };
  }

  #createState(doc: string, readOnly: boolean): EditorState {
    const extensions = [
      common,
      keepIndentation,
      yamlWithTemplates,
      history(),
      lintGutter(),
      autocompletion({ override: [(context) => this.#complete(context)] }),
      keymap.of([{ key: "Tab", run: acceptCompletion }, indentWithTab, ...defaultKeymap, ...historyKeymap]),
      EditorState.readOnly.of(readOnly),
      EditorView.contentAttributes.of({ "aria-label": "Editor. Press Escape, then Tab, to leave it." }),
      EditorView.updateListener.of(({ docChanged }) => docChanged && this.#onChange()),
    ];
    return EditorState.create({ doc, extensions });
  }
}

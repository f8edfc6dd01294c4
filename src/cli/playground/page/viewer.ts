/**
 * Shows one rendered file, and marks the lines that the user's own files wrote. A click or Enter on a line opens the
 * template line that wrote it.
 */
import { defaultKeymap } from "@codemirror/commands";
import { Compartment, EditorState } from "@codemirror/state";
import { Decoration, EditorView, keymap } from "@codemirror/view";
import type { LineSource, Position, SourceFile } from "../protocol.ts";
import { common } from "./appearance.ts";
import { element, shortName } from "./dom.ts";
import { languageOf } from "./languages.ts";

const HINT = "Click a line to open its template";
const OWN_LINE = Decoration.line({ class: "own-line" });

export class Viewer {
  readonly #view: EditorView;
  readonly #select = element("outputs") as HTMLSelectElement;
  readonly #reveal: (position: Position) => void;
  readonly #findLine: (source: Position) => number | undefined;
  #outputs: readonly SourceFile[] = [];
  #sources: Readonly<Record<string, readonly (LineSource | null)[]>> | undefined;
  /** A line that was clicked before the server reported which template wrote each line. */
  #wanted: number | undefined;
  #shown = "";
  readonly #language = new Compartment();
  readonly #marks = new Compartment();
  #ownFiles: ReadonlySet<string> = new Set();
  /** True until the viewer has moved to the user's first line, or the user has moved it. */
  #isOpening = true;

  /** `findLine` follows a source line through the edits since the output was rendered. */
  constructor(reveal: (position: Position) => void, findLine: (source: Position) => number | undefined) {
    this.#reveal = reveal;
    this.#findLine = findLine;
    const follow = ({ state }: EditorView): boolean => {
      // Dragging selects text to copy.
      if (state.selection.main.empty) this.#follow(state.doc.lineAt(state.selection.main.head).number);
      return true;
    };
    this.#view = new EditorView({
      parent: element("viewer"),
      extensions: [
        common,
        this.#language.of([]),
        this.#marks.of([]),
        EditorState.readOnly.of(true),
        EditorView.contentAttributes.of({ "aria-label": "Output. Press Enter to open the template of a line." }),
        keymap.of([{ key: "Enter", run: follow }, ...defaultKeymap]),
        EditorView.domEventHandlers({ click: (_, view) => follow(view) }),
      ],
    });
    this.#select.addEventListener("change", () => {
      this.#show();
      this.#markOwnLines();
      this.#goToOwnLine(0);
    });
    for (const type of ["pointerdown", "wheel", "keydown"]) {
      element("output").addEventListener(type, () => (this.#isOpening = false), { passive: true });
    }
    element("own").addEventListener("click", () => {
      const { doc, selection } = this.#view.state;
      this.#goToOwnLine(doc.lineAt(selection.main.head).number);
    });
  }

  /** Without outputs, the previous ones stay, dimmed. */
  update(outputs: readonly SourceFile[] | undefined): void {
    element("viewer").classList.toggle("stale", outputs === undefined);
    element("origin").textContent = outputs === undefined ? "The last output that rendered" : HINT;
    if (outputs === undefined) return;
    const selected = this.#select.value;
    const names = (files: readonly SourceFile[]): string => files.map(({ name }) => name).join("\n");
    if (names(outputs) !== names(this.#outputs)) {
      this.#select.replaceChildren(...outputs.map(({ name }) => new Option(name, name, false, name === selected)));
    }
    this.#outputs = outputs;
    this.#sources = this.#wanted = undefined;
    this.#show();
  }

  setSources(sources: Readonly<Record<string, readonly (LineSource | null)[]>>, ownFiles: ReadonlySet<string>): void {
    this.#sources = sources;
    this.#ownFiles = ownFiles;
    const first = this.#isOpening ? this.#outputs.find(({ name }) => this.#ownLines(name).length > 0) : undefined;
    this.#isOpening = false;
    if (first !== undefined) {
      this.#select.value = first.name;
      this.#show();
      this.#goToOwnLine(0);
    }
    this.#markOwnLines();
    if (this.#wanted !== undefined) this.#follow(this.#wanted);
  }

  clear(): void {
    this.update([]);
    this.#markOwnLines();
    this.#isOpening = true;
  }

  /** The numbers of the lines that the user's files wrote, blank ones aside. */
  #ownLines(output: string): number[] {
    const lines = this.#outputs.find(({ name }) => name === output)?.text.split("\n") ?? [];
    return (this.#sources?.[output] ?? []).flatMap((source, index) =>
      source !== null && this.#ownFiles.has(source.file) && lines[index]?.trim() ? [index + 1] : [],
    );
  }

  /** Marks nothing in a file that no library contributes to. */
  #markOwnLines(): void {
    const { value } = this.#select;
    const hasLibraryLines = this.#sources?.[value]?.some((source) => source && !this.#ownFiles.has(source.file));
    const lines = hasLibraryLines === true ? this.#ownLines(value) : [];
    const marks = Decoration.set(lines.map((line) => OWN_LINE.range(this.#view.state.doc.line(line).from)));
    this.#view.dispatch({ effects: this.#marks.reconfigure(EditorView.decorations.of(marks)) });
    Object.assign(element("own"), { hidden: lines.length === 0, textContent: `Your lines (${lines.length})` });
  }

  /** Moves to the user's next line below line `after`, or else to the first. */
  #goToOwnLine(after: number): void {
    const lines = this.#ownLines(this.#select.value);
    const line = lines.find((number) => number > after) ?? lines[0];
    if (line === undefined) return;
    const { from } = this.#view.state.doc.line(line);
    this.#view.dispatch({ selection: { anchor: from }, effects: EditorView.scrollIntoView(from, { y: "center" }) });
  }

  #follow(line: number): void {
    this.#wanted = this.#sources === undefined ? line : undefined;
    if (this.#sources === undefined) return;
    const source = this.#sources[this.#select.value]?.[line - 1] ?? undefined;
    if (source === undefined) {
      element("origin").textContent = "This line has no known source";
      return;
    }
    const { file, label } = source;
    const current = this.#findLine(source);
    const position = current === undefined ? ", in a line that you have removed" : `:${current}`;
    element("origin").textContent = `${label} (${shortName(file)}${position})`;
    if (current !== undefined) this.#reveal({ file, line: current });
  }

  /** Replaces only what differs, and scrolls to it. */
  #show(): void {
    const name = this.#select.value;
    const before = this.#view.state.doc.toString();
    // The viewer would count a carriage return as a line end.
    const after = this.#outputs.find((output) => output.name === name)?.text.replaceAll("\r", "") ?? "";
    const isSameFile = name === this.#shown;
    this.#shown = name;
    if (before === after) return;
    let from = 0;
    if (isSameFile) while (from < before.length && before[from] === after[from]) from++;
    this.#view.dispatch({
      changes: { from, to: before.length, insert: after.slice(from) },
      selection: { anchor: from },
      effects: [
        this.#marks.reconfigure([]),
        this.#language.reconfigure(languageOf(name, after)),
        EditorView.scrollIntoView(after.lastIndexOf("\n", from - 1) + 1, { y: isSameFile ? "center" : "nearest" }),
      ],
    });
  }
}

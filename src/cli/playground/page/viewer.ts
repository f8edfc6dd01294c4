/** Shows one rendered file. A click or Enter on a line opens the template line that wrote it. */
import { defaultKeymap } from "@codemirror/commands";
import { EditorState } from "@codemirror/state";
import { EditorView, keymap } from "@codemirror/view";
import type { LineSource, Position, SourceFile } from "../protocol.ts";
import { common } from "./appearance.ts";
import { element, shortName } from "./dom.ts";

const HINT = "Click a line to open its template";

export class Viewer {
  readonly #view: EditorView;
  readonly #select = element("outputs") as HTMLSelectElement;
  readonly #reveal: (position: Position) => void;
  #outputs: readonly SourceFile[] = [];
  #sources: Readonly<Record<string, readonly (LineSource | null)[]>> | undefined;
  /** A line that was clicked before the server reported which template wrote each line. */
  #wanted: number | undefined;
  #shown = "";

  constructor(reveal: (position: Position) => void) {
    this.#reveal = reveal;
    const follow = ({ state }: EditorView): boolean => {
      // Dragging selects text to copy.
      if (state.selection.main.empty) this.#follow(state.doc.lineAt(state.selection.main.head).number);
      return true;
    };
    this.#view = new EditorView({
      parent: element("viewer"),
      extensions: [
        common,
        EditorState.readOnly.of(true),
        EditorView.contentAttributes.of({ "aria-label": "Output. Press Enter to open the template of a line." }),
        keymap.of([{ key: "Enter", run: follow }, ...defaultKeymap]),
        EditorView.domEventHandlers({ click: (_, view) => follow(view) }),
      ],
    });
    this.#select.addEventListener("change", () => this.#show());
  }

  /** Without outputs, the previous ones stay, dimmed. */
  update(outputs: readonly SourceFile[] | undefined): void {
    element("viewer").classList.toggle("stale", outputs === undefined);
    element("origin").textContent = outputs === undefined ? "The last output that rendered" : HINT;
    if (outputs === undefined) return;
    const selected = this.#select.value;
    const names = (files: readonly SourceFile[]): string => files.map(({ name }) => name).join("\n");
    if (names(outputs) !== names(this.#outputs))
      this.#select.replaceChildren(...outputs.map(({ name }) => new Option(name, name, false, name === selected)));
    this.#outputs = outputs;
    this.#sources = this.#wanted = undefined;
    this.#show();
  }

  setSources(sources: Readonly<Record<string, readonly (LineSource | null)[]>>): void {
    this.#sources = sources;
    if (this.#wanted !== undefined) this.#follow(this.#wanted);
  }

  clear(): void {
    this.update([]);
  }

  #follow(line: number): void {
    this.#wanted = this.#sources === undefined ? line : undefined;
    if (this.#sources === undefined) return;
    const source = this.#sources[this.#select.value]?.[line - 1] ?? undefined;
    element("origin").textContent =
      source === undefined
        ? "This line has no known source"
        : `${source.label} (${shortName(source.file)}:${source.line})`;
    if (source !== undefined) this.#reveal(source);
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
      effects: EditorView.scrollIntoView(after.lastIndexOf("\n", from - 1) + 1, {
        y: isSameFile ? "center" : "nearest",
      }),
    });
  }
}

/** Colors and hover for template code. The server computes both, with the code of the language server. */
import { type Extension, StateEffect, StateField } from "@codemirror/state";
import { Decoration, type DecorationSet, EditorView, hoverTooltip, ViewPlugin } from "@codemirror/view";
import type { CursorRequest } from "../protocol.ts";
import { fetchHighlights, fetchHover } from "./client.ts";
import { createRow } from "./dom.ts";

const DEBOUNCE_MS = 30;

const setColors = StateEffect.define<DecorationSet>();

/** The colors move with the text until new ones arrive. */
const colors = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (marks, { changes, effects }) => effects.find((effect) => effect.is(setColors))?.value ?? marks.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

const colorLoader = ViewPlugin.define((view) => {
  let timer: number | undefined;
  async function load(): Promise<void> {
    const { doc } = view.state;
    // The Problems panel reports a server that has stopped.
    const highlights = await fetchHighlights(doc.toString()).catch(() => undefined);
    if (highlights === undefined || view.state.doc !== doc) return;
    const marks = highlights.map(({ from, to, type }) => Decoration.mark({ class: `token ${type}` }).range(from, to));
    view.dispatch({ effects: setColors.of(Decoration.set(marks)) });
  }
  function schedule(): void {
    clearTimeout(timer);
    timer = setTimeout(() => void load(), DEBOUNCE_MS);
  }
  schedule();
  return { update: ({ docChanged }) => docChanged && schedule(), destroy: () => clearTimeout(timer) };
});

export function templateSupport(describeCursor: (offset: number) => CursorRequest): Extension {
  const tooltip = hoverTooltip(async (_, offset) => {
    const found = await fetchHover(describeCursor(offset)).catch(() => null);
    if (found === null) return null;
    const dom = createRow("", "hover");
    dom.append(createRow(found.code, "signature"), ...(found.doc === "" ? [] : [createRow(found.doc)]));
    return { pos: found.from, end: found.to, create: () => ({ dom }) };
  });
  return [colors, colorLoader, tooltip];
}

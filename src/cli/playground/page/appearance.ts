/** The CodeMirror extensions that the editor and the output viewer share. */
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { searchKeymap } from "@codemirror/search";
import type { Extension } from "@codemirror/state";
import { EditorView, highlightActiveLine, highlightActiveLineGutter, keymap, lineNumbers } from "@codemirror/view";
import { tags } from "@lezer/highlight";

const theme = EditorView.theme({
  "&": { height: "100%" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "var(--code)" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-gutters": { color: "var(--muted)", background: "var(--panel)", border: "none" },
  ".cm-activeLine": { background: "var(--highlight)" },
  ".cm-activeLineGutter": { color: "var(--text)", background: "none" },
  ".cm-tooltip, .cm-panels": { color: "var(--text)", background: "var(--soft)", borderColor: "var(--line)" },
  ".cm-tooltip-lint": { maxWidth: "40em" },
});

const colors = HighlightStyle.define([
  { tag: tags.propertyName, color: "var(--accent)" },
  { tag: [tags.comment, tags.meta], color: "var(--muted)" },
  { tag: tags.heading, color: "var(--violet)", fontWeight: "bold" },
  { tag: tags.controlKeyword, color: "var(--violet)" },
  { tag: tags.string, color: "var(--good)" },
  { tag: [tags.number, tags.macroName], color: "var(--busy)" },
]);

export const common: Extension = [
  theme,
  syntaxHighlighting(colors),
  lineNumbers(),
  highlightActiveLine(),
  highlightActiveLineGutter(),
  keymap.of(searchKeymap),
];

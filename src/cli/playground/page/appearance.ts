/** The CodeMirror extensions that the editor and the output viewer share. */
import { yaml } from "@codemirror/lang-yaml";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { searchKeymap } from "@codemirror/search";
import type { Extension } from "@codemirror/state";
import {
  Decoration,
  EditorView,
  highlightActiveLine,
  keymap,
  lineNumbers,
  MatchDecorator,
  ViewPlugin,
  type ViewUpdate,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";

const theme = EditorView.theme({
  "&": { height: "100%" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "var(--mono)" },
  ".cm-content": { caretColor: "var(--text)" },
  ".cm-gutters": { color: "var(--muted)", background: "var(--background)", border: "none" },
  ".cm-activeLine": { background: "var(--highlight)" },
  ".cm-tooltip, .cm-panels": { color: "var(--text)", background: "var(--surface)", borderColor: "var(--border)" },
  ".cm-tooltip-lint": { maxWidth: "40em" },
});

export const common: Extension = [theme, lineNumbers(), highlightActiveLine(), keymap.of(searchKeymap)];

const templateTags = new MatchDecorator({
  regexp: /\{\{.*?\}\}|\{%.*?(?:%\}|$)|-?%?%\}|\{#.*?#\}/g,
  decoration: Decoration.mark({ class: "template-tag" }),
});

export const yamlWithTemplates: Extension = [
  yaml(),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: "var(--accent)" },
      { tag: [tags.comment, tags.meta], color: "var(--muted)" },
    ]),
  ),
  ViewPlugin.define(
    (view) => ({
      decorations: templateTags.createDeco(view),
      update(update: ViewUpdate) {
        this.decorations = templateTags.updateDeco(update, this.decorations);
      },
    }),
    { decorations: (plugin) => plugin.decorations },
  ),
];

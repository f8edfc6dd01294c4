/** Describes the names that can stand at a position, for completion, hover and go to definition. */
import { providedFamilies } from "../../engine/render/index.ts";
import { families } from "../../engine/templating/index.ts";
import type { Binding, Site, Template } from "./templates.ts";
import type { Completion } from "./types.ts";

export interface Entry extends Completion {
  readonly definition?: Site;
}

const MAX_DETAIL_LENGTH = 160;

/** The functions and globals of the reference, with dotted names such as `http.Fetch`. */
const DOCUMENTED: readonly Entry[] = [...families, ...providedFamilies].flatMap(({ functions }) =>
  functions.map(({ name, signature, doc }): Entry => {
    const isFunction = signature.startsWith("func");
    const detail = isFunction ? name + signature.slice("func".length) : signature;
    return { label: name, type: isFunction ? "function" : "variable", detail, info: doc };
  }),
);

export const GLOBALS: readonly Entry[] = [...new Set(DOCUMENTED.map(({ label }) => label.split(".")[0]!))].map(
  (label) => DOCUMENTED.find((entry) => entry.label === label) ?? { label, type: "variable" },
);

export const listMethods = (owner: string): Entry[] =>
  DOCUMENTED.filter(({ label }) => label.startsWith(`${owner}.`)).map((entry) => ({
    ...entry,
    label: entry.label.slice(owner.length + 1),
  }));

/** The `//` lines or the `{# #}` comment that end `text`. */
function readTrailingComment(text: string): string {
  const trimmed = text.trimEnd();
  if (/#\}\n?$/.test(text.slice(-3))) return trimmed.slice(trimmed.lastIndexOf("{#")).replaceAll(/^\{#-?|-?#\}$/g, "");
  const lines = text.split("\n").slice(0, -1);
  const comments = lines.slice(lines.findLastIndex((line) => !/^\s*\/\//.test(line)) + 1);
  return comments.map((line) => line.replace(/^\s*\/\//, "")).join("");
}

/** `viewer` is the template that is being edited. */
export function describeBinding({ template, declaration }: Binding, viewer: Template): Entry {
  const { name, at, kind, signature, type, keyword, fields = [] } = declaration;
  const { text } = template;
  const lineStart = text.lastIndexOf("\n", at) + 1;
  const line = text.slice(Math.max(lineStart, text.lastIndexOf("{%", at)), at + MAX_DETAIL_LENGTH).split(/\n|%\}/)[0]!;
  let detail = line
    .replace(/^\s*(?:\{[%{]%?-?)?/, "")
    .replace(/-?%?$/, "")
    .trim();
  if (signature !== undefined) {
    detail = name + signature;
  } else if (type !== undefined) {
    detail = `${name} ${type}`;
  } else if (fields.length > 0) {
    detail = `type ${name} ${keyword} {\n${fields.map((field) => `  ${field.name} ${field.type}\n`).join("")}}`;
  }
  const comment = readTrailingComment(text.slice(0, lineStart)).replaceAll(/\s+/g, " ").trim();
  const origin = template.name === viewer.name ? "" : `From ${template.name}.`;
  const info = [comment, origin].filter(Boolean).join("\n\n");
  return { label: name, type: kind, detail, info, definition: { template, at } };
}

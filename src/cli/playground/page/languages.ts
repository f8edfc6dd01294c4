/** Syntax colors for the rendered files. */
import { yaml } from "@codemirror/lang-yaml";
import { StreamLanguage, type StringStream } from "@codemirror/language";
import type { Extension } from "@codemirror/state";
import { SECTION_KEYWORDS } from "../../../common/section-keywords.ts";

const SECTION = new RegExp(String.raw`^(?:${[...SECTION_KEYWORDS].join("|")})(?=\s|$)[^#]*`);

/** The tokens after a line's directive. The first pattern that matches wins. */
const ARGUMENTS: readonly (readonly [pattern: RegExp, token: string | null])[] = [
  [/^(?:"(?:\\.|[^"\\])*"|'[^']*')/, "string"],
  [/^%(?:\{[^}]*\})?\[[^\]]*\]/, "macroName"],
  [/^(?:(?:if|unless|or)(?=\s)|[{}!]|\|\|)/, "controlKeyword"],
  [/^\d[\d.:/]*(?:us|ms|[smhdkg])?(?=\s|$)/, "number"],
  [/^(?:\\.|[^\s"'%#])+/, null],
];

const isFirstWord = (stream: StringStream): boolean => stream.string.search(/\S/) === stream.pos;

const haproxy = StreamLanguage.define({
  token(stream) {
    if (stream.eatSpace()) return null;
    if (stream.match(/^#.*/)) return "comment";
    if (isFirstWord(stream)) {
      if (stream.match(SECTION)) return "heading";
      const token = stream.peek() === "." ? "controlKeyword" : "propertyName";
      stream.match(/^\S+/);
      return token;
    }
    for (const [pattern, token] of ARGUMENTS) if (stream.match(pattern)) return token;
    stream.next();
    return null;
  },
});

/** A map or crt-list: a key, and the rest of the line. */
const keyAndValue = StreamLanguage.define({
  token(stream) {
    if (stream.sol() && stream.match(/^#.*/)) return "comment";
    if (stream.sol() && stream.match(/^\S+/)) return "propertyName";
    stream.skipToEnd();
    return null;
  },
});

const kubernetesObject = yaml();

export function languageOf(name: string, text: string): Extension {
  if (name.endsWith(".cfg")) return haproxy;
  if (/\.(?:map|list)$/.test(name)) return keyAndValue;
  return /^apiVersion:/m.test(text) ? kubernetesObject : [];
}

/** Parses concatenated JSON values, as `jq` prints them. This is much faster than the YAML parser for large files. */
import { parseJson } from "../../common/json.ts";
import { MAX_DEPTH } from "./limits.ts";

export interface JsonValue {
  readonly value: unknown;
  readonly start: number;
  readonly end: number;
}

/** The offset after the object or array that starts at `start`; undefined if it is unclosed or too deep. */
function findEnd(text: string, start: number): number | undefined {
  let depth = 0;
  let inString = false;
  for (let offset = start; offset < text.length && depth <= MAX_DEPTH; offset++) {
    const char = text[offset];
    if (char === '"') inString = !inString;
    else if (char === "\\") offset++;
    else if (inString) continue;
    else if (char === "{" || char === "[") depth++;
    else if ((char === "}" || char === "]") && --depth === 0) return offset + 1;
  }
  return undefined;
}

/** Returns undefined unless the text is a stream of JSON objects or arrays. The caller then parses it as YAML. */
export function parseJsonStream(text: string): JsonValue[] | undefined {
  const values: JsonValue[] = [];
  const nonSpace = /\S/g;
  for (let match = nonSpace.exec(text); match !== null; match = nonSpace.exec(text)) {
    const end = "{[".includes(match[0]) ? findEnd(text, match.index) : undefined;
    if (end === undefined) return undefined;
    try {
      values.push({ value: parseJson(text.slice(match.index, end)), start: match.index, end });
    } catch {
      return undefined;
    }
    nonSpace.lastIndex = end;
  }
  return values;
}

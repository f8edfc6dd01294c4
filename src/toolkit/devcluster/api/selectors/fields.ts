/** Parses field selectors such as `metadata.name=a,status.phase!=Running`. */
import { type ApiObject, badRequest } from "../../../../engine/schema/index.ts";

export type FieldReader = (object: ApiObject) => string;
export type FieldReaders = ReadonlyMap<string, FieldReader>;

export interface FieldSelector {
  matches(object: ApiObject): boolean;
  /** The value of a `metadata.name=` term, which allows a direct lookup instead of a scan. */
  readonly name: string | undefined;
}

export const metadataFields: FieldReaders = new Map([
  ["metadata.name", (object) => object.metadata.name],
  ["metadata.namespace", (object) => object.metadata.namespace ?? ""],
]);

/** Splits at commas; `\,`, `\=` and `\\` are literal. */
function split(text: string): string[] {
  return (text.match(/(?:\\.|[^,\\])+/g) ?? []).filter((term) => term !== "");
}

/** Returns undefined for an empty selector. `unknown` builds the error message for an unsupported field. */
export function parseFieldSelector(
  text: string,
  readers: FieldReaders,
  unknown: (field: string) => string,
): FieldSelector | undefined {
  if (text.trim() === "") return undefined;
  let name: string | undefined;
  const tests: ((object: ApiObject) => boolean)[] = [];
  for (const term of split(text)) {
    const match = /^([^=!]+?)(==|!=|=)(.*)$/s.exec(term.trim());
    if (match === null) throw badRequest(`invalid field selector: "${term}"; can't understand "${term}"`);
    const [, field = "", operator, escaped = ""] = match;
    const value = escaped.replaceAll(/\\(.)/g, "$1");
    const reader = readers.get(field);
    if (reader === undefined) throw badRequest(unknown(field));
    if (operator === "!=") {
      tests.push((object) => reader(object) !== value);
    } else {
      tests.push((object) => reader(object) === value);
      if (field === "metadata.name") name = value;
    }
  }
  return { matches: (object) => tests.every((test) => test(object)), name };
}

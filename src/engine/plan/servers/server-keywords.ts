/** Describes changes to a server's keywords, for reload reasons. */
import { changeOf } from "../reasons/reasons.ts";
import { parseKeywords } from "./servers.ts";

/** Keywords whose values may be secrets. */
const SECRET_KEYWORDS = new Set(["agent-send", "cookie", "hash-key"]);

/** Such as `maxconn 10 → 12, check is new`; "" if the keywords cannot be parsed. */
export function changedKeywords(before: string | undefined, after: string | undefined): string {
  const oldValues = valuesByKeyword(before ?? "");
  const newValues = valuesByKeyword(after ?? "");
  if (oldValues === undefined || newValues === undefined) return "";
  const descriptions: string[] = [];
  for (const [name, value] of newValues) {
    const oldValue = oldValues.get(name);
    if (oldValue === undefined) {
      descriptions.push(value === "" || SECRET_KEYWORDS.has(name) ? `${name} is new` : `${name} ${value} is new`);
    } else if (oldValue !== value) {
      descriptions.push(SECRET_KEYWORDS.has(name) ? name : `${name} ${changeOf(oldValue, value)}`);
    }
  }
  for (const name of oldValues.keys()) if (!newValues.has(name)) descriptions.push(`${name} is gone`);
  if (descriptions.length === 0) return "their order";
  return descriptions.length <= 3
    ? descriptions.join(", ")
    : `${descriptions.slice(0, 3).join(", ")} and ${descriptions.length - 3} more`;
}

function valuesByKeyword(text: string): ReadonlyMap<string, string> | undefined {
  const weight = /(?:^|\s)weight\s+(\d+)(?=\s|$)/.exec(text);
  const rest = weight === null ? text : text.replace(weight[0], " ");
  const keywords = parseKeywords(rest, Number.MAX_SAFE_INTEGER);
  if (typeof keywords === "string") return undefined;
  const values = new Map(keywords.map(({ name, args }) => [name, args.join(" ")]));
  if (weight !== null) values.set("weight", weight[1]!);
  return values;
}

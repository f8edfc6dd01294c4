/** Validates fault rules received as JSON. A misspelled rule would otherwise do nothing, and its test would pass. */
import { isRecord } from "../../../common/json.ts";
import type { Fields } from "../../../schema/index.ts";

const numbers: Readonly<Record<string, readonly string[]>> = {
  status: ["code"],
  cut: [],
  lost: [],
  slow: ["ms"],
  stale: ["behind"],
  stall: [],
  drop: ["afterMs"],
};
const optional: Readonly<Record<string, readonly string[]>> = { status: ["reason", "message", "retryAfter"] };
const lists = new Set(["verbs", "resources", "namespaces", "names"]);
const VERBS = ["get", "list", "watch", "create", "update", "patch", "delete", "deletecollection"];

const isTexts = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((item) => typeof item === "string");

function validateFault(fault: unknown): string | undefined {
  if (!isRecord(fault) || typeof fault["type"] !== "string" || !Object.hasOwn(numbers, fault["type"])) {
    return `fault.type: one of ${Object.keys(numbers).join(", ")}`;
  }
  const { type, ...rest } = fault as Fields & { type: string };
  const needed = numbers[type] ?? [];
  const missing = needed.find((name) => typeof rest[name] !== "number");
  if (missing !== undefined) return `fault.${missing}: a number is needed for ${type}`;
  const unknownKey = Object.keys(rest).find((name) => !needed.includes(name) && !(optional[type] ?? []).includes(name));
  return unknownKey === undefined ? undefined : `fault.${unknownKey}: ${type} has no such field`;
}

/** Returns the rule's first error, or undefined if it is valid. */
export function validateFaultRule(rule: unknown): string | undefined {
  if (!isRecord(rule)) return "a rule is an object";
  const { fault, match, count, probability, ...rest } = rule;
  for (const name of Object.keys(rest)) {
    if (!lists.has(name)) return `${name}: a rule has no such field`;
    if (!isTexts(rest[name])) return `${name}: a list of texts`;
  }
  const verb = isTexts(rest["verbs"]) ? rest["verbs"].find((name) => !VERBS.includes(name)) : undefined;
  if (verb !== undefined) return `verbs: ${verb} is none of ${VERBS.join(", ")}`;
  if (match !== undefined && typeof match !== "string") return "match: a text";
  if (count !== undefined && typeof count !== "number") return "count: a number";
  if (probability !== undefined && typeof probability !== "number") return "probability: a number";
  return validateFault(fault);
}

/** Reads documents that nothing has validated, so that a field may hold anything. */
import { messageOf } from "../../../common/errors.ts";
import { isRecord } from "../../../common/json.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";
import { valuesAt } from "../../input/model/references.ts";
import { BuildError } from "./tools.ts";

export type Fields = Readonly<Record<string, unknown>>;

export const recordsAt = (root: unknown, path: string): Fields[] => valuesAt(root, path).filter(isRecord);
export const recordAt = (root: unknown, path: string): Fields => recordsAt(root, path)[0] ?? {};
export const isTrueAt = (root: unknown, path: string): boolean => valuesAt(root, path).includes(true);

/** Also accepts a number, such as a version without quotes. */
export const textAt = (root: unknown, path: string): string | undefined =>
  valuesAt(root, path)
    .filter((each) => typeof each !== "object")
    .map(String)
    .find(Boolean);

export const pick = (fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key, value]) => keys.includes(key) && value !== null));

export const omit = (fields: Fields, keys: readonly string[]): Fields =>
  Object.fromEntries(Object.entries(fields).filter(([key]) => !keys.includes(key)));

export function parseAll(text: string, name: string): unknown[] {
  try {
    return parseYaml(text);
  } catch (error) {
    throw new BuildError(`${name}: ${messageOf(error)}`);
  }
}

export const parseFields = (text: string, name: string): Fields => parseAll(text, name).find(isRecord) ?? {};

/** The form in which two versions of a file are compared: comments and layout do not count if it is YAML. */
export function toComparable(text: string): unknown {
  try {
    const documents = parseYaml(text);
    return documents.length === 1 ? documents[0] : documents;
  } catch {
    return text;
  }
}

/** Applies `change` to every key and text. */
export function mapTexts(value: unknown, change: (text: string) => string): unknown {
  if (typeof value === "string") return change(value);
  if (Array.isArray(value)) return value.map((each) => mapTexts(each, change));
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [change(key), mapTexts(each, change)]));
}

export function listTexts(value: unknown): string[] {
  if (typeof value === "object" && value !== null) return Object.values(value).flatMap(listTexts);
  return typeof value === "string" ? [value] : [];
}

/** As Helm merges values: mappings key by key, while anything else is replaced. */
export function mergeFields(base: Fields, override: Fields): Fields {
  const merged = Object.entries(override).map(([key, value]): [string, unknown] => {
    const former = base[key];
    return [key, isRecord(former) && isRecord(value) ? mergeFields(former, value) : value];
  });
  return { ...base, ...Object.fromEntries(merged) };
}

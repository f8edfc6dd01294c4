/** Deep merge of plain JSON: maps key by key, everything else is replaced by the later value. */
import { isRecord } from "../../common/json.ts";

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };
export type JsonMap = { readonly [key: string]: Json };

export const isMap = isRecord as (value: unknown) => value is JsonMap;

/**
 * Merges `later` over `earlier`; neither is changed. Keys are taken as own properties, so that a key called `__proto__`
 * stays data.
 */
export function deepMerge(earlier: Json | undefined, later: Json | undefined): Json | undefined {
  if (later === undefined) return earlier;
  if (!isMap(earlier) || !isMap(later)) return later;
  const merged = new Map<string, Json>(Object.entries(earlier));
  for (const [key, value] of Object.entries(later)) {
    const both = deepMerge(merged.get(key), value);
    if (both !== undefined) merged.set(key, both);
  }
  return Object.fromEntries(merged);
}

/** The value below these keys, or undefined. */
export function valueAt(root: Json | undefined, ...keys: readonly string[]): Json | undefined {
  let value = root;
  for (const key of keys) value = isMap(value) && Object.hasOwn(value, key) ? value[key] : undefined;
  return value;
}

/** Wraps a value in maps: the keys `a` and `b` give `{a: {b: value}}`. */
export const nest = (keys: readonly string[], value: Json): Json =>
  keys.reduceRight<Json>((inner, key) => ({ [key]: inner }), value);

/** Later layers win. */
export function mergeAll(layers: readonly object[]): JsonMap {
  return layers.reduce<JsonMap>((merged, layer) => deepMerge(merged, layer as JsonMap) as JsonMap, {});
}

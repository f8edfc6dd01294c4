/** Template functions for maps. */
import { isRecord } from "../../../common/json.ts";
import { TemplateFault } from "../runtime/faults.ts";
import { setMember } from "../runtime/guards.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { entryOf, sortedKeys } from "../runtime/text.ts";
import { define, type TemplateFunction } from "./define.ts";
import { scalarText } from "./values.ts";

function merge(runtime: Runtime, ...maps: unknown[]): Record<string, unknown> {
  const out: Record<string, unknown> = {};
  for (const map of maps) {
    if (map === null) continue;
    if (!isRecord(map)) throw new TemplateFault("merge: both arguments must be maps");
    const names = sortedKeys(map);
    runtime.charge(names.length);
    for (const name of names) setMember(out, String(name), entryOf(map, name));
  }
  return out;
}

export const mapFunctions: readonly TemplateFunction[] = [
  define({
    name: "keys",
    passesOn: [0],
    signature: "func(m any) []string",
    doc: "Returns the keys of a map in byte order, or an empty list for any other value.",
    examples: [['{{ keys(map[string]any{"b": 1, "a": 2}) | join(",") }}', "a,b"]],
    run: (runtime: Runtime, m: unknown) => {
      if (!isRecord(m)) return [];
      const names = sortedKeys(m).map(String);
      runtime.charge(names.length);
      return names;
    },
  }),
  define({
    name: "merge",
    passesOn: [0, 1],
    signature: "func(a any, b any) map[string]any",
    doc: "Returns a shallow merge of two maps. Entries of b take precedence.",
    examples: [['{{ merge(map[string]any{"x": 1, "y": 1}, map[string]any{"y": 2}) | toJSON() }}', '{"x":1,"y":2}']],
    run: merge,
  }),
  define({
    name: "namespace",
    passesOn: [0],
    signature: "func(m ...any) map[string]any",
    doc: "Returns a mutable shallow copy of a map, or an empty map.",
    examples: [
      [
        '{% var ns = namespace(map[string]any{"n": 0}) %}{% for i in seq(3) %}{% ns.n = toint(ns.n) + i %}{% end %}{{ ns.n }}',
        "3",
      ],
    ],
    run: (runtime: Runtime, m: unknown) => merge(runtime, isRecord(m) ? m : null),
  }),
  define({
    name: "to_str_map",
    signature: "func(m any) map[string]string",
    doc: "Copies a map, converting its values to strings. Nested lists and maps are errors. Nil yields an empty map.",
    examples: [['{{ to_str_map(map[string]any{"a": 1, "b": true}) | toJSON() }}', '{"a":"1","b":"true"}']],
    run: (runtime: Runtime, m: unknown) => {
      const out: Record<string, unknown> = {};
      if (m === null) return out;
      if (!isRecord(m)) throw new TemplateFault("to_str_map: not a map");
      const names = sortedKeys(m);
      runtime.charge(names.length);
      for (const name of names) setMember(out, String(name), scalarText(entryOf(m, name), "to_str_map"));
      return out;
    },
  }),
];

/** The template functions `jsonpathGet` and `jsonpathSet`. */
import { isRecord } from "../../../common/json.ts";
import { type Dialect, parseSegments, type PathSegment } from "../../../common/json-path.ts";
import { TemplateFault } from "../runtime/faults.ts";
import { setMember } from "../runtime/guards.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { kindOf, sortedKeys } from "../runtime/text.ts";
import { define, type TemplateFunction } from "./define.ts";
import { memberOf } from "./paths.ts";

/** A key, an element's index, or undefined for `[*]`. */
export type Step = string | number | undefined;

const DIALECT: Dialect = { name: /(?:\\.|[^\\.[\]])+/sy, index: /\d+/y, reservesStar: true };

/** Parses a JSONPath of keys, indexes and `[*]`. The `$`, the braces and the first dot are optional. */
export function jsonPathSegments(path: string, fn: string): PathSegment[] {
  const text = path.trim().replace(/^\{(.*)\}$/s, "$1");
  const { segments, end, problem } = parseSegments(text, DIALECT);
  if (problem !== undefined) {
    throw new TemplateFault(
      `${fn}: cannot parse path ${JSON.stringify(path)} at ${JSON.stringify(text.slice(end))}`,
      "use dotted keys, ['key'], [0] and [*]",
    );
  }
  return segments;
}

export function jsonPath(path: string, fn: string): Step[] {
  return jsonPathSegments(path, fn).map((each) => {
    if (each.type === "key") return each.key;
    return each.type === "index" ? each.index : undefined;
  });
}

export function follow(runtime: Runtime, value: unknown, steps: readonly Step[]): unknown {
  let at = value;
  for (let i = 0; i < steps.length; i++) {
    const step = steps[i];
    runtime.charge(1);
    if (step === undefined) {
      const items = childrenOf(at);
      return items.map((item) => follow(runtime, item, steps.slice(i + 1))).filter((item) => item !== null);
    }
    if (typeof step !== "number") at = memberOf(at, step);
    else if (Array.isArray(at)) at = (at[step] as unknown) ?? null;
    else return null;
    if (at === null) return null;
  }
  return at;
}

/** The values that a wildcard step selects. */
function childrenOf(value: unknown): unknown[] {
  if (Array.isArray(value)) return value;
  if (isRecord(value)) return sortedKeys(value).map((key) => memberOf(value, String(key)));
  return [];
}

/** `jsonpathSet` for TypeScript callers: returns a copy of `value` with `to` at the path. */
export function setAtPath(value: unknown, path: string, to: unknown): unknown {
  return replaceAt({ charge: () => {} }, value, jsonPath(path, "deriveResource"), to, "deriveResource");
}

/** Returns a copy with `to` at the path. Only containers along the path are copied; missing maps are created. */
export function replaceAt(
  runtime: Pick<Runtime, "charge">,
  value: unknown,
  steps: readonly Step[],
  to: unknown,
  fn: string,
): unknown {
  const [step, ...rest] = steps;
  if (steps.length === 0) return to;
  const reject = (wanted: string): never => {
    throw new TemplateFault(`${fn}: expected ${wanted} on the path, got ${kindOf(value)}`);
  };
  if (step === undefined || typeof step === "number") {
    if (step === undefined && isRecord(value)) {
      const out: Record<string, unknown> = {};
      for (const key of sortedKeys(value)) {
        runtime.charge(1);
        setMember(out, String(key), replaceAt(runtime, memberOf(value, String(key)), rest, to, fn));
      }
      return out;
    }
    if (!Array.isArray(value)) return value === null && step === undefined ? null : reject("a list");
    runtime.charge(value.length);
    if (step === undefined) return value.map((item: unknown) => replaceAt(runtime, item, rest, to, fn));
    if (step > value.length) {
      throw new TemplateFault(`${fn}: index ${step} is beyond the end of a list of ${value.length}`);
    }
    const out: unknown[] = [...(value as unknown[])];
    out[step] = replaceAt(runtime, out[step] ?? null, rest, to, fn);
    return out;
  }
  if (value !== null && !isRecord(value)) reject("a map");
  const out: Record<string, unknown> = {};
  if (value !== null) {
    const names = sortedKeys(value as object);
    runtime.charge(names.length);
    for (const name of names) setMember(out, String(name), memberOf(value, String(name)));
  }
  setMember(out, step, replaceAt(runtime, memberOf(value, step), rest, to, fn));
  return out;
}

/** Modifies `target`. Read-only values along the path are replaced with modified copies. */
function setInPlace(runtime: Runtime, target: unknown, [step, ...rest]: readonly Step[], to: unknown): void {
  for (const key of selectedKeys(runtime, target, step)) {
    runtime.charge(4);
    const child = runtime.index(target, key);
    if (rest.length > 0 && !Object.isFrozen(child)) setInPlace(runtime, child, rest, to);
    else runtime.set(target, key, replaceAt(runtime, child, rest, to, "jsonpathSet"));
  }
}

function selectedKeys(runtime: Runtime, target: unknown, step: Step): readonly unknown[] {
  if (step !== undefined) return [step];
  return Array.isArray(target) ? [...target.keys()] : runtime.iterated(target);
}

export const jsonPathFunctions: readonly TemplateFunction[] = [
  define({
    name: "jsonpathGet",
    signature: "func(item any, path string) any",
    doc: "Returns the value at a JSONPath of keys, indexes and [*] (which yields a list), or nil if it is missing. An invalid path is an error.",
    examples: [
      ['{{ map[string]any{"a": []any{map[string]any{"b.c": 5}}} | jsonpathGet("$.a[0][\'b.c\']") }}', "5"],
      [
        '{{ map[string]any{"a": []any{map[string]any{"n": 1}, map[string]any{"n": 2}}} | jsonpathGet("{.a[*].n}") | join(",") }}',
        "1,2",
      ],
    ],
    run: (runtime: Runtime, item: unknown, path: string) => follow(runtime, item, jsonPath(path, "jsonpathGet")),
  }),
  define({
    name: "jsonpathSet",
    signature: "func(item any, path string, value any) any",
    doc: "Sets the value at a JSONPath, creating missing maps; [*] sets every element. Called on a variable, it modifies the variable and returns whether it succeeded. It returns a modified copy instead when item is read-only or a literal, when the call is piped or an argument, or when its result is returned or assigned as a map or any. For a copy, an index may be one past the end, and a path through a scalar is an error.",
    examples: [
      [
        '{{ map[string]any{"spec": map[string]any{"a": 1}} | jsonpathSet("$.spec.b.c", 2) | toJSON() }}',
        '{"spec":{"a":1,"b":{"c":2}}}',
      ],
      ['{{ jsonpathSet(map[string]any{"l": []any{1, 2}}, "l[*]", 0) | toJSON() }}', '{"l":[0,0]}'],
    ],
    run: (runtime: Runtime, item: unknown, path: string, value: unknown) =>
      replaceAt(runtime, item, jsonPath(path, "jsonpathSet"), value, "jsonpathSet"),
    runInPlace: (runtime: Runtime, item: unknown, path: string, value: unknown) => {
      const steps = jsonPath(path, "jsonpathSet");
      if (Object.isFrozen(item)) return replaceAt(runtime, item, steps, value, "jsonpathSet");
      return steps.length > 0 && runtime.attempt(() => setInPlace(runtime, item, steps, value), [], null)[1] === null;
    },
  }),
];

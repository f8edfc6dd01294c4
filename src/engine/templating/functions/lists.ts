/** Template functions for lists. Only `sort` and `reverse`, when called as statements, modify their argument. */
import { ANY_SLICE, type Type, ANY, STRING } from "../check/types.ts";
import { TemplateFault } from "../runtime/faults.ts";
import { globMatcher } from "../runtime/glob.ts";
import { setMember } from "../runtime/guards.ts";
import { FunctionValue } from "../runtime/host.ts";
import type { Runtime } from "../runtime/runtime.ts";
import { byteLength, compareText, format, kindOf, textOf } from "../runtime/text.ts";
import { numberIn } from "../runtime/values.ts";
import { define, type TemplateFunction } from "./define.ts";
import { atPath, memberOf } from "./paths.ts";
import { jsonText, scalarText, integerOf } from "./values.ts";

const listOf = (v: unknown): readonly unknown[] => (Array.isArray(v) ? v : []);
const sameList = (args: readonly Type[]): Type => (args[0]?.kind === "slice" ? args[0] : ANY_SLICE);
const elementOf = (list: Type | undefined): Type => (list?.kind === "slice" ? list.element : ANY);
const callbackResult = ([, callback]: readonly Type[]): Type =>
  (callback?.kind === "func" ? callback.results[0] : undefined) ?? ANY;

function overwrite(runtime: Runtime, list: unknown, items: readonly unknown[]): null {
  runtime.charge(items.length);
  items.forEach((item, i) => runtime.set(list, i, item));
  return null;
}

function sortWith(runtime: Runtime, items: unknown, less: unknown): unknown[] {
  const list = listOf(items);
  chargeSort(runtime, list.length);
  if (less === null) return list.toSorted(compareKeys);
  const before = (a: unknown, b: unknown): boolean => runtime.call(less, [a, b]) === true;
  return list.toSorted((a, b) => {
    if (before(a, b)) return -1;
    return before(b, a) ? 1 : 0;
  });
}

const plain = (v: unknown): string => (typeof v === "string" ? v : format(v));

/** Builds the key function from an argument that is either a template function or a dotted path. */
function keyReader(runtime: Runtime, key: unknown): (item: unknown) => unknown {
  if (FunctionValue.is(key)) return (item) => runtime.call(key, [item]);
  const path = scalarText(key, "key");
  return (item) => atPath(item, path);
}

/** The key by which `unique` compares values: their JSON, with a shortcut for strings. */
const identity = (runtime: Runtime, v: unknown): string => (typeof v === "string" ? `"${v}` : jsonText(runtime, v));

function chargeSort(runtime: Runtime, n: number): void {
  // One comparison costs about four loop iterations.
  runtime.charge(4 * n * Math.ceil(Math.log2(n + 2)));
}

interface Criterion {
  readonly path: string;
  readonly length: boolean;
  readonly exists: boolean;
  readonly descending: boolean;
}

function criterion(text: string): Criterion {
  const [expression = "", ...modifiers] = text.split(":");
  const names = new Set(modifiers.map((modifier) => modifier.trim()));
  return {
    path: expression.replace(" | length", "").trim(),
    length: expression.includes(" | length"),
    exists: names.has("exists"),
    descending: names.has("desc"),
  };
}

function sortKey(item: unknown, by: Criterion): unknown {
  const value = atPath(item, by.path);
  if (by.exists) return String(value !== null);
  if (!by.length) return value;
  if (typeof value === "string") return byteLength(value);
  if (Array.isArray(value)) return value.length;
  return typeof value === "object" && value !== null ? Object.keys(value).length : 0;
}

const compareNumbers = (a: number | bigint, b: number | bigint): number => Number(a > b) - Number(a < b);

/** Sorts nil last, numbers by value, strings by bytes, and other values by their text. */
function compareKeys(a: unknown, b: unknown): number {
  if (a === b) return 0;
  if (a === null) return 1;
  if (b === null) return -1;
  const x = numberIn(a);
  const y = numberIn(b);
  if (x !== undefined && y !== undefined) return compareNumbers(x, y);
  return compareText(plain(a), plain(b));
}

function sortBy(runtime: Runtime, items: unknown, criteria: unknown): unknown[] {
  const list = listOf(items);
  chargeSort(runtime, list.length);
  if (FunctionValue.is(criteria)) {
    return list.toSorted((a, b) => {
      const order = runtime.call(criteria, [a, b]);
      const number = numberIn(order);
      if (number !== undefined) return Number(number);
      if (typeof order === "boolean") {
        if (order) return -1;
        return runtime.call(criteria, [b, a]) === true ? 1 : 0;
      }
      throw new TemplateFault(`sort_by: the function returned ${kindOf(order)}, not an int or a bool`);
    });
  }
  const by = (Array.isArray(criteria) ? criteria : [criteria]).map((c) => criterion(scalarText(c, "sort_by")));
  const keyed = list.map((item) => ({ item, keys: by.map((c) => sortKey(item, c)) }));
  keyed.sort((a, b) => {
    for (let i = 0; i < by.length; i++) {
      const order = compareKeys(a.keys[i], b.keys[i]);
      if (order !== 0) return by[i]!.descending ? -order : order;
    }
    return 0;
  });
  return keyed.map(({ item }) => item);
}

function uniqueBy(runtime: Runtime, items: unknown, key: (item: unknown) => unknown): unknown[] {
  const list = listOf(items);
  runtime.charge(list.length * 16);
  const seen = new Set<string>();
  return list.filter((item) => {
    const id = identity(runtime, key(item));
    if (seen.has(id)) return false;
    seen.add(id);
    return true;
  });
}

const maps =
  '[]any{map[string]any{"n": "b", "w": 2, "on": true}, map[string]any{"n": "a", "w": 1}, map[string]any{"n": "c", "w": 2}}';

/**
 * Results of `glob_match` on lists that cannot change, such as `templateSnippets`, which templates search once per
 * watched object.
 */
const globResults = new WeakMap<readonly unknown[], Map<string, readonly unknown[]>>();
const MAX_GLOB_RESULTS = 64;

function rememberGlob(items: readonly unknown[], pattern: string, found: readonly unknown[]): void {
  if (!Object.isFrozen(items) || items.some((item) => typeof item !== "string")) return;
  const results = globResults.get(items) ?? new Map<string, readonly unknown[]>();
  if (results.size < MAX_GLOB_RESULTS) globResults.set(items, results.set(pattern, found.slice()));
}

export const listFunctions: readonly TemplateFunction[] = [
  define({
    name: "toSlice",
    passesOn: [0],
    signature: "func(value any) []any",
    doc: "Returns the value if it is a list, an empty list for nil, and a nil list for anything else. A nil list has no items.",
    examples: [
      ["{{ len(toSlice(nil)) }} {{ len(toSlice([]any{1, 2})) }}", "0 2"],
      ['{{ toSlice("a") == nil }} {{ len(toSlice("a")) }}', "true 0"],
    ],
    run: (_: Runtime, v: unknown) => (v === null || Array.isArray(v) ? listOf(v) : null),
  }),
  define({
    name: "toStringSlice",
    passesOn: [0],
    signature: "func(value any) []string",
    doc: "Converts each item to a string. Nested lists and maps are errors. A value that is not a list yields an empty list.",
    examples: [['{{ toStringSlice([]any{"a", 1}) | join(",") }}', "a,1"]],
    run: (r: Runtime, v: unknown) => (
      r.charge(listOf(v).length),
      listOf(v).map((item) => scalarText(item, "toStringSlice"))
    ),
  }),
  define({
    name: "shard_slice",
    signature: "func(items any, i int, n int) []any",
    doc: "Returns shard i of n contiguous shards. The first shards take the remainder. Returns the whole list if i is out of range or n is at most 1.",
    examples: [
      [
        '{{ shard_slice([]any{1, 2, 3, 4, 5}, 0, 2) | join(",") }} {{ shard_slice([]any{1, 2, 3, 4, 5}, 1, 2) | join(",") }}',
        "1,2,3 4,5",
      ],
    ],
    resultType: sameList,
    run: (_: Runtime, items: unknown, i: number, n: number) => {
      const list = listOf(items);
      if (n <= 1 || i < 0 || i >= n) return list;
      const base = Math.floor(list.length / n);
      const extra = list.length % n;
      const start = i * base + Math.min(i, extra);
      return list.slice(start, start + base + (i < extra ? 1 : 0));
    },
  }),
  define({
    name: "glob_match",
    signature: "func(items any, pattern string) []any",
    doc: "Keeps the strings, or the maps by their name field, that match a shell pattern (* does not match /). Other items and invalid patterns are errors.",
    examples: [['{{ glob_match([]any{"be-a", "fe-b", "be-c"}, "be-*") | join(",") }}', "be-a,be-c"]],
    resultType: sameList,
    run: (runtime: Runtime, items: unknown, pattern: string) => {
      const known = Array.isArray(items) ? globResults.get(items)?.get(pattern) : undefined;
      if (known !== undefined) {
        runtime.charge(8 + known.length);
        return known.slice();
      }
      const matches = globMatcher(pattern);
      if (matches === undefined) {
        throw new TemplateFault(`glob_match: syntax error in pattern ${JSON.stringify(pattern)}`);
      }
      if (items === null || items === "") return [];
      if (!Array.isArray(items)) throw new TemplateFault(`glob_match: ${kindOf(items)} is not a list`);
      runtime.charge(items.length * (1 + (pattern.length >> 3)));
      const found = (items as unknown[]).filter((item) => {
        const name: unknown = typeof item === "string" ? item : memberOf(item, "name");
        if (typeof name !== "string") {
          throw new TemplateFault("glob_match: an item is neither a string nor a map with a name");
        }
        return matches(name);
      });
      rememberGlob(items, pattern, found);
      return found;
    },
  }),
  define({
    name: "map_extract",
    signature: "func(items any, path string) []any",
    doc: "Returns the value at a dotted path for each item, or nil where it is missing.",
    examples: [[`{{ map_extract(${maps}, "n") | join(",") }}`, "b,a,c"]],
    run: (r: Runtime, items: unknown, path: string) => (
      r.charge(listOf(items).length),
      listOf(items).map((item) => atPath(item, path))
    ),
  }),
  define({
    name: "map",
    signature: "func(items any, f func(any) any) []any",
    doc: "Applies a function to each item. For a typed list, the lambda's parameter and the result keep their types.",
    examples: [['{{ []any{1, 2} | map(x => x * 10) | join(",") }}', "10,20"]],
    resultType: (args) => ({ kind: "slice", element: callbackResult(args) }),
    run: (r: Runtime, items: unknown, f: unknown) => listOf(items).map((item) => r.call(f, [item])),
  }),
  define({
    name: "filter",
    signature: "func(items any, f func(any) any) []any",
    doc: "Keeps the items for which the function returns a truthy value.",
    examples: [['{{ []any{1, 2, 3} | filter(x => x > 1) | join(",") }}', "2,3"]],
    resultType: sameList,
    run: (r: Runtime, items: unknown, f: unknown) => listOf(items).filter((item) => r.truthy(r.call(f, [item]))),
  }),
  define({
    name: "reject",
    signature: "func(items any, f func(any) any) []any",
    doc: "Removes the items for which the function returns a truthy value.",
    examples: [['{{ []any{1, 2, 3} | reject(x => x > 1) | join(",") }}', "1"]],
    resultType: sameList,
    run: (r: Runtime, items: unknown, f: unknown) => listOf(items).filter((item) => !r.truthy(r.call(f, [item]))),
  }),
  define({
    name: "flat_map",
    signature: "func(items any, f func(any) any) []any",
    doc: "Like map, but concatenates the lists that the function returns. Nil adds nothing.",
    examples: [['{{ []any{"a,b", "c"} | flat_map(x => split(tostring(x), ",")) | join(" ") }}', "a b c"]],
    resultType: (args) => sameList([callbackResult(args)]),
    run: (r: Runtime, items: unknown, f: unknown) => listOf(items).flatMap((item) => r.call(f, [item]) ?? []),
  }),
  define({
    name: "unique",
    signature: "func(items any) []any",
    doc: "Removes duplicates, keeping the first occurrence.",
    examples: [['{{ unique([]any{"b", "a", "b"}) | join(",") }}', "b,a"]],
    resultType: sameList,
    run: (r: Runtime, items: unknown) => uniqueBy(r, items, (item) => item),
  }),
  define({
    name: "unique_by",
    signature: "func(items any, key any) []any",
    doc: "Keeps the first item for each key. The key is a dotted path or a function.",
    examples: [[`{{ unique_by(${maps}, "w") | map_extract("n") | join(",") }}`, "b,a"]],
    resultType: sameList,
    run: (r: Runtime, items: unknown, key: unknown) => uniqueBy(r, items, keyReader(r, key)),
  }),
  define({
    name: "group_by",
    signature: "func(items any, key any) map[string]any",
    doc: "Groups items by a key converted to a string. The key is a dotted path or a function.",
    examples: [
      [
        `{% for k, group := range group_by(${maps}, "w") %}{{ k }}={{ map_extract(group, "n") | join(",") }};{% end %}`,
        "1=a;2=b,c;",
      ],
    ],
    resultType: (args) => ({
      kind: "map",
      key: STRING,
      element: elementOf(args[0]).kind === "any" ? ANY : sameList(args),
    }),
    run: (runtime: Runtime, items: unknown, key: unknown) => {
      const read = keyReader(runtime, key);
      runtime.charge(listOf(items).length);
      const groups = Map.groupBy(listOf(items), (item) => textOf(read(item)));
      const out: Record<string, unknown> = {};
      for (const [name, group] of groups) setMember(out, name, group);
      return out;
    },
  }),
  define({
    name: "selectattr",
    signature: "func(items any, attr string, test ...any) []any",
    doc: "Filters items by one attribute (a literal key). Without a test, keeps items whose attribute is not nil. The tests eq, ne and in compare as strings. Nil items are dropped.",
    examples: [
      [
        `{{ selectattr(${maps}, "on") | map_extract("n") | join(",") }} {{ selectattr(${maps}, "w", "eq", 2) | map_extract("n") | join(",") }} {{ selectattr(${maps}, "n", "in", []any{"a", "c"}) | map_extract("w") | join(",") }}`,
        "b b,c 1,2",
      ],
    ],
    resultType: sameList,
    run: (runtime: Runtime, items: unknown, attr: string, ...test: unknown[]) => {
      const list = listOf(items).filter((item) => item !== null);
      runtime.charge(list.length);
      if (test.length === 0) return list.filter((item) => memberOf(item, attr) !== null);
      const [op, value = null] = test;
      if (op === "in") {
        const wanted = new Set(listOf(value).map(textOf));
        return list.filter((item) => wanted.has(textOf(memberOf(item, attr))));
      }
      if (op !== "eq" && op !== "ne") {
        throw new TemplateFault(`selectattr: unknown test ${JSON.stringify(textOf(op))}`, "use eq, ne or in");
      }
      return list.filter((item) => (textOf(memberOf(item, attr)) === textOf(value)) === (op === "eq"));
    },
  }),
  define({
    name: "sort_strings",
    signature: "func(items any) []string",
    doc: "Converts the items to strings and sorts them bytewise.",
    examples: [['{{ sort_strings([]any{"b", "B", "a"}) | join(",") }}', "B,a,b"]],
    run: (r: Runtime, items: unknown) => (
      chargeSort(r, listOf(items).length),
      listOf(items).map(plain).sort(compareText)
    ),
  }),
  define({
    name: "sort_ints",
    signature: "func(items any) []int",
    doc: "Converts the items with toint and sorts them in ascending order.",
    examples: [['{{ sort_ints([]any{10, 9, 1}) | join(",") }}', "1,9,10"]],
    run: (runtime: Runtime, items: unknown) => {
      chargeSort(runtime, listOf(items).length);
      return listOf(items).map(integerOf).sort(compareNumbers);
    },
  }),
  define({
    name: "sort_by",
    signature: "func(items any, criteria any) ([]any, error)",
    doc: "Sorts stably, with nil last. Each criterion is `$.path`, `path` or `path | length`, with optional modifiers :desc and :exists. Alternatively, pass a comparison function that returns an int, or true if its first argument sorts first.",
    examples: [
      [`{{ sort_by(${maps}, []string{"$.w:desc", "$.n"}) | map_extract("n") | join(",") }}`, "b,c,a"],
      [`{{ sort_by([]any{3, 1, 2}, func(a any, b any) int { return toint(a) - toint(b) }) | join(",") }}`, "1,2,3"],
    ],
    resultType: sameList,
    run: sortBy,
  }),
  define({
    name: "sort",
    signature: "func(items any, less func(any, any) bool) []any",
    doc: "Sorts stably; a nil function means natural order. As a value, it returns a new list and less compares two items. As a statement, it sorts in place and less receives two indexes, as in Scriggo.",
    examples: [
      ['{{ sort([]any{3, 1, 2}, nil) | join(",") }}', "1,2,3"],
      ['{{ sort([]string{"b", "aa"}, func(a any, b any) bool { return len(a) > len(b) }) | join(",") }}', "aa,b"],
    ],
    resultType: sameList,
    run: sortWith,
    runInPlace: (runtime: Runtime, items: unknown, less: unknown) => {
      const list = listOf(items);
      const sorted =
        less === null
          ? sortWith(runtime, list, null)
          : sortWith(runtime, [...list.keys()], less).map((i) => list[i as number]);
      return overwrite(runtime, list, sorted);
    },
  }),
  define({
    name: "reverse",
    signature: "func(items any) []any",
    doc: "As a value, returns a reversed copy. As a statement, reverses the list in place.",
    examples: [['{{ reverse([]any{1, 2, 3}) | join(",") }}', "3,2,1"]],
    resultType: sameList,
    run: (runtime: Runtime, items: unknown) => (runtime.charge(listOf(items).length), listOf(items).toReversed()),
    runInPlace: (runtime: Runtime, items: unknown) => overwrite(runtime, items, listOf(items).toReversed()),
  }),
  define({
    name: "count_by",
    signature: "func(items any, key any) map[string]any",
    doc: "Counts items by key. The key is a dotted path or a function.",
    examples: [[`{{ count_by(${maps}, "w") | toJSON() }}`, '{"1":1,"2":2}']],
    run: (r: Runtime, items: unknown, key: unknown) => {
      const read = keyReader(r, key);
      const out: Record<string, unknown> = {};
      for (const item of listOf(items)) {
        const name = textOf(read(item));
        setMember(out, name, Number(memberOf(out, name) ?? 0) + 1);
      }
      return out;
    },
  }),
  define({
    name: "index_by",
    signature: "func(items any, key any) map[string]any",
    doc: "Builds a map from key to item. The last item wins for a duplicate key.",
    examples: [[`{{ index_by(${maps}, "n") | dig("a", "w") }}`, "1"]],
    resultType: ([list]) => ({
      kind: "map",
      key: STRING,
      element: elementOf(list).kind === "basic" ? ANY : elementOf(list),
    }),
    run: (r: Runtime, items: unknown, key: unknown) => {
      const read = keyReader(r, key);
      const out: Record<string, unknown> = {};
      r.charge(listOf(items).length);
      for (const item of listOf(items)) setMember(out, textOf(read(item)), item);
      return out;
    },
  }),
];

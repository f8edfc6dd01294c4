/**
 * Completes names in templates. The text at the cursor rarely parses, so variables are resolved by pattern matching.
 */
import { isRecord } from "../../common/json.ts";
import { providedFamilies, resourceTypes } from "../../render/index.ts";
import { families, type ObjectType } from "../../templating/index.ts";
import type { Loaded } from "../../input/loading.ts";
import { guessPlurals } from "../../input/schemas.ts";
import type { Completions } from "./protocol.ts";

type Option = Completions["options"][number];

/** The fields of a value. A list has those of its items. */
interface Shape {
  readonly options: () => Option[];
  readonly field: (name: string) => Shape | undefined;
}

const MAX_ALIAS_DEPTH = 8;
/** A name followed by selectors, calls and indexes. */
const CHAIN = String.raw`\w+(?:\.\w+|\((?:[^()]|\([^()]*\))*\)|\[[^\]]*\])*`;

const property = (label: string): Option => ({ label, type: "property" });

const DOCUMENTED: readonly Option[] = [...families, ...providedFamilies].flatMap(({ functions }) =>
  functions.map(({ name, signature, doc }): Option => {
    const isFunction = signature.startsWith("func");
    return {
      label: name,
      type: isFunction ? "function" : "variable",
      detail: isFunction ? signature.slice(4) : "",
      info: doc,
    };
  }),
);

function shapeOfType(type: ObjectType): Shape {
  return {
    options: () => type.names().map(property),
    field(name) {
      let inner = type.field(name)?.type;
      while (inner?.kind === "slice" || inner?.kind === "pointer") inner = inner.element;
      return inner?.kind === "object" ? shapeOfType(inner) : undefined;
    },
  };
}

function shapeOfValues(values: readonly unknown[]): Shape {
  const maps = values.flat().filter(isRecord);
  return {
    options: () => [...new Set(maps.flatMap(Object.keys))].filter((key) => /^\w+$/.test(key)).map(property),
    field: (name) => shapeOfValues(maps.map((map) => map[name])),
  };
}

/** The fields of a watched resource: from its schema, or else from the objects in the files. */
function shapeOfResource({ spec, schemas, resources }: Loaded, alias: string): Shape | undefined {
  const type = resourceTypes(spec, schemas).get(alias);
  if (type !== undefined) return shapeOfType(type);
  const plural = spec.watchedResources?.[alias]?.resources ?? "";
  return shapeOfValues(resources.map(({ object }) => object).filter(({ kind }) => guessPlurals(kind).includes(plural)));
}

function shapeOfStores(loaded: Loaded): Shape {
  const methods = ["List", "Fetch", "GetSingle", "GetByName", "APIVersion", "Ignores"];
  return {
    options: () => Object.keys(loaded.spec.watchedResources ?? {}).map(property),
    field: (alias) => ({
      options: () => methods.map((label) => ({ label, type: "function" })),
      field: () => shapeOfResource(loaded, alias),
    }),
  };
}

function shapeOfName(name: string, before: string, loaded: Loaded, depth: number): Shape | undefined {
  if (name === "resources") return shapeOfStores(loaded);
  if (name === "extraContext") return shapeOfValues([loaded.spec.templatingSettings?.extraContext]);
  const declarations = new RegExp(String.raw`\b${name}\s*(?::?=\s*(?:range\s+)?|\sin\s+)(${CHAIN})`, "g");
  const declared = [...before.matchAll(declarations)].at(-1);
  if (declared !== undefined) return shapeOfChain(declared[1]!, before.slice(0, declared.index), loaded, depth + 1);
  if (name === "item") return shapeOfResource(loaded, [...before.matchAll(/\bsource: *(\w+)/g)].at(-1)?.[1] ?? "");
  // Libraries pass an object to user snippets in a variable named after its resource's singular, such as `ingress`.
  const alias = guessPlurals(name).find((plural) => Object.hasOwn(loaded.spec.watchedResources ?? {}, plural));
  return alias === undefined ? undefined : shapeOfResource(loaded, alias);
}

function shapeOfChain(chain: string, before: string, loaded: Loaded, depth = 0): Shape | undefined {
  if (depth > MAX_ALIAS_DEPTH) return undefined;
  const [name = "", ...fields] = chain.replaceAll(/\((?:[^()]|\([^()]*\))*\)|\[[^\]]*\]/g, "").split(".");
  return fields.reduce((shape, field) => shape?.field(field), shapeOfName(name, before, loaded, depth));
}

function isInTag(before: string): boolean {
  const last = (...marks: string[]): number => Math.max(...marks.map((mark) => before.lastIndexOf(mark)));
  return last("{{", "{%") > last("}}", "%}");
}

/** The prefixes of the snippet names that the templates render by pattern. */
function listExtensionPoints({ sources }: Loaded): Option[] {
  const prefixes = sources.flatMap(({ text }) => text.match(/(?<=render_glob ")[\w-]+(?=\*")/g) ?? []);
  return [...new Set(prefixes)].map((label) => ({ label, type: "text", detail: "extension point" }));
}

/** Whether the last line is directly below `templateSnippets:`. */
function isSnippetKey(before: string, line: string): boolean {
  const indentOf = (text: string): number => text.search(/\S|$/);
  const lines = before.split("\n").slice(0, -1);
  const parent = lines.findLast((text) => /^\s*[^\s#]/.test(text) && indentOf(text) < indentOf(line));
  return /^\s*[\w-]*$/.test(line) && parent?.trim() === "templateSnippets:";
}

export function complete(before: string, loaded: Loaded | undefined): Completions {
  const line = before.slice(Math.max(before.lastIndexOf("\n") + 1, before.length - 500));
  const snippets = Object.keys(loaded?.spec.templateSnippets ?? {}).map((label): Option => ({ label, type: "text" }));
  if (loaded !== undefined && isSnippetKey(before, line))
    return { length: line.trim().length, options: [...listExtensionPoints(loaded), ...snippets] };
  if (!isInTag(before)) return { length: 0, options: [] };
  const path = /\b(?:render|render_glob|import|extends)\s+"([^"]*)$/.exec(line)?.[1];
  if (path !== undefined) return { length: path.length, options: snippets };
  const [word = ""] = /\w*$/.exec(line) ?? [];
  const owner = new RegExp(String.raw`\b(${CHAIN})\.$`).exec(line.slice(0, line.length - word.length))?.[1];
  if (owner === undefined) {
    const globals = new Map(
      DOCUMENTED.map(({ label }): [string, Option] => [
        label.split(".")[0]!,
        { label: label.split(".")[0]!, type: "variable" },
      ]),
    );
    for (const option of DOCUMENTED) if (globals.has(option.label)) globals.set(option.label, option);
    return { length: word.length, options: [...globals.values()] };
  }
  const methods = DOCUMENTED.filter(({ label }) => label.startsWith(`${owner}.`) && owner !== "resources").map(
    (option) => ({
      ...option,
      label: option.label.slice(owner.length + 1),
    }),
  );
  const fields = loaded && shapeOfChain(owner, before, loaded)?.options();
  return { length: word.length, options: [...methods, ...(fields ?? [])] };
}

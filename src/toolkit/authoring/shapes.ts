/** Finds the fields of an expression such as `ingress.spec.rules[0]`, by following its name to a type or a value. */
import { isRecord } from "../../common/json.ts";
import { readRouteCatalog } from "../../engine/config/index.ts";
import type { Loaded } from "../input/loading.ts";
import { guessPlurals } from "../input/schemas.ts";
import { resourceTypes } from "../../engine/render/index.ts";
import { type ObjectType, typeName } from "../../engine/templating/index.ts";
import { describeBinding, type Entry, listMethods } from "./entries.ts";
import { analyze, type Binding, listExports, type Site, type Templates } from "./templates.ts";
import { matchAt } from "./tokens.ts";
import { settingsOf } from "../input/settings.ts";

/** The fields of a value. A list has those of its items. */
export interface Shape {
  readonly entries: () => Entry[];
  readonly field: (name: string) => Shape | undefined;
  /** Absent if the entries may be incomplete. */
  readonly lacks?: (name: string) => boolean;
  /** The name of the type, if it is a record. Users may add keys of their own to a record. */
  readonly record?: string;
}

export interface Context {
  readonly templates: Templates;
  readonly loaded: Loaded | undefined;
  /** The watched resource of the incremental snippet that is being edited. */
  readonly source: string | undefined;
  /** Do not take the fields of a template's own variable from its name. */
  readonly skipsGuesses?: boolean;
}

const MAX_ALIAS_DEPTH = 8;
const MAX_VALUE_LENGTH = 80;
const BRACKETS = String.raw`\((?:[^()]|\([^()]*\))*\)|\[[^\]]*\]`;
/** A name followed by selectors, calls and indexes. */
export const CHAIN = String.raw`\w+(?:\.\w+|${BRACKETS})*`;

function shapeOfType(type: ObjectType): Shape {
  return {
    entries: () =>
      type
        .names()
        .map((label) => ({ label, type: "property", detail: `${label} ${typeName(type.field(label)!.type)}` })),
    lacks: (name) => !type.open && type.field(name) === undefined,
    field(name) {
      let inner = type.field(name)?.type;
      while (inner?.kind === "slice" || inner?.kind === "pointer") inner = inner.element;
      return inner?.kind === "object" ? shapeOfType(inner) : undefined;
    },
  };
}

function describeValue(label: string, value: unknown): Entry {
  const text = JSON.stringify(value) ?? "";
  const shown = text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text;
  return { label, type: "property", detail: `${label}: ${shown}` };
}

/** `showsValues` is false for resources, which may be Secrets. */
function shapeOfValues(values: readonly unknown[], showsValues: boolean): Shape {
  const maps = values.flat().filter(isRecord);
  return {
    entries: () =>
      [...new Map(maps.flatMap(Object.entries))].map(([label, value]) =>
        showsValues ? describeValue(label, value) : { label, type: "property" },
      ),
    field: (name) =>
      shapeOfValues(
        maps.map((map) => map[name]),
        showsValues,
      ),
  };
}

/** The fields of a watched resource: from its schema, or else from the objects in the files. */
function shapeOfResource({ spec, schemas, resources }: Loaded, alias: string | undefined): Shape | undefined {
  const plural = alias && spec.watchedResources?.[alias]?.resources;
  if (!plural) return undefined;
  const type = resourceTypes(spec, schemas).get(alias);
  if (type !== undefined) return shapeOfType(type);
  const objects = resources.map(({ object }) => object).filter(({ kind }) => guessPlurals(kind).includes(plural));
  return shapeOfValues(objects, false);
}

function shapeOfStores(loaded: Loaded): Shape {
  return {
    entries: () =>
      Object.entries(loaded.spec.watchedResources ?? {}).map(([label, { resources }]) => ({
        label,
        type: "property",
        info: `The watched ${resources}.`,
      })),
    field: (alias) => ({ entries: () => listMethods("resources.ALIAS"), field: () => shapeOfResource(loaded, alias) }),
  };
}

/** The parsed annotations that a hook sees. */
function shapeOfSettings({ spec }: Loaded): Shape {
  const { features, dialects } = readRouteCatalog(settingsOf(spec));
  const settings = [
    ...dialects.flatMap(({ annotations }) =>
      annotations.flatMap((each) => (each.status === "unsupported" ? [] : { ...each, name: each.setting })),
    ),
    ...features.flatMap((feature) => feature.settings),
  ];
  const entries = settings.map(({ name, type = "choice", doc }): [string, Entry] => [
    name,
    { label: name, type: "property", detail: `${name} ${type}`, info: doc },
  ]);
  return { entries: () => [...new Map(entries).values()], field: () => undefined };
}

/** The same fields, of which none is reported as missing at any depth. */
function asIncomplete(shape: Shape | undefined): Shape | undefined {
  return shape && { entries: shape.entries, field: (name) => asIncomplete(shape.field(name)) };
}

const isKubernetesObject = (shape: Shape): boolean => shape.entries().some(({ label }) => label === "metadata");

function shapeOfMembers(members: readonly Binding[], site: Site, context: Context, depth: number): Shape {
  return {
    entries: () => members.map((member) => describeBinding(member, site.template)),
    field(name) {
      const member = members.find(({ declaration }) => declaration.name === name);
      return member && shapeOfBinding(member, site, context, depth);
    },
  };
}

function shapeOfBinding(binding: Binding, site: Site, context: Context, depth: number): Shape | undefined {
  const { template, declaration } = binding;
  const members = declaration.fields?.map((field) => ({ template, declaration: field }));
  if (members !== undefined) {
    const shape = shapeOfMembers(members, site, context, depth);
    if (declaration.keyword !== "record") return shape;
    // The record of a Kubernetes object declares only the fields that its library reads.
    if (isKubernetesObject(shape)) return asIncomplete(shape);
    const lacks = (name: string): boolean => !members.some((member) => member.declaration.name === name);
    return { ...shape, lacks, record: declaration.name };
  }
  const { type, valueAt, at } = declaration;
  const value = valueAt === undefined ? undefined : matchAt(new RegExp(CHAIN, "y"), template.text, valueAt);
  const chain = type === undefined ? value : /[\w.]+$/.exec(type)?.[0];
  // The declaration itself is not yet in scope in its value.
  const shape = chain === undefined ? undefined : findShape(chain, { template, at: at - 1 }, context, depth + 1);
  // A map has the shape of its values, but any keys.
  return type?.includes("map[") ? asIncomplete(shape) : shape;
}

/** A hook may have several callers, of which only one gives the variable a type. */
function shapeInCallers(name: string, site: Site, context: Context, depth: number): Shape | undefined {
  const { templates } = context;
  return templates
    .findCallers(site.template.name)
    .values()
    .map((caller) => templates.listVisible(caller).get(name))
    .map((binding) => binding && shapeOfBinding(binding, site, context, depth + 1))
    .find((shape) => shape !== undefined);
}

/** Libraries pass an object to user snippets in a variable named after its resource's singular, such as `ingress`. */
function guessResource(name: string, loaded: Loaded): Shape | undefined {
  const aliases = [name, ...guessPlurals(name)];
  return shapeOfResource(
    loaded,
    aliases.find((alias) => Object.hasOwn(loaded.spec.watchedResources ?? {}, alias)),
  );
}

function shapeOfName(name: string, site: Site, context: Context, depth: number): Shape | undefined {
  const { templates, loaded, source } = context;
  const module = analyze(site.template).imports.find(({ alias }) => alias === name);
  if (module !== undefined) {
    return shapeOfMembers(
      [...listExports(templates.resolve(module.path, site.template)).values()],
      site,
      context,
      depth,
    );
  }
  const binding = templates.listVisible(site).get(name);
  const isInherited = binding !== undefined && binding.template.name !== site.template.name;
  if (loaded && isInherited && ["s", "settings"].includes(name)) return shapeOfSettings(loaded);
  let declared = binding && shapeOfBinding(binding, site, context, depth);
  if (isInherited) declared ??= shapeInCallers(name, site, context, depth);
  if (loaded === undefined) return declared;
  if (declared !== undefined) {
    // A schema has all the fields of an object.
    const resource = isInherited && isKubernetesObject(declared) ? guessResource(name, loaded) : undefined;
    return resource?.lacks === undefined ? declared : resource;
  }
  if (context.skipsGuesses && binding !== undefined && !isInherited) return undefined;
  if (name === "resources") return shapeOfStores(loaded);
  if (name === "extraContext") return shapeOfValues([loaded.spec.templatingSettings?.extraContext], true);
  if (name === "item") return shapeOfResource(loaded, source);
  return guessResource(name, loaded);
}

export function findShape(chain: string, site: Site, context: Context, depth = 0): Shape | undefined {
  if (depth > MAX_ALIAS_DEPTH) return undefined;
  const selectors = chain.replaceAll(/\["([^".]*)"\]/g, ".$1").replaceAll(new RegExp(BRACKETS, "g"), "");
  const [name = "", ...fields] = selectors.split(".");
  return fields.reduce((shape, field) => shape?.field(field), shapeOfName(name, site, context, depth));
}

/** The template globals `resources`, `controller`, `resource()` and `deriveResource()`. */
import { findRenamedResources } from "../../config/index.ts";
import { deepFreeze, firstValue, type JsonPath, type KubeObject, parseJsonPath, trims } from "../../stores/index.ts";
import {
  hostObject,
  type HostObject,
  jsonPathSegments,
  plainJson,
  setAtPath,
  TemplateFault,
} from "../../templating/index.ts";
import type { Program } from "../compile/program.ts";
import { referenceOf } from "../effects/validate.ts";
import { findDerivers } from "../graph/bindings.ts";
import type { Run } from "../graph/run.ts";
import { storeTypeName } from "./declarations.ts";

/** The internal name of the store of HAProxy pods. No key of `watchedResources` can collide with it. */
export const PODS = "\u0002haproxy_pods";

const POD_INDEX_LENGTH = 2;

export function resourceGlobals({ types, options }: Program, current: () => Run): Readonly<Record<string, unknown>> {
  const renamed = findRenamedResources(options.spec);
  const ignoredFieldsOf = (alias: string): readonly string[] => [
    ...(options.spec.watchedResourcesIgnoreFields ?? []),
    ...(options.spec.watchedResources?.[alias]?.ignoreFields ?? []),
  ];
  const createSchemaLookup =
    (alias: string) =>
    (field: string): unknown => {
      const { apiVersion = "", resources = "" } = options.spec.watchedResources?.[alias] ?? {};
      const schema =
        options.schemas === undefined ? {} : options.schemas.field(apiVersion, resources, field.split("."));
      if (schema === undefined) return null;
      const keywords = Object.entries(schema).filter(([key]) => !["properties", "items", "description"].includes(key));
      return deepFreeze(structuredClone(Object.fromEntries(keywords)));
    };
  const store = (name: string, isTyped: boolean): HostObject => {
    const { to: alias = name, indexBy } = renamed.get(name) ?? {};
    const type = isTyped && types.get(alias) !== undefined ? storeTypeName(name) : "Store";
    const indexLength = (indexBy ?? options.spec.watchedResources?.[alias]?.indexBy)?.length ?? 1;
    return storeObject(
      alias,
      indexLength,
      type,
      current,
      indexBy?.map(parseJsonPath),
      ignoredFieldsOf(alias),
      createSchemaLookup(alias),
    );
  };
  const names = [...types.keys(), ...renamed.keys()];
  const typed = names.map((name) => [name, store(name, true)] as const);
  // `resource(name)` picks its store at run time, so the compiler cannot know the type of its objects.
  const untyped = new Map(names.map((name) => [name, store(name, false)]));
  const requireWatched = (call: string, alias: string): string => {
    if (types.has(alias)) return alias;
    throw new TemplateFault(
      `${call}: there is no watched resource ${JSON.stringify(alias)}`,
      `watchedResources has ${[...types.keys()].join(", ") || "no entry"}`,
    );
  };
  return {
    resources: hostObject("Stores", {}, Object.fromEntries(typed)),
    controller: hostObject("Controller", {}, { haproxy_pods: storeObject(PODS, POD_INDEX_LENGTH, "Store", current) }),
    resource: (alias: string) => untyped.get(alias) ?? requireWatched("resource", alias),
    deriveResource: (alias: string, item: unknown, path: string, value: unknown) =>
      derive(current(), requireWatched("deriveResource", renamed.get(alias)?.to ?? alias), item, path, value),
  };
}

function derive(run: Run, alias: string, item: unknown, path: string, value: unknown): unknown {
  run.require("deriveResource");
  const idOf = (object: unknown): string => {
    const { namespace, name } = referenceOf(object, "deriveResource");
    return `${namespace}/${name}`;
  };
  const { source } = run.job.id;
  if (source === undefined) {
    const [owner] = findDerivers(run.scope.graph, run.scope.program.components.values(), alias);
    if (owner !== undefined) {
      throw new TemplateFault(
        `deriveResource: snippet ${owner.name} derives ${alias}`,
        "move this call into that snippet",
      );
    }
  } else if (source.alias !== alias || source.id !== idOf(item)) {
    throw new TemplateFault("deriveResource: a snippet can derive only its own source object", "pass source and item");
  }
  const derived = setAtPath(item, path, value);
  if (idOf(derived) !== idOf(item)) {
    throw new TemplateFault("deriveResource cannot change the name or namespace of an object", "set another path");
  }
  run.derive(alias, deepFreeze(plainJson(derived) as KubeObject));
  return derived;
}

/**
 * Builds the object that templates see as `resources.ALIAS`. With `otherIndex`, lookups scan all objects and compare
 * those fields instead of using the store's index.
 */
function storeObject(
  alias: string,
  indexLength: number,
  type: string,
  current: () => Run,
  otherIndex?: readonly JsonPath[],
  ignoreFields: readonly string[] = [],
  schemaOf: (field: string) => unknown = () => ({}),
): HostObject {
  const fetch = (keys: readonly string[]): readonly KubeObject[] =>
    otherIndex === undefined
      ? current().objects(alias, keys)
      : current()
          .objects(alias, [])
          .filter((object) => keys.every((key, i) => firstValue(otherIndex[i]!, object) === key));
  const name = alias === PODS ? "controller.haproxy_pods" : `resources.${alias}`;
  const parseKeys = (method: string, given: readonly unknown[]): string[] => {
    if (given.length === 0 || given.length > indexLength) {
      throw new TemplateFault(
        `${name}.${method} got ${given.length} keys; its index has ${indexLength}`,
        given.length === 0 ? "use List() for all objects" : "fewer keys than the index has select by prefix",
      );
    }
    return given.map((key) => keyText(key, `${name}.${method}`));
  };
  return hostObject(type, {
    List: () => current().objects(alias, []),
    Fetch: (...given: readonly unknown[]) => fetch(parseKeys("Fetch", given)),
    GetSingle(...given: readonly unknown[]): KubeObject | null {
      const keys = parseKeys("GetSingle", given);
      const found = fetch(keys);
      if (found.length > 1) {
        throw new TemplateFault(
          `${name}.GetSingle(${keys.join(", ")}) found ${found.length} objects`,
          "give more keys, or use Fetch",
        );
      }
      return found[0] ?? null;
    },
    GetByName: (namespace: string, object: string) => current().object(alias, `${namespace}/${object}`),
    State: (namespace: string, object: string) => current().objectState(alias, `${namespace}/${object}`),
    APIVersion: () => current().view(alias)?.apiVersion ?? "",
    Schema: schemaOf,
    Ignores(text: string): boolean {
      const path = { text, segments: jsonPathSegments(text, `${name}.Ignores`) };
      return ignoreFields.some((field) => trims(parseJsonPath(field), path));
    },
  });
}

function keyText(key: unknown, where: string): string {
  if (typeof key === "string") return key;
  if (typeof key === "number" || typeof key === "boolean" || typeof key === "bigint") return String(key);
  if (key === null || key === undefined) {
    throw new TemplateFault(`${where} got nil for a key`, 'use fallback("") where a field may be absent');
  }
  throw new TemplateFault(`${where} got a list or map for a key`);
}

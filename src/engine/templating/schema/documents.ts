/** Finds the schemas of resources in documents: OpenAPI v3, CustomResourceDefinitions, or single schemas. */
import { isRecord } from "../../../common/json.ts";
import type { ObjectType } from "../check/types.ts";
import { type Resolve, resourceType, type Schema } from "./object-type.ts";

/** The schemas of Kubernetes resources, from any supported kind of document. */
export interface Schemas {
  /**
   * The type of a watched resource. `apiVersion` is `group/version` or `version`, `plural` is the resource's name in
   * URLs or its kind, and `alias` is its name in templates. Undefined if there is no schema; the resource is then
   * untyped.
   */
  resource(apiVersion: string, plural: string, alias: string): ObjectType | undefined;
  /** Whether a document describes the resource in this version, and no CRD marks the version as not served. */
  serves(apiVersion: string, plural: string): boolean;
  /**
   * Whether the resource's schema allows a field. Arrays are descended implicitly. Undefined when there is no schema.
   */
  hasField(apiVersion: string, plural: string, path: readonly string[]): boolean | undefined;
  /** A field's schema. It is empty if nothing describes the field, and undefined if the resource cannot have it. */
  field(apiVersion: string, plural: string, path: readonly string[]): Json | undefined;
  /** The indexes of the documents that contained no resource schema, so that the caller can warn about them. */
  readonly unused: readonly number[];
}

interface Found {
  readonly schema: Schema;
  readonly resolve: Resolve;
  readonly kind: string;
  readonly served?: boolean;
}

type Json = Readonly<Record<string, unknown>>;

const text = (v: unknown): string => (typeof v === "string" ? v : "");
const own = (v: unknown, key: string): unknown => (isRecord(v) && Object.hasOwn(v, key) ? v[key] : undefined);
const joined = (group: string, version: string): string => (group === "" ? version : `${group}/${version}`);

class SchemaTable implements Schemas {
  readonly unused: number[] = [];
  /** By `apiVersion plural`. */
  readonly #byPlural = new Map<string, Found>();
  /** By `apiVersion kind` in lower case. */
  readonly #byKind = new Map<string, Found>();
  /** The kinds that OpenAPI paths name, by `apiVersion plural`. */
  readonly #kinds = new Map<string, string>();

  resource(apiVersion: string, plural: string, alias: string): ObjectType | undefined {
    const found = this.#find(apiVersion, plural);
    return found && resourceType(alias, found.schema, found.resolve, apiVersion, found.kind);
  }

  serves(apiVersion: string, plural: string): boolean {
    const found = this.#find(apiVersion, plural);
    return found !== undefined && found.served !== false;
  }

  hasField(apiVersion: string, plural: string, path: readonly string[]): boolean | undefined {
    const found = this.#find(apiVersion, plural);
    // A CRD does not describe the standard metadata.
    return found && (path[0] === "metadata" || this.field(apiVersion, plural, path) !== undefined);
  }

  field(apiVersion: string, plural: string, path: readonly string[]): Json | undefined {
    const found = this.#find(apiVersion, plural);
    return found === undefined ? {} : schemaAt(found.schema, path, found.resolve, new Set());
  }

  #find(apiVersion: string, plural: string): Found | undefined {
    const exact = this.#byPlural.get(`${apiVersion} ${plural}`);
    if (exact !== undefined) return exact;
    const kind = this.#kinds.get(`${apiVersion} ${plural}`);
    // Without OpenAPI paths, guess the kind from the English plural.
    const guesses = kind !== undefined ? [kind] : singulars(plural);
    for (const guess of guesses) {
      const found = this.#byKind.get(`${apiVersion} ${guess.toLowerCase()}`);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Adds a document's schemas, and returns whether it had any. */
  add(document: unknown): boolean {
    if (!isRecord(document)) return false;
    if (document["kind"] === "CustomResourceDefinition") return this.#addDefinition(document);
    const items = document["items"];
    if (text(document["kind"]).endsWith("List") && Array.isArray(items)) {
      return items.map((item) => this.add(item)).some(Boolean);
    }
    const schemas = own(document["components"], "schemas") ?? document["definitions"];
    if (isRecord(schemas)) {
      const used = this.#addSchemas(schemas);
      return this.#addPaths(document["paths"]) || used;
    }
    return this.#addSchema(document, (reference) => pointer(document, reference));
  }

  #addDefinition(definition: Json): boolean {
    const spec = definition["spec"];
    const group = own(spec, "group");
    const names = own(spec, "names");
    const versions = own(spec, "versions");
    let used = false;
    for (const version of Array.isArray(versions) ? (versions as unknown[]) : []) {
      const schema = own(own(version, "schema"), "openAPIV3Schema");
      if (!isRecord(schema)) continue;
      const apiVersion = joined(text(group), text(own(version, "name")));
      const found: Found = {
        schema,
        resolve: (reference) => pointer(schema, reference),
        kind: text(own(names, "kind")),
        served: own(version, "served") !== false,
      };
      this.#byPlural.set(`${apiVersion} ${text(own(names, "plural"))}`, found);
      this.#byKind.set(`${apiVersion} ${found.kind.toLowerCase()}`, found);
      used = true;
    }
    return used;
  }

  #addSchemas(schemas: Json): boolean {
    const resolve: Resolve = (reference) => {
      const name = /^#\/(?:components\/schemas|definitions)\/([^/]+)$/.exec(reference)?.[1];
      return own(schemas, unescaped(name ?? "")) as Schema | undefined;
    };
    return Object.values(schemas)
      .map((schema) => isRecord(schema) && this.#addSchema(schema as Schema, resolve))
      .some(Boolean);
  }

  #addSchema(schema: Schema, resolve: Resolve): boolean {
    const marks = schema["x-kubernetes-group-version-kind"];
    let used = false;
    for (const mark of markList(marks)) {
      const kind = text(own(mark, "kind"));
      if (kind === "" || schema.properties === undefined) continue;
      const apiVersion = joined(text(own(mark, "group")), text(own(mark, "version")));
      this.#byKind.set(`${apiVersion} ${kind.toLowerCase()}`, { schema, resolve, kind });
      used = true;
    }
    return used;
  }

  /** Learns the kind of each plural from the OpenAPI paths `/apis/GROUP/VERSION/…/PLURAL[/{name}]`. */
  #addPaths(paths: unknown): boolean {
    let used = false;
    for (const [path, operations] of Object.entries(isRecord(paths) ? paths : {})) {
      const plural =
        /^\/(?:api|apis\/[^/]+)\/[^/]+(?:\/namespaces\/\{namespace\})?\/([a-z0-9.-]+)(?:\/\{name\})?$/.exec(path)?.[1];
      if (plural === undefined) continue;
      for (const operation of Object.values(isRecord(operations) ? operations : {})) {
        const mark = own(operation, "x-kubernetes-group-version-kind");
        const kind = text(own(mark, "kind"));
        if (kind === "") continue;
        this.#kinds.set(`${joined(text(own(mark, "group")), text(own(mark, "version")))} ${plural}`, kind);
        used = true;
      }
    }
    return used;
  }
}

/** `visited` holds the schemas already tried for this path segment, because references may form a cycle. */
function schemaAt(schema: unknown, path: readonly string[], resolve: Resolve, visited: Set<unknown>): Json | undefined {
  if (!isRecord(schema) || visited.has(schema)) return undefined;
  visited.add(schema);
  const [name, ...rest] = path;
  if (name === undefined) return schema;
  const child = own(schema["properties"], name) ?? schema["additionalProperties"];
  if (isRecord(child)) return schemaAt(child, rest, resolve, new Set());
  if (child === true || schema["x-kubernetes-preserve-unknown-fields"] === true) return {};
  const nested = [schema["items"], resolve(text(schema["$ref"])), schema["allOf"]].flat();
  return nested.map((each) => schemaAt(each, path, resolve, visited)).find((each) => each !== undefined);
}

const unescaped = (part: string): string => decodeURIComponent(part).replaceAll("~1", "/").replaceAll("~0", "~");

/** Resolves a JSON pointer within one document. */
function pointer(document: unknown, reference: string): Schema | undefined {
  if (!reference.startsWith("#/")) return undefined;
  let at: unknown = document;
  for (const part of reference.slice(2).split("/")) at = own(at, unescaped(part));
  return at as Schema | undefined;
}

/** The lowercase kinds that could have this plural. */
function singulars(plural: string): string[] {
  const guesses = [plural];
  if (plural.endsWith("ies")) guesses.push(`${plural.slice(0, -3)}y`);
  if (plural.endsWith("es")) guesses.push(plural.slice(0, -2));
  if (plural.endsWith("s")) guesses.push(plural.slice(0, -1));
  return guesses;
}

/**
 * Reads schemas from parsed documents: a cluster's `/openapi/v3/apis/GROUP/VERSION` response, a
 * CustomResourceDefinition or a List of them, a `definitions` map, or one schema with
 * `x-kubernetes-group-version-kind`. The last schema of a resource wins. Never throws: documents without a schema are
 * listed in `unused`.
 */
export function readSchemas(documents: readonly unknown[]): Schemas {
  const table = new SchemaTable();
  documents.forEach((document, i) => {
    if (!table.add(document)) table.unused.push(i);
  });
  return table;
}

/** `x-kubernetes-group-version-kind` holds either a list of marks or a single one. */
function markList(marks: unknown): readonly unknown[] {
  if (Array.isArray(marks)) return marks;
  return isRecord(marks) ? [marks] : [];
}

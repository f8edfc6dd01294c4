/** Writes a setting's parsed value as the text of an annotation, or as the field of a policy. */
import { readFileSync } from "node:fs";
import { isRecord } from "../../../common/json.ts";
import { packagePath } from "../../../common/package-path.ts";
import { API_VERSION, type Json, type JsonMap, type Setting } from "../../../engine/config/index.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";
import { customKinds, type KnownKind, type StructuralSchema } from "../../../engine/schema/index.ts";

export const POLICY_KIND = "HAProxyRoutePolicy";

const TIME_UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };
const SIZE_UNITS = { g: 2 ** 30, m: 2 ** 20, k: 2 ** 10, "": 1 };

function withUnit(value: number, units: Readonly<Record<string, number>>): string {
  const [unit, size] = Object.entries(units).find(([, each]) => value > 0 && value % each === 0) ?? ["", 1];
  return `${value / size}${unit}`;
}

const asText = (value: Json | undefined): string => (typeof value === "string" ? value : JSON.stringify(value));

function itemText({ type, values }: Setting, value: Json, namespace: string): string {
  if (isRecord(values)) return Object.keys(values).find((name) => values[name] === value) ?? asText(value);
  if (type === "duration" || type === "seconds") return withUnit(Number(value), TIME_UNITS);
  if (type === "size") return withUnit(Number(value), SIZE_UNITS);
  if (type === "reference") return asText(value).replace(new RegExp(`^${namespace}/`), "");
  if (!Array.isArray(value)) return asText(value);
  const [name, text] = value.map(asText) as [string, string];
  // The parser removes one pair of quotes around a header's value.
  return type === "headers" ? `${name}: ${/^["']/.test(text) ? `'${text}'` : text}` : `${name} ${text}`;
}

function jointFor(separator: string): string {
  if (separator.includes(",")) return ", ";
  return separator.includes("\\n") ? "\n" : " ";
}

/** `separator` is the pattern that splits the items of the setting's type. */
export function toAnnotation(setting: Setting, value: Json, namespace: string, separator = ""): string {
  if (!setting.isList) return itemText(setting, value, namespace);
  const joint = jointFor(separator);
  return (value as readonly Json[]).map((item) => itemText(setting, item, namespace)).join(joint);
}

function twoPartPattern(type: string | undefined): RegExp {
  if (type === "pair") return /^(\S+) +(.+)$/;
  if (type === "claims") return /^(.+):(.+)$/;
  return /^([^:]+):?(.*)$/;
}

/** For the types that are objects in a policy. */
function toMembers(type: string | undefined, value: Json): Json | undefined {
  if (Array.isArray(value)) return { pattern: value[0] as Json, replacement: value[1] as Json };
  const [, name = "", given = ""] = /^([^=]+)=?(.*)$/.exec(asText(value)) ?? [];
  if (type === "claim-values") return { claim: name, value: given };
  if (type === "providers") return { name, ...(given !== "" && { audience: given }) };
  const [, first = "", second = ""] = twoPartPattern(type).exec(asText(value)) ?? [];
  if (type === "pair") return { from: first, to: second };
  if (type === "claims") return { claim: first, header: second };
  return type === "service" ? { name: first, ...(second !== "" && { port: Number(second) }) } : undefined;
}

export const nest = (path: string, value: Json): JsonMap =>
  path.split(".").reduceRight<Json>((child, key) => ({ [key]: child }), value) as JsonMap;

/** The schema of HAProxyRoutePolicy, which decides the type of each field and the values that it takes. */
export class PolicySchema {
  readonly #kind: KnownKind;
  readonly #spec: StructuralSchema;

  constructor() {
    const [crd] = parseYaml(readFileSync(packagePath("crds/haproxyroutepolicies.yaml"), "utf8"));
    const { spec } = crd as { spec: { versions: { schema: { openAPIV3Schema: StructuralSchema } }[] } };
    this.#kind = customKinds(crd)[0]!;
    this.#spec = spec.versions[0]!.schema.openAPIV3Schema.properties!["spec"]!;
  }

  /** The part of a policy's `spec` that gives the setting this value, if a field can. */
  toField(setting: Setting, value: Json, namespace: string): JsonMap | undefined {
    const { field, fieldValue, fieldPrefix = "", isList } = setting;
    if (field === undefined) return undefined;
    if (fieldValue !== undefined) return value === fieldValue ? nest(field, {}) : undefined;
    const schema = field
      .split(".")
      .reduce<StructuralSchema | undefined>((each, key) => each?.properties?.[key], this.#spec);
    const convert = (item: Json, { type }: StructuralSchema = {}): Json | undefined => {
      if (type === "object") return toMembers(setting.type, item);
      if (type === "boolean") return item;
      if (type === "integer") return Number.isInteger(Number(item)) ? Number(item) : undefined;
      const text = itemText(setting, item, namespace);
      const isForeign = setting.type === "reference" && text.includes("/");
      return isForeign || !text.startsWith(fieldPrefix) ? undefined : text.slice(fieldPrefix.length);
    };
    const items = isList
      ? (value as readonly Json[]).map((item) => convert(item, schema?.items))
      : [convert(value, schema)];
    if (items.includes(undefined)) return undefined;
    const spec = nest(field, (isList ? items : items[0]) as Json);
    // Other settings provide the field's required siblings.
    return this.problems(spec).some(({ field: path }) => path.startsWith(`spec.${field}`)) ? undefined : spec;
  }

  problems(spec: JsonMap): readonly { readonly field: string; readonly message: string }[] {
    const policy = { apiVersion: API_VERSION, kind: POLICY_KIND, metadata: { name: "policy" }, spec };
    const { errors, unknown } = this.#kind.decode(policy);
    return [...errors, ...unknown.map((field) => ({ field, message: "unknown field" }))];
  }
}

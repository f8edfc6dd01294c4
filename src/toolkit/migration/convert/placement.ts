/** Decides from the catalog which settings of a route become fields of a policy, and which become annotations. */
import { type Json, type JsonMap, mergeAll, readRouteCatalog, type Setting } from "../../../engine/config/index.ts";
import type { Installation } from "./installation.ts";
import { type SettingValue, type Style, Unconvertible } from "./types.ts";
import { PolicySchema, toAnnotation } from "./values.ts";

export const PREFIX = "haproxy-haptic.org/";

export type Settings = Map<string, SettingValue>;

export interface Placement {
  /** The `spec` of the rule's policy. */
  readonly policy: JsonMap;
  /** The policy only repeats `routeDefaults` that routes do not inherit. */
  readonly isDefaultPolicy: boolean;
  readonly annotations: Readonly<Record<string, string>>;
}

interface Entry extends Setting {
  readonly isGuardFeature: boolean;
  /** The annotation that sets it on a route. */
  readonly annotation: string | undefined;
}

/** A policy has one limit, where annotations have one per second and one per minute. */
function withPolicyLimit(settings: Settings): Settings {
  const periods = { "rate-limit-rps": 1000, "rate-limit-rpm": 60_000 };
  const [only, other] = Object.entries(periods).filter(([name]) => settings.has(name));
  if (only === undefined || other !== undefined || settings.has("rate-limit-requests")) return settings;
  const source = settings.get(only[0])!;
  const result = new Map(settings);
  const burst = Number(settings.get("rate-limit-burst-multiplier")?.value ?? 1) || 1;
  for (const name of [only[0], "rate-limit-burst-multiplier"]) result.delete(name);
  result.set("rate-limit-requests", { ...source, value: Number(source.value) * burst });
  return result.set("rate-limit-period", { ...source, value: only[1] * burst });
}

export class Placer {
  readonly #installation: Installation;
  readonly #schema = new PolicySchema();
  readonly #entries = new Map<string, Entry>();

  constructor(installation: Installation) {
    this.#installation = installation;
    const { features, dialects } = readRouteCatalog(installation.context);
    const guardFeatures = new Set(
      features
        .filter(({ settings }) => settings.some(({ guard, section }) => guard && !section))
        .map(({ name }) => name),
    );
    const add = (name: string, setting: Setting, annotation: string | undefined): void => {
      const isTaken = setting.kinds?.includes("HTTPRoute") ?? true;
      const isGuardFeature = guardFeatures.has(setting.feature ?? "");
      this.#entries.set(name, { ...setting, isGuardFeature, annotation: isTaken ? annotation : undefined });
    };
    for (const setting of features.flatMap(({ settings }) => settings)) {
      add(setting.name, setting, setting.native === false ? undefined : PREFIX + setting.name);
    }
    // A user's own annotation keeps its name.
    for (const { detect, annotations } of dialects) {
      for (const each of annotations.filter(({ setting, feature }) => !this.#entries.has(setting) && !feature)) {
        add(each.setting, each, detect.annotationPrefixes[0] + each.name);
      }
    }
  }

  /** Throws Unconvertible. */
  place(all: Settings, namespace: string, style: Style): Placement {
    const own: Settings = new Map([...all].filter(([name, source]) => this.#needsWriting(name, source)));
    const guards = withPolicyLimit(new Map([...own].filter(([name]) => this.#entries.get(name)?.isGuardFeature)));
    const fields: JsonMap[] = [];
    // The guards move into the policy only if all of them can, because a policy's guards run before those of
    // annotations, and `satisfy` cannot combine the two.
    const guardFields = [...guards].filter(([name]) => !this.#staysAnnotation(name, all));
    const placed = guardFields.map(([name, { value }]) => this.#toField(name, value, namespace));
    if (style === "standard" && placed.every((each) => each !== undefined)) {
      fields.push(...placed);
      for (const name of own.keys()) {
        if (this.#entries.get(name)?.isGuardFeature && !this.#staysAnnotation(name, all)) own.delete(name);
      }
    }

    // `own` now has the remaining settings. Each becomes a field or an annotation by itself.
    const annotations: Record<string, string> = {};
    let defaultFields = 0;
    for (const [name, source] of own) {
      const entry = this.#entries.get(name);
      const prefersField = entry?.annotation === undefined || (style === "standard" && !entry.isGuardFeature);
      const field = prefersField ? this.#toField(name, source.value, namespace) : undefined;
      if (field !== undefined && source.isClusterDefault) defaultFields++;
      if (field !== undefined) fields.push(field);
      else if (entry?.annotation !== undefined) annotations[entry.annotation] = this.#toText(entry, source, namespace);
      else if (source.value) throw this.#unsupported(name, source);
    }
    const policy = mergeAll(fields);
    const [problem] = fields.length === 0 ? [] : this.#schema.problems(policy);
    if (problem !== undefined) {
      throw new Unconvertible(`Its policy would be invalid: ${problem.field}: ${problem.message}. Convert it by hand.`);
    }
    return { policy, isDefaultPolicy: defaultFields === fields.length, annotations };
  }

  #hasClusterDefault(name: string): boolean {
    return this.#installation.context.routeDefaults?.[name] !== undefined;
  }

  #needsWriting(name: string, { value, isClusterDefault }: SettingValue): boolean {
    const entry = this.#entries.get(name);
    if (value === null || this.#installation.context.conversion.impliedSettings.includes(name)) return false;
    // Routes inherit the cluster's defaults, if they can take them.
    if (isClusterDefault) return entry?.annotation === undefined;
    return !(entry?.type === "size" && value === 0 && !this.#hasClusterDefault(name));
  }

  /** Only the annotation counts gRPC calls as NGINX does, and it does not depend on the other guards. */
  #staysAnnotation(name: string, settings: Settings): boolean {
    return name === "max-request-body-size" && (settings.has("nginx-compatible") || this.#hasClusterDefault(name));
  }

  #toField(name: string, value: Json, namespace: string): JsonMap | undefined {
    const entry = this.#entries.get(name);
    // A policy's guard would apply in addition to the cluster's default, instead of replacing it.
    if (entry === undefined || (entry.isGuardFeature && this.#hasClusterDefault(name))) return undefined;
    const needsImmutable = entry.type === "reference" && typeof value === "string";
    if (needsImmutable && this.#installation.find("Secret", value)?.["immutable"] !== true) return undefined;
    return this.#schema.toField(entry, value, namespace);
  }

  #toText(entry: Entry, { value, text }: SettingValue, namespace: string): string {
    // A user's own type may be any text.
    if (entry.feature === undefined && text !== undefined) return text;
    return toAnnotation(
      entry,
      value,
      namespace,
      this.#installation.context.annotationTypes[entry.type ?? ""]?.separator,
    );
  }

  #unsupported(name: string, { key }: SettingValue): Unconvertible {
    const { advice } = this.#installation.context.conversion;
    const { feature = "", field } = this.#entries.get(name) ?? {};
    if (field !== undefined) {
      return new Unconvertible(`${key}: spec.${field} of a policy cannot take this value. Change it.`);
    }
    const fix = advice[name] ?? advice[feature] ?? "Remove it, or keep the Ingress";
    return new Unconvertible(`${key}: this setting is not converted. ${fix}.`);
  }
}

/**
 * Decides whether an upgrade step applies. docs/development/releasing.md describes the conditions.
 *
 * The condition `library gateway + route cors-*, snippet my-*`, for example, holds if that library is on and a route has
 * a CORS setting, or if the user has such a snippet. The result says why: ["the library gateway", "Ingress shop/web"].
 */
import { matchesGlob } from "node:path";
import { isRecord } from "../../common/json.ts";
import { type HAProxyTemplateConfigSpec, objectName, readRouteCatalog } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { findAuthFilters } from "./auth-filters.ts";
import { REACH_FINDERS, type ReachFindings } from "./reach.ts";
import type { UnreadGuards } from "./unread-guards.ts";
import { settingsOf } from "../../toolkit/input/settings.ts";

type Spec = Pick<HAProxyTemplateConfigSpec, "templatingSettings" | "templateSnippets">;

export interface Installation {
  /** Merged with its libraries. */
  readonly spec: Spec;
  /** The configuration, and the libraries that are not bundled. */
  readonly ownSpecs: readonly Spec[];
  /** The names of their objects, which start with that of the release. */
  readonly bundledLibraries: readonly string[];
  /** The release's workloads. The Helm hook does not have them. */
  readonly workloads: readonly KubeObject[];
  /** Ingresses, Gateway API objects and policies. */
  readonly objects: readonly KubeObject[];
  /** The cluster's classes, Services, grants and Traefik objects, as far as they could be read. */
  readonly related?: readonly KubeObject[];
  /** Some of those could not be read. */
  readonly lacksRelated?: boolean;
  /** Absent if the objects were not rendered. */
  readonly unreadGuards?: UnreadGuards | undefined;
  /** The Ingresses that break a governance rule on hosts or TLS. Absent if the objects were not rendered. */
  readonly ruleBreakers?: readonly string[] | undefined;
  /** If false, further objects may exist. */
  readonly hasAllObjects: boolean;
}

/** The settings and objects that meet a condition. Empty if none does, and undefined if that is unknown. */
type Evidence = readonly string[] | undefined;

/** Follows a path through maps and lists. False and empty values count as absent, as do those that do not match `text`. */
function hasField(value: unknown, path: readonly string[], text?: RegExp): boolean {
  if (Array.isArray(value)) return value.some((item) => hasField(item, path, text));
  const [key, ...rest] = path;
  if (key === undefined && text === undefined) return Boolean(value);
  if (key === undefined) return (typeof value === "string" || typeof value === "number") && text!.test(String(value));
  return isRecord(value) && Object.hasOwn(value, key) && hasField(value[key], rest, text);
}

/** Finding nothing is conclusive only if the search was complete. */
const orUnknown = (found: readonly string[], isComplete: boolean): Evidence =>
  found.length > 0 || isComplete ? found : undefined;

/** Which uses of a route setting count. */
interface SettingQuery {
  /** The setting's name, with `*` as a wildcard. */
  readonly pattern: string;
  /** The value must match this. */
  readonly text?: RegExp | undefined;
  /** Ignores the annotations of other controllers, such as ingress-nginx. */
  readonly skipsOtherControllers?: boolean;
}

/** Finds a route setting as an annotation of any dialect, a policy field or a cluster default. */
function findRouteSetting(query: SettingQuery, { spec, objects, hasAllObjects }: Installation): Evidence {
  const { pattern, text, skipsOtherControllers } = query;
  const context = settingsOf(spec);
  const { features, dialects } = readRouteCatalog(context);
  const annotations = dialects
    .flatMap((each) => each.annotations)
    .filter(({ setting }) => matchesGlob(setting, pattern));
  const names = new Set(annotations.map(({ name }) => name));
  const skippedDialects = skipsOtherControllers ? dialects.filter(({ controllerDefaults }) => controllerDefaults) : [];
  const skippedPrefixes = skippedDialects.flatMap(({ detect }) => detect.annotationPrefixes);
  const isMatch = ([key, value]: [string, string]): boolean => {
    const name = key.slice(key.indexOf("/") + 1);
    if (!names.has(name) || skippedPrefixes.some((prefix) => key.startsWith(prefix))) return false;
    return text === undefined || text.test(value);
  };
  const settings = features.flatMap((each) => each.settings).filter(({ name }) => matchesGlob(name, pattern));
  const policyFields = settings.flatMap(({ field }) => field ?? []);
  const users = objects.filter(({ kind, metadata, spec: policy }) => {
    if (Object.entries(metadata.annotations ?? {}).some(isMatch)) return true;
    return kind === "HAProxyRoutePolicy" && policyFields.some((field) => hasField(policy, field.split("."), text));
  });
  const defaults = [...names].filter((name) => hasField(context, ["routeDefaults", name], text));
  const ofDefaults = defaults.map((name) => `routeDefaults.${name}`);
  return orUnknown([...ofDefaults, ...users.map(objectName)], hasAllObjects);
}

/** The objects for which a route setting is not false, whether they have it themselves or as a cluster default. */
function listWithSetting(name: string, installation: Installation): Set<KubeObject> {
  const on = new Set(findRouteSetting({ pattern: name }, installation));
  const off = new Set(findRouteSetting({ pattern: name, text: /^false$/i }, installation));
  const isDefault = on.has(`routeDefaults.${name}`) && !off.has(`routeDefaults.${name}`);
  const found = installation.objects.filter((object) => {
    if (off.has(objectName(object))) return false;
    return on.has(objectName(object)) || (isDefault && object.kind === "Ingress");
  });
  return new Set(found);
}

/** The hosts of an Ingress, each with its namespace. */
function hostsOf({ metadata, spec }: KubeObject): string[] {
  const { rules = [] } = (spec ?? {}) as { readonly rules?: readonly { readonly host?: string }[] };
  return rules.map(({ host = "" }) => `${metadata.namespace} ${host}`);
}

function keepOnHostsOf(objects: ReadonlySet<KubeObject>, others: ReadonlySet<KubeObject>): KubeObject[] {
  const hosts = new Set([...others].flatMap(hostsOf));
  const sharesHost = (object: KubeObject): boolean => hostsOf(object).some((host) => hosts.has(host));
  return [...objects].filter(sharesHost);
}

/** Finds the objects whose default backend or canary depends on the local pods of a Service with `service-upstream`. */
function findUpstreamFallbacks(installation: Installation): Evidence {
  if (settingsOf(installation.spec)["serviceUpstreamFallback"] === false) return [];
  const upstream = listWithSetting("service-upstream", installation);
  const defaultBackends = listWithSetting("default-backend", installation);
  const hostDefaults = listWithSetting("host-defaults", installation);
  const direct = defaultBackends.intersection(upstream);
  // Any Ingress inherits the setting from one with its host's defaults, and a canary from its main Ingress.
  const throughDefaults = keepOnHostsOf(defaultBackends, hostDefaults.intersection(upstream));
  const canaries = keepOnHostsOf(listWithSetting("canary", installation), upstream);
  const affected = new Set([...direct, ...throughDefaults, ...canaries]);
  return orUnknown([...affected].map(objectName), installation.hasAllObjects);
}

/** Undefined unless the condition is one of those that come with values. */
export function findReach(condition: string, { spec, objects, related = [] }: Installation): ReachFindings | undefined {
  return REACH_FINDERS.get(condition)?.([...objects, ...related], settingsOf(spec));
}

/** A term is one condition, such as `library gateway`. */
function findTerm(term: string, installation: Installation): Evidence {
  const { spec, ownSpecs, bundledLibraries, workloads, objects, hasAllObjects } = installation;
  const [type, argument = "", text] = term.split(" ");
  const path = argument.split(".");
  const reach = findReach(term, installation);
  if (reach !== undefined) return orUnknown(reach.subjects, hasAllObjects && !installation.lacksRelated);
  switch (type) {
    case "always":
      return ["this release"];
    case "library":
      return bundledLibraries.some((name) => name.endsWith(`-${argument}`)) ? [`the library ${argument}`] : [];
    case "setting":
      return hasField(settingsOf(spec), path) ? [`the setting ${argument}`] : [];
    case "own":
      return ownSpecs.some((own) => hasField(settingsOf(own), path)) ? [`the setting ${argument}`] : [];
    case "snippet": {
      const names = ownSpecs.flatMap(({ templateSnippets }) => Object.keys(templateSnippets ?? {}));
      return names.filter((name) => matchesGlob(name, argument)).map((name) => `the snippet ${name}`);
    }
    case "text": {
      const words = term.slice("text ".length);
      return JSON.stringify(ownSpecs).includes(words) ? [`"${words}" in your configuration`] : [];
    }
    case "manifest":
      return orUnknown(workloads.filter((each) => hasField(each, path)).map(objectName), workloads.length > 0);
    case "object": {
      const found = objects.filter((each) => each.kind === path[0] && hasField(each, path.slice(1)));
      return orUnknown(found.map(objectName), hasAllObjects);
    }
    case "larger": {
      const found = objects.filter(
        (each) => /^Ingress$|Route/.test(each.kind) && JSON.stringify(each).length > Number(argument),
      );
      return orUnknown(found.map(objectName), hasAllObjects);
    }
    case "unread-guard":
      return installation.unreadGuards && orUnknown(installation.unreadGuards.objects, hasAllObjects);
    case "broken-rule":
      return installation.ruleBreakers && orUnknown(installation.ruleBreakers, hasAllObjects);
    case "auth-response-headers":
      return orUnknown(findAuthFilters(objects, term.split(" ").slice(1)).map(objectName), hasAllObjects);
    case "upstream-fallback":
      return findUpstreamFallbacks(installation);
    case "route":
    case "own-route": {
      const value = text === undefined ? undefined : new RegExp(text);
      return findRouteSetting(
        { pattern: argument, text: value, skipsOtherControllers: type === "own-route" },
        installation,
      );
    }
    default:
      throw new Error(`unknown condition "${term}" in the release notes`);
  }
}

/** All terms must hold. One that does not outweighs one that is unknown. */
function findAll(terms: readonly string[], installation: Installation): Evidence {
  const results = terms.map((term) => findTerm(term, installation));
  if (results.some((each) => each?.length === 0)) return [];
  return results.includes(undefined) ? undefined : results.flatMap((each) => each ?? []);
}

/** `condition` has alternatives separated by commas, each with terms joined by `+`. */
export function findEvidence(condition: string, installation: Installation): Evidence {
  const results = condition.split(", ").map((each) => findAll(each.split(" + "), installation));
  const found = new Set(results.flatMap((each) => each ?? []));
  return orUnknown([...found], !results.includes(undefined));
}

/** Decides whether an upgrade step applies. docs/development/releasing.md describes the conditions. */
import { matchesGlob } from "node:path";
import { isRecord } from "../../common/json.ts";
import { type HAProxyTemplateConfigSpec, type JsonMap, readRouteCatalog } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { findUnreadGuards } from "./unread-guards.ts";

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
  /** The cluster's classes, Services and IngressRoutes, as far as they could be read. */
  readonly related?: readonly KubeObject[];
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

const contextOf = (spec: Spec) => spec.templatingSettings?.extraContext ?? {};
const nameOf = ({ kind, metadata: { namespace, name } }: KubeObject): string =>
  `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
const orUnknown = (found: readonly string[], isComplete: boolean): Evidence =>
  found.length > 0 || isComplete ? found : undefined;

/** Finds a route setting as an annotation of any dialect, a policy field or a cluster default. */
function findRouteSetting(
  pattern: string,
  text: RegExp | undefined,
  { spec, objects, hasAllObjects }: Installation,
  skipsOtherControllers = false,
): Evidence {
  const context = contextOf(spec);
  const { features, dialects } = readRouteCatalog(context as JsonMap);
  const isWanted = (name: string): boolean => matchesGlob(name, pattern);
  const annotations = dialects.flatMap((each) => each.annotations).filter(({ setting }) => isWanted(setting));
  const settings = features.flatMap((each) => each.settings).filter(({ name }) => isWanted(name));
  const names = new Set(annotations.map(({ name }) => name));
  const fields = settings.flatMap(({ field }) => (field === undefined ? [] : [["spec", ...field.split(".")]]));
  const skipped = skipsOtherControllers ? dialects.filter(({ controllerDefaults }) => controllerDefaults) : [];
  const isRead = (key: string): boolean =>
    !skipped.some(({ detect }) => detect.annotationPrefixes.some((prefix) => key.startsWith(prefix)));
  const isMatch = ([key, value]: [string, string]): boolean =>
    names.has(key.slice(key.indexOf("/") + 1)) && isRead(key) && (text?.test(value) ?? true);
  const users = objects.filter(
    (object) =>
      Object.entries(object.metadata.annotations ?? {}).some(isMatch) ||
      (object.kind === "HAProxyRoutePolicy" && fields.some((path) => hasField(object, path, text))),
  );
  const defaults = [...names].filter((name) => hasField(context, ["routeDefaults", name], text));
  return orUnknown([...defaults.map((name) => `routeDefaults.${name}`), ...users.map(nameOf)], hasAllObjects);
}

function hostsOf({ metadata, spec }: KubeObject): string[] {
  const { rules = [] } = (spec ?? {}) as { readonly rules?: readonly { readonly host?: string }[] };
  return rules.map(({ host = "" }) => `${metadata.namespace} ${host}`);
}

/** Finds the objects whose default backend or canary depends on the local pods of a Service with `service-upstream`. */
function findUpstreamFallbacks(installation: Installation): Evidence {
  const { spec, objects, hasAllObjects } = installation;
  if (contextOf(spec)["serviceUpstreamFallback"] === false) return [];
  const withSetting = (name: string): Set<KubeObject> => {
    const on = new Set(findRouteSetting(name, undefined, installation));
    const off = new Set(findRouteSetting(name, /^false$/i, installation));
    const isDefault = on.has(`routeDefaults.${name}`) && !off.has(`routeDefaults.${name}`);
    const applies = (object: KubeObject): boolean => on.has(nameOf(object)) || (isDefault && object.kind === "Ingress");
    return new Set(objects.filter((object) => applies(object) && !off.has(nameOf(object))));
  };
  const upstream = withSetting("service-upstream");
  const onHostsOf = (sources: Set<KubeObject>, setting: string): KubeObject[] => {
    const hosts = new Set([...sources].flatMap(hostsOf));
    return [...withSetting(setting)].filter((object) => hostsOf(object).some((host) => hosts.has(host)));
  };
  // A canary inherits the setting from its main Ingress, and any Ingress from one with its host's defaults.
  const affected = new Set([
    ...withSetting("default-backend").intersection(upstream),
    ...onHostsOf(withSetting("host-defaults").intersection(upstream), "default-backend"),
    ...onHostsOf(upstream, "canary"),
  ]);
  return orUnknown([...affected].map(nameOf), hasAllObjects);
}

function findTerm(term: string, installation: Installation): Evidence {
  const { spec, ownSpecs, bundledLibraries, workloads, objects, hasAllObjects } = installation;
  const [type, argument = "", text] = term.split(" ");
  const path = argument.split(".");
  switch (type) {
    case "always":
      return ["this release"];
    case "library":
      return bundledLibraries.some((name) => name.endsWith(`-${argument}`)) ? [`the library ${argument}`] : [];
    case "setting":
      return hasField(contextOf(spec), path) ? [`the setting ${argument}`] : [];
    case "own":
      return ownSpecs.some((own) => hasField(contextOf(own), path)) ? [`the setting ${argument}`] : [];
    case "snippet": {
      const names = ownSpecs.flatMap(({ templateSnippets }) => Object.keys(templateSnippets ?? {}));
      return names.filter((name) => matchesGlob(name, argument)).map((name) => `the snippet ${name}`);
    }
    case "text": {
      const words = term.slice("text ".length);
      return JSON.stringify(ownSpecs).includes(words) ? [`"${words}" in your configuration`] : [];
    }
    case "manifest":
      return orUnknown(workloads.filter((each) => hasField(each, path)).map(nameOf), workloads.length > 0);
    case "object": {
      const found = objects.filter((each) => each.kind === path[0] && hasField(each, path.slice(1)));
      return orUnknown(found.map(nameOf), hasAllObjects);
    }
    case "larger": {
      const found = objects.filter(
        (each) => /^Ingress$|Route/.test(each.kind) && JSON.stringify(each).length > Number(argument),
      );
      return orUnknown(found.map(nameOf), hasAllObjects);
    }
    case "unread-guard": {
      const all = [...objects, ...(installation.related ?? [])];
      const found = findUnreadGuards(all, contextOf(spec) as JsonMap, Object.keys(spec.templateSnippets ?? {}));
      return orUnknown(found.map(nameOf), hasAllObjects);
    }
    case "upstream-fallback":
      return findUpstreamFallbacks(installation);
    case "route":
    case "own-route": {
      const pattern = text === undefined ? undefined : new RegExp(text);
      return findRouteSetting(argument, pattern, installation, type === "own-route");
    }
    default:
      throw new Error(`unknown condition "${term}" in the release notes`);
  }
}

function findAll(terms: readonly string[], installation: Installation): Evidence {
  const results = terms.map((term) => findTerm(term, installation));
  if (results.some((each) => each?.length === 0)) return [];
  return results.includes(undefined) ? undefined : results.flatMap((each) => each ?? []);
}

/** `condition` has alternatives separated by commas, each with terms joined by `+`. */
export function findEvidence(condition: string, installation: Installation): Evidence {
  const results = condition.split(", ").map((each) => findAll(each.split(" + "), installation));
  return orUnknown([...new Set(results.flatMap((each) => each ?? []))], !results.includes(undefined));
}

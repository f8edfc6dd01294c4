/** Infers the platform's classes and libraries from the old version, and leaves out what a cluster would reject. */
import { InputError } from "../../common/input-error.ts";
import { API_VERSION, CONFIG_KIND, type JsonMap, type LoadedObject, settingAt } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type Loaded, withObject } from "../input/loading.ts";
import { classOf, createClass } from "../input/model/classes.ts";
import { describeObject, stringsAt } from "../input/model/references.ts";
import { listSecretSources } from "../input/model/secret-sources.ts";
import { allWatches, decodeResources, watchesKind } from "../input/resources.ts";
import { placeAt } from "./build/build.ts";
import { textAt } from "./build/fields.ts";
import type { Content } from "./environments.ts";
import { subjectOf } from "./gitops/scope.ts";

const DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class";
const REMOVED_INGRESS_API = /^(extensions|networking\.k8s\.io)\/v1beta1$/;
const TRAEFIK_API = /^traefik\.(io|containo\.us)\//;

/** The optional libraries, by the prefixes of their annotations. */
export const indexLibraries = ({ spec }: Loaded): Readonly<Record<string, string>> =>
  (settingAt((spec.templatingSettings?.extraContext ?? {}) as JsonMap, "annotations.libraries") ?? {}) as Record<
    string,
    string
  >;

/** On an Ingress of NGINX or Traefik, the generic prefix is a leftover, and no sign of an HAProxy controller. */
function listAnnotations(object: KubeObject): string[] {
  const isForOtherProxy = /nginx|traefik/.test(classOf(object)?.name ?? "");
  return Object.keys(object.metadata.annotations ?? {}).filter(
    (key) => !(isForOtherProxy && key.startsWith("ingress.kubernetes.io/")),
  );
}

export function inferLibraries(objects: readonly LoadedObject[], defaults: Loaded): string[] {
  const keys = objects.flatMap(({ object }) => listAnnotations(object));
  // A prefix that several libraries read names them as "a or b".
  const choices = Object.entries(indexLibraries(defaults))
    .filter(([prefix]) => keys.some((key) => key.startsWith(prefix)))
    .map(([, names]) => names.split(" or "));
  const certain = new Set(choices.filter(({ length }) => length === 1).flat());
  const libraries = choices.map((names) => names.find((name) => certain.has(name)) ?? names[0]!);
  if (objects.some(({ object }) => TRAEFIK_API.test(object.apiVersion))) libraries.push("traefik");
  return [...new Set(libraries)].sort();
}

/** If an IngressRoute or a Middleware refers to another namespace, returns the setting that allows it. */
export function inferCrossNamespace(objects: readonly LoadedObject[]): LoadedObject[] {
  const crossesNamespaces = ({ object }: LoadedObject): boolean =>
    TRAEFIK_API.test(object.apiVersion) &&
    ["routes.middlewares", "routes.services", "chain.middlewares"]
      .flatMap((path) => stringsAt(object.spec, `${path}.namespace`))
      .some((namespace) => namespace !== (object.metadata.namespace ?? "default"));
  if (!objects.some(crossesNamespaces)) return [];
  const spec = { templatingSettings: { extraContext: { traefik: { allowCrossNamespace: true } } } };
  const config = { apiVersion: API_VERSION, kind: CONFIG_KIND, metadata: { name: "haptic" }, spec };
  return [placeAt(config, { file: "the assumed settings", line: 1 })];
}

/** The classes that the objects use, as HAPTIC's own. */
export function inferClasses(sources: readonly LoadedObject[], { spec }: Loaded): KubeObject[] {
  const objects = sources.map(({ object }) => object);
  const used = objects
    .flatMap((object) => classOf(object) ?? [])
    .filter(({ name }) => typeof name === "string" && /^[-.a-z\d]+$/.test(name));
  if (objects.some((object) => object.kind === "Ingress" && classOf(object) === undefined)) {
    const defaults = objects.filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS] === "true");
    used.push(...defaults.map(({ metadata: { name } }) => ({ kind: "IngressClass" as const, name })));
  }
  return [...new Map(used.map(({ kind, name }) => [`${kind} ${name}`, createClass(kind, name, spec)])).values()];
}

/** Gives the classes to HAPTIC, unless the change deletes one or hands it to another controller. */
export function withClasses(
  objects: readonly LoadedObject[],
  old: readonly LoadedObject[],
  classes: readonly KubeObject[],
): LoadedObject[] {
  const isSame = (a: KubeObject, b: KubeObject): boolean => a.kind === b.kind && a.metadata.name === b.metadata.name;
  const controllerOf = ({ spec }: KubeObject): string | undefined =>
    textAt(spec, "controller") ?? textAt(spec, "controllerName");
  const adopted = objects.map((source) => {
    const { object } = source;
    const own = classes.find((each) => isSame(each, object));
    if (own === undefined || controllerOf(own) === controllerOf(object)) return source;
    const former = old.find((each) => isSame(each.object, object))?.object ?? object;
    return controllerOf(former) === controllerOf(object)
      ? withObject(source, { ...own, metadata: object.metadata })
      : source;
  });
  const missing = classes.filter((each) => ![...old, ...objects].some(({ object }) => isSame(each, object)));
  return [
    ...missing.map((each) => placeAt(each, { file: `the assumed ${describeObject(each)}`, line: 1 })),
    ...adopted,
  ];
}

/** One invalid object must not fail the check of every pull request. */
export function withoutInvalid(content: Content, { spec, api }: Loaded): Content {
  const watches = allWatches(spec);
  const omissions = [...content.omissions];
  const objects = content.objects.filter((source) => {
    const { object } = source;
    if (object.kind === "Ingress" && REMOVED_INGRESS_API.test(object.apiVersion)) {
      const reason = `Kubernetes no longer serves ${object.apiVersion}; convert it to networking.k8s.io/v1`;
      omissions.push({ ...subjectOf(source), reason, inputs: object });
      return false;
    }
    const isEncrypted = listSecretSources([object]).length > 0;
    try {
      if (!isEncrypted && watches.some((watch) => watchesKind(watch, object, api))) decodeResources([source], api);
      return true;
    } catch (error) {
      if (!(error instanceof InputError)) throw error;
      omissions.push({ ...subjectOf(source), reason: `it is invalid: ${error.message.trim()}`, inputs: object });
      return false;
    }
  });
  return { objects, omissions };
}

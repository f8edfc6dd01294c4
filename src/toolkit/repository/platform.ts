/** Infers the platform's classes and libraries from the old version, and leaves out what a cluster would reject. */
import { InputError } from "../../common/input-error.ts";
import { API_VERSION, CONFIG_KIND, type JsonMap, type LoadedObject, settingAt } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type Loaded, withObject, withPosition } from "../input/loading.ts";
import { classOf, createClass } from "../input/model/classes.ts";
import { describeObject, stringsAt } from "../input/model/references.ts";
import { listSecretSources } from "../input/model/secret-sources.ts";
import { allWatches, decodeResources, watchesKind } from "../input/resources.ts";
import { mayHaveGuard } from "../input/unread/guard-signs.ts";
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

/** The optional libraries that read these annotations. */
export function selectLibraries(keys: readonly string[], defaults: Loaded): string[] {
  // A prefix that several libraries read names them as "a or b".
  const isUsed = (prefix: string): boolean => keys.some((key) => key.startsWith(prefix));
  const used = Object.entries(indexLibraries(defaults)).filter(([prefix]) => isUsed(prefix));
  const choices = used.map(([, names]) => names.split(" or "));
  const certain = new Set(choices.filter(({ length }) => length === 1).flat());
  return choices.map((names) => names.find((name) => certain.has(name)) ?? names[0]!);
}

export function inferLibraries(objects: readonly LoadedObject[], defaults: Loaded): string[] {
  const keys = objects.flatMap(({ object }) => listAnnotations(object));
  const libraries = selectLibraries(keys, defaults);
  if (objects.some(({ object }) => TRAEFIK_API.test(object.apiVersion))) libraries.push("traefik");
  return [...new Set(libraries)].sort();
}

function crossesNamespaces({ apiVersion, metadata: { namespace = "default" }, spec }: KubeObject): boolean {
  const paths = ["routes.middlewares", "routes.services", "chain.middlewares"];
  const isElsewhere = (path: string): boolean => {
    const namesOtherNamespace = stringsAt(spec, `${path}.namespace`).some((each) => each !== namespace);
    return namesOtherNamespace || stringsAt(spec, `${path}.name`).some((name) => name.endsWith("@kubernetescrd"));
  };
  return TRAEFIK_API.test(apiVersion) && paths.some(isElsewhere);
}

/**
 * The settings without which HAPTIC would close routes that Traefik serves. A Middleware of Traefik's file provider gets
 * a stand-in that HAPTIC cannot run, so that it is compared by its name.
 */
export function inferTraefikSettings(sources: readonly LoadedObject[]): { objects: LoadedObject[]; notes: string[] } {
  const objects = sources.map(({ object }) => object).filter((each) => /^(Ingress|Middleware)/.test(each.kind));
  const allowCrossNamespace = objects.some(crossesNamespaces);
  const text = JSON.stringify(objects.map(({ metadata, spec }) => [metadata.annotations, spec]));
  const names = [...new Set(text.match(/[-\w]+(?=@file\b)/g))].sort();
  if (!allowCrossNamespace && names.length === 0) return { objects: [], notes: [] };
  const standIns = names.map((name, index) => ({
    apiVersion: "traefik.io/v1alpha1",
    kind: "Middleware",
    metadata: { namespace: `file-${index}`, name: name.toLowerCase().replaceAll("_", "-") },
    spec: { plugin: { file: { name } } },
  }));
  const fileMiddlewares = Object.fromEntries(
    standIns.map(({ metadata }, index) => [names[index]!, `${metadata.namespace}/${metadata.name}`]),
  );
  const spec = { templatingSettings: { extraContext: { traefik: { allowCrossNamespace, fileMiddlewares } } } };
  const config = { apiVersion: API_VERSION, kind: CONFIG_KIND, metadata: { name: "haptic" }, spec };
  return {
    objects: [config, ...standIns].map((each) => withPosition(each, { file: "the assumed settings", line: 1 })),
    notes: [
      ...(allowCrossNamespace ? ["assuming traefik.allowCrossNamespace, which the old version needs"] : []),
      ...names.map((name) => `assuming that the Middleware ${name}@file exists, and is an access check`),
    ],
  };
}

/** The classes that the objects use, as HAPTIC's own. */
export function inferClasses(sources: readonly LoadedObject[], { spec }: Loaded): KubeObject[] {
  const objects = sources.map(({ object }) => object);
  const named = objects.flatMap((object) => classOf(object) ?? []);
  const used = named.filter(({ name }) => typeof name === "string" && /^[-.a-z\d]+$/.test(name));
  if (objects.some((object) => object.kind === "Ingress" && classOf(object) === undefined)) {
    const defaults = objects.filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS] === "true");
    used.push(...defaults.map(({ metadata: { name } }) => ({ kind: "IngressClass" as const, name })));
  }
  const classes = new Map(used.map(({ kind, name }) => [`${kind} ${name}`, createClass(kind, name, spec)]));
  return [...classes.values()];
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
  const defined = [...old, ...objects];
  const missing = classes.filter((each) => !defined.some(({ object }) => isSame(each, object)));
  const assumed = missing.map((each) => withPosition(each, { file: `the assumed ${describeObject(each)}`, line: 1 }));
  return [...assumed, ...adopted];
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
      const reason = `it is invalid: ${error.message.trim()}`;
      const isHarmlessFault =
        /^(Ingress|Service)$/.test(object.kind) &&
        !mayHaveGuard(JSON.stringify(object), spec.templatingSettings?.extraContext ?? {});
      omissions.push({ ...subjectOf(source), reason, inputs: object, isHarmlessFault });
      return false;
    }
  });
  return { objects, omissions };
}

/**
 * Finds the objects that `unread-guards.yaml` of the annotation libraries may close, from its table. Only a render with
 * all of the cluster's objects could tell whether a policy, a host default or a Middleware replaces their guards.
 */
import type { JsonMap } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { classOf } from "../../toolkit/input/model/classes.ts";

interface Guard {
  readonly kind: string;
  readonly unless?: Readonly<Record<string, string>>;
  readonly onService?: boolean;
  readonly prefix?: string;
  readonly snippet?: string;
}

interface FoundGuard {
  readonly prefix: string;
  readonly guard: Guard;
}

interface Settings {
  readonly unreadGuards?: Readonly<Record<string, Guard>>;
  readonly annotations?: { readonly libraries?: Readonly<Record<string, string>>; readonly ignore?: readonly string[] };
  readonly annotationDialects?: Readonly<Record<string, { readonly detect?: Readonly<Record<string, string[]>> }>>;
  readonly annotationSettings?: Readonly<Record<string, { readonly guard?: boolean; readonly feature?: string }>>;
  readonly routeFeatures?: Readonly<Record<string, { readonly authenticates?: boolean }>>;
  readonly routeDefaults?: Readonly<Record<string, unknown>>;
  readonly nginxIngress?: { readonly strictClasses?: readonly string[] };
  readonly ingressController?: string;
  readonly classlessIngresses?: string;
  readonly gatewayClass?: { readonly controllerName?: string };
}

const OWN_PREFIX = "haproxy-haptic.org/";
const ANNOTATED_KINDS = /^(Ingress|Gateway|Service|.*Route)$/;
const OFF = new Set(["", "false", "off", "0"]);
const DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class";

/** The table's entry for the key. It lacks the ways to authenticate that only HAPTIC has. */
function findGuard(prefix: string, name: string, settings: Settings): Guard | undefined {
  const { unreadGuards = {}, annotationSettings, routeFeatures } = settings;
  if (Object.hasOwn(unreadGuards, name)) return unreadGuards[name];
  const setting = prefix === OWN_PREFIX ? annotationSettings?.[name] : undefined;
  const authenticates = setting?.guard === true && routeFeatures?.[setting.feature ?? ""]?.authenticates === true;
  return authenticates ? { kind: "authentication" } : undefined;
}

/** The annotations that keep clients out, in any dialect. */
function listGuards(annotations: Readonly<Record<string, string>>, settings: Settings): FoundGuard[] {
  return Object.keys(annotations).flatMap((key) => {
    const prefix = key.slice(0, key.indexOf("/") + 1);
    const name = key.slice(prefix.length);
    const guard = findGuard(prefix, name, settings);
    if (guard === undefined || settings.annotations?.ignore?.includes(key)) return [];
    const valueOf = (each: string): string => (annotations[prefix + each] ?? "").trim().toLowerCase();
    const isOpen = Object.entries(guard.unless ?? {}).some(([each, pattern]) =>
      new RegExp(pattern).test(valueOf(each)),
    );
    return OFF.has(valueOf(name)) || isOpen ? [] : [{ prefix, guard }];
  });
}

/** An object whose class is not among `objects` may be ours. */
export function isForOtherController(object: KubeObject, objects: readonly KubeObject[], settings: Settings): boolean {
  const isForeign = ({ spec }: KubeObject): boolean => {
    const { controller, controllerName } = spec as Record<string, string | undefined>;
    return ![settings.ingressController, settings.gatewayClass?.controllerName].includes(controller ?? controllerName);
  };
  const named = classOf(object);
  if (named !== undefined) {
    return objects.some((each) => each.kind === named.kind && each.metadata.name === named.name && isForeign(each));
  }
  if (object.kind !== "Ingress") return false;
  if (settings.classlessIngresses !== "auto") return settings.classlessIngresses === "ignore";
  const defaults = objects.filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS] === "true");
  return defaults.length > 0 && defaults.every(isForeign);
}

export function findUnreadGuards(
  objects: readonly KubeObject[],
  context: JsonMap,
  snippets: readonly string[],
): KubeObject[] {
  const settings = context as Settings;
  const readPrefixes = new Set(
    Object.values(settings.annotationDialects ?? {}).flatMap(({ detect }) => [
      ...(detect?.["annotationPrefixes"] ?? []),
      ...(detect?.["sharedPrefixes"] ?? []),
    ]),
  );
  const classes = objects.filter(({ kind }) => kind.endsWith("Class"));
  const defaults = Object.fromEntries(
    Object.entries(settings.routeDefaults ?? {}).map(([name, value]) => [OWN_PREFIX + name, String(value)]),
  );
  return objects.filter((object) => {
    if (!ANNOTATED_KINDS.test(object.kind)) return false;
    if (object.kind === "Ingress" && settings.nginxIngress?.strictClasses?.includes(classOf(object)?.name ?? "")) {
      return false;
    }
    const guards = listGuards({ ...defaults, ...object.metadata.annotations }, settings);
    const enforced = new Set(guards.filter(({ prefix }) => readPrefixes.has(prefix)).map(({ guard }) => guard.kind));
    const isLost = ({ prefix, guard }: FoundGuard): boolean => {
      if (guard.snippet !== undefined) {
        return object.kind === "Ingress" && prefix === guard.prefix && !snippets.includes(guard.snippet);
      }
      const library = settings.annotations?.libraries?.[prefix];
      if (library === undefined || enforced.has(guard.kind)) return false;
      return object.kind !== "Service" || (guard.onService === true && library.includes("haproxy-ingress"));
    };
    return guards.some(isLost) && !isForOtherController(object, classes, settings);
  });
}

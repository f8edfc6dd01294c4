/** Finds the objects that send HAProxy somewhere that needs consent or a certificate, and the values that allow it. */
import { isIPv4 } from "node:net";
import { asList, getPath } from "../../common/json.ts";
import { type JsonMap, objectName } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { classOf } from "../../toolkit/input/model/classes.ts";
import { hostOfUrl, idOf, listReferences, ServiceIndex, type ServiceName } from "./service-references.ts";
import { isForOtherController } from "./other-controllers.ts";

export interface ReachFindings {
  /** The names of the affected objects and settings. */
  readonly subjects: readonly string[];
  /** The settings that keep them working. */
  readonly values: JsonMap;
}

/** An object or setting, and a target of it that needs an entry in the values. */
type Use = readonly [subject: string, target: string];
type Finder = (objects: readonly KubeObject[], settings: JsonMap) => ReachFindings;

const OWN_PREFIX = "haproxy-haptic.org/";
const IMITATING_LIBRARIES = ["nginxIngress", "haproxyIngress", "haproxytech"];

const listSetting = (settings: JsonMap, ...path: string[]): string[] => asList(getPath(settings, ...path)).map(String);
const namespaceOf = ({ metadata }: KubeObject): string => metadata.namespace ?? "default";
const subjectsOf = (uses: readonly Use[]): string[] => [...new Set(uses.map(([subject]) => subject))];

/** Helm replaces a list, so the result has the present entries too. */
const addTargets = (present: readonly string[], uses: readonly Use[]): string[] =>
  [...new Set([...present, ...uses.map(([, target]) => target)])].toSorted();

function listServed(objects: readonly KubeObject[], settings: JsonMap): KubeObject[] {
  const classes = objects.filter(({ kind }) => kind.endsWith("Class"));
  return objects.filter((object) => !isForOtherController(object, classes, settings));
}

/** The values of the annotations with this name, in any dialect. */
function readAnnotations({ metadata }: KubeObject, name: string): string[] {
  const annotations = Object.entries(metadata.annotations ?? {});
  return annotations.filter(([key]) => key.endsWith(`/${name}`)).map(([, value]) => value.trim());
}

function isGranted(grants: readonly KubeObject[], from: KubeObject, to: ServiceName): boolean {
  const isSource = (each: unknown): boolean =>
    getPath(each, "group") === from.apiVersion.split("/")[0] &&
    getPath(each, "kind") === from.kind &&
    getPath(each, "namespace") === namespaceOf(from);
  const isTarget = (each: unknown): boolean =>
    !getPath(each, "group") && getPath(each, "kind") === "Service" && (getPath(each, "name") || to.name) === to.name;
  return grants.some(
    ({ metadata, spec }) =>
      metadata.namespace === to.namespace &&
      asList(getPath(spec, "from")).some(isSource) &&
      asList(getPath(spec, "to")).some(isTarget),
  );
}

function mayReachAnything(object: KubeObject, settings: JsonMap): boolean {
  if (object.apiVersion.startsWith("traefik.")) return getPath(settings, "traefik", "allowCrossNamespace") === true;
  const imitating = IMITATING_LIBRARIES.flatMap((library) => listSetting(settings, library, "classes"));
  return object.kind === "Ingress" && imitating.includes(classOf(object)?.name ?? "");
}

/** The Services that the object's backends and mirrors reach by entering a further namespace. */
function listCrossings(object: KubeObject, index: ServiceIndex): ServiceName[] {
  const namespace = namespaceOf(object);
  const crossingsOf = (start: string, target: ServiceName): ServiceName[] => {
    const { services } = index.follow(target);
    return services.filter((each, at) => ![namespace, services[at - 1]?.namespace ?? start].includes(each.namespace));
  };
  const defaultBackends = readAnnotations(object, "default-backend").map((text) => text.replace(/:.*/, ""));
  const backends = [...listReferences(object.spec, namespace), ...defaultBackends.map((name) => ({ namespace, name }))];
  const mirrors = readAnnotations(object, "mirror-target").flatMap((url) => index.findByUrl(url, namespace) ?? []);
  return [
    ...backends.flatMap((each) => crossingsOf(each.namespace, each)),
    ...mirrors.flatMap((each) => crossingsOf(namespace, each)),
  ];
}

const findForeignServices: Finder = (objects, settings) => {
  const index = new ServiceIndex(objects);
  const grants = objects.filter(({ kind }) => kind === "ReferenceGrant");
  const shared = listSetting(settings, "sharedServices");
  const isShared = (to: ServiceName): boolean => shared.includes(idOf(to)) || shared.includes(`${to.namespace}/*`);
  const uses = listServed(objects, settings)
    .filter((object) => !mayReachAnything(object, settings))
    .flatMap((object) =>
      listCrossings(object, index)
        .filter((to) => !isShared(to) && !isGranted(grants, object, to))
        .map((to): Use => [objectName(object), idOf(to)]),
    );
  return { subjects: subjectsOf(uses), values: { sharedServices: addTargets(shared, uses) } };
};

/** EndpointSlices are not read, so this also names the Service's own addresses. */
const findCheckAddresses: Finder = (objects, settings) => {
  const listed = listSetting(settings, "checkAddresses");
  const uses = listServed(objects, settings).flatMap((object) =>
    ["health", "agent"]
      .flatMap((check) => [
        ...readAnnotations(object, `${check}-check-addr`),
        getPath(object.spec, "backend", `${check}Check`, "address"),
      ])
      .filter((address) => typeof address === "string")
      .filter((address) => isIPv4(address) || /^[-.a-z\d]*[a-z][-.a-z\d]*$/.test(address))
      .filter((address) => !listed.includes(address))
      .map((address): Use => [objectName(object), address]),
  );
  return { subjects: subjectsOf(uses), values: { checkAddresses: addTargets(listed, uses) } };
};

const findAliasedHosts: Finder = (objects, settings) => {
  const index = new ServiceIndex(objects);
  const entryOf = (host: string): unknown => getPath(settings, "annotations", "urlHosts", host);
  const hasCaFile = Boolean(getPath(settings, "annotations", "caFile"));
  const findUses = (subject: string, url: unknown, namespace: string, isOwnDialect: boolean): Use[] => {
    if (typeof url !== "string" || !/^\s*(https|grpcs):/.test(url) || entryOf(hostOfUrl(url))) return [];
    const service = index.findByUrl(url, namespace);
    const host = service && index.follow(service).outsideHost;
    if (host === undefined || getPath(entryOf(host), "verify") === false) return [];
    return isOwnDialect || hasCaFile || entryOf(host) ? [[subject, hostOfUrl(url)]] : [];
  };
  const uses = ["auth-url", "mirror-target"].flatMap((name) => [
    ...findUses(`routeDefaults.${name}`, getPath(settings, "routeDefaults", name), "", true),
    ...listServed(objects, settings).flatMap((object) =>
      readAnnotations(object, name).flatMap((url) => {
        const isOwnDialect = object.metadata.annotations?.[OWN_PREFIX + name]?.trim() === url;
        return findUses(objectName(object), url, namespaceOf(object), isOwnDialect);
      }),
    ),
  ]);
  // An entry for the URL's own host keeps the earlier verification: none, or by caFile with that name.
  const urlHosts = Object.fromEntries(uses.map(([, host]) => [host, { verify: hasCaFile }]));
  return { subjects: subjectsOf(uses), values: { annotations: { urlHosts } } };
};

/** By the name of their condition in the release notes. */
export const REACH_FINDERS: ReadonlyMap<string, Finder> = new Map([
  ["foreign-service", findForeignServices],
  ["check-address", findCheckAddresses],
  ["aliased-url", findAliasedHosts],
]);

/** Decides whether the checked routes are Traefik's, and which installation serves them. */
import type { LoadedObject } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { withObject } from "../../../input/loading.ts";
import { describeObject } from "../findings.ts";
import {
  filtersOf,
  GATEWAY_GROUP,
  groupOf,
  idOf,
  INGRESS_CLASS_TYPE,
  INGRESS_TYPE,
  isKind,
  type ObjectIndex,
  parentsOf,
  rulesOf,
  textAt,
  TRAEFIK_GROUPS,
} from "../gateway/objects.ts";
import type { GatewayCheck } from "../gateway/subjects.ts";
import { asLoaded, classOf } from "../input.ts";
import { findReleases, releaseOfValues } from "../releases.ts";
import { INGRESS_CONTROLLER, installationOf } from "./chart.ts";
import { readFileMiddlewares } from "./file-provider.ts";
import { ANNOTATION_PREFIX, type EntryPoint, findServices, planEntryPoints, type Usage } from "./ports.ts";
import { findWorkloads, type Installation } from "./workload.ts";

export interface Selection {
  /** Undefined if the input has none, or several. */
  readonly installation: Installation | undefined;
  readonly candidates: readonly Installation[];
  /** Traefik's own kinds, and the objects that its chart adds to the input. */
  readonly objects: readonly LoadedObject[];
  readonly ingresses: readonly KubeObject[];
  /** The classes of those Ingresses that no other controller serves. */
  readonly classes: readonly string[];
  /** The names of all IngressClasses of Traefik, also those that are not selected. */
  readonly ingressClasses: readonly string[];
  readonly gateways: readonly KubeObject[];
  readonly usage: Usage;
  readonly entryPoints: readonly EntryPoint[];
}

export const isTraefikKind = (object: KubeObject): boolean => TRAEFIK_GROUPS.includes(groupOf(object));

export const isRoute = ({ kind }: Pick<KubeObject, "kind">): boolean => kind.startsWith("IngressRoute");

const classNamesIn = (objects: readonly KubeObject[]): string[] =>
  objects
    .filter((each) => textAt(each, "spec", "controller") === INGRESS_CONTROLLER)
    .map(({ metadata }) => metadata.name);

/** The classes to which the installation limits itself. */
const classFilters = ({ options }: Installation): string[] =>
  ["CRD", "Ingress"].flatMap((provider) => options.get(`providers.kubernetes${provider}.ingressClass`) || []);

function findInstallations(index: ObjectIndex, classes: readonly string[], values: object | undefined): Installation[] {
  const releases = findReleases(index, "traefik");
  if (values !== undefined) return [installationOf(releaseOfValues(values, "traefik", releases))];
  const workloads = findWorkloads(index);
  const all = workloads.length > 0 ? workloads : releases.map(installationOf);
  if (all.length === 1 || classes.length === 0) return all;
  const named = all.filter((each) => classFilters(each).some((name) => classes.includes(name)));
  return named.length > 0 ? named : all.filter((each) => classFilters(each).length === 0);
}

function usesTraefik(object: KubeObject, index: ObjectIndex): boolean {
  if (object.kind === "Gateway") return index.implementationOf(object).includes("traefik");
  const filters = rulesOf(object).flatMap(filtersOf);
  return filters.some((filter) => TRAEFIK_GROUPS.includes(textAt(filter, "extensionRef", "group")));
}

const isOfAnotherController = ({ kind, metadata, spec }: KubeObject): boolean =>
  kind === "IngressClass"
    ? !/traefik|haptic/.test(textAt(spec, "controller"))
    : /ingress-nginx|nginx-ingress|haproxy-ingress|kubernetes-ingress/.test(metadata.name);

/** The objects that the installation's chart and its file provider add to the input. */
function listGeneratedObjects(installation: Installation, index: ObjectIndex): KubeObject[] {
  const ids = new Set(index.all.map(idOf));
  const derived = [...installation.generated, ...readFileMiddlewares(installation).values()];
  // The chart's Gateway matters only to routes that name it.
  const parents = new Set(index.all.flatMap(parentsOf).map(describeObject));
  const usesGateway = derived.some((each) => parents.has(idOf(each)));
  const missing = derived.filter((each) => !ids.has(idOf(each)));
  return usesGateway ? missing : missing.filter((each) => groupOf(each) !== GATEWAY_GROUP);
}

/** Judges an Ingress whose class is not known to be Traefik's. */
function seemsToUseTraefik(ingress: KubeObject, index: ObjectIndex, hasInstallation: boolean): boolean {
  const name = classOf(ingress);
  const controller = textAt(index.find({ type: INGRESS_CLASS_TYPE, namespace: "", name }), "spec", "controller");
  const hasOtherController = controller === "" ? /nginx|haproxy/.test(name) : !controller.includes("haptic");
  if (hasOtherController) return false;
  const keys = Object.keys(ingress.metadata.annotations ?? {});
  return keys.some((key) => key.startsWith(ANNOTATION_PREFIX)) || (name === "" && hasInstallation);
}

/** Undefined if nothing of Traefik's is selected. `values` are those of its Helm chart. */
export function selectTraefik(
  gateways: GatewayCheck,
  classes: readonly string[],
  values?: object,
): Selection | undefined {
  const { index, sources, checked } = gateways;
  const candidates = findInstallations(index, classes, values);
  const installation = candidates.length === 1 ? candidates[0] : undefined;
  const generated = installation ? listGeneratedObjects(installation, index) : [];
  const ingressClasses = classNamesIn([...index.ofType(INGRESS_CLASS_TYPE), ...generated]);
  const ownClasses = new Set([...ingressClasses, ...candidates.flatMap(classFilters)]);
  const isOwnClass = (name: string): boolean => ownClasses.has(name) || name.includes("traefik");
  const isSelected = (name: string): boolean => classes.length === 0 || classes.includes(name);
  // `--class nginx --class ''` means the classless Ingresses of ingress-nginx.
  const includesClassless = classes.every((name) => name === "") || classes.some(isOwnClass);

  const ingresses = index.ofType(INGRESS_TYPE).filter((ingress) => {
    const name = classOf(ingress);
    if (!isSelected(name) || (name === "" && !includesClassless)) return false;
    return isOwnClass(name) || seemsToUseTraefik(ingress, index, candidates.length > 0);
  });
  const own = [...index.all, ...generated].filter((object) => {
    if (!isTraefikKind(object)) return false;
    if (!isRoute(object)) return true;
    return classOf(object) === "" ? includesClassless : isSelected(classOf(object));
  });
  const ownGateways = [...checked.keys(), ...generated].filter((object) => {
    if (!isKind(object, "Gateway") || !isSelected(textAt(object, "spec", "gatewayClassName"))) return false;
    return generated.includes(object) || usesTraefik(object, index);
  });
  const routes = [...ingresses, ...own.filter(isRoute)];
  const isInUse = routes.length + ownGateways.length > 0 || checked.keys().some((each) => usesTraefik(each, index));
  // Helm charts may create all the routes that use a repository's Middlewares.
  const hasOnlyOwnKinds = includesClassless && own.length > 0 && checked.size + index.ofType(INGRESS_TYPE).length === 0;
  if (!isInUse && !hasOnlyOwnKinds && values === undefined) return undefined;

  const objects = [...new Set([...own, ...generated])].map((object) => {
    const source = sources.get(object);
    return source ? withObject(source, object) : asLoaded(object, "Traefik's Helm values");
  });
  const isOnlyController = candidates.length > 0 && index.all.every((each) => !isOfAnotherController(each));
  const usedClasses = new Set(ingresses.map(classOf));
  const exclusive = [...usedClasses].filter((name) => (name === "" ? isOnlyController : isOwnClass(name)));
  const services = installation ? findServices(installation, [...index.all, ...generated]) : [];
  const usage = { routes, services };
  const entryPoints = installation ? planEntryPoints(installation, usage) : [];
  return {
    installation,
    candidates,
    objects,
    ingresses,
    classes: exclusive,
    ingressClasses,
    gateways: ownGateways,
    usage,
    entryPoints,
  };
}

/** The classes that the platform installs, and the objects that belong to none of them. */
import { GLOBAL_TEST, type HAProxyTemplateConfigSpec } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { describeObject, GATEWAY_GROUP, isGatewayApi, keyOf, listParents, stringsAt, valuesAt } from "./references.ts";

type ClassKind = "IngressClass" | "GatewayClass";

const DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class";

const CLASSES = {
  IngressClass: { apiVersion: "networking.k8s.io/v1", field: "controller", setting: "ingressController" },
  GatewayClass: { apiVersion: `${GATEWAY_GROUP}/v1`, field: "controllerName", setting: "gatewayClass.controllerName" },
} as const;

export interface Unserved {
  readonly object: KubeObject;
  readonly reason: string;
  /** False if the files lack the object that decides, so that a cluster may serve this one. */
  readonly isCertain: boolean;
  /** That object. */
  readonly missing?: { readonly kind: string; readonly namespace?: string; readonly name: string };
}

export const readSetting = (spec: HAProxyTemplateConfigSpec, path: string): string | undefined =>
  stringsAt(spec.templatingSettings?.extraContext, path)[0];

export function classOf(object: KubeObject): { kind: ClassKind; name: string } | undefined {
  if (object.kind === "Gateway" && isGatewayApi(object)) {
    return { kind: "GatewayClass", name: stringsAt(object.spec, "gatewayClassName")[0] ?? "" };
  }
  const [name = object.metadata.annotations?.["kubernetes.io/ingress.class"]] = stringsAt(
    object.spec,
    "ingressClassName",
  );
  return object.kind === "Ingress" && name ? { kind: "IngressClass", name } : undefined;
}

/** The class of an IngressRoute, unless it is Traefik's default. It names an installation, and no IngressClass. */
export function traefikClassOf({ kind, metadata, spec }: KubeObject): string | undefined {
  const [name = metadata.annotations?.["kubernetes.io/ingress.class"]] = stringsAt(spec, "ingressClassName");
  return kind.startsWith("IngressRoute") && name && name !== "traefik" ? name : undefined;
}

/** A class that names the configuration's controller. */
export function createClass(kind: ClassKind, name: string, spec: HAProxyTemplateConfigSpec): KubeObject {
  const { apiVersion, field, setting } = CLASSES[kind];
  return { apiVersion, kind, metadata: { name }, spec: { [field]: readSetting(spec, setting) } };
}

/** Without the chart's setting, the IngressClasses are those that every validation test may assume. */
function listOwnNames(kind: ClassKind, spec: HAProxyTemplateConfigSpec): string[] {
  if (kind === "GatewayClass") {
    return ["gatewayClass.name", "sharedAddress.className"].flatMap((path) => readSetting(spec, path) ?? []);
  }
  const installed = readSetting(spec, "classCheck.ingressClass");
  if (installed !== undefined) return [installed];
  return valuesAt(spec.validationTests?.[GLOBAL_TEST], "fixtures.ingressClasses").flatMap((fixture) => {
    const isOurs = stringsAt(fixture, "spec.controller")[0] === readSetting(spec, CLASSES[kind].setting);
    return stringsAt(fixture, "metadata.name").filter((name) => isOurs || name === "haptic");
  });
}

/** The configuration's own classes that the objects use. */
export function assumeClasses(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): KubeObject[] {
  const used = objects.map(classOf);
  return (["IngressClass", "GatewayClass"] as const).flatMap((kind) =>
    [...new Set(listOwnNames(kind, spec))]
      .filter((name) => used.some((each) => each?.kind === kind && each.name === name))
      .map((name) => createClass(kind, name, spec)),
  );
}

/** Why Ingresses without a class are not served, or undefined if they are. */
function explainClassless(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): string | undefined {
  const mode = readSetting(spec, "classlessIngresses");
  if (mode === "ignore") return "no class is named, and ingressClass.classless is ignore";
  const defaults = objects.filter(
    ({ kind, metadata }) => kind === "IngressClass" && metadata.annotations?.[DEFAULT_CLASS] === "true",
  );
  const controllers = defaults.map((each) => stringsAt(each.spec, "controller")[0]);
  const [first] = defaults;
  if (mode !== "auto" || first === undefined) return undefined;
  if (controllers.includes(readSetting(spec, "ingressController"))) return undefined;
  return `the default IngressClass ${first.metadata.name} belongs to ${controllers[0]}; name a class, or set ingressClass.classless to serve`;
}

/** The objects of a foreign or unknown class, and those that have no served parent. */
export function findUnserved(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): Unserved[] {
  const byKey = new Map(objects.map((object) => [describeObject(object), object]));
  const classlessReason = explainClassless(objects, spec);
  const checkClass = (object: KubeObject): Omit<Unserved, "object"> | undefined => {
    const { kind, name = "" } = classOf(object) ?? {};
    if (object.kind === "Ingress" && kind === undefined && classlessReason !== undefined) {
      return { reason: classlessReason, isCertain: true };
    }
    const traefikClass = traefikClassOf(object);
    if (traefikClass !== undefined && traefikClass !== readSetting(spec, "traefik.ingressClass")) {
      return { reason: `its class ${traefikClass} is not the setting traefik.ingressClass`, isCertain: true };
    }
    const ours = kind && readSetting(spec, CLASSES[kind].setting);
    if (kind === undefined || ours === undefined) return undefined;
    const [controller] = stringsAt(byKey.get(keyOf(kind, { name }))?.spec, CLASSES[kind].field);
    // The controller creates its own GatewayClasses.
    const isManaged = kind === "GatewayClass" && listOwnNames(kind, spec).includes(name);
    if (controller === ours || (controller === undefined && isManaged)) return undefined;
    if (controller !== undefined) return { reason: `the ${kind} ${name} belongs to ${controller}`, isCertain: true };
    const reason = `the ${kind} ${name} is unknown; add it to the files, or give the platform's Helm values`;
    return { reason, isCertain: false, missing: { kind, name } };
  };
  const check = (object: KubeObject, parentKinds: readonly string[]): Omit<Unserved, "object"> | undefined => {
    const parents = listParents(object).filter(({ kind }) => parentKinds.includes(kind));
    if (parents.length === 0) return checkClass(object);
    const results = parents.map((reference) => {
      const key = keyOf(reference.kind, reference);
      const parent = byKey.get(key);
      if (parent === undefined) {
        return { reason: `the ${key} is unknown; add it to the files`, isCertain: false, missing: reference };
      }
      return check(parent, parent.kind === "Gateway" ? [] : ["Gateway"]);
    });
    return results.includes(undefined) ? undefined : (results.find((each) => !each!.isCertain) ?? results[0]);
  };
  return objects.flatMap((object) => {
    const result = check(object, ["Gateway", "ListenerSet"]);
    return result === undefined ? [] : { object, ...result };
  });
}

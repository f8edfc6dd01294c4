/** The Helm values with which HAPTIC serves what Traefik serves. */
import { HELM_SETTINGS } from "../../../../common/setting-paths.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { describeObject, subjectOf } from "../findings.ts";
import { lost } from "../gateway/fields.ts";
import { idOf, itemsAt } from "../gateway/objects.ts";
import { classOf } from "../input.ts";
import type { Input, Translation } from "../types.ts";
import { INGRESS_CONTROLLER } from "./chart.ts";
import { gatewayValues } from "./gateways.ts";
import { choosePortNames, entryPointOf } from "./ports.ts";
import { isRoute, type Selection } from "./selection.ts";
import { translateOptions } from "./settings.ts";
import { SETTINGS, type Translator } from "./translator.ts";

const CLASS_OPTION = "providers.kubernetesIngress.ingressClass";
const SEVERAL =
  "The input has several installations of Traefik, so none was translated. Select one with --class, or pass its files alone.";
const TIMEOUT_NOTE =
  "Traefik waits for a pod without a limit. Raise the setting timeouts.server if responses can pause for over 60 s.";
const CLASS_NOTE =
  "A listener has no public port, so the values do not take over Traefik's GatewayClass. Change each Gateway's gatewayClassName to haptic.";
const NOT_FOUND =
  "Traefik's installation is not in the input, so the values lack its Service and its entry points, whose middlewares may protect every route. " +
  "Add its Deployment, HelmChartConfig or HelmRelease, or pass --traefik-values.";

/** Both controllers serve the existing IngressClass. */
function classValues({ installation, ingresses, ingressClasses }: Selection, input: Input): Record<string, unknown> {
  // If a part of Traefik's configuration is unread, that part may turn the provider on.
  const ignoresIngresses =
    installation?.unread.length === 0 && !installation.options.isEnabled("providers.kubernetesIngress");
  if (ignoresIngresses) return { "ingressClass.classless": "ignore" };
  const filter = installation?.options.get(CLASS_OPTION) ?? "";
  const name = filter || "traefik";
  const used = new Set(ingresses.map(classOf));
  // Traefik needs no IngressClass for a class in an annotation, but HAPTIC does.
  const knowsClasses = ingressClasses.length > 0 || input.knows("IngressClass", undefined, name);
  const isMissing = knowsClasses && used.has(name) && !ingressClasses.includes(name);
  return {
    // The chart creates the missing class. The GatewayClass would take the same name, so it gets its own.
    ...(isMissing && { "ingressClass.name": name, "gatewayClass.name": "haptic" }),
    "ingressClass.controller": INGRESS_CONTROLLER,
    "ingressClass.classless": filter === "" ? "serve" : "ignore",
    "gatewayClass.controllerName": "haproxy-haptic.org/controller",
  };
}

/** All installations of Traefik have the same controller name, by which HAPTIC selects classes. */
function reportOtherClasses(translator: Translator, { ingressClasses }: Selection, input: Input): void {
  const filter = translator.options.get(CLASS_OPTION);
  const used = new Set(input.objects.map(({ object }) => classOf(object)));
  const others = ingressClasses.filter((name) => name !== filter && used.has(name));
  if (filter === "" || others.length === 0) return;
  const advice = "Give HAPTIC a class and an ingressClass.controller of its own.";
  translator.skip(CLASS_OPTION, "exposed", `The Ingresses of ${others.join(", ")} would be served too. ${advice}`);
}

/** The values publish only the ports of the Services that were found, so another Service's would be lost silently. */
function reportUnpublished(translator: Translator, { installation, entryPoints, usage }: Selection): void {
  const ports = usage.services.flatMap((service) => itemsAt(service, "spec", "ports"));
  const published = new Set(ports.map((port) => entryPointOf(port, installation!, entryPoints)));
  for (const { name, port, protocol } of entryPoints.filter((each) => !published.has(each))) {
    if (typeof port !== "number" || protocol === "udp") continue;
    const advice = `If another does, publish the target port ${port} in haproxy.service.`;
    translator.skip(`entryPoints.${name}`, "unverified", `No Service of this installation publishes it. ${advice}`);
  }
}

/** The settings that follow from Traefik's objects. */
function inferredValues({ installation, objects }: Selection): Record<string, unknown> {
  const all = objects.map(({ object }) => object);
  const namespaces = ["TLSOption", "TLSStore"]
    .flatMap((kind) => all.filter((each) => each.kind === kind && each.metadata.name === "default"))
    .map(({ metadata }) => metadata.namespace);
  const tlsNamespace =
    installation?.options.get("providers.kubernetesCRD.defaultTLSResourcesNamespace") ||
    (namespaces.find((each) => each === installation?.source.metadata.namespace) ?? namespaces[0]);
  const [routeClass, ...otherClasses] = new Set(all.filter(isRoute).map(classOf));
  // Without Traefik's options, a class that all routes share must be the one that it serves.
  const infersClass = installation === undefined && otherClasses.length === 0 && routeClass !== "traefik";
  return {
    ...(tlsNamespace && { [`${SETTINGS}.tlsNamespace`]: tlsNamespace }),
    ...(infersClass && routeClass && { [`${SETTINGS}.ingressClass`]: routeClass }),
  };
}

/** `extraContext.migration.traefik`, with which the templates find and copy Traefik's Service. */
export function describeWorkload({ installation, classes, usage, entryPoints }: Selection): object {
  if (installation === undefined) return { classes };
  const { source, podTemplate, options } = installation;
  const { namespace, name } = source.metadata;
  const targetsOf = (service: KubeObject): object =>
    Object.fromEntries(
      itemsAt(service, "spec", "ports")
        .filter(({ protocol }) => protocol !== "UDP")
        .map((port) => [Number(port["port"]), entryPointOf(port, installation, entryPoints)?.target]),
    );
  return {
    classes,
    profile: {
      targets: Object.fromEntries(usage.services.map((service) => [idOf(service), targetsOf(service)])),
      name: "Traefik",
      label: "traefik",
      names: "traefik",
      httpPort: "web",
      portNames: choosePortNames(options),
    },
    controller: { kind: source.kind, object: { metadata: { namespace, name }, spec: { template: podTemplate } } },
    flags: { "publish-service": options.get("providers.kubernetesIngress.ingressEndpoint.publishedService") },
  };
}

/** `rendered` has Traefik's Service, or else the settings of another controller, which then come first. */
export function addTraefikSettings(rendered: Translation, selection: Selection, input: Input): Translation {
  const { installation, candidates } = selection;
  const translator = installation && translateOptions(installation, selection.entryPoints);
  if (translator) {
    reportOtherClasses(translator, selection, input);
    reportUnpublished(translator, selection);
  }
  const own = candidates.map(({ source }) =>
    subjectOf(source, translator?.findings ?? [lost(idOf(source), "controller", SEVERAL, "exposed")]),
  );
  const needsClassEdit = selection.gateways.length > 0 && Object.keys(gatewayValues(selection)).length === 0;
  const byObject = Map.groupBy([...own, ...rendered.subjects], describeObject);
  return {
    ...rendered,
    values: {
      "controller.templateLibraries.traefik.enabled": true,
      // Traefik adds no Server header.
      [`${HELM_SETTINGS}.serverHeader`]: "",
      ...classValues(selection, input),
      ...gatewayValues(selection),
      ...inferredValues(selection),
      ...translator?.values,
      ...rendered.values,
    },
    subjects: [...byObject.values()].map((same) => ({
      ...same[0]!,
      findings: same.flatMap(({ findings }) => findings),
    })),
    pods: [
      ...rendered.pods,
      ...candidates.map(({ source, podTemplate }) => ({
        namespace: source.metadata.namespace ?? "",
        labels: itemsAt(podTemplate, "metadata", "labels")[0] ?? {},
      })),
    ],
    notes: [
      ...rendered.notes,
      TIMEOUT_NOTE,
      ...(candidates.length === 0 ? [NOT_FOUND] : []),
      ...(needsClassEdit ? [CLASS_NOTE] : []),
    ],
  };
}

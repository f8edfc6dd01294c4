/** Derives an installation from the values of Traefik's Helm chart, in their current and earlier spellings. */
import { isRecord } from "../../../../common/json.ts";
import { mergeAll } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, textAt } from "../gateway/objects.ts";
import { type Option, optionsOfFlags, optionsOfTree, StaticOptions } from "./options.ts";
import { type Installation, textsAt } from "./workload.ts";

export const INGRESS_CONTROLLER = "traefik.io/ingress-controller";
const LABELS = { "app.kubernetes.io/name": "traefik" };
const DEFAULTS = {
  ports: {
    web: { port: 8000, exposedPort: 80, expose: { default: true } },
    websecure: { port: 8443, exposedPort: 443, expose: { default: true } },
  },
  providers: { kubernetesCRD: { enabled: true }, kubernetesIngress: { enabled: true } },
  ingressClass: { enabled: true, isDefaultClass: true },
  service: { enabled: true, type: "LoadBalancer" },
};

export interface Release {
  readonly source: KubeObject;
  readonly name: string;
  readonly namespace: string;
  /** Later values override earlier ones. */
  readonly layers: readonly object[];
  readonly unread: readonly string[];
}

const sectionsAt = (values: unknown, ...path: readonly string[]): [string, Fields][] =>
  Object.entries(itemsAt(values, ...path)[0] ?? {}).flatMap(([name, value]) =>
    isRecord(value) ? [[name, value]] : [],
  );

/** Unlike in Traefik's own file, an empty section of the values sets nothing. */
function optionsOfValues(value: unknown, name: string): Option[] {
  if (!isRecord(value)) return optionsOfTree(value, name);
  return Object.entries(value).flatMap(([key, child]) =>
    optionsOfValues(child, key === "enabled" ? name : `${name}.${key}`),
  );
}

function entryPointOptions([name, port]: [string, Fields]): Option[] {
  const { asDefault, forwardedHeaders, proxyProtocol, transport, http, http3 } = port;
  const { middlewares, redirections, redirectTo, tls } = port;
  const prefix = `entryPoints.${name}`;
  return [
    [`${prefix}.address`, `:${Number(port["port"])}`],
    ...optionsOfValues(dig(redirectTo, "port") ?? redirectTo, `${prefix}.http.redirections.entryPoint.to`),
    ...optionsOfValues({ middlewares, redirections, tls }, `${prefix}.http`),
    ...optionsOfValues({ asDefault, forwardedHeaders, proxyProtocol, transport, http, http3 }, prefix),
  ];
}

const optionsOf = (values: Fields): Option[] => [
  ...sectionsAt(values, "ports").flatMap(entryPointOptions),
  ...sectionsAt(values, "providers")
    .filter(([, provider]) => provider["enabled"] === true)
    .flatMap(([name, provider]) => optionsOfValues(provider, `providers.${name}`)),
  ...optionsOfValues(values["core"], "core"),
  ...optionsOfValues(values["certificatesResolvers"] ?? values["certResolvers"], "certificatesResolvers"),
  ...optionsOfFlags([...textsAt(values, "globalArguments"), ...textsAt(values, "additionalArguments")]),
];

/** The chart quotes each value. */
const asTexts = (map: unknown): Record<string, string> => Object.fromEntries(optionsOfTree(map));

/** `key` is "default" or the name of an additional Service. */
function serviceOf(values: Fields, { name, namespace }: Release, [key, service]: [string, Fields]): KubeObject {
  const ports = sectionsAt(values, "ports")
    .filter(([, { expose }]) => expose === true || dig(expose, key) === true)
    .map(([portName, { exposedPort, port, nodePort }]) => ({
      name: portName,
      port: Number(exposedPort ?? port) || 0,
      ...(typeof nodePort === "number" && { nodePort }),
    }));
  const fields = new Set([
    "type",
    "loadBalancerSourceRanges",
    "loadBalancerClass",
    "externalIPs",
    "ipFamilyPolicy",
    "ipFamilies",
  ]);
  const spec = Object.fromEntries(Object.entries(service).filter(([field]) => fields.has(field)));
  return {
    apiVersion: "v1",
    kind: "Service",
    metadata: {
      namespace,
      name: key === "default" ? name : `${name}-${key}`,
      labels: asTexts(service["labels"]),
      annotations: { ...asTexts(service["annotations"]), ...asTexts(service["annotationsTCP"]) },
    },
    spec: { type: "LoadBalancer", ...spec, ...itemsAt(service, "spec")[0], selector: LABELS, ports },
  };
}

function objectsOf(values: Fields, release: Release): KubeObject[] {
  const { namespace } = release;
  const tlsObjects = (field: string, kind: string): KubeObject[] =>
    sectionsAt(values, field).map(([name, fields]) => ({
      apiVersion: "traefik.io/v1alpha1",
      kind,
      metadata: { namespace, name },
      spec: Object.fromEntries(Object.entries(fields).filter(([key]) => key !== "labels")),
    }));
  const classes = itemsAt(values, "ingressClass")
    .filter(({ enabled }) => enabled === true)
    .map((settings) => ({
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: {
        name: textAt(settings, "name") || release.name,
        annotations: { "ingressclass.kubernetes.io/is-default-class": String(settings["isDefaultClass"] === true) },
      },
      spec: { controller: INGRESS_CONTROLLER },
    }));
  const services = [
    ...sectionsAt({ default: values["service"] }),
    ...sectionsAt(values, "service", "additionalServices"),
  ]
    .filter(([, { enabled }]) => enabled !== false)
    .map((entry) => serviceOf(values, release, entry));
  const extras = itemsAt(values, "extraObjects")
    .filter(
      (each) =>
        textAt(each, "apiVersion").startsWith("traefik.") && textAt(each, "kind") && textAt(each, "metadata", "name"),
    )
    .map((each) => mergeAll([{ metadata: { namespace } }, each]) as unknown as KubeObject);
  return [
    ...classes,
    ...services,
    ...tlsObjects("tlsOptions", "TLSOption"),
    ...tlsObjects("tlsStore", "TLSStore"),
    ...extras,
  ];
}

export function installationOf(release: Release): Installation {
  const values = mergeAll([DEFAULTS, ...release.layers]);
  const options = new StaticOptions(optionsOf(values));
  const unread = [...release.unread];
  if (options.get("configFile") !== "") unread.push("The file of --configFile is not in the input");
  if (textsAt(values, "extraObjects").length > 0) unread.push("The templates in extraObjects were not rendered");
  const ports = sectionsAt(values, "ports").flatMap(([, { hostPort }]) => (hostPort ? { hostPort } : []));
  const fullName = release.name.includes("traefik") ? release.name : `${release.name}-traefik`;
  return {
    source: { ...release.source, metadata: { name: release.source.metadata.name, namespace: release.namespace } },
    podTemplate: {
      metadata: { labels: LABELS },
      spec: { hostNetwork: values["hostNetwork"], containers: [{ ports }] },
    },
    options,
    unread,
    generated: objectsOf(values, { ...release, name: textAt(values, "fullnameOverride") || fullName }),
  };
}

/**
 * Derives an installation from the values of Traefik's Helm chart, in their current and earlier spellings: the options
 * that the chart would pass to Traefik, and the objects that it would create. For example, `ports.admin: {port: 9100,
 * expose: true}` gives the option `entryPoints.admin.address=:9100` and a port 9100 of the Service.
 */
import { isRecord } from "../../../../common/json.ts";
import { mergeAll } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, textAt, textsAt } from "../gateway/objects.ts";
import { listUnknownValues, mergeValues, type Release } from "../releases.ts";
import { type Option, optionsOfFlags, optionsOfTree, StaticOptions } from "./options.ts";
import type { Installation } from "./workload.ts";

export const INGRESS_CONTROLLER = "traefik.io/ingress-controller";
export const GATEWAY_CONTROLLER = "traefik.io/gateway-controller";
const LABELS = { "app.kubernetes.io/name": "traefik" };
const DEFAULTS = {
  ports: {
    web: { port: 8000, exposedPort: 80, expose: { default: true } },
    websecure: { port: 8443, exposedPort: 443, expose: { default: true } },
  },
  providers: { kubernetesCRD: { enabled: true }, kubernetesIngress: { enabled: true } },
  ingressClass: { enabled: true, isDefaultClass: true },
  service: { enabled: true, type: "LoadBalancer" },
  gateway: { enabled: true, listeners: { web: { port: 8000, protocol: "HTTP" } } },
};

/** The values that this file reads, and those that concern only Traefik's own pods. */
const KNOWN_VALUES = [
  /^(providers|core|cert(ificates)?Resolvers|(global|additional)Arguments|tls(Options|Store)|ingressClass)$/,
  /^(gateway(Class)?|extraObjects|hostNetwork|rbac|\w+Override|enabled|image|deployment|resources|versionCheck)$/,
  /^(logs?|accessLog|metrics|tracing|global|api|ingressRoute|experimental|env|envFrom|common(Labels|Annotations))$/,
  /^(podDisruptionBudget|affinity|nodeSelector|tolerations|topologySpreadConstraints|priorityClassName|autoscaling)$/,
  /^((pod)?[sS]ecurity(Context|Policy)|serviceAccount\w*|updateStrategy|\w+Probe|persistence|volumes|additionalVolumeMounts)$/,
  /^ports\.[^.]+\.(enabled|port|(exposed|target|node|host|container)Port|expose|protocol|asDefault|forwardedHeaders)$/,
  /^ports\.[^.]+\.(proxyProtocol|transport|http3?|middlewares|redirections|redirectTo|tls|observability|reusePort)$/,
  /^service\.(enabled|single|type|spec|labels|annotations(TCP|UDP)?|additionalServices|loadBalancer(SourceRanges|Class))$/,
  // Traefik Hub is off without these two.
  /^hub\.(?!token$|enabled$)/,
  /^service\.(nameOverride|externalIPs|ipFamil(yPolicy|ies))$/,
];

/** Of the values that this file reads, these are lists, maps or numbers. */
const NOT_TEXT = [
  /^(providers|(global|additional)Arguments|tls(Options|Store)|ports\.[^.]+\.(port|exposedPort))$/,
  /^service\.(.+\.)?(spec|annotations(TCP)?|labels|loadBalancerSourceRanges|externalIPs|ipFamilies)$/,
];

/** The values below `service` that the chart copies into the Service's spec. */
const SERVICE_FIELDS = new Set([
  "type",
  "loadBalancerSourceRanges",
  "loadBalancerClass",
  "externalIPs",
  "ipFamilyPolicy",
  "ipFamilies",
]);

/** The entries of the map at a path whose values are maps too. */
function sectionsAt(values: unknown, ...path: readonly string[]): [string, Fields][] {
  const [map = {}] = itemsAt(values, ...path);
  return Object.entries(map).filter((entry): entry is [string, Fields] => isRecord(entry[1]));
}

const enabledPortsOf = (values: Fields): [string, Fields][] =>
  sectionsAt(values, "ports").filter(([, { enabled }]) => enabled !== false);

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
  const options: Option[] = [
    [`${prefix}.address`, `:${Number(port["port"])}${port["protocol"] === "UDP" ? "/udp" : ""}`],
  ];
  if (name === "websecure") options.push([`${prefix}.http.tls`, "true"]);
  return options.concat(
    optionsOfValues(dig(redirectTo, "port") ?? redirectTo, `${prefix}.http.redirections.entryPoint.to`),
    optionsOfValues({ middlewares, redirections, tls }, `${prefix}.http`),
    optionsOfValues({ asDefault, forwardedHeaders, proxyProtocol, transport, http, http3 }, prefix),
  );
}

function providerOptions([name, provider]: [string, Fields], values: Fields, namespace: string): Option[] {
  if (provider["enabled"] !== true) return [];
  const { content: _, ...settings } = provider;
  const isLimited = name.startsWith("kubernetes") && dig(values, "rbac", "namespaced") === true;
  const scope = isLimited && textsAt(provider, "namespaces").length === 0 ? { namespaces: namespace } : {};
  return optionsOfValues({ ...settings, ...scope }, `providers.${name}`);
}

function optionsOf(values: Fields, namespace: string): Option[] {
  const entryPoints = enabledPortsOf(values).flatMap(entryPointOptions);
  const providers = sectionsAt(values, "providers").flatMap((each) => providerOptions(each, values, namespace));
  const core = optionsOfValues(values["core"], "core");
  const resolvers = optionsOfValues(
    values["certificatesResolvers"] ?? values["certResolvers"],
    "certificatesResolvers",
  );
  const flags = optionsOfFlags([...textsAt(values, "globalArguments"), ...textsAt(values, "additionalArguments")]);
  return [...entryPoints, ...providers, ...core, ...resolvers, ...flags];
}

/** The chart quotes each value. */
const asTexts = (map: unknown): Record<string, string> => Object.fromEntries(optionsOfTree(map));

/** `key` is "default" or the name of an additional Service. */
function serviceOf(values: Fields, { name, namespace }: Release, [key, service]: [string, Fields]): KubeObject {
  const ports = enabledPortsOf(values)
    .filter(([, { expose }]) => expose === true || dig(expose, key) === true)
    .map(([portName, { exposedPort, port, nodePort, targetPort, protocol }]) => ({
      name: portName,
      port: Number(exposedPort ?? port) || 0,
      targetPort: targetPort || portName,
      ...(protocol === "UDP" && { protocol }),
      ...(typeof nodePort === "number" && { nodePort }),
    }));
  const spec = Object.fromEntries(Object.entries(service).filter(([field]) => SERVICE_FIELDS.has(field)));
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

function gatewaysOf(values: Fields, { namespace }: Release): KubeObject[] {
  const isEnabled = dig(values, "providers", "kubernetesGateway", "enabled") && dig(values, "gateway", "enabled");
  if (!isEnabled) return [];
  const listeners = sectionsAt(values, "gateway", "listeners").map(([listener, fields]) => {
    const { port, protocol, hostname, namespacePolicy, certificateRefs, mode } = fields;
    const namespaces = typeof namespacePolicy === "string" ? { from: namespacePolicy } : namespacePolicy;
    return {
      name: listener,
      port,
      protocol,
      ...(Boolean(hostname) && { hostname }),
      ...(isRecord(namespaces) && { allowedRoutes: { namespaces } }),
      ...(Boolean(certificateRefs ?? mode) && {
        tls: { mode: mode || "Terminate", certificateRefs: certificateRefs ?? [] },
      }),
    };
  });
  const apiVersion = "gateway.networking.k8s.io/v1";
  const gatewayClassName = textAt(values, "gatewayClass", "name") || "traefik";
  const metadata = {
    namespace: textAt(values, "gateway", "namespace") || namespace,
    name: textAt(values, "gateway", "name") || "traefik-gateway",
  };
  return [
    {
      apiVersion,
      kind: "GatewayClass",
      metadata: { name: gatewayClassName },
      spec: { controllerName: GATEWAY_CONTROLLER },
    },
    { apiVersion, kind: "Gateway", metadata, spec: { gatewayClassName, listeners } },
  ];
}

function providerFilesOf(values: Fields): string[] {
  const content = dig(values, "providers", "file", "content");
  if (!content) return [];
  return [typeof content === "string" ? content : JSON.stringify(content)];
}

function isTraefikObject(fields: Fields): boolean {
  const isNamed = textAt(fields, "kind") !== "" && textAt(fields, "metadata", "name") !== "";
  return isNamed && textAt(fields, "apiVersion").startsWith("traefik.");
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
  const main = sectionsAt({ default: values["service"] });
  const services = [...main, ...sectionsAt(values, "service", "additionalServices")]
    .filter(([, { enabled }]) => enabled !== false)
    .map((entry) => serviceOf(values, release, entry));
  const tls = [...tlsObjects("tlsOptions", "TLSOption"), ...tlsObjects("tlsStore", "TLSStore")];
  const extras = itemsAt(values, "extraObjects")
    .filter(isTraefikObject)
    .map((each) => mergeAll([{ metadata: { namespace } }, each]) as unknown as KubeObject);
  return [classes, services, tls, gatewaysOf(values, release), extras].flat();
}

export function installationOf(release: Release): Installation {
  const { values, unread } = mergeValues(DEFAULTS, release, NOT_TEXT);
  const options = new StaticOptions(optionsOf(values, release.namespace));
  if (options.get("configFile") !== "") unread.push("The file of --configFile is not in the input");
  if (textsAt(values, "extraObjects").length > 0) unread.push("The templates in extraObjects were not rendered");
  const ports = enabledPortsOf(values).flatMap(([, { hostPort }]) => (hostPort ? { hostPort } : []));
  const fullName = release.name.includes("traefik") ? release.name : `${release.name}-traefik`;
  return {
    source: { ...release.source, metadata: { name: release.source.metadata.name, namespace: release.namespace } },
    podTemplate: {
      metadata: { labels: LABELS },
      spec: { hostNetwork: values["hostNetwork"], containers: [{ ports }] },
    },
    options,
    unread,
    unknownValues: listUnknownValues(values, /^(ports(\.[^.]+)?|service|hub)$/, KNOWN_VALUES),
    providerFiles: providerFilesOf(values),
    generated: objectsOf(values, { ...release, name: textAt(values, "fullnameOverride") || fullName }),
  };
}

/** Derives the objects that ingress-nginx's Helm chart would create, which are then translated like any others. */
import { mergeAll } from "../../../../engine/config/index.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, type ObjectIndex, textAt, textsAt } from "../gateway/objects.ts";
import { loadSpec } from "../input.ts";
import { findReleases, listUnknownValues, mergeValues, type Release, releaseOfValues } from "../releases.ts";
import { get } from "../values.ts";

const NAME = "ingress-nginx";
/** Since this version of the chart, snippets are off by default. */
const WITHOUT_SNIPPETS = /^\W*v?4\.([89]|\d\d)/;

/** The content of charts/haptic/files/migrate-nginx/chart.yaml. */
interface Chart {
  readonly defaults: object;
  readonly rke2Defaults: object;
  readonly flags: Readonly<Record<string, string>>;
  readonly sections: string;
  readonly notText: readonly string[];
  readonly read: readonly string[];
  readonly harmless: readonly string[];
}

export interface NginxRelease extends Release {
  /** The controller's workload comes first. */
  readonly objects: readonly KubeObject[];
  readonly unknownValues: readonly string[];
}

/** The map at a dotted path, with each value as the chart quotes it. */
function textMapAt(values: unknown, path: string): Record<string, string> {
  const entries = Object.entries(itemsAt(get(values, path))[0] ?? {}).filter(([, value]) => value !== null);
  return Object.fromEntries(
    entries.map(([key, each]) => [key, typeof each === "string" ? each : JSON.stringify(each)]),
  );
}

const isEmpty = (map: object): boolean => Object.keys(map).length === 0;

/** The chart's Services by the suffix of their name. The internal one inherits only its type and ports. */
function serviceValuesOf(values: Fields): [string, Fields][] {
  const [main = {}] = itemsAt(values, "controller", "service");
  const { enabled, type, ports, targetPorts, enableHttp, enableHttps } = main;
  const [own = {}] = itemsAt(main, "internal");
  const internal = mergeAll([{ ports, targetPorts, enableHttp, enableHttps }, own, { type: own["type"] || type }]);
  const external = mergeAll([main, { labels: textMapAt(main, "external.labels") }]);
  const services: [string, Fields][] = [];
  if (enabled && get(main, "external.enabled")) services.push(["", external]);
  if (enabled && own["enabled"] && !isEmpty(textMapAt(own, "annotations"))) services.push(["-internal", internal]);
  return services;
}

function serviceSpecOf(service: Fields, values: Fields, selector: object): object {
  const usual = Object.entries({ http: service["enableHttp"], https: service["enableHttps"] })
    .filter(([, isEnabled]) => isEnabled)
    .map(([name]) => ({
      name,
      port: Number(dig(service, "ports", name)) || 0,
      targetPort: dig(service, "targetPorts", name),
      nodePort: Number(dig(service, "nodePorts", name)) || undefined,
    }));
  const tcp = Object.keys(textMapAt(values, "tcp")).map((port) => ({ name: `${port}-tcp`, port: Number(port) || 0 }));
  const copied = Object.entries(service).filter(([key]) => /^(type$|loadBalancer|external[IT]|ipFamil)/.test(key));
  return { ...Object.fromEntries(copied), selector, ports: [...usual, ...tcp] };
}

function ingressClassesOf(values: Fields): KubeObject[] {
  const [{ enabled, name, aliases, controllerValue, default: isDefault } = {}] = itemsAt(
    get(values, "controller.ingressClassResource"),
  );
  return (enabled ? [...textsAt(name), ...textsAt(aliases)] : []).map((each) => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: {
      name: each,
      annotations: { "ingressclass.kubernetes.io/is-default-class": String(isDefault === true && each === name) },
    },
    spec: { controller: controllerValue },
  }));
}

function objectsOf(values: Fields, release: Release, chart: Chart): KubeObject[] {
  const [controller = {}] = itemsAt(values, "controller");
  const namespace = textAt(values, "namespaceOverride") || release.namespace || NAME;
  const chartName = textAt(values, "nameOverride") || NAME;
  const defaultName = release.name.includes(chartName) ? release.name : `${release.name}-${chartName}`;
  const fullName = textAt(values, "fullnameOverride") || defaultName;
  const role = textAt(controller, "name");
  const objects = ingressClassesOf(values);
  /** Returns `NAMESPACE/NAME`. */
  const add = (kind: string, suffix: string, fields: object): string => {
    const metadata = { namespace, name: `${fullName}-${suffix}` };
    objects.push(mergeAll([{ apiVersion: "v1", kind, metadata }, fields]) as unknown as KubeObject);
    return `${namespace}/${metadata.name}`;
  };
  const addConfigMap = (path: string, suffix: string): string | undefined =>
    isEmpty(textMapAt(values, path)) ? undefined : add("ConfigMap", suffix, { data: textMapAt(values, path) });

  const snippets = controller["allowSnippetAnnotations"] ?? (WITHOUT_SNIPPETS.test(release.version) ? false : null);
  const implied = {
    "allow-snippet-annotations": snippets,
    "add-headers": addConfigMap("controller.addHeaders", "custom-add-headers") ?? null,
    "proxy-set-headers": addConfigMap("controller.proxySetHeaders", "custom-proxy-headers") ?? null,
  };
  const data = { ...textMapAt({ implied }, "implied"), ...textMapAt(controller, "config") };
  const hasDefaultBackend = get(values, "defaultBackend.enabled");
  const flags = {
    ...Object.fromEntries(Object.entries(chart.flags).map(([flag, path]) => [flag, get(values, path)])),
    configmap: add("ConfigMap", role, { data }),
    "tcp-services-configmap": addConfigMap("tcp", "tcp"),
    "udp-services-configmap": addConfigMap("udp", "udp"),
    "watch-namespace": get(controller, "scope.enabled") && (textAt(controller, "scope", "namespace") || namespace),
    "default-backend-service":
      hasDefaultBackend && add("Service", "defaultbackend", { spec: { ports: [{ port: 80 }] } }),
  };
  const args = [
    ...Object.entries(flags).flatMap(([flag, value]) => (value ? `--${flag}=${value as string}` : [])),
    ...Object.keys(itemsAt(controller, "extraArgs")[0] ?? {}).map(
      (flag) => `--${flag}=${textMapAt(controller, "extraArgs")[flag] || "true"}`,
    ),
  ];
  const selector = {
    "app.kubernetes.io/name": chartName,
    "app.kubernetes.io/instance": release.name,
    "app.kubernetes.io/component": "controller",
  };
  for (const [suffix, service] of serviceValuesOf(values)) {
    const metadata = { labels: textMapAt(service, "labels"), annotations: textMapAt(service, "annotations") };
    add("Service", role + suffix, { metadata, spec: serviceSpecOf(service, values, selector) });
  }
  const container = {
    name: "controller",
    args: ["/nginx-ingress-controller", ...args],
    env: itemsAt(controller, "extraEnvs"),
    ports: get(controller, "hostPort.enabled") ? [{ containerPort: 80, hostPort: 80 }] : [],
  };
  const template = {
    metadata: { labels: { ...selector, ...textMapAt(controller, "podLabels") } },
    spec: { hostNetwork: controller["hostNetwork"] === true, containers: [container] },
  };
  add(controller["kind"] === "DaemonSet" ? "DaemonSet" : "Deployment", role, {
    apiVersion: "apps/v1",
    spec: { template },
  });
  return objects.toReversed();
}

/** `given` are the values of `--nginx-values`. */
export function findNginxReleases(index: ObjectIndex, given: object | undefined): NginxRelease[] {
  const found = findReleases(index, NAME);
  return (given ? [releaseOfValues(given, NAME, found)] : found).map((release) => {
    const chart = loadSpec("migrate-nginx/chart.yaml") as Chart;
    const variant = release.name.startsWith("rke2-") ? chart.rke2Defaults : {};
    const notText = chart.notText.map((each) => new RegExp(each));
    const { values, unread } = mergeValues(mergeAll([chart.defaults, variant]), release, notText);
    const known = [...chart.read, ...chart.harmless].map((each) => new RegExp(each));
    const objects = objectsOf(values, release, chart);
    const templates = /\{\{ *[-$.\w]/.test(JSON.stringify(objects)) ? ["Its Helm templates were not rendered"] : [];
    const unknownValues = listUnknownValues(values, new RegExp(chart.sections), known);
    return { ...release, unread: [...unread, ...templates], objects, unknownValues };
  });
}

/** Gives each of Traefik's entry points a port of HAPTIC's pods. */
import { podsOf, resolveTargetPort, selects } from "../../../../common/workloads.ts";
import type { KubeObject } from "../../../../engine/stores/index.ts";
import { dig, type Fields, itemsAt, textAt, textsAt } from "../gateway/objects.ts";
import { isTrue, splitList, type StaticOptions } from "./options.ts";
import type { Installation } from "./workload.ts";

export const ANNOTATION_PREFIX = "traefik.ingress.kubernetes.io/";

/** Traefik uses these for its own API and metrics. */
const INTERNAL = new Set(["traefik", "metrics"]);
export const USUAL = {
  http: { name: "web", address: /:(80|8000)(\/tcp)?$/i },
  https: { name: "websecure", address: /:(443|8443)(\/tcp)?$/i },
};
/** The ports of HAPTIC's own containers. */
const TAKEN = new Set([5555, 5557, 5558, 5559, 5561, 8080, 8081, 8090, 8404, 8443, 8444, 8480, 9000]);
const ENDS_TLS = /ssl-cert|certificate-ids?$|http-certificates|-tls-secret|default-tls/;

export interface EntryPoint {
  readonly name: string;
  /** Of Traefik's container. */
  readonly containerPort: number;
  /** The library's setting of this name. */
  readonly port: "http" | "https" | number;
  /** The port of HAPTIC's pods that a Service must target. */
  readonly target: "http" | "https" | "offload" | number;
  readonly protocol: "http" | "https" | "tcp" | "udp";
  /** Whether it has routes with and without TLS that one port cannot both serve. */
  readonly isMixed?: boolean;
}

/** The objects that show how the entry points are used. */
export interface Usage {
  readonly routes: readonly KubeObject[];
  /** Traefik's own. */
  readonly services: readonly KubeObject[];
}

/** The entry point that each of HAPTIC's usual ports replaces. A second one is often private, and gets its own. */
export function choosePortNames(options: StaticOptions): Partial<Record<keyof typeof USUAL, string>> {
  const names = options.entryPoints;
  return Object.fromEntries(
    Object.entries(USUAL).flatMap(([port, usual]) => {
      const byName = names.length === 0 ? usual.name : [usual.name, port].find((name) => names.includes(name));
      if (byName !== undefined) return [[port, byName]];
      const byAddress = names.filter((name) => usual.address.test(options.get(`entryPoints.${name}.address`)));
      return byAddress.length === 1 ? [[port, byAddress[0]]] : [];
    }),
  ) as ReturnType<typeof choosePortNames>;
}

export function findServices({ source, podTemplate }: Installation, objects: readonly KubeObject[]): KubeObject[] {
  const labels = itemsAt(podTemplate, "metadata", "labels")[0] ?? {};
  return objects.filter(
    ({ kind, metadata, spec }) =>
      kind === "Service" && metadata.namespace === source.metadata.namespace && selects(dig(spec, "selector"), labels),
  );
}

/** The entry point behind a port of Traefik's Service. */
export function entryPointOf(
  port: Fields,
  { podTemplate }: Installation,
  entryPoints: readonly EntryPoint[],
): EntryPoint | undefined {
  const pods = podsOf({ kind: "Deployment", spec: { template: podTemplate } }) ?? { ports: [] };
  const candidates = entryPoints.filter(({ protocol }) => (protocol === "udp") === (port["protocol"] === "UDP"));
  const number = resolveTargetPort(port, pods);
  const name = String(port["targetPort"] ?? port["name"]).toLowerCase();
  return (
    candidates.find(({ containerPort }) => containerPort === number) ??
    candidates.find((each) => each.name.toLowerCase() === name)
  );
}

/** The entry points with a port of their own that Traefik's main Service does not publish. */
export function listPrivateEntryPoints(
  installation: Installation | undefined,
  entryPoints: readonly EntryPoint[],
  { services }: Usage,
): EntryPoint[] {
  const rank = (service: KubeObject): number =>
    2 * Number(!/^(LoadBalancer|NodePort)$/.test(textAt(service, "spec", "type"))) +
    Number(service.metadata.name.endsWith("-internal"));
  const [main] = services.toSorted((a, b) => rank(a) - rank(b));
  if (installation === undefined || main === undefined) return [];
  const published = new Set(
    itemsAt(main, "spec", "ports").map((port) => entryPointOf(port, installation, entryPoints)),
  );
  return entryPoints.filter((each) => typeof each.port === "number" && !published.has(each));
}

function describeRoute(route: KubeObject): { names: string[]; hasTls: boolean; isTcp: boolean } {
  if (route.kind !== "Ingress") {
    const names = textsAt(route, "spec", "entryPoints");
    return { names, hasTls: itemsAt(route, "spec", "tls").length > 0, isTcp: route.kind === "IngressRouteTCP" };
  }
  const annotations = Object.entries(route.metadata.annotations ?? {});
  const names = splitList(textAt(route, "metadata", "annotations", `${ANNOTATION_PREFIX}router.entrypoints`));
  const hasTls = annotations.some(
    ([key, value]) => key.startsWith(`${ANNOTATION_PREFIX}router.tls`) && value !== "false",
  );
  return { names, hasTls, isTcp: false };
}

/** Without TLS of its own, an entry point decrypts only for the routes that ask for it. */
function readTransport(
  name: string,
  { options, source }: Installation,
  usage: Usage,
): { isPlain: boolean; isMixed: boolean } {
  const section = `entryPoints.${name}.http.tls`;
  if (options.isEnabled(section)) return { isPlain: false, isMixed: false };
  const routes = usage.routes.map(describeRoute).filter(({ isTcp }) => !isTcp);
  const hasPlain = routes.some(({ names, hasTls }) => !hasTls && names.includes(name));
  const hasSecure = routes.some(({ names, hasTls }) => hasTls && (names.length === 0 || names.includes(name)));
  const isBehindTls = usage.services.some(({ metadata }) =>
    Object.keys(metadata.annotations ?? {}).some((key) => ENDS_TLS.test(key)),
  );
  // Traefik's chart turns TLS on unless its values say otherwise.
  const isTurnedOff =
    options.get(section) !== "" || /^traefik-\d/.test(source.metadata.labels?.["helm.sh/chart"] ?? "");
  return {
    isPlain: isBehindTls || (!hasSecure && (hasPlain || isTurnedOff)),
    isMixed: hasSecure && (isBehindTls || (hasPlain && isTurnedOff)),
  };
}

function protocolOf(name: string, { options }: Installation, usage: Usage): EntryPoint["protocol"] {
  const address = options.get(`entryPoints.${name}.address`);
  const routes = usage.routes.map(describeRoute).filter(({ names }) => names.includes(name));
  if (/\/udp$/i.test(address)) return "udp";
  if (routes.some(({ isTcp, hasTls }) => isTcp && !hasTls)) return "tcp";
  if (options.isEnabled(`entryPoints.${name}.http.tls`) || routes.some(({ hasTls }) => hasTls)) return "https";
  return routes.length === 0 && /secure|https/i.test(name) ? "https" : "http";
}

export function planEntryPoints(installation: Installation, usage: Usage): EntryPoint[] {
  const { options } = installation;
  const { http, https } = choosePortNames(options);
  const containerPortOf = (name: string): number =>
    Number(/:(\d+)/.exec(options.get(`entryPoints.${name}.address`).replace(/^\[.*\]/, ""))?.[1] ?? 0);
  const entryPoints: EntryPoint[] = [];
  if (http !== undefined) {
    entryPoints.push({
      name: http,
      containerPort: containerPortOf(http),
      port: "http",
      target: "http",
      protocol: "http",
    });
  }
  if (https !== undefined) {
    const { isPlain, isMixed } = readTransport(https, installation, usage);
    const target = isPlain ? "offload" : "https";
    entryPoints.push({
      name: https,
      containerPort: containerPortOf(https),
      port: "https",
      target,
      protocol: "https",
      isMixed,
    });
  }
  const taken = new Set(TAKEN);
  for (const name of options.entryPoints.filter((each) => each !== http && each !== https && !INTERNAL.has(each))) {
    const containerPort = containerPortOf(name);
    // The ports from 20000 on are those of Gateways.
    let port = containerPort < 1024 || containerPort >= 20_000 ? 10_000 + (containerPort % 9000) : containerPort;
    while (taken.has(port)) port = Math.max(port + 1, 10_000);
    taken.add(port);
    entryPoints.push({ name, containerPort, port, target: port, protocol: protocolOf(name, installation, usage) });
  }
  return entryPoints;
}

export const isDefault = (options: StaticOptions, { name }: EntryPoint): boolean =>
  isTrue(options.get(`entryPoints.${name}.asDefault`));

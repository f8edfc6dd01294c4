/** The banner's list of URLs that a browser on this machine can open. */
import type { ApiObject, EmbeddedApi } from "../api/index.ts";
import { HTTPS_PORT } from "../host/ports.ts";

/** The port of 127.0.0.1 that leads to each port of the first pod. */
export type BrowserPorts = ReadonlyMap<number, number>;

interface Site {
  readonly scheme: string;
  readonly host: string;
  readonly port: number;
  readonly path: string | undefined;
  readonly problem?: string | undefined;
}

interface RouteSpec {
  readonly parentRefs?: readonly { name: string; namespace?: string; sectionName?: string; port?: number }[];
  readonly hostnames?: readonly string[];
  readonly rules?: readonly { readonly matches?: readonly { readonly path?: { readonly value?: string } }[] }[];
}

interface GatewaySpec {
  readonly listeners?: readonly { name: string; protocol: string; port: number; hostname?: string }[];
}

interface IngressSpec {
  readonly ingressClassName?: string;
  readonly tls?: readonly { readonly hosts?: readonly string[] }[];
  readonly rules?: readonly {
    readonly host?: string;
    readonly http?: { readonly paths?: readonly { readonly path?: string }[] };
  }[];
}

const MAX_URLS = 10;

const GATEWAY_API = "gateway.networking.k8s.io/v1";

function listIngressSites(ingress: ApiObject, { objects }: EmbeddedApi, httpPort: number): Site[] {
  const { ingressClassName: name, tls = [], rules = [{}] } = ingress["spec"] as IngressSpec;
  const lacksClass = name !== undefined && !objects.get({ apiVersion: ingress.apiVersion, kind: "IngressClass", name });
  const problem = lacksClass ? `there is no IngressClass ${name}; add it, or change ingressClassName` : undefined;
  return rules.flatMap(({ host = "localhost", http }) => {
    const site = { scheme: "http", host, port: httpPort, path: http?.paths?.[0]?.path, problem };
    return tls.some(({ hosts }) => hosts?.includes(host))
      ? [site, { ...site, scheme: "https", port: HTTPS_PORT }]
      : site;
  });
}

function listRouteSites(route: ApiObject, { objects }: EmbeddedApi): Site[] {
  const { parentRefs = [], hostnames, rules } = (route["spec"] ?? {}) as RouteSpec;
  const path = rules?.[0]?.matches?.[0]?.path?.value;
  const listeners = parentRefs.flatMap(
    ({ name, namespace = route.metadata.namespace ?? "default", sectionName, port }) => {
      const gateway = objects.get({ apiVersion: GATEWAY_API, kind: "Gateway", name, namespace });
      const all = (gateway?.["spec"] as GatewaySpec | undefined)?.listeners ?? [];
      return all.filter((each) => (sectionName ?? each.name) === each.name && (port ?? each.port) === each.port);
    },
  );
  return listeners
    .filter(({ protocol }) => ["HTTP", "HTTPS"].includes(protocol))
    .flatMap(({ protocol, port, hostname = "localhost" }) =>
      (hostnames ?? [hostname]).map(String).map((host) => ({ scheme: protocol.toLowerCase(), host, port, path })),
    );
}

/** The hosts of the Ingresses and HTTPRoutes, each with its first path. */
export function listSites(api: EmbeddedApi, httpPort: number): Site[] {
  const { objects } = api;
  const hasGateways = ["Gateway", "HTTPRoute"].every((kind) => objects.serves(GATEWAY_API, kind));
  const routeSites = (hasGateways ? objects.list(GATEWAY_API, "HTTPRoute") : []).flatMap((route) => {
    try {
      return listRouteSites(route, api);
    } catch {
      // A CRD without a schema admits malformed objects, which have no URL.
      return [];
    }
  });
  const ingresses = objects.list("networking.k8s.io/v1", "Ingress");
  return [...ingresses.flatMap((ingress) => listIngressSites(ingress, api, httpPort)), ...routeSites];
}

function describeSite({ scheme, host, port, path = "", problem }: Site, ports: BrowserPorts): string {
  const name = host.replace("*", "www");
  if (!ports.has(port)) return `${name} (port ${port} is not forwarded; see docs/guides/run-your-application.md)`;
  // Of a regular expression, only the literal start can be opened.
  const url = `${scheme}://${name}:${ports.get(port)}${/^\/[\w/-]*(?:\.\w[\w/-]*)*/.exec(path)?.[0] ?? "/"}`;
  if (problem !== undefined) return `${url} (${problem})`;
  if (/(^|\.)localhost$/.test(name)) return url;
  return `${url} (first add "127.0.0.1 ${name}" to /etc/hosts, or use a host that ends in .localhost)`;
}

export function browserLines(api: EmbeddedApi, httpPort: number, ports: BrowserPorts): string[] {
  const urls = [...new Set(listSites(api, httpPort).map((site) => describeSite(site, ports)))];
  if (urls.length === 0) urls.push(`http://NAME.localhost:${ports.get(httpPort)}/ for a route with that host`);
  const more = urls.length > MAX_URLS ? [`and ${urls.length - MAX_URLS} more`] : [];
  return ["Open in a browser:", ...[...urls.slice(0, MAX_URLS), ...more].map((line) => `  ${line}`), ""];
}

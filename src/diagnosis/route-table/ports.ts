/** The ports on which HAProxy takes clients, and the Gateways' listeners on them. */
import type { CertificateSettings } from "../certificates/secrets.ts";
import { listHostKeys } from "./match-gateway.ts";
import { type GatewayListener, hasFlag, type Route } from "./routes.ts";

type PortNumbers = Readonly<Record<string, unknown>> | undefined;
type EntryPoint = { readonly port?: unknown; readonly protocol?: unknown } | null | undefined;

/** The parts of `extraContext` that the table needs. The defaults are those of the bundled libraries. */
export interface TableSettings extends CertificateSettings {
  readonly ports?: PortNumbers;
  readonly publicPorts?: PortNumbers;
  readonly proxyProtocol?: PortNumbers;
  readonly traefik?: { readonly entryPoints?: Readonly<Record<string, EntryPoint>> | undefined } | undefined;
}

export interface Port {
  /** `tls` is a stream that has an SNI name, whether HAProxy or the pod decrypts it. */
  readonly protocol: "http" | "https" | "tls" | "tcp";
  /** The number that clients use. */
  readonly port: number;
  readonly podPort: number;
  /** A load balancer has ended TLS, so the requests count as HTTPS without a handshake. */
  readonly isOffloaded?: boolean;
}

const DEFAULT_PORTS = {
  http: { port: 80, podPort: 8080, proxied: 8081 },
  https: { port: 443, podPort: 8443, proxied: 8444 },
};

export const publicPort = ({ publicPorts }: TableSettings, scheme: "http" | "https"): number =>
  Number(publicPorts?.[scheme] ?? DEFAULT_PORTS[scheme].port);

/** The ports that Ingresses use, by their names in routes: `https`, `http`, and the numbers of Traefik's entry points. */
function listSharedPorts(settings: TableSettings): Map<string, Port> {
  const ports = new Map<string, Port>();
  for (const protocol of ["https", "http"] as const) {
    const podPort = Number(settings.ports?.[protocol] ?? DEFAULT_PORTS[protocol].podPort);
    ports.set(protocol, { protocol, port: publicPort(settings, protocol), podPort });
  }
  for (const entryPoint of Object.values(settings.traefik?.entryPoints ?? {})) {
    const port = Number(entryPoint?.port);
    const protocol = (["http", "https", "tcp"] as const).find((each) => each === entryPoint?.protocol);
    if (protocol !== undefined && Number.isInteger(port)) ports.set(String(port), { protocol, port, podPort: port });
  }
  return ports;
}

/** The further pod ports that lead to the frontend of `http` or `https`, with that name. */
function listAliases({ ports, proxyProtocol = {} }: TableSettings): Map<number, string> {
  const aliases = new Map([[Number(ports?.["offload"]), "https"]]);
  if (proxyProtocol["enabled"] !== true || !(proxyProtocol["httpPort"] || proxyProtocol["httpsPort"])) return aliases;
  for (const name of ["http", "https"] as const) {
    aliases.set(Number(proxyProtocol[`${name}Port`] || DEFAULT_PORTS[name].proxied), name);
  }
  return aliases;
}

export class Ports {
  /** By their keys in the maps. */
  readonly listeners = new Map<string, GatewayListener>();
  readonly #shared: ReadonlyMap<string, Port>;
  /** By pod port. */
  readonly #names: ReadonlyMap<number, string>;

  constructor(settings: TableSettings) {
    this.#shared = listSharedPorts(settings);
    const names = Array.from(this.#shared, ([name, { podPort }]) => [podPort, name] as const);
    this.#names = new Map([...listAliases(settings), ...names]);
  }

  /** The name of the shared port that the pod port leads to. Undefined for a Gateway's own. */
  findName(podPort: number): string | undefined {
    return this.#names.get(podPort);
  }

  findShared(podPort: number): Port | undefined {
    return this.#shared.get(this.findName(podPort) ?? "");
  }

  /** `server` is that of the host on the shared address. */
  findListener(host: string, podPort: number, server?: string): GatewayListener | undefined {
    const socket = server === undefined ? String(podPort) : `${this.findShared(podPort)?.podPort}-${server}`;
    return this.listeners.get(listHostKeys(host, socket).find((key) => this.listeners.has(key)) ?? "");
  }

  #ofListener({ port, podPort, isTls }: GatewayListener): Port {
    return { protocol: isTls || this.findName(podPort) === "https" ? "https" : "http", port, podPort };
  }

  list(): Port[] {
    const ofGateways = Array.from(this.listeners.values(), (listener) => this.#ofListener(listener));
    return [...new Map([...ofGateways, ...this.#shared.values()].map((port) => [port.podPort, port])).values()];
  }

  /** HTTPS comes first. */
  ofRoute(route: Route, passesThrough: boolean): Port[] {
    const { listener, match, flags, portNames } = route;
    if (listener !== undefined) {
      const port = this.#ofListener(listener);
      return [match === "stream" ? { ...port, protocol: listener.isTls ? "tls" : "tcp" } : port];
    }
    // A host alias of Traefik's has flags in place of a condition.
    const ofFlags = Array.from(flags.matchAll(/,port-(\d+)/g), ([, number]) => number!);
    const names = portNames ?? [...(hasFlag(route, "private") ? [] : ["https", "http"]), ...ofFlags];
    return [...this.#shared]
      .filter(([name]) => names.includes(name))
      .map(([name, port]) => (name === "https" && passesThrough ? { ...port, protocol: "tls" } : port));
  }
}

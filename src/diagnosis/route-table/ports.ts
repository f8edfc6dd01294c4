/** The ports on which HAProxy takes clients. */
import type { CertificateSettings } from "../certificates/secrets.ts";

type PortNumbers = Readonly<Record<string, unknown>> | undefined;
type EntryPoint = { readonly port?: unknown; readonly protocol?: unknown } | null | undefined;

/** The parts of `extraContext` that the table needs. The defaults are those of the bundled libraries. */
export interface TableSettings extends CertificateSettings {
  readonly ports?: PortNumbers;
  readonly publicPorts?: PortNumbers;
  readonly traefik?: { readonly entryPoints?: Readonly<Record<string, EntryPoint>> | undefined } | undefined;
}

export interface Port {
  /** `tls` is a stream that has an SNI name, whether HAProxy or the pod decrypts it. */
  readonly protocol: "http" | "https" | "tls" | "tcp";
  /** The number that clients use. */
  readonly port: number;
  readonly podPort: number;
}

const DEFAULT_PORTS = { http: { port: 80, podPort: 8080 }, https: { port: 443, podPort: 8443 } };

export const publicPort = ({ publicPorts }: TableSettings, scheme: "http" | "https"): number =>
  Number(publicPorts?.[scheme] ?? DEFAULT_PORTS[scheme].port);

/** The ports that Ingresses use, by their names in routes: `https`, `http`, and the numbers of Traefik's entry points. */
export function listSharedPorts(settings: TableSettings): Map<string, Port> {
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

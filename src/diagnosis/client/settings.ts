/** The keys of `extraContext` that an explanation reads. */
import type { SettingsLocation } from "../../common/setting-paths.ts";
import type { CertificateSettings } from "../certificates/index.ts";
import type { PortSettings } from "../explain/index.ts";

export interface ClientSettings extends PortSettings, CertificateSettings, SettingsLocation {
  readonly ingressController?: string | undefined;
  readonly gatewayClass?: { readonly controllerName?: string } | undefined;
  readonly proxyProtocol?:
    | {
        readonly enabled?: boolean;
        readonly sources?: readonly string[];
        readonly httpPort?: number;
        readonly httpsPort?: number;
      }
    | undefined;
}

/** Leaves out all other keys, which may hold credentials, and the load balancers' addresses. */
export function pickClientSettings({
  ports,
  publicPorts,
  defaultCertificate,
  proxyProtocol,
  settingsPath,
}: ClientSettings): ClientSettings {
  const sources = proxyProtocol?.sources?.map(() => "***") ?? [];
  return { ports, publicPorts, defaultCertificate, settingsPath, proxyProtocol: { ...proxyProtocol, sources } };
}

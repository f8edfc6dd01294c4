/**
 * Reads the maps that say who serves a host on the shared address, where Ingresses and Gateways use the same pod ports.
 *
 * The server of a host is `Ingress` or `Gateway/NAMESPACE/NAME`. A listener's key there is `HOST|PORT-SERVER`, such as
 * `shop.example.com|8080-Gateway/shop/main`. Its part after the host is called the socket.
 */
import type { RouteData } from "./route-data.ts";

/** `Gateway NAMESPACE/NAME`, or undefined if no Gateway serves the host. */
export const gatewayOfServer = (server: string | undefined): string | undefined =>
  server?.startsWith("Gateway/") ? server.replace("/", " ") : undefined;

/** Undefined if the Gateway has its own address. */
export const serverOfSocket = (socket: string): string | undefined => /^\d+-(.+)/.exec(socket)?.[1];

/** The Gateways that have a listener on a pod port of the shared address. */
export function listSharedGateways(data: RouteData, podPort: number): string[] {
  const keys = ["gateway-hosts", "gateway-wildcards"].flatMap((name) => [...data.readMap(name).keys()]);
  return keys.flatMap((key) => {
    const [, socket = ""] = key.split("|");
    if (!socket.startsWith(`${podPort}-`)) return [];
    return gatewayOfServer(serverOfSocket(socket)) ?? [];
  });
}

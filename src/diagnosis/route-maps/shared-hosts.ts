/** Reads the maps that say who serves a host on the shared address: `Ingress` or `Gateway/NAMESPACE/NAME`. */
import type { RouteData } from "./route-data.ts";

/** `Gateway NAMESPACE/NAME`, or undefined if no Gateway serves the host. */
export const gatewayOfServer = (server: string | undefined): string | undefined =>
  server?.startsWith("Gateway/") ? server.replace("/", " ") : undefined;

/** The Gateway in the part of a listener's key that follows the host. Undefined if it has its own address. */
export const serverOfSocket = (socket: string): string | undefined => /^\d+-(.+)/.exec(socket)?.[1];

/** The Gateways that have a listener on a pod port of the shared address. */
export function listSharedGateways(data: RouteData, podPort: number): string[] {
  return ["gateway-hosts", "gateway-wildcards"]
    .flatMap((name) => [...data.readMap(name).keys()])
    .map((key) => key.split("|")[1] ?? "")
    .filter((socket) => socket.startsWith(`${podPort}-`))
    .flatMap((socket) => gatewayOfServer(serverOfSocket(socket)) ?? []);
}

/** Reads the map entries that select a Gateway's listener. The bundled gateway/haproxy/maps.yaml has their format. */
import { findRoutes, type RouteValue } from "../../../common/route-format.ts";

export interface ListenerValue {
  readonly id: string;
  readonly port: number;
  /** On the Gateway's own address, clients start with a TLS handshake. */
  readonly isTls: boolean;
  /** If HAProxy ends that TLS, the base name of the list with its certificates. */
  readonly crtList: string | undefined;
  /** The steps that run before the route is matched. Their id ends with the listener's name. */
  readonly filters: RouteValue | undefined;
}

/** Undefined for the other values in those maps. */
export function decodeListener(value: string): ListenerValue | undefined {
  const [, id, port] = /^([\da-f]{24})(?:-filtered)?:(\d+):/.exec(value) ?? [];
  if (id === undefined) return undefined;
  const [, , relay, tls] = value.split(":");
  const crtList = tls === "tls" && relay !== "" ? `${relay}.list` : undefined;
  return { id, port: Number(port), isTls: tls === "tls", crtList, filters: findRoutes(value)[0] };
}

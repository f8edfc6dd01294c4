/** Builds the objects that a user would create to serve a host, and checks whether the host is served. */
import { request } from "node:http";
import { request as requestTls } from "node:https";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { BACKEND_PORT } from "./backends-process.ts";
import { type Cluster } from "./cluster.ts";
import { INGRESS_PORTS, type Ports, type RouteKind, routeObject, routeOf } from "./routes.ts";
import { service, tlsSecret } from "../../unit/examples/objects.ts";

export interface HostOptions {
  /** Also serves the host over HTTPS, with its own certificate in a Secret. */
  readonly tls?: boolean;
  /**
   * The kinds of route to the Service; default a plain Ingress. `served` and `underLoad` send requests to all of them.
   */
  readonly kinds?: readonly RouteKind[];
  /** The number of backends to start; default 1. */
  readonly endpoints?: number;
  /** Uses these backends instead of starting new ones. They must already listen on `BACKEND_PORT`. */
  readonly at?: readonly { readonly address: string; readonly pod: string }[];
}

/** Removes the uid that the object builders add for template tests. */
function asUserWrites(object: object): object {
  const { metadata, ...rest } = object as { metadata: { uid?: string } };
  const { uid: _, ...named } = metadata;
  return { ...rest, metadata: named };
}

/**
 * Starts backends and returns the objects that route `host` to them through the Service `name`. The caller applies
 * them.
 */
export async function hostObjects(
  cluster: Cluster,
  name: string,
  host: string,
  options: HostOptions = {},
): Promise<object[]> {
  const { tls = false, endpoints = 1, at, kinds = ["plain"] } = options;
  const made = at ?? (await cluster.newEndpoints(name, endpoints));
  cluster.noteEndpoints(name, made);
  const objects = [
    service(name, [{ name: "http", port: 80, targetPort: BACKEND_PORT, protocol: "TCP" }]),
    cluster.sliceOf(name, made),
  ];
  const routes = kinds.map((kind) => routeOf(kind, name, host, cluster.gatewayPorts));
  cluster.noteRoutes(host, routes);
  for (const route of routes) {
    const secretName = route.kind === "plain" ? `${name}-tls` : `${name}-${route.kind}-tls`;
    objects.push(routeObject(route, name, tls ? secretName : undefined));
    if (!tls || route.kind === "httproute") continue;
    const { certificate, key } = await cluster.authority.issue([route.host], "server");
    objects.unshift(tlsSecret(secretName, certificate, key));
  }
  return objects.map((object) => asUserWrites(object));
}

export interface HostAnswer {
  readonly status: number;
  /** The name of the backend's pod, or "" if HAProxy itself responded. */
  readonly pod: string;
  /** The header that an annotated Ingress or an HTTPRoute sets; "plain" without it. */
  readonly kind: string;
}

/** Sends one request through a HAProxy pod. Over TLS, the certificate must be valid for the host. */
export function ask(
  cluster: Cluster,
  pod: number,
  host: string,
  tls = false,
  ports: Ports = INGRESS_PORTS,
): Promise<HostAnswer> {
  return new Promise((done, failed) => {
    const timeout = scaled(3_000);
    const common = { host: cluster.address(pod), path: "/", headers: { host }, agent: false, timeout } as const;
    const outgoing = tls
      ? requestTls({ ...common, port: ports.https, servername: host, ca: cluster.authority.certificate })
      : request({ ...common, port: ports.http });
    outgoing.on("response", (response) => {
      response.resume();
      response.on("end", () =>
        done({
          status: response.statusCode ?? 0,
          pod: String(response.headers["x-served-by"] ?? ""),
          kind: String(response.headers["x-route"] ?? "plain"),
        }),
      );
    });
    outgoing.on("timeout", () => outgoing.destroy(new Error(`no answer within ${timeout} ms`)));
    outgoing.on("error", failed);
    outgoing.end();
  });
}

/**
 * Waits until every pod, or each of `pods`, responds with 200 on every route of the host. `by` names the backend pod
 * that must respond. The time factor scales `limitMs`, but not `deadlineMs`. Returns the elapsed milliseconds.
 */
export async function served(
  cluster: Cluster,
  host: string,
  options: { tls?: boolean; limitMs?: number; deadlineMs?: number; by?: string; pods?: readonly number[] } = {},
): Promise<number> {
  const { tls = false, limitMs = 20_000, deadlineMs, by, pods = [...cluster.pods.keys()] } = options;
  const began = performance.now();
  await Promise.all(
    pods.flatMap((pod) =>
      cluster.routesOf(host).map((route) =>
        eventually(
          `${tls ? "https" : "http"}://${route.host} is served by ${by ?? "anybody"} through pod ${pod}`,
          async () => {
            const answer = await ask(cluster, pod, route.host, tls, route.ports);
            return answer.status === 200 && answer.kind === route.kind && (by === undefined || answer.pod === by);
          },
          deadlineMs === undefined ? limitMs : { deadlineMs },
        ).catch((error: unknown) => {
          throw new Error(`${String(error)}\n${cluster.tail()}`, { cause: error });
        }),
      ),
    ),
  );
  return performance.now() - began;
}

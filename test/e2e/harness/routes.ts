/** The kinds of route that lead to a test Service. Each takes another path through the bundled libraries. */
import { ingress } from "../../unit/examples/objects.ts";
import { GATEWAY, NAMESPACE } from "./configuration.ts";

export const ROUTE_KINDS = ["plain", "annotated", "httproute"] as const;
export type RouteKind = (typeof ROUTE_KINDS)[number];

export interface Ports {
  readonly http: number;
  readonly https: number;
}

/** Where a client reaches a route on an HAProxy pod. */
export interface Route {
  readonly kind: RouteKind;
  readonly host: string;
  readonly ports: Ports;
}

export const INGRESS_PORTS: Ports = { http: 8080, https: 8443 };

/** An access check, request and response headers, and a backend setting. All test clients are on the allow list. */
const ANNOTATIONS = {
  "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8,127.0.0.0/8",
  "haproxy-haptic.org/request-set-header": "X-Route annotated",
  "haproxy-haptic.org/response-set-header": "X-Route annotated",
  "haproxy-haptic.org/timeout-server": "45s",
};

/** The plain Ingress uses `host`. The hosts of the other kinds are derived from the Service's name. */
export function routeOf(kind: RouteKind, service: string, host: string, gatewayPorts: Ports | undefined): Route {
  if (kind === "plain") return { kind, host, ports: INGRESS_PORTS };
  if (gatewayPorts === undefined) throw new Error(`a route of the kind ${kind} needs the bundled libraries`);
  if (kind === "annotated") return { kind, host: `${service}.annotated.example`, ports: INGRESS_PORTS };
  return { kind, host: `${service}.${GATEWAY.domain}`, ports: gatewayPorts };
}

/** Builds the Ingress or HTTPRoute. An HTTPRoute ignores `secretName`, because its Gateway holds the certificate. */
export function routeObject({ kind, host }: Route, service: string, secretName?: string): object {
  if (kind === "httproute") {
    const modifier = { set: [{ name: "X-Route", value: "httproute" }] };
    const filters = [{ type: "ResponseHeaderModifier", responseHeaderModifier: modifier }];
    return {
      apiVersion: "gateway.networking.k8s.io/v1",
      kind: "HTTPRoute",
      metadata: { name: service, namespace: NAMESPACE },
      spec: {
        parentRefs: [{ name: GATEWAY.name }],
        hostnames: [host],
        rules: [{ filters, backendRefs: [{ name: service, port: 80 }] }],
      },
    };
  }
  const spec = { ingressClassName: "haptic", ...(secretName && { tls: [{ hosts: [host], secretName }] }) };
  const metadata = kind === "plain" ? { name: service } : { name: `${service}-annotated`, annotations: ANNOTATIONS };
  return { ...ingress(service, host, [{ service }], spec), metadata: { ...metadata, namespace: NAMESPACE } };
}

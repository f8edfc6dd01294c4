/** The objects that cert-manager creates for an HTTP-01 challenge. An EndpointSlice stands in for the solver's pod. */
import type { Backend } from "../harness/backend.ts";
import { endpointSlice, service } from "../harness/index.ts";

export interface Challenge {
  readonly host: string;
  readonly token: string;
  readonly pod: Backend;
}

const PORT = 8089;

function solverParts({ token, pod }: Challenge, namespace: string) {
  const name = `cm-acme-http-solver-${pod.port}`;
  const id = `${namespace}/${name}`;
  const labels = { "acme.cert-manager.io/http01-solver": "true" };
  const ports = [{ name: "http", port: PORT, targetPort: PORT }];
  const front = service(id, { type: "NodePort", ports }, { labels });
  const slice = endpointSlice(id, {
    ports: [{ name: "http", port: pod.port }],
    endpoints: [{ addresses: [pod.address] }],
  });
  return { name, metadata: front.metadata, path: `/.well-known/acme-challenge/${token}`, workload: [front, slice] };
}

export function solverIngress(challenge: Challenge, namespace: string, ingressClassName = "haptic"): object[] {
  const { name, metadata, path, workload } = solverParts(challenge, namespace);
  const paths = [{ path, pathType: "Exact", backend: { service: { name, port: { number: PORT } } } }];
  const annotations = { "nginx.ingress.kubernetes.io/whitelist-source-range": "0.0.0.0/0,::/0" };
  const spec = { ingressClassName, rules: [{ host: challenge.host, http: { paths } }] };
  return [
    ...workload,
    { apiVersion: "networking.k8s.io/v1", kind: "Ingress", metadata: { ...metadata, annotations }, spec },
  ];
}

export function solverRoute(challenge: Challenge, namespace: string, parentRef: object): object[] {
  const { name, metadata, path, workload } = solverParts(challenge, namespace);
  const backendRefs = [{ group: "", kind: "Service", name, namespace, port: PORT, weight: 1 }];
  const rules = [{ matches: [{ path: { type: "Exact", value: path } }], backendRefs }];
  const spec = { parentRefs: [parentRef], hostnames: [challenge.host], rules };
  return [...workload, { apiVersion: "gateway.networking.k8s.io/v1", kind: "HTTPRoute", metadata, spec }];
}

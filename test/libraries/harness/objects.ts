/** Kubernetes objects for tests. An id is `name` or `namespace/name`. */
import { createAuthority, type Identity } from "../../../src/adapters/pki/authority.ts";
import type { Backend } from "./backend.ts";

let created = 0;

/** Each object's creationTimestamp is one second after that of the previous object. */
function metadata(id: string, more: object = {}) {
  const [name = "", namespace = "default"] = id.split("/").reverse();
  const creationTimestamp = new Date(Date.UTC(2025, 0, 1, 0, 0, created++)).toISOString().replace(".000", "");
  return { name, namespace, uid: `uid-${id}`, creationTimestamp, ...more };
}

/** `web`, `web:8080` or `web:http`. */
export function serviceBackend(reference: string) {
  const [name, port = "80"] = reference.split(":");
  return { service: { name, port: /^\d+$/.test(port) ? { number: Number(port) } : { name: port } } };
}

const PATH_TYPES: Readonly<Record<string, string>> = { "=": "Exact", "~": "ImplementationSpecific" };

/** `routes` maps `host/path` to a Service reference. A leading `=` makes the path Exact, `~` ImplementationSpecific. */
export function ingress(id: string, routes: Record<string, string>, spec: object = {}, annotations: object = {}) {
  const rules = Object.entries(routes).map(([route, reference]) => {
    const [, mark, host, path] = /^([=~]?)([^/]*)(.*)$/s.exec(route)!;
    const pathType = PATH_TYPES[mark!] ?? "Prefix";
    return {
      ...(host && { host }),
      http: { paths: [{ ...(path && { path }), pathType, backend: serviceBackend(reference) }] },
    };
  });
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: metadata(id, { annotations }),
    spec: { rules, ...spec },
  };
}

export function service(id: string, spec: object = { ports: [{ name: "http", port: 80 }] }, meta: object = {}) {
  return { apiVersion: "v1", kind: "Service", metadata: metadata(id, meta), spec };
}

export function endpointSlice(serviceId: string, fields: object, suffix = "1") {
  const labels = { "kubernetes.io/service-name": serviceId.split("/").at(-1) };
  return {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: metadata(`${serviceId}-${suffix}`, { labels }),
    addressType: "IPv4",
    ports: [{ name: "http", port: 8080 }],
    ...fields,
  };
}

/** A Service with the port `http` (80) and its EndpointSlice. The backend's name is the Service's id. */
export function workload({ name, address, port }: Backend, servicePort: object = {}) {
  return [
    service(name, { ports: [{ name: "http", port: 80, ...servicePort }] }),
    endpointSlice(name, { ports: [{ name: "http", port }], endpoints: [{ addresses: [address] }] }),
  ];
}

/** A certificate that is valid for 30 days from `now`, and its CA. The first name is the common name. */
export async function issue(names: readonly string[], now = new Date()) {
  const authority = await createAuthority("test-ca", now);
  return { ...(await authority.issue(names, "server")), ca: authority.certificate };
}

export function secret(id: string, { certificate, key }: Identity, type = "kubernetes.io/tls") {
  const encode = (text: string) => Buffer.from(text).toString("base64");
  return {
    apiVersion: "v1",
    kind: "Secret",
    type,
    metadata: metadata(id),
    data: { "tls.crt": encode(certificate), "tls.key": encode(key) },
  };
}

/** The benchmark's objects. Each route has its own Service, EndpointSlice and, with TLS, Secret. */
import { APPS, ecdsaCertificate, rsaCertificate, setCertificate } from "./certificates.ts";
import { ingressAnnotations, SERVICE_ANNOTATIONS } from "./features.ts";
import { options } from "./options.ts";

export const PORTS = { http: 8080, https: 8443, gateway: 20_080, sets: 20_443, backend: 9000 };
/** The address of the proxy under test: the first HAProxy pod, or Traefik. */
export const POD_IP = "10.123.0.2";
export const [SIZE] = options.sizes;
export const routePort = { ingress: PORTS.http, httproute: PORTS.gateway, listenerset: PORTS.sets }[options.kind];
const GATEWAY_API = "gateway.networking.k8s.io/v1";

export const range = (count, first = 0) => Array.from({ length: count }, (_, index) => first + index);
export const nameOf = (id) => `r${String(id).padStart(6, "0")}`;
const domainOf = (id) => `${nameOf(id)}.example.com`;
export const hostOf = (id) => (options.hasSets ? `${APPS[0]}.${domainOf(id)}` : domainOf(id));
const object = (apiVersion, kind, name, { annotations, ...rest }) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "default", annotations },
  ...rest,
});

export function certificateFor(id) {
  if (options.hasSets) return setCertificate(domainOf(id));
  return (id % 2 === 0 ? ecdsaCertificate : rsaCertificate)(domainOf(id));
}

export const secret = (id, { certificate, key } = certificateFor(id)) =>
  object("v1", "Secret", nameOf(id), {
    type: "kubernetes.io/tls",
    stringData: { "tls.crt": certificate, "tls.key": key },
  });

export const service = (id) =>
  object("v1", "Service", nameOf(id), {
    annotations: SERVICE_ANNOTATIONS,
    spec: { clusterIP: "None", ports: [{ name: "http", port: 80 }] },
  });

/** All addresses have the same length, which etcd.ts relies on. */
export const addressOf = (number) => `10.123.${100 + (number % 150)}.${100 + (Math.floor(number / 150) % 150)}`;

export const endpointSlice = (id, address = addressOf(id)) => ({
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: { name: nameOf(id), namespace: "default", labels: { "kubernetes.io/service-name": nameOf(id) } },
  addressType: "IPv4",
  ports: [{ name: "http", port: PORTS.backend }],
  endpoints: [{ addresses: [address], conditions: { ready: true, serving: true } }],
});

export function ingress(id, tls) {
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name: nameOf(id), port: { number: 80 } } } }];
  return object("networking.k8s.io/v1", "Ingress", nameOf(id), {
    annotations: ingressAnnotations(nameOf(id)),
    spec: {
      rules: [{ host: hostOf(id), http: { paths } }],
      ...(tls && { tls: [{ hosts: [hostOf(id)], secretName: nameOf(id) }] }),
    },
  });
}

/** The webhook is not called for such an object. */
export const unchecked = (route) => ({ ...route, metadata: { ...route.metadata, labels: { unchecked: "true" } } });

const annotated = (route, annotations) => ({ ...route, metadata: { ...route.metadata, annotations } });

export const plainIngress = (id) => annotated(ingress(id, false), {});

/** An Ingress that only HAProxy's check rejects. Each `variant` needs a check of its own. */
export const invalidIngress = (id, variant) =>
  annotated(ingress(id, false), {
    "haproxy-haptic.org/backend-tls": "true",
    "haproxy-haptic.org/backend-ciphers": `NOSUCH${variant}`,
  });

export const gateway = object(GATEWAY_API, "Gateway", "bench", {
  spec: {
    gatewayClassName: "haptic",
    listeners: [{ name: "http", protocol: "HTTP", port: PORTS.gateway }],
    ...(options.hasSets && { allowedListeners: { namespaces: { from: "All" } } }),
  },
});

export const httpRoute = (id) =>
  object(GATEWAY_API, "HTTPRoute", nameOf(id), {
    spec: {
      parentRefs: [{ name: "bench" }],
      hostnames: [hostOf(id)],
      rules: [{ backendRefs: [{ name: nameOf(id), port: 80 }] }],
    },
  });

function listenerSet(id) {
  const tls = { certificateRefs: [{ name: nameOf(id) }] };
  const listeners = [{ name: "https", protocol: "HTTPS", port: PORTS.sets, hostname: `*.${domainOf(id)}`, tls }];
  return object(GATEWAY_API, "ListenerSet", nameOf(id), { spec: { parentRef: { name: "bench" }, listeners } });
}

function setRoute(id, app) {
  const parentRefs = [{ kind: "ListenerSet", name: nameOf(id) }];
  const spec = { ...httpRoute(id).spec, parentRefs, hostnames: [`${app}.${domainOf(id)}`] };
  return object(GATEWAY_API, "HTTPRoute", `${nameOf(id)}-${app}`, { spec });
}

/** The routes of the kind that fills the cluster. Only a ListenerSet has several. */
export function routesOf(id) {
  if (options.hasSets) return APPS.map((app) => setRoute(id, app));
  return [options.gateway ? httpRoute(id) : ingress(id, options.tls)];
}

export const routeObjects = (id) => [
  service(id),
  endpointSlice(id),
  ...(options.hasSets || (options.tls && !options.gateway) ? [secret(id)] : []),
  ...(options.hasSets ? [listenerSet(id)] : []),
  ...routesOf(id),
];

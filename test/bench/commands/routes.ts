/** Varied routes as a repository has them: without their Services and Secrets, for which commands assume stand-ins. */
import { formatYaml } from "../../../src/engine/manifest/index.ts";

const ROUTES_PER_NAMESPACE = 25;
const FEATURES = [
  { "allowlist-source-range": "10.0.0.0/8" },
  {},
  { "timeout-server": "120s", "response-set-header": "X-Frame-Options DENY" },
  { "cors-enable": "true", "cors-allow-origin": "https://app.example.com" },
  { "https-redirect": "true", "hsts-max-age": "600" },
  { "rate-limit-requests": "100", "rate-limit-period": "1m" },
  { "prefix-rewrite": "/base", "request-set-header": "X-Team shop" },
];

const metadataOf = (index) => ({ name: `app-${index}`, namespace: `team-${Math.floor(index / ROUTES_PER_NAMESPACE)}` });

/** Every third Ingress has a second path. */
export function ingress(index, settings = FEATURES[index % FEATURES.length]) {
  const { name, namespace } = metadataOf(index);
  const host = `${name}.example.com`;
  const path = (prefix, service) => ({
    path: prefix,
    pathType: "Prefix",
    backend: { service: { name: service, port: { number: 80 } } },
  });
  const paths = [path("/", name), ...(index % 3 === 2 ? [path("/api", `${name}-api`)] : [])];
  const annotations = Object.entries(settings).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name, namespace, annotations: Object.fromEntries(annotations) },
    spec: {
      ingressClassName: "haptic",
      tls: [{ hosts: [host], secretName: name }],
      rules: [{ host, http: { paths } }],
    },
  };
}

/** Only `haptic render` does not assume it. */
export const INGRESS_CLASS = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: "haptic" },
  spec: { controller: "haproxy-haptic.org/ingress" },
};

const GATEWAY = {
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "Gateway",
  metadata: { name: "public", namespace: "gateways" },
  spec: {
    gatewayClassName: "haptic",
    listeners: [
      { name: "http", protocol: "HTTP", port: 80 },
      { name: "https", protocol: "HTTPS", port: 443, tls: { certificateRefs: [{ name: "wildcard" }] } },
    ].map((listener) => ({ ...listener, hostname: "*.example.org", allowedRoutes: { namespaces: { from: "All" } } })),
  },
};

function httpRoute(index) {
  const metadata = metadataOf(index);
  const backendRefs = [{ name: metadata.name, port: 80 }];
  const filter = { type: "RequestHeaderModifier", requestHeaderModifier: { set: [{ name: "X-Team", value: "shop" }] } };
  const api = { matches: [{ path: { type: "PathPrefix", value: "/api" } }], filters: [filter], backendRefs };
  return {
    apiVersion: GATEWAY.apiVersion,
    kind: "HTTPRoute",
    metadata,
    spec: {
      parentRefs: [GATEWAY.metadata],
      hostnames: [`${metadata.name}.example.org`],
      rules: index % 8 === 3 ? [api, { backendRefs }] : [{ backendRefs }],
    },
  };
}

export const listIngresses = (length) => Array.from({ length }, (_, index) => ingress(index));

/** Every fourth route is an HTTPRoute. The first one is an Ingress with an allow list, and the Gateway comes last. */
export const listRoutes = (length) => [
  ...Array.from({ length }, (_, index) => (index % 4 === 3 ? httpRoute(index) : ingress(index))),
  GATEWAY,
];

export const toManifest = (objects) => objects.map((object) => formatYaml(object)).join("---\n");

/** Builders for the objects that tenants create. Each tenant has a namespace and the host `NAMESPACE.test`. */
import "reflect-metadata";
import { BasicConstraintsExtension, X509CertificateGenerator } from "@peculiar/x509";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { serviceBackend, startBackend } from "../../libraries/harness/index.ts";

export const backends = { blue: await startBackend("blue"), green: await startBackend("green") };
export type Color = keyof typeof backends;

const authority = await createAuthority("tenants", new Date());

/** A CA certificate that OpenSSL refuses to load into a chain. */
const weakCa = await (async () => {
  const publicExponent = new Uint8Array([1, 0, 1]);
  const signingAlgorithm = { name: "RSASSA-PKCS1-v1_5", hash: "SHA-256", modulusLength: 1024, publicExponent };
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const extensions = [new BasicConstraintsExtension(true)];
  const ca = await X509CertificateGenerator.createSelfSigned({ name: "CN=weak", keys, signingAlgorithm, extensions });
  return ca.toString("pem");
})();

/** HAProxy rejects these once the backend has a server. */
export const BAD_CIPHERS = { "backend-protocol": "https", "backend-ciphers": "NOSUCH" };

export function secret(namespace: string, name: string, texts: Record<string, string>, type = "Opaque") {
  const data = Object.entries(texts).map(([key, text]) => [key, Buffer.from(text).toString("base64")]);
  return { apiVersion: "v1", kind: "Secret", metadata: { name, namespace }, type, data: Object.fromEntries(data) };
}

/** Responses identify the certificate by `commonName`. */
export async function tlsSecret(namespace: string, commonName: string, { name = "tls", isWeak = false } = {}) {
  const { certificate, key } = await authority.issue([commonName, `${namespace}.test`], "server");
  const chain = isWeak ? `${certificate}\n${weakCa}` : certificate;
  return secret(namespace, name, { "tls.crt": chain, "tls.key": key }, "kubernetes.io/tls");
}

export const keySecret = (namespace: string, ...keys: string[]) => secret(namespace, "keys", { keys: keys.join("\n") });

/** A line of a key Secret that makes the Ingresses which read it fail, through `POISON_SNIPPET`. */
export const POISON = "#poison";

/**
 * Fails the render of an Ingress whose API key Secret contains `POISON`. It is a fast substitute for real failures
 * caused by a Secret's content, such as exceeding a render limit.
 */
export const POISON_SNIPPET = {
  requires: ["ingresses", "secrets"],
  incremental: { source: "ingresses", group: "routes" },
  template: `{%%-
    name := item | dig_string("", "metadata", "annotations", "haproxy-haptic.org/api-key-secret")
    if resources.secrets.State(item.metadata.namespace, name) == "unknown" {
      return
    }
    secret := resources.secrets.GetSingle(item.metadata.namespace, name)
    if text, _ := b64decode(secret | dig_string("", "data", "keys")); text contains "${POISON}" {
      fail("the keys are poisoned")
    }
  -%%}`,
};

export function ingress(namespace: string, name: string, paths: string[], settings: object = {}, more: object = {}) {
  const { host = `${namespace}.test`, service = "web", ...spec } = more;
  const annotations = Object.entries(settings).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  const http = { paths: paths.map((path) => ({ path, pathType: "Prefix", backend: serviceBackend(service) })) };
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name, namespace, annotations: Object.fromEntries(annotations) },
    spec: { ingressClassName: "haptic", rules: [{ host, http }], ...spec },
  };
}

export const WITH_TLS = { tls: [{ secretName: "tls" }] };

export const adminIngress = (namespace: string, settings: object = {}) =>
  ingress(namespace, "admin", ["/admin"], { "api-key-secret": "keys", ...settings });

export const endpoints = (namespace: string, color: Color | undefined, service = "web") => ({
  apiVersion: "discovery.k8s.io/v1",
  kind: "EndpointSlice",
  metadata: { name: service, namespace, labels: { "kubernetes.io/service-name": service } },
  addressType: "IPv4",
  ports: [{ name: "http", port: backends[color ?? "blue"].port }],
  endpoints: color === undefined ? [] : [{ addresses: [backends[color].address] }],
});

export const service = (namespace: string, name = "web") => ({
  apiVersion: "v1",
  kind: "Service",
  metadata: { name, namespace },
  spec: { ports: [{ name: "http", port: 80 }] },
});

/** The Gateway `default/edge`, with a listener for each tenant's host `NAMESPACE.gateway.test`. */
export const gateway = (tenants: readonly string[]) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind: "Gateway",
  metadata: { name: "edge", namespace: "default" },
  spec: {
    gatewayClassName: "haptic",
    listeners: tenants.map((name) => ({
      name,
      protocol: "HTTP",
      port: 80,
      hostname: `${name}.gateway.test`,
      allowedRoutes: { namespaces: { from: "All" } },
    })),
  },
});

/** An HTTPRoute on its tenant's listener, with one rule for all `paths`. */
export function httpRoute(namespace: string, name: string, paths: object[], more: object = {}) {
  const { service = "web", policy, ...fields } = more;
  const extensionRef = { group: "haproxy-haptic.org", kind: "HAProxyRoutePolicy", name: policy };
  const rule = {
    matches: paths.map((path) => ({ path })),
    backendRefs: [{ name: service, port: 80 }],
    filters: policy === undefined ? [] : [{ type: "ExtensionRef", extensionRef }],
    ...fields,
  };
  return {
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    metadata: { name, namespace },
    spec: { parentRefs: [{ name: "edge", namespace: "default", sectionName: namespace }], rules: [rule] },
  };
}

export const routePolicy = (namespace: string, name: string, spec: object) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyRoutePolicy",
  metadata: { name, namespace },
  spec,
});

export const routeRef = (name: string, sectionName?: string) => ({
  group: "gateway.networking.k8s.io",
  kind: "HTTPRoute",
  name,
  ...(sectionName && { sectionName }),
});

/** The policy of a tenant's listener. It belongs to the Gateway's namespace. */
export const listenerPolicy = (tenant: string, spec: object) =>
  routePolicy("default", tenant, {
    targetRefs: [{ group: "gateway.networking.k8s.io", kind: "Gateway", name: "edge", sectionName: tenant }],
    ...spec,
  });

/** A namespace whose Service `web` reaches the blue backend. */
export const workload = (namespace: string) => [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
  service(namespace),
  endpoints(namespace, "blue"),
];

/** A tenant's objects: a public site with the certificate `first`, and `/admin`, which requires the API key `key-0`. */
export const tenant = async (namespace: string) => [
  ...workload(namespace),
  await tlsSecret(namespace, "first"),
  keySecret(namespace, "key-0"),
  ingress(namespace, "site", ["/"], {}, WITH_TLS),
  adminIngress(namespace),
];

export const clusterObjects = async () => [
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "haptic" },
    spec: { controller: "haproxy-haptic.org/ingress" },
  },
  await tlsSecret("default", "default", { name: "default-certificate" }),
];

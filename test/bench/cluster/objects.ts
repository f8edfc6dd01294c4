/** The benchmark's objects. Each route has its own Service, EndpointSlice and, with TLS, Secret. */
import { X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { withBundledLibraries } from "../../../src/config/bundled.ts";
import { createAuthority } from "../../../src/devcluster/host/certificates.ts";
import { packagePath } from "../../../src/common/package-path.ts";
import { options } from "./options.ts";

export const PORTS = { http: 8080, https: 8443, gateway: 20_080, backend: 9000, minimal: 8090, webhook: 9443 };
export const POD_IP = "10.123.0.2";
const GATEWAY_API = "gateway.networking.k8s.io/v1";

const nameOf = (id) => `r${String(id).padStart(6, "0")}`;
export const hostOf = (id) => `${nameOf(id)}.example.com`;
const object = (apiVersion, kind, name, rest) => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "default" },
  ...rest,
});

export const authority = await createAuthority("bench", new Date());
// Certificates are valid for 30 days, and get a warning in their last 14.
const issuer = options.expiring ? await createAuthority("old", new Date(Date.now() - 20 * 86_400_000)) : authority;
const template = await issuer.issue([hostOf(0)], "server");
const templateDer = new X509Certificate(template.certificate).raw.toString("latin1");

/** Signing 10,000 certificates would take longer than the measurements. No proxy verifies its own, so only the name is replaced. */
function certificateFor(id) {
  const body = btoa(templateDer.replaceAll(hostOf(0), hostOf(id)))
    .match(/.{1,64}/g)
    .join("\n");
  return { key: template.key, certificate: `-----BEGIN CERTIFICATE-----\n${body}\n-----END CERTIFICATE-----\n` };
}

export const secret = (id, { certificate, key } = certificateFor(id)) =>
  object("v1", "Secret", nameOf(id), {
    type: "kubernetes.io/tls",
    stringData: { "tls.crt": certificate, "tls.key": key },
  });

export const service = (id) =>
  object("v1", "Service", nameOf(id), { spec: { clusterIP: "None", ports: [{ name: "http", port: 80 }] } });

export const endpointSlice = (id, address = `10.123.${1 + (id % 100)}.${1 + (Math.floor(id / 100) % 250)}`) => ({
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
    spec: {
      rules: [{ host: hostOf(id), http: { paths } }],
      ...(tls && { tls: [{ hosts: [hostOf(id)], secretName: nameOf(id) }] }),
    },
  });
}

/** The webhook is not called for such an object. */
export const unchecked = (route) => ({ ...route, metadata: { ...route.metadata, labels: { unchecked: "true" } } });

/** The chart's registration, with a URL in place of its Service. */
export const webhookConfiguration = {
  apiVersion: "admissionregistration.k8s.io/v1",
  kind: "ValidatingWebhookConfiguration",
  metadata: { name: "haptic" },
  webhooks: [
    {
      name: "validate.haproxy-haptic.org",
      admissionReviewVersions: ["v1"],
      sideEffects: "None",
      failurePolicy: "Fail",
      timeoutSeconds: 10,
      clientConfig: { url: `https://${POD_IP}:${PORTS.webhook}/validate`, caBundle: btoa(authority.certificate) },
      objectSelector: { matchExpressions: [{ key: "unchecked", operator: "DoesNotExist" }] },
      rules: [
        {
          apiGroups: ["networking.k8s.io", "gateway.networking.k8s.io"],
          apiVersions: ["v1"],
          resources: ["ingresses", "httproutes"],
          operations: ["CREATE", "UPDATE"],
        },
      ],
    },
  ],
};

/** Routes report its address in their status. */
export const loadBalancer = {
  apiVersion: "v1",
  kind: "Service",
  metadata: { name: "haproxy", namespace: "default", labels: { "app.kubernetes.io/component": "loadbalancer" } },
  spec: { type: "LoadBalancer", ports: [{ name: "http", port: 80 }] },
  status: { loadBalancer: { ingress: [{ ip: POD_IP }] } },
};

export const httpRoute = (id) =>
  object(GATEWAY_API, "HTTPRoute", nameOf(id), {
    spec: {
      parentRefs: [{ name: "bench" }],
      hostnames: [hostOf(id)],
      rules: [{ backendRefs: [{ name: nameOf(id), port: 80 }] }],
    },
  });

export function routeObjects(id) {
  const route = options.gateway ? [httpRoute(id)] : [ingress(id, options.tls), ...(options.tls ? [secret(id)] : [])];
  return [service(id), endpointSlice(id), ...route];
}

export const pod = {
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "haproxy", namespace: "default", labels: { "app.kubernetes.io/component": "loadbalancer" } },
  spec: { containers: [{ name: "agent", image: "haptic", ports: [{ containerPort: 5555 }] }] },
  status: {
    phase: "Running",
    podIP: POD_IP,
    conditions: [{ type: "Ready", status: "True" }],
    containerStatuses: [{ name: "agent", ready: true, started: true, state: { running: {} } }],
  },
};

/** The bundled libraries with their tests, which the load gate runs, and the objects they need. */
export function installation() {
  const catalog = parse(readFileSync(packagePath("charts/haptic/charts/libraries/libraries.yaml"), "utf8")).libraries;
  const names = options.library.includes("all") ? catalog.map(({ name }) => name) : options.library;
  const spec = { templatingSettings: { extraContext: { gateway: { service: { enabled: false } } } } };
  const { config, libraries } = withBundledLibraries(
    names,
    object("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", "haptic", { spec }),
  );
  const listeners = [{ name: "http", protocol: "HTTP", port: PORTS.gateway }];
  return [
    config,
    ...libraries.map(({ object: library }) => library),
    object("v1", "ServiceAccount", "default"),
    { ...secret(999_999), metadata: { name: "default-certificate", namespace: "default" } },
    ...(options.gateway
      ? [object(GATEWAY_API, "Gateway", "bench", { spec: { gatewayClassName: "haptic", listeners } })]
      : []),
  ];
}

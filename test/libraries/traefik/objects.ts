/** Traefik's objects for tests. An id is `name` or `namespace/name`. */
import { service } from "../harness/index.ts";

export const traefikObject = (kind, id, spec, annotations) => ({
  ...service(id, spec, annotations && { annotations }),
  apiVersion: "traefik.io/v1alpha1",
  kind,
});

export const middleware = (id, spec) => traefikObject("Middleware", id, spec);

/** An entry of `spec.routes`. A backend is a Service's name, or an entry of `services` whose port defaults to 80. */
export const rule = (match, backends = "web", more = {}) => ({
  kind: "Rule",
  match,
  services: [backends].flat().map((each) => ({ port: 80, ...(typeof each === "string" ? { name: each } : each) })),
  ...more,
});

export const ingressRoute = (id, routes, spec = {}, annotations) =>
  traefikObject("IngressRoute", id, { routes, ...spec }, annotations);

/** Gives each name the prefix of Traefik's annotations. */
export const traefikAnnotations = (values) =>
  Object.fromEntries(
    Object.entries(values).map(([name, value]) => [`traefik.ingress.kubernetes.io/${name}`, String(value)]),
  );

export const traefikClass = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: "traefik" },
  spec: { controller: "traefik.io/ingress-controller" },
};

/** A CRD that accepts any fields. */
function openCrd(kind) {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.traefik.io` },
    spec: {
      group: "traefik.io",
      scope: "Namespaced",
      names: { kind, plural },
      versions: [{ name: "v1alpha1", served: true, storage: true, schema }],
    },
  };
}

/** Traefik starts only when it can list all of these kinds. */
export const traefikCrds = [
  "IngressRoute",
  "IngressRouteTCP",
  "IngressRouteUDP",
  "Middleware",
  "MiddlewareTCP",
  "ServersTransport",
  "ServersTransportTCP",
  "TLSOption",
  "TLSStore",
  "TraefikService",
].map(openCrd);

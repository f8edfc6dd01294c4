/** Routes and policies that are large in one way each. A shape takes a count, and returns the object and its Secrets. */
import { native } from "../annotations/fixtures.ts";
import { backendRef, gateway, listener, resource, route } from "../gateway/objects.ts";
import { ingress, issue, secret, serviceBackend } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { ingressRoute, rule, traefikAnnotations, traefikObject } from "../traefik/objects.ts";

export const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
export const hostsOf = (count) => times(count, (i) => `h${i}.big.test`);

const nginx = (values) =>
  Object.fromEntries(Object.entries(values).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]));
const pathTo = (path, pathType = "Prefix") => ({ path, pathType, backend: serviceBackend("web") });
const certificateFor = async (names, id = "big") => secret(id, await issue(names));

export const withPaths = (count, annotations = {}, pathOf = (i) => pathTo(`/p${i}`)) =>
  ingress("big", {}, { rules: [{ host: "shop.test", http: { paths: times(count, pathOf) } }] }, annotations);

export const withHosts = (count, spec = {}, annotations = {}) =>
  ingress("big", Object.fromEntries(hostsOf(count).map((host) => [`${host}/admin`, "web"])), spec, annotations);

const withCertificate =
  (annotations, isListed = true) =>
  async (count) => [
    withHosts(count, { tls: [{ secretName: "big", ...(isListed && { hosts: hostsOf(count) }) }] }, annotations),
    await certificateFor(hostsOf(count)),
  ];

const withEntries = (annotations) => async (count) => [
  withHosts(count, { tls: hostsOf(count).map((host, i) => ({ hosts: [host], secretName: `s${i % 2}` })) }, annotations),
  await certificateFor(hostsOf(count), "s0"),
  await certificateFor(hostsOf(count), "s1"),
];

const withUnlistedHosts = (annotations) => async (count) => [
  withHosts(count, { tls: [{ secretName: "big", hosts: ["*.big.test"] }] }, annotations),
  await certificateFor(["*.big.test"]),
];

const expressionTo = (i) => pathTo(`/p${i}/[a-z]+`, "ImplementationSpecific");
const ciphers = native({ "ssl-ciphers": "ECDHE-ECDSA-AES128-GCM-SHA256" });

/** Its routes have 16 hostnames and 128 matches, the most that the Gateway API allows, on `count` / 128 listeners. */
const onListeners = (kind, matchOf) => (count) => {
  const rules = times(16, (i) => ({ matches: times(8, (j) => matchOf(8 * i + j)), backendRefs: [backendRef("web")] }));
  const listeners = times(Math.ceil(count / 128), (i) => listener(`http-${i}`, "HTTP", 80 + i));
  return [
    route("big", rules, { hostnames: hostsOf(16), parentRefs: [{ name: "wide" }] }, kind),
    gateway("wide", listeners),
  ];
};

const routerOf = traefikAnnotations({ "router.priority": 5 });

export const SHAPES = {
  "an Ingress with many paths": { make: (count) => [withPaths(count)] },
  "an Ingress with many expressions": {
    make: (count) => [withPaths(count, native({ "path-type": "regex" }), expressionTo)],
  },
  "an Ingress with many hosts": {
    make: (count) => [withHosts(count, {}, native({ "allowlist-source-range": "10.0.0.0/8" }))],
  },
  "an Ingress with many hosts and as many annotations": {
    make: (count) => [withHosts(count, {}, Object.fromEntries(times(count, (i) => [`example.com/a${i}`, "1"])))],
  },
  "an Ingress with many unknown annotations": {
    make: (count) => [withPaths(1, native(Object.fromEntries(times(count, (i) => [`unknown-${i}`, "1"]))))],
  },
  "an Ingress with many aliases": {
    make: (count) => [withPaths(2, native({ "host-alias": hostsOf(count).join(",") }))],
  },
  "an Ingress with a default backend for many hosts": {
    make: (count) => [
      ingress("big", {}, { rules: hostsOf(count).map((host) => ({ host })), defaultBackend: serviceBackend("web") }),
    ],
  },
  "an Ingress with one certificate for many hosts": { make: withCertificate({}) },
  "an Ingress with a TLS entry without hosts": { make: withCertificate({}, false) },
  "an Ingress with a TLS entry for each host": { make: withEntries({}) },
  "an Ingress with a Secret for each host": {
    async make(count) {
      const wildcard = await issue(["*.big.test"]);
      const tls = hostsOf(count).map((host, i) => ({ hosts: [host], secretName: `s${i}` }));
      return [withHosts(count, { tls }), ...tls.map(({ secretName }) => secret(secretName, wildcard))];
    },
  },
  "an Ingress with many hosts below its wildcard certificate": { make: withUnlistedHosts({}) },
  "an Ingress with ciphers and one certificate for many hosts": { make: withCertificate(ciphers) },
  "an Ingress with ciphers and many hosts below its wildcard certificate": { make: withUnlistedHosts(ciphers) },
  "an Ingress with ciphers and many wildcard certificates": {
    async make(count) {
      const hosts = hostsOf(count).map((host) => `*.${host}`);
      return [withHosts(count, { tls: [{ secretName: "big", hosts }] }, ciphers), await certificateFor(hosts)];
    },
  },
  "an HTTPRoute on many listeners": { make: onListeners("HTTPRoute", (i) => ({ path: { value: `/p${i}` } })) },
  "an HTTPRoute with conditions on many listeners": {
    make: onListeners("HTTPRoute", (i) => ({ path: { value: `/p${i}` }, method: "GET" })),
  },
  "a GRPCRoute on many listeners": { make: onListeners("GRPCRoute", (i) => ({ method: { service: `s${i}` } })) },
  "a TLSRoute with many hostnames": {
    make: (count) => [
      route(
        "big",
        [{ backendRefs: [backendRef("web")] }],
        { hostnames: hostsOf(count), parentRefs: [{ name: "wide" }] },
        "TLSRoute",
      ),
      gateway("wide", [listener("tls", "TLS", 443, { tls: { mode: "Passthrough" } })]),
    ],
  },
  "an HAProxyRoutePolicy with many targets": {
    make: (count) => [policy("big", { targetRefs: times(count, (i) => routeTarget(`r${i}`).targetRefs[0]) })],
  },
  "a BackendTLSPolicy with many targets": {
    make: (count) => [
      resource("BackendTLSPolicy", "big", {
        targetRefs: times(count, (i) => ({ group: "", kind: "Service", name: `s${i}` })),
        validation: { hostname: "web.test", wellKnownCACertificates: "System" },
      }),
    ],
  },
  "an Ingress of ingress-nginx with a TLS entry for each host": {
    libraries: ["nginx-ingress"],
    make: withEntries(nginx({ "ssl-redirect": "true" })),
  },
  "an Ingress of ingress-nginx with many expressions": {
    libraries: ["nginx-ingress"],
    make: (count) => [
      withPaths(count, nginx({ "use-regex": "true" }), (i) => pathTo(`/[a-z]+/p${i}`, "ImplementationSpecific")),
    ],
  },
  "an Ingress of Traefik with many paths": { libraries: ["traefik"], make: (count) => [withPaths(count, routerOf)] },
  "an Ingress of Traefik with one certificate for many hosts": {
    libraries: ["traefik"],
    make: withCertificate(routerOf),
  },
  "an IngressRoute with one certificate for many hosts": {
    libraries: ["traefik"],
    make: async (count) => [
      ingressRoute(
        "big",
        hostsOf(count).map((host) => rule(`Host(\`${host}\`)`)),
        { tls: { secretName: "big" } },
      ),
      await certificateFor(hostsOf(count)),
    ],
  },
  "an IngressRouteTCP with one certificate for many hosts": {
    libraries: ["traefik"],
    make: async (count) => [
      traefikObject("IngressRouteTCP", "big", {
        routes: hostsOf(count).map((host) => ({
          match: `HostSNI(\`${host}\`)`,
          services: [{ name: "web", port: 80 }],
        })),
        tls: { secretName: "big" },
      }),
      await certificateFor(hostsOf(count)),
    ],
  },
  "an Ingress on the shared address with many hosts": {
    libraries: ["shared-address"],
    extraContext: { reserveHosts: true },
    make: (count) => [withHosts(count)],
  },
  "an Ingress on the shared address with a TLS entry for each host": {
    libraries: ["shared-address"],
    extraContext: { reserveHosts: true, sslRedirect: { enabled: true } },
    make: withEntries({}),
  },
};

/** Preview environments: each is a namespace with one route, whose names and credentials never return. */
import { generateKeyPairSync, hash } from "node:crypto";
import { native, opaque } from "../../libraries/annotations/fixtures.ts";
import { caBundle, resource } from "../../libraries/gateway/objects.ts";
import { issue, secret, startBackend, workload } from "../../libraries/harness/index.ts";
import { pluralOf } from "../../libraries/harness/render.ts";
import { immutable, policy, routeTarget } from "../../libraries/policies/fixtures.ts";
import { eventually } from "../../support/poll.ts";
import type { Cluster } from "../harness/cluster.ts";
import { GATEWAY, NAMESPACE } from "../harness/configuration.ts";
import { ask, hostObjects } from "../harness/hosts.ts";

/** Each credential contains this with its preview's number, so that a heap can be searched for it. */
export const credentialOf = (number: number): string => `credential-of-${String(number).padStart(6, "0")}-end`;
export const nameOf = (number: number): string => `preview-${number}-env`;

async function startTlsPod(name: string) {
  const { certificate: cert, key, ca } = await issue([`${name}.example`]);
  return { ca, backend: await startBackend(name, { tls: { cert, key } }) };
}

const newPublicKey = () =>
  generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ type: "spki", format: "pem" });

/**
 * Each may return the route's annotations, further objects, its own backend, and the status of a plain request. Kinds
 * that always reload, such as health checks, are left out: a reload would clear what this test looks for.
 */
const KINDS = {
  TLS: () => ({ tls: true }),
  "basic auth": ({ name, credential }) => ({
    annotations: { "auth-secret": name },
    objects: [opaque(name, { auth: `${credential}:{SHA}${hash("sha1", credential, "base64")}` })],
    status: 401,
  }),
  "API keys": ({ name, credential }) => ({
    annotations: { "api-key-secret": name },
    objects: [opaque(name, { keys: `${credential}:client` })],
    status: 401,
  }),
  JWT: ({ name }) => ({
    annotations: { "jwt-secret": name, "jwt-algorithm": "ES256", "jwt-audience": name },
    objects: [opaque(name, { "pubkey.pem": newPublicKey() })],
    status: 401,
  }),
  "external auth": ({ name }) => ({ annotations: { "auth-url": `http://${name}.${name}.svc/` } }),
  "CORS and an allow list": ({ name, number }) => ({
    annotations: {
      "cors-enable": true,
      "cors-allow-origin": `https://${name}.example`,
      "allowlist-source-range": `10.0.0.0/8,127.0.0.0/8,198.18.${number % 256}.0/24`,
    },
  }),
  "rate limit": () => ({ annotations: { "rate-limit-requests": 1000, "rate-limit-connections": 100 } }),
  rewrite: ({ name }) => ({ annotations: { "path-rewrite": `^/(.*) /${name}/\\1` } }),
  headers: ({ name }) => ({ annotations: { "request-set-header": `X-Preview ${name}`, "timeout-server": "7s" } }),
  "backend CA and client certificate": async ({ name, cluster }) => {
    const { ca, backend } = await startTlsPod(name);
    const client = secret(`${name}-client`, await cluster.authority.issue([name], "client"));
    const annotations = {
      "backend-protocol": "https",
      "backend-ca-secret": name,
      "backend-crt-secret": `${name}-client`,
    };
    return { annotations, backend, objects: [opaque(name, { "ca.crt": ca }), client] };
  },
  "missing Secret": () => ({ annotations: { "auth-secret": "absent" }, status: 503 }),
  HTTPRoute: () => ({ isGateway: true }),
  "HTTPRoute with a policy": ({ name, credential }) => ({
    isGateway: true,
    objects: [
      immutable(name, { keys: `${credential}:client` }),
      policy(name, { ...routeTarget(name), authentication: { apiKey: { secretRef: { name } } } }),
    ],
    status: 401,
  }),
  "HTTPRoute with a backend CA": async ({ name }) => {
    const { ca, backend } = await startTlsPod(name);
    const verification = resource("BackendTLSPolicy", name, {
      targetRefs: [{ group: "", kind: "Service", name }],
      validation: { hostname: `${name}.example`, caCertificateRefs: [{ group: "", kind: "ConfigMap", name }] },
    });
    return { isGateway: true, backend, objects: [caBundle(name, ca), verification] };
  },
};

export const KIND_COUNT = Object.keys(KINDS).length;

const GROUP = "gateway.networking.k8s.io";
const ANY_OBJECT = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };

/** The test cluster lacks this kind. */
export const BACKEND_TLS_POLICIES = {
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: `backendtlspolicies.${GROUP}`, annotations: { "api-approved.kubernetes.io": "unapproved" } },
  spec: {
    group: GROUP,
    names: { kind: "BackendTLSPolicy", plural: "backendtlspolicies" },
    scope: "Namespaced",
    versions: [{ name: "v1", served: true, storage: true, subresources: { status: {} }, schema: ANY_OBJECT }],
  },
};

const targetOf = ({ apiVersion, kind, metadata }) => ({
  apiVersion,
  resource: pluralOf(kind),
  namespace: metadata.namespace,
});

function inNamespace(object, namespace: string, annotations: object) {
  const isRoute = object.kind === "Ingress" || object.kind === "HTTPRoute";
  const metadata = { name: object.metadata.name, labels: object.metadata.labels, namespace };
  const parentRefs = [{ name: GATEWAY.name, namespace: NAMESPACE }];
  return {
    ...object,
    metadata: isRoute ? { ...metadata, annotations: native(annotations) } : metadata,
    ...(object.kind === "HTTPRoute" && { spec: { ...object.spec, parentRefs } }),
  };
}

export class Previews {
  created = 0;
  deleted = 0;
  readonly #cluster: Cluster;
  /** Oldest first. */
  readonly #live = [];

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Creates the next preview and waits until each pod answers for it. Deletes the oldest beyond one of each kind. */
  async add(): Promise<void> {
    const cluster = this.#cluster;
    const number = this.created++;
    const name = nameOf(number);
    const [title, describe] = Object.entries(KINDS)[number % KIND_COUNT];
    const kind = await describe({ name, number, cluster, credential: credentialOf(number) });
    const { tls = false, isGateway = false, annotations = {}, objects = [], status = 200, backend } = kind;
    const host = `${name}.example`;
    const routed = await hostObjects(cluster, name, host, { tls, kinds: [isGateway ? "httproute" : "plain"] });
    // The first two objects are the Service and its EndpointSlice.
    if (backend !== undefined) routed.splice(0, 2, ...workload(backend));
    const all = [
      { apiVersion: "v1", kind: "Namespace", metadata: { name } },
      ...[...objects, ...routed].map((object) => inNamespace(object, name, annotations)),
    ];
    for (const object of all) await cluster.client.create(targetOf(object), object);
    this.#live.push({ objects: all, backend });
    const [route] = cluster.routesOf(host);
    for (const pod of cluster.pods.keys()) {
      await eventually(`${name} (${title}) answers with ${status}`, async () => {
        const answer = await ask(cluster, pod, route.host, tls, route.ports);
        if (answer.status !== status) throw new Error(`it answers with ${answer.status}`);
        return true;
      });
    }
    if (this.#live.length > KIND_COUNT) await this.#deleteOldest();
  }

  async #deleteOldest(): Promise<void> {
    const cluster = this.#cluster;
    const name = nameOf(this.deleted++);
    const { objects, backend } = this.#live.shift();
    for (const object of objects.toReversed()) {
      await cluster.client.delete(targetOf(object), object.metadata.name);
    }
    backend?.server.close();
    await cluster.backends.remove(cluster.endpointsOf(name).map(({ address }) => address));
    cluster.noteEndpoints(name, []);
  }
}

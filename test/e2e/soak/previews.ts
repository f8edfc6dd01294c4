/** Preview environments: each is a namespace with one route, whose names and credentials never return. */
import { native } from "../../libraries/annotations/fixtures.ts";
import { workload } from "../../libraries/harness/index.ts";
import { pluralOf } from "../../libraries/harness/render.ts";
import { eventually } from "../../support/poll.ts";
import type { Cluster } from "../harness/cluster.ts";
import { GATEWAY, NAMESPACE } from "../harness/configuration.ts";
import { ask, hostObjects } from "../harness/hosts.ts";
import { KINDS } from "./preview-kinds.ts";

/** Each credential contains this with its preview's number, so that a heap can be searched for it. */
export const credentialOf = (number: number): string => `credential-of-${String(number).padStart(6, "0")}-end`;
export const nameOf = (number: number): string => `preview-${number}-env`;

const MAX_LIVE = Object.keys(KINDS).length;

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

  /** Creates one preview of each of these kinds. */
  async addEach(kinds: object): Promise<void> {
    for (const _ of Object.keys(kinds)) await this.add(kinds);
  }

  /** Creates the next preview and waits until each pod answers for it. Deletes the oldest beyond one of each kind. */
  async add(kinds: object = KINDS): Promise<void> {
    const cluster = this.#cluster;
    const number = this.created++;
    const name = nameOf(number);
    const [title, describe] = Object.entries(kinds)[number % Object.keys(kinds).length];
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
    if (this.#live.length > MAX_LIVE) await this.#deleteOldest();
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

/** A namespace with the Services `web` and `next`. Each pod answers with its name, `NAMESPACE/SERVICE-INDEX`. */
import { startBackend } from "../../../libraries/harness/index.ts";
import { service } from "../objects.ts";

type Backends = Record<string, readonly { readonly port: number }[]>;

/** Each pod has an EndpointSlice of its own. */
export const podOf = ({ kind, metadata }): string | undefined =>
  kind === "EndpointSlice" ? `${metadata.namespace}/${metadata.name}` : undefined;

export const serviceOf = (pod: string): string => pod.replace(/-\d+$/, "");

export class Workloads {
  readonly namespace: string;
  /** Which of its pods each Service has. */
  readonly pods: Record<string, number[]>;
  readonly #backends: Backends;

  static async start(namespace: string, others: Backends = {}): Promise<Workloads> {
    const start = (id) => Promise.all([0, 1].map((index) => startBackend(`${namespace}/${id}-${index}`)));
    return new Workloads(namespace, { web: await start("web"), next: await start("next"), ...others });
  }

  constructor(namespace: string, backends: Backends) {
    this.namespace = namespace;
    this.#backends = backends;
    this.pods = Object.fromEntries(Object.keys(backends).map((id) => [id, [0]]));
  }

  objects(): object[] {
    return [
      { apiVersion: "v1", kind: "Namespace", metadata: { name: this.namespace } },
      ...Object.keys(this.pods).flatMap((id) => [service(this.namespace, id), ...this.#slices(id)]),
    ];
  }

  #slices(id: string): object[] {
    return this.pods[id]!.map((index) => ({
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name: `${id}-${index}`, namespace: this.namespace, labels: { "kubernetes.io/service-name": id } },
      addressType: "IPv4",
      ports: [{ name: "http", port: this.#backends[id]![index]!.port }],
      endpoints: [{ addresses: ["127.0.0.1"], targetRef: { name: `${id}-${index}` } }],
    }));
  }
}

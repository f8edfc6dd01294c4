/** Reads which Services and hosts the objects name, as `kubernetes-backends/reach.yaml` of the libraries does. */
import { getPath, isRecord } from "../../common/json.ts";
import type { KubeObject } from "../../engine/stores/index.ts";

/** The name is "*" for a pod. */
export interface ServiceName {
  readonly namespace: string;
  readonly name: string;
}

/** The Services that a chain of ExternalNames passes, with its start, and the host at which it leaves the cluster. */
export interface AliasChain {
  readonly services: readonly ServiceName[];
  readonly outsideHost: string | undefined;
}

/** The fields of routes, policies and Traefik's kinds that hold references to Services. */
const REFERENCE_FIELDS = new Set(["service", "services", "backendRef", "backendRefs", "mirroring"]);

export const idOf = ({ namespace, name }: ServiceName): string => `${namespace}/${name}`;
const normalize = (host: string): string => host.toLowerCase().replace(/\.$/, "");

/** The Services that a part of an object's spec names. */
export function listReferences(value: unknown, namespace: string, field = ""): ServiceName[] {
  if (Array.isArray(value)) return value.flatMap((item) => listReferences(item, namespace, field));
  if (!isRecord(value)) return [];
  const nested = Object.entries(value).flatMap(([key, item]) => listReferences(item, namespace, key));
  const { name, kind = "Service", namespace: other } = value;
  if (!REFERENCE_FIELDS.has(field) || typeof name !== "string" || kind !== "Service") return nested;
  return [{ namespace: typeof other === "string" && other !== "" ? other : namespace, name }, ...nested];
}

/** The host of an auth or mirror URL. It is empty for the request's own host. */
export function hostOfUrl(url: string): string {
  const standard = url.trim().replace(/^(?:svc|service):\/\/([-\w]+)\/([-\w]+):/, "http://$2.$1.svc:");
  return normalize(/^\w+:\/\/([-.\w]+)/.exec(standard)?.[1] ?? "");
}

export class ServiceIndex {
  readonly #services: ReadonlyMap<string, KubeObject>;

  constructor(objects: readonly KubeObject[]) {
    const services = objects.filter(({ kind }) => kind === "Service");
    this.#services = new Map(services.map((each) => [`${each.metadata.namespace}/${each.metadata.name}`, each]));
  }

  /** The Service or pod that a DNS name stands for. */
  findByHost(host: string): ServiceName | undefined {
    const [, name, namespace] = /^(?:.*\.)?([^.]+)\.([^.]+)\.svc(?:\.|$)/.exec(host) ?? [];
    if (name !== undefined && namespace !== undefined) {
      const isUsualDomain = /\.svc(\.cluster(set)?\.local)?$/.test(host);
      return isUsualDomain || this.#services.has(idOf({ namespace, name })) ? { namespace, name } : undefined;
    }
    const podNamespace = /^[\da-f]*-[-\da-f]+\.([^.]+)\.pod\./.exec(host)?.[1];
    return podNamespace === undefined ? undefined : { namespace: podNamespace, name: "*" };
  }

  /** A URL may also have the short forms NAME and NAME.NAMESPACE. */
  findByUrl(url: string, ownNamespace: string): ServiceName | undefined {
    const host = hostOfUrl(url);
    const [name = "", namespace = ownNamespace, ...rest] = host.split(".");
    const isShortForm = rest.length === 0 && this.#services.has(idOf({ namespace, name }));
    return isShortForm ? { namespace, name } : this.findByHost(host);
  }

  follow(start: ServiceName): AliasChain {
    const services = [start];
    for (;;) {
      const spec = this.#services.get(idOf(services.at(-1)!))?.spec;
      if (getPath(spec, "type") !== "ExternalName") return { services, outsideHost: undefined };
      const host = normalize(String(getPath(spec, "externalName")));
      const next = this.findByHost(host);
      if (next === undefined) return { services, outsideHost: host };
      if (services.some((each) => idOf(each) === idOf(next))) return { services, outsideHost: undefined };
      services.push(next);
    }
  }
}

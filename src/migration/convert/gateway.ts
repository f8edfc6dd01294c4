/** Builds the Gateway: a listener for HTTP, one for each host with a certificate, and one for the default certificate. */
import type { JsonMap } from "../../config/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import { chunks } from "./chunks.ts";
import type { HostCertificate, Reference } from "./types.ts";

const GROUP = "gateway.networking.k8s.io";
export const GATEWAY_API = `${GROUP}/v1`;
const MAX_LISTENERS = 64;
const MAX_PARENT_REFS = 32;
const MAX_GRANT_TARGETS = 16;
const NAME_LABEL = "kubernetes.io/metadata.name";

export interface GatewayOptions {
  readonly gateway: Reference;
  readonly className: string;
  readonly ports: { readonly http: number; readonly https: number };
  /** Those of the converted hosts. */
  readonly certificates: readonly HostCertificate[];
  /** The hosts with a rule for `/`, whose requests never fall to a wildcard or to rules without a host. */
  readonly completeHosts: ReadonlySet<string>;
  /** For all other hosts. Without it, they are served only over HTTP. */
  readonly defaultCertificate: Reference | undefined;
}

/** A Gateway or ListenerSet, with the hosts of its HTTPS listeners. */
interface Parent extends Reference {
  readonly kind: "Gateway" | "ListenerSet";
  readonly certificates: readonly HostCertificate[];
}

/** Whether a name or wildcard includes a host, which may itself be a wildcard. "" is every host. */
export const covers = (name: string, host: string): boolean =>
  name === "" || name === host || (name.startsWith("*.") && host.endsWith(name.slice(1)));

export const intersects = (a: string, b: string): boolean => covers(a, b) || covers(b, a);

/** A host's name is a valid listener name, and cannot collide with another. */
const httpsListenerName = (host: string): string =>
  host === "" ? "https" : `https.${host.replace(/^\*\./, "wildcard--")}`.slice(0, 253);

/** Which namespaces may attach to an object in `own`. */
function allowedFrom(own: string, namespaces: Iterable<string>): JsonMap | undefined {
  const values = [...new Set(namespaces)].sort();
  if (values.every((each) => each === own)) return undefined;
  return {
    namespaces: { from: "Selector", selector: { matchExpressions: [{ key: NAME_LABEL, operator: "In", values }] } },
  };
}

export class GatewayBuilder {
  readonly #options: GatewayOptions;
  readonly #parents: Parent[];
  readonly #attached: { readonly namespace: string; readonly hosts: readonly string[] }[] = [];

  constructor(options: GatewayOptions) {
    this.#options = options;
    const { gateway, certificates } = options;
    const fit = certificates.length <= MAX_LISTENERS - 2;
    this.#parents = [{ kind: "Gateway", ...gateway, certificates: fit ? certificates : [] }];
    // Beyond the Gateway's limit, the listeners go into ListenerSets beside their Secrets.
    for (const [namespace, own] of Map.groupBy(fit ? [] : certificates, ({ secrets }) => secrets[0]!.namespace))
      for (const [index, some] of chunks(own, MAX_LISTENERS).entries())
        this.#parents.push({
          kind: "ListenerSet",
          namespace,
          name: `${gateway.name}-${index + 1}`,
          certificates: some,
        });
  }

  servesHTTPS(host: string): boolean {
    const { defaultCertificate, certificates } = this.#options;
    return defaultCertificate !== undefined || certificates.some((each) => covers(each.host, host));
  }

  /** Returns the `parentRefs` of a route, and allows its namespace on the listeners that it needs. */
  attach(namespace: string, hosts: readonly string[], scheme: "http" | "https" | "any"): JsonMap[] {
    const { ports, certificates, defaultCertificate } = this.#options;
    this.#attached.push({ namespace, hosts });
    const hasListener = (parent: Parent): boolean =>
      parent.certificates.some((each) => hosts.some((host) => intersects(each.host, host)));
    const usesDefault = defaultCertificate !== undefined && hosts.some((host) => !this.#hasCertificate(host));
    const parents = this.#parents.filter((parent) =>
      parent.kind === "Gateway"
        ? scheme !== "https" || usesDefault || hasListener(parent)
        : scheme !== "http" && hasListener(parent),
    );
    const reference = (parent: Parent): JsonMap => ({
      ...(parent.kind !== "Gateway" && { kind: parent.kind }),
      name: parent.name,
      ...(parent.namespace !== namespace && { namespace: parent.namespace }),
    });
    const avoidsListener = certificates.some(
      (each) => hosts.some((host) => intersects(each.host, host)) && !this.#needsListener(hosts, each.host),
    );
    if (avoidsListener && scheme !== "http") {
      const sections = parents.flatMap((parent) =>
        [
          ...(parent.kind === "Gateway" && scheme === "any" ? ["http"] : []),
          ...(parent.kind === "Gateway" && usesDefault ? [httpsListenerName("")] : []),
          ...parent.certificates
            .filter(({ host }) => this.#needsListener(hosts, host))
            .map(({ host }) => httpsListenerName(host)),
        ].map((sectionName) => ({ ...reference(parent), sectionName })),
      );
      if (sections.length > 0 && sections.length <= MAX_PARENT_REFS) return sections;
    }
    return parents.map((parent) => ({
      ...reference(parent),
      ...(scheme === "http" && { sectionName: "http" }),
      ...(scheme === "https" && parent.kind === "Gateway" && { port: ports.https }),
    }));
  }

  /** On the listener of a narrower host, a route takes that hostname, and its paths would beat that host's `/`. */
  #needsListener(hosts: readonly string[], listener: string): boolean {
    const isComplete = this.#options.completeHosts.has(listener);
    return hosts.some((host) => covers(listener, host) || (covers(host, listener) && !isComplete));
  }

  #hasCertificate(host: string): boolean {
    return this.#options.certificates.some((each) => covers(each.host, host));
  }

  /** Call it after all routes have attached. */
  build(): KubeObject[] {
    const { gateway, className, ports, defaultCertificate } = this.#options;
    const [own, ...sets] = this.#parents as [Parent, ...Parent[]];
    const fallback = defaultCertificate === undefined ? [] : [{ host: "", secrets: [defaultCertificate], names: [] }];
    const certificates = [...own.certificates, ...fallback];
    const allowedListeners =
      sets.length > 0 &&
      (allowedFrom(
        own.namespace,
        sets.map(({ namespace }) => namespace),
      ) ?? { namespaces: { from: "Same" } });
    const http = { name: "http", protocol: "HTTP", port: ports.http, ...this.#allowedRoutes(own, "") };
    const object = ({ kind, name, namespace }: Parent, spec: object): KubeObject => ({
      apiVersion: GATEWAY_API,
      kind,
      metadata: { name, namespace },
      spec,
    });
    return [
      object(own, {
        gatewayClassName: className,
        ...(allowedListeners && { allowedListeners }),
        listeners: [http, ...certificates.map((each) => this.#httpsListener(own, each))],
      }),
      ...sets.map((set) =>
        object(set, {
          parentRef: { ...gateway },
          listeners: set.certificates.map((each) => this.#httpsListener(set, each)),
        }),
      ),
      ...this.#grants(certificates.flatMap(({ secrets }) => secrets)),
    ];
  }

  #allowedRoutes(parent: Parent, hostname: string): JsonMap {
    const users = this.#attached.filter(({ hosts }) => this.#needsListener(hosts, hostname));
    const allowedRoutes = allowedFrom(
      parent.namespace,
      users.map(({ namespace }) => namespace),
    );
    return allowedRoutes === undefined ? {} : { allowedRoutes };
  }

  #httpsListener(parent: Parent, { host, secrets }: HostCertificate): JsonMap {
    const certificateRefs = secrets.map(({ name, namespace }) => ({
      name,
      ...(namespace !== parent.namespace && { namespace }),
    }));
    return {
      name: httpsListenerName(host),
      protocol: "HTTPS",
      port: this.#options.ports.https,
      ...(host !== "" && { hostname: host }),
      tls: { certificateRefs },
      ...this.#allowedRoutes(parent, host),
    };
  }

  /** Lets the Gateway read exactly these Secrets of other namespaces. */
  #grants(secrets: readonly Reference[]): KubeObject[] {
    const { gateway } = this.#options;
    const foreign = secrets.filter(({ namespace }) => namespace !== gateway.namespace);
    return [...Map.groupBy(foreign, ({ namespace }) => namespace)].flatMap(([namespace, own]) => {
      const names = [...new Set(own.map(({ name }) => name))];
      return chunks(names, MAX_GRANT_TARGETS).map((some, index) => ({
        apiVersion: `${GROUP}/v1beta1`,
        kind: "ReferenceGrant",
        metadata: { name: `${gateway.name}-certificates${index === 0 ? "" : `-${index + 1}`}`, namespace },
        spec: {
          from: [{ group: GROUP, kind: "Gateway", namespace: gateway.namespace }],
          to: some.map((name) => ({ group: "", kind: "Secret", name })),
        },
      }));
    });
  }
}

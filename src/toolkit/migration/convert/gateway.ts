/**
 * Builds the listeners: one for HTTP, one for each host with a certificate, and one for the default certificate.
 * Those that exist are used as they are, and none is ever removed, so that runs add up.
 *
 * For example, an Ingress with a certificate for shop.example.com gives the listeners `http` and
 * `https.shop.example.com`. A listener's parent is the Gateway, or a ListenerSet in the certificate's namespace if the
 * target uses those or is full.
 */
import { coversHost } from "../../../diagnosis/route-table/index.ts";
import { isDeepStrictEqual } from "node:util";
import type { JsonMap } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { chunks } from "./chunks.ts";
import { type Existing, GATEWAY_API, gatewaySpecOf, GROUP, type ListenerSpec } from "./existing.ts";
import { allowNamespaces, EVERY_NAMESPACE, selectsByLabel } from "./namespaces.ts";
import { referenceId } from "./objects.ts";
import type { Target } from "./target.ts";
import type { HostCertificate, Reference } from "./types.ts";

export { GATEWAY_API };
const MAX_LISTENERS = 64;
export const MAX_PARENT_REFS = 32;
const MAX_GRANT_TARGETS = 16;

export interface GatewayOptions {
  readonly target: Target;
  readonly existing: Existing;
  readonly ports: { readonly http: number; readonly https: number };
  /** Those of the converted hosts. */
  readonly certificates: readonly HostCertificate[];
  /** The hosts whose TLS connections go to their pods undecrypted. */
  readonly passthroughHosts: readonly { readonly namespace: string; readonly host: string }[];
  /** The hosts with a rule for `/`, whose requests never fall to a wildcard or to rules without a host. */
  readonly completeHosts: ReadonlySet<string>;
  /** For all other hosts. Without it, they are served only over HTTP. */
  readonly defaultCertificate: Reference | undefined;
  /** To add to the Gateway. */
  readonly annotations: Readonly<Record<string, string>>;
}

interface Parent extends Reference {
  readonly kind: string;
  readonly existing?: KubeObject | undefined;
  readonly listeners: Listener[];
}

interface Listener {
  readonly spec: ListenerSpec;
  readonly parent: Parent;
  /** "" is every host. */
  readonly host: string;
  readonly isNew: boolean;
  /** The namespaces of the new routes on it. */
  readonly users: Set<string>;
}

/** Whether a Gateway's name or wildcard includes a host, which may itself be a wildcard. "" is every host. */
export const covers = (name: string, host: string): boolean => coversHost(name, host, "any depth");

export const intersects = (a: string, b: string): boolean => covers(a, b) || covers(b, a);

/** A host's name is a valid name of a listener or an object, and cannot collide with another. */
const nameFor = (prefix: string, host: string): string =>
  host === "" ? prefix : `${prefix}.${host.replace(/^\*\./, "wildcard--")}`.slice(0, 253).replace(/[-.]+$/, "");

/** The listener that gets a host's requests. */
function narrowest(listeners: readonly Listener[], host: string): Listener | undefined {
  let best: Listener | undefined;
  for (const each of listeners) {
    const isNarrower = best === undefined || !covers(each.host, best.host);
    if (isNarrower && covers(each.host, host)) best = each;
  }
  return best;
}

export class GatewayBuilder {
  readonly #options: GatewayOptions;
  readonly #gateway: Parent;
  readonly #parents: Parent[] = [];
  readonly #names: Set<string>;

  constructor(options: GatewayOptions) {
    this.#options = options;
    const { target, existing, ports } = options;
    this.#names = new Set(existing.keys);
    this.#gateway = this.#addParent("Gateway", target, existing.gateway);
    for (const set of existing.parents.filter(({ kind }) => kind === "ListenerSet")) {
      this.#addParent("ListenerSet", set.metadata as Reference, set);
    }

    // With ListenerSets, each run has the same Gateway. Like an IngressClass, it is then open to all namespaces.
    const open = target.usesSets && { allowedRoutes: EVERY_NAMESPACE };
    if (!this.#listenersOn("HTTP").some(({ host }) => host === "")) {
      this.#addListener(this.#gateway, { name: "http", protocol: "HTTP", port: ports.http, ...open });
    }
    this.#addHTTPSListeners(open);
    this.#addPassthroughListeners();
  }

  /** `open` is added to the listener of the default certificate. */
  #addHTTPSListeners(open: Pick<ListenerSpec, "allowedRoutes"> | false): void {
    const { target, ports, certificates, defaultCertificate } = this.#options;
    const fallback = defaultCertificate === undefined ? [] : [{ host: "", secrets: [defaultCertificate], names: [] }];
    const taken = new Set(this.#listenersOn("HTTPS").map(({ host }) => host));
    const missing: HostCertificate[] = [...certificates, ...fallback].filter(({ host }) => !taken.has(host));
    const fitsGateway = !target.usesSets && this.#gateway.listeners.length + missing.length <= MAX_LISTENERS;
    const sets = new Map<string, Parent>();
    for (const { host, secrets, owner } of missing) {
      const { namespace } = secrets[0]!;
      const name = owner ?? (host === "" ? `${target.name}-default` : nameFor(target.name, host));
      let parent = fitsGateway ? this.#gateway : sets.get(`${namespace}/${name}`);
      if (parent === undefined || parent.listeners.length === MAX_LISTENERS) {
        parent = this.#addParent("ListenerSet", { namespace, name: this.#freeName("ListenerSet", namespace, name) });
        sets.set(`${namespace}/${name}`, parent);
      }
      const certificateRefs = secrets.map((each) => relativeTo(parent.namespace, each));
      this.#addListener(parent, {
        name: nameFor("https", host),
        protocol: "HTTPS",
        port: ports.https,
        ...(host !== "" && { hostname: host }),
        tls: { certificateRefs },
        ...(host === "" && open),
      });
    }
  }

  #addPassthroughListeners(): void {
    const { target, ports, passthroughHosts } = this.#options;
    for (const { namespace, host } of passthroughHosts) {
      if (this.#listenersOn("TLS").some((each) => each.host === host)) continue;
      const name = this.#freeName("ListenerSet", namespace, nameFor(target.name, host));
      const hasRoom = !target.usesSets && this.#gateway.listeners.length < MAX_LISTENERS;
      const parent = hasRoom ? this.#gateway : this.#addParent("ListenerSet", { namespace, name });
      const tls = { mode: "Passthrough" };
      this.#addListener(parent, {
        name: nameFor("tls", host),
        protocol: "TLS",
        port: ports.https,
        hostname: host,
        tls,
      });
    }
  }

  #addParent(kind: string, { namespace, name }: Reference, existing?: KubeObject): Parent {
    const parent: Parent = { kind, namespace, name, existing, listeners: [] };
    for (const spec of (existing && gatewaySpecOf(existing).listeners) ?? []) this.#addListener(parent, spec, false);
    this.#parents.push(parent);
    return parent;
  }

  #addListener(parent: Parent, spec: ListenerSpec, isNew = true): void {
    let { name } = spec;
    for (let number = 2; parent.listeners.some((each) => each.spec.name === name); number++) {
      name = `${spec.name}-${number}`;
    }
    parent.listeners.push({ spec: { ...spec, name }, parent, host: spec.hostname ?? "", isNew, users: new Set() });
  }

  #freeName(kind: string, namespace: string, wanted: string): string {
    let name = wanted;
    for (let number = 2; this.#names.has(`${kind} ${namespace}/${name}`); number++) {
      name = `${wanted.slice(0, 240).replace(/[-.]+$/, "")}-${number}`;
    }
    this.#names.add(`${kind} ${namespace}/${name}`);
    return name;
  }

  /** The listeners on the release's port for this protocol. */
  #listenersOn(protocol: string): Listener[] {
    const { http, https } = this.#options.ports;
    return this.#parents
      .flatMap(({ listeners }) => listeners)
      .filter(({ spec }) => spec.protocol === protocol && spec.port === (protocol === "HTTP" ? http : https));
  }

  schemeFor(host: string): "http" | "https" {
    return narrowest([...this.#listenersOn("HTTPS"), ...this.#listenersOn("TLS")], host) ? "https" : "http";
  }

  /** Whether one new listener gets the requests of both hosts. */
  sharesNewListener(protocol: string, host: string, other: string): boolean {
    const all = this.#listenersOn(protocol);
    const listener = narrowest(all, host);
    return listener?.isNew === true && listener === narrowest(all, other);
  }

  /** Returns the `parentRefs` of a route, and allows its namespace on the listeners that it needs. */
  attach(namespace: string, hosts: readonly string[], scheme: "http" | "https" | "any" | "tls"): JsonMap[] {
    const protocols = scheme === "any" ? ["HTTP", "HTTPS"] : [scheme.toUpperCase()];
    const needed = protocols.flatMap((protocol) => this.#listenersFor(hosts, protocol));
    for (const { users } of needed) users.add(namespace);
    const byParent = [...Map.groupBy(needed, ({ parent }) => parent)];
    // A reference names a whole parent if that gives exactly the needed listeners, and else each of them or their port.
    const references = (mayNameSections: boolean): JsonMap[] =>
      byParent.flatMap(([parent, own]): JsonMap[] => {
        const reference = { ...(parent.kind !== "Gateway" && { kind: parent.kind }), ...relativeTo(namespace, parent) };
        const matching = parent.listeners.filter((each) => hosts.some((host) => intersects(each.host, host)));
        const isExact = matching.length === own.length && (parent.kind !== "Gateway" || own.length > 1);
        if (isExact) return [reference];
        if (mayNameSections) return own.map(({ spec }) => ({ ...reference, sectionName: spec.name }));
        return [{ ...reference, ...(scheme !== "any" && { port: own[0]!.spec.port }) }];
      });
    return references(references(true).length <= MAX_PARENT_REFS);
  }

  /** On the listener of a narrower host, a route takes that hostname, and its paths would beat that host's `/`. */
  #listenersFor(hosts: readonly string[], protocol: string): Listener[] {
    const all = this.#listenersOn(protocol);
    const own = new Set(hosts.map((host) => narrowest(all, host)));
    // Without a rule for `/`, a narrower host passes its other paths on to these hosts.
    const fallsBack = ({ host, isNew }: Listener): boolean =>
      isNew && !this.#options.completeHosts.has(host) && hosts.some((name) => covers(name, host));
    return all.filter((each) => own.has(each) || fallsBack(each));
  }

  /** The existing Gateways and ListenerSets that select the namespaces of new objects by their labels. */
  get labelSelectors(): string[] {
    const hasNewParent = this.#parents.some((each) => !each.existing);
    const selectsSets = ({ existing }: Parent): boolean =>
      hasNewParent && selectsByLabel(existing && gatewaySpecOf(existing).allowedListeners);
    const selectsRoutes = ({ spec, users }: Listener): boolean => users.size > 0 && selectsByLabel(spec.allowedRoutes);
    const parents = this.#parents.filter((parent) => selectsSets(parent) || parent.listeners.some(selectsRoutes));
    return parents.map((parent) => `${parent.kind} ${referenceId(parent)}`);
  }

  /** The new objects, and the existing ones that must change. Call it after all routes have attached. */
  build(): KubeObject[] {
    return [...this.#parents.flatMap((parent) => this.#toObject(parent) ?? []), ...this.#grants()];
  }

  #toObject(parent: Parent): KubeObject | undefined {
    const { kind, name, namespace, existing } = parent;
    const { target } = this.#options;
    const listeners = parent.listeners.map(({ spec, users }) => {
      const allowedRoutes = allowNamespaces(spec.allowedRoutes, "Same", namespace, users);
      return { ...spec, ...(allowedRoutes && { allowedRoutes }) };
    });
    const isGateway = parent === this.#gateway;
    const spec = {
      ...(isGateway ? { gatewayClassName: target.className } : { parentRef: relativeTo("", target) }),
      ...(existing?.spec as object | undefined),
      ...(isGateway && this.#allowedListeners()),
      listeners,
    };
    const added = isGateway ? this.#options.annotations : {};
    const isUnchanged = isDeepStrictEqual(spec, existing?.spec) && Object.keys(added).length === 0;
    if (isUnchanged) return undefined;
    const { labels, annotations: old } = existing?.metadata ?? {};
    const kept = Object.entries({ ...old, ...added }).filter(([key]) => !key.startsWith("kubectl.kubernetes.io/"));
    const annotations = kept.length > 0 && Object.fromEntries(kept);
    const metadata = { name, namespace, ...(labels && { labels }), ...(annotations && { annotations }) };
    return { apiVersion: GATEWAY_API, kind, metadata, spec };
  }

  #allowedListeners(): JsonMap {
    const { existing, namespace } = this.#gateway;
    if (existing === undefined && this.#options.target.usesSets) return { allowedListeners: EVERY_NAMESPACE };
    const users = this.#parents.filter((each) => each.kind !== "Gateway" && !each.existing);
    const before = existing && gatewaySpecOf(existing).allowedListeners;
    const namespaces = users.map((each) => each.namespace);
    const allowedListeners = allowNamespaces(before, "None", namespace, namespaces);
    return allowedListeners === undefined ? {} : { allowedListeners };
  }

  /** Lets the new listeners read exactly their Secrets of other namespaces. */
  #grants(): KubeObject[] {
    const added = this.#listenersOn("HTTPS").filter(({ isNew }) => isNew);
    const uses = added.flatMap(({ spec, parent }) => spec.tls!.certificateRefs!.map((secret) => ({ secret, parent })));
    const foreign = uses.filter(({ secret }) => secret.namespace !== undefined);
    const groups = Map.groupBy(foreign, ({ secret, parent }) =>
      [secret.namespace, parent.kind, parent.namespace].join(),
    );
    return [...groups.values()].flatMap((same) => {
      const namespace = same[0]!.secret.namespace!;
      const { parent } = same[0]!;
      const wanted = `${this.#options.target.name}-certificates`;
      const names = new Set(same.map(({ secret }) => secret.name));
      return chunks([...names], MAX_GRANT_TARGETS).map((some) => ({
        apiVersion: `${GROUP}/v1beta1`,
        kind: "ReferenceGrant",
        metadata: { name: this.#freeName("ReferenceGrant", namespace, wanted), namespace },
        spec: {
          from: [{ group: GROUP, kind: parent.kind, namespace: parent.namespace }],
          to: some.map((name) => ({ group: "", kind: "Secret", name })),
        },
      }));
    });
  }
}

/** A reference from an object in the namespace `own`. */
function relativeTo(own: string, { namespace, name }: Reference): { name: string; namespace?: string } {
  return { name, ...(namespace !== own && { namespace }) };
}

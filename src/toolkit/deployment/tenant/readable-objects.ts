/** Reads the watched objects of one namespace, and those that they refer to, as far as the user's permissions go. */
import { watchSpecs } from "../../../engine/config/index.ts";
import { validateLabel } from "../../../engine/schema/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { ignoreNotFound } from "../../../adapters/kube/index.ts";
import { type Cluster, ifAllowed, listIfAllowed, type ServedConfig } from "../../input/cluster.ts";
import { listAuthServices } from "../../input/model/auth-services.ts";
import { keyOf, listBackends, listCertificates, listParents } from "../../input/model/references.ts";
import { listClientListSources } from "./client-lists.ts";

type Name = Pick<KubeObject["metadata"], "namespace" | "name">;

interface WatchedKind {
  readonly kind: string;
  readonly namespaced: boolean;
  readonly target: { readonly apiVersion: string; readonly resource: string };
}

/** A kind that the user may not list. A cluster-scoped one has no namespace. */
export interface HiddenKind {
  readonly kind: string;
  readonly namespace: string | undefined;
}

export interface ReadableObjects {
  readonly objects: readonly KubeObject[];
  readonly hidden: readonly HiddenKind[];
  /** True if the object was read, or is known not to exist. */
  isKnown(kind: string, name: Name): boolean;
}

export const isRouteKind = (kind: string): boolean => /^(Ingress|\w+Route(TCP)?)$/.test(kind);

/** Children before their parents. */
const PARENT_KINDS = ["ListenerSet", "Gateway"];

function listWatchedKinds({ assembled, served }: ServedConfig): WatchedKind[] {
  const targets = watchSpecs(assembled.spec).map(({ target }) => target);
  const names = new Map(targets.map((target) => [`${target.apiVersion} ${target.resource}`, target]));
  return [...names].flatMap(([name, target]) => {
    const resource = served.get(name);
    return resource === undefined ? [] : { kind: resource.kind, namespaced: resource.namespaced, target };
  });
}

class Reader implements ReadableObjects {
  readonly objects: KubeObject[] = [];
  readonly hidden: HiddenKind[] = [];
  /** The keys of the objects that were read or found missing. The name `*` stands for a complete list. */
  readonly #known = new Set<string>();
  readonly #cluster: Cluster;
  readonly #signal: AbortSignal;

  constructor(cluster: Cluster, signal: AbortSignal) {
    this.#cluster = cluster;
    this.#signal = signal;
  }

  isKnown(kind: string, name: Name): boolean {
    return this.#known.has(keyOf(kind, name)) || this.#known.has(keyOf(kind, { ...name, name: "*" }));
  }

  async list(kinds: readonly WatchedKind[], namespace?: string): Promise<void> {
    const scope = namespace === undefined ? {} : { namespace };
    const lists = await Promise.all(
      kinds.map(({ target }) => listIfAllowed(this.#cluster.kube, { ...target, ...scope }, this.#signal)),
    );
    for (const [index, { kind }] of kinds.entries()) {
      const objects = lists[index];
      if (objects === undefined) this.hidden.push({ kind, namespace });
      else this.#known.add(keyOf(kind, { ...scope, name: "*" }));
      for (const object of objects ?? []) this.objects.push(object);
    }
  }

  async get({ kind, target }: WatchedKind, names: readonly Name[]): Promise<void> {
    for (const [key, name] of new Map(names.map((each) => [keyOf(kind, each), each]))) {
      if (this.isKnown(kind, name)) continue;
      const scoped = name.namespace === undefined ? target : { ...target, namespace: name.namespace };
      const request = ignoreNotFound(this.#cluster.kube.get(scoped, name.name, this.#signal));
      const found = await ifAllowed(request.then((object) => (object === undefined ? [] : [object])));
      if (found !== undefined) this.#known.add(key);
      this.objects.push(...(found ?? []));
    }
  }
}

/** It reads no route of another namespace, even if the user may. */
export async function readObjects(
  cluster: Cluster,
  config: ServedConfig,
  signal: AbortSignal,
): Promise<ReadableObjects> {
  const kinds = listWatchedKinds(config);
  const namespaced = kinds.filter((each) => each.namespaced);
  const named = (name: string): WatchedKind[] => kinds.filter(({ kind }) => kind === name);
  const reader = new Reader(cluster, signal);
  await reader.list(namespaced, cluster.namespace);
  await reader.list(kinds.filter((each) => !each.namespaced && each.kind !== "Namespace"));

  for (const watched of PARENT_KINDS.flatMap(named)) {
    const parents = reader.objects.flatMap(listParents).filter(({ kind }) => kind === watched.kind);
    await reader.get(watched, parents);
  }
  const references = [
    ...reader.objects.flatMap(listParents),
    ...reader.objects.flatMap(listBackends),
    ...listAuthServices(reader.objects, config.assembled.spec),
    ...listCertificates(reader.objects),
  ];
  const others = new Set(
    references.map(({ namespace }) => namespace).filter((name) => validateLabel(name) === undefined),
  );
  others.delete(cluster.namespace);
  const supporting = namespaced.filter(({ kind }) => !isRouteKind(kind) && !PARENT_KINDS.includes(kind));
  for (const namespace of others) await reader.list(supporting, namespace);

  const listMaps = listClientListSources(config.assembled.spec).flatMap(({ configMap }) => configMap ?? []);
  for (const watched of named("ConfigMap")) await reader.get(watched, listMaps);

  const namespaces = [cluster.namespace, ...others].map((name) => ({ name }));
  for (const watched of named("Namespace")) {
    await reader.get(watched, namespaces);
    if (!reader.isKnown("Namespace", namespaces[0]!)) reader.hidden.push({ kind: "Namespace", namespace: undefined });
  }
  return reader;
}

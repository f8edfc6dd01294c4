/** One side of a rehearsal: a configuration with the cluster's objects, and the edits that are to be applied to them. */
import { KubeError } from "../../../common/errors.ts";
import {
  type Assembled,
  type HAProxyTemplateConfigSpec,
  type LoadedObject,
  settingAt,
  toTemplateSources,
  type WatchSpec,
} from "../../../engine/config/index.ts";
import {
  createStoreSet,
  deepFreeze,
  type KubeObject,
  objectId,
  ObjectStore,
  OnDemandStore,
  type Reading,
  type StoreSet,
} from "../../../engine/stores/index.ts";
import { readResourceSchemas } from "../../../controller/index.ts";
import type { Cluster } from "../../input/cluster.ts";
import { ClusterObjects } from "../../input/cluster-objects.ts";
import type { Templates } from "../../input/loading.ts";
import { assumeClasses } from "../../input/model/classes.ts";
import { describeObject } from "../../input/model/references.ts";
import { allWatches, fillStores } from "../../input/resources.ts";
import { createConverter } from "../../input/served-versions.ts";
import { settingsOf } from "../../input/settings.ts";
import { applyManifest, identifyObject } from "./applied-objects.ts";
import { AssumedSecrets } from "../assumed-secrets.ts";

/** A configuration, and the objects that it watches as the cluster has them. */
export interface Watched {
  readonly templates: Templates;
  readonly lists: ReadonlyMap<WatchSpec, readonly KubeObject[]>;
  /** Those of all lists, each once. */
  readonly objects: readonly KubeObject[];
}

export interface Edits {
  readonly manifests: readonly KubeObject[];
  /** Whether a stored object is deleted, unless `manifests` has it. */
  readonly isPruned: (stored: KubeObject) => boolean;
}

export interface ClusterVersion {
  readonly templates: Templates;
  readonly stores: StoreSet;
  /** The objects in the stores. Of an on-demand store, only those that a render has read so far. */
  readonly listObjects: () => KubeObject[];
}

const NO_EDITS: Edits = { manifests: [], isPruned: () => false };

const indexObjects = (objects: Iterable<KubeObject>): Map<string, KubeObject> =>
  new Map(Array.from(objects, (object) => [identifyObject(object), object]));

/** The controller creates them once it runs this configuration. */
function listOwnGatewayClasses(objects: readonly KubeObject[], spec: HAProxyTemplateConfigSpec): KubeObject[] {
  if (settingAt(settingsOf(spec), "gatewayClass.enabled") === false) return [];
  return assumeClasses(objects, spec).filter(({ kind }) => kind === "GatewayClass");
}

/** An on-demand store holds stubs as in the controller, whose quarantine identifies an object's revision by them. */
function createStore(watch: WatchSpec, objects: readonly KubeObject[], used: Set<KubeObject>): ObjectStore {
  const byId = new Map(objects.map((object) => [objectId(object), object]));
  const read = (stub: KubeObject): Reading => {
    const object = byId.get(objectId(stub))!;
    used.add(object);
    return { state: "current", object: deepFreeze(store.admit(object)!) };
  };
  const { apiVersion } = watch.target;
  const store: ObjectStore = watch.onDemand
    ? new OnDemandStore(watch, apiVersion, { load: async (stubs) => stubs.map(read), now: () => 0 })
    : new ObjectStore(watch, apiVersion);
  for (const object of objects) if (store.upsert(object) && !watch.onDemand) used.add(object);
  return store;
}

export class ClusterVersions {
  readonly #cluster: Cluster;
  readonly #objects: ClusterObjects;
  readonly #now: Date;
  /** Set once the user turns out to lack the permission to list Secrets. */
  #assumedSecrets: AssumedSecrets | undefined;

  /** `cluster` selects the release's namespace. */
  constructor(cluster: Cluster, now: Date) {
    this.#cluster = cluster;
    this.#objects = new ClusterObjects(cluster, { listsHelmReleases: false });
    this.#now = now;
  }

  /** Undefined if the user may read Secrets. */
  get assumedSecrets(): readonly KubeObject[] | undefined {
    return this.#assumedSecrets?.all;
  }

  async #list(watch: WatchSpec): Promise<readonly KubeObject[]> {
    try {
      return await this.#objects.list(watch);
    } catch (error) {
      if (!(error instanceof KubeError && error.status === 403 && watch.target.resource === "secrets")) throw error;
      this.#assumedSecrets ??= new AssumedSecrets(this.#now);
      return [];
    }
  }

  /** `members` locate the templates in files. */
  async read(merged: Assembled, members: readonly LoadedObject[], signal: AbortSignal): Promise<Watched> {
    const assembled = await this.#objects.resolve(merged);
    const { spec, strippedSnippets } = assembled;
    const lists = new Map<WatchSpec, readonly KubeObject[]>();
    for (const watch of allWatches(spec)) lists.set(watch, await this.#list(watch));
    const { schemas } = await readResourceSchemas(this.#cluster.kube, spec, signal);
    return {
      templates: { spec, strippedSnippets, schemas, sources: toTemplateSources(assembled, members) },
      lists,
      objects: [...indexObjects([...lists.values()].flat()).values()],
    };
  }

  async apply({ templates, lists, objects }: Watched, { manifests, isPruned } = NO_EDITS): Promise<ClusterVersion> {
    const { spec } = templates;
    const stored = indexObjects(objects);
    const convert = createConverter(spec);
    const edited = indexObjects(manifests.map((each) => convert(each) ?? each));
    const isKept = (object: KubeObject): boolean => !edited.has(identifyObject(object)) && !isPruned(object);
    const present = [...objects.filter(isKept), ...edited.values()];
    const names = new Set(present.map(describeObject));
    const assumed = [
      ...listOwnGatewayClasses(present, spec),
      ...((await this.#assumedSecrets?.list(present, spec)) ?? []),
    ];
    const added = [...edited.values(), ...assumed.filter((each) => !names.has(describeObject(each)))];

    const applied = added.map((each) => applyManifest(each, stored.get(identifyObject(each)), this.#now));
    const { namespace } = this.#cluster;
    const selected = fillStores({ watches: [...lists.keys()], objects: applied, namespace }).stores.snapshot();
    const stores = createStoreSet();
    const used = new Set<KubeObject>();
    for (const [watch, list] of lists) {
      const own = [...list.filter(isKept), ...selected.alias(watch.alias)!.list()];
      stores.attach(watch.alias, createStore(watch, own, used));
    }
    return { templates, stores, listObjects: () => [...indexObjects(used).values()] };
  }
}

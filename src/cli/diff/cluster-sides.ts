/**
 * Builds the two sides (before and after) that `haptic diff --cluster` compares: configurations rendered with the
 * cluster's resources.
 */
import {
  type Assembled,
  checkStructure,
  type HAProxyTemplateLibrary,
  type LoadedObject,
  objectName,
  toTemplateSources,
} from "../../engine/config/index.ts";
import { readResourceSchemas } from "../../controller/index.ts";
import { KubeError } from "../../common/errors.ts";
import { PLAN_ANNOTATION } from "../../adapters/publish/index.ts";
import { createStoreSet, ObjectStore } from "../../engine/stores/index.ts";
import { type Cluster, getConfig, getPublished, mergeLibraries } from "../../toolkit/input/cluster.ts";
import { ClusterObjects } from "../../toolkit/input/cluster-objects.ts";
import { allWatches } from "../../toolkit/input/resources.ts";
import { assertValid } from "../../toolkit/input/problems.ts";
import { RenderedSide, type Side, type SideContent } from "./rendering.ts";

export class ClusterSides {
  readonly #cluster: Cluster;
  readonly #objects: ClusterObjects;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#objects = new ClusterObjects(cluster);
  }

  /** The configuration as it is stored in the cluster. */
  async live(name: string, libraries: readonly HAProxyTemplateLibrary[]): Promise<Side> {
    const config = await getConfig(this.#cluster, name);
    const merged = mergeLibraries(config, libraries);
    assertValid(checkStructure(config, merged));
    const side = await this.edited(objectName(config), merged);
    if (config.status?.validationStatus === "Invalid") {
      side.notes.add(`${side.name} was rejected: the cluster still serves the previous configuration`);
    }
    try {
      const planId = (await getPublished(this.#cluster, name))?.metadata.annotations?.[PLAN_ANNOTATION];
      if (planId !== undefined) side.published = planId;
    } catch (error) {
      if (!(error instanceof KubeError && (error.status === 403 || error.status === 404))) throw error;
    }
    return side;
  }

  async edited(name: string, merged: Assembled, files: readonly LoadedObject[] = []): Promise<Side> {
    return new RenderedSide(name, await this.read(merged, files));
  }

  /** Lists the resources that a configuration watches, and loads them into stores. */
  async read(merged: Assembled, files: readonly LoadedObject[] = []): Promise<SideContent> {
    const assembled = await this.#objects.resolve(merged);
    const { spec } = assembled;
    const stores = createStoreSet();
    const watches = allWatches(spec);
    for (const watch of watches) {
      const store = new ObjectStore(watch, watch.target.apiVersion);
      stores.attach(watch.alias, store);
      for (const object of await this.#objects.list(watch)) store.upsert(object);
    }
    const { schemas } = await readResourceSchemas(this.#cluster.kube, spec, new AbortController().signal);
    return {
      loaded: { spec, strippedSnippets: assembled.strippedSnippets, sources: toTemplateSources(assembled, files) },
      watches,
      stores,
      schemas,
    };
  }
}

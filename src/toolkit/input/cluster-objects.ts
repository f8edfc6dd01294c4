/** Lists the objects that configurations watch. Each resource is listed once, so all get the same objects. */
import {
  type Assembled,
  PODS_ALIAS,
  qualifiedResource,
  type WatchSpec,
  watchSpecs,
} from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { HELM_RELEASE, withoutHelmReleases } from "../../adapters/kube/index.ts";
import { type Cluster, resolveInCluster } from "./cluster.ts";

export class ClusterObjects {
  readonly #cluster: Cluster;
  readonly #listsHelmReleases: boolean;
  /** The optional resources that the cluster does not serve. */
  readonly #absent = new Set<string>();
  readonly #lists = new Map<string, readonly KubeObject[]>();

  /** `cluster` selects the release's namespace. A watch that selects Helm's releases always gets them. */
  constructor(cluster: Cluster, { listsHelmReleases = true } = {}) {
    this.#cluster = cluster;
    this.#listsHelmReleases = listsHelmReleases;
  }

  /** Gives each watched resource an API version that the cluster serves. Call it before `list`. */
  async resolve(merged: Assembled): Promise<Assembled> {
    const { assembled, resolution } = await resolveInCluster(this.#cluster.kube, merged);
    for (const { alias, target } of watchSpecs(assembled.spec)) {
      if (resolution.empty.includes(alias)) this.#absent.add(qualifiedResource(target));
    }
    return assembled;
  }

  /** The watch's `fieldSelector` is left to the store, because the API server cannot filter by every field. */
  async list(watch: WatchSpec): Promise<readonly KubeObject[]> {
    const { alias, target, labelSelector, namespaces } = watch;
    const { kube, namespace } = this.#cluster;
    if (this.#absent.has(qualifiedResource(target))) return [];
    const scoped = alias === PODS_ALIAS ? { ...target, namespace } : target;
    const wantsReleases = this.#listsHelmReleases || watch.fieldSelector.endsWith(HELM_RELEASE);
    const fieldSelector = wantsReleases ? undefined : withoutHelmReleases(target);
    const options = { namespaces, ...(labelSelector && { labelSelector }), ...(fieldSelector && { fieldSelector }) };
    const key = JSON.stringify([scoped, options]);
    if (!this.#lists.has(key)) this.#lists.set(key, (await kube.list(scoped, options)).items);
    return this.#lists.get(key)!;
  }
}

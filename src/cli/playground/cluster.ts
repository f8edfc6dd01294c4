/**
 * The playground's one model of the cluster, for problems, requests and reloads.
 *
 * It depends only on the files, as in `haptic test`, and not on the version that is marked as deployed. A stand-in is
 * the same in every version that needs it, so that it never shows up as a change.
 */
import { hash } from "node:crypto";
import { LRUCache } from "lru-cache";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { type ClusterModel, modelCluster } from "../../toolkit/input/model/cluster-model.ts";
import { describeObject } from "../../toolkit/input/model/references.ts";

const DAY_MS = 24 * 60 * 60 * 1000;

const indexOf = (service: KubeObject): number => hash("sha256", describeObject(service), "buffer").readUIntBE(0, 3);

export class AssumedCluster {
  /** By the start of the day on which they are valid. */
  readonly #certificates = new LRUCache<number, Map<string, Promise<KubeObject>>>({
    max: 8,
    memoMethod: () => new Map(),
  });

  /** Throws InputError. */
  model(loaded: Loaded, now: number): Promise<ClusterModel> {
    const day = now - (now % DAY_MS);
    return modelCluster(loaded, { standIns: true, now: day, indexOf, certificates: this.#certificates.memo(day) });
  }
}

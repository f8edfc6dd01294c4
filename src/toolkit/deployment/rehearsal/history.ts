/** Reads what a controller remembers besides the objects. A render without it would differ from the deployed one. */
import { indexMap } from "../../../common/map-file.ts";
import { joinBlocks } from "../../../engine/plan/index.ts";
import { deployedStateFromPlan, type HttpBody, type PreviousMaps } from "../../../engine/render/index.ts";
import { type KubeObject, sameJson, type StoreSet } from "../../../engine/stores/index.ts";
import { AddressListStore, type QuarantineRecord } from "../../../controller/index.ts";
import { readPublishedMap } from "../../../adapters/publish/index.ts";
import { type Cluster, ifAllowed } from "../../input/cluster.ts";
import { BOOKKEEPING_KEY } from "../../input/unread/harmless-keys.ts";
import { readDeployment } from "../read.ts";
import type { RenderHistory } from "../request-subject.ts";

export interface History extends RenderHistory {
  /** The stored client lists and key sets, by `HttpRequest.source`. */
  readonly downloads: ReadonlyMap<string, HttpBody>;
  /** What could not be read. */
  readonly notChecked: readonly string[];
}

type Release = Cluster & { readonly configName: string };

/** They hold the owners of shared hosts. Unlike all the published files, they need no permission to read Secrets. */
function createPublishedMaps(release: Release): PreviousMaps {
  const indexes = new Map<string, ReadonlyMap<string, string>>();
  return {
    value: (map, key) => (indexes.has(map) ? (indexes.get(map)!.get(key) ?? "") : undefined),
    async load(map, signal) {
      const file = await ifAllowed(readPublishedMap(release.kube, { ...release, map }, signal));
      indexes.set(map, indexMap(Buffer.from(joinBlocks(file?.blocks ?? [])).toString()));
    },
  };
}

export async function readHistory(release: Release, signal: AbortSignal): Promise<History> {
  const { published, records, keySets, notChecked } = await readDeployment(release, signal);
  // A list that cannot be read is reported by the render that needs it.
  const lists = new AddressListStore({ ...release, haproxyVersion: "", log: { warn: () => {} } });
  const stored = [...keySets, ...((await ifAllowed(lists.read(signal))) ?? [])];
  return {
    records,
    deployed: published && deployedStateFromPlan(published.plan),
    previousMaps: createPublishedMaps(release),
    downloads: new Map(stored.map(({ source, body }) => [source, body])),
    notChecked,
  };
}

/** An upgrade rewrites the labels and Helm's annotations of its IngressClass, which every Ingress reads. */
function contentOf(object: KubeObject | undefined): unknown {
  const annotations = Object.entries(object?.metadata.annotations ?? {}).filter(([key]) => !BOOKKEEPING_KEY.test(key));
  // The stub of an on-demand object has no content. A manifest's stub has no resourceVersion.
  const revision = object && "stubRevision" in object ? object.metadata.resourceVersion : undefined;
  return object && [Object.fromEntries(annotations), object.spec, object["data"], revision];
}

/**
 * The confined check has neither the servers' options nor the real certificates, so it would accept much that HAProxy
 * has rejected. Such a rejection therefore holds, unless `edited` rewrites the object or one that it depends on.
 */
export function keepRejections(history: History, stored: StoreSet, edited: StoreSet): History {
  const isStillRejected = ({ reason, at, related }: QuarantineRecord): boolean =>
    reason === "HAProxyValidationFailed" &&
    [at, ...related].every(({ alias, id }) => {
      const [before, after] = [stored, edited].map((stores) => contentOf(stores.snapshot().alias(alias)?.get(id)));
      return after === undefined || sameJson(before, after);
    });
  return { ...history, isStillRejected };
}

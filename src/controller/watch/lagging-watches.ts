/**
 * An API server that has lost etcd keeps its watches open without events. So a new leader compares each watch with the
 * version that its predecessor has left in the Lease, or else with a list. If that list fails, it is enough that the
 * watch is as new as the inputs of the pods' plans.
 */
import type { Acquired, Watch, WatchPosition } from "./watch-pool.ts";

/** What a leadership term knows about its watches. */
export interface TermWatches {
  readonly confirmedStreams: Set<string>;
  readonly previousVersions: ReadonlyMap<string, string>;
}

/** For each pod that has a plan, the positions that came with its last update. Undefined if those are unknown. */
export type ReadPodPositions = () => Promise<readonly (string | undefined)[]>;

/** A leader sends this with each update of a pod. */
export function encodePositions(watches: readonly Acquired[]): string {
  return JSON.stringify(Object.fromEntries(watches.map(({ watch: { value } }) => [value.alias, value.position()])));
}

function hasReached(watch: Watch, namespace: string, encoded: string | undefined): boolean {
  const position = (JSON.parse(encoded ?? "{}") as Record<string, WatchPosition | undefined>)[watch.alias];
  if (position === undefined) return false;
  // A leader that has listed later has a higher version for the same objects.
  const hasSameObjects =
    watch.position().size === position.size && watch.reads.hasReached(namespace, position.newestObject);
  return hasSameObjects || watch.reads.hasReached(namespace, position.version);
}

const isAsNewAs = (watch: Watch, namespace: string, positions: readonly (string | undefined)[]): boolean =>
  positions.length > 0 && positions.every((each) => hasReached(watch, namespace, each));

/** Returns the aliases of the connected watches that are as new as the pods' inputs, even if their lists fail. */
export async function findAsNewAsPods(
  watches: readonly Acquired[],
  readPodPositions: ReadPodPositions,
): Promise<string[]> {
  const connected = watches.filter(({ watch }) => watch.value.reads.hasOpenStream && watch.value.reads.isConnected);
  const positions = connected.length === 0 ? [] : await readPodPositions();
  return connected
    .filter(({ watch, requests }) =>
      (requests[0]!.namespaces ?? [""]).every((each) => isAsNewAs(watch.value, each, positions)),
    )
    .flatMap(({ requests }) => requests.map(({ alias }) => alias));
}

/**
 * Returns the aliases whose watch looks healthy, but is not confirmed in time. Their reads go on, and ask for a render
 * when they succeed. Each stream is confirmed once in a term.
 */
export async function findLagging(
  watches: readonly Acquired[],
  term: TermWatches,
  readPodPositions: ReadPodPositions,
): Promise<string[]> {
  const { confirmedStreams: confirmed, previousVersions } = term;
  const lagging = new Set<string>();
  let podPositions: ReturnType<ReadPodPositions> | undefined;
  const isAsNewAsPods = async (watch: Watch, namespace: string): Promise<boolean> =>
    isAsNewAs(watch, namespace, await (podPositions ??= readPodPositions()));
  const confirm = (watch: Watch, namespace: string): Promise<void> => {
    const stream = `${watch.id}/${namespace}`;
    const previous = previousVersions.get(watch.alias);
    if (previous !== undefined && watch.reads.hasReached(namespace, previous)) confirmed.add(stream);
    if (confirmed.has(stream) || watch.health() === "stale" || watch.health() === "absent") return Promise.resolve();
    return new Promise((resolve, reject) => {
      const needless = new AbortController();
      const decide = (isAsNew: boolean): void => {
        if (isAsNew) return needless.abort();
        if (!confirmed.has(stream)) lagging.add(watch.alias);
        resolve();
      };
      const onFailure = (): void => void isAsNewAsPods(watch, namespace).then(decide, reject);
      void watch.reads.awaitCurrent(namespace, onFailure, needless.signal).then(() => {
        confirmed.add(stream);
        if (lagging.delete(watch.alias)) watch.announceProgress();
        resolve();
      });
    });
  };
  await Promise.all(
    watches.flatMap(({ watch, requests }) =>
      (requests[0]!.namespaces ?? [""]).map((each) => confirm(watch.value, each)),
    ),
  );
  return [...lagging];
}

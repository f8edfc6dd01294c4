/**
 * An API server that has lost etcd keeps its watches open without events. So a new leader compares each watch with the
 * version that its predecessor has left in the Lease, or else with a list.
 */
import type { Acquired, Watch } from "./watch-pool.ts";

/** What a leadership term knows about its watches. */
export interface TermWatches {
  readonly confirmedStreams: Set<string>;
  readonly previousVersions: ReadonlyMap<string, string>;
}

/**
 * Returns the aliases whose watch looks healthy, but is not confirmed in time. Their reads go on, and ask for a render
 * when they succeed. Each stream is confirmed once in a term.
 */
export async function findLagging(watches: readonly Acquired[], term: TermWatches): Promise<string[]> {
  const { confirmedStreams: confirmed, previousVersions } = term;
  const lagging = new Set<string>();
  const confirm = (watch: Watch, namespace: string): Promise<void> => {
    const stream = `${watch.id}/${namespace}`;
    const previous = previousVersions.get(watch.alias);
    if (previous !== undefined && watch.reads.hasReached(namespace, previous)) confirmed.add(stream);
    if (confirmed.has(stream) || watch.health() === "stale" || watch.health() === "absent") return Promise.resolve();
    return new Promise((resolve) => {
      const onFailure = (): void => {
        lagging.add(watch.alias);
        resolve();
      };
      void watch.reads.awaitCurrent(namespace, onFailure).then(() => {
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

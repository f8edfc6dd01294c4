/** An API server that has lost etcd keeps its watches open without events, so a new leader compares each with a list. */
import type { Acquired, Watch } from "./watch-pool.ts";

/**
 * Returns the aliases whose watch looks healthy, but is not confirmed in time. Their reads go on, and ask for a render
 * when they succeed. The streams in `confirmed` are skipped, and newly confirmed ones are added.
 */
export async function findLagging(watches: readonly Acquired[], confirmed: Set<string>): Promise<string[]> {
  const lagging = new Set<string>();
  const confirm = (watch: Watch, namespace: string): Promise<void> => {
    const stream = `${watch.id}/${namespace}`;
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

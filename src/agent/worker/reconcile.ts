/** After a start or a new worker: what does the worker lack of the claimed set, and how does it get it? */
import type { StateStore } from "../state/state-store.ts";
import { adoptStarted, operateEntry } from "../apply/steps.ts";
import { differsFrom } from "./verify.ts";

/** A worker that started within this time after the link was turned may have read either set, in microseconds. */
const MARGIN_MICROS = 20_000;

/**
 * Redoes operations so that the worker is what the tail claims; true when only a reload can (also when one is owed).
 *
 * - Same worker: the last entry may lack its operations.
 * - Another worker, started after the last fold: it has the folded set; all later entries are redone.
 * - Another worker, started before: which set it has read is not known.
 */
export async function reconcile(store: StateStore): Promise<boolean> {
  store.settle();
  const { model } = store;
  const checkpoint = store.tree.lastCheckpoint;
  if (model.planId === "" || checkpoint === undefined) return false;
  const same = store.sameWorker;
  if (!same) {
    if (store.worker.startMicros <= checkpoint.createdAt + MARGIN_MICROS)
      return requireReload(store, "the worker's configuration is unknown");
    if (model.pendingReload !== null) {
      if (store.pendingEntries.length > 0) return true;
      adoptStarted(store);
      return false;
    }
    if (store.pendingEntries.length === 0) {
      adoptStarted(store);
      return false;
    }
  }
  if (model.pendingReload !== null) return true;
  const entries = same
    ? store.pendingEntries.filter((entry) => store.doneBy(entry.seq) === undefined)
    : store.pendingEntries;
  for (const entry of entries) {
    const { ok, outcomes } = await operateEntry(store, entry, undefined, true);
    if (!ok)
      return requireReload(store, outcomes.find((outcome) => !outcome.ok)?.output ?? "an operation was rejected");
    const { pid, startMicros } = store.worker;
    store.append({ type: "done", seq: store.nextSeq(), entry: entry.seq, worker: { pid, startMicros } });
  }
  if (entries.length === 0) return false;
  const difference = await differsFrom(
    store,
    entries.flatMap((entry) => entry.ops),
  );
  if (difference === undefined) return false;
  store.note({ what: "divergence", ...difference });
  return requireReload(store, `the worker was read back: ${difference.text}`);
}

function requireReload(store: StateStore, reason: string): boolean {
  store.append({ type: "owed", seq: store.nextSeq(), reason });
  return true;
}

/**
 * Brings the HAProxy worker up to date after the agent starts or the worker is replaced. The journal has an entry, with
 * runtime API operations, for each change since the last checkpoint, when the files were last written to disk.
 */
import { summarizeRejection } from "../../adapters/haproxy/index.ts";
import type { StateStore } from "../state/state-store.ts";
import { adoptStarted, isReloadWanted, operateEntry } from "../apply/steps.ts";
import { differsFrom } from "./verify.ts";

/** A worker that started this soon after a checkpoint may have read either the old or the new set. */
const MARGIN_MICROS = 20_000;

/**
 * Replays the operations that the worker lacks. Returns true if a reload is needed or already pending.
 * - Same worker: the last entry's operations may be missing.
 * - New worker, started after the last checkpoint: it loaded that set, so all later entries are replayed.
 * - New worker, started earlier: its file set is unknown.
 */
export async function reconcile(store: StateStore): Promise<boolean> {
  store.settle();
  const { model } = store;
  const checkpoint = store.tree.lastCheckpoint;
  if (model.planId === "" || checkpoint === undefined) return false;
  const isSameWorker = store.sameWorker;
  if (!isSameWorker) {
    if (store.worker.startMicros <= checkpoint.createdAt + MARGIN_MICROS) {
      return requireReload(store, "the worker's configuration is unknown");
    }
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
  if (model.pendingReload !== null) return isReloadWanted(model);
  const entriesToReplay = isSameWorker
    ? store.pendingEntries.filter((entry) => store.doneBy(entry.seq) === undefined)
    : store.pendingEntries;
  for (const entry of entriesToReplay) {
    const { ok, outcomes } = await operateEntry(store, entry, undefined, true);
    if (!ok) {
      const output = outcomes.find((outcome) => !outcome.ok)?.output ?? "an operation was rejected";
      return requireReload(store, summarizeRejection(output).message);
    }
    const { pid, startMicros } = store.worker;
    store.append({ type: "done", seq: store.nextSeq(), entry: entry.seq, worker: { pid, startMicros } });
  }
  if (entriesToReplay.length === 0) return false;
  const difference = await differsFrom(
    store,
    entriesToReplay.flatMap((entry) => entry.ops),
  );
  if (difference === undefined) return false;
  store.note({ what: "divergence", ...difference });
  return requireReload(store, `the worker was read back: ${difference.text}`);
}

function requireReload(store: StateStore, reason: string): boolean {
  store.append({ type: "owed", seq: store.nextSeq(), reason });
  return true;
}

/**
 * Prepares the files for an HAProxy start: either all accepted changes, or the last known good set. A checkpoint writes
 * the journaled changes to disk as a complete set of HAProxy's files.
 */
import { join } from "node:path";
import { bootstrapModel } from "./bootstrap.ts";
import type { StateStore } from "../state/state-store.ts";
import { PRIVATE_DIR } from "../wire/validate-paths.ts";

/**
 * Checkpoints all accepted changes. If that fails, as on a full disk, HAProxy starts from the last checkpoint and the
 * agent replays the journal's operations on the worker.
 * @throws the checkpoint's error if there is no earlier checkpoint.
 */
export async function checkpointForStart(store: StateStore): Promise<void> {
  try {
    await store.checkpoint();
  } catch (error) {
    if (store.tree.lastCheckpoint === undefined) throw error;
  }
}

/**
 * Restores the last known good set. If there is none or it is already active, writes the minimal bootstrap
 * configuration instead. Runs while HAProxy is down.
 */
export async function returnToLastGood(store: StateStore): Promise<void> {
  const { model, tree } = store;
  await store.checkpoint();
  const name = tree.lkgName;
  const set =
    name !== undefined && tree.lkgPlanId !== model.planId
      ? { ...tree.readSet(name).model, files: tree.filesOf(name) }
      : bootstrapModel({
          config: store.options.config,
          workerSocket: store.options.workerSocket,
          listenSocket: join(store.options.baseDir, PRIVATE_DIR, "bootstrap.sock"),
        });
  await store.replace({
    ...model,
    files: set.files,
    planId: set.planId,
    token: set.token,
    runningPlanId: "",
    workerOpsPlanId: "",
    worker: null,
    pendingReload: null,
    rollbackSet: null,
    pendingServers: new Set(),
    pendingBackends: new Set(),
    generation: model.generation + 1,
  });
}

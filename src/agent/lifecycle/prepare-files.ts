/** What a start of HAProxy needs of the files: all that was accepted, or the set that HAProxy is known to take. */
import { join } from "node:path";
import { bootstrapModel } from "./bootstrap.ts";
import type { StateStore } from "../state/state-store.ts";
import { PRIVATE_DIR } from "../manifest/validate-paths.ts";

/**
 * The files hold all that was accepted. Where that cannot be done (the disk is full), HAProxy starts from the set in force all
 * the same, and the agent brings the worker what the journal holds besides.
 * @throws the reason when there is no set at all.
 */
export async function checkpointForStart(store: StateStore): Promise<void> {
  try {
    await store.checkpoint();
  } catch (error) {
    if (store.tree.lastCheckpoint === undefined) throw error;
  }
}

/**
 * The files become the last known good set's, or the bootstrap's when there is none or it is in force already. Runs while
 * HAProxy is down.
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

/**
 * Tells whether HAProxy runs files that a leader has sent or confirmed. Before that, it can only run the bootstrap
 * configuration or a preloaded one that may still fail its check, so the pod must not become ready.
 */
import { NO_TOKEN, type Token } from "../api.ts";
import type { StateStore } from "../state/state-store.ts";

/** While a reload is pending, the worker still runs the set that a rollback would restore. */
function runningToken({ model, tree }: StateStore): Token {
  if (model.pendingReload === null || model.rollbackSet === null) return model.token;
  try {
    return tree.readSet(model.rollbackSet).model.token;
  } catch {
    // The set is damaged, so only the pending reload can confirm the pod.
    return NO_TOKEN;
  }
}

/** The returned function stays true once it is, so a serving pod's probes read no files. */
export function trackConfirmation(store: StateStore): () => boolean {
  let isConfirmed = false;
  return () => (isConfirmed ||= runningToken(store).leader_epoch > NO_TOKEN.leader_epoch);
}

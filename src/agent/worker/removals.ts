/**
 * Deletes drained servers and backends from the worker, and then their files. It shares its runtime API connection with
 * the controller's updates (applies), so a deletion cannot overtake an operation that takes the same name back.
 */
import {
  type Removal,
  removeBackend,
  removeServer,
  type RuntimeSession,
  safeWord,
  unpublishBackend,
} from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { Manifest } from "../api.ts";
import type { StateStore } from "../state/state-store.ts";
import { backendOf, isPending, isServerName, subjectOf } from "./removal-queue.ts";
import { unloadFiles } from "./unused-files.ts";

/** The number of deletions sent at once. An apply that arrives meanwhile waits for at most this many. */
const BATCH = 32;
const RETRY_MS = 100;

/** Tries the deletions that are due. Returns the milliseconds until the next one, or undefined if none is left. */
export async function removePending(store: StateStore, signal: AbortSignal): Promise<number | undefined> {
  const { removals, session } = store;
  removals.sync(store.model);
  const due = removals.due();
  for (let at = 0; at < due.length; at += BATCH) {
    if (session === undefined || signal.aborted || store.isOperating) break;
    const batch = due.slice(at, at + BATCH);
    const awaited = await backendsWithWaitingRequests(store, session, batch);
    if (store.isOperating) break;
    for (const name of batch) if (awaited.has(backendOf(name))) removals.attempt(name);
    const names = batch.filter((name) => isPending(store.model, name) && !awaited.has(backendOf(name)));
    const results = await Promise.all(names.map((name) => remove(session, name, removals.attempt(name))));
    // A reload has replaced the worker and cleared the pending lists.
    if (store.session !== session) break;
    record(store, names, results, "done");
  }
  if (session !== undefined && store.session === session && !store.isOperating) {
    await unloadFiles(store.unusedFiles.takeDue(store.model), session, store);
  }
  removals.sync(store.model);
  const isInterrupted = store.isOperating && store.unusedFiles.size > 0;
  return removals.delayMs ?? (isInterrupted ? RETRY_MS : undefined);
}

/**
 * A deleted backend can be left in traffic for a while. This stops new requests to such backends among `names`, which
 * are backends or `backend/server`. Returns the backends in which a request still waits for a server.
 */
async function backendsWithWaitingRequests(
  store: StateStore,
  session: RuntimeSession,
  names: readonly string[],
): Promise<Set<string>> {
  const lingering = new Set(names.filter((name) => store.removals.isLingering(name)).map(backendOf));
  const backends = [...lingering].filter((backend) => isPending(store.model, backend));
  const waiting = await Promise.all(backends.map((backend) => unpublishBackend(session, backend)));
  return new Set(backends.filter((_, index) => waiting[index]! > 0));
}

const remove = (session: RuntimeSession, name: string, cut: boolean): Promise<Removal> =>
  isServerName(name) ? removeServer(session, name, cut) : removeBackend(session, name);

/**
 * Records finished deletions. An object that the worker refuses to delete stays out of traffic until the next reload.
 */
function record(
  store: StateStore,
  names: readonly string[],
  results: readonly Removal[],
  success: "done" | "superseded",
): void {
  const ended = names.filter((_, index) => results[index] !== "busy");
  if (ended.length > 0) store.append({ type: "deleted", seq: store.nextSeq(), names: ended });
  // A server that stays may still refer to any of these files.
  if (results.some((result) => result !== "busy" && result !== "gone")) store.unusedFiles.clear();
  for (const [index, name] of names.entries()) {
    if (results[index] !== "busy") noteRemoval(store, name, results[index] === "gone" ? success : "abandoned");
  }
}

function noteRemoval(store: StateStore, name: string, outcome: "done" | "superseded" | "abandoned"): void {
  store.note({ what: "removal", kind: isServerName(name) ? "server" : "backend", outcome, count: 1 });
}

/**
 * Handles the servers and backends that these operations add while an old one of the same name still drains. If its
 * definition is the same, the old object returns to service with its streams. Otherwise it must be deleted first.
 * @returns the names whose old object still has streams. Only a reload can replace it without ending them.
 */
export async function reclaimNames(
  store: StateStore,
  ops: readonly Op[],
  { definitions = {}, linger_ms: lingerMs = 0 }: Pick<Manifest, "definitions" | "linger_ms">,
): Promise<string[]> {
  const inUse: string[] = [];
  const { session, model, removals } = store;
  removals.revived.clear();
  removals.lingering.clear();
  for (const { kind, backend = "" } of ops) if (kind === "backend_del" && lingerMs > 0) removals.lingering.add(backend);
  if (session === undefined || model.pendingServers.size + model.pendingBackends.size === 0) return inUse;
  for (const op of ops) {
    const name = op.kind.endsWith("_add") ? subjectOf(op) : undefined;
    if (name === undefined || !isPending(model, name)) continue;
    const servers = isServerName(name) ? [] : [...model.pendingServers].filter((each) => each.startsWith(`${name}/`));
    const definition = removals.definitionOf(name);
    if (definition !== undefined && definition === definitions[name]) {
      // A deleted backend that was left in traffic still has enabled servers. Disable them all; the operations then
      // enable those that are wanted.
      await session.batch(servers.map((each) => `disable server ${safeWord("server", each)}`));
      removals.revived.add(name);
      noteRemoval(store, name, "superseded");
      continue;
    }
    const names = [...servers, name];
    const results = await Promise.all(names.map((each) => remove(session, each, false)));
    record(store, names, results, "superseded");
    if (results.at(-1) !== "gone") inUse.push(name);
  }
  return inUse;
}

/**
 * Leaves out the operations that would put a draining object back into traffic, unless `reclaimNames` has returned it
 * to service.
 */
export function withoutDraining(store: StateStore, ops: readonly Op[]): Op[] {
  const isDraining = (name: string): boolean => isPending(store.model, name) && !store.removals.revived.has(name);
  return ops.filter(
    ({ backend, server }) => backend === undefined || !(isDraining(backend) || isDraining(`${backend}/${server}`)),
  );
}

/**
 * The certificates and CA files that have left the plan, but that the worker still has. The controller does not unload
 * those of servers, because a deleted server drains first, and HAProxy would free a CA file under it.
 */
import { type RuntimeSession, unload } from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { Model, StoredFile } from "../state/model.ts";
import { type Inventory, isLoaded, recordOps } from "./inventory.ts";
import { isPending } from "./removal-queue.ts";

interface UnusedFile {
  readonly op: Op & { readonly path: string };
  /** The draining servers and backends that may use it. Unknown until the worker follows the plan. */
  users?: readonly string[];
}

/** Not persisted: after a restart of the agent, these files stay until the next reload. */
export class UnusedFiles {
  readonly #files = new Map<string, UnusedFile>();

  /** Call it before the changes are applied to the model. */
  note({ files }: Model, changes: ReadonlyMap<string, StoredFile | null>): void {
    for (const [path, file] of changes) {
      const kind = files.get(path)?.kind;
      if (file !== null) this.#files.delete(path);
      else if (kind === "cert" || kind === "ca") this.#files.set(path, { op: { kind: `${kind}_del`, path } });
    }
  }

  /** Removes and returns the deletions of the files that nothing can use any more. */
  takeDue(model: Model): UnusedFile["op"][] {
    if (this.#files.size === 0 || model.pendingReload !== null) return [];
    const draining = [...model.pendingServers, ...model.pendingBackends];
    const due = [...this.#files.values()].filter((file) => {
      file.users ??= draining;
      return !file.users.some((name) => isPending(model, name));
    });
    for (const { op } of due) this.#files.delete(op.path);
    return due.map(({ op }) => op).filter(({ path }) => !model.files.has(path));
  }

  get size(): number {
    return this.#files.size;
  }

  clear(): void {
    this.#files.clear();
  }
}

/** No apply may be in progress. One that starts meanwhile finds the files gone, because its commands come later. */
export async function unloadFiles(
  deletions: readonly UnusedFile["op"][],
  session: RuntimeSession,
  { inventory, nameOf }: { readonly inventory: Inventory; readonly nameOf: (path: string) => string },
): Promise<void> {
  const ops = deletions.filter((op) => isLoaded(inventory, op, nameOf));
  const outcomes = ops.map(() => ({ ok: true, output: "" }));
  recordOps(inventory, ops, outcomes, nameOf);
  await Promise.all(
    ops.map(({ kind, path }) => unload(session, kind === "cert_del" ? "cert" : "ca-file", nameOf(path))),
  );
}

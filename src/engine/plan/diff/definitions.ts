/**
 * Digests of the properties that are fixed when a server or backend is created. The agent takes a deleted object that
 * still drains its connections back into service if an operation adds one with the same name and digest.
 */
import { sha256 } from "../tree/digest.ts";
import type { Op } from "../ops.ts";
import type { BackendRecord } from "../types.ts";

type Lookup = (backend: string) => BackendRecord | undefined;

/** By `backend` or `backend/server`, for everything that the operations add or delete. */
export function definitionsOf(ops: readonly Op[], before: Lookup, after: Lookup): Record<string, string> {
  const definitions = new Map<string, string>();
  for (const { kind, backend = "", server } of ops) {
    if (!/^(server|backend)_(add|del)$/.test(kind)) continue;
    const record = (kind.endsWith("_add") ? after : before)(backend);
    if (record === undefined) continue;
    // The name of the backend's `defaults` section (its profile) is enough. The section's text changes only by a
    // reload, and the new worker has nothing draining.
    const { profile, mode, balance, hashType, guid, defaultServer, body } = record;
    const fixed: unknown[] = [profile, mode, balance, hashType, guid, defaultServer, body];
    if (server !== undefined) {
      const own = record.servers.find(({ name }) => name === server);
      // The address and weight are left out, because adding the server again sets them. Only whether it has a weight
      // matters.
      fixed.push(own?.guid, own?.extra?.trim() ?? "", own?.weight === undefined);
    }
    definitions.set(
      server === undefined ? backend : `${backend}/${server}`,
      sha256(JSON.stringify(fixed)).slice(0, 16),
    );
  }
  return Object.fromEntries(definitions);
}

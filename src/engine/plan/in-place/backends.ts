/**
 * Keeps the backends of a worker that waits for a reload as close to the plan as the runtime API allows. The plan
 * (`next`) is the newest render's output. A guard is a rule that can reject a request, such as authentication or an
 * allow list.
 */
import { BackendEditor } from "../diff/backends.ts";
import { canonicalJson } from "../tree/digest.ts";
import { treeDifferences } from "../tree/keyed-tree.ts";
import type { DiffBuilder } from "../diff/diff-builder.ts";
import { backendDigest } from "../plan.ts";
import type { BackendRecord, RenderPlan, ServerRecord } from "../types.ts";
import { BackendGuards } from "./guards.ts";
import { backendOf, type WorkerView } from "./worker-view.ts";

/** The upstream follows the servers, whichever directives are loaded. */
const withUpstream = (loaded: BackendRecord, { upstream }: BackendRecord): BackendRecord =>
  upstream === undefined ? loaded : { ...loaded, upstream };

const CRL = /(?<=^|\s)crl-file\s+\S+/;

/** The server with the revocation list of the backend's loaded servers. Only a reload can load another one. */
function withCrlOf({ servers }: BackendRecord, server: ServerRecord): ServerRecord {
  const [loaded] = CRL.exec(servers[0]?.extra ?? "") ?? [];
  if (loaded === undefined || server.extra === undefined) return server;
  return { ...server, extra: server.extra.replace(CRL, () => loaded) };
}

export class InPlaceBackends {
  /** The worker's backends after the operations, where they differ from `next`. */
  readonly overrides = new Map<string, BackendRecord | undefined>();
  readonly guards: BackendGuards;
  readonly #next: RenderPlan;
  readonly #editor: BackendEditor;

  /** Adds the operations for all backends that `next` has. Removed ones stay, because a route may still need them. */
  constructor(next: RenderPlan, view: WorkerView, builder: DiffBuilder) {
    const differences = [...treeDifferences(view.base.backends, next.backends, backendDigest)];
    this.#next = next;
    this.#editor = new BackendEditor(next, view.running, differences, builder);
    this.guards = new BackendGuards(next, view);
    const names = [...new Set([...view.backends.keys(), ...differences.map(({ key }) => key)])];
    // A relay forwards to another backend, which must be added first.
    const isRelay = (name: string): number => Number(next.backends.get(name)?.record.forwardsTo !== undefined);
    for (const name of names.toSorted((a, b) => isRelay(a) - isRelay(b))) {
      const loaded = backendOf(view, name);
      const planned = next.backends.get(name)?.record;
      if (planned === undefined) this.#recordOverride(name, loaded);
      else if (loaded === undefined) this.#recordOverride(name, this.#add(planned) ? planned : undefined);
      else this.updateServers(withUpstream(loaded, planned), planned, this.guards.hasRules([loaded], [planned]));
    }
  }

  /** The backend as the worker has it after the operations so far. */
  get(name: string): BackendRecord | undefined {
    return backendOf({ backends: this.overrides, base: this.#next }, name);
  }

  /** Whether the worker has the backend, and `next` does not. */
  isRemoved(name: string): boolean {
    return this.overrides.get(name) !== undefined && this.#next.backends.get(name) === undefined;
  }

  /**
   * Gives `loaded` the endpoints of `planned`. A server is taken out of traffic if it lacks the TLS settings of
   * `planned`, and all are if the backend lacks its rules.
   */
  updateServers(loaded: BackendRecord, planned: BackendRecord, hasRules = true): void {
    const remaining = new Map(loaded.servers.map((server) => [server.name, server]));
    const servers: ServerRecord[] = [];
    for (const server of planned.servers) {
      const loadedServer = remaining.get(server.name);
      remaining.delete(server.name);
      if (loadedServer !== undefined) {
        const isGuarded = hasRules && this.guards.hasTls(loaded, loadedServer, planned, server);
        servers.push(
          this.#updateServer(loaded, loadedServer, isGuarded ? server : { ...loadedServer, disabled: true }),
        );
      } else if (hasRules && this.guards.hasTls(loaded, server, planned, server)) {
        const added = [server, withCrlOf(loaded, server)].find((each) => this.#editor.addServer(loaded, each));
        if (added !== undefined) servers.push(added);
      }
    }
    for (const server of remaining.values()) if (!this.#editor.removeServer(loaded, server)) servers.push(server);
    this.#recordOverride(loaded.name, { ...loaded, servers });
  }

  /** Returns whether the backend was added. A relay is left out until the backend behind it is loaded. */
  #add(planned: BackendRecord): boolean {
    const { forwardsTo } = planned;
    return (forwardsTo === undefined || this.get(forwardsTo) !== undefined) && this.#editor.add(planned);
  }

  /** Changes what the runtime API can change of a server, or at least its state. */
  #updateServer(backend: BackendRecord, loadedServer: ServerRecord, planned: ServerRecord): ServerRecord {
    const { guid: _guid, extra: _extra, ...changeable } = planned;
    const { guid, extra } = loadedServer;
    const candidates = [
      { ...changeable, ...(guid !== undefined && { guid }), ...(extra !== undefined && { extra }) },
      { ...loadedServer, disabled: planned.disabled === true },
    ];
    return candidates.find((candidate) => this.#editor.changeServer(backend, loadedServer, candidate)) ?? loadedServer;
  }

  #recordOverride(name: string, actual: BackendRecord | undefined): void {
    const planned = this.#next.backends.get(name)?.record;
    if (canonicalJson(actual ?? null) !== canonicalJson(planned ?? null)) this.overrides.set(name, actual);
  }
}

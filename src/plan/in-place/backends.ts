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
import { Protections } from "./protections.ts";
import { backendOf, type WorkerView } from "./worker-view.ts";

export class InPlaceBackends {
  /** The worker's backends after the operations, where they differ from `next`. */
  readonly overrides = new Map<string, BackendRecord | undefined>();
  readonly protections: Protections;
  readonly #next: RenderPlan;
  readonly #editor: BackendEditor;

  /** Adds the operations for all backends that `next` has. Removed ones stay, because a route may still need them. */
  constructor(next: RenderPlan, view: WorkerView, builder: DiffBuilder) {
    const differences = [...treeDifferences(view.base.backends, next.backends, backendDigest)];
    this.#next = next;
    this.#editor = new BackendEditor(next, view.running, differences, builder);
    this.protections = new Protections(view.running, next);
    for (const name of new Set([...view.backends.keys(), ...differences.map(({ key }) => key)])) {
      const [loaded, planned] = [backendOf(view, name), next.backends.get(name)?.record];
      if (planned === undefined) this.#record(name, loaded);
      else if (loaded === undefined) this.#record(name, this.#editor.add(planned) ? planned : undefined);
      else this.update(loaded, planned);
    }
  }

  /** The backend as the worker has it after the operations so far. */
  get(name: string): BackendRecord | undefined {
    return backendOf({ backends: this.overrides, base: this.#next }, name);
  }

  /**
   * Gives `loaded` the endpoints of `planned`. A server is taken out of traffic if it would run without one of the
   * guards or TLS settings of `planned`.
   */
  update(loaded: BackendRecord, planned: BackendRecord): void {
    const hasRules = this.protections.hasRules(loaded, planned);
    const remaining = new Map(loaded.servers.map((server) => [server.name, server]));
    const servers: ServerRecord[] = [];
    for (const server of planned.servers) {
      const was = remaining.get(server.name);
      remaining.delete(server.name);
      if (was !== undefined) {
        const isGuarded = hasRules && this.protections.hasTls(loaded, was, planned, server);
        servers.push(this.#update(loaded, was, isGuarded ? server : { ...was, disabled: true }));
      } else if (hasRules && this.protections.hasTls(loaded, server, planned, server)) {
        if (this.#editor.addServer(loaded, server)) servers.push(server);
      }
    }
    for (const server of remaining.values()) if (!this.#editor.removeServer(loaded, server)) servers.push(server);
    this.#record(loaded.name, { ...loaded, servers });
  }

  /** Changes what the runtime API can change of a server, or at least its state. */
  #update(backend: BackendRecord, was: ServerRecord, planned: ServerRecord): ServerRecord {
    const { guid: _guid, extra: _extra, ...changeable } = planned;
    const { guid, extra } = was;
    const candidates = [
      { ...changeable, ...(guid !== undefined && { guid }), ...(extra !== undefined && { extra }) },
      { ...was, disabled: planned.disabled === true },
    ];
    return candidates.find((candidate) => this.#editor.changeServer(backend, was, candidate)) ?? was;
  }

  #record(name: string, actual: BackendRecord | undefined): void {
    const planned = this.#next.backends.get(name)?.record;
    if (canonicalJson(actual ?? null) !== canonicalJson(planned ?? null)) this.overrides.set(name, actual);
  }
}

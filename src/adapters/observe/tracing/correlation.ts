/**
 * Assigns correlation ids to bus events. A change keeps one id through its trigger, render, validation and deployment.
 *
 * The state machines do not carry these ids. An event gets its id from the render, deployment or plan that it names, or
 * else from the event that caused it. A render takes the id of the first trigger that was waiting when it started. A
 * plan is the output of one render: haproxy.cfg, its other files and a description of its backends.
 */
import { LRUCache } from "lru-cache";
import type { BusEvent } from "../../../../machines/controller/events.ts";

/** How many recent plans, renders and deployments keep their correlation id. */
export const KEPT = 512;

export class Correlator {
  readonly #prefix: string;
  #count = 0;
  readonly #ids = new WeakMap<object, string>();
  readonly #bySeq = new LRUCache<number, string>({ max: KEPT });
  readonly #byPlan = new LRUCache<string, string>({ max: KEPT });
  readonly #byDeployedPlan = new LRUCache<string, string>({ max: KEPT });
  readonly #byDeployment = new LRUCache<number, string>({ max: KEPT });
  readonly #merged = new LRUCache<string, string>({ max: KEPT });
  #config: string | undefined;
  /** The ids of the triggers that are waiting for the next render. */
  readonly #waiting = new Set<string>();
  #rendering: string | undefined;

  /** `prefix` tells the ids of one process from those of another. */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /**
   * Returns the event's correlation id. `cause` is the event whose handler published it. Call once for each event, in
   * bus order.
   */
  note(event: BusEvent, cause: BusEvent | undefined): string {
    const id = this.#known(event) ?? (cause === undefined ? undefined : this.#ids.get(cause)) ?? this.#fresh();
    this.#ids.set(event, id);
    switch (event.type) {
      case "CONFIG.LOADED":
        this.#config = id;
        break;
      case "TERM.BEGAN":
        // Earlier triggers were rendered by the previous leader.
        this.#waiting.clear();
        break;
      case "RECONCILE.TRIGGERED":
        this.#waiting.add(id);
        // A standby replica never consumes the triggers, so limit their number.
        if (this.#waiting.size > KEPT) this.#waiting.delete(this.#waiting.values().next().value ?? id);
        break;
      case "PLAN.RENDERED":
        this.#bySeq.set(event.seq, id);
        this.#byPlan.set(event.planId, id);
        this.#rendering = undefined;
        break;
      case "RENDER.FAILED":
        this.#rendering = undefined;
        break;
      case "DEPLOYMENT.SCHEDULED":
        this.#byDeployment.set(event.deployment, id);
        // Pod events name only a plan, so attribute them to that plan's newest deployment.
        this.#byPlan.set(event.planId, id);
        this.#byDeployedPlan.set(event.planId, id);
        break;
      default:
    }
    return id;
  }

  /**
   * Starts a render for all waiting triggers. It takes the first trigger's id, and the other ids are merged into it.
   */
  renderStarted(): { readonly id: string; readonly merged: readonly string[] } {
    const [id = this.#fresh(), ...merged] = this.#waiting;
    this.#waiting.clear();
    this.#rendering = id;
    for (const other of merged) this.#merged.set(other, id);
    return { id, merged };
  }

  /** Returns the id of the render that this id was merged into, or the id itself. */
  resolve(id: string): string {
    return this.#merged.get(id) ?? id;
  }

  #known(event: BusEvent): string | undefined {
    switch (event.type) {
      case "PLAN.RENDERED":
      case "RENDER.FAILED":
        return this.#rendering;
      case "PLAN.RELEASED":
      case "DEPLOYMENT.SCHEDULED":
        return this.#bySeq.get(event.seq);
      case "DEPLOYMENT.COMPLETED":
        return this.#byDeployment.get(event.deployment);
      case "PLAN.PASSED":
      case "PLAN.REJECTED":
      case "CHECK.STARTED":
      case "CHECK.COMPLETED":
      case "CHECK.ERRORED":
      case "GATE.HELD":
      case "GATE.PINNED":
      case "GATE.RECOVERED":
        return this.#byPlan.get(event.planId);
      case "POD.APPLIED":
      case "POD.FAILED":
      case "POD.PROBED":
      case "POD.REVERTED":
        // Prefer the id of the plan's deployment. A later render may have produced the same plan, but has not reached
        // the pods yet.
        return this.#byDeployedPlan.get(event.planId) ?? this.#byPlan.get(event.planId);
      case "ITERATION.ACCEPTED":
      case "ITERATION.REJECTED":
        return this.#config;
      default:
        return undefined;
    }
  }

  #fresh(): string {
    this.#count += 1;
    return `${this.#prefix}-${this.#count}`;
  }
}

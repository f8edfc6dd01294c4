/**
 * Warns of an object whose status another controller keeps overwriting. The sign is that the same status has to be
 * written again and again, which neither the phases of a rollout nor a handover between controllers cause.
 */
import { hash } from "node:crypto";
import type { StatusPatch } from "../../../engine/render/types.ts";
import type { EventQueue } from "../../faults/event-queue.ts";

/** The first write and three repairs. */
const WRITES_OF_CONFLICT = 4;
/** A conflict ends after this long without a repair. Some controllers write their status only once a minute. */
const QUIET_MS = 150_000;

interface RepeatedWrite {
  readonly digest: string;
  readonly count: number;
  readonly at: number;
}

const digestOf = (status: unknown): string =>
  hash(
    "sha256",
    JSON.stringify([status], (field, value: unknown) => (field === "lastTransitionTime" ? undefined : value)),
    "base64url",
  );

function describeConflict(otherInstances: readonly string[]): string {
  const writer =
    otherInstances.length === 0 ? "Another controller" : `The HAPTIC release ${otherInstances.join(" or ")}`;
  return (
    `${writer} keeps overwriting this object's status, so its address or conditions alternate. ` +
    "Give each controller its own class (Helm values ingressClass.name and ingressClass.controller), " +
    "or its own namespaces (controller.watchNamespaces)."
  );
}

const sourceOf = (key: string): string => `conflict:${key}`;

export class StatusConflicts {
  readonly #events: Pick<EventQueue, "state">;
  readonly #now: () => number;
  readonly #lastWrites = new WeakMap<StatusPatch, RepeatedWrite>();
  /** When each warning ends, by the key of its patch. */
  readonly #endsAt = new Map<string, number>();

  constructor(events: Pick<EventQueue, "state">, now: () => number) {
    this.#events = events;
    this.#now = now;
  }

  /** `otherInstances` are the other HAPTIC configurations that had written the replaced status. */
  noteWrite(key: string, patch: StatusPatch, status: unknown, otherInstances: readonly string[]): void {
    const at = this.#now();
    const digest = digestOf(status);
    const last = this.#lastWrites.get(patch);
    const count = last?.digest === digest && at - last.at < QUIET_MS ? last.count + 1 : 1;
    this.#lastWrites.set(patch, { digest, count, at });
    if (count < WRITES_OF_CONFLICT) return;
    this.#endsAt.set(key, at + QUIET_MS);
    const message = describeConflict(otherInstances);
    this.#events.state(sourceOf(key), [{ object: patch.object, reason: "StatusConflict", message }]);
  }

  /** Resolves the warning if its time is up. Returns the time that it has left, or undefined without one. */
  expire(key: string): number | undefined {
    const leftMs = (this.#endsAt.get(key) ?? -Infinity) - this.#now();
    if (leftMs > 0) return leftMs;
    this.resolve(key);
    return undefined;
  }

  resolve(key: string): void {
    if (this.#endsAt.delete(key)) this.#events.state(sourceOf(key), []);
  }

  resolveAll(): void {
    for (const key of this.#endsAt.keys()) this.resolve(key);
  }
}

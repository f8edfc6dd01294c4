/**
 * Turns a condition of an object false while one of the objects that it owns cannot be written. The owned object names
 * the condition in an annotation.
 */
import type { EventSubject } from "../../../adapters/kube/index.ts";
import type { JsonObject } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";

export const OWNER_CONDITION = "haproxy-haptic.org/owner-condition";
const MAX_MESSAGE = 1_024;

interface FailedCondition {
  readonly type: string;
  readonly reason: string;
  readonly message: string;
}

export class OwnerConditions {
  /** The owner of each failing write. */
  readonly #owners = new Map<string, EventSubject>();
  /** By the owner's UID, then by write. */
  readonly #failures = new Map<string, Map<string, FailedCondition>>();
  onChange = (_owner: EventSubject): void => {};

  set(write: string, owner: EventSubject, condition: FailedCondition): void {
    this.resolve(write);
    this.#owners.set(write, owner);
    const failures = this.#failures.get(owner.uid) ?? new Map<string, FailedCondition>();
    failures.set(write, { ...condition, message: condition.message.slice(0, MAX_MESSAGE) });
    this.#failures.set(owner.uid, failures);
    this.onChange(owner);
  }

  resolve(write: string): void {
    const owner = this.#owners.get(write);
    if (owner === undefined) return;
    this.#owners.delete(write);
    const failures = this.#failures.get(owner.uid);
    failures?.delete(write);
    if (failures?.size === 0) this.#failures.delete(owner.uid);
    this.onChange(owner);
  }

  /** A condition that is already false keeps the template's reason. */
  applyTo(uid: string, status: JsonObject): JsonObject {
    const failures = this.#failures.get(uid);
    if (failures === undefined || status["conditions"] === undefined) return status;
    // Sorted, so that the message does not alternate as the writes are retried.
    const sorted = [...failures.values()].sort((a, b) => (a.message < b.message ? -1 : 1));
    const conditions = asList(status["conditions"]).map((condition) => {
      const failure = sorted.find(({ type }) => type === getPath(condition, "type"));
      if (failure === undefined || getPath(condition, "status") !== "True") return condition;
      return { ...(condition as JsonObject), ...failure, status: "False" };
    });
    return { ...status, conditions };
  }
}

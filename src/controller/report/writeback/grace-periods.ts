/**
 * Keeps the entries of a status list for a grace period after the template has emptied the list. The periods start
 * again with each leader.
 */
import { withPath } from "./fields.ts";
import type { JsonObject } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";

interface LiveStatus {
  readonly status: unknown;
  /** The FieldsV1 set of the status fields that this controller has written. */
  readonly fields: unknown;
}

export class GracePeriods {
  readonly #now: () => number;
  /** When each list was first found to be empty, by object and dotted path. */
  readonly #emptySince = new Map<string, Map<string, number>>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Returns `desired` with the lists that are still kept, and the time until the first of them expires. */
  apply(
    key: string,
    periodsMs: Readonly<Record<string, number>>,
    desired: JsonObject,
    live: LiveStatus,
  ): { readonly status: JsonObject; readonly expiresInMs: number | undefined } {
    const emptySince = new Map<string, number>();
    let status = desired;
    let expiresInMs: number | undefined;
    for (const [dotted, periodMs] of Object.entries(periodsMs)) {
      const path = dotted.split(".");
      const list = asList(getPath(live.status, ...path));
      const isOurs = getPath(live.fields, ...path.map((field) => `f:${field}`)) !== undefined;
      if (!isOurs || list.length === 0 || asList(getPath(desired, ...path)).length > 0) continue;
      const since = this.#emptySince.get(key)?.get(dotted) ?? this.#now();
      emptySince.set(dotted, since);
      const leftMs = since + periodMs - this.#now();
      if (leftMs <= 0) continue;
      status = withPath(status, path, list) as JsonObject;
      expiresInMs = Math.min(leftMs, expiresInMs ?? Infinity);
    }
    if (emptySince.size === 0) this.#emptySince.delete(key);
    else this.#emptySince.set(key, emptySince);
    return { status, expiresInMs };
  }

  forget(key: string): void {
    this.#emptySince.delete(key);
  }
}

/** The template functions `shared.Get`, `shared.ComputeIfAbsent` and `first_seen`. */
import { callFunction, type HostMethod, type Suspension, textOf } from "../../templating/index.ts";
import type { Tokens } from "../assembly/segments.ts";

export function sharedMethods(current: () => SharedValues): Readonly<Record<string, HostMethod>> {
  return {
    Get: (key: string): unknown => current().values.get(key) ?? null,
    *ComputeIfAbsent(key: string, factory: unknown): Generator<Suspension, readonly [unknown, boolean], unknown> {
      const { values } = current();
      if (values.has(key)) return [values.get(key), false];
      const value = yield* callFunction(factory);
      values.set(key, value);
      return [value, true];
    },
  };
}

export class SharedValues {
  readonly values = new Map<string, unknown>();
  readonly #seen = new Set<string>();
  /**
   * The placeholders that `planRegistry` returned for sections whose text is inserted later. Templates that share
   * values must share these too, because one may print a placeholder that another stored.
   */
  tokens: Tokens | undefined;

  /** True the first time that these parts are seen. */
  firstSeen(parts: readonly unknown[]): boolean {
    if (parts.length === 0) return true;
    const key = JSON.stringify(parts.map(textOf));
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }
}

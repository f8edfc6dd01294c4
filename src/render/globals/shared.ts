import { textOf } from "../../templating/index.ts";

/** `shared`: values that the roots of one render compute once. */

export class SharedValues {
  readonly #values = new Map<string, unknown>();
  readonly #seen = new Set<string>();
  /** Called at each use: who shares is re-run together with all others that share. */
  onUse: () => void = () => {};

  get(key: string): unknown {
    this.onUse();
    return this.#values.get(key) ?? null;
  }

  has(key: string): boolean {
    this.onUse();
    return this.#values.has(key);
  }

  set(key: string, value: unknown): void {
    this.#values.set(key, value);
  }

  /** True the first time that these parts are seen. */
  firstSeen(parts: readonly unknown[]): boolean {
    this.onUse();
    if (parts.length === 0) return true;
    const key = JSON.stringify(parts.map(textOf));
    if (this.#seen.has(key)) return false;
    this.#seen.add(key);
    return true;
  }
}

/**
 * Replaces placeholders with their text where a template looks at a value. The host, which is the program that uses
 * this engine, may return a placeholder for text that it fills in after the run. Printing, concatenating and storing a
 * string keep its placeholders.
 */
import type { Placeholders, RunEnvironment } from "../types.ts";
import { Budget } from "./budget.ts";
import { setMember } from "./guards.ts";
import { isMap } from "./matching.ts";
import { PointerValue, StructValue } from "./values.ts";

export abstract class Inspection extends Budget {
  readonly #placeholders: Placeholders | undefined;

  constructor(environment: RunEnvironment) {
    super(environment);
    this.#placeholders = environment.placeholders;
  }

  /** Resolves a string. Any other value is returned as it is. */
  inspectText<T>(v: T): T | string {
    if (this.#placeholders === undefined || typeof v !== "string") return v;
    const text = this.#placeholders.resolve(v);
    if (text !== v) this.charge(text.length >> 4);
    return text;
  }

  /** Resolves a string only if that could make it empty. */
  inspectEmptiness(v: unknown): unknown {
    return typeof v === "string" && this.#placeholders?.mayBeEmpty(v) === true ? this.inspectText(v) : v;
  }

  /**
   * Resolves every string in a value. Lists, maps and structs are changed in place, which keeps their identity. A
   * template cannot notice that, because it never sees a placeholder.
   */
  inspect(v: unknown): unknown {
    if (typeof v !== "object") return this.inspectText(v);
    if (this.#placeholders?.exist() !== true) return v;
    const containers = new Set<unknown>([v]);
    const visit = (item: unknown, replace: (text: string) => void): void => {
      const text = this.inspectText(item);
      if (typeof item === "object") containers.add(item);
      else if (typeof text === "string" && text !== item) replace(text);
    };
    for (const each of containers) {
      if (PointerValue.is(each)) {
        visit(PointerValue.target(each), (text) => PointerValue.set(each, text));
      } else if (each instanceof Map) {
        for (const [key, item] of each) visit(item, (text) => each.set(key, text));
      } else if (Object.isFrozen(each)) {
        // Watched objects, settings and published values hold no placeholders.
        continue;
      } else if (Array.isArray(each)) {
        for (let i = 0; i < each.length; i++) visit(each[i], (text) => (each[i] = text));
      } else if (isMap(each) || StructValue.is(each)) {
        for (const [key, item] of Object.entries(each)) visit(item, (text) => setMember(each, key, text));
      }
    }
    return v;
  }
}

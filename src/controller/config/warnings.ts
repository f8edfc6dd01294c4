/** Logs which watched resources have no schema. */
import type { Log } from "../ports.ts";
import type { ResourceTyping } from "./resource-schemas.ts";

export class ConfigWarnings {
  readonly #log: Log;
  #typings: readonly ResourceTyping[] = [];

  constructor(log: Log) {
    this.#log = log;
  }

  /** The schema status for the configuration that was tested last. */
  get typings(): readonly ResourceTyping[] {
    return this.#typings;
  }

  noteTypings(typings: readonly ResourceTyping[]): void {
    const before = new Map(this.#typings.map((typing) => [typing.alias, typing]));
    this.#typings = typings;
    for (const { alias, resource, typed, why } of typings) {
      const old = before.get(alias);
      if (old?.resource === resource && old.typed === typed && old.why === why) continue;
      if (typed) this.#log.debug({ event: "schema.found", alias, resource }, "Found the schema of a watched resource");
      else
        this.#log.warn(
          { event: "schema.missing", alias, resource, why },
          "No schema for a watched resource; its fields are not type-checked",
        );
    }
  }
}

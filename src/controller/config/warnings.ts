/** Reports a configuration's warnings, its replaced templates, and watched resources without a schema. */
import { formatProblem } from "../../engine/config/index.ts";
import type { Log } from "../ports.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { ResourceTyping } from "./resource-schemas.ts";
import type { LoadedConfig } from "./source.ts";

export class ConfigWarnings {
  readonly #log: Log;
  readonly #reporter: FaultReporter;
  #typings: readonly ResourceTyping[] = [];

  constructor(log: Log, reporter: FaultReporter) {
    this.#log = log;
    this.#reporter = reporter;
  }

  /** The warnings are no faults, because the configuration is usable. */
  noteLoaded({ assembled, warnings }: LoadedConfig): void {
    for (const { field, name, by, overrode } of assembled.overrides) {
      this.#log.info({ event: "config.override", field, template: name, by, overrode }, "A template is replaced");
    }
    for (const { object, field, message } of warnings) {
      this.#log.warn({ event: "config.warning", object, field, message }, "Configuration warning");
    }
    const { eventQueue, configSubject: object } = this.#reporter;
    eventQueue.state(
      "configWarnings",
      warnings.map((warning) => ({ object, reason: "ConfigWarning", message: formatProblem(warning) })),
    );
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
      if (typed) {
        this.#log.debug({ event: "schema.found", alias, resource }, "Found the schema of a watched resource");
      } else {
        this.#log.warn(
          { event: "schema.missing", alias, resource, why },
          "No schema for a watched resource; its fields are not type-checked",
        );
      }
    }
  }
}

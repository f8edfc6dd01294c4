/** One `planRegistry.Backend` call. */
import { planBackend } from "../../plan/index.ts";
import type { BackendRecord, PlanBackend } from "../../plan/types.ts";

export class BackendDeclaration {
  readonly text: string;
  /** The backend's values for settings that HAProxy reads from maps, by setting name. "" means unset. */
  readonly settings: ReadonlyMap<string, string>;
  readonly #record: BackendRecord;
  #plan: PlanBackend | undefined;

  constructor(record: BackendRecord, text: string, settings: ReadonlyMap<string, string>) {
    this.#record = record;
    this.text = text;
    this.settings = settings;
  }

  get name(): string {
    return this.#record.name;
  }

  /**
   * The backend's structure and digests. They are computed lazily, because many Ingresses may declare the same
   * Service's backend and only one of those declarations is used.
   */
  get plan(): PlanBackend {
    return (this.#plan ??= planBackend(this.#record, this.text));
  }
}

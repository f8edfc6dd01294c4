/** One `planRegistry.Backend` call. */
import { planBackend } from "../../plan/index.ts";
import type { BackendRecord, PlanBackend } from "../../plan/types.ts";

export class BackendDeclaration {
  readonly text: string;
  /** Its values of settings that are read from maps, by setting; "" = none. */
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

  /** Made when it is asked for: of all Ingresses that declare one Service's backend only one declaration counts. */
  get plan(): PlanBackend {
    return (this.#plan ??= planBackend(this.#record, this.text));
  }
}

/** Who made the parts of a plan: noted as they change, and told in reasons of reloads. */
import type { PlanConfiguration, PlanOrigins } from "../../plan/types.ts";

/** The oldest are forgotten first. */
const MAX_OBJECTS = 1000;

export class ProvenanceIndex {
  #origins: PlanOrigins;
  #changes = new Map<string, string>();
  #by = "";

  /** The first render changes nothing, so it records nothing. */
  readonly #warm: boolean;

  constructor(configuration: PlanConfiguration, from?: ProvenanceIndex) {
    this.#origins = from?.origins ?? { configuration, objects: new Map() };
    this.#warm = from !== undefined;
  }

  /** What is noted from here on was made by these objects; "" = nobody knows. */
  begin(by: string): void {
    this.#by = by;
  }

  /** Whether anything would be told. */
  get knows(): boolean {
    return this.#by !== "";
  }

  note(part: string, by = ""): void {
    if (this.#warm) this.#changes.set(part, by === "" ? this.#by : by);
  }

  /** Of all that was noted; the same object as long as nothing was. */
  get origins(): PlanOrigins {
    if (this.#changes.size > 0) {
      const objects = new Map(this.#origins.objects);
      for (const [part, by] of this.#changes) {
        objects.delete(part);
        if (by !== "") objects.set(part, by);
      }
      for (const part of objects.keys()) {
        if (objects.size <= MAX_OBJECTS) break;
        objects.delete(part);
      }
      this.#changes = new Map();
      this.#origins = { ...this.#origins, objects };
    }
    return this.#origins;
  }
}

/**
 * Records which watched objects last changed each backend, file or section, so that the reason given for an HAProxy
 * reload can name them.
 */
import type { PlanConfiguration, PlanOrigins } from "../../plan/types.ts";

/** The maximum number of backends, files and sections with a recorded origin. The oldest are evicted first. */
const MAX_OBJECTS = 1000;

export class ProvenanceIndex {
  #origins: PlanOrigins;
  #changes = new Map<string, string>();
  #by = "";

  /** False for the first render, which has no earlier plan to differ from and so records nothing. */
  readonly #warm: boolean;

  constructor(configuration: PlanConfiguration, from?: ProvenanceIndex) {
    this.#origins = from?.origins ?? { configuration, objects: new Map() };
    this.#warm = from !== undefined;
  }

  /** Sets the objects that `note` blames by default; "" if they are unknown. */
  begin(by: string): void {
    this.#by = by;
  }

  /** Whether the objects behind the current changes are known. */
  get knows(): boolean {
    return this.#by !== "";
  }

  note(part: string, by = ""): void {
    if (this.#warm) this.#changes.set(part, by === "" ? this.#by : by);
  }

  /** All recorded origins. Returns the same object until something new is recorded. */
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

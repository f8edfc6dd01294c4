/**
 * Collects the watched objects whose changes made whole-file templates rerun, so that the reason given for an HAProxy
 * reload can name them.
 */
import { fewObjects } from "../../plan/index.ts";

const MAX_OBJECTS = 256;

export class Causes {
  /** Everything runs again, so no single object is the cause. */
  unknown = false;
  readonly #objects = new Set<string>();

  add(object: string): void {
    if (this.#objects.size < MAX_OBJECTS) this.#objects.add(object);
  }

  /** Names a few of the objects, or returns "" if the cause is unknown. */
  describe(): string {
    return this.unknown ? "" : fewObjects(this.#objects);
  }
}

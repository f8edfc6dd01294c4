/** A ring buffer of the most recent bus events. */

export interface PastEvent {
  /** RFC 3339. */
  readonly at: string;
  readonly type: string;
  /** The component that published the event; "" if it did not come from a state machine. */
  readonly source: string;
  readonly correlation_id: string;
  readonly [key: string]: unknown;
}

/** One entry of the ring buffer. */
export interface Slot {
  /** Number of the event since the start, from 1. */
  readonly number: number;
  /** Wall-clock milliseconds. */
  readonly at: number;
  readonly source: string;
  readonly correlation: string;
  readonly event: { readonly type: string };
}

export class EventHistory {
  readonly #slots: (Slot | undefined)[];
  #count = 0;

  constructor(size = 1_000) {
    this.#slots = Array.from({ length: size });
  }

  /** The number of events added since startup. */
  get count(): number {
    return this.#count;
  }

  /** `at` in wall-clock milliseconds. */
  add(at: number, event: { readonly type: string }, source = "", correlation = ""): void {
    this.#slots[this.#count % this.#slots.length] = { number: this.#count + 1, at, source, correlation, event };
    this.#count += 1;
  }

  /** Returns the newest events first. An array of objects in an event is replaced by its length. */
  last(limit: number, wanted: (slot: Slot) => boolean = () => true): readonly PastEvent[] {
    const past: PastEvent[] = [];
    for (const slot of this.#newestFirst()) {
      if (past.length >= limit) break;
      if (!wanted(slot)) continue;
      const fields = Object.entries(slot.event).map(([key, value]): [string, unknown] => [
        key,
        Array.isArray(value) && value.some((item) => typeof item === "object") ? value.length : value,
      ]);
      past.push({
        ...Object.fromEntries(fields),
        type: slot.event.type,
        at: new Date(slot.at).toISOString(),
        source: slot.source,
        correlation_id: slot.correlation,
      });
    }
    return past;
  }

  /** Returns the buffered events after event `number`, oldest first. */
  since(number: number): readonly Slot[] {
    const slots: Slot[] = [];
    for (const slot of this.#newestFirst()) {
      if (slot.number <= number) break;
      slots.push(slot);
    }
    return slots.toReversed();
  }

  *#newestFirst(): Iterable<Slot> {
    const size = this.#slots.length;
    for (let index = this.#count - 1; index >= 0 && index >= this.#count - size; index -= 1) {
      const slot = this.#slots[index % size];
      if (slot === undefined) return;
      yield slot;
    }
  }
}

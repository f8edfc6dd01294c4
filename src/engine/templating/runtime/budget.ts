/**
 * Enforces a run's limits on work (fuel), output size, call depth and heap use.
 *
 * One unit of fuel is about one loop iteration.
 */
import { HEAP_LIMIT_BYTES, usedHeapBytes } from "../../../common/heap-size.ts";
import type { RunEnvironment, Suspension } from "../types.ts";
import { LimitFault, MemoryFault } from "./faults.ts";
import {
  CALLBACK_WEIGHT,
  DEFAULT_DEPTH,
  DEFAULT_FUEL,
  DEFAULT_OUTPUT,
  LOOKS_PER_HEAP_CHECK,
  MAX_HEAP,
  MAX_OWN_HEAP,
  MAX_STRETCH,
  MAX_TEXT,
  TICKS_PER_LOOK,
} from "./limits.ts";
import { joinedBytes, startsWithByte } from "./text.ts";

const SLICE: Suspension = Object.freeze({ kind: "slice" });

export abstract class Budget {
  /** Counts down with each loop iteration and charge. Below zero, emitted code calls `due`. */
  fuel = TICKS_PER_LOOK;
  depth = 0;
  readonly slice = SLICE;
  /**
   * The nesting depth of callbacks that built-in functions, such as `map`, are running. The run cannot yield inside
   * them.
   */
  protected uninterrupted = 0;
  readonly #isDue: () => boolean;
  readonly #maxDepth: number;
  readonly #fuel: number;
  readonly #extraFuel: (() => number) | undefined;
  #limit: number;
  #total: number;
  #room: number;
  /** Fuel used since the run last had a chance to yield. */
  #stretch = 0;
  #looks = 0;
  #leastHeapBytes = Infinity;
  /** The part of `fuel` that `charge` has used since the last `due`. */
  #charged = 0;

  constructor(environment: RunEnvironment) {
    this.#isDue = environment.due;
    this.#total = this.#limit = this.#fuel = environment.limits?.fuel ?? DEFAULT_FUEL;
    this.#extraFuel = environment.limits?.extraFuel;
    this.#room = environment.limits?.outputBytes ?? DEFAULT_OUTPUT;
    this.#maxDepth = environment.limits?.depth ?? DEFAULT_DEPTH;
  }

  /** Charges the loop iterations so far, resets `fuel`, and returns whether the run should yield. */
  due(): boolean {
    // `charge` also lowers `fuel`, but its units are already counted.
    const ticks = TICKS_PER_LOOK - this.fuel - this.#charged;
    const pausing = this.uninterrupted === 0;
    this.charge(pausing ? ticks : ticks * CALLBACK_WEIGHT);
    this.fuel = TICKS_PER_LOOK;
    this.#charged = 0;
    if (++this.#looks >= LOOKS_PER_HEAP_CHECK) this.#checkHeap();
    if (!pausing) return false;
    this.#stretch = 0;
    return this.#isDue();
  }

  protected get usedFuel(): number {
    return this.#limit - this.#total;
  }

  /** Charges fuel before work is done: about one unit per element or per 16 characters. */
  charge(units: number): void {
    this.fuel -= units;
    this.#charged += units;
    if ((this.#total -= units) < 0) this.#refuel();
    if ((this.#stretch += units) > MAX_STRETCH) {
      throw new LimitFault("too much work without a pause: a single function call exceeded its work budget");
    }
  }

  /** Counts a string against the output limit before it is built. */
  chargeText(length: number): void {
    if (length > MAX_TEXT) throw new LimitFault(`the template builds a string of more than ${MAX_TEXT >> 20} MiB`);
    if ((this.#room -= length) < 0) throw new LimitFault("the template produces too much text (output limit reached)");
  }

  enter(): void {
    this.charge(2);
    if (++this.depth > this.#maxDepth) throw new LimitFault(`calls are nested more than ${this.#maxDepth} deep`);
  }

  charged(o: string): string {
    if (o.length > 1024) this.chargeText(o.length);
    return o;
  }

  /**
   * Checks the size of a string that grows in a loop, and flattens it so that V8 can free its many parts. Returns the
   * length at which to call this again.
   */
  settle(o: string): number {
    if (o.length > MAX_TEXT) this.chargeText(o.length);
    this.charge(o.length >> 8);
    // Reading a character makes V8 flatten a concatenated string.
    o.charCodeAt(o.length - 1);
    return o.length + Math.max(16_384, o.length >> 2);
  }

  cat(a: string, b: string): string {
    const length = a.length + b.length;
    if (length > 1024) {
      if (length > MAX_TEXT) this.chargeText(length);
      // Concatenation copies nothing. Charging the shorter operand is enough to stop a string that keeps doubling.
      this.chargeText(Math.min(a.length, b.length));
    }
    // Rejoin the bytes of a UTF-8 character that was split. Skip long strings, because the check would flatten them.
    if (b.length < 1024 && startsWithByte(b)) return joinedBytes(a + b);
    return a + b;
  }

  /**
   * Like `cat`, for a `text` that is already concatenated and has no split UTF-8 character. `shorter` is at least the
   * length of the shorter operand.
   */
  grown(text: string, shorter: number): string {
    if (text.length > MAX_TEXT) this.chargeText(text.length);
    this.chargeText(shorter);
    return text;
  }

  #refuel(): void {
    const limit = this.#fuel + (this.#extraFuel?.() ?? 0);
    this.#total += limit - this.#limit;
    this.#limit = limit;
    if (this.#total < 0) throw new LimitFault("the template exceeded its work budget (fuel limit reached)");
  }

  #checkHeap(): void {
    this.#looks = 0;
    const used = usedHeapBytes();
    this.#leastHeapBytes = Math.min(this.#leastHeapBytes, used);
    if (used > HEAP_LIMIT_BYTES * MAX_HEAP && used - this.#leastHeapBytes > HEAP_LIMIT_BYTES * MAX_OWN_HEAP) {
      throw new MemoryFault("the template exceeded the memory limit");
    }
  }
}

/**
 * The controller's event bus. All subscribers see events in the same order: an event published by a handler is queued
 * until the current event has reached everyone. If a handler throws, the error is counted and reported, and the other
 * subscribers still get the event.
 *
 * A deferred subscription gets its events in order too, but a few event loop turns later. So a change is already on its
 * way to the pods before the components that only report on it run.
 */
import type { BusEvent, BusEventOf, BusEventType } from "../../../machines/controller/events.ts";

export interface BusMetrics {
  readonly published: number;
  /** The number of queued events. */
  readonly depth: number;
  /** Longest time in ms that an event waited in the FIFO, since the start. */
  readonly maxAgeMs: number;
  /** Handler failures by subscriber name. */
  readonly failures: Readonly<Record<string, number>>;
  /** The number of active subscriptions and observers. */
  readonly subscribers: number;
}

/** Where an event came from. Passed to observers. */
export interface Origin {
  /** The component that published the event; "" if it did not come from a state machine. */
  readonly source: string;
  /** The event whose handler published this one; undefined if a timer or an external response caused it. */
  readonly cause: BusEvent | undefined;
}

export interface BusOptions {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Called when a subscriber throws. Must not throw itself. */
  readonly onFailure: (subscriber: string, event: BusEvent, error: unknown) => void;
}

export interface SubscribeOptions {
  /** Event types that are delivered a few event loop turns later, after more urgent work has started. Default: none. */
  readonly deferred?: readonly BusEventType[];
}

interface Subscription {
  readonly name: string;
  readonly handle: (event: BusEvent, origin: Origin) => void;
  readonly deferred: readonly BusEventType[];
  active: boolean;
}

interface Entry extends Origin {
  readonly event: BusEvent;
  readonly at: number;
  /** The deferred subscription that this entry is for; undefined for the regular delivery. */
  readonly only?: Subscription;
}

export class Bus {
  readonly #options: BusOptions;
  readonly #byType = new Map<BusEventType, Subscription[]>();
  readonly #all: Subscription[] = [];
  readonly #failures = new Map<string, number>();
  #queue: Entry[] = [];
  #deferred: Entry[] = [];
  #delivering: BusEvent | undefined;
  #head = 0;
  #draining = false;
  #published = 0;
  #maxAgeMs = 0;

  constructor(options: BusOptions) {
    this.#options = options;
  }

  /** Delivers the event before returning. When called from a handler, queues it behind the current delivery. */
  publish(event: BusEvent, source = ""): void {
    this.#published += 1;
    this.#queue.push({ event, at: this.#options.now(), source, cause: this.#delivering });
    this.#drain();
  }

  /** Subscribes to the given event types. Returns a function that unsubscribes at once, even during a delivery. */
  subscribe<T extends BusEventType>(
    name: string,
    types: readonly T[],
    handle: (event: BusEventOf<T>) => void,
    { deferred = [] }: SubscribeOptions = {},
  ): () => void {
    const subscription: Subscription = { name, handle: handle as (event: BusEvent) => void, deferred, active: true };
    for (const type of types) this.#byType.set(type, [...(this.#byType.get(type) ?? []), subscription]);
    return () => {
      subscription.active = false;
      for (const type of types) {
        this.#byType.set(
          type,
          (this.#byType.get(type) ?? []).filter((other) => other !== subscription),
        );
      }
    };
  }

  /** Receives every event before the subscribers do. Meant for state trackers and logs, which publish nothing. */
  observe(name: string, handle: (event: BusEvent, origin: Origin) => void): () => void {
    const subscription: Subscription = { name, handle, deferred: [], active: true };
    this.#all.push(subscription);
    return () => {
      subscription.active = false;
      this.#all.splice(this.#all.indexOf(subscription), 1);
    };
  }

  metrics(): BusMetrics {
    return {
      published: this.#published,
      depth: this.#queue.length - this.#head + this.#deferred.length,
      maxAgeMs: this.#maxAgeMs,
      failures: Object.fromEntries(this.#failures),
      subscribers: new Set([this.#all, ...this.#byType.values()].flat()).size,
    };
  }

  #drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    try {
      for (let entry = this.#queue[this.#head]; entry !== undefined; entry = this.#queue[this.#head]) {
        this.#head += 1;
        this.#delivering = entry.event;
        if (entry.only !== undefined) {
          this.#hand(entry.only, entry);
          continue;
        }
        this.#maxAgeMs = Math.max(this.#maxAgeMs, this.#options.now() - entry.at);
        this.#deliver(entry);
      }
    } finally {
      this.#delivering = undefined;
      this.#queue = [];
      this.#head = 0;
      this.#draining = false;
    }
  }

  #deliver(entry: Entry): void {
    for (const subscription of this.#all.slice()) this.#hand(subscription, entry);
    for (const subscription of this.#byType.get(entry.event.type) ?? []) {
      if (subscription.deferred.includes(entry.event.type)) this.#keep({ ...entry, only: subscription });
      else this.#hand(subscription, entry);
    }
  }

  #keep(entry: Entry): void {
    this.#deferred.push(entry);
    if (this.#deferred.length > 1) return;
    // Wait two turns, so that requests which are sent at the end of this turn go out first.
    setImmediate(() => {
      setImmediate(() => {
        this.#queue.push(...this.#deferred);
        this.#deferred = [];
        this.#drain();
      });
    });
  }

  #hand(subscription: Subscription, { event, source, cause }: Entry): void {
    if (!subscription.active) return;
    try {
      subscription.handle(event, { source, cause });
    } catch (error) {
      this.#failures.set(subscription.name, (this.#failures.get(subscription.name) ?? 0) + 1);
      this.#options.onFailure(subscription.name, event, error);
    }
  }
}

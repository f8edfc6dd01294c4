/**
 * The Kubernetes Events that are waiting to be written. A warning is written when it appears, repeated while it is
 * active, and followed by a Normal Event when it is resolved. Warnings with the same object, reason and message are one
 * Event. It does no I/O.
 */
import type { EventSubject } from "../../adapters/kube/index.ts";
import { FairQueue, type QueuePosition } from "./fair-queue.ts";

export interface Warning {
  readonly object: EventSubject;
  /** One CamelCase word. */
  readonly reason: string;
  readonly message: string;
}

export interface EventWrite extends Warning, QueuePosition {
  /** A `note` reports something that happened once. */
  readonly kind: "warning" | "repeat" | "resolution" | "note";
  readonly type: "Warning" | "Normal";
}

/** A namespace with this many waiting Events gets no more notes or resolutions. Active warnings are never dropped. */
const MAX_WAITING = 1_000;

const objectKey = ({ apiVersion, kind, namespace, name, uid }: EventSubject): string =>
  [apiVersion, kind, namespace, name, uid].join("\0");
const reasonKey = ({ object, reason }: Warning): string => `${objectKey(object)}\0${reason}`;
const warningKey = (warning: Warning): string => `${reasonKey(warning)}\0${warning.message}`;

const typeOf = (kind: EventWrite["kind"]): EventWrite["type"] =>
  kind === "warning" || kind === "repeat" ? "Warning" : "Normal";

function toWrite(kind: EventWrite["kind"], event: Warning, type = typeOf(kind)): EventWrite {
  const key = `${type}\0${event.reason}\0${event.message}`;
  return { ...event, kind, type, namespace: event.object.namespace, objectKey: objectKey(event.object), key };
}

export class EventQueue {
  readonly #active = new Map<string, ReadonlyMap<string, Warning>>();
  readonly #waiting = new FairQueue<EventWrite>();
  /** Repeats of active warnings. They are written only while nothing else waits. */
  readonly #repeats = new FairQueue<EventWrite>();
  /** Called when an empty queue gets work. */
  onQueued = (): void => {};

  /**
   * Sets the active warnings of a source. Its earlier warnings that are missing get a Normal Event with
   * `resolvedReason`. A source is any name under which a caller groups its warnings.
   */
  state(source: string, warnings: readonly Warning[], resolvedReason = "Resolved"): void {
    const before = this.#active.get(source);
    if (warnings.length === 0 && before === undefined) return;
    const after = new Map(warnings.map((warning) => [warningKey(warning), warning]));
    if (after.size === 0) this.#active.delete(source);
    else this.#active.set(source, after);
    for (const [key, warning] of after) if (before?.has(key) !== true) this.#add(toWrite("warning", warning));
    const reasons = new Set(warnings.map(reasonKey));
    for (const [key, warning] of before ?? []) {
      if (after.has(key)) continue;
      const write = toWrite("warning", warning);
      this.#repeats.delete(write);
      if (this.#isFull(write.namespace)) {
        this.#waiting.delete(write);
      }
      // A warning that only changed its message is not resolved.
      else if (!reasons.has(reasonKey(warning))) {
        const message = `${warning.reason} is resolved: ${warning.message}`;
        this.#add(toWrite("resolution", { object: warning.object, reason: resolvedReason, message }));
      }
    }
  }

  /** Whether the source has an active warning. */
  hasActiveWarning(source: string): boolean {
    return this.#active.has(source);
  }

  /** Queues an Event that is neither repeated nor resolved. */
  note(event: Warning, type?: EventWrite["type"]): void {
    if (!this.#isFull(event.object.namespace)) this.#add(toWrite("note", event, type));
  }

  /**
   * Call when this replica becomes leader. Discards the waiting Events, which the previous leader has written, and
   * queues the active warnings, which it may not have written. Set `keepNotes` if no other leader has seen the waiting
   * one-time Events.
   */
  beginTerm(keepNotes: boolean): void {
    this.#repeats.clear();
    for (const write of this.#waiting.clear()) if (keepNotes && write.kind === "note") this.#add(write);
    for (const warning of this.#allActive()) this.#add(toWrite("warning", warning));
  }

  /** Queues every active warning again, unless the previous round is still being written. */
  repeat(): void {
    if (!this.#repeats.isEmpty) return;
    for (const warning of this.#allActive()) this.#add(toWrite("repeat", warning));
  }

  get hasWork(): boolean {
    return !this.#waiting.isEmpty || !this.#repeats.isEmpty;
  }

  /** The next Event to write. It stays in the queue until `done`. */
  next(): EventWrite | undefined {
    return this.#waiting.peek() ?? this.#repeats.peek();
  }

  done(write: EventWrite): void {
    this.#queueFor(write).delete(write);
  }

  #queueFor({ kind }: EventWrite): FairQueue<EventWrite> {
    return kind === "repeat" ? this.#repeats : this.#waiting;
  }

  #allActive(): Iterable<Warning> {
    return this.#active.values().flatMap((warnings) => warnings.values());
  }

  #isFull(namespace: string): boolean {
    return this.#waiting.sizeOf(namespace) >= MAX_WAITING;
  }

  #add(write: EventWrite): void {
    const { hasWork } = this;
    this.#queueFor(write).add(write);
    if (!hasWork) this.onQueued();
  }
}

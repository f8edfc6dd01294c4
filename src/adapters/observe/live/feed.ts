/**
 * Sends ten updates (frames) per second to each open live page, the controller's web view at `/live`. Frames have a
 * bounded size, so a page keeps up with any event rate.
 *
 * Frames hold only names, counts and ids. Event messages are left out, because they may quote template output. Without
 * a connected page, nothing is inspected and no timer runs.
 */
import { interval } from "rxjs";
import type { Observable, Subscription } from "rxjs";
import type { AnyActorRef, InspectionEvent } from "xstate";
import type { ActorStates } from "./actor-states.ts";
import type { EventHistory, Slot } from "../tracing/event-history.ts";
import { type ChangeLog, NEWEST_RENDERS } from "../tracing/change-log.ts";

/** One attached page. */
export interface Page {
  write(frame: string): void;
  /** Returns the number of bytes that are buffered but not yet sent. */
  backlog(): number;
}

export interface LiveSources {
  readonly history: EventHistory;
  readonly traces: ChangeLog;
  /** Milliseconds since the Unix epoch. */
  readonly wallClock: () => number;
  readonly actorStates: ActorStates;
  /** Describes this controller. Sent only in full frames. */
  readonly about: () => object;
  /** Returns the data for the page's panels, such as stores and pods. Polled twice a second. */
  readonly panels: () => object;
  /** Default: every 100 ms. */
  readonly ticks?: Observable<unknown>;
}

const TICK_MS = 100;
const TICKS_BETWEEN_PANELS = 5;
const TICKS_BETWEEN_HEARTBEATS = 30;
/** Maximum number of individual events in a frame. Further events are sent only as counts by type. */
const MAX_TICK_EVENTS = 40;
const MAX_INITIAL_EVENTS = 150;
/** A page with more unsent bytes than this gets no frames until it has caught up. */
const BACKLOG_LIMIT = 1 << 20;

/** The event fields that are safe to send: numbers, names and constants. */
const SAFE_FIELDS: ReadonlySet<string> = new Set(
  (
    "alias count revision reason reasons coalescible planId seq iteration deployment total succeeded failed pending pod name mode " +
    "epoch generation verify pods candidates"
  ).split(" "),
);

export interface FeedEvent {
  readonly number: number;
  readonly at: number;
  readonly type: string;
  readonly source: string;
  readonly id: string;
  readonly fields: Readonly<Record<string, unknown>>;
}

export function toFeedEvent({ number, at, source, correlation, event }: Slot): FeedEvent {
  const fields: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(event)) {
    if (!SAFE_FIELDS.has(key)) continue;
    fields[key] = Array.isArray(value) && value.some((item) => typeof item === "object") ? value.length : value;
  }
  return { number, at, type: event.type, source, id: correlation, fields };
}

/** Selects at most `limit` events, oldest first. Each event type gets an equal share. */
export function choose(slots: readonly Slot[], limit: number): readonly Slot[] {
  if (slots.length <= limit) return slots;
  const kinds = new Map<string, number>();
  for (const { event } of slots) kinds.set(event.type, (kinds.get(event.type) ?? 0) + 1);
  const share = Math.max(1, Math.floor(limit / kinds.size));
  const taken = new Map<string, number>();
  const chosen: Slot[] = [];
  for (const slot of slots.toReversed()) {
    const count = taken.get(slot.event.type) ?? 0;
    if (count >= share) continue;
    taken.set(slot.event.type, count + 1);
    chosen.push(slot);
    if (chosen.length >= limit) break;
  }
  return chosen.reverse();
}

const frame = (name: string, data: object): string => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;

interface Attached {
  readonly page: Page;
  /** The page missed frames, so it needs a full frame next. */
  behind: boolean;
}

export class LiveFeed {
  readonly #sources: LiveSources;
  readonly #pages = new Set<Attached>();
  readonly #inspectors = new Set<(event: InspectionEvent) => void>();
  #running: Subscription | undefined;
  #sentEvents = 0;
  #sentRevision = -1;
  #panels = "";
  #tick = 0;
  #silent = 0;
  /** The number of events that were sent only as counts. */
  summarized = 0;

  constructor(sources: LiveSources) {
    this.#sources = sources;
  }

  get pages(): number {
    return this.#pages.size;
  }

  /** Sends the page a full frame and then updates. Returns a function that disconnects it. */
  attach(page: Page): () => void {
    this.#start();
    const attached: Attached = { page, behind: false };
    // Flush pending changes to the other pages first, so that all pages continue from the same point.
    this.#advance();
    this.#pages.add(attached);
    page.write(this.#fullFrame());
    return () => {
      this.#pages.delete(attached);
      this.#stopIfUnused();
    };
  }

  /** Subscribes to XState's raw inspection events. Returns a function that unsubscribes. */
  inspect(listener: (event: InspectionEvent) => void): () => void {
    this.#inspectors.add(listener);
    this.#start();
    return () => {
      this.#inspectors.delete(listener);
      this.#stopIfUnused();
    };
  }

  /** Returns the running actors, for a newly connected inspector. */
  actors(): readonly AnyActorRef[] {
    return this.#sources.actorStates.actors();
  }

  wallClock(): number {
    return this.#sources.wallClock();
  }

  close(): void {
    this.#pages.clear();
    this.#inspectors.clear();
    this.#stopIfUnused();
  }

  #start(): void {
    if (this.#running !== undefined) return;
    const { actorStates, history, traces } = this.#sources;
    actorStates.open((event) => {
      for (const listener of this.#inspectors) listener(event);
    });
    this.#sentEvents = history.count;
    this.#sentRevision = traces.revision;
    this.#running = (this.#sources.ticks ?? interval(TICK_MS)).subscribe({
      next: () => this.#advance(),
      error: () => this.close(),
    });
  }

  #stopIfUnused(): void {
    if (this.#pages.size > 0 || this.#inspectors.size > 0) return;
    this.#running?.unsubscribe();
    this.#running = undefined;
    this.#sources.actorStates.close();
  }

  #fullFrame(): string {
    const { history, traces, actorStates, about, panels } = this.#sources;
    const slots = choose(history.since(0), MAX_INITIAL_EVENTS);
    return frame("full", {
      about: about(),
      count: history.count,
      events: slots.map(toFeedEvent),
      actors: actorStates.all(),
      lives: traces.list().slice(0, NEWEST_RENDERS),
      panels: panels(),
    });
  }

  #advance(): void {
    const { history, traces, actorStates } = this.#sources;
    const { changed, gone } = actorStates.takeChanges();
    if (this.#pages.size === 0) {
      this.#sentEvents = history.count;
      this.#sentRevision = traces.revision;
      return;
    }
    this.#tick += 1;
    const slots = history.since(this.#sentEvents);
    const left = history.count - this.#sentEvents;
    const chosen = choose(slots, MAX_TICK_EVENTS);
    this.summarized += left - chosen.length;
    this.#sentEvents = history.count;
    const flows: Record<string, number> = {};
    for (const { source, event } of slots) {
      const key = `${source} ${event.type}`;
      flows[key] = (flows[key] ?? 0) + 1;
    }
    const changedTraces = traces.list(this.#sentRevision).slice(0, NEWEST_RENDERS);
    this.#sentRevision = traces.revision;
    const panels = this.#panelsIfNew();
    this.#silent += 1;
    if (chosen.length + changed.length + gone.length + changedTraces.length === 0 && panels === undefined) {
      if (this.#silent < TICKS_BETWEEN_HEARTBEATS) return;
    }
    this.#silent = 0;
    const text = frame("tick", {
      count: history.count,
      left: left - chosen.length,
      events: chosen.map(toFeedEvent),
      flows,
      actors: changed,
      gone,
      lives: changedTraces,
      ...(panels !== undefined && { panels }),
    });
    for (const attached of this.#pages) this.#send(attached, text);
  }

  #send(attached: Attached, text: string): void {
    const backlog = attached.page.backlog();
    if (attached.behind) {
      if (backlog > 0) return;
      attached.behind = false;
      attached.page.write(this.#fullFrame());
    } else if (backlog > BACKLOG_LIMIT) {
      attached.behind = true;
    } else {
      attached.page.write(text);
    }
  }

  #panelsIfNew(): object | undefined {
    if (this.#tick % TICKS_BETWEEN_PANELS !== 0) return undefined;
    const panels = this.#sources.panels();
    const text = JSON.stringify(panels);
    if (text === this.#panels) return undefined;
    this.#panels = text;
    return panels;
  }
}

/**
 * Tracks which watches of a configuration may be missing changes, and what all stores held when each was interrupted.
 * Templates then tell the routes that a stale policy kind has seen from those that it has not.
 */
import type { StoreSnapshot, WatchGap } from "../../stores/types.ts";
import { type Acquired, isUpToDate, type Watch } from "./watch-pool.ts";

interface OpenGap extends WatchGap {
  isStale: boolean | undefined;
  readonly decide: () => void;
}

export class WatchGaps {
  readonly #watches: readonly Acquired[];
  readonly #accepted: () => StoreSnapshot;
  readonly #gaps = new Map<Watch, OpenGap>();
  #unsubscribers: (() => void)[] = [];
  #last: { readonly plain: StoreSnapshot; readonly marked: StoreSnapshot } | undefined;

  constructor(watches: readonly Acquired[], accepted: () => StoreSnapshot) {
    this.#watches = watches;
    this.#accepted = accepted;
  }

  tracks(watch: Watch): boolean {
    return this.#watches.some((each) => each.watch.value === watch);
  }

  /** Call it once every watch is up to date, or tracked by the previous configuration. */
  start(previous: WatchGaps | undefined): void {
    this.#unsubscribers = this.#watches.map(({ watch: { value: watch } }) => {
      this.#update(watch, previous && previous.#gaps.get(watch)?.before);
      return watch.onStatus(() => this.#update(watch));
    });
  }

  stop(): void {
    for (const unsubscribe of this.#unsubscribers) unsubscribe();
    for (const gap of this.#gaps.values()) settle(gap, true);
  }

  /** Adds the open gaps to a snapshot. The result stays the same object while neither changes. */
  mark(plain: StoreSnapshot): StoreSnapshot {
    if (this.#gaps.size === 0) return plain;
    if (this.#last?.plain !== plain) {
      const byAlias = this.#watches.flatMap(({ watch, requests }) => {
        const gap = this.#gaps.get(watch.value);
        return gap === undefined ? [] : requests.map(({ alias }) => [alias, gap] as const);
      });
      this.#last = { plain, marked: plain.withGaps(new Map(byAlias)) };
    }
    return this.#last.marked;
  }

  #update(watch: Watch, inherited?: StoreSnapshot): void {
    let gap = this.#gaps.get(watch);
    if (isUpToDate(watch)) {
      if (gap !== undefined) settle(gap, false);
      this.#gaps.delete(watch);
    } else {
      gap ??= openGap(inherited ?? this.#accepted());
      this.#gaps.set(watch, gap);
      if (watch.health() !== "reconnecting") settle(gap, true);
    }
    this.#last = undefined;
  }
}

function openGap(before: StoreSnapshot): OpenGap {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { before, isStale: undefined, decided: promise, decide: resolve };
}

/** A stale gap stays stale after its watch recovers, because the snapshots that carry it lack the missed changes. */
function settle(gap: OpenGap, isStale: boolean): void {
  gap.isStale ??= isStale;
  gap.decide();
}

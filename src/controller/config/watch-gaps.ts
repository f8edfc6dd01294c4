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

export interface WatchGapsDeps {
  readonly snapshot: () => StoreSnapshot;
  /** Applies the quarantine. */
  readonly accept: (snapshot: StoreSnapshot) => StoreSnapshot;
  readonly attachesTo: (alias: string) => readonly string[];
}

export class WatchGaps {
  readonly #watches: readonly Acquired[];
  readonly #deps: WatchGapsDeps;
  /** The watches of policies, with the aliases that they attach to. */
  readonly #policies: readonly { readonly watch: Watch; readonly targets: readonly string[] }[];
  readonly #gaps = new Map<Watch, OpenGap>();
  #unsubscribers: (() => void)[] = [];
  #previous: StoreSnapshot | undefined;
  #last: { readonly plain: StoreSnapshot; readonly marked: StoreSnapshot } | undefined;

  constructor(watches: readonly Acquired[], deps: WatchGapsDeps) {
    this.#watches = watches;
    this.#deps = deps;
    this.#policies = watches
      .map(({ watch, requests }) => ({
        watch: watch.value,
        targets: requests.flatMap(({ alias }) => deps.attachesTo(alias)),
      }))
      .filter(({ targets }) => targets.length > 0);
  }

  tracks(watch: Watch): boolean {
    return this.#watches.some((each) => each.watch.value === watch);
  }

  isFailing(alias: string): boolean {
    return this.#watches.some(
      ({ watch, requests }) => watch.value.isFailing() && requests.some((each) => each.alias === alias),
    );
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

  /** The stores with their open gaps. The result stays the same object while neither changes. */
  snapshot(): StoreSnapshot {
    const plain = this.#deps.snapshot();
    this.#confirmPolicies(plain);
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

  /** A dead connection looks like a quiet one, and would hide the policy of a new target until the idle limit. */
  #confirmPolicies(current: StoreSnapshot): void {
    const previous = this.#previous ?? current;
    this.#previous = current;
    const hasChanged = (alias: string): boolean => current.alias(alias)?.revision !== previous.alias(alias)?.revision;
    for (const { watch, targets } of this.#policies) {
      if (this.#gaps.has(watch) || !targets.some(hasChanged)) continue;
      watch.reconnectIfQuiet();
      // The gap that this has opened starts before the change.
      if (this.#gaps.delete(watch)) this.#update(watch, this.#deps.accept(previous));
    }
  }

  #update(watch: Watch, inherited?: StoreSnapshot): void {
    let gap = this.#gaps.get(watch);
    if (isUpToDate(watch)) {
      if (gap !== undefined) settle(gap, false);
      this.#gaps.delete(watch);
    } else {
      gap ??= openGap(inherited ?? this.#deps.accept(this.#deps.snapshot()));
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

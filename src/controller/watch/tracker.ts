/** Answers the templates' questions about unconfirmed changes, for the renders of one snapshot. */
import { findChange, type KubeObject } from "../../engine/stores/index.ts";
import type { AliasView, ChangeQuery, ChangeState, ChangeTracker, StoreSnapshot } from "../../engine/stores/types.ts";

export interface Served {
  /** Each object as it was last rendered without waiting for policies. */
  readonly snapshot: StoreSnapshot;
  /** For each revision whose successor waits, the objects of its alias from before that wait. */
  readonly peers: ReadonlyMap<KubeObject, AliasView>;
}

/** What is served after a render in which these objects waited. */
export function advanceServed(
  before: Served,
  rendered: StoreSnapshot,
  waiting: readonly { readonly alias: string; readonly id: string }[],
): Served {
  const kept = waiting.map(({ alias, id }) => ({
    alias,
    id,
    object: before.snapshot.alias(alias)?.get(id),
    stored: true,
  }));
  const peers = new Map<KubeObject, AliasView>();
  for (const { alias, object } of kept) {
    if (object !== undefined) peers.set(object, before.peers.get(object) ?? before.snapshot.alias(alias)!);
  }
  return { snapshot: rendered.overlay(kept).withTracker(undefined), peers };
}

export class Tracker implements ChangeTracker {
  readonly served: StoreSnapshot;
  readonly peers: Served["peers"];
  readonly confirm: ChangeTracker["confirm"];
  readonly isPolicyKind: ChangeTracker["isPolicyKind"];
  hasWaited = false;
  readonly #currentState: ChangeTracker["stateOf"];
  readonly #answers = new Map<string, { readonly object: KubeObject | undefined; readonly state: ChangeState }>();
  /** The first answers after the commit, for revisions that the committed render did not ask about. */
  readonly #laterAnswers = new WeakMap<KubeObject, Map<string, ChangeState>>();
  #isCommitted = false;

  constructor(served: Served, source: Pick<ChangeTracker, "stateOf" | "confirm" | "isPolicyKind">) {
    this.served = served.snapshot;
    this.peers = served.peers;
    this.#currentState = source.stateOf;
    this.confirm = source.confirm;
    this.isPolicyKind = source.isPolicyKind;
  }

  /** Freezes the answers. The fast lane renders a committed snapshot again, and needs the same routes from it. */
  commit(): void {
    this.#isCommitted = true;
  }

  stateOf(query: ChangeQuery, snapshot: StoreSnapshot): ChangeState | undefined {
    const key = JSON.stringify(query);
    const object = findChange(snapshot, query)?.current;
    const known = this.#answers.get(key);
    if (this.#isCommitted && known !== undefined && known.object === object) return known.state;
    const state =
      this.#isCommitted && object !== undefined
        ? this.#laterState(object, query, snapshot)
        : this.#currentState(query, snapshot);
    if (state !== undefined && !this.#isCommitted) this.#answers.set(key, { object, state });
    this.hasWaited ||= state === "pending" || state === "failed";
    return state;
  }

  /**
   * The fast lane adds later changes one by one. If a route's answer changed between two trials, the difference would
   * count against the next change, such as an endpoint's. An answer holds for one revision of the policies.
   */
  #laterState(object: KubeObject, query: ChangeQuery, snapshot: StoreSnapshot): ChangeState | undefined {
    const key = JSON.stringify([query, snapshot.alias(query.watch)?.revision]);
    const answers = this.#laterAnswers.get(object) ?? new Map<string, ChangeState>();
    const state = answers.get(key) ?? this.#currentState(query, snapshot);
    if (state !== undefined) this.#laterAnswers.set(object, answers.set(key, state));
    return state;
  }
}

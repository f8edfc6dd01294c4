/** The read of one watch in one namespace that one revision of an object needs. */
import { HOLD_LIMIT_MS } from "../../../machines/controller/changeHold.ts";
import type { Clock } from "../../adapters/kube/index.ts";
import type { AliasView, ChangeState, StoreSnapshot } from "../../engine/stores/types.ts";
import type { ChangeHold } from "./change-hold.ts";
import type { ReadRequest, WatchReads } from "./watch-reads.ts";

export interface PolicyReadOptions {
  readonly reads: WatchReads;
  readonly namespace: string;
  readonly trustsWatch: boolean;
  readonly clock: Clock;
  readonly hold: ChangeHold;
  /** The policies that the watch has now. Undefined if their kind is not installed. */
  readonly currentPolicies: () => AliasView | undefined;
  readonly requestRender: () => void;
}

export class PolicyRead implements ReadRequest {
  readonly reads: WatchReads;
  readonly namespace: string;
  readonly trustsWatch: boolean;
  state: ChangeState = "pending";
  /** A template has gone on without the result, so the result needs another render. */
  isAwaited = false;
  /** The changes that came with this one have gone ahead, so holding later ones would keep nothing together. */
  isOvertaken = false;
  readonly #options: PolicyReadOptions;
  readonly #startedAt: number;
  readonly #answer = Promise.withResolvers<void>();
  #confirmedPolicies: AliasView | undefined;

  constructor(options: PolicyReadOptions) {
    this.#options = options;
    this.reads = options.reads;
    this.namespace = options.namespace;
    this.trustsWatch = options.trustsWatch;
    this.#startedAt = options.clock.now();
  }

  /** Resolves at the first result. */
  get answered(): Promise<void> {
    return this.#answer.promise;
  }

  /** A confirmation does not count for an older snapshot that lacks one of the namespace's policies. */
  stateIn(snapshot: StoreSnapshot): ChangeState {
    const confirmed = this.#confirmedPolicies;
    const rendered = confirmed && snapshot.alias(confirmed.alias);
    if (confirmed === undefined || rendered === undefined || rendered.revision >= confirmed.revision) return this.state;
    const outdated = findOutdatedNamespaces(rendered, confirmed);
    // Cluster-scoped policies have the namespace "".
    const lacksPolicy = this.namespace === "" ? outdated.size > 0 : outdated.has(this.namespace) || outdated.has("");
    return lacksPolicy ? "pending" : "confirmed";
  }

  onResult(isConfirmed: boolean): void {
    const { hold, currentPolicies, requestRender } = this.#options;
    const previous = this.state;
    this.reportIfOverdue();
    this.state = isConfirmed ? "confirmed" : "failed";
    if (isConfirmed) {
      this.#confirmedPolicies = currentPolicies();
      hold.noteFinished(this);
    }
    this.#answer.resolve();
    if (this.isAwaited && this.state !== previous) requestRender();
  }

  onFailure(): void {
    this.#options.hold.noteFailing(this);
  }

  /** A read can be overdue without failing: it may queue behind another list, or wait for a watch that lags. */
  reportIfOverdue(): void {
    if (this.state === "pending" && this.#options.clock.now() - this.#startedAt >= HOLD_LIMIT_MS) this.onFailure();
  }

  withdraw(): void {
    this.reads.withdraw(this);
    this.isAwaited = false;
    if (this.state === "pending") this.onResult(false);
    this.#options.hold.noteFinished(this);
  }
}

/** All reads of a batch compare the same two views. */
const outdatedNamespaces = new WeakMap<AliasView, WeakMap<AliasView, ReadonlySet<string>>>();

/** The namespaces in which a policy was created or edited between two views. */
function findOutdatedNamespaces(older: AliasView, newer: AliasView): ReadonlySet<string> {
  const known = outdatedNamespaces.get(older) ?? new WeakMap<AliasView, ReadonlySet<string>>();
  outdatedNamespaces.set(older, known);
  if (!known.has(newer)) {
    const written = newer.changesSince(older).filter(({ after }) => after !== undefined);
    known.set(newer, new Set(written.map(({ id }) => id.slice(0, id.indexOf("/")))));
  }
  return known.get(newer)!;
}

/** Tells the `changeHold` machine what each pass of a render went without, and selects the next pass's objects. */
import type { KubeObject, StoreSnapshot } from "../../engine/stores/types.ts";
import type { ChangeHold } from "./change-hold.ts";
import type { Withdrawal } from "./kept-policies.ts";
import { listNewPolicies, type RenderedPass } from "./new-policies.ts";
import type { PolicyRead } from "./policy-read.ts";
import type { WatchReads } from "./watch-reads.ts";

/**
 * Called after each pass of a render, which rendered `accept(pass.watched)`. Resolves with the watched objects for
 * another pass, if one is needed. `observe` returns the newest ones.
 */
export type AwaitPolicies = (
  pass: RenderedPass,
  accept: (watched: StoreSnapshot) => StoreSnapshot,
  observe: () => StoreSnapshot,
) => Promise<StoreSnapshot | undefined>;

export interface HeldRenderDeps {
  readonly hold: ChangeHold;
  readonly attachesTo: (alias: string) => readonly string[];
  readonly watches: readonly WatchReads[];
  /** The withdrawals that the newest snapshot has gained since the last call. */
  readonly takeNewWithdrawals: () => Withdrawal[];
  /** The reads that templates went on without. */
  readonly listMissedReads: (snapshot: StoreSnapshot) => Set<PolicyRead>;
  readonly hasFailingRead: () => boolean;
}

/** A kept policy may not fit a target that was edited with it, such as one that has lost the rule that it names. */
function hasEditedTarget({ namespace, targetAliases }: Withdrawal, watched: StoreSnapshot): boolean {
  const served = watched.tracker?.served ?? watched;
  return targetAliases
    .flatMap((alias) => watched.alias(alias)!.changesSince(served.alias(alias)))
    .some(({ id, before, after }) => id.startsWith(`${namespace}/`) && before !== undefined && after !== undefined);
}

export class HeldRender {
  /** The objects that it has taken ahead of others. */
  readonly joined: KubeObject[] = [];
  readonly #deps: HeldRenderDeps;
  readonly #signal: AbortSignal;
  readonly #reads = new Set<PolicyRead>();
  /** Those that are new in the running pass. */
  #withdrawals: Withdrawal[];
  #isKnownToHold = false;

  constructor(deps: HeldRenderDeps, withdrawals: Withdrawal[], signal: AbortSignal) {
    this.#deps = deps;
    this.#withdrawals = withdrawals;
    this.#signal = signal;
  }

  async awaitPolicies(...[pass, accept, observe]: Parameters<AwaitPolicies>): ReturnType<AwaitPolicies> {
    const { hold, watches, takeNewWithdrawals, listMissedReads } = this.#deps;
    const { watched } = pass;
    const missed = listMissedReads(accept(watched));
    const withdrawals = this.#withdrawals.splice(0).filter((each) => hasEditedTarget(each, watched));
    const needsNewRead = withdrawals.length > 0 || !missed.isSubsetOf(this.#reads);
    const hasFailingRead = this.#deps.hasFailingRead();
    const isWaiting = missed.values().some(({ state }) => state !== "confirmed");
    const isCutOff = isWaiting && watches.length > 0 && !watches.some(({ hasOpenStream }) => hasOpenStream);
    if (!needsNewRead && !hasFailingRead && !isCutOff) return undefined;

    this.#isKnownToHold = true;
    for (const read of missed) this.#reads.add(read);
    const awaitConnection = (signal: AbortSignal): Promise<void> =>
      Promise.race(watches.map((watch) => watch.awaitOpenStream(signal)));
    const reads = [...missed, ...withdrawals];
    const decision = await hold.decide(
      { needsNewRead, hasFailingRead, isCutOff, reads, awaitConnection },
      this.#signal,
    );
    if (decision === "release") return undefined;
    const confirmed = withdrawals.length === 0 ? this.#findConfirmed(pass, accept, observe) : undefined;
    if (confirmed !== undefined || decision === "repeatOnce") return confirmed ?? watched;
    // The newest snapshot can bring further edits to wait for.
    this.#withdrawals = takeNewWithdrawals();
    return observe();
  }

  end(): void {
    if (this.#isKnownToHold) this.#deps.hold.noteRenderEnded();
  }

  /** The objects of the pass, if need be with newer policies, provided that they have all that the reads confirmed. */
  #findConfirmed(...[pass, accept, observe]: Parameters<AwaitPolicies>): StoreSnapshot | undefined {
    const hasPolicies = (snapshot: StoreSnapshot): boolean => {
      const accepted = accept(snapshot);
      return this.#reads.values().every((read) => read.stateIn(accepted) === read.state);
    };
    if (hasPolicies(pass.watched)) return pass.watched;
    const namespaces = new Set(this.#reads.values().map(({ namespace }) => namespace));
    const joining = listNewPolicies(pass, observe(), namespaces, this.#deps.attachesTo);
    const joined = pass.watched.overlay(joining);
    if (!hasPolicies(joined)) return undefined;
    this.joined.push(...joining.flatMap(({ object }) => object ?? []));
    return joined;
  }
}

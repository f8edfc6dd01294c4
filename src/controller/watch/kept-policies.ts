/**
 * Keeps a policy on the targets that it has left, by its deletion or an edit, until their watches are confirmed. One
 * that lags may still have a route that was deleted first, which would be served without its guard.
 * See docs/adr/0060-stale-is-not-absent.md.
 */
import { isRecord } from "../../common/json.ts";
import { sameJson } from "../../engine/stores/index.ts";
import type { KubeObject, ObjectKey, OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import type { AwaitedRead } from "./change-hold.ts";
import { DeletedInputs } from "./deleted-inputs.ts";
import { hasForeignUsers } from "./foreign-users.ts";

/** Tells templates whether the policy is deleted, and how many of its first `targetRefs` are its own. */
const MARKER = "haproxy-haptic.org/kept";

export interface KeptPoliciesDeps {
  readonly attachesTo: (alias: string) => readonly string[];
  /** Resolves when the watch of the alias has missed no change in the namespace. "" stands for all. */
  readonly confirm: (alias: string, namespace: string, onFailure: () => void) => Promise<unknown>;
  readonly requestRender: (alias: string) => void;
  readonly now: () => number;
}

/** The reads for the policies of one kind and namespace that have left targets in one change. */
export interface Withdrawal extends AwaitedRead {
  readonly namespace: string;
  readonly targetAliases: readonly string[];
  isConfirmed: boolean;
}

interface KeptPolicy extends ObjectKey {
  /** The revision that had the targets. */
  readonly earlier: KubeObject;
  readonly leftTargets: readonly unknown[];
}

function targetsOf(policy: KubeObject | undefined): readonly unknown[] {
  const { targetRefs } = (policy?.["spec"] ?? {}) as { targetRefs?: unknown };
  return Array.isArray(targetRefs) ? targetRefs : [];
}

const without = (targets: readonly unknown[], others: readonly unknown[]): unknown[] =>
  targets.filter((target) => !others.some((other) => sameJson(target, other)));

export class KeptPolicies {
  readonly #deps: KeptPoliciesDeps;
  readonly #deletedInputs: DeletedInputs;
  /** Oldest first. A policy has one entry for each change that left targets. */
  readonly #kept = new Set<KeptPolicy>();
  readonly #newWithdrawals = new Set<Withdrawal>();
  #watched: StoreSnapshot | undefined;
  #result: StoreSnapshot | undefined;

  constructor(deps: KeptPoliciesDeps) {
    this.#deps = deps;
    this.#deletedInputs = new DeletedInputs(deps.now);
  }

  /** Adds the kept policies. The result stays the same object while they and `watched` do not change. */
  addTo(watched: StoreSnapshot): StoreSnapshot {
    const previous = this.#watched ?? watched;
    this.#watched = watched;
    if (previous !== watched) {
      this.#result = undefined;
      const aliases = watched.aliases().filter((alias) => this.#deps.attachesTo(alias).length > 0);
      const listLive = (): KubeObject[] => aliases.flatMap((alias) => previous.alias(alias)?.list() ?? []);
      const kept = [...this.#kept].map(({ earlier }) => earlier);
      this.#deletedInputs.follow(previous, watched, kept, listLive);
      for (const alias of aliases) this.#noteChanges(alias, previous, watched);
    }
    return (this.#result ??= this.#kept.size === 0 ? watched : watched.overlay(this.#listEntries(watched)));
  }

  /** Takes over from another configuration. What it keeps will count as newly left. */
  continueFrom(previous: StoreSnapshot): void {
    this.#watched = previous;
  }

  /** The unconfirmed withdrawals since the last call. */
  takeNewWithdrawals(): Withdrawal[] {
    const withdrawals = [...this.#newWithdrawals];
    this.#newWithdrawals.clear();
    return withdrawals;
  }

  #listEntries(watched: StoreSnapshot): OverlayEntry[] {
    const byPolicy = Map.groupBy(this.#kept, ({ alias, id }) => `${alias} ${id}`);
    return [...byPolicy.values()].flatMap((changes) => {
      const { alias, id, earlier } = changes.at(-1)!;
      const live = watched.alias(alias)!.get(id);
      const targetRefs = [...targetsOf(live)];
      for (const { leftTargets } of changes) targetRefs.push(...without(leftTargets, targetRefs));
      const { spec, copies } = live ? { spec: live["spec"], copies: [] } : this.#deletedInputs.restoreFor(earlier);
      const object = {
        ...(live ?? earlier),
        spec: targetRefs.length === 0 ? spec : { ...(spec as object), targetRefs },
        [MARKER]: { deleted: live === undefined, ownTargets: targetsOf(live).length },
      };
      return [{ alias, id, object, stored: true }, ...copies];
    });
  }

  #noteChanges(alias: string, previous: StoreSnapshot, watched: StoreSnapshot): void {
    const before = previous.alias(alias);
    const after = watched.alias(alias)!;
    const policies = after.changesSince(before).flatMap(({ id }): KeptPolicy[] => {
      const earlier = before?.get(id);
      const leftTargets = without(targetsOf(earlier), targetsOf(after.get(id)));
      // A route can name a policy that has no target.
      const isKept = earlier !== undefined && (leftTargets.length > 0 || after.get(id) === undefined);
      return isKept ? [{ alias, id, earlier, leftTargets }] : [];
    });
    for (const [namespace, own] of Map.groupBy(policies, ({ earlier }) => earlier.metadata.namespace ?? "")) {
      this.#keep(own, alias, namespace, watched);
    }
  }

  #keep(policies: readonly KeptPolicy[], alias: string, namespace: string, watched: StoreSnapshot): void {
    const { attachesTo, confirm, requestRender } = this.#deps;
    const views = attachesTo(alias).flatMap((each) => watched.alias(each) ?? []);
    const names = policies.flatMap(({ leftTargets }) => leftTargets.filter(isRecord).map(({ name }) => name));
    const scope = hasForeignUsers(views, namespace, names) ? "" : namespace;
    const targetAliases = views
      .filter((view) => view.list().some(({ metadata }) => scope === "" || metadata.namespace === scope))
      .map((view) => view.alias);
    if (targetAliases.length === 0) return;

    const answer = Promise.withResolvers<void>();
    const confirmed = Promise.all(targetAliases.map((each) => confirm(each, scope, answer.resolve))).then(() => {
      for (const policy of policies) this.#kept.delete(policy);
      withdrawal.isConfirmed = true;
      this.#newWithdrawals.delete(withdrawal);
      this.#result = undefined;
      answer.resolve();
      requestRender(alias);
    });
    const withdrawal: Withdrawal = {
      namespace,
      targetAliases,
      answered: answer.promise,
      confirmed,
      isConfirmed: false,
    };
    for (const policy of policies) this.#kept.add(policy);
    this.#newWithdrawals.add(withdrawal);
  }
}

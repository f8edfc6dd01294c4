/** Runs the `policyRead` machine: the read of one watch in one namespace that a batch of changed objects needs. */
import { type Actor, createActor } from "xstate";
import { policyReadMachine } from "../../../machines/controller/policyRead.ts";
import type { Clock } from "../../adapters/kube/index.ts";
import type { AliasView, ChangeState, StoreSnapshot } from "../../engine/stores/types.ts";
import { type ActorRegistry, registered } from "../actors/component.ts";
import type { AwaitedRead } from "./change-hold.ts";
import type { ReadRequest, WatchReads } from "./watch-reads.ts";

export interface PolicyReadOptions {
  readonly reads: WatchReads;
  readonly alias: string;
  readonly namespace: string;
  readonly trustsWatch: boolean;
  readonly clock: Clock;
  readonly registry: ActorRegistry;
  /** The policies that the watch has now. Undefined if their kind is not installed. */
  readonly currentPolicies: () => AliasView | undefined;
  readonly requestRender: () => void;
}

let serial = 0;

export class PolicyRead implements ReadRequest, AwaitedRead {
  readonly reads: WatchReads;
  readonly namespace: string;
  readonly trustsWatch: boolean;
  readonly #currentPolicies: PolicyReadOptions["currentPolicies"];
  readonly #actor: Actor<typeof policyReadMachine>;
  readonly #answer = Promise.withResolvers<void>();
  readonly #confirmation = Promise.withResolvers<void>();
  #confirmedPolicies: AliasView | undefined;
  /** The number of objects that need this read. */
  #users = 0;

  constructor(options: PolicyReadOptions) {
    const { alias, namespace, clock, registry, requestRender } = options;
    this.reads = options.reads;
    this.namespace = namespace;
    this.trustsWatch = options.trustsWatch;
    this.#currentPolicies = options.currentPolicies;
    const id = `${policyReadMachine.id}:${alias}/${namespace}/${++serial}`;
    this.#actor = createActor(registered(policyReadMachine.provide({}), registry), { id, clock }).start();
    this.#actor.on("RENDER.NEEDED", requestRender);
  }

  /** Resolves at the first result, or when no object needs one any more. */
  get answered(): Promise<void> {
    return this.#answer.promise;
  }

  get confirmed(): Promise<void> {
    return this.#confirmation.promise;
  }

  get state(): ChangeState {
    const { answer } = this.#actor.getSnapshot().value;
    return typeof answer === "string" ? answer : "pending";
  }

  /** Whether the running render has gone on without the answer. */
  get isMissed(): boolean {
    return this.#actor.getSnapshot().value.render === "missed";
  }

  /** Whether it has outlasted its hold, and has failed or is overdue. */
  get isFailing(): boolean {
    const state = this.#actor.getSnapshot();
    const isLate = state.matches({ answer: "failed" }) || state.matches({ answer: { pending: "overdue" } });
    return isLate && state.matches({ render: "overtaken" });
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
    if (isConfirmed) this.#confirmedPolicies = this.#currentPolicies();
    this.#actor.send({ type: isConfirmed ? "READ.CONFIRMED" : "READ.FAILED" });
    this.#answer.resolve();
    if (isConfirmed) this.#confirmation.resolve();
  }

  noteMissed(): void {
    if (!this.isMissed) this.#actor.send({ type: "RENDER.MISSED" });
  }

  noteOvertaken(): void {
    this.#actor.send({ type: "RENDER.ENDED" });
  }

  retain(): void {
    this.#users += 1;
  }

  /** Withdraws the read when its last object no longer needs it. */
  release(): void {
    if (--this.#users > 0) return;
    this.reads.withdraw(this);
    this.#actor.stop();
    this.#answer.resolve();
    this.#confirmation.resolve();
  }
}

/** All reads of a batch compare the same two views. */
const outdatedNamespaces = new WeakMap<AliasView, WeakMap<AliasView, ReadonlySet<string>>>();

/** The namespaces in which an object was created or edited between two views. */
function findOutdatedNamespaces(older: AliasView, newer: AliasView): ReadonlySet<string> {
  const known = outdatedNamespaces.get(older) ?? new WeakMap<AliasView, ReadonlySet<string>>();
  outdatedNamespaces.set(older, known);
  if (!known.has(newer)) {
    const written = newer.changesSince(older).filter(({ after }) => after !== undefined);
    known.set(newer, new Set(written.map(({ id }) => id.slice(0, id.indexOf("/")))));
  }
  return known.get(newer)!;
}

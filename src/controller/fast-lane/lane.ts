/**
 * Builds a plan from a deployed one, plus those later object changes that alter only servers and map entries. Other
 * changes wait for validation. A waiting change may bring the guard that a later one relies on, so a namespace's map
 * changes are deployed together or not at all. See docs/adr/0026-fast-lane.md.
 */
import type { RenderPlan } from "../../plan/types.ts";
import type { RenderContext, TransactionSource } from "../../render/types.ts";
import type { KubeObject, OverlayEntry, StoreSnapshot } from "../../stores/types.ts";
import { entriesOf, findObject, type Input, type InputCatalog, isClosed } from "../isolation/inputs.ts";
import { agreesWithTarget, altersOnlyData, classifyDifference, type Difference } from "./structure.ts";

export interface LaneOptions {
  readonly catalog: InputCatalog;
  readonly service: TransactionSource;
  readonly base: RenderPlan;
  /** The context that `base` was rendered from. */
  readonly context: RenderContext;
  /** Decides whether the plan that results from a change may be deployed. */
  readonly isDeployable: (plan: RenderPlan, signal: AbortSignal) => Promise<boolean>;
  /** `included` of an earlier `Lane`. These changes are all tried in the first pass, so that none is rolled back. */
  readonly deployed?: ReadonlySet<string> | undefined;
}

/** The inputs of the newest render, and its plan if it has one. */
export interface LaneTarget {
  readonly snapshot: StoreSnapshot;
  readonly plan: RenderPlan | undefined;
}

/** A change that was tried alone and not included. */
interface HeldChange {
  /** Undefined for a deletion. */
  readonly revision: KubeObject | undefined;
  readonly difference: Difference;
}

/** The outcome of a trial. Without `isIncluded`, the lane's plan is unchanged. */
interface Trial {
  readonly difference: Difference;
  readonly isIncluded: boolean;
}

type Acceptance = (difference: Difference, plan: RenderPlan) => boolean;

/** Maximum number of changes in one pass, so that a new endpoint change does not wait for thousands of others. */
const PASS_SIZE = 32;

const namespaceOf = ({ object }: Input): string => object.metadata.namespace ?? "";

export class Lane {
  readonly options: LaneOptions;
  /** Keys of the changes that `plan` includes. */
  readonly included = new Set<string>();
  plan: RenderPlan;
  #source: TransactionSource;
  #snapshot: StoreSnapshot;
  readonly #held = new Map<string, HeldChange>();
  /** The map changes that were last tried together without success. */
  #rejected: ReadonlySet<HeldChange | undefined> = new Set();

  constructor(options: LaneOptions) {
    this.options = options;
    this.plan = options.base;
    this.#source = options.service;
    this.#snapshot = options.context.snapshot;
  }

  /** Tries some of the changes that lead to `target`. Returns whether others remain. */
  async advance(target: LaneTarget, signal: AbortSignal): Promise<boolean> {
    const { catalog, deployed } = this.options;
    const changes = catalog.changes(target.snapshot, this.#snapshot);
    const untried = changes.filter((input) => this.#heldAs(input, target) === undefined);
    const { first = [], rest = [] } = Object.groupBy(untried, ({ key }) => (deployed?.has(key) ? "first" : "rest"));
    const pass = [...first, ...interleave(rest).slice(0, PASS_SIZE)];
    for (const input of pass) await this.#tryAlone(input, target, signal);
    await this.#tryNamespaces(changes, target, signal);
    // A new route that has to wait gets its closed form, so that no other route receives the requests for its paths.
    for (const input of pass)
      if (this.#held.has(input.key) && isClosed(input)) await this.#try(input.fallback, altersOnlyData, signal);
    return rest.length > PASS_SIZE;
  }

  /** Includes a change that cannot open anything: endpoints, or a revoked credential or grant. Holds any other. */
  async #tryAlone(input: Input, { snapshot }: LaneTarget, signal: AbortSignal): Promise<void> {
    const isCredential = this.options.catalog.failsClosed(input.fallback[0]!);
    const isHarmless = (difference: Difference): boolean =>
      difference === "servers" ||
      (isCredential && (input.isDeletion ? altersOnlyData(difference) : difference === "removals"));
    const { difference, isIncluded } = await this.#try(entriesOf(snapshot, input.fallback), isHarmless, signal);
    if (isIncluded) this.#include(input);
    else this.#held.set(input.key, { revision: findObject(snapshot, input.fallback), difference });
  }

  /** Includes the map changes of each namespace in which nothing else waits, apart from certificates. */
  async #tryNamespaces(changes: readonly Input[], target: LaneTarget, signal: AbortSignal): Promise<void> {
    const differenceOf = (input: Input): Difference | undefined => this.#heldAs(input, target)?.difference;
    const waiting = changes.filter(
      (input) => !this.#isCurrent(input, target) && differenceOf(input) !== "certificates",
    );
    const namespaces = [...Map.groupBy(waiting, namespaceOf).values()].filter((inputs) =>
      inputs.every((input) => altersOnlyData(differenceOf(input) ?? "structure")),
    );
    const all = namespaces.flat();
    const heldOf = ({ key }: Input): HeldChange | undefined => this.#held.get(key);
    if (all.every((input) => this.#rejected.has(heldOf(input)))) return;
    // A waiting change in another namespace, such as a Gateway's policy, can alter the same map entry.
    const isComplete: Acceptance = (difference, plan) =>
      altersOnlyData(difference) && (target.plan === undefined || agreesWithTarget(this.plan, plan, target.plan));
    for (const inputs of namespaces.length > 1 ? [all, ...namespaces] : namespaces) {
      const entries = inputs.flatMap(({ fallback }) => entriesOf(target.snapshot, fallback));
      if (!(await this.#try(entries, isComplete, signal)).isIncluded) continue;
      for (const input of inputs) this.#include(input);
      if (inputs === all) break;
    }
    this.#rejected = new Set(all.map(heldOf));
  }

  async #try(entries: readonly OverlayEntry[], isAccepted: Acceptance, signal: AbortSignal): Promise<Trial> {
    const { context, isDeployable } = this.options;
    const snapshot = this.#snapshot.overlay(entries);
    const transaction = await this.#source.begin({ ...context, snapshot }, signal);
    const { result, isolated } = transaction.outcome;
    const plan = isolated.length === 0 ? result?.plan : undefined;
    const difference = plan === undefined ? "structure" : classifyDifference(this.plan, plan);
    const isIncluded =
      plan !== undefined &&
      isAccepted(difference, plan) &&
      (plan.id === this.plan.id || (await isDeployable(plan, signal)));
    if (isIncluded) {
      signal.throwIfAborted();
      [this.#source, this.#snapshot, this.plan] = [transaction, snapshot, plan];
    } else if (this.#source === this.options.service) {
      // Let the next trial build on this render. It differs less from that trial than the render service's state, which
      // includes all changes.
      this.#source = transaction;
    }
    return { difference, isIncluded };
  }

  #include({ key }: Input): void {
    this.included.add(key);
    this.#held.delete(key);
  }

  #isCurrent({ fallback }: Input, { snapshot }: LaneTarget): boolean {
    return findObject(this.#snapshot, fallback) === findObject(snapshot, fallback);
  }

  /** Undefined if this revision was not tried yet. */
  #heldAs({ key, fallback }: Input, { snapshot }: LaneTarget): HeldChange | undefined {
    const held = this.#held.get(key);
    return held?.revision === findObject(snapshot, fallback) ? held : undefined;
  }
}

/** One change of each resource and namespace in turn, so that no tenant's changes delay another's. */
function interleave(changes: readonly Input[]): Input[] {
  const groups = Map.groupBy(changes, (input) => `${input.object.kind} ${namespaceOf(input)}`);
  return [...groups.values()]
    .sort((a, b) => a.length - b.length)
    .flatMap((group) => group.map((input, turn) => ({ input, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ input }) => input);
}

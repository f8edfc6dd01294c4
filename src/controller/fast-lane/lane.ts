/**
 * Builds a plan (the output of a render) from a deployed one, plus those later object changes that alter only servers
 * and map entries. Other changes have to wait for validation. See docs/adr/0026-fast-lane.md.
 */
import type { RenderPlan } from "../../plan/types.ts";
import type { RenderContext, TransactionSource } from "../../render/types.ts";
import type { KubeObject, OverlayEntry, StoreSnapshot } from "../../stores/types.ts";
import { entriesOf, findObject, type Input, type InputCatalog, isClosed } from "../isolation/inputs.ts";
import { hasSameStructure } from "./structure.ts";

export interface LaneOptions {
  readonly catalog: InputCatalog;
  readonly service: TransactionSource;
  readonly base: RenderPlan;
  /** The context that `base` was rendered from. */
  readonly context: RenderContext;
  /** Decides whether the plan that results from a change may be deployed. */
  readonly isDeployable: (plan: RenderPlan, signal: AbortSignal) => Promise<boolean>;
  /**
   * Keys of the changed objects that an earlier `Lane` deployed. They are all tried in the first pass, so that none is
   * rolled back.
   */
  readonly deployed?: ReadonlySet<string> | undefined;
}

/** Maximum number of changes in one pass, so that a new endpoint change does not wait for thousands of others. */
const PASS_SIZE = 32;

export class Lane {
  readonly options: LaneOptions;
  /** Keys of the changes that `plan` includes. */
  readonly included = new Set<string>();
  plan: RenderPlan;
  #source: TransactionSource;
  #snapshot: StoreSnapshot;
  /** The revision of each change that has to wait; undefined for a deletion. */
  readonly #held = new Map<string, KubeObject | undefined>();

  constructor(options: LaneOptions) {
    this.options = options;
    this.plan = options.base;
    this.#source = options.service;
    this.#snapshot = options.context.snapshot;
  }

  /** Tries some of the changes that lead to `target`. Returns whether others remain. */
  async advance(target: StoreSnapshot, signal: AbortSignal): Promise<boolean> {
    const { catalog, deployed } = this.options;
    const revisionOf = ({ fallback }: Input): KubeObject | undefined => findObject(target, fallback);
    const untried = catalog
      .changes(target, this.#snapshot)
      .filter((input) => !this.#held.has(input.key) || this.#held.get(input.key) !== revisionOf(input));
    const { first = [], rest = [] } = Object.groupBy(untried, ({ key }) => (deployed?.has(key) ? "first" : "rest"));
    for (const input of [...first, ...interleave(rest).slice(0, PASS_SIZE)]) {
      if (await this.#try(entriesOf(target, input.fallback), signal)) this.included.add(input.key);
      else {
        // A new route that has to wait gets a placeholder, so that no other route receives the requests for its paths.
        if (isClosed(input)) await this.#try(input.fallback, signal);
        this.#held.set(input.key, revisionOf(input));
      }
    }
    return rest.length > PASS_SIZE;
  }

  async #try(entries: readonly OverlayEntry[], signal: AbortSignal): Promise<boolean> {
    const { context, isDeployable } = this.options;
    const snapshot = this.#snapshot.overlay(entries);
    const transaction = await this.#source.begin({ ...context, snapshot }, signal);
    const { result, isolated } = transaction.outcome;
    const isData = result !== undefined && isolated.length === 0 && hasSameStructure(this.plan, result.plan);
    if (!isData || (result.plan.id !== this.plan.id && !(await isDeployable(result.plan, signal)))) {
      // Let the next attempt build on this rejected render. It differs less from that attempt than the render service's
      // state, which includes all changes.
      if (this.#source === this.options.service) this.#source = transaction;
      return false;
    }
    signal.throwIfAborted();
    [this.#source, this.#snapshot, this.plan] = [transaction, snapshot, result.plan];
    return true;
  }
}

/** One change of each resource and namespace in turn, so that no tenant's changes delay another's. */
function interleave(changes: readonly Input[]): Input[] {
  const groups = Map.groupBy(changes, ({ object }) => `${object.kind} ${object.metadata.namespace}`);
  return [...groups.values()]
    .sort((a, b) => a.length - b.length)
    .flatMap((group) => group.map((input, turn) => ({ input, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ input }) => input);
}

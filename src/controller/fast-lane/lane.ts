/**
 * Builds a plan from a deployed one, with current servers and maps. Everything else waits for validation.
 *
 * Servers are part of haproxy.cfg, so they come from rendering the deployed inputs with each later change that leaves
 * the structure alone. The maps come from all changes together, because one may rely on a guard that another brings.
 * See docs/adr/0026-fast-lane.md.
 */
import { followMaps, withMapsOf, type WorkerView, workerView } from "../../engine/plan/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { RenderContext, TransactionSource } from "../../engine/render/types.ts";
import type { KubeObject, StoreSnapshot } from "../../engine/stores/types.ts";
import { entriesOf, exclude, findObject, type Input, type InputCatalog } from "../isolation/inputs.ts";
import { classifyDifference } from "../plans/structure.ts";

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
  /** The plan that the pods have, if its maps may be newer than those of `base`. */
  readonly inherited?: RenderPlan;
}

/** The inputs of the newest render, and its plan if it has one. */
export interface LaneTarget {
  readonly snapshot: StoreSnapshot;
  readonly plan: RenderPlan | undefined;
  /** The inputs of a render that HAProxy rejected, unless the error may be in `base` already. */
  readonly rejected: StoreSnapshot | undefined;
}

/** A change that was tried alone and not included. */
interface HeldChange {
  /** Undefined for a deletion. */
  readonly revision: KubeObject | undefined;
  /** It fails to render, or its map entries are rejected. */
  readonly isInvalid: boolean;
}

/** Maximum number of changes in one pass, so that a new endpoint change does not wait for thousands of others. */
const PASS_SIZE = 32;

const namespaceOf = ({ object }: Input): string => object.metadata.namespace ?? "";

export class Lane {
  readonly options: LaneOptions;
  /** Keys of the changes whose servers `plan` includes. */
  readonly included = new Set<string>();
  plan: RenderPlan;
  /** The render that supplies the servers, and its inputs. The next trial starts from `source`. */
  #servers: { readonly plan: RenderPlan; readonly snapshot: StoreSnapshot; readonly source: TransactionSource };
  /** The current map entries, and the inputs that they come from. */
  #maps: { readonly view: WorkerView; readonly snapshot: StoreSnapshot };
  readonly #held = new Map<string, HeldChange>();
  #rejected: StoreSnapshot | undefined;

  constructor(options: LaneOptions) {
    const { base, context, service, inherited } = options;
    this.options = options;
    this.plan = base;
    this.#servers = { plan: base, snapshot: context.snapshot, source: service };
    // A plan from an agent lacks the content of data files, so none may be taken from it.
    const hasSameFiles = inherited !== undefined && classifyDifference(base, inherited) !== "structure";
    const current = hasSameFiles ? withMapsOf(base, workerView(inherited)) : base;
    this.#maps = { view: workerView(current), snapshot: context.snapshot };
  }

  /** The plan that supplies the haproxy.cfg of `plan`. */
  get serversPlan(): RenderPlan {
    return this.#servers.plan;
  }

  hasMapsOf({ snapshot }: LaneTarget): boolean {
    return this.#maps.snapshot === snapshot;
  }

  /** Tries some of the changes that lead to `target`. Returns whether others remain. */
  async advance(target: LaneTarget, signal: AbortSignal): Promise<boolean> {
    const { catalog, deployed } = this.options;
    this.#rejected ??= target.rejected;
    const changes = catalog.changes(target.snapshot, this.#servers.snapshot);
    const untried = changes.filter((input) => this.#findHeld(input, target.snapshot) === undefined);
    const { alreadyDeployed = [], waiting = [] } = Object.groupBy(untried, ({ key }) =>
      deployed?.has(key) ? "alreadyDeployed" : "waiting",
    );
    for (const input of [...alreadyDeployed, ...interleave(waiting).slice(0, PASS_SIZE)]) {
      await this.#tryAlone(input, target, signal);
    }
    await this.#updateMaps(target, signal);
    this.plan = withMapsOf(this.#servers.plan, this.#maps.view);
    return waiting.length > PASS_SIZE;
  }

  /** Renders one change on top of those included so far, and either includes it or holds it back. */
  async #tryAlone(input: Input, target: LaneTarget, signal: AbortSignal): Promise<void> {
    const before = this.#servers;
    const snapshot = before.snapshot.overlay(entriesOf(target.snapshot, input.fallback));
    const { plan, source } = await this.#render(before.source, snapshot, signal);
    const keepsStructure = plan !== undefined && classifyDifference(before.plan, plan) !== "structure";
    // A structural change is held back, but its map entries may still be deployed, so check those.
    const planToCheck = keepsStructure
      ? plan
      : plan && withMapsOf(before.plan, followMaps(workerView(before.plan), plan));
    const isValid = planToCheck !== undefined && (await this.#isDeployable(planToCheck, signal));
    signal.throwIfAborted();
    if (keepsStructure && isValid) {
      this.#servers = { plan, snapshot, source };
      this.included.add(input.key);
      this.#held.delete(input.key);
      return;
    }
    this.#held.set(input.key, { revision: findObject(target.snapshot, input.fallback), isInvalid: !isValid });
    // Let the next trial build on this render. It differs less from that trial than the render service's state, which
    // includes all changes.
    if (before.source === this.options.service) this.#servers = { ...before, source };
  }

  async #updateMaps(target: LaneTarget, signal: AbortSignal): Promise<void> {
    for (const snapshot of this.#inputsForMaps(target)) {
      const { plan } =
        snapshot === target.snapshot ? target : await this.#render(this.options.service, snapshot, signal);
      const view = plan && followMaps(this.#maps.view, plan);
      if (view === undefined || !(await this.#isDeployable(withMapsOf(this.#servers.plan, view), signal))) continue;
      signal.throwIfAborted();
      this.#maps = { view, snapshot };
      return;
    }
  }

  /** The inputs to take the maps from, the most complete first. An invalid change is replaced as in a quarantine. */
  *#inputsForMaps(target: LaneTarget): Generator<StoreSnapshot> {
    const { catalog } = this.options;
    const snapshot = exclude(target.snapshot, this.#knownInvalid(target));
    yield snapshot;
    const changes = catalog.changes(snapshot, this.#maps.snapshot);
    const invalid = changes.filter((input) => this.#findHeld(input, snapshot)?.isInvalid);
    const valid = exclude(snapshot, invalid);
    if (invalid.length > 0) yield valid;
    // Some changes fail only together. Revocations must not wait for the search.
    const credentials = changes.filter(({ fallback }) => catalog.failsClosed(fallback[0]!));
    yield this.#maps.snapshot.overlay(credentials.flatMap(({ fallback }) => entriesOf(valid, fallback)));
  }

  /** The change that HAProxy has rejected, if there was only one and the object has not changed again. */
  #knownInvalid({ snapshot }: LaneTarget): Input[] {
    const { catalog, context } = this.options;
    const rejected = this.#rejected;
    if (rejected === undefined) return [];
    const suspects = catalog.changes(rejected, context.snapshot).filter(({ key }) => !this.included.has(key));
    if (suspects.length !== 1) return [];
    return suspects.filter(({ fallback }) => findObject(rejected, fallback) === findObject(snapshot, fallback));
  }

  async #render(parent: TransactionSource, snapshot: StoreSnapshot, signal: AbortSignal) {
    const source = await parent.begin({ ...this.options.context, snapshot }, signal);
    const { result, isolated } = source.outcome;
    return { source, plan: isolated.length === 0 ? result?.plan : undefined };
  }

  async #isDeployable(plan: RenderPlan, signal: AbortSignal): Promise<boolean> {
    return plan.id === this.plan.id || plan.id === this.#servers.plan.id || this.options.isDeployable(plan, signal);
  }

  /** Undefined if this revision was not tried yet. */
  #findHeld({ key, fallback }: Input, snapshot: StoreSnapshot): HeldChange | undefined {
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

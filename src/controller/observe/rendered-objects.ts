/** Finds the objects whose revisions a render took up. It costs what has changed, plus the size of the quarantine. */
import type { RejectedObject, TakenObjects } from "../../adapters/observe/index.ts";
import { isClosedForm, objectId } from "../../engine/stores/index.ts";
import type { KubeObject, ObjectKey, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Iteration } from "../config/iteration.ts";
import { findObject, type InputCatalog } from "../isolation/inputs.ts";
import type { Attempt } from "../isolation/quarantine.ts";

export interface RenderInputs {
  /** The objects as the render used them, without quarantined revisions and edits that wait for their policies. */
  readonly taken: StoreSnapshot;
  /** The objects as they are in the cluster. */
  readonly observed: StoreSnapshot;
  readonly catalog: InputCatalog;
  readonly quarantine: readonly Attempt[];
}

/** No controller may have led for this long before a term, so its first render names the changes of that time. */
const HANDOVER_MS = 30_000;
const NOTHING: TakenObjects = { objects: new Map(), rejected: [], released: [] };

/** Call when a render has just ended. It copies no objects, so the comparison can wait until the pods have the plan. */
export function captureInputs(serving: Iteration | undefined, hasFailed: boolean): RenderInputs | undefined {
  const attempted = serving?.inputs.attempted?.snapshot;
  if (serving === undefined || attempted === undefined) return undefined;
  const { catalog, quarantine } = serving.inputs;
  const observed = serving.snapshot();
  const taken = hasFailed ? attempted : (observed.tracker?.served ?? attempted);
  return { taken, observed, catalog, quarantine: quarantine.attempts() };
}

const nameOf = (object: KubeObject): string => `${object.kind} ${objectId(object).replace(/^\//, "")}`;

/** Takes the object as each of its aliases holds it. The result is "" if none does. */
function revisionOf(copies: readonly (KubeObject | undefined)[]): string {
  const revisionOfCopy = (copy: KubeObject): string =>
    isClosedForm(copy) ? "closed" : String(copy.metadata.resourceVersion);
  return copies.flatMap((copy) => (copy === undefined ? [] : revisionOfCopy(copy))).join();
}

const revisionIn = (snapshot: StoreSnapshot, keys: readonly ObjectKey[]): string =>
  revisionOf(keys.map(({ alias, id }) => snapshot.alias(alias)?.get(id)));

interface Quarantined {
  readonly keys: readonly ObjectKey[];
  /** The revision that takes its place. */
  readonly served: string;
  /** Its newest revision that has been reported. */
  readonly revision: string;
}

export class RenderedObjects {
  readonly #ignored: string;
  #previous: StoreSnapshot | undefined;
  #quarantined = new Map<string, Quarantined>();
  /** The objects that this replica has rendered as a standby, oldest first. */
  readonly #undeployed = new Map<string, { readonly revision: string; readonly at: number }>();

  /** `ignored` names an object that the controller writes only for itself. */
  constructor(ignored: string) {
    this.#ignored = ignored;
  }

  /** For a render of the leader. */
  take(inputs: RenderInputs | undefined, now: number): TakenObjects {
    const taken = this.#compare(inputs);
    if (this.#undeployed.size === 0) return taken;
    this.#forgetBefore(now - HANDOVER_MS);
    const earlier = [...this.#undeployed].reverse().filter(([name]) => !this.#quarantined.has(name));
    this.#undeployed.clear();
    const objects = new Map([...earlier.map(([name, { revision }]) => [name, revision] as const), ...taken.objects]);
    return { ...taken, objects };
  }

  takeAsStandby(inputs: RenderInputs | undefined, now: number): void {
    for (const [name, revision] of this.#compare(inputs).objects) {
      this.#undeployed.delete(name);
      this.#undeployed.set(name, { revision, at: now });
    }
    this.#forgetBefore(now - HANDOVER_MS);
  }

  #forgetBefore(time: number): void {
    for (const [name, { at }] of this.#undeployed) {
      if (at >= time) return;
      this.#undeployed.delete(name);
    }
  }

  #compare(inputs: RenderInputs | undefined): TakenObjects {
    if (inputs === undefined) return NOTHING;
    const { taken, catalog } = inputs;
    const previous = this.#previous ?? taken;
    this.#previous = taken;
    const { rejected, released } = this.#followQuarantine(inputs);
    const objects = new Map(released);
    // A new configuration may watch other resources, or trim them differently. Neither changes an object.
    for (const alias of taken.aliases().filter((each) => previous.alias(each) !== undefined)) {
      for (const key of taken.alias(alias)!.changesSince(previous.alias(alias))) {
        const name = nameOf(findObject(taken, [key]) ?? findObject(previous, [key])!);
        if (name === this.#ignored || this.#quarantined.has(name)) continue;
        if (revisionIn(taken, [key]) === revisionIn(previous, [key])) continue;
        objects.set(name, revisionIn(taken, catalog.keysOf(key)));
      }
    }
    return { objects, rejected, released: [...released.keys()] };
  }

  #followQuarantine({ taken, observed, quarantine }: RenderInputs): {
    readonly rejected: readonly RejectedObject[];
    readonly released: ReadonlyMap<string, string>;
  } {
    const before = this.#quarantined;
    this.#quarantined = new Map();
    const rejected: RejectedObject[] = [];
    for (const { rejection, seen } of quarantine) {
      const { object, fallback: keys } = rejection.input;
      const name = nameOf(object);
      const served = revisionOf(keys.map((entry) => entry.object));
      const state = rejection.reason === "HAProxyValidationFailed" ? "refused by HAProxy" : "failed";
      const revision = revisionIn(observed, keys);
      const judged = seen.length === 0 ? revision : revisionOf(seen.slice(0, keys.length));
      const reported = before.get(name)?.revision;
      if (reported === undefined) rejected.push({ name, revision: judged, served, state, isRetry: false });
      if (revision !== (reported ?? judged)) rejected.push({ name, revision, served, state, isRetry: true });
      this.#quarantined.set(name, { keys, served, revision });
    }
    const released = new Map<string, string>();
    for (const [name, entry] of before) {
      if (this.#quarantined.has(name)) continue;
      const revision = revisionIn(taken, entry.keys);
      // The release came too late for this render.
      const isStillReplaced = revision === entry.served && revision !== revisionIn(observed, entry.keys);
      if (isStillReplaced) this.#quarantined.set(name, entry);
      else released.set(name, revision);
    }
    return { rejected, released };
  }
}

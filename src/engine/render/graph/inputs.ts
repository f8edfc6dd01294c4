/**
 * The inputs of one render that may need loading: objects of on-demand stores, and external content. A template run
 * that reads an unloaded input is discarded. The missing inputs of all runs are then loaded in one batch, and those
 * runs restart.
 *
 * An on-demand store keeps only a stub of each Kubernetes object in memory and loads the full object when it is read.
 */
import { KubeError } from "../../../common/errors.ts";
import { type AliasView, deepFreeze, type KubeObject, objectId, type Reading, sameJson } from "../../stores/index.ts";
import type { ChangeQuery } from "../../stores/types.ts";
import { NOTHING_DEPLOYED } from "../globals/deployed-state.ts";
import { type PreviousMaps, previousMapsOf } from "../globals/previous-maps.ts";
import { externalKey } from "../state/dependency-index.ts";
import type { ObservedRead } from "../state/nodes.ts";
import type { ExternalRead, RenderContext } from "../types.ts";

/**
 * The source name under which reads of render context fields are tracked, like reads of external content. Its values
 * are compared by identity.
 */
export const CONTEXT = "\u0002context";
/** The same for `previousMapValue`. Its keys come from `mapValueKey`. */
export const MAP_VALUES = "\u0002maps";

export const isBuiltInSource = (source: string): boolean => source === CONTEXT || source === MAP_VALUES;
export const mapValueKey = (map: string, key: string): string => `${map}\0${key}`;

const NO_SUBJECT = Object.freeze({});
/**
 * From this round of loading on, also load objects that were not requested yet: the template is probably a loop that
 * fails at each unloaded object, one per round.
 */
const READ_AHEAD_ROUND = 6;

const splitMapValueKey = (key: string): [string, string] => [key.split("\0", 1)[0]!, key.slice(key.indexOf("\0") + 1)];
const parseChangeQuery = (request: unknown): ChangeQuery => JSON.parse(request as string) as ChangeQuery;

export class Inputs {
  readonly context: RenderContext;
  /** Milliseconds since 1970. */
  readonly instant: number;
  /** By stub. Holding them lets a render finish even if it needs more than the store's cache holds. */
  readonly #objects = new Map<KubeObject, Reading>();
  readonly #externalValues = new Map<string, unknown>();
  readonly #missingObjects = new Map<KubeObject, AliasView>();
  readonly #missingReads = new Map<string, ExternalRead>();
  #failure: Error | undefined;
  readonly #subjects: ReadonlyMap<string, KubeObject | undefined>;
  readonly #previousMaps: PreviousMaps;

  constructor(context: RenderContext, instant: number) {
    this.context = context;
    this.instant = instant;
    this.#previousMaps = context.previousMaps ?? previousMapsOf(context.deployed ?? NOTHING_DEPLOYED);
    this.#subjects = new Map(context.subjects?.map(({ alias, id, stored }) => [`${alias}\0${id}`, stored]));
  }

  /**
   * The `renderMode` that snippets see when they run for this object. It is "admission" only for an object under review
   * by the webhook.
   */
  modeOf(alias: string, id: string): RenderContext["renderMode"] {
    return this.#subjects.size > 0 && this.#subjects.has(`${alias}\0${id}`) ? this.context.renderMode : "reconcile";
  }

  /** The revision that an object under review would replace. */
  storedRevision(alias: string, id: string): KubeObject | undefined {
    return this.#subjects.get(`${alias}\0${id}`);
  }

  /** Returns the full object for a stub, or null if it was deleted. Returns undefined after queuing it for `load`. */
  object(view: AliasView, stub: KubeObject): KubeObject | null | undefined {
    if (view.loader === undefined) return stub;
    const reading = this.reading(view, stub);
    if (reading?.state !== "unknown") return reading && (reading.object ?? null);
    // The object may be a deny list, so it must not look absent. `load` throws, because no object is to blame.
    this.#failure = new KubeError(
      "HAPTIC_E_KUBE_UNREACHABLE",
      `cannot read ${stub.kind} ${objectId(stub)}: ${reading.problem}. ` +
        `A template can go on without it if it checks resources.${view.alias}.State first`,
    );
    return undefined;
  }

  /** What is known of a stub's content. Returns undefined after queuing it for `load`. */
  reading(view: AliasView, stub: KubeObject): Reading | undefined {
    if (!this.#objects.has(stub)) {
      const object = view.loader === undefined ? stub : view.loader.peek(stub);
      if (object === undefined) this.#missingObjects.set(stub, view);
      else this.#objects.set(stub, { state: "current", object });
    }
    return this.#objects.get(stub);
  }

  /** Returns the value of an external read: null if there is no such source, undefined if it must be loaded. */
  peek(read: ExternalRead): unknown {
    const key = externalKey(read);
    if (!this.#externalValues.has(key)) {
      const source = this.context.external?.[read.source];
      if (read.source === CONTEXT) {
        this.#externalValues.set(key, this.#contextValue(read));
      } else if (read.source === MAP_VALUES) {
        this.#externalValues.set(key, this.#previousMaps.value(...splitMapValueKey(read.key)));
      } else {
        this.#externalValues.set(key, source === undefined ? null : source.peek(read.key, read.request));
      }
    }
    return this.#externalValues.get(key);
  }

  queue(read: ExternalRead): void {
    this.#missingReads.set(externalKey(read), read);
  }

  isStale(read: ObservedRead): boolean {
    return read.source === CONTEXT ? this.peek(read) !== read.answer : !sameJson(this.peek(read), read.answer);
  }

  /** The keys of `MAP_VALUES` that differ from those of an earlier render. Undefined if any may. */
  changedMapValues({ previousMaps }: RenderContext): string[] | undefined {
    return previousMaps && this.#previousMaps.changesSince?.(previousMaps)?.map((change) => mapValueKey(...change));
  }

  get hasMisses(): boolean {
    return this.#missingObjects.size + this.#missingReads.size > 0 || this.#failure !== undefined;
  }

  /** Loads everything that is queued. `round` counts how often the same runs have waited. */
  async load(round: number, signal: AbortSignal): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    // Read 4 objects ahead at first and twice as many in each round, so that a long loop needs few rounds.
    if (round >= READ_AHEAD_ROUND) this.#readAhead(2 ** (round - READ_AHEAD_ROUND + 2));
    const objects = Map.groupBy(this.#missingObjects.keys(), (stub) => this.#missingObjects.get(stub)!.loader!);
    const reads = Map.groupBy(this.#missingReads.values(), ({ source }) => source);
    this.#missingObjects.clear();
    this.#missingReads.clear();
    await Promise.all([
      ...[...objects].map(async ([loader, stubs]) => {
        const loaded = await loader.load(stubs, signal);
        for (const [i, stub] of stubs.entries()) this.#objects.set(stub, loaded[i]!);
      }),
      ...[...reads].map(async ([source, batch]) => {
        const loaded = await this.#loadBatch(source, batch, signal);
        for (const [i, read] of batch.entries()) this.#externalValues.set(externalKey(read), loaded[i] ?? null);
      }),
    ]);
  }

  /** The only context value that can be pending is whether the policies of a changed object are known. */
  async #loadContext(reads: readonly ExternalRead[]): Promise<readonly unknown[]> {
    const { snapshot } = this.context;
    const queries = reads.map(({ request }) => parseChangeQuery(request));
    await snapshot.tracker?.confirm(queries, snapshot);
    // The tracker forgets the queries of a render that a newer one has overtaken.
    return reads.map((read) => this.#contextValue(read) ?? "pending");
  }

  async #loadBatch(source: string, reads: readonly ExternalRead[], signal: AbortSignal): Promise<readonly unknown[]> {
    if (source === CONTEXT) return this.#loadContext(reads);
    if (source !== MAP_VALUES) return this.context.external![source]!.load(reads, signal);
    for (const { key } of reads) await this.#previousMaps.load(splitMapValueKey(key)[0], signal);
    return reads.map(({ key }) => this.#previousMaps.value(...splitMapValueKey(key)));
  }

  /** Queues up to `count` more objects: those that follow the last unloaded one that was read from each store. */
  #readAhead(count: number): void {
    const limit = this.#missingObjects.size + count;
    const lastMisses = new Map([...this.#missingObjects].map(([stub, view]) => [view, stub]));
    for (const [view, missed] of lastMisses) {
      const stubs = view.list();
      const start = stubs.indexOf(missed);
      for (let i = 1; i < stubs.length && this.#missingObjects.size < limit; i++) {
        this.reading(view, stubs[(start + i) % stubs.length]!);
      }
    }
  }

  #contextValue({ key, request }: ExternalRead): unknown {
    const { currentConfig, currentFiles, currentSensitiveFiles = {} } = this.context.deployed ?? NOTHING_DEPLOYED;
    const field = key.split(":", 1)[0] as ContextField;
    const files = field.startsWith("sensitive") ? currentSensitiveFiles : currentFiles;
    switch (field) {
      case "renderMode":
        return this.context.renderMode;
      case "admissionSubject":
        return admissionSubject(this.context);
      case "currentConfig":
        return currentConfig;
      case "fileNames":
      case "sensitiveFileNames":
        return JSON.stringify(Object.keys(files));
      case "file":
      case "sensitiveFile":
        return Object.hasOwn(files, request as string) ? files[request as string] : null;
      case "changeState": {
        const { snapshot } = this.context;
        return snapshot.tracker === undefined
          ? "confirmed"
          : snapshot.tracker.stateOf(parseChangeQuery(request), snapshot);
      }
      case "timeBucket":
        return Math.floor(this.instant / Number(request));
    }
  }
}

export type ContextField =
  | "renderMode"
  | "admissionSubject"
  | "currentConfig"
  | "fileNames"
  | "file"
  | "sensitiveFileNames"
  | "sensitiveFile"
  | "changeState"
  | "timeBucket";

/**
 * The template global `admissionSubject`. It is empty unless the webhook is reviewing exactly one object, which may be
 * in several stores.
 */
function admissionSubject({ renderMode, subjects = [] }: RenderContext): object {
  const [first] = subjects;
  if (renderMode !== "admission" || first === undefined || subjects.some(({ id }) => id !== first.id)) {
    return NO_SUBJECT;
  }
  const [namespace, name] = first.id.split("/");
  const stores = Object.fromEntries(subjects.map(({ alias }) => [alias, true]));
  return deepFreeze({ namespace, name, stores, ...(subjects.length === 1 && { store: first.alias }) });
}

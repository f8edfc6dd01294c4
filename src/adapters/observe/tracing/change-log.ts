/**
 * Keeps one record for each render, which the web UI, the log and `haptic dev` read. Bus events supply a record's timings
 * and pod results. Its state comes from the plan store, in `follow`.
 */
import { LRUCache } from "lru-cache";
import type { BusEvent, BusEventOf } from "../../../../machines/controller/events.ts";
import { readyPods } from "../../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";
import { describeReason, WORKER_BEHIND } from "../../../engine/plan/index.ts";
import type { Apply, Change, ChangeRecord, ChangeState, Failure, RenderMetrics } from "./change-record.ts";
import {
  countInputs,
  emptyRecord,
  findEnforcedSeq,
  followReload,
  isChange,
  isFailure,
  statesIn,
  viewOf,
} from "./change-record.ts";
import { KEPT } from "./correlation.ts";

export interface RejectedObject {
  readonly name: string;
  readonly revision: string;
  /** The revision that the pods get in its place. */
  readonly served: string;
  readonly state: Failure;
  /** The object was edited while it was quarantined. */
  readonly isRetry: boolean;
}

/** The difference between a render's inputs and those of the render before. */
export interface TakenObjects {
  /** The new revision of each object; "" for a deletion. */
  readonly objects: ReadonlyMap<string, string>;
  readonly rejected: readonly RejectedObject[];
  /** Those of `objects` that have left the quarantine. */
  readonly released: readonly string[];
}

export interface ChangeLogDeps {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly wallClock: () => number;
  /** Called once for each render, when its deployment has ended or none will start. */
  readonly onReconciled?: (change: Change, outcome: ChangeState) => void;
  /** Called when every ready pod serves a change. */
  readonly onEnforced?: (change: Change, pods: number) => void;
}

/** `at` is in wall-clock milliseconds. */
export type LastApply = Omit<Apply, "reasons"> & { readonly at: number };

type Trigger = { readonly began: number; readonly at: number; reasons: string[]; changes: Record<string, number> };

/** The Statecharts view shows this many renders. Of the older ones, only changes are kept. */
export const NEWEST_RENDERS = 40;
const OLDER_CHANGES = 50;
const NAMED_OBJECTS = 200;
const REPLACED = { phase: "repeated", state: "replaced by a newer one" } as const;

const kindOf = ({ changes, reasons }: ChangeRecord): string => [...Object.keys(changes), ...reasons].sort().join();

/** One of these ends every minute, so keeping them would push every real change out of the Statecharts view. */
const isEmptyDriftCheck = ({ reasons, phase, completedMs, pods }: ChangeRecord): boolean =>
  phase === "repeated" &&
  reasons.join() === "drift_prevention" &&
  completedMs !== undefined &&
  pods.values().every(({ ok }) => ok);

export class ChangeLog {
  /** The last apply that changed a pod, by pod id. */
  readonly lastApplies = new Map<string, LastApply>();
  readonly #deps: ChangeLogDeps;
  /** Both by correlation id. Some triggers are never rendered, such as those on a standby replica. */
  readonly #triggers = new LRUCache<string, Trigger>({ max: KEPT });
  readonly #renders = new LRUCache<string, ChangeRecord>({ max: KEPT });
  /** By pod and plan, until the matching POD.APPLIED or POD.FAILED event arrives. */
  readonly #applies = new LRUCache<string, Apply>({ max: KEPT });
  /** Oldest first. */
  #records: ChangeRecord[] = [];
  #current: ChangeRecord | undefined;
  /** The plan of the last render; "" if that failed. */
  #lastPlanId: string | undefined;
  #lastSeq = 0;
  /** The plan that every pod applied last; "" during a deployment. */
  #deployedPlanId = "";
  #rejectedConfig = "";
  #validatedSeq = 0;
  #revision = 0;

  constructor(deps: ChangeLogDeps) {
    this.#deps = deps;
  }

  get revision(): number {
    return this.#revision;
  }

  /** Newest first; with `after`, only the records that were updated since that revision. */
  list(after = -1): Change[] {
    return this.#records.flatMap((record) => (record.revision > after ? viewOf(record) : [])).reverse();
  }

  /** Like `list`, without the renders that changed nothing. */
  listChanges(): Change[] {
    return this.#records.filter(isChange).map(viewOf).reverse();
  }

  /** Starts the record of a render for the triggers of `id` and of the ids merged into it. */
  renderStarted(id: string, merged: readonly string[]): void {
    // The last render was deferred or aborted.
    if (this.#current?.phase === "rendering") this.#update(this.#current, { ...REPLACED, outcome: REPLACED.state });
    const triggers = [id, ...merged].flatMap((each) => this.#triggers.get(each) ?? []);
    for (const each of [id, ...merged]) this.#triggers.delete(each);
    const changes: Record<string, number> = {};
    for (const [alias, count] of triggers.flatMap((trigger) => Object.entries(trigger.changes))) {
      changes[alias] = (changes[alias] ?? 0) + count;
    }
    const reasons = [...new Set(triggers.flatMap((trigger) => trigger.reasons))];
    this.#current = this.#add({ ...triggers[0], id, reasons, changes, merged: merged.length });
    this.#renders.set(id, this.#current);
  }

  renderMeasured(figures: RenderMetrics): void {
    if (this.#current !== undefined) this.#current.figures = figures;
  }

  renderEnded(event: BusEventOf<"PLAN.RENDERED" | "RENDER.FAILED">, taken: TakenObjects): void {
    const record = this.#current;
    if (record?.phase !== "rendering") return;
    const { objects, rejected, released } = taken;
    for (const [name, revision] of objects.entries().take(NAMED_OBJECTS)) record.objects.set(name, revision);
    record.unnamed = objects.size - record.objects.size;
    if (event.type === "PLAN.RENDERED") {
      this.#lastSeq = event.seq;
      const { planId, seq } = event;
      this.#update(record, { planId, seq, renderedMs: this.#msOf(record), state: "nothing to deploy" });
    } else {
      this.#update(record, { seq: this.#lastSeq + 1, state: "failed" });
      this.#end(record, "failed");
    }
    const isEdit = record.reasons.includes("configuration") || (record.planId === "" && objects.size > 0);
    record.phase = record.planId !== this.#lastPlanId || isEdit || released.length > 0 ? "open" : "repeated";
    this.#lastPlanId = record.planId;
    for (const retry of this.#records.filter(({ phase }) => phase === "quarantined")) {
      const isRepair = retry.objects.entries().some(([name, revision]) => objects.get(name) === revision);
      if (isRepair) this.#update(retry, REPLACED);
    }
    for (const object of rejected) this.#reject(object, record);
  }

  applied(apply: Apply): void {
    this.#applies.set(`${apply.pod} ${apply.planId}`, apply);
    // A request that changed nothing, such as one that only sets the rollback target, must not hide the last update.
    if (apply.mode === "noop" && this.lastApplies.has(apply.pod)) return;
    const { pod, planId, mode, ok, tookMs } = apply;
    this.lastApplies.set(pod, { pod, planId, mode, ok, tookMs, at: this.#deps.wallClock() });
  }

  note(event: BusEvent, id: string): void {
    switch (event.type) {
      case "RESOURCES.CHANGED": {
        const { changes } = this.#trigger(id);
        changes[event.alias] = (changes[event.alias] ?? 0) + event.count;
        return;
      }
      case "RECONCILE.TRIGGERED":
        this.#trigger(id).reasons.push(event.reason);
        return;
      case "TERM.BEGAN":
        // Renders are numbered anew, and the first one has all earlier changes.
        for (const record of this.#records) {
          record.seq = 0;
          if (record.phase === "interrupted") record.phase = "open";
        }
        this.#lastPlanId = undefined;
        this.#lastSeq = this.#validatedSeq = 0;
        return;
      case "TERM.ENDED":
        return this.#endTerm();
      case "PODS.CHANGED":
        for (const pod of this.lastApplies.keys()) {
          if (!event.pods.some((each) => each.id === pod)) this.lastApplies.delete(pod);
        }
        return;
      case "CONFIG.INVALID":
        return this.#rejectConfig(id, `generation ${event.generation}`);
      case "ITERATION.REJECTED":
        return this.#rejectConfig(id, `version ${event.version}`);
      case "ITERATION.ACCEPTED":
        this.#rejectedConfig = "";
        return;
      default: {
        const record = this.#renders.get(id);
        if (record !== undefined) this.#noteProgress(event, record);
      }
    }
  }

  /** Updates the states. Every render that the plan store has must have its record by then. */
  follow(state: PlanState): void {
    if (state.renders.length === 0 && state.renderFailure === undefined) return;
    this.#validatedSeq = state.validated?.seq ?? 0;
    for (const [pod, apply] of this.lastApplies) this.lastApplies.set(pod, followReload(apply, state));
    const open = this.#records.filter(({ phase }) => phase === "open");
    const enforcedSeq = open.length === 0 ? -1 : findEnforcedSeq(state);
    for (const record of open) {
      for (const [pod, result] of record.pods) {
        const isLoaded = result.mode === "scheduled" && record.seq <= enforcedSeq;
        const next = isLoaded ? { ...result, mode: "reload", ok: true } : followReload(result, state);
        if (next !== result) this.#update(record, {}).pods.set(pod, next);
      }
    }
    const reached = open.filter(({ seq }) => seq <= enforcedSeq);
    for (const index of reached.keys()) this.#enforce(reached, index);

    const stateOf = statesIn(state);
    const current = this.#records.filter(({ phase }) => phase === "open" || phase === "enforced");
    const areSeveralFailing = countInputs(current.filter((record) => isFailure(stateOf(record)))) > 1;
    for (const record of current) {
      const next = stateOf(record);
      if (next === "in force" && record.state === next) continue;
      const isBatch = isFailure(next) ? areSeveralFailing : record.pods.values().some(({ isShared }) => isShared);
      if (next !== record.state || isBatch !== record.isBatch) this.#update(record, { state: next, isBatch });
      if (next !== "in force" || record.enforcedMs !== undefined) continue;
      record.enforcedMs = this.#msOf(record);
      if (isChange(record)) this.#deps.onEnforced?.(viewOf(record), readyPods(state).length);
    }
  }

  /** A standby does not learn what the pods do, so it must not keep showing the last that it saw. */
  #endTerm(): void {
    const state = "left to the next leader";
    this.lastApplies.clear();
    for (const record of this.#records) {
      if (record.phase === "rendering") this.#update(record, { phase: "repeated", state, outcome: state });
      if (record.phase !== "open" || isFailure(record.state)) continue;
      this.#update(record, { phase: "interrupted", state, isBatch: false });
    }
  }

  #noteProgress(event: BusEvent, record: ChangeRecord): void {
    const ms = this.#msOf(record);
    switch (event.type) {
      case "PLAN.RELEASED":
        this.#update(record, { releasedMs: record.releasedMs ?? ms });
        if (event.planId === this.#deployedPlanId) this.#end(record, "nothing to deploy");
        return;
      case "DEPLOYMENT.SCHEDULED":
        this.#deployedPlanId = "";
        this.#update(record, { scheduledMs: record.scheduledMs ?? ms, deployment: event.deployment });
        for (const older of this.#records.slice(0, Math.max(0, this.#records.indexOf(record)))) {
          this.#end(older, older.planId === record.planId ? "nothing to deploy" : "replaced by a newer one");
        }
        return;
      case "POD.APPLIED":
      case "POD.FAILED":
        return this.#notePodResult(event, record);
      case "DEPLOYMENT.COMPLETED":
        if (event.succeeded === event.total) this.#deployedPlanId = event.planId;
        this.#update(record, { completedMs: record.completedMs ?? ms });
        return this.#end(record, event.succeeded === event.total ? "in force" : "in force on some pods");
      case "PLAN.PASSED":
      case "PLAN.REJECTED":
        for (const each of this.#records) {
          if (each.planId !== event.planId || each.passed !== undefined) continue;
          this.#update(each, { judgedMs: this.#msOf(each), passed: event.type === "PLAN.PASSED" });
        }
        if (event.type === "PLAN.REJECTED") this.#end(record, "refused by HAProxy");
        return;
      default:
    }
  }

  /** An apply also brings the earlier changes that the pod lacks, unless the fast lane has built its plan. */
  #notePodResult(event: BusEventOf<"POD.APPLIED" | "POD.FAILED">, own: ChangeRecord): void {
    const { pod, planId } = event;
    const { reasons = [], tookMs } = this.#applies.get(`${pod} ${planId}`) ?? {};
    this.#applies.delete(`${pod} ${planId}`);
    const ok = event.type === "POD.APPLIED";
    let mode: string = ok ? event.mode : "failed";
    const isFinal = ok && mode !== "noop" && planId === own.planId;
    const lacksResult = ({ pods }: ChangeRecord): boolean => pods.get(pod)?.isFinal !== true;
    const open = this.#records.filter(({ phase, seq }) => phase === "open" && seq <= own.seq);
    const included = planId === own.planId ? open.filter(lacksResult) : [];
    // While a reload is pending, every apply joins it, also one that needs no reload.
    const joinsReload = reasons.join() === describeReason(WORKER_BEHIND) && countInputs(included) > 0;
    if (joinsReload && mode === "scheduled") mode = "runtime";
    const isShared = (mode === "reload" || mode === "scheduled") && (joinsReload || countInputs(included) > 1);
    // The pod lacked a plan that the others have, because it is new or has drifted.
    if (isFinal && open.length === 0 && own.phase === "repeated") own.phase = "open";
    if (mode === "scheduled" && own.phase === "enforced") own.phase = "open";
    for (const record of new Set([...included, own].filter(lacksResult))) {
      const result = { pod, planId, mode, ok, reasons, tookMs, atMs: this.#msOf(record), isFinal, isShared };
      // Only the records of changes follow a pending reload.
      if (mode !== "scheduled" || record.phase === "open") this.#update(record, {}).pods.set(pod, result);
    }
  }

  /** No pod has served an edit if another edit of its object arrived before the pods reached it. */
  #enforce(reached: readonly ChangeRecord[], index: number): void {
    const record = reached[index]!;
    const later = reached.slice(index + 1);
    record.phase = "enforced";
    const hasFailed = record.planId === "" || record.passed === false;
    const failure = record.planId === "" ? "failed" : "refused by HAProxy";
    const isToBlame = hasFailed && countInputs(reached.slice(0, index + 1)) === 1;
    const state = isToBlame ? failure : "replaced by a newer one";
    const isConfig = ({ reasons }: ChangeRecord): boolean => reasons.includes("configuration");
    if (isConfig(record) && record.objects.size === 0 && later.some(isConfig)) {
      this.#update(record, { phase: "dropped", state, isBatch: false });
    }
    for (const name of record.objects.keys()) {
      const successor = later.find(({ objects }) => objects.has(name));
      if (successor === undefined) continue;
      for (const result of record.pods.values().filter(({ mode }) => mode === "reload")) {
        const isShared = result.isShared || countInputs([successor]) > 1;
        successor.pods.set(result.pod, { ...result, isShared });
      }
      this.#separate(record, name, "dropped", state);
    }
  }

  /** Marks the record that has the rejected revision. If none has it, `render` is the first to know of it. */
  #reject({ name, revision, served, state, isRetry }: RejectedObject, render: ChangeRecord): void {
    const isUndecided = ({ phase, seq }: ChangeRecord): boolean =>
      phase === "open" || (phase === "enforced" && seq > this.#validatedSeq);
    const edits = isRetry ? [] : this.#records.filter((each) => each.objects.has(name) && isUndecided(each));
    const unserved = edits.slice(edits.findLastIndex(({ objects }) => objects.get(name) === served) + 1);
    const rejected = unserved.findLast(({ objects }) => objects.get(name) === revision);
    for (const each of unserved.filter((edit) => edit !== rejected)) {
      this.#separate(each, name, "dropped", "replaced by a newer one");
    }
    if (rejected === undefined) render.objects.set(name, revision);
    else if (rejected !== render) render.isRollback = true;
    this.#separate(rejected ?? render, name, isRetry ? "quarantined" : "dropped", state);
  }

  /** Gives an object an outcome of its own. */
  #separate(record: ChangeRecord, name: string, phase: "dropped" | "quarantined", state: ChangeState): void {
    const own = { phase, state, isBatch: record.isBatch && record.phase === "enforced" && !isFailure(state) };
    const isAlone = countInputs([record]) === 1 && !record.reasons.includes("became_leader");
    if (isAlone && !record.isRollback) return void this.#update(record, own);
    const objects = new Map([[name, record.objects.get(name)!]]);
    this.#update(record, {}).objects.delete(name);
    const only = { objects, unnamed: 0, reasons: ["resource_change"], isRollback: false };
    this.#add({ ...record, ...own, ...only, pods: new Map(record.pods), outcome: state }, record);
  }

  /** A configuration that does not load leads to no render. Its retries are no changes. */
  #rejectConfig(id: string, version: string): void {
    if (version === this.#rejectedConfig) return;
    this.#rejectedConfig = version;
    this.#add({ id, phase: "dropped", state: "failed", outcome: "failed", reasons: ["configuration"] });
  }

  /** Evicts from the most frequent kind of change, so that busy endpoints do not push out an edit of a route. */
  #add(fields: Partial<ChangeRecord> & { id: string }, before?: ChangeRecord): ChangeRecord {
    const { began = this.#deps.now(), at = this.#deps.wallClock() } = fields;
    this.#revision += 1;
    const record: ChangeRecord = {
      ...emptyRecord(),
      began,
      at,
      renderBeganMs: this.#deps.now() - began,
      ...fields,
      key: this.#revision,
      revision: this.#revision,
    };
    const records = this.#records.filter((each) => !isEmptyDriftCheck(each));
    records.splice(before === undefined ? records.length : records.indexOf(before), 0, record);
    const older = records.slice(0, -NEWEST_RENDERS).filter(isChange);
    if (older.length > OLDER_CHANGES) {
      const kinds = Map.groupBy(older, kindOf).values();
      const [oldest] = kinds.reduce((largest, kind) => (kind.length > largest.length ? kind : largest));
      older.splice(older.indexOf(oldest!), 1);
    }
    this.#records = [...older, ...records.slice(-NEWEST_RENDERS)];
    return record;
  }

  #update(record: ChangeRecord, fields: Partial<ChangeRecord>): ChangeRecord {
    this.#revision += 1;
    return Object.assign(record, fields, { revision: this.#revision });
  }

  /** Reports a reconciliation only once, although a deployed plan can still be rejected later. */
  #end(record: ChangeRecord, outcome: ChangeState): void {
    if (record.outcome !== undefined) return;
    record.outcome = outcome;
    this.#deps.onReconciled?.(viewOf(record), outcome);
  }

  #trigger(id: string): Trigger {
    const fresh = { began: this.#deps.now(), at: this.#deps.wallClock(), reasons: [], changes: {} };
    return this.#triggers.get(id) ?? this.#triggers.set(id, fresh).get(id)!;
  }

  #msOf({ began }: ChangeRecord): number {
    return this.#deps.now() - began;
  }
}

/**
 * The record of a change: the objects that one render took up, its timings and each pod's result. It holds only names,
 * counts and ids. A plan is the output of a render, and an apply is the request that brings one pod to it.
 */
import {
  candidateOf,
  fastLaneBase,
  findPod,
  findRender,
  isRejected,
  readyPods,
} from "../../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";

export type Failure = "refused by HAProxy" | "failed";

/** The log key `outcome` has these values too, so they cannot be renamed. */
export type ChangeState =
  | Failure
  | "rendering"
  | "waiting for HAProxy's verdict"
  | "deploying"
  | "not deployed"
  | "in force on some pods"
  | "in force"
  | "nothing to deploy"
  | "replaced by a newer one"
  | "left to the next leader";

type Phase =
  | "rendering"
  /** The render had the same result as the one before, so it is no change unless it repairs a pod. */
  | "repeated"
  /** The change is on its way to the pods. */
  | "open"
  /** The term ended while the change was open. It is open again if this replica leads again. */
  | "interrupted"
  /** Every ready pod has served this render or a later one. */
  | "enforced"
  /** An edit of a quarantined object. If it turns out to be the repair, a later record takes it over. */
  | "quarantined"
  /** The pods will not get the change, and `state` says why. */
  | "dropped";

export interface Apply {
  readonly pod: string;
  readonly planId: string;
  readonly mode: string;
  readonly ok: boolean;
  /** Why a reload was needed. */
  readonly reasons: readonly string[];
  /** Undefined if no request was needed. */
  readonly tookMs: number | undefined;
}

export interface PodResult extends Apply {
  readonly atMs: number;
  /** The apply brought the whole change to the pod, so later ones do not concern it. */
  readonly isFinal: boolean;
  /** The reload may be due to another change. */
  readonly isShared: boolean;
}

export interface RenderMetrics {
  readonly cacheState: string;
  readonly components: number;
  readonly executed: number;
}

/** Every `…Ms` field is the time in milliseconds since the first trigger. */
interface Facts {
  key: number;
  /** Correlation id. An object with an outcome of its own gets another record with the same id. */
  id: string;
  /** Wall-clock milliseconds of the first trigger. */
  at: number;
  state: ChangeState;
  /** The reload or failure may be due to another change that was rendered or deployed with it. */
  isBatch: boolean;
  reasons: readonly string[];
  /** The number of watch events that triggered the render, by resource alias. */
  changes: Readonly<Record<string, number>>;
  /** The number of other correlation ids whose triggers were merged into this render. */
  merged: number;
  /** The number of further objects. */
  unnamed: number;
  /** The render takes a rejected edit of an earlier record out again. */
  isRollback: boolean;
  seq: number;
  planId: string;
  deployment?: number;
  figures?: RenderMetrics;
  passed?: boolean;
  renderBeganMs: number;
  renderedMs?: number;
  releasedMs?: number;
  judgedMs?: number;
  scheduledMs?: number;
  /** The end of the deployment, which waits for neither a slow pod nor a pending reload. */
  completedMs?: number;
  enforcedMs?: number;
}

export interface ChangeRecord extends Facts {
  phase: Phase;
  /** Monotonic milliseconds of the first trigger. */
  readonly began: number;
  /** The revision of each object, by a name such as `Ingress default/hello`; "" for a deletion. */
  readonly objects: Map<string, string>;
  /** By pod id. */
  readonly pods: Map<string, PodResult>;
  /** The outcome that the log has for the reconciliation; undefined while that runs. */
  outcome?: ChangeState;
  /** Increases with each update, so that a reader can fetch only the updated records. */
  revision: number;
}

/** A record as every view shows it. */
export interface Change extends Readonly<Facts> {
  readonly objects: readonly string[];
  readonly pods: readonly PodResult[];
  /** How the pods took it, such as `reload`, each once. */
  readonly modes: readonly string[];
}

export const emptyRecord = (): Omit<ChangeRecord, "key" | "id" | "at" | "began" | "renderBeganMs" | "revision"> => ({
  phase: "rendering",
  state: "rendering",
  isBatch: false,
  isRollback: false,
  reasons: [],
  changes: {},
  merged: 0,
  objects: new Map(),
  unnamed: 0,
  seq: 0,
  planId: "",
  pods: new Map(),
});

const SHOWN_OBJECTS = 5;
/** The reasons for a render that can change its output although no object has changed. */
const OTHER_INPUTS: ReadonlySet<string> = new Set(["configuration", "http_content", "time_passed"]);

export const isFailure = (state: ChangeState): boolean => state === "failed" || state === "refused by HAProxy";

/** The number of objects and other inputs that have changed in these records. */
export const countInputs = (records: readonly ChangeRecord[]): number =>
  records
    .map(({ objects, unnamed, reasons }) => objects.size + unnamed + OTHER_INPUTS.intersection(new Set(reasons)).size)
    .reduce((sum, count) => sum + count, 0);

/** Whether Recent changes lists the record. A render that only takes a rejected object out again is no change. */
export function isChange(record: ChangeRecord): boolean {
  const { phase, objects, reasons, changes, isRollback } = record;
  if (phase === "rendering" || phase === "repeated") return false;
  if (objects.size > 0 || reasons.some((reason) => reason !== "resource_change")) return true;
  return !isRollback && Object.keys(changes).length > 0;
}

export function viewOf(record: ChangeRecord): Change {
  const { phase, began: _began, outcome: _outcome, revision: _revision, objects, ...facts } = record;
  const names = objects.entries().map(([name, revision]) => (revision === "" ? `${name} (deleted)` : name));
  const shown = [...names.take(SHOWN_OBJECTS)];
  // A pod that has taken a failed change leaves it again, and only an open change follows a pending reload.
  const isWithdrawn = (mode: string): boolean =>
    isFailure(facts.state) || ((phase === "dropped" || phase === "interrupted") && mode === "scheduled");
  const pods = [...record.pods.values()].filter(({ ok, mode }) => !ok || !isWithdrawn(mode));
  const modes = [...new Set(pods.flatMap(({ ok, isFinal, mode }) => (ok && isFinal ? mode : [])))];
  return { ...facts, objects: shown, unnamed: record.unnamed + objects.size - shown.length, pods, modes };
}

const seqOf = (state: PlanState, planId = ""): number => findRender(state, planId)?.seq ?? -1;

/** The number of the newest render that every ready pod has reached. */
export function findEnforcedSeq(state: PlanState): number {
  const seq = seqOf(state, state.enforced?.planId);
  // After an undo, the newest render has the plan that a worker serves, but its pod still has the undone one.
  const applied = readyPods(state).map((name) => seqOf(state, state.pods.get(name)?.applied));
  return applied.some((each) => each >= 0 && each < seq) ? -1 : seq;
}

/** Returns the function that gives the state of an open or enforced record. */
export function statesIn(state: PlanState): (record: ChangeRecord) => ChangeState {
  const candidate = candidateOf(state);
  const pods = [...state.pods.values()];
  const servedSeq = Math.max(-1, ...pods.map(({ serving }) => seqOf(state, serving)));
  return ({ seq, phase }) => {
    if (state.renderFailure !== undefined && seq > (candidate?.seq ?? 0)) return "failed";
    if (isRejected(candidate) && seq > (state.validated?.seq ?? 0)) return "refused by HAProxy";
    if (phase === "enforced") return "in force";
    if (seq > (fastLaneBase(state)?.seq ?? 0)) return "waiting for HAProxy's verdict";
    if (seq <= servedSeq) return "in force on some pods";
    return pods.every(({ error }) => error !== undefined) ? "not deployed" : "deploying";
  };
}

/** An agent does not report the end of a pending reload, so only the plan store knows whether it has succeeded. */
export function followReload<T extends Omit<Apply, "reasons">>(apply: T, state: PlanState): T {
  const pod = apply.mode === "scheduled" ? findPod(state, apply.pod) : undefined;
  if (pod === undefined) return apply;
  const seq = findRender(state, apply.planId)?.seq ?? Infinity;
  const isLoaded = pod.serving === apply.planId || seqOf(state, pod.serving) > seq;
  if (isLoaded) return { ...apply, mode: "reload", ok: true };
  return apply.ok === (pod.error === undefined) ? apply : { ...apply, ok: !apply.ok };
}

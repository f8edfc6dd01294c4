/**
 * Derives faults, the Validated condition, Events and counters from the events on the bus. A fault is an unresolved
 * problem, listed at `/debug/vars/faults`. An apply is a request that updates one HAProxy pod. The faults of pods and
 * checks are in report/status/plan-faults.ts.
 */
import type { BusEvent } from "../../../machines/controller/events.ts";
import { INITIAL_CONFIG_STATE, noteEvent, withPlans } from "./condition.ts";
import type { ConditionState, ConfigState } from "./condition.ts";
import type { PublishFailure } from "../../common/errors.ts";
import { EventQueue } from "./event-queue.ts";
import type { EventSubject } from "../../adapters/kube/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Warning } from "./event-queue.ts";
import { joinedReasons } from "../plans/reload-reasons.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import { FaultScope, type FaultScopeDeps } from "./fault-scope.ts";
import { ObjectWarnings } from "./object-warnings.ts";
import type { ApplyRecord } from "../plans/apply-record.ts";

type EventOf<Type extends BusEvent["type"]> = Extract<BusEvent, { readonly type: Type }>;

export interface FaultReporterDeps extends FaultScopeDeps {
  readonly planState: () => PlanState;
  /** The `observedGeneration` in the configuration's status. */
  readonly observedGeneration: () => number | undefined;
  /** Whether the watch with this id is still in use. */
  readonly isWatched: (watch: string) => boolean;
}

export interface Counters {
  applies: number;
  appliesByMode: Record<string, number>;
  appliesRefused: number;
  checks: number;
  checksRefused: number;
  reloads: number;
  renders: number;
  renderFailures: number;
  deployments: number;
}

/** Publishing failures that last until the user fixes something. */
const PERSISTENT_FAILURES: ReadonlySet<string> = new Set<PublishFailure>([
  "Forbidden",
  "QuotaExceeded",
  "NotServed",
  "Invalid",
  "TooLarge",
]);

const MISSING =
  "the configuration object does not exist; kubectl apply of it (with haptic dev: saving its file again) brings it back";

export class FaultReporter {
  readonly eventQueue = new EventQueue();
  readonly counters: Counters = {
    applies: 0,
    appliesByMode: {},
    appliesRefused: 0,
    checks: 0,
    checksRefused: 0,
    reloads: 0,
    renders: 0,
    renderFailures: 0,
    deployments: 0,
  };
  readonly #deps: FaultReporterDeps;
  #configState: ConfigState = INITIAL_CONFIG_STATE;
  #reportedReload = "";
  readonly #faultedWatches = new Set<string>();
  readonly #process: FaultScope;
  #term: FaultScope;
  #objects: ObjectWarnings | undefined;

  constructor(deps: FaultReporterDeps) {
    this.#deps = deps;
    this.#process = new FaultScope(deps, this.eventQueue);
    this.#term = new FaultScope(deps, this.eventQueue);
    this.#term.close();
  }

  /** For problems that only a leader can see resolved. They end with its term, and a standby replica has none. */
  get term(): FaultScope {
    return this.#term;
  }

  /** Undefined on a standby replica. */
  get objects(): ObjectWarnings | undefined {
    return this.#objects;
  }

  get configName(): string {
    return this.#deps.configName;
  }

  get configSubject(): EventSubject {
    return this.#deps.subject();
  }

  get conditionState(): ConditionState {
    return withPlans(this.#configState, this.#deps.planState());
  }

  get hasFailingWatch(): boolean {
    return this.#faultedWatches.size > 0;
  }

  /** Replaces the reports of missing kinds. `problems` has a message for each alias. */
  noteMissingKinds(problems: ReadonlyMap<string, string>): void {
    const reason = "KindMissing";
    const found = [...problems].map(([alias, message]) => ({ object: `watchedResources.${alias}`, reason, message }));
    this.#deps.faults.state("kinds", found);
    this.eventQueue.state(
      "kinds",
      found.map(({ object, message }) => this.#warning(reason, `${object}: ${message}`)),
    );
  }

  #resolveWatch(watch: string): void {
    this.#faultedWatches.delete(watch);
    this.#deps.faults.state(`watch:${watch}`, []);
    this.eventQueue.state(`watch:${watch}`, []);
  }

  /** Updates faults and Events from a bus event. Runs before the state machines receive it. */
  note(event: BusEvent): void {
    this.#configState = noteEvent(this.#configState, event);
    const { faults } = this.#deps;
    const config = this.#deps.configName;
    switch (event.type) {
      case "CONFIG.INVALID":
        return this.#config("ConfigInvalid", "ValidationFailed", event.message);
      case "CONFIG.HELD":
        return this.#config("ConfigHeld", "ValidationFailed", event.message);
      case "CONFIG.MISSING":
        return faults.state("config", [{ object: config, reason: "ConfigMissing", message: MISSING }]);
      case "ITERATION.REJECTED":
        return this.#config(event.reason, "ValidationFailed", event.message);
      case "ITERATION.ACCEPTED":
        return this.#noteAccepted(event);
      case "RENDER.FAILED":
        this.counters.renderFailures += 1;
        return this.#reportRenderFailure();
      case "ISOLATION.FAILED":
        return this.#reportRenderFailure();
      case "PLAN.RENDERED":
        this.counters.renders += 1;
        return this.#term.warnOnConfig("render", "RenderFailed", undefined);
      case "WATCH.FAULTED":
        return this.#reportWatch(event);
      case "WATCH.RECOVERED":
        return this.#resolveWatch(event.watch);
      case "LEASE.UNREACHABLE":
        return faults.state("lease", [
          { object: "leaderElection", reason: "LeaseUnreachable", message: event.message },
        ]);
      case "LEASE.REACHED":
        return faults.state("lease", []);
      case "TERM.CONTESTED":
        return this.#contested(event.epoch, event.times);
      case "TERM.UNDISPUTED":
        faults.state("contested", []);
        return this.eventQueue.state("contested", [], "LeadershipUndisputed");
      case "TERM.BEGAN":
        return this.#beginTerm();
      case "TERM.ENDED":
        this.#objects = undefined;
        return this.#term.close();
      case "PODS.CHANGED":
        return this.#noteReachablePods(event);
      case "PODS.LISTED":
        return this.#forgetUnlistedPods(event);
      case "POD.UNREACHABLE":
        this.#probed.add(event.pod);
        return faults.state(`probe:${event.pod}`, [
          { object: `Pod ${event.name}`, reason: "AgentUnreachable", message: event.message },
        ]);
      case "DEPLOYMENT.COMPLETED":
        this.counters.deployments += 1;
        return;
      default:
        return this.#noteWrite(event);
    }
  }

  #noteAccepted(event: EventOf<"ITERATION.ACCEPTED">): void {
    for (const watch of this.#faultedWatches) if (!this.#deps.isWatched(watch)) this.#resolveWatch(watch);
    if (event.isRebuild) return;
    this.#deps.faults.state("config", []);
    if (this.eventQueue.hasActiveWarning("config")) {
      this.eventQueue.state("config", [], "Validated");
    } else if (this.#deps.observedGeneration() !== event.generation) {
      this.eventQueue.note({
        object: this.#deps.subject(),
        reason: "Validated",
        message: `generation ${event.generation} is valid`,
      });
    }
    this.#term.warnOnConfig("render", "RenderFailed", undefined);
  }

  #reportWatch(event: EventOf<"WATCH.FAULTED">): void {
    this.#faultedWatches.add(event.watch);
    if (event.isRejected) {
      const message = `watchedResources.${event.alias}: ${event.message}`;
      this.eventQueue.state(`watch:${event.watch}`, [this.#warning("WatchFailed", message)]);
    }
    this.#deps.faults.state(`watch:${event.watch}`, [
      { object: `watchedResources.${event.alias}`, reason: "WatchFailed", message: event.message },
    ]);
  }

  #beginTerm(): void {
    this.#term.close();
    this.#term = new FaultScope(this.#deps, this.eventQueue);
    this.#objects = new ObjectWarnings(this.#term.faults, this.#term.events);
    // Only a standby replica runs the warmer, so no restart would resolve its crash.
    this.#deps.faults.state("component:warmer", []);
    this.eventQueue.beginTerm(this.#deps.observedGeneration() !== this.#configState.generation);
  }

  #noteReachablePods(event: EventOf<"PODS.CHANGED">): void {
    const ids = new Set(event.pods.map((pod) => pod.id));
    for (const id of this.#deferredReloads.keys()) if (!ids.has(id)) this.#deferredReloads.delete(id);
    for (const id of ids) this.#resolveProbe(id);
  }

  #forgetUnlistedPods(event: EventOf<"PODS.LISTED">): void {
    const known = new Set(event.candidates.filter((pod) => !pod.isLeaving).map((pod) => pod.id));
    for (const id of this.#probed) if (!known.has(id)) this.#resolveProbe(id);
  }

  /** Reports the results of the leader's writes to the API server. */
  #noteWrite(event: BusEvent): void {
    const { faults, events } = this.#term;
    const config = this.#deps.configName;
    switch (event.type) {
      case "STATUS.FAILED":
        return faults.state("status", [{ object: config, reason: "StatusWriteFailed", message: event.message }]);
      case "STATUS.WRITTEN":
        return faults.state("status", []);
      case "PUBLICATION.FAILED":
        faults.state("publication", [{ object: "publisher", reason: "PublishFailed", message: event.message }]);
        // Transient failures get no Event.
        if (PERSISTENT_FAILURES.has(event.reason)) {
          events.state("publication", [this.#warning("PublishFailed", event.message)], "Published");
        }
        return;
      case "PUBLICATION.REJECTED":
        faults.state("publication", []);
        faults.state("unpublishable", [{ object: config, reason: "Unpublishable", message: event.message }]);
        events.state("publication", [], "Published");
        return events.state("unpublishable", [this.#warning("Unpublishable", event.message)], "Published");
      case "PUBLICATION.WRITTEN":
        faults.state("unpublishable", []);
        faults.state("publication", []);
        events.state("unpublishable", [], "Published");
        return events.state("publication", [], "Published");
      case "PUBLICATION.RECOVERED":
        faults.state("publication", []);
        return events.state("publication", [], "Published");
      case "EVENTS.FAILED":
        return faults.state("events", [
          { object: "eventRecorder", reason: "EventWriteFailed", message: event.message },
        ]);
      case "EVENTS.RECORDED":
        return faults.state("events", []);
      default:
    }
  }

  #resolveProbe(pod: string): void {
    if (this.#probed.delete(pod)) this.#deps.faults.state(`probe:${pod}`, []);
  }

  readonly #probed = new Set<string>();
  /** When each pod's deferred reload is due. Applies that wait for the same reload count as one. */
  readonly #deferredReloads = new Map<string, string>();

  noteApply(record: ApplyRecord): void {
    const { counters } = this;
    if (record.isOwn === true) {
      counters.reloads += 1;
      if (record.ok) this.#reportReload(record);
      return;
    }
    counters.applies += 1;
    counters.appliesByMode[record.mode] = (counters.appliesByMode[record.mode] ?? 0) + 1;
    if (!record.ok) counters.appliesRefused += 1;
    if (record.mode === "reload") counters.reloads += 1;
    if (record.ok && record.reasons.length > 0 && (record.mode === "reload" || record.mode === "scheduled")) {
      this.#reportReload(record);
    }
    if (record.mode !== "scheduled" || this.#deferredReloads.get(record.pod) === (record.reloadDue ?? "")) return;
    counters.reloads += 1;
    this.#deferredReloads.set(record.pod, record.reloadDue ?? "");
  }

  /** Queues one reload Event for a plan, however many pods reload, unless their reasons differ. */
  #reportReload({ planId, reasons }: ApplyRecord): void {
    const message = `HAProxy is reloaded: ${joinedReasons(reasons)}`;
    const reload = `${planId} ${message}`;
    if (this.#reportedReload === reload) return;
    this.#reportedReload = reload;
    this.eventQueue.note({ object: this.#deps.subject(), reason: "HAProxyReloaded", message });
  }

  /** Like `term.warnOnConfig`, for a problem that every replica tracks. */
  warnOnConfig(source: string, reason: string, message: string | undefined): void {
    this.#process.warnOnConfig(source, reason, message);
  }

  /** Reports an object that an on-demand store cannot read; without a problem, resolves that. */
  noteUnreadable(store: string, { apiVersion, kind, metadata }: KubeObject, problem: string | undefined): void {
    const { name, namespace = "", uid = "" } = metadata;
    const object = `${kind} ${namespace}/${name}`;
    const source = `read:${object} in ${store}`;
    const subject = { apiVersion, kind, name, namespace, uid };
    const warning = {
      reason: "ObjectUnreadable",
      message: `The controller cannot read it, and keeps trying: ${problem}`,
    };
    this.#deps.faults.state(source, problem === undefined ? [] : [{ ...warning, object }]);
    this.eventQueue.state(source, problem === undefined ? [] : [{ ...warning, object: subject }]);
  }

  noteCheck(passed: boolean): void {
    this.counters.checks += 1;
    if (!passed) this.counters.checksRefused += 1;
  }

  /**
   * Reports a failed render. A validator's outage has its own warning, and its rejection is reported only once no
   * object is to blame.
   */
  #reportRenderFailure(): void {
    const { render, renderCause } = this.#configState;
    const isReported = render !== "" && renderCause === undefined;
    if (isReported) this.#term.warnOnConfig("render", "RenderFailed", render);
  }

  #config(faultReason: string, eventReason: string, message: string): void {
    this.#deps.faults.state("config", [{ object: this.#deps.configName, reason: faultReason, message }]);
    this.eventQueue.state("config", [this.#warning(eventReason, message)], "Validated");
  }

  #contested(epoch: number, times: number): void {
    const message =
      `agents reject this controller's work for the ${times}th time in a row: another controller works on the same HAProxy pods ` +
      `(epoch ${epoch}); let both use one Lease with controller.leaderElection.enabled, or select different pods with podSelector`;
    this.#deps.faults.state("contested", [{ object: "leaderElection", reason: "LeadershipContested", message }]);
    this.eventQueue.state("contested", [
      this.#warning(
        "LeadershipContested",
        "another controller works on the same HAProxy pods: let both use one Lease with controller.leaderElection.enabled, " +
          "or select different pods with podSelector",
      ),
    ]);
  }

  #warning(reason: string, message: string): Warning {
    return { object: this.#deps.subject(), reason, message };
  }
}

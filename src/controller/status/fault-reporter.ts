/**
 * Derives faults, the Validated condition, Events and counters from the events on the bus. A fault is an unresolved
 * problem, listed at `/debug/vars/faults`. An apply is a request that updates one HAProxy pod.
 */
import type { BusEvent } from "../../../machines/controller/events.ts";
import { INITIAL_CONDITION_STATE, noteEvent } from "./condition.ts";
import type { ConditionState } from "./condition.ts";
import type { PublishFailure } from "../../common/errors.ts";
import { EventQueue } from "./event-queue.ts";
import type { EventSubject } from "../../kube/index.ts";
import type { Warning } from "./event-queue.ts";
import type { ApplyRecord } from "../deploy/pod-sessions.ts";
import { joinedReasons } from "../deploy/reload-reasons.ts";
import type { FaultRegistry } from "../../observe/index.ts";
import { ObjectWarnings } from "./object-warnings.ts";

export interface FaultReporterDeps {
  readonly faults: FaultRegistry;
  /** The live configuration object, as an Event's subject. */
  readonly subject: () => EventSubject;
  /** `Kind namespace/name` of the configuration object. */
  readonly configName: string;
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

/** The number of failed applies in a row that causes an Event. Fewer are normal while a pod starts or stops. */
const PERSISTENT_APPLY_FAILURES = 3;

/**
 * The number of failed applies that are ignored because an agent can be up before its HAProxy. With the backoff, they
 * take about ten seconds.
 */
const STARTUP_APPLY_FAILURES = 6;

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
  #conditionState: ConditionState = INITIAL_CONDITION_STATE;
  #reportedReload = "";
  #podNames = new Map<string, string>();
  readonly #faultedWatches = new Set<string>();
  readonly objects: ObjectWarnings;

  constructor(deps: FaultReporterDeps) {
    this.#deps = deps;
    this.objects = new ObjectWarnings(deps.faults, this.eventQueue);
  }

  get configSubject(): EventSubject {
    return this.#deps.subject();
  }

  get conditionState(): ConditionState {
    return this.#conditionState;
  }

  #watchIsWell(watch: string): void {
    this.#faultedWatches.delete(watch);
    this.#deps.faults.state(`watch:${watch}`, []);
    this.eventQueue.state(`watch:${watch}`, []);
  }

  /** Updates faults and Events from a bus event. Runs before the state machines receive it. */
  note(event: BusEvent): void {
    this.#conditionState = noteEvent(this.#conditionState, event);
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
      case "ITERATION.ACCEPTED": {
        faults.state("config", []);
        faults.state("render", []);
        faults.state("gate", []);
        for (const watch of this.#faultedWatches) if (!this.#deps.isWatched(watch)) this.#watchIsWell(watch);
        if (this.eventQueue.hasActiveWarning("config")) this.eventQueue.state("config", [], "Validated");
        else if (this.#deps.observedGeneration() !== event.generation) {
          this.eventQueue.note({
            object: this.#deps.subject(),
            reason: "Validated",
            message: `generation ${event.generation} is valid`,
          });
        }
        this.eventQueue.state("render", []);
        return this.eventQueue.state("gate", [], "RenderAcceptedByHAProxy");
      }
      case "RENDER.FAILED":
        this.counters.renderFailures += 1;
        return this.#reportRenderFailure();
      case "ISOLATION.FAILED":
        return this.#reportRenderFailure();
      case "PLAN.RENDERED":
        this.counters.renders += 1;
        faults.state("render", []);
        return this.eventQueue.state("render", []);
      case "PLAN.REJECTED":
        faults.state("gate", [{ object: config, reason: "HAProxyValidationFailed", message: event.message }]);
        return this.eventQueue.state("gate", [this.#warning("RenderRefusedByHAProxy", event.message)]);
      case "PLAN.PASSED":
        faults.state("checkError", []);
        faults.state("gate", []);
        return this.eventQueue.state("gate", [], "RenderAcceptedByHAProxy");
      case "CHECK.ERRORED":
        return faults.state("checkError", [{ object: "renderGate", reason: "Unproven", message: event.message }]);
      case "WATCH.FAULTED":
        this.#faultedWatches.add(event.watch);
        if (event.isRejected) {
          const message = `watchedResources.${event.alias}: ${event.message}`;
          this.eventQueue.state(`watch:${event.watch}`, [this.#warning("WatchFailed", message)]);
        }
        return faults.state(`watch:${event.watch}`, [
          { object: `watchedResources.${event.alias}`, reason: "WatchFailed", message: event.message },
        ]);
      case "WATCH.SYNCED":
      case "WATCH.RECOVERED":
        return this.#watchIsWell(event.watch);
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
        this.eventQueue.beginTerm(this.#deps.observedGeneration() !== this.#conditionState.generation);
        // Resolve the write failures from when this replica last led. Those writers have stopped.
        faults.state("publication", []);
        faults.state("unpublishable", []);
        faults.state("status", []);
        return faults.state("events", []);
      case "PODS.CHANGED": {
        const names = new Map(event.pods.map((pod) => [pod.id, `Pod ${pod.namespace}/${pod.name}`]));
        for (const id of this.#podNames.keys()) {
          if (names.has(id)) continue;
          faults.state(`pod:${id}`, []);
          this.#applyRecovered(id);
          this.#putOff.delete(id);
          this.#startupFailures.delete(id);
        }
        for (const id of names.keys()) faults.state(`probe:${id}`, []);
        this.#podNames = names;
        return;
      }
      case "PODS.LISTED": {
        const known = new Set(event.candidates.map((pod) => pod.id));
        for (const id of this.#probed) if (!known.has(id)) faults.state(`probe:${id}`, []);
        return;
      }
      case "POD.UNREACHABLE":
        this.#probed.add(event.pod);
        return faults.state(`probe:${event.pod}`, [
          { object: `Pod ${event.name}`, reason: "AgentUnreachable", message: event.message },
        ]);
      case "POD.FAILED":
        if (event.cause === "unavailable" && this.#tolerateStartupFailure(event.pod)) return;
        this.#applyFailed(event.pod, event.message);
        return faults.state(`pod:${event.pod}`, [
          {
            object: this.#podNames.get(event.pod) ?? `Pod ${event.pod}`,
            reason: "ApplyFailed",
            message: event.message,
          },
        ]);
      case "POD.APPLIED":
      case "POD.REVERTED":
        this.#startupFailures.set(event.pod, STARTUP_APPLY_FAILURES);
        this.#applyRecovered(event.pod);
        return faults.state(`pod:${event.pod}`, []);
      case "DEPLOYMENT.COMPLETED":
        this.counters.deployments += 1;
        return;
      case "STATUS.FAILED":
        return faults.state("status", [{ object: config, reason: "StatusWriteFailed", message: event.message }]);
      case "STATUS.WRITTEN":
        return faults.state("status", []);
      case "PUBLICATION.FAILED":
        faults.state("publication", [{ object: "publisher", reason: "PublishFailed", message: event.message }]);
        // Transient failures get no Event.
        if (PERSISTENT_FAILURES.has(event.reason))
          this.eventQueue.state("publication", [this.#warning("PublishFailed", event.message)], "Published");
        return;
      case "PUBLICATION.REJECTED":
        faults.state("publication", []);
        faults.state("unpublishable", [{ object: config, reason: "Unpublishable", message: event.message }]);
        this.eventQueue.state("publication", [], "Published");
        return this.eventQueue.state("unpublishable", [this.#warning("Unpublishable", event.message)], "Published");
      case "PUBLICATION.WRITTEN":
        faults.state("unpublishable", []);
        faults.state("publication", []);
        this.eventQueue.state("unpublishable", [], "Published");
        return this.eventQueue.state("publication", [], "Published");
      case "PUBLICATION.RECOVERED":
        faults.state("publication", []);
        return this.eventQueue.state("publication", [], "Published");
      case "EVENTS.FAILED":
        return faults.state("events", [
          { object: "eventRecorder", reason: "EventWriteFailed", message: event.message },
        ]);
      case "EVENTS.RECORDED":
        return faults.state("events", []);
      default:
    }
  }

  /**
   * The number of applies that failed because HAProxy had not started yet, by pod. After a pod's first success, no
   * further failure is excused.
   */
  readonly #startupFailures = new Map<string, number>();

  /** Whether a failed apply is excused because the pod's HAProxy is still starting. Only a limited number are. */
  #tolerateStartupFailure(pod: string): boolean {
    const failures = this.#startupFailures.get(pod) ?? 0;
    if (failures >= STARTUP_APPLY_FAILURES) return false;
    this.#startupFailures.set(pod, failures + 1);
    return true;
  }

  /** Consecutive failed applies, by pod. */
  readonly #applyFailures = new Map<string, number>();

  #applyFailed(pod: string, message: string): void {
    const failures = (this.#applyFailures.get(pod) ?? 0) + 1;
    this.#applyFailures.set(pod, failures);
    if (failures !== PERSISTENT_APPLY_FAILURES) return;
    const name = this.#podNames.get(pod) ?? `Pod ${pod}`;
    this.eventQueue.state(`pod:${pod}`, [
      this.#warning("ApplyFailed", `${name} does not run the latest configuration: ${message}`),
    ]);
  }

  #applyRecovered(pod: string): void {
    if (this.#applyFailures.delete(pod)) this.eventQueue.state(`pod:${pod}`, []);
  }

  readonly #probed = new Set<string>();
  /** When each pod's deferred reload is due. Applies that wait for the same reload count as one. */
  readonly #putOff = new Map<string, string>();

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
    if (record.ok && record.reasons.length > 0 && (record.mode === "reload" || record.mode === "scheduled"))
      this.#reportReload(record);
    if (record.mode !== "scheduled" || this.#putOff.get(record.pod) === (record.reloadDue ?? "")) return;
    counters.reloads += 1;
    this.#putOff.set(record.pod, record.reloadDue ?? "");
  }

  /** Queues one reload Event for a plan, however many pods reload, unless their reasons differ. */
  #reportReload({ planId, reasons }: ApplyRecord): void {
    const message = `HAProxy is reloaded: ${joinedReasons(reasons)}`;
    const reload = `${planId} ${message}`;
    if (this.#reportedReload === reload) return;
    this.#reportedReload = reload;
    this.eventQueue.note({ object: this.#deps.subject(), reason: "HAProxyReloaded", message });
  }

  /** Raises a fault and a Warning Event on the configuration; without a message, resolves those of `source`. */
  warnOnConfig(source: string, reason: string, message: string | undefined): void {
    this.#deps.faults.state(source, message === undefined ? [] : [{ object: this.#deps.configName, reason, message }]);
    this.eventQueue.state(source, message === undefined ? [] : [this.#warning(reason, message)]);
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
    const { render, renderCause } = this.#conditionState;
    const isReported = render !== "" && renderCause === undefined;
    if (isReported) this.warnOnConfig("render", "RenderFailed", render);
  }

  #config(faultReason: string, eventReason: string, message: string): void {
    this.#deps.faults.state("config", [{ object: this.#deps.configName, reason: faultReason, message }]);
    this.eventQueue.state("config", [this.#warning(eventReason, message)], "Validated");
  }

  #contested(epoch: number, times: number): void {
    const message =
      `agents refuse this controller's work for the ${times}th time in a row: another controller works on the same HAProxy pods ` +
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

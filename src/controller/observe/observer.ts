/**
 * Feeds bus events to the event history, correlation, the change log, metrics, logs and the live page.
 *
 * Events on a change's path to the pods are only timestamped and queued. They are processed two event loop turns later,
 * so that telemetry never delays a deployment. Any other event, such as a fault or a loss of leadership, flushes the
 * queue and is processed at once, so that it is logged even if the process dies. Order is preserved.
 */
import {
  ActorStates,
  ChangeLog,
  Commentator,
  ControllerMetrics,
  Correlator,
  EventHistory,
  LiveFeed,
} from "../../adapters/observe/index.ts";
import type { MetricSources, PastEvent, RenderMetrics } from "../../adapters/observe/index.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { Bus } from "../actors/bus.ts";
import type { ControllerPorts, Log } from "../ports.ts";
import { quarantineSecretName } from "../isolation/quarantine-store.ts";
import type { ApplyRecord } from "../plans/apply-record.ts";
import { RenderedObjects, type RenderInputs } from "./rendered-objects.ts";
import type { RunningActors } from "../actors/actor-registry.ts";

export interface ControllerObserverDeps {
  readonly ports: Pick<
    ControllerPorts,
    "clock" | "wallClock" | "log" | "haproxyVersion" | "version" | "namespace" | "configName"
  >;
  readonly actors: RunningActors;
  readonly metrics: Omit<MetricSources, "bus" | "live" | "version" | "haproxyVersion" | "wallClock">;
  /** Describes this controller for the live page. */
  readonly about: () => object;
  /** Returns the data for the live page's panels. */
  readonly panels: () => object;
  readonly planState: () => PlanState;
  /** Returns the inputs of the render that has just ended. */
  readonly renderInputs: (hasFailed: boolean) => RenderInputs | undefined;
}

/** The events between a change and the start of its deployment to the pods. Their processing is deferred. */
const ON_THE_WAY: ReadonlySet<string> = new Set([
  "RESOURCES.CHANGED",
  "RECONCILE.TRIGGERED",
  "PLAN.RENDERED",
  "PLAN.RELEASED",
  "CHECK.SELECTED",
  // If HAProxy has checked the same output before, this event comes before the deployment.
  "PLAN.PASSED",
  "DEPLOYMENT.SCHEDULED",
]);

/** When an event occurred, in monotonic and wall-clock milliseconds. */
interface Moment {
  readonly now: number;
  readonly wall: number;
}

export class ControllerObserver {
  readonly history = new EventHistory();
  readonly changes: ChangeLog;
  readonly feed: LiveFeed;
  readonly metrics: ControllerMetrics;
  readonly #correlator: Correlator;
  readonly #commentator: Commentator;
  readonly #log: Log;
  readonly #planState: () => PlanState;
  readonly #objects: RenderedObjects;
  readonly #moment: () => Moment;
  /** Deferred telemetry work, oldest first. */
  #seen: { readonly at: Moment; readonly takeChanges: () => void }[] = [];
  /** The time of the event that is being processed. */
  #at: Moment;

  constructor({ ports, actors, metrics, about, panels, planState, renderInputs }: ControllerObserverDeps, bus: Bus) {
    const { clock, wallClock, log, haproxyVersion, version = "" } = ports;
    this.#log = log;
    this.#planState = planState;
    this.#objects = new RenderedObjects(`Secret ${ports.namespace}/${quarantineSecretName(ports.configName)}`);
    this.#moment = () => ({ now: clock.now(), wall: wallClock() });
    this.#at = this.#moment();
    this.#commentator = new Commentator(log);
    this.#correlator = new Correlator(Math.floor(wallClock()).toString(36).slice(-5));
    this.changes = new ChangeLog({
      now: () => this.#at.now,
      wallClock: () => this.#at.wall,
      onReconciled: (change, outcome) => {
        this.metrics.ended(change);
        this.#commentator.ended(change, outcome);
      },
      onEnforced: (change, pods) => this.#commentator.deployed(change, pods),
    });
    this.feed = new LiveFeed({
      history: this.history,
      traces: this.changes,
      wallClock,
      actorStates: new ActorStates(actors),
      about,
      panels,
    });
    this.metrics = new ControllerMetrics({
      ...metrics,
      bus: () => bus.metrics(),
      live: () => ({ pages: this.feed.pages, summarized: this.feed.summarized }),
      version,
      haproxyVersion,
      wallClock,
    });
    bus.observe("observation", (event, { source, cause }) => {
      const isRendered = event.type === "PLAN.RENDERED" || event.type === "RENDER.FAILED";
      const isWarmed = event.type === "GRAPH.WARMED" || event.type === "GRAPH.FAILED";
      const inputs = isRendered || isWarmed ? renderInputs(!("planId" in event)) : undefined;
      const takeChanges = (): void => {
        const id = this.#correlator.note(event, cause);
        this.history.add(this.#at.wall, event, source, id);
        if (isRendered) this.changes.renderEnded(event, this.#objects.take(inputs, this.#at.now));
        else if (isWarmed) this.#objects.takeAsStandby(inputs, this.#at.now);
        else this.changes.note(event, id);
        this.metrics.note(event);
        this.#commentator.note(event, source, id);
      };
      if (ON_THE_WAY.has(event.type)) this.#later(takeChanges);
      else this.#atOnce(takeChanges);
    });
  }

  #atOnce(takeChanges: () => void): void {
    this.#look();
    this.#runAt(this.#moment(), takeChanges);
    // The plan store receives the event after this observer, so the states of the changes follow later.
    this.#later(() => {});
  }

  #runAt(at: Moment, takeChanges: () => void): void {
    this.#at = at;
    try {
      takeChanges();
    } catch (error) {
      this.#log.error({ event: "telemetry.failed", err: error }, "Failed to record telemetry");
    }
  }

  #later(takeChanges: () => void): void {
    this.#seen.push({ at: this.#moment(), takeChanges });
    if (this.#seen.length > 1) return;
    setImmediate(() => {
      setImmediate(() => {
        this.#look();
      });
    });
  }

  #look(): void {
    const seen = this.#seen;
    this.#seen = [];
    for (const { at, takeChanges } of seen) this.#runAt(at, takeChanges);
    if (seen.length > 0) this.#runAt(this.#at, () => this.changes.follow(this.#planState()));
  }

  /**
   * Returns the recent events, newest first. With an id, returns only that change's events, including those of the
   * render it was merged into.
   */
  events(limit: number, correlationId: string | undefined): readonly PastEvent[] {
    this.#look();
    if (correlationId === undefined) return this.history.last(limit);
    const ids = new Set([correlationId, this.#correlator.resolve(correlationId)]);
    return this.history.last(limit, ({ correlation }) => ids.has(correlation));
  }

  renderStarted(): void {
    this.#later(() => {
      const { id, merged } = this.#correlator.renderStarted();
      this.changes.renderStarted(id, merged);
    });
  }

  renderMeasured(figures: RenderMetrics): void {
    this.#later(() => {
      this.changes.renderMeasured(figures);
      this.metrics.renderMeasured(figures.cacheState);
    });
  }

  applied(note: ApplyRecord): void {
    this.#atOnce(() => {
      this.changes.applied(note);
      this.metrics.applied(note);
    });
  }

  reloadedItself(pod: string): void {
    this.metrics.reloadedItself(pod);
  }

  checked(tookMs: number): void {
    this.metrics.checked(tookMs);
  }

  close(): void {
    this.#look();
    this.feed.close();
    this.metrics.registry.clear();
  }
}

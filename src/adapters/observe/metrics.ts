/**
 * The controller's Prometheus metrics. Counters are updated from bus events and direct calls; most gauges are read at
 * scrape time. Label values are pod names, `watchedResources` keys, event types or constants, so their cardinality is
 * bounded.
 */
import { Counter, Gauge, Histogram, Registry } from "@prometheus-io/client";
import type { BusEvent } from "../../../machines/controller/events.ts";
import { DeploymentOutcome } from "./deployment-outcome.ts";
import { addProcessMetrics } from "./process-metrics.ts";
import type { Apply, Change } from "./tracing/change-record.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

const VALIDATOR_LABELS = {
  ConfigInvalid: "template",
  HAProxyValidationFailed: "haproxy",
  TestsFailed: "validationtests",
  LoadGateFailed: "validationtests",
} as const;

/** The values that are read at scrape time. */
export interface MetricSources {
  readonly bus: () => {
    readonly published: number;
    readonly depth: number;
    readonly maxAgeMs: number;
    readonly subscribers: number;
  };
  /** The number of watched objects, by `watchedResources` key of the active configuration. */
  readonly resources: () => Readonly<Record<string, number>>;
  /**
   * The number of template warnings, plus the objects that are kept out of renders because they break the
   * configuration.
   */
  readonly rejectedInputs: () => number;
  readonly faults: () => readonly { readonly reason: string }[];
  /** Whether a newer configuration was rejected, so that the previous one is still active. */
  readonly retained: () => boolean;
  /** Condition `Validated` of the configuration: its status and reason. */
  readonly validated: () => { readonly status: string; readonly reason: string } | undefined;
  readonly gatePinned: () => boolean;
  /**
   * The number of Kubernetes objects in which the rendered files are published, and how long the newest valid render
   * has waited to be published.
   */
  readonly published: () => { readonly objects: number; readonly lagMs: number };
  /** The number of connected live pages, and of events that were sent to them only as counts. */
  readonly live: () => { readonly pages: number; readonly summarized: number };
  readonly version: string;
  readonly haproxyVersion: string;
  /** Wall-clock milliseconds. */
  readonly wallClock: () => number;
}

/** Histogram buckets, from an HAProxy runtime API call (a millisecond) to an uncached render of a large cluster. */
const SECONDS = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30];

export class ControllerMetrics {
  readonly registry = new Registry();
  readonly #podNames = new Map<string, string>();
  /** Caches the labelled counter of each event type, because every bus event increments one. */
  readonly #eventsByType = new Map<string, Counter.Internal>();
  #counters;

  constructor(sources: MetricSources) {
    const registers = [this.registry];
    const counter = <L extends string = never>(name: string, help: string, labelNames: readonly L[] = []): Counter<L> =>
      new Counter({ name, help, labelNames, registers });
    const histogram = (name: string, help: string): Histogram =>
      new Histogram({ name, help, buckets: SECONDS, registers });
    const gauge = (name: string, help: string): Gauge => new Gauge({ name, help, registers });

    this.#counters = {
      reconciliations: counter("haptic_reconciliation_total", "Completed reconciliations"),
      reconciliationErrors: counter(
        "haptic_reconciliation_errors_total",
        "Reconciliations that failed to render or validate",
      ),
      reconciliationSeconds: histogram(
        "haptic_reconciliation_duration_seconds",
        "Time from the first trigger until all pods responded",
      ),
      queueSeconds: histogram(
        "haptic_reconciliation_queue_wait_seconds",
        "Time from the first trigger until the render started",
      ),
      renders: counter("haptic_render_total", "Renders by cache state", ["cache_state"]),
      renderErrors: counter("haptic_render_errors_total", "Failed renders"),
      deployments: counter("haptic_deployment_total", "Completed deployments"),
      deploymentErrors: counter("haptic_deployment_errors_total", "Deployments that failed on at least one pod"),
      deploymentSeconds: histogram("haptic_deployment_duration_seconds", "Deployment duration"),
      reloads: counter("haptic_haproxy_reloads_total", "Updates that ran or scheduled a reload"),
      ownReloads: counter("haptic_haproxy_own_reloads_total", "Recovery reloads started by an agent", ["pod"]),
      applies: counter("haptic_deploy_apply_total", "Accepted updates", ["pod", "mode"]),
      appliesRejected: counter("haptic_apply_rejected_total", "Rejected updates", ["pod"]),
      podsRejected: counter("haptic_haproxy_pods_rejected_total", "Pods excluded by discovery", ["reason"]),
      httpFetches: counter("haptic_http_fetch_total", "Attempts to download an HTTP source", ["result"]),
      httpRevoked: counter("haptic_http_content_revoked_total", "Accepted HTTP responses that were revoked"),
      validations: counter("haptic_validation_total", "Plans validated with HAProxy"),
      validationErrors: counter("haptic_validation_errors_total", "Plans rejected by HAProxy"),
      checks: counter("haptic_haproxy_checks_total", "Runs of `haproxy -c`"),
      checkSeconds: histogram("haptic_haproxy_check_duration_seconds", "Duration of haproxy -c"),
      configValidations: counter("haptic_config_validation_total", "Configuration validations", ["result"]),
      configRejected: counter("haptic_config_rejected_total", "Rejected configurations", ["validator"]),
      contests: counter(
        "haptic_leader_election_contested_total",
        "Repeated conflicts with another leader of the same pods",
      ),
      renewFailures: counter("haptic_leader_election_lease_failures_total", "Failed Lease requests"),
      transitions: counter("haptic_leader_election_transitions_total", "Leadership gains and losses"),
      publications: counter("haptic_publish_total", "Publications with at least one write"),
      publishWrites: counter("haptic_publish_writes_total", "Published objects created, updated or deleted"),
      publishErrors: counter("haptic_publish_errors_total", "Failed publications", ["reason"]),
      publishSeconds: histogram("haptic_publish_duration_seconds", "Publication duration"),
      events: counter("haptic_bus_events_total", "Bus events by type", ["type"]),
      fleet: gauge("haptic_haproxy_fleet_size", "Managed HAProxy pods; 0 on a standby"),
      converged: gauge("haptic_haproxy_fleet_converged", "Pods with the latest deployment; 0 on a standby"),
      lastSync: gauge(
        "haptic_last_full_sync_timestamp_seconds",
        "Unix time of the last deployment that reached all pods",
      ),
      consecutiveFailures: gauge("haptic_deployment_consecutive_failures", "Consecutive failed deployments"),
      iterations: counter("haptic_controller_reinitializations_total", "Accepted configuration changes"),
    };

    const scraped = createScrapedMetrics(this.registry);
    scraped.gauge("haptic_leader_election_is_leader", "1 while this replica leads", () =>
      Number(this.#leadingSince !== undefined),
    );
    scraped.counter(
      "haptic_leader_election_time_as_leader_seconds_total",
      "Seconds spent as leader",
      () => (this.#ledMs + this.#presentTermMs(sources.wallClock())) / 1_000,
    );
    scraped.counter("haptic_events_published_total", "Bus events", () => sources.bus().published);
    scraped.counter(
      "haptic_events_dropped_observability_total",
      "Events sent to the web UI only as counts",
      () => sources.live().summarized,
    );
    scraped.gauge("haptic_event_subscribers", "Subscriptions to the bus", () => sources.bus().subscribers);
    scraped.gauge(
      "haptic_component_mailbox_depth",
      "Queued events",
      () => [[{ component: "bus" }, sources.bus().depth]],
      ["component"],
    );
    scraped.gauge(
      "haptic_bus_wait_seconds_max",
      "Longest bus queueing time since startup",
      () => sources.bus().maxAgeMs / 1_000,
    );
    scraped.gauge("haptic_live_pages", "Connected pages of the web UI", () => sources.live().pages);
    scraped.gauge(
      "haptic_resource_count",
      "Watched objects, by alias",
      () => Object.entries(sources.resources()).map(([type, count]) => [{ type }, count]),
      ["type"],
    );
    scraped.gauge("haptic_rejected_watched_inputs", "Quarantined objects and template warnings", () =>
      sources.rejectedInputs(),
    );
    scraped.gauge(
      "haptic_faults",
      "Unresolved faults and warnings on objects",
      () => {
        const byReason = Map.groupBy(sources.faults(), ({ reason }) => reason);
        return [...byReason].map(([reason, faults]) => [{ reason }, faults.length]);
      },
      ["reason"],
    );
    scraped.gauge("haptic_retained_config_active", "1 while an older configuration replaces a rejected one", () =>
      sources.retained() ? 1 : 0,
    );
    scraped.gauge("haptic_publish_objects", "Published objects", () => sources.published().objects);
    scraped.gauge(
      "haptic_publish_lag_seconds",
      "Time the accepted plan has waited for publication",
      () => sources.published().lagMs / 1_000,
    );
    scraped.gauge("haptic_config_pinned", "1 while HAProxy rejects consecutive plans", () =>
      sources.gatePinned() ? 1 : 0,
    );
    scraped.gauge(
      "haptic_config_validated",
      "1 for the current Validated condition",
      () => {
        const condition = sources.validated();
        return condition === undefined ? [] : [[{ status: condition.status, reason: condition.reason }, 1]];
      },
      ["status", "reason"],
    );
    scraped.gauge(
      "haptic_build_info",
      "Version information; always 1",
      () => [
        [{ version: sources.version, haproxy_version: sources.haproxyVersion, node_version: process.versions.node }, 1],
      ],
      ["version", "haproxy_version", "node_version"],
    );
    this.#wallClock = sources.wallClock;
  }

  readonly #wallClock: () => number;
  #leadingSince: number | undefined;
  #ledMs = 0;
  readonly #deployment = new DeploymentOutcome();
  #accepted = 0;
  /** The number of HAProxy pods whose agents were discovered, tracked on standby replicas too. */
  #fleet = 0;

  /** Adds Node's process metrics: memory, CPU and event loop. Call at most once per process. */
  addProcess(): void {
    addProcessMetrics(this.registry);
  }

  /** Updates the metrics from a bus event. */
  note(event: BusEvent): void {
    const counters = this.#counters;
    this.#countEvent(event);
    this.#noteDeploymentOutcome(event);
    switch (event.type) {
      case "TERM.BEGAN":
        counters.transitions.inc();
        this.#leadingSince ??= this.#wallClock();
        return counters.fleet.set(this.#fleet);
      case "TERM.ENDED":
        counters.transitions.inc();
        this.#ledMs += this.#presentTermMs(this.#wallClock());
        this.#leadingSince = undefined;
        // Only the leader reports fleet metrics.
        counters.fleet.set(0);
        counters.converged.set(0);
        return counters.consecutiveFailures.set(0);
      case "TERM.CONTESTED":
        return counters.contests.inc();
      case "LEASE.UNREACHABLE":
        return counters.renewFailures.inc();
      case "RENDER.FAILED":
        counters.reconciliationErrors.inc();
        return counters.renderErrors.inc();
      case "DEPLOYMENT.COMPLETED":
        counters.deployments.inc();
        return this.#countConvergedPods();
      case "POD.APPLIED":
        return this.#countConvergedPods();
      case "PODS.CHANGED":
        return this.#notePods(event);
      case "HTTP.FETCHED":
        return counters.httpFetches.inc({ result: event.result });
      case "HTTP.CHANGED":
        return counters.httpRevoked.inc(event.revoked);
      case "POD.UNREACHABLE":
        return counters.podsRejected.inc({ reason: "unreachable" });
      case "PLAN.PASSED":
        return counters.validations.inc();
      case "PLAN.REJECTED":
        counters.validations.inc();
        counters.reconciliationErrors.inc();
        return counters.validationErrors.inc();
      case "PUBLICATION.WRITTEN":
        if (event.writes === 0) return;
        counters.publications.inc();
        counters.publishWrites.inc(event.writes);
        return counters.publishSeconds.observe(event.tookMs / 1_000);
      case "PUBLICATION.FAILED":
      case "PUBLICATION.REJECTED":
        return counters.publishErrors.inc({ reason: event.reason });
      case "ITERATION.ACCEPTED":
        counters.configValidations.inc({ result: "accepted" });
        if (this.#accepted > 0) counters.iterations.inc();
        this.#accepted += 1;
        return;
      case "ITERATION.REJECTED":
        counters.configValidations.inc({ result: "refused" });
        return counters.configRejected.inc({ validator: VALIDATOR_LABELS[event.reason] });
      case "CONFIG.INVALID":
        counters.configValidations.inc({ result: "refused" });
        return counters.configRejected.inc({ validator: "basic" });
      case "CONFIG.HELD":
        counters.configValidations.inc({ result: "held" });
        return;
      default:
    }
  }

  #countEvent(event: BusEvent): void {
    let counter = this.#eventsByType.get(event.type);
    if (counter === undefined) {
      counter = this.#counters.events.labels({ type: event.type });
      this.#eventsByType.set(event.type, counter);
    }
    counter.inc();
  }

  #countConvergedPods(): void {
    const { convergedPods } = this.#deployment;
    if (convergedPods !== undefined) this.#counters.converged.set(convergedPods);
  }

  #noteDeploymentOutcome(event: BusEvent): void {
    const counters = this.#counters;
    const outcome = this.#deployment.note(event);
    if (outcome === "failed") {
      counters.deploymentErrors.inc();
      counters.consecutiveFailures.inc();
    } else if (outcome === "succeeded") {
      counters.consecutiveFailures.set(0);
      counters.lastSync.set(this.#wallClock() / 1_000);
    }
  }

  /** Updates the size of the fleet, and drops the series of pods that are gone. */
  #notePods(event: Extract<BusEvent, { type: "PODS.CHANGED" }>): void {
    this.#fleet = event.pods.length;
    if (this.#leadingSince !== undefined) this.#counters.fleet.set(this.#fleet);
    const names = new Map(event.pods.map((pod) => [pod.id, `${pod.namespace}/${pod.name}`]));
    for (const [id, name] of this.#podNames) {
      if (![...names.values()].includes(name)) this.#forget(name);
      if (!names.has(id)) this.#podNames.delete(id);
    }
    for (const [id, name] of names) this.#podNames.set(id, name);
  }

  renderMeasured(cacheState: string): void {
    this.#counters.renders.inc({ cache_state: cacheState });
  }

  applied({ pod, mode, ok }: Apply): void {
    const name = this.#podNames.get(pod) ?? pod;
    if (!ok) return this.#counters.appliesRejected.inc({ pod: name });
    this.#counters.applies.inc({ pod: name, mode });
    if (mode === "reload" || mode === "scheduled") this.#counters.reloads.inc();
  }

  reloadedItself(pod: string): void {
    this.#counters.ownReloads.inc({ pod: this.#podNames.get(pod) ?? pod });
  }

  checked(tookMs: number): void {
    this.#counters.checks.inc();
    this.#counters.checkSeconds.observe(tookMs / 1_000);
  }

  /** Records the durations of a reconciliation. */
  ended(change: Change): void {
    const counters = this.#counters;
    counters.reconciliations.inc();
    counters.queueSeconds.observe(change.renderBeganMs / 1_000);
    if (change.completedMs === undefined) return;
    counters.reconciliationSeconds.observe(change.completedMs / 1_000);
    if (change.scheduledMs !== undefined) {
      counters.deploymentSeconds.observe((change.completedMs - change.scheduledMs) / 1_000);
    }
  }

  /** Removes the series of a deleted pod. */
  #forget(pod: string): void {
    const { applies, appliesRejected, ownReloads } = this.#counters;
    appliesRejected.remove({ pod });
    ownReloads.remove({ pod });
    for (const mode of MODES) applies.remove({ pod, mode });
  }

  #presentTermMs(now: number): number {
    return this.#leadingSince === undefined ? 0 : now - this.#leadingSince;
  }
}

/** The apply modes that an agent can report. */
const MODES = ["noop", "runtime", "file_only", "reload", "scheduled", "rejected"];

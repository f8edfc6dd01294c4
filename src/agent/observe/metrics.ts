/**
 * The agent's Prometheus metrics: event counters, and gauges read at scrape time. Imported only if metrics are enabled.
 */
import { Counter, Gauge, Registry } from "@prometheus-io/client";
import type { ClientListCount } from "./client-lists.ts";
import type { DegradedCount } from "./degraded.ts";
import type { AgentNote } from "./events.ts";
import type { OldWorkers } from "../reload/rate-limit.ts";
import type { AgentResponse } from "../apply/context.ts";
import type { ApplyResult, Conflict, Missing } from "../api.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

/** The values that are read at scrape time. */
export interface AgentMetricSources {
  readonly generation: () => number;
  readonly isReady: () => boolean;
  readonly isReloadPending: () => boolean;
  /** Servers and backends that wait for removal. */
  readonly pendingRemovals: () => { readonly server: number; readonly backend: number };
  readonly ejectedServers?: () => number;
  /** The current minimum interval between reloads. */
  readonly reloadIntervalMs: () => number;
  /** Queries HAProxy's master; undefined if it does not respond. */
  readonly oldWorkers: () => Promise<OldWorkers | undefined>;
  readonly oldWorkerConnections?: () => Promise<number | undefined>;
  /** Queries the worker; empty if it does not respond. */
  readonly degraded?: () => Promise<readonly DegradedCount[]>;
  readonly clientLists?: () => Promise<readonly ClientListCount[]>;
}

/** The `stage` label for a response that rejects an update from the controller; undefined if the update succeeded. */
export function rejectionStage({ status, body }: AgentResponse): string | undefined {
  switch (status) {
    case 200:
      return (body as ApplyResult).error?.stage;
    case 401:
    case 403:
      return "identity";
    case 409:
      return "missing" in (body as Conflict | Missing) ? "content" : "fence";
    case 503:
      return "unavailable";
    default:
      return status < 500 ? "request" : "files";
  }
}

export class AgentMetrics {
  readonly registry = new Registry();
  readonly #counters;

  constructor(sources: AgentMetricSources) {
    const registers = [this.registry];
    const counter = <L extends string = never>(name: string, help: string, labelNames: readonly L[] = []): Counter<L> =>
      new Counter({ name, help, labelNames, registers });
    this.#counters = {
      applies: counter("haptic_agent_apply_total", "Completed updates", ["mode"]),
      refusals: counter("haptic_agent_apply_rejected_total", "Rejected updates by stage", ["stage"]),
      broken: counter("haptic_agent_invariant_violations_total", "Invariant violations", ["name"]),
      reloads: counter("haptic_agent_reloads_total", "Reload attempts", ["result"]),
      reloadAlerts: counter("haptic_agent_reload_alerts_total", "Reloads that succeeded despite an alert"),
      rollbacks: counter("haptic_agent_rollbacks_total", "Rollbacks to the previous file set"),
      removals: counter("haptic_agent_deferred_deletes_total", "Deferred server and backend deletions", [
        "kind",
        "outcome",
      ]),
      ejections: counter("haptic_agent_ejections_total", "Servers ejected, restored or disconnected", ["action"]),
      opErrors: counter("haptic_agent_op_errors_total", "Runtime operations rejected by HAProxy", ["kind"]),
      divergence: counter("haptic_agent_divergence_total", "Differences found when reading back runtime changes", [
        "object",
      ]),
      mapDivergence: counter("haptic_agent_map_divergence_total", "Differences found in map entries"),
    };
    const scraped = createScrapedMetrics(this.registry);
    const { gauge } = scraped;
    gauge("haptic_agent_generation", "Generation of the active file set", sources.generation);
    gauge("haptic_agent_ready", "1 while updates are accepted", () => Number(sources.isReady()));
    gauge(
      "haptic_agent_ejected_servers",
      "Failing servers that are out of the rotation",
      () => sources.ejectedServers?.() ?? 0,
    );
    gauge("haptic_agent_reload_pending", "1 while a reload is pending", () => Number(sources.isReloadPending()));
    gauge(
      "haptic_agent_reload_interval_seconds",
      "Current minimum time between reloads",
      () => sources.reloadIntervalMs() / 1_000,
    );
    gauge(
      "haptic_agent_pending_deletes",
      "Servers and backends awaiting deletion",
      () => {
        const pending = sources.pendingRemovals();
        return (["server", "backend"] as const).map((kind) => [{ kind }, pending[kind]]);
      },
      ["kind"],
    );
    const gaugeIfKnown = (name: string, help: string, read: () => Promise<number | undefined> | undefined): void =>
      gauge(name, help, async () => {
        const value = await read();
        return value === undefined ? [] : [[{}, value]];
      });
    gaugeIfKnown(
      "haptic_agent_old_workers",
      "Old HAProxy workers still running",
      async () => (await sources.oldWorkers())?.count,
    );
    gaugeIfKnown(
      "haptic_agent_old_workers_memory_bytes",
      "Memory of old workers, if their processes are visible",
      async () => (await sources.oldWorkers())?.bytes,
    );
    gaugeIfKnown(
      "haptic_agent_old_workers_connections",
      "Client connections of old workers, which HAProxy's own metrics lack",
      () => sources.oldWorkerConnections?.(),
    );
    const readDegraded = async (): Promise<readonly DegradedCount[]> => (await sources.degraded?.()) ?? [];
    scraped.counter(
      "haptic_degraded_requests_total",
      "Requests handled without the service that a feature depends on",
      async () => (await readDegraded()).map(({ feature, mode, count }) => [{ feature, mode }, count]),
      ["feature", "mode"],
    );
    scraped.counter(
      "haptic_client_list_requests_total",
      "Requests and connections that a client list rejected, or only logged",
      async () => ((await sources.clientLists?.()) ?? []).map(({ list, result, count }) => [{ list, result }, count]),
      ["list", "result"],
    );
    // This gauge keeps its series while the worker does not respond, and across reloads.
    const lastDegraded = new Gauge({
      name: "haptic_degraded_last_timestamp_seconds",
      help: "Unix time of the last degraded request",
      labelNames: ["feature", "mode"],
      registers,
      async collect() {
        for (const { feature, mode, lastSeconds } of await readDegraded()) {
          if (lastSeconds > 0) lastDegraded.set({ feature, mode }, lastSeconds);
        }
      },
    });
  }

  /** Adds the few process metrics that need no extra memory to collect. Call once per process. */
  addProcess(): void {
    const { gauge, counter } = createScrapedMetrics(this.registry);
    gauge("process_resident_memory_bytes", "Resident memory size in bytes.", () => process.memoryUsage.rss());
    gauge(
      "nodejs_heap_size_used_bytes",
      "Process heap size used from Node.js in bytes.",
      () => process.memoryUsage().heapUsed,
    );
    gauge(
      "nodejs_external_memory_bytes",
      "Node.js external memory size in bytes.",
      () => process.memoryUsage().external,
    );
    gauge(
      "process_start_time_seconds",
      "Start time of the process since unix epoch in seconds.",
      () => performance.timeOrigin / 1_000,
    );
    counter("process_cpu_seconds_total", "Total user and system CPU time spent in seconds.", () => {
      const { user, system } = process.cpuUsage();
      return (user + system) / 1e6;
    });
  }

  recordResponse(response: AgentResponse): void {
    const { applies, refusals } = this.#counters;
    if (response.status === 200) applies.inc({ mode: (response.body as ApplyResult).mode });
    const stage = rejectionStage(response);
    if (stage !== undefined) refusals.inc({ stage });
  }

  note(note: AgentNote): void {
    const counters = this.#counters;
    switch (note.what) {
      case "reload":
        return counters.reloads.inc({ result: note.result });
      case "plan not stored":
        return undefined;
      case "reload alert":
        return counters.reloadAlerts.inc();
      case "rollback":
        return counters.rollbacks.inc();
      case "operation refused":
        return counters.opErrors.inc({ kind: note.kind });
      case "removal":
        return counters.removals.inc({ kind: note.kind, outcome: note.outcome }, note.count);
      case "ejection":
        return counters.ejections.inc({ action: note.action });
      case "divergence":
        counters.divergence.inc({ object: note.object });
        if (note.object === "map") counters.mapDivergence.inc();
        return;
      case "broken":
        return counters.broken.inc({ name: note.invariant });
    }
  }
}

/** Node's process metrics: memory, CPU and event loop. */
import { createHistogram, type Histogram } from "node:perf_hooks";
import { collectDefaultMetrics, Gauge, type Registry } from "@prometheus-io/client";

/** The client's own delay monitor cannot be turned off. By default, it wakes an idle process 100 times a second. */
const UNUSED_MONITOR_INTERVAL_MS = 24 * 3600_000;
/** Each sample covers its whole interval, so a longer one loses no busy time. */
const UTILIZATION_INTERVAL_MS = 1000;

/**
 * Records the busy time of each turn of the event loop, in nanoseconds. An unreferenced immediate runs in every turn,
 * but causes none. A slow timer would miss short stalls, and Node's `samplePerIteration` those in I/O callbacks.
 */
function monitorTurns(): Histogram {
  const turns = createHistogram();
  let previousMs: number | undefined;
  const endTurn = (): void => {
    const { active } = performance.eventLoopUtilization();
    if (previousMs !== undefined) turns.record(Math.max(1, Math.round((active - previousMs) * 1e6)));
    previousMs = active;
    setImmediate(endTurn).unref();
  };
  setImmediate(endTurn).unref();
  return turns;
}

function replaceLagMetrics(registry: Registry): void {
  const delays = monitorTurns();
  const statistics: readonly (readonly [suffix: string, label: string, read: () => number])[] = [
    ["min", "Minimum", () => delays.min],
    ["max", "Maximum", () => delays.max],
    ["mean", "Mean", () => delays.mean],
    ["stddev", "Standard deviation", () => delays.stddev],
    ["p50", "Median", () => delays.percentile(50)],
    ["p90", "90th percentile", () => delays.percentile(90)],
    ["p99", "99th percentile", () => delays.percentile(99)],
  ];
  const collect = (): void => {
    // The first gauge of a scrape sets them all.
    if (delays.count === 0) return;
    for (const { gauge, read } of gauges) gauge.set(read() / 1e9);
    delays.reset();
  };
  const gauges = statistics.map(([suffix, label, read]) => {
    const name = `nodejs_eventloop_lag_${suffix}_seconds`;
    const help = `${label} of the event loop's delays since the previous scrape`;
    registry.removeSingleMetric(name);
    return { gauge: new Gauge({ name, help, registers: [registry], collect }), read };
  });
}

/** Call at most once per process. */
export function addProcessMetrics(registry: Registry): void {
  collectDefaultMetrics({
    register: registry,
    eventLoopMonitoringPrecision: UNUSED_MONITOR_INTERVAL_MS,
    eventLoopUtilizationTimeout: UTILIZATION_INTERVAL_MS,
  });
  replaceLagMetrics(registry);
}

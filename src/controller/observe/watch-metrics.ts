/** Exports the state of the watches and the configuration as gauges. */
import { Gauge } from "@prometheus-io/client";
import type { Feature } from "../actors/feature.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry, ControllerMetrics } from "../../adapters/observe/index.ts";
import type { IterationManager } from "../config/iteration-manager.ts";

interface WatchMetricsDeps {
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly iterations: IterationManager;
  readonly observation: { readonly metrics: ControllerMetrics };
}

const CONFIG_RESOURCES = ["haproxytemplateconfigs", "haproxytemplatelibraries"];

export function watchMetricsFeature({ observation, iterations, faults, actors }: WatchMetricsDeps): Feature {
  const { registry } = observation.metrics;
  const exportFlags = (name: string, help: string, read: () => readonly (readonly [string, boolean])[]): void =>
    registry.registerMetric(
      new Gauge({
        name,
        help,
        labelNames: ["type"],
        registers: [],
        collect() {
          this.reset();
          for (const [type, isSet] of read()) this.set({ type }, Number(isSet));
        },
      }),
    );
  exportFlags("haptic_watch_stale", "1 while a watch misses changes, by alias", () => [
    ...[...(iterations.serving?.watchHealth() ?? [])].map(([alias, health]) => [alias, health === "stale"] as const),
    ...CONFIG_RESOURCES.map((resource) => [resource, faults.count(`configWatch:${resource}`) > 0] as const),
  ]);
  exportFlags("haptic_watch_kind_missing", "1 while a needed kind is not installed or not discovered, by alias", () =>
    faults
      .select((_, source) => source === "kinds")
      .map(({ object }) => [object.replace("watchedResources.", ""), true]),
  );
  const exportFlag = (name: string, help: string, isSet: () => boolean): void =>
    registry.registerMetric(
      new Gauge({
        name,
        help,
        registers: [],
        collect() {
          this.set(Number(isSet()));
        },
      }),
    );
  exportFlag(
    "haptic_deployments_paused",
    "1 while this replica leads but lacks the inputs to render",
    () => actors.isLeader() && (iterations.serving === undefined || faults.count("deferred") > 0),
  );
  exportFlag(
    "haptic_config_load_failed",
    "1 while the newest configuration is rejected, incomplete or missing",
    () => faults.count("config") > 0,
  );
  return {};
}

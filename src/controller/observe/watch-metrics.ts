/** Exports the state of the watches and the configuration as gauges. */
import type { Feature } from "../actors/feature.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry, ControllerMetrics } from "../../adapters/observe/index.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import { createScrapedMetrics } from "../../common/scraped-metrics.ts";

interface WatchMetricsDeps {
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly iterations: IterationManager;
  readonly observation: { readonly metrics: ControllerMetrics };
}

const CONFIG_RESOURCES = ["haproxytemplateconfigs", "haproxytemplatelibraries"];

export function watchMetricsFeature({ observation, iterations, faults, actors }: WatchMetricsDeps): Feature {
  const { gauge } = createScrapedMetrics(observation.metrics.registry);
  const exportFlags = (name: string, help: string, read: () => readonly (readonly [string, boolean])[]): void =>
    gauge(name, help, () => read().map(([type, isSet]) => [{ type }, Number(isSet)]), ["type"]);
  exportFlags("haptic_watch_stale", "1 while a watch misses changes, by alias", () => [
    ...[...(iterations.serving?.watchHealth() ?? [])].map(([alias, health]) => [alias, health === "stale"] as const),
    ...CONFIG_RESOURCES.map((resource) => [resource, faults.count(`configWatch:${resource}`) > 0] as const),
  ]);
  exportFlags("haptic_watch_kind_missing", "1 while a needed kind is not installed or not discovered, by alias", () =>
    faults
      .select((_, source) => source === "kinds")
      .map(({ object }) => [object.replace("watchedResources.", ""), true]),
  );
  gauge("haptic_deployments_paused", "1 while this replica leads but lacks the inputs to render", () =>
    Number(actors.isLeader() && (iterations.serving === undefined || faults.count("deferred") > 0)),
  );
  gauge("haptic_config_load_failed", "1 while the newest configuration is rejected, incomplete or missing", () =>
    Number(faults.count("config") > 0),
  );
  return {};
}

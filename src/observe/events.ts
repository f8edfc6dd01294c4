/** Every event that travels on the bus: the union of what the components' charts declare. */
import type { ConfigLoaderEmitted } from "../../machines/controller/configLoader.ts";
import type { ControllerEmitted } from "../../machines/controller/controller.ts";
import type { CoordinatorEmitted } from "../../machines/controller/leader/coordinator.ts";
import type { DeployerEmitted } from "../../machines/controller/leader/deployer.ts";
import type { DiscoveryEmitted, DiscoveryEvent } from "../../machines/controller/discovery.ts";
import type { DriftMonitorEmitted } from "../../machines/controller/leader/driftMonitor.ts";
import type { EventRecorderEmitted } from "../../machines/controller/leader/eventRecorder.ts";
import type {
  ControllerStopping,
  ElectionConfigured,
  LeaderElectionEmitted,
} from "../../machines/controller/leaderElection.ts";
import type { PublisherEmitted } from "../../machines/controller/leader/publisher.ts";
import type { ReconcilerEmitted } from "../../machines/controller/reconciler.ts";
import type { RenderGateEmitted } from "../../machines/controller/leader/renderGate.ts";
import type { SchedulerEmitted } from "../../machines/controller/leader/scheduler.ts";
import type { StatusWriterEmitted } from "../../machines/controller/leader/statusWriter.ts";
import type { WarmerEmitted } from "../../machines/controller/warmer.ts";
import type { WatcherEmitted } from "../../machines/controller/watcher.ts";

export type ObservedEvent =
  | ConfigLoaderEmitted
  | ControllerEmitted
  | CoordinatorEmitted
  | DeployerEmitted
  | DiscoveryEmitted
  | Extract<DiscoveryEvent, { type: "PODS.LISTED" }>
  | DriftMonitorEmitted
  | EventRecorderEmitted
  | LeaderElectionEmitted
  | ElectionConfigured
  | ControllerStopping
  | PublisherEmitted
  | ReconcilerEmitted
  | RenderGateEmitted
  | SchedulerEmitted
  | StatusWriterEmitted
  | WarmerEmitted
  | WatcherEmitted;

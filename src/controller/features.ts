/**
 * The controller's features. To add one, write a function that returns a `Feature`, and list it here. Its parameter
 * declares the services that it needs, under their names in `ControllerServices`.
 */
import { admissionFeature } from "./admission/feature.ts";
import { apiMonitorFeature } from "./config/api-monitor.ts";
import { logLevelFeature } from "./config/log-level.ts";
import { watchMetricsFeature } from "./observe/watch-metrics.ts";
import { retainedConfigFeature } from "./deploy/retained-config.ts";
import { fastLaneFeature } from "./fast-lane/feature.ts";
import { validatorMonitorFeature } from "./validate/validator-monitor.ts";
import { httpContentFeature } from "./fetch/feature.ts";
import { isolatorFeature } from "./isolation/isolator.ts";
import { quarantineWriterFeature } from "./leader/quarantine-writer.ts";
import { heapShrinkerFeature } from "./memory/feature.ts";
import { lowMemoryFeature } from "./memory/low-memory.ts";
import type { Feature } from "./actors/feature.ts";
import { serverMonitorFeature } from "./report/traffic/feature.ts";
import type { ControllerPorts } from "./ports.ts";
import type { ControllerServices } from "./services.ts";
import { eventRecorderFeature } from "./report/status/event-recorder.ts";
import { planFaultsFeature } from "./report/status/plan-faults.ts";
import { publisherFeature } from "./report/status/publisher.ts";
import { conditionMetricsFeature } from "./report/writeback/condition-metrics.ts";
import { statusWriterFeature } from "./report/status/status-writer.ts";
import { writeBackFeature } from "./report/writeback/feature.ts";
import { rolloutMonitorFeature } from "./report/writeback/rollout-monitor.ts";

type CreateFeature = (services: ControllerServices) => Feature;

const features: readonly CreateFeature[] = [
  apiMonitorFeature,
  watchMetricsFeature,
  logLevelFeature,
  isolatorFeature,
  quarantineWriterFeature,
  fastLaneFeature,
  httpContentFeature,
  admissionFeature,
  validatorMonitorFeature,
  planFaultsFeature,
  retainedConfigFeature,
  statusWriterFeature,
  conditionMetricsFeature,
  eventRecorderFeature,
  publisherFeature,
  rolloutMonitorFeature,
  serverMonitorFeature,
  writeBackFeature,
  heapShrinkerFeature,
  lowMemoryFeature,
  ({ background }) => background.feature,
];

/** These write to the cluster, or read what the installed release has written for its own pods. */
const NOT_IN_TRIALS: ReadonlySet<CreateFeature> = new Set<CreateFeature>([
  quarantineWriterFeature,
  retainedConfigFeature,
  statusWriterFeature,
  eventRecorderFeature,
  publisherFeature,
  serverMonitorFeature,
  writeBackFeature,
]);

export const selectFeatures = ({ trialPod }: ControllerPorts): readonly CreateFeature[] =>
  trialPod === undefined ? features : features.filter((create) => !NOT_IN_TRIALS.has(create));

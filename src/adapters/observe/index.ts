/**
 * The controller's observability: faults, event history and correlation, metrics, logs, the live page and the debug
 * server.
 */
export { ActorStates } from "./live/actor-states.ts";
export { Commentator } from "./logging/commentator.ts";
export { Correlator } from "./tracing/correlation.ts";
export { type DebugServer, startDebugServer } from "./debug-server.ts";
export { type Fault, FaultRegistry, type ActiveFault } from "./faults.ts";
export { EventHistory, type PastEvent } from "./tracing/event-history.ts";
export { LiveFeed } from "./live/feed.ts";
export { type ExplainQuery, failure, type RouteReply, type RouteSource } from "./live/routes-api.ts";
export type { Health, SortColumn, TableQuery, ViewQuery } from "./live/view-query.ts";
export { LiveServer } from "./live/server.ts";
export { ChangeLog, type LastApply, type RejectedObject, type TakenObjects } from "./tracing/change-log.ts";
export type { Change, RenderMetrics } from "./tracing/change-record.ts";
export { isLogLevel, LOG_LEVELS, type LogLevel } from "./logging/log-level.ts";
export { ControllerMetrics, type MetricSources } from "./metrics.ts";
export { type MetricsServer, startMetricsServer } from "../../common/metrics-server.ts";
export { connectInspector } from "./live/inspector-relay.ts";

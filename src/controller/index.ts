/** Public API of the controller. */
export { type ControllerHandle, type ControllerOptions, startController } from "./start.ts";
export type { AgentConnect, AgentPort } from "./agent-port.ts";
export { connectAgents } from "./deploy/agents/connection.ts";
export { candidatesOf } from "./watch/pod-candidates.ts";
export type { ControllerStatus } from "./observe/controller-status.ts";
export type { DeployedRender } from "./report/traffic/deployed-render.ts";
export type { Problem, Problems } from "./report/traffic/problem-reporter.ts";
export { diffOptionsOf, MAX_OPS, type PodState, podStateOf } from "./deploy/apply-request.ts";
export { agentReload } from "./plans/reload-reasons.ts";
export { readResourceSchemas } from "./config/resource-schemas.ts";
export type { QuarantineRecord } from "./isolation/records.ts";
export { type IsolatedRender, type QuarantinedObject, renderOnce } from "./isolation/render-once.ts";
export { QuarantineStore, type StoredContent } from "./isolation/quarantine-store.ts";
export { AddressListStore } from "./fetch/address-list-store.ts";

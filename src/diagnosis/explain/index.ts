/** Sends a request to a private HAProxy and explains the result. */
export type { Cause } from "./causes.ts";
export type { Probe } from "./connection.ts";
export { declaredHosts, declaredPorts, inheritsHosts, namesHost } from "./declared.ts";
export { explain, type Explanation, type Subject } from "./explanation.ts";
export { type Bind, fixRandomFetches, isolateConfig, isolateFiles, STUB_HEADERS } from "./isolate.ts";
export { withStandInKeys } from "./keys.ts";
export { findListeners, type Listener, listOwnedListeners, type PortSettings } from "./listeners.ts";
export { listRejections, listWarnings, nameOf, needsCluster, type Warning } from "./objects.ts";
export { parseClient, parseHeader, parseMethod, parseRequest } from "./request.ts";
export { EXACT_ONLY, isCatchAll } from "./rules.ts";
export { BACKEND_HEADER, type Observation, type Sandbox, startSandbox } from "./sandbox.ts";
export type { StepEntry } from "../route-table/maps/step-descriptions.ts";
export { findForeignScripts } from "./lua.ts";

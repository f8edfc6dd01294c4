/** Public API of the agent. */
export { type AgentIdentity, chosenBasic } from "./auth/authenticate.ts";
export { agentPaths, type AgentPaths, type PathFlags } from "./options.ts";
export type { Prepared, PrepareOptions } from "./lifecycle/prepare.ts";
export { agentOpsForVersion } from "./capabilities.ts";
export { requestAgent } from "./http/control-socket.ts";
export { drain, type Drained } from "./lifecycle/drain.ts";
export { prepareStart, runAgent, type RunningAgent } from "./run.ts";
export type { AgentOptions, AgentSettings, DrainTiming } from "./settings.ts";

/** Connects to the agents' HTTP API, over mutual TLS unless TLS is turned off. */
import { type AgentTransport, createAgentClient } from "../../../agent/client.ts";
import type { AgentConnect } from "../../agent-port.ts";

export function connectAgents(transport: AgentTransport): AgentConnect {
  const scheme = transport.tls === undefined ? "http" : "https";
  return (address) => {
    // Turn off the client's timeout, because callers limit each request with its signal.
    const client = createAgentClient({ ...transport, responseTimeoutMs: 0, url: `${scheme}://${address}` });
    return {
      state: (options, signal) => client.state(options, signal),
      apply: (manifest, parts, signal, blob) =>
        client.apply(manifest, new Map(parts.map(({ path, bytes }) => [path, bytes])), blob, signal),
      storePlan: async (planId, blob, signal) => (await client.putPlan(planId, blob, signal)).kind === "stored",
      readPlan: (planId, signal) => client.getPlan(planId, signal),
      takeRefreshRequests: (signal) => client.takeRefreshRequests(signal),
      failingServers: (signal) => client.failingServers(signal),
      outcomes: (cursor, signal) => client.outcomes(cursor, signal),
      responseTimes: (backends, signal) => client.responseTimes(backends, signal),
      dropConnections: () => client.dropConnections(),
      close: () => client.close(),
    };
  };
}

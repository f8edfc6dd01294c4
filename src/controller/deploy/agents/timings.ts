/** Applies the active configuration's `dataplane` timings to agent requests. */
import type { ReloadTimings } from "../../../agent/client.ts";
import { dataplaneOf, dataplaneTimings } from "../../../engine/config/index.ts";
import type { HAProxyTemplateConfigSpec } from "../../../engine/config/index.ts";
import { ControllerError } from "../../../common/errors.ts";
import type { Clock } from "../../../adapters/kube/index.ts";
import type { AgentConnect } from "../../agent-port.ts";

export function withTimings(
  connect: AgentConnect,
  activeSpec: () => HAProxyTemplateConfigSpec,
  clock: Clock,
): AgentConnect {
  async function limit<T>(
    field: "syncTimeout" | "deploymentTimeout",
    signal: AbortSignal,
    request: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    signal.throwIfAborted();
    const ms = dataplaneTimings(activeSpec())[field];
    const controller = new AbortController();
    const cancel = (): void => controller.abort(signal.reason);
    const expire = (): void =>
      controller.abort(new ControllerError(`no response within dataplane.${field} (${ms} ms)`));
    const timer = clock.setTimeout(expire, Math.min(ms, 2 ** 31 - 1));
    signal.addEventListener("abort", cancel);
    try {
      return await request(controller.signal);
    } finally {
      clock.clearTimeout(timer);
      signal.removeEventListener("abort", cancel);
    }
  }

  return (address) => {
    const port = connect(address);
    return {
      state: (options, signal) => limit("syncTimeout", signal, (limited) => port.state(options, limited)),
      apply: (manifest, parts, signal, blob) => {
        const spec = activeSpec();
        const { syncTimeout, deploymentTimeout } = dataplaneTimings(spec);
        const field = syncTimeout < deploymentTimeout ? "syncTimeout" : "deploymentTimeout";
        return limit(field, signal, (limited) =>
          port.apply({ ...manifest, ...reloadTimings(spec) }, parts, limited, blob),
        );
      },
      storePlan: (planId, blob, signal) =>
        limit("syncTimeout", signal, (limited) => port.storePlan(planId, blob, limited)),
      readPlan: (planId, signal) => limit("syncTimeout", signal, (limited) => port.readPlan(planId, limited)),
      takeRefreshRequests: (signal) => port.takeRefreshRequests(signal),
      failingServers: (signal) => port.failingServers(signal),
      outcomes: (cursor, signal) => port.outcomes(cursor, signal),
      responseTimes: (backends, signal) => port.responseTimes(backends, signal),
      dropConnections: () => port.dropConnections(),
      close: () => port.close(),
    };
  };
}

/**
 * Returns the reload timings that override the agent's flags. The API server fills in the CRD's defaults, so a value
 * equal to the default counts as unset.
 */
function reloadTimings(spec: HAProxyTemplateConfigSpec): ReloadTimings {
  const isSet = (field: "minDeploymentInterval" | "reloadVerificationTimeout"): boolean =>
    dataplaneOf(spec)[field] !== dataplaneOf({})[field];
  const { minDeploymentInterval, reloadVerificationTimeout } = dataplaneTimings(spec);
  return {
    ...(isSet("minDeploymentInterval") && { reload_interval_ms: Math.ceil(minDeploymentInterval) }),
    ...(isSet("reloadVerificationTimeout") && { reload_timeout_ms: Math.ceil(reloadVerificationTimeout) }),
  };
}

/** The states of a backend's servers for the Routes view. */
import type { ServerTime } from "../../agent/api.ts";
import { firstServerOf, isFurtherAddress } from "../../common/address-servers.ts";
import type { FailingBackend } from "../../engine/config/index.ts";
import type { DeployedRender } from "../../controller/index.ts";
import type { ServerFailure } from "../explain/basis.ts";
import { type Finding, fromWarning } from "../findings/index.ts";

export interface ServerHealth {
  /** How many of the ready servers have no reported failure. Absent if that is unknown. */
  readonly up?: number;
  readonly finding?: Finding;
  /** What recent requests got, if they failed. */
  readonly requestFinding?: Finding;
}

export interface ServerRow {
  readonly name: string;
  readonly state: ServerFailure | "fails requests" | "up" | "draining" | "not ready" | "unknown";
  readonly detail?: string;
  /** The time to the response headers, over all HAProxy pods. Absent if none has had a response. */
  readonly averageMs?: number;
  readonly longestMs?: number;
}

type Render = Pick<DeployedRender, "plan" | "failing" | "requestFindings" | "traffic">;

/** With `route`, a warning is left out if the failed requests were all for other routes. */
export function assessServers(render: Render, backend: string, ready: number, route?: string): ServerHealth {
  const { failing, requestFindings, traffic } = render;
  const isSpared = route !== undefined && traffic?.warnedRoutes.get(backend)?.has(route) === false;
  const report = failing?.get(backend);
  const requests = isSpared ? undefined : requestFindings?.get(backend);
  return {
    ...(failing && { up: Math.min(ready, report?.usable ?? ready) }),
    ...(report && { finding: fromWarning(report) }),
    ...(requests && { requestFinding: fromWarning(requests) }),
  };
}

const describe = ({ pods }: FailingBackend["servers"][number], { reportingPods }: FailingBackend): string =>
  `reported by ${pods} of ${reportingPods} HAProxy pods`;

export function listServers(
  { plan, failing, requestFindings, traffic }: Render,
  backend: string,
  route = "",
): ServerRow[] {
  const hasFinding = [backend, route].some((name) => requestFindings?.has(name));
  const failed = hasFinding ? traffic?.failedServers(backend) : undefined;
  const report = failing?.get(backend);
  const failures = new Map(report?.servers.map((server) => [server.name, server]));
  const servers = plan.backends.get(backend)?.record.servers.filter(({ name }) => !isFurtherAddress(name)) ?? [];
  return servers.map(({ name, disabled, weight }): ServerRow => {
    if (disabled === true || weight === 0) return { name, state: disabled === true ? "not ready" : "draining" };
    const failure = failures.get(name);
    if (failure !== undefined) return { name, state: failure.state, detail: describe(failure, report!) };
    if (failed?.has(name) === true) return { name, state: "fails requests" };
    return { name, state: failing === undefined ? "unknown" : "up" };
  });
}

/** `times` has an entry for each HAProxy pod and each address of the backend's servers. */
export function addResponseTimes(servers: readonly ServerRow[], times: readonly ServerTime[]): ServerRow[] {
  const byServer = Map.groupBy(times, ({ server }) => firstServerOf(server));
  return servers.map((server) => {
    const own = byServer.get(server.name);
    if (own === undefined) return server;
    const responses = own.reduce((total, each) => total + each.responses, 0);
    const totalMs = own.reduce((total, each) => total + each.responses * each.average_ms, 0);
    const longestMs = Math.max(...own.map((each) => each.longest_ms));
    return { ...server, averageMs: Math.round(totalMs / responses), longestMs };
  });
}

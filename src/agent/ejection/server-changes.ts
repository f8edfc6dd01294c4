/** Predicts how a deployment's runtime operations change the servers of one backend. */
import { isIPv6 } from "node:net";
import type { ServerStats } from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";

const NO_TRAFFIC = {
  isDown: false,
  sessions: 0,
  queued: 0,
  maxconn: 0,
  responses: 0,
  errors: 0,
  abandoned: 0,
  connectionFailures: 0,
  averageMs: 0,
  longestMs: 0,
};

const addressOf = ({ address = "", port }: Op): string => `${isIPv6(address) ? `[${address}]` : address}:${port}`;

/** When in doubt, a server counts as disabled. That can only end an ejection early. */
export function statsAfter(all: readonly ServerStats[], ops: readonly Op[]): ServerStats[] {
  const servers = new Map(all.map((stats) => [stats.name, stats]));
  const weightless = new Set(ops.filter(({ weight }) => weight === 0).map(({ server }) => server));
  for (const op of ops) {
    const name = op.server ?? "";
    const known = servers.get(name);
    const change = (fields: Partial<ServerStats>): unknown => known && servers.set(name, { ...known, ...fields });
    if (op.kind === "server_add") {
      const isHttp = all[0]?.isHttp ?? false;
      servers.set(name, {
        ...NO_TRAFFIC,
        backend: op.backend ?? "",
        name,
        isHttp,
        isEnabled: false,
        ...known,
        address: addressOf(op),
      });
    } else if (op.kind === "server_set_addr") {
      change({ address: addressOf(op) });
    } else if (op.kind === "server_enable") {
      change({ isEnabled: !weightless.has(name) });
    } else if (op.kind === "server_set_state") {
      change({ isEnabled: op.state === "ready" && !weightless.has(name) });
    } else if (op.kind === "server_disable" || op.kind === "server_del" || op.weight === 0) {
      change({ isEnabled: false });
    }
  }
  return [...servers.values()];
}

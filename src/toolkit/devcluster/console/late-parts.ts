/** The messages about parts of `haptic dev` that have not become ready. */
import type { LatePart } from "../../../../machines/dev/devCluster.ts";
import { DevClusterError } from "../../../common/errors.ts";

const STATES: Readonly<Record<LatePart["cause"], string>> = {
  starting: "is still starting",
  exiting: "keeps exiting",
  fault: "has a fault",
  portClosed: "has received its configuration, but is not ready",
};

export const describeLateParts = (parts: readonly LatePart[]): string =>
  parts.map(({ name, cause }) => `${name} ${STATES[cause]}`).join(", ");

export function startupError(parts: readonly LatePart[], waitedMs: number, httpPort: number): DevClusterError {
  const hints: Record<LatePart["cause"], string> = {
    starting: "on a slow or busy machine, raise --startup-timeout",
    exiting: "read its last lines above",
    fault: 'correct what the line "fault:" above names',
    portClosed: `a pod is ready once HAProxy accepts connections on port ${httpPort}; if your frontend binds another port, pass it with --http-port`,
  };
  const message = `no live traffic after ${waitedMs / 1_000} s: ${describeLateParts(parts)}`;
  return new DevClusterError(message, [...new Set(parts.map(({ cause }) => hints[cause]))].join("; "));
}

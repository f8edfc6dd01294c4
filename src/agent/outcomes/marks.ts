/** Reads the kinds of failure that HAProxy has noted. See charts/haptic/charts/libraries/base/outcomes.yaml. */
import type { RuntimeSession } from "../../adapters/haproxy/index.ts";

const MAP = "virt@haptic-outcomes";
const ENTRY = /^\S+ ([\w.:-]+)\/([A-Za-z-]{2})\/([0-7]) (\d{3})$/;

export interface Mark {
  readonly backend: string;
  /** The termination state and the status, such as `sH 504`. */
  readonly ending: string;
  /** One of eight groups of client addresses. */
  readonly clientGroup: number;
}

/** Empties the map. Undefined if the configuration has none. */
export async function takeMarks(session: RuntimeSession): Promise<Mark[] | undefined> {
  const [reply] = await session.batch([`show map ${MAP}`, `clear map ${MAP}`]);
  if (reply === undefined || reply.text.startsWith("Unknown map")) return undefined;
  return reply.text.split("\n").flatMap((line) => {
    const [, backend, state, group, status] = ENTRY.exec(line) ?? [];
    return backend === undefined ? [] : { backend, ending: `${state} ${status}`, clientGroup: Number(group) };
  });
}

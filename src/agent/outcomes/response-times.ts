/** Reads how long the servers of some backends take to respond, when someone looks at their route. */
import { readServerStats, type RuntimeSession, type ServerStats } from "../../adapters/haproxy/index.ts";
import type { ServerTime } from "../api.ts";

const toServerTime = ({ backend, name, responses, averageMs, longestMs }: ServerStats): ServerTime => ({
  backend,
  server: name,
  responses,
  average_ms: averageMs,
  longest_ms: longestMs,
});

/** Leaves out TCP servers and those that have not responded yet. Closes the session. */
export async function readResponseTimes(session: RuntimeSession, backends: readonly string[]): Promise<ServerTime[]> {
  try {
    const stats = await Promise.all(backends.map((backend) => readServerStats(session, backend)));
    return stats
      .flat()
      .filter(({ isHttp, responses }) => isHttp && responses > 0)
      .map(toServerTime);
  } finally {
    session.close();
  }
}

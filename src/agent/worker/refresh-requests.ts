/** Reads which key sets HAProxy wants downloaded again. */
import type { RuntimeSession } from "../../adapters/haproxy/index.ts";

/** charts/haptic/charts/libraries/base/lua/route-tokens.lua fills the map. Other templates may not have it. */
const MAP = "virt@haptic-refresh";

/** Removes the requests and closes the session. If one gets lost, the next token with that key repeats it. */
export async function takeRefreshRequests(session: RuntimeSession): Promise<string[]> {
  try {
    const { text } = await session.command(`show map ${MAP}`);
    const ids = [...new Set(text.match(/\b[\da-f]{64}\b/g))];
    for (const id of ids) await session.command(`del map ${MAP} ${id}`);
    return ids;
  } finally {
    session.close();
  }
}

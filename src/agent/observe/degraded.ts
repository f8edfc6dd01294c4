/** Reads how many requests HAProxy handled without the rate limit store, the cache or the WAF. */
import type { RuntimeSession } from "../../adapters/haproxy/index.ts";

export interface DegradedCount {
  readonly feature: string;
  /** `open` if the requests went on without the service, and `closed` if they were rejected. */
  readonly mode: string;
  readonly count: number;
  /** The Unix time of the last such request, or 0. */
  readonly lastSeconds: number;
}

/** These start at 0, because Prometheus does not see the first increase of a new series. */
const BUNDLED = ["rate-limit/open", "rate-limit/closed", "cache/open", "waf/open", "waf/closed"];

/** charts/haptic/charts/libraries/base/lua/degraded.lua writes the variable. It is absent until the first count. */
export async function readDegraded(session: Pick<RuntimeSession, "command">): Promise<DegradedCount[]> {
  const { text } = await session.command("get var proc.haptic.degraded");
  const words = [...BUNDLED.map((key) => `${key}/0/0`), ...(text.match(/[\w-]+\/\w+\/\d+\/\d+/g) ?? [])];
  const counts = new Map<string, DegradedCount>();
  for (const word of words) {
    const [feature = "", mode = "", count, time] = word.split("/");
    counts.set(`${feature}/${mode}`, { feature, mode, count: Number(count), lastSeconds: Number(time) });
  }
  return [...counts.values()];
}

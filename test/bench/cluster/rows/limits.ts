/** Fails unless the installation survives an edit of the configuration and a failover within the chart's limits. */
import { setTimeout as sleep } from "node:timers/promises";
import { containersOf, limitMiB, samplePeaks } from "../containers.ts";
import { PAUSE_MS } from "../timing.ts";
import { isLastRouteServed } from "../traffic.ts";
import { measureFailover } from "./failover.ts";
import { editConfiguration } from "./memory.ts";

async function countFailedRequests(signal: AbortSignal): Promise<number> {
  let failed = 0;
  while (!signal.aborted) {
    if (!(await isLastRouteServed().catch(() => false))) failed++;
    await sleep(PAUSE_MS);
  }
  return failed;
}

/** A full heap either rejects the edit or ends its process, and both fail the row. */
async function editAndFailOver(haptic): Promise<void> {
  await editConfiguration(haptic);
  await measureFailover(haptic, "SIGKILL");
  // This starts a new standby.
  await haptic.untilReady();
}

/** Returns each container's peak during `action`. Throws if one exceeds its limit. */
export async function runWithinLimits(row: string, haptic, action: () => Promise<unknown>) {
  const peaks = await samplePeaks(() => containersOf(haptic), action);
  const problems = containersOf(haptic)
    .filter(({ name, container }) => peaks[name] > limitMiB(container))
    .map(({ name, container }) => `${name} took ${Math.round(peaks[name])} of ${limitMiB(container)} MiB`);
  if (problems.length > 0) throw new Error(problems.join("; "));
  return Object.fromEntries(Object.entries(peaks).map(([name, peak]) => [`${row}: ${name} container peak, MiB`, peak]));
}

export async function checkLimits(haptic) {
  const done = new AbortController();
  const [failedRequests, peaks] = await Promise.all([
    countFailedRequests(done.signal),
    runWithinLimits("limits", haptic, () => editAndFailOver(haptic).finally(() => done.abort())),
  ]);
  if (failedRequests > 0) throw new Error(`${failedRequests} requests failed`);
  return peaks;
}

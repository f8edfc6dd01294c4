/** An endpoint change against the API server's write-to-watch time: at rest, and during admission, checks and status writes. */
import { create, forAll, remove } from "../api.ts";
import { ingress } from "../objects.ts";
import { options } from "../options.ts";
import { prepareRoutes, timeEndpointChanges, watchStatuses } from "../probes.ts";
import { median, PAUSE_MS } from "../timing.ts";

const WARM_UP_WRITES = 10;
const BACKGROUND_ROUTES = 20;
const BUSY_LIMIT_MS = 120_000;

const hasRoundsLeft = (count: number): boolean => count < options.rounds;

/** Runs before any proxy starts, so that none competes with the API server. */
export async function measureWriteToWatch() {
  await timeEndpointChanges(0, (count) => count < WARM_UP_WRITES, { hasProxy: false });
  const { watched } = await timeEndpointChanges(PAUSE_MS, hasRoundsLeft, { hasProxy: false });
  return { "API write to watch": median(watched) };
}

/** Creates TLS Ingresses through the webhook, one after another, and deletes the oldest. Resolves with the number created. */
async function churnIngresses(ids: number[], signal: AbortSignal): Promise<number> {
  const present = [];
  let count = 0;
  for (; !signal.aborted; count++) {
    if (present.length === ids.length) await remove(present.shift());
    present.push(await create(ingress(ids[count % ids.length], true)));
  }
  await forAll(present, remove);
  return count;
}

async function measureWhileBusy(haptic) {
  const ids = await prepareRoutes(BACKGROUND_ROUTES);
  await haptic.untilIdle();
  const readChecks = () => haptic.leader.metric("haptic_haproxy_checks_total");
  const checksBefore = await readChecks();
  const statuses = await watchStatuses(ingress(0, false));
  const deadline = performance.now() + BUSY_LIMIT_MS;
  const sampled = new AbortController();
  let checks = 0;
  let written = 0;
  // Sampling continues until it has overlapped a whole check and a status write.
  const shouldContinue = async (count) => {
    if (hasRoundsLeft(count)) return true;
    [checks, written] = [(await readChecks()) - checksBefore, statuses.count()];
    return (checks === 0 || written === 0) && performance.now() < deadline;
  };
  const [{ served, watched }, admissions] = await Promise.all([
    timeEndpointChanges(PAUSE_MS, shouldContinue).finally(() => sampled.abort()),
    churnIngresses(ids, sampled.signal),
  ]).finally(statuses.stop);
  if (checks === 0 || written === 0) throw new Error(`only ${checks} checks and ${written} status writes ran`);
  return {
    "busy: endpoint change": median(served),
    "busy: slowest endpoint change": Math.max(...served),
    "busy: API write to watch": median(watched),
    "busy: admissions": admissions,
    "busy: checks": checks,
    "busy: status writes": written,
  };
}

/** Runs right after the first response, while the leader writes statuses and publishes, and the standby starts. */
export async function measureFirstChanges() {
  const { served, watched } = await timeEndpointChanges(PAUSE_MS, hasRoundsLeft);
  return { "starting: endpoint change": median(served), "starting: API write to watch": median(watched) };
}

export async function measureEndpoints(haptic) {
  const { served } = await timeEndpointChanges(PAUSE_MS, hasRoundsLeft);
  return {
    "endpoint change": median(served),
    "slowest endpoint change": Math.max(...served),
    ...(await measureWhileBusy(haptic)),
  };
}

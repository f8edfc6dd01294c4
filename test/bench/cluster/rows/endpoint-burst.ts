/** A steady stream of endpoint events, and the lag of one route's changes in it. */
import { setTimeout as sleep } from "node:timers/promises";
import { forAll } from "../api.ts";
import { storeEndpoint } from "../etcd.ts";
import { addressOf, range, SIZE } from "../objects.ts";
import { options } from "../options.ts";
import { timeEndpointChanges } from "../probes.ts";
import { median, timeUntil } from "../timing.ts";
import { isServedBy } from "../traffic.ts";
import { cpuMs } from "../usage.ts";

const DURATION_MS = 10_000;
const PROBE_PAUSE_MS = 100;

/** Moves the endpoints of all routes but the first in turn. Events that are overdue at the end are not sent. */
async function sendEvents(end: number) {
  const addresses = new Map<number, string>();
  const writes = new Map();
  const start = performance.now();
  let count = 0;
  let lastId = 0;
  await forAll(range((options.burst * DURATION_MS) / 1000), async (index) => {
    const delay = start + (index * 1000) / options.burst - performance.now();
    if (delay > 0) await sleep(delay);
    else if (performance.now() > end) return;
    const id = 1 + (index % (SIZE - 1));
    const address = addressOf(id + 1 + Math.floor(index / (SIZE - 1)));
    addresses.set(id, address);
    // Writes to one EndpointSlice keep their order.
    writes.set(
      id,
      Promise.resolve(writes.get(id)).then(() => storeEndpoint(id, address)),
    );
    await writes.get(id);
    [count, lastId] = [count + 1, id];
  });
  const perSecond = (count * 1000) / Math.max(DURATION_MS, performance.now() - start);
  const lastLag = await timeUntil("the last event", () => isServedBy(lastId, addresses.get(lastId)));
  return { addresses, count, perSecond, lastLag };
}

export async function measureEndpointBurst(haptic) {
  const reloads = await haptic.reloads();
  const cpuBefore = cpuMs(haptic.leader.process);
  const end = performance.now() + DURATION_MS;
  const [{ addresses, count, perSecond, lastLag }, { served, watched }] = await Promise.all([
    sendEvents(end),
    timeEndpointChanges(PROBE_PAUSE_MS, () => performance.now() + PROBE_PAUSE_MS < end),
  ]);
  const cpu = cpuMs(haptic.leader.process) - cpuBefore;
  await forAll([...addresses], ([id, address]) => timeUntil("a route's last endpoint", () => isServedBy(id, address)));
  return {
    "endpoint burst: events per second": perSecond,
    "endpoint burst: lag": median(served),
    "endpoint burst: longest lag": Math.max(...served),
    "endpoint burst: lag of the last event": lastLag,
    "endpoint burst: API write to watch": median(watched),
    "endpoint burst: leader CPU per event": cpu / count,
    "endpoint burst: reloads": (await haptic.reloads()) - reloads,
  };
}

/** Changes and observations that several benchmarks in rows/ use. */
import { setTimeout as sleep } from "node:timers/promises";
import { create, forAll, replace, watch } from "./api.ts";
import { addressOf, endpointSlice, range, secret, service } from "./objects.ts";
import { timeChange, timeUntil } from "./timing.ts";
import { isServedBy } from "./traffic.ts";

let nextId = 900_000;
let endpointVersion = 0;

/** Creates the Services, EndpointSlices and Secrets of new routes, so that adding a route is one write. Returns their ids. */
export async function prepareRoutes(count: number): Promise<number[]> {
  const ids = range(count, nextId);
  nextId += count;
  await forAll(
    ids.flatMap((id) => [service(id), endpointSlice(id), secret(id)]),
    create,
  );
  return ids;
}

/** A write that moves the endpoint of route 0, and the condition that shows it. */
export function endpointChange() {
  const address = addressOf(++endpointVersion);
  return { address, write: () => replace(endpointSlice(0, address)), isServed: () => isServedBy(0, address) };
}

/**
 * Changes an endpoint after each pause while `shouldContinue` holds. Times each write to its watch event and, with a proxy, to the
 * first response.
 */
export async function timeEndpointChanges(pauseMs: number, shouldContinue, { hasProxy = true } = {}) {
  const samples = { served: [], watched: [] };
  const seenAt = new Map();
  const onChange = ({ endpoints }) => seenAt.set(endpoints[0].addresses[0], performance.now());
  const stopWatching = await watch(endpointSlice(0), onChange, { alone: true });
  try {
    do {
      await sleep(pauseMs);
      const { address, write, isServed } = endpointChange();
      const start = performance.now();
      if (hasProxy) samples.served.push(await timeChange("an endpoint change", write, isServed));
      else await write();
      await timeUntil("a watch event", async () => seenAt.has(address));
      samples.watched.push(seenAt.get(address) - start);
    } while (await shouldContinue(samples.watched.length));
  } finally {
    stopWatching();
  }
  return samples;
}

const hasStatus = ({ status }) =>
  status?.loadBalancer?.ingress?.length > 0 ||
  status?.parents?.[0]?.conditions.some(({ type, status: value }) => type === "Accepted" && value === "True");

/** Records when routes of the same kind as `example` get their status. */
export async function watchStatuses(example) {
  const writtenAt = new Map();
  const stop = await watch(example, (route) => {
    if (hasStatus(route) && !writtenAt.has(route.metadata.name)) writtenAt.set(route.metadata.name, Date.now());
  });
  return {
    stop,
    count: () => writtenAt.size,
    /** Resolves with the time at which the last of the named routes got its status. */
    async untilWritten(names: string[]): Promise<number> {
      // Each name has a time limit of its own, because many statuses take long.
      for (const name of names) await timeUntil("the routes' status", async () => writtenAt.has(name));
      return names.reduce((latest, name) => Math.max(latest, writtenAt.get(name)), 0);
    },
  };
}

/** The timed changes, each from the start of the API write to the first response that shows it. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { create, replace, watchAfter } from "./api.ts";
import { authority, endpointSlice, hostOf, httpRoute, ingress, PORTS, secret, service } from "./objects.ts";
import { options } from "./options.ts";
import { isServed, request, timeUntil } from "./traffic.ts";

/** Longer than the watchers' debounce window. */
const PAUSE_MS = 200;
/** A proxy that needs seconds per change gets fewer rounds. */
const BUDGET_MS = options.rounds * 2_000;
const FIRST_PROBE = 900_000;

export const routePort = options.gateway ? PORTS.gateway : PORTS.http;

/** The Services and Secrets of the new routes exist beforehand, so that each change is one write. */
export const probeObjects = () =>
  Array.from({ length: 3 * options.rounds }, (_, i) => FIRST_PROBE + i).flatMap((id) => [
    service(id),
    endpointSlice(id),
    secret(id),
  ]);

let version = 0;
const nextAddress = () => `10.123.200.${1 + (++version % 250)}`;

/** Samples in milliseconds, by kind of change. Created routes are added to `created`. */
export async function timeChanges(created) {
  const samples = {};
  const time = async (name, write, condition) => {
    await sleep(PAUSE_MS);
    const [elapsed] = await Promise.all([timeUntil(name, condition), write()]);
    (samples[name] ??= []).push(elapsed);
  };
  const timeRoute = (name, route, id, port) => {
    created.push(route);
    return time(
      name,
      () => create(route),
      () => isServed(hostOf(id), port),
    );
  };
  const deadline = performance.now() + BUDGET_MS;
  for (let round = 0; round < options.rounds && performance.now() < deadline; round++) {
    const [plain, tls, gateway] = [0, 1, 2].map((offset) => FIRST_PROBE + 3 * round + offset);
    await timeRoute("new Ingress", ingress(plain, false), plain, PORTS.http);
    await timeRoute("new TLS Ingress", ingress(tls, true), tls, PORTS.https);
    if (options.gateway) await timeRoute("new HTTPRoute", httpRoute(gateway), gateway, PORTS.gateway);
    const address = nextAddress();
    await time(
      "endpoint change",
      () => replace(endpointSlice(0, address)),
      async () => (await request(hostOf(0), routePort)).endpoint === address,
    );
    const marker = `v${version}.example.com`;
    const renewed = secret(tls, await authority.issue([hostOf(tls), marker], "server"));
    await time(
      "certificate renewal",
      () => replace(renewed),
      async () => (await request(hostOf(tls), PORTS.https)).names.includes(marker),
    );
  }
  return samples;
}

/** The API server's own share of an endpoint change: from the write to the watch event. */
export async function timeWriteToWatch() {
  const events = await watchAfter(await replace(endpointSlice(0, nextAddress())));
  const samples = [];
  for (let round = 0; round < options.rounds; round++) {
    await sleep(PAUSE_MS);
    const start = performance.now();
    await Promise.all([
      once(events, "data").then(() => samples.push(performance.now() - start)),
      replace(endpointSlice(0, nextAddress())),
    ]);
  }
  events.on("error", () => {}).destroy();
  return samples;
}

/** The timed changes, each from the start of the API write to the first response that shows it. */
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { create, dryRun, replace, watchAfter } from "./api.ts";
import { authority, endpointSlice, hostOf, httpRoute, ingress, PORTS, secret, service, unchecked } from "./objects.ts";
import { options } from "./options.ts";
import { isServed, request, timeUntil } from "./traffic.ts";

/** Longer than the watchers' debounce window. */
const PAUSE_MS = 200;
/** A proxy that needs seconds per change gets fewer rounds. */
const BUDGET_MS = options.rounds * 3_000;
const PROBES_PER_ROUND = 5;
const FIRST_PROBE = 900_000;
const FIRST_OF_BURST = FIRST_PROBE + PROBES_PER_ROUND * options.rounds;
const BURST = 100;
const BURST_MS = 10_000;

export const routePort = options.gateway ? PORTS.gateway : PORTS.http;

/** The Services and Secrets of the new routes exist beforehand, so that each change is one write. */
export const probeObjects = () =>
  Array.from({ length: FIRST_OF_BURST + BURST - FIRST_PROBE }, (_, i) => FIRST_PROBE + i).flatMap((id) => [
    service(id),
    endpointSlice(id),
    secret(id),
  ]);

let version = 0;
const nextAddress = () => `10.123.200.${1 + (++version % 250)}`;

/** Samples in milliseconds, by kind of change. Created routes are added to `created`. */
export async function timeChanges(created, hasWebhook) {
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
    const [plain, tls, gateway, ...others] = [0, 1, 2, 3, 4].map((i) => FIRST_PROBE + PROBES_PER_ROUND * round + i);
    const routes = [
      ["new Ingress", ingress(plain, false), plain, PORTS.http],
      ["new TLS Ingress", ingress(tls, true), tls, PORTS.https],
      ["new Ingress, no webhook", unchecked(ingress(others[0], false)), others[0], PORTS.http],
      ["new TLS Ingress, no webhook", unchecked(ingress(others[1], true)), others[1], PORTS.https],
    ].slice(0, hasWebhook ? 4 : 2);
    // A change pays for the background work of the one before it, so the order rotates.
    for (const index of routes.keys()) await timeRoute(...routes[(index + round) % routes.length]);
    if (options.onlyAdmission) continue;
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

/** An Ingress that only HAProxy's check rejects. */
function invalidIngress(round) {
  const { metadata, ...rest } = ingress(FIRST_OF_BURST, false);
  const annotations = {
    "haproxy-haptic.org/backend-tls": "true",
    "haproxy-haptic.org/backend-ciphers": `NOSUCH${round}`,
  };
  return { ...rest, metadata: { ...metadata, annotations } };
}

export const isDenied = (round = 0) =>
  dryRun(invalidIngress(round)).then(
    () => false,
    ({ message }) => message.includes("denied the request: HAProxy"),
  );

/** From the write to the API server's response. */
export async function timeDenials() {
  const samples = [];
  for (let round = 1; round <= Math.min(5, options.rounds); round++) {
    await sleep(PAUSE_MS);
    const start = performance.now();
    if (!(await isDenied(round))) throw new Error("an invalid Ingress was not denied");
    samples.push(performance.now() - start);
  }
  return samples;
}

/** Creates TLS Ingresses at a fixed rate. Returns the response times of those that were admitted, once they are served. */
export async function timeBurst(created) {
  const writes = Array.from({ length: BURST }, async (_, index) => {
    await sleep((index * BURST_MS) / BURST);
    const [id, start] = [FIRST_OF_BURST + index, performance.now()];
    created.push(await create(ingress(id, true)));
    return { id, ms: performance.now() - start };
  });
  const admitted = [];
  for (const { value, reason } of await Promise.allSettled(writes)) {
    if (reason) console.error(reason.message);
    else admitted.push(value);
  }
  for (const { id } of admitted) await timeUntil("an admitted Ingress", () => isServed(hostOf(id), PORTS.https));
  return admitted.map(({ ms }) => ms);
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

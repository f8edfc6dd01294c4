/** Single changes, each from the start of the API write to the first response that shows it. */
import { setTimeout as sleep } from "node:timers/promises";
import { create, remove, replace } from "../api.ts";
import { authority } from "../certificates.ts";
import { hostOf, httpRoute, ingress, PORTS, secret, unchecked } from "../objects.ts";
import { options } from "../options.ts";
import { endpointChange, prepareRoutes } from "../probes.ts";
import { median, PAUSE_MS, rounds, timeChange } from "../timing.ts";
import { isServed, request } from "../traffic.ts";

/** Medians by kind of change. The new routes are deleted afterwards. */
export async function timeChanges(untilIdle, { hasWebhook }) {
  const kinds = [
    ["new Ingress", (id) => ingress(id, false), PORTS.http],
    ["new TLS Ingress", (id) => ingress(id, true), PORTS.https],
    hasWebhook && ["new Ingress, no webhook", (id) => unchecked(ingress(id, false)), PORTS.http],
    hasWebhook && ["new TLS Ingress, no webhook", (id) => unchecked(ingress(id, true)), PORTS.https],
    options.gateway && ["new HTTPRoute", httpRoute, PORTS.gateway],
  ].filter(Boolean);
  const ids = await prepareRoutes(kinds.length * options.rounds);
  await untilIdle();
  const samples = {};
  const created = [];
  const time = async (name, write, condition) => {
    await sleep(PAUSE_MS);
    (samples[name] ??= []).push(await timeChange(name, write, condition));
  };
  for (const round of rounds()) {
    const idOf = (kind) => ids[kind * options.rounds + round];
    for (const index of kinds.keys()) {
      // Background work from one change slows the next, so the order rotates.
      const kind = (index + round) % kinds.length;
      const [name, build, port] = kinds[kind];
      await time(
        name,
        async () => created.push(await create(build(idOf(kind)))),
        () => isServed(hostOf(idOf(kind)), port),
      );
    }
    const endpoint = endpointChange();
    await time("endpoint change after a new route", endpoint.write, endpoint.isServed);
    const host = hostOf(idOf(1));
    const marker = `v${round}.example.com`;
    const renewed = secret(idOf(1), await authority.issue([host, marker], "server"));
    await time(
      "certificate renewal",
      () => replace(renewed),
      async () => (await request(host, PORTS.https)).names.includes(marker),
    );
  }
  await Promise.all(created.map(remove));
  return {
    ...Object.fromEntries(Object.entries(samples).map(([name, times]) => [name, median(times)])),
    "changes: slowest": Math.max(...Object.values(samples).flat()),
    "changes: rounds": samples["new Ingress"].length,
  };
}

/** Runs in the first minute after a start, while the leader writes statuses and the standby renders. */
export async function measureFirstRoutes(haptic) {
  const ids = await prepareRoutes(options.rounds);
  const samples = [];
  const created = [];
  await haptic.registerWebhook();
  for (const round of rounds()) {
    await sleep(PAUSE_MS);
    const write = async () => created.push(await create(ingress(ids[round], false)));
    samples.push(await timeChange("a new Ingress", write, () => isServed(hostOf(ids[round]), PORTS.http)));
  }
  await Promise.all(created.map(remove));
  return { "starting: new Ingress": median(samples) };
}

export async function measureChanges(haptic) {
  const reloads = await haptic.reloads();
  const figures = await timeChanges(haptic.untilIdle, { hasWebhook: true });
  return { ...figures, "changes: reloads": (await haptic.reloads()) - reloads };
}

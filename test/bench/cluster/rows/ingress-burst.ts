/** Many TLS Ingresses at once through the webhook, against a burst of a tenth the size. */
import { create, forAll, remove } from "../api.ts";
import { hostOf, ingress, nameOf, PORTS } from "../objects.ts";
import { options } from "../options.ts";
import { prepareRoutes, watchStatuses } from "../probes.ts";
import { timeUntil } from "../timing.ts";
import { isServed } from "../traffic.ts";
import { cpuMs } from "../usage.ts";

async function timeBurst(haptic, ids: number[]) {
  await haptic.untilIdle();
  const statuses = await watchStatuses(ingress(0, false));
  const reloads = await haptic.reloads();
  const cpuBefore = cpuMs(haptic.leader.process);
  const admitted = [];
  let lastError;
  const start = Date.now();
  await forAll(ids, (id) =>
    create(ingress(id, true)).then(
      () => admitted.push(id),
      (error) => (lastError = error),
    ),
  );
  const written = Date.now() - start;
  if (admitted.length === 0) throw lastError;
  if (lastError) console.error(lastError.message);
  const untilServed = (id) => timeUntil("an Ingress of the burst", () => isServed(hostOf(id), PORTS.https));
  await untilServed(admitted.at(-1));
  const served = Date.now() - start;
  const statusAt = await statuses.untilWritten(admitted.map(nameOf)).finally(statuses.stop);
  const cpu = cpuMs(haptic.leader.process) - cpuBefore;
  // The other Ingresses are requested only now, so that their TLS handshakes do not add to the measured time.
  await forAll(admitted, untilServed);
  const figures = {
    "all written": written,
    "last served": served,
    "all statuses": statusAt - start,
    "time per Ingress": served / admitted.length,
    "leader CPU per Ingress": cpu / admitted.length,
    "not admitted": ids.length - admitted.length,
    reloads: (await haptic.reloads()) - reloads,
  };
  await forAll(admitted, (id) => remove(ingress(id, true)));
  return figures;
}

export async function measureIngressBurst(haptic) {
  const tenth = Math.round(options.burst / 10);
  const ids = await prepareRoutes(tenth + options.burst);
  const full = await timeBurst(haptic, ids.slice(tenth));
  // The baseline runs second, so that warm-up does not inflate it.
  const small = await timeBurst(haptic, ids.slice(0, tenth));
  return {
    ...Object.fromEntries(Object.entries(full).map(([name, value]) => [`Ingress burst: ${name}`, value])),
    "Ingress burst: time per Ingress at a tenth": small["time per Ingress"],
  };
}

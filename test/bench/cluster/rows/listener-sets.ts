/** Many ListenerSets: each container's memory, and the time until a new set and an endpoint change are served. */
import { create } from "../api.ts";
import { containerMiB, containersOf } from "../containers.ts";
import { hostOf, routeObjects, routePort, SIZE } from "../objects.ts";
import { options } from "../options.ts";
import { timeEndpointChanges } from "../probes.ts";
import { median, PAUSE_MS, timeChange } from "../timing.ts";
import { isServed } from "../traffic.ts";

export async function measureSets(haptic) {
  const memory = containersOf(haptic).map((each) => [`sets: ${each.name} container, MiB`, containerMiB(each)]);
  const reloads = await haptic.reloads();
  const { served } = await timeEndpointChanges(PAUSE_MS, (count) => count < options.rounds);
  const createSet = async () => {
    for (const object of routeObjects(SIZE)) await create(object);
  };
  return {
    ...Object.fromEntries(memory),
    "sets: endpoint change": median(served),
    "sets: new set": await timeChange("a new set", createSet, () => isServed(hostOf(SIZE), routePort)),
    "sets: reloads": (await haptic.reloads()) - reloads,
  };
}

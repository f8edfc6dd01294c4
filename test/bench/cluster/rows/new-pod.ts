/** A new HAProxy pod, from its address in the API to its first response, against HAProxy's own load of the same files. */
import { HaproxyPod } from "../pods.ts";
import { stop } from "../processes.ts";
import { timeChange, timeUntil } from "../timing.ts";
import { isLastRouteServed } from "../traffic.ts";

export async function measureNewPod(haptic) {
  const pod = new HaproxyPod(haptic.release, 1);
  const isServed = () => isLastRouteServed(pod.address);
  await pod.start();
  await pod.create();
  await haptic.untilIdle();
  const served = await timeChange("the new pod", () => pod.report(false), isServed);
  await timeUntil("the end of its reload", () => pod.metric("haptic_agent_apply_total"));
  await pod.delete();
  await haptic.untilIdle();
  const loaded = await timeChange("HAProxy alone", () => pod.startHaproxyAlone(), isServed);
  await stop(pod.haproxy);
  return { "new pod": served, "new pod: HAProxy's own load": loaded };
}

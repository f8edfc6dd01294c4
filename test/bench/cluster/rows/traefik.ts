/** Measures Traefik on the same Ingresses, with its throttling of configuration updates turned off. */
import { programPath } from "../../../parts/index.ts";
import { POD_IP, PORTS } from "../objects.ts";
import { isSelected } from "../options.ts";
import { start, stop } from "../processes.ts";
import { timeUntil } from "../timing.ts";
import { isLastRouteServed } from "../traffic.ts";
import { pssMiB, untilIdle } from "../usage.ts";
import { timeChanges } from "./changes.ts";
import { measureTraefikDataPlane } from "./data-plane.ts";

export async function measureTraefik() {
  const traefik = start("traefik", [
    programPath("traefik"),
    "--global.checkNewVersion=false",
    "--global.sendAnonymousUsage=false",
    "--providers.kubernetesIngress",
    "--providers.providersThrottleDuration=0",
    `--entryPoints.web.address=${POD_IP}:${PORTS.http}`,
    `--entryPoints.websecure.address=${POD_IP}:${PORTS.https}`,
    "--entryPoints.websecure.http.tls",
  ]);
  try {
    const figures = { "cold start": await timeUntil("Traefik's cold start", () => isLastRouteServed()) };
    if (isSelected("memory")) {
      await untilIdle(traefik);
      figures["memory: total PSS, MiB"] = pssMiB(traefik);
    }
    if (isSelected("changes"))
      Object.assign(figures, await timeChanges(() => untilIdle(traefik), { hasWebhook: false }));
    if (isSelected("data-plane")) Object.assign(figures, await measureTraefikDataPlane(traefik));
    return figures;
  } finally {
    // A graceful stop would wait for the client's idle connections.
    await stop(traefik, "SIGKILL");
  }
}

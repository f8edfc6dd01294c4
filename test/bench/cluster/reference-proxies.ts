/** Starts Traefik, and hand-written proxies with the first route and its certificate. Like the pod's HAProxy, they use all CPUs. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { programPath } from "../../parts/index.ts";
import { findNginx } from "../../parts/nginx.ts";
import { haproxySections, nginxConfig, TRAEFIK_TLS_OPTIONS, traefikFlags } from "../requests/peers.ts";
import { addressOf, certificateFor, hostOf, PORTS } from "./objects.ts";
import { folder, start, startStaticHaproxy } from "./processes.ts";

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

function siteAt(address: string) {
  const { certificate, key } = certificateFor(0);
  const pod = `${addressOf(0)}:${PORTS.backend}`;
  return { address, host: hostOf(0), pod, certificate: save("site.pem", `${certificate}${key}`) };
}

export function startTraefik(address: string) {
  const file = save("traefik.yaml", JSON.stringify({ tls: { options: TRAEFIK_TLS_OPTIONS } }));
  const providers = ["--providers.kubernetesIngress", `--providers.file.filename=${file}`];
  const command = [programPath("traefik"), ...traefikFlags(address), ...providers];
  return { name: "traefik", address, process: start("traefik", command, { isProxy: true }) };
}

export function startHandWrittenHaproxy(address: string) {
  const sections = haproxySections(siteAt(address), save("routes.map", `${hostOf(0)}/ app\n`));
  return { name: "haproxy", address, process: startStaticHaproxy("haproxy", sections) };
}

/** Undefined if NGINX is unavailable. */
export function startNginx(address: string) {
  const nginx = findNginx();
  if (!nginx) return undefined;
  const config = save("nginx.conf", nginxConfig(siteAt(address), "auto"));
  const command = [nginx.program, "-p", folder, "-e", "stderr", "-c", config];
  return { name: "nginx", address, process: start("nginx", command, { isProxy: true }) };
}

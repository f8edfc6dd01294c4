/** Starts Traefik and the hand-written proxies. Like the pod's HAProxy, they use all CPUs. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { programPath } from "../../parts/index.ts";
import { findNginx } from "../../parts/nginx.ts";
import {
  type Baseline,
  haproxyBackend,
  haproxyFrontend,
  nginxConfig,
  TRAEFIK_TLS_OPTIONS,
  traefikFlags,
} from "../requests/peers.ts";
import { HAPROXY_FEATURES, NGINX_FEATURES, TRAEFIK_FEATURES } from "./features.ts";
import { addressOf, certificateFor, hostOf, nameOf, PORTS, range, SIZE } from "./objects.ts";
import { folder, start, startStaticHaproxy } from "./processes.ts";
import { PLAIN_ROUTE } from "./workloads.ts";

function save(name: string, text: string): string {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
}

function saveCertificate(route: number): string {
  const { certificate, key } = certificateFor(route);
  return save(`${nameOf(route)}.pem`, `${certificate}${key}`);
}

const podOf = (route: number): string => `${addressOf(route)}:${PORTS.backend}`;

const unlessPlain = (route: number, features: string): string => (route === PLAIN_ROUTE ? "" : features);

export function startTraefik(address: string) {
  const file = save("traefik.yaml", JSON.stringify({ http: TRAEFIK_FEATURES, tls: { options: TRAEFIK_TLS_OPTIONS } }));
  const providers = ["--providers.kubernetesIngress", `--providers.file.filename=${file}`];
  const middlewares = ["web", "websecure"].map((name) => `--entryPoints.${name}.http.middlewares=headers@file`);
  // Each Ingress is served on every entry point. This one has no middleware.
  const plainPort = PORTS.http + 1;
  const plain = `--entryPoints.plain.address=${address}:${plainPort}`;
  const command = [programPath("traefik"), ...traefikFlags(address), ...middlewares, plain, ...providers];
  return { name: "traefik", address, plainPort, process: start("traefik", command, { isProxy: true }) };
}

/** With a map entry, a certificate and a backend for each route of the cluster. */
export function startHandWrittenHaproxy(baseline: Baseline, address: string) {
  const forEachRoute = (textOf) => [...range(SIZE), PLAIN_ROUTE].map(textOf).join("");
  const hosts = forEachRoute((route) => `${hostOf(route)}/ ${nameOf(route)}\n`);
  const certificates = forEachRoute((route) => `${saveCertificate(route)} ${hostOf(route)}\n`);
  const backends = forEachRoute((route) =>
    haproxyBackend(baseline, nameOf(route), podOf(route), unlessPlain(route, HAPROXY_FEATURES)),
  );
  const sections =
    haproxyFrontend(baseline, address, save("routes.map", hosts), save("certificates.list", certificates)) + backends;
  return { name: baseline, address, process: startStaticHaproxy(baseline, sections) };
}

/** With one route. Undefined if NGINX is unavailable. */
export function startNginx(address: string, route: number) {
  const nginx = findNginx();
  if (!nginx) return undefined;
  const site = { address, host: hostOf(route), pod: podOf(route), certificate: saveCertificate(route) };
  const config = save("nginx.conf", nginxConfig({ ...site, features: unlessPlain(route, NGINX_FEATURES) }, "auto"));
  const command = [nginx.program, "-p", folder, "-e", "stderr", "-c", config];
  return { name: "nginx", address, process: start("nginx", command, { isProxy: true }) };
}

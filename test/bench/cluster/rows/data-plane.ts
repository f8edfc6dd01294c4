/** Requests per second of CPU time and the 99th percentile at a fixed rate, while routes and endpoints change. */
import { generateKeyPairSync, sign } from "node:crypto";
import { existsSync, truncateSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { send } from "../../../libraries/harness/proxy.ts";
import { create, forAll, remove } from "../api.ts";
import { annotated, hostOf, ingress, POD_IP, PORTS, range } from "../objects.ts";
import { options } from "../options.ts";
import { endpointChange, prepareRoutes } from "../probes.ts";
import { accessLogPath, stop } from "../processes.ts";
import { startEquivalentHaproxy, startNginx } from "../reference-proxies.ts";
import { median, timeUntil } from "../timing.ts";
import { isServed } from "../traffic.ts";
import { cpuMs, pssMiB, untilIdle } from "../usage.ts";
import { sendLoad } from "../vegeta.ts";
import { WORKLOADS } from "../workloads.ts";

const [ROUNDS, SECONDS] = [Math.min(3, options.rounds), 4];
/** A round of one workload gets one route change and one endpoint change. */
const CHANGE_INTERVAL_MS = (SECONDS * 1000) / 2;
/** More paths than HAProxy's pattern cache holds. */
const PATHS = range(20_000).map((n) => ({ path: `/items/${n}` }));

const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
const TOKEN = {
  issuer: "https://issuer.example.com",
  audience: "bench",
  publicKey: keys.publicKey.export({ type: "spki", format: "pem" }),
};
const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");

function bearer(user: number): string {
  const claims = { iss: TOKEN.issuer, aud: TOKEN.audience, sub: `user${user}`, exp: 4_000_000_000 };
  const text = `${encode({ alg: "RS256", typ: "JWT" })}.${encode(claims)}`;
  return `Bearer ${text}.${sign("sha256", Buffer.from(text), keys.privateKey).toString("base64url")}`;
}

/** Creates or deletes a route and moves the endpoint of the loaded route, in turn, until `signal` aborts. */
async function keepChanging(signal: AbortSignal): Promise<void> {
  const [id] = await prepareRoutes(1);
  let route;
  for (let turn = 0; !signal.aborted; turn++) {
    if (turn % 2 === 1) await endpointChange().write();
    else route = route ? void (await remove(route)) : await create(ingress(id, true));
    await sleep(CHANGE_INTERVAL_MS);
  }
  if (route) await remove(route);
}

/** `processes` are all that work for the traffic and the changes, and `pod` those that each replica needs. */
async function measure({ name, address, processes, pod = processes, tokenHost, hasChanges }) {
  const workloads = WORKLOADS.filter(({ needsToken }) => !needsToken || tokenHost);
  const withTokens = range(100).map((user) => ({ ...PATHS[user], header: { Authorization: [bearer(user)] } }));
  const done = new AbortController();
  const changes = hasChanges && keepChanging(done.signal);
  const samples = {};
  let failed = 0;
  try {
    for (let round = 0; round < ROUNDS; round++)
      for (const { name: workload, tls, flags, rate, needsToken } of workloads) {
        const target = needsToken ? { host: tokenHost, requests: withTokens } : { host: hostOf(0), requests: PATHS };
        const load = { ...target, address, port: tls ? PORTS.https : PORTS.http, tls, flags, seconds: SECONDS };
        const before = cpuMs(...processes);
        const saturated = await sendLoad(load);
        const perCore = (saturated.served * 1000) / (cpuMs(...processes) - before);
        const paced = await sendLoad({ ...load, rate });
        (samples[`${workload}: requests/s per core`] ??= []).push(perCore);
        (samples[`${workload}: p99`] ??= []).push(paced.p99);
        failed += saturated.failed + paced.failed;
        if (existsSync(accessLogPath(name))) truncateSync(accessLogPath(name));
      }
  } finally {
    done.abort();
    await changes;
  }
  return {
    ...Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)])),
    "data plane: failed requests": failed,
    "data plane: proxy pod PSS, MiB": pssMiB(...pod),
  };
}

async function untilTokenIsRequired(address: string, host: string): Promise<void> {
  const statusWith = async (headers) => (await send(address, { host, port: PORTS.http, headers })).status;
  await timeUntil(
    "the JWT route",
    async () => (await statusWith({ authorization: bearer(0) })) === 200 && (await statusWith({})) === 401,
  );
}

export async function measureHapticDataPlane(haptic) {
  const [id] = await prepareRoutes(1);
  const metadata = { name: "token-key", namespace: "default" };
  const objects = [
    { apiVersion: "v1", kind: "Secret", metadata, stringData: { "pubkey.pem": TOKEN.publicKey } },
    annotated(ingress(id, false), {
      "haproxy-haptic.org/jwt-secret": metadata.name,
      "haproxy-haptic.org/jwt-issuer": TOKEN.issuer,
      "haproxy-haptic.org/jwt-audience": TOKEN.audience,
    }),
  ];
  for (const object of objects) await create(object);
  const { name, address, haproxy, agent } = haptic.pod;
  await untilTokenIsRequired(address, hostOf(id));
  await haptic.untilIdle();
  const reloads = await haptic.reloads();
  const pod = [haproxy, agent];
  const processes = [...pod, haptic.leader.process];
  const figures = await measure({ name, address, pod, processes, tokenHost: hostOf(id), hasChanges: true });
  await forAll(objects, remove);
  return { ...figures, "data plane: reloads": (await haptic.reloads()) - reloads };
}

/** Traefik's open-source edition has no JWT middleware. */
export async function measureTraefikDataPlane(traefik) {
  await untilIdle(traefik);
  return measure({ name: "traefik", address: POD_IP, processes: [traefik], hasChanges: true });
}

/** A hand-written proxy has two routes and no changes. NGINX's open-source edition cannot verify a JWT. */
export async function measureHandWritten(kind: string) {
  const tokenHost = kind === "haproxy" ? hostOf(1) : undefined;
  const proxy = tokenHost ? startEquivalentHaproxy(hostOf(0), tokenHost, TOKEN) : await startNginx(hostOf(0));
  if (!proxy) return {};
  try {
    await timeUntil(proxy.name, () => isServed(hostOf(0), PORTS.https, proxy.address));
    if (tokenHost) await untilTokenIsRequired(proxy.address, tokenHost);
    return await measure({ ...proxy, processes: [proxy.process], tokenHost });
  } finally {
    await stop(proxy.process);
  }
}

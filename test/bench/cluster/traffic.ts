import { execFile } from "node:child_process";
import http from "node:http";
import https from "node:https";
import { setTimeout as sleep } from "node:timers/promises";
import { createSecureContext } from "node:tls";
import { promisify } from "node:util";
import { POD_IP, PORTS } from "./objects.ts";

/** A new connection for each request: only a handshake shows a new certificate. */
const TLS = { agent: false, rejectUnauthorized: false, secureContext: createSecureContext() };
const TIMEOUT_MS = 600_000;

/** One request to the proxy. Resolves with the endpoint that responded and the certificate's names. */
export function request(host, port) {
  const isTls = port === PORTS.https;
  return new Promise((resolve, reject) => {
    const target = { host: POD_IP, port, headers: { host }, signal: AbortSignal.timeout(10_000), ...(isTls && TLS) };
    (isTls ? https : http)
      .get(target, (response) => {
        const names = isTls ? response.socket.getPeerX509Certificate().subjectAltName : undefined;
        response
          .resume()
          .on("error", reject)
          .on("end", () => resolve({ endpoint: response.headers["x-served-by"], names }));
      })
      .on("error", reject);
  });
}

export async function isServed(host, port) {
  const { endpoint, names = host } = await request(host, port);
  return endpoint !== undefined && names.includes(host);
}

/** Milliseconds until `condition` holds. The pause grows with the wait, so that polling leaves the CPU to the proxy. */
export async function timeUntil(what, condition) {
  const start = performance.now();
  for (;;) {
    const holds = await condition().catch(() => false);
    const elapsed = performance.now() - start;
    if (holds) return elapsed;
    if (elapsed > TIMEOUT_MS) throw new Error(`timed out: ${what}. Keep the logs with --logs DIR.`);
    await sleep(Math.min(50, elapsed / 40));
  }
}

export async function requestsPerSecond(host, port) {
  const { stdout } = await promisify(execFile)("wrk", [
    "-t1",
    "-c32",
    "-d2s",
    "-H",
    `Host: ${host}`,
    `http://${POD_IP}:${port}/`,
  ]);
  if (stdout.includes("Non-2xx")) throw new Error(stdout);
  return Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)[1]);
}

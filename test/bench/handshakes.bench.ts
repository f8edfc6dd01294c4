// runner: limit 900 s
/** Full and resumed TLS handshakes per second of HAProxy's CPU time, today and in the last release. Each has one request. */
import { text } from "node:stream/consumers";
import { connect, createSecureContext } from "node:tls";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, issue, Libraries, secret, workload } from "../libraries/harness/index.ts";
import { serve } from "../libraries/harness/proxy.ts";
import { importReleased } from "../support/last-release.ts";
import { LAST_RELEASE } from "../support/releases.ts";
import { recordRow } from "../support/report.ts";
import { cpuMs } from "./cluster/usage.ts";
import { startPod } from "./requests/subjects.ts";

const CONNECTIONS = Number(process.env["HAPTIC_REQUESTS"] ?? 2_000);
const CLIENTS = 8;
const ROUNDS = 5;
const HOST = "plain.test";
const TLS_VERSIONS = ["TLSv1.2", "TLSv1.3"];
const contexts = Object.fromEntries(
  TLS_VERSIONS.map((maxVersion) => [maxVersion, createSecureContext({ maxVersion })]),
);

/** Returns the session for the client's next connection. */
async function visit(address: string, version: string, offered: Buffer | undefined): Promise<Buffer | undefined> {
  const options = { servername: HOST, secureContext: contexts[version], rejectUnauthorized: false, session: offered };
  const socket = connect({ host: address, port: 8443, ...options });
  let session = offered;
  let isResumed = false;
  socket.on("session", (each) => (session = each));
  socket.on("secureConnect", () => (isResumed = socket.isSessionReused()));
  socket.write(`GET / HTTP/1.1\r\nhost: ${HOST}\r\nconnection: close\r\n\r\n`);
  assert.match(await text(socket), "HTTP/1.1 200");
  assert.is(isResumed, offered !== undefined);
  return session;
}

async function measureRate({ address, pid }, version: string, resumes: boolean): Promise<number> {
  const sessions = await Promise.all(Array.from({ length: CLIENTS }, () => visit(address, version, undefined)));
  const each = Math.ceil(CONNECTIONS / CLIENTS);
  const before = cpuMs({ pid });
  await Promise.all(
    sessions.map(async (session) => {
      for (let count = 0; count < each; count++) session = await visit(address, version, resumes ? session : undefined);
    }),
  );
  return (each * CLIENTS * 1_000) / (cpuMs({ pid }) - before);
}

async function start(libraries, objects) {
  const proxy = await serve(await libraries.put(...objects).render());
  return { ...proxy, pid: Number(/^Pid: (\d+)/m.exec(await proxy.runtime("show info"))[1]) };
}

test("the benchmark reports full and resumed TLS handshakes per second", async () => {
  const released = await importReleased("test/libraries/harness/render.ts");
  const pod = await startPod();
  const objects = [
    workload({ name: "web", address: pod.address, port: pod.port }),
    secret("site", await issue([HOST])),
    ingress("plain", { [`${HOST}/`]: "web" }, { tls: [{ hosts: [HOST], secretName: "site" }] }),
  ];
  const options = { snippets: { "global-settings-900-threads": "    nbthread 1\n" } };
  const proxies = [await start(new Libraries(options), objects), await start(new released.Libraries(options), objects)];
  try {
    for (const version of TLS_VERSIONS) {
      for (const kind of ["full", "resumed"]) {
        const rates = new Map(proxies.map((proxy) => [proxy, []]));
        // The proxies take turns, so that other load on the machine affects them alike.
        for (let round = 0; round < ROUNDS; round++) {
          for (const [proxy, own] of rates) own.push(await measureRate(proxy, version, kind === "resumed"));
        }
        const [today, before] = [...rates.values()].map((own) => own.toSorted((a, b) => a - b));
        const p50 = today[Math.floor(ROUNDS / 2)];
        const floor = before[Math.floor(ROUNDS / 2)];
        const max = today.at(-1);
        const name = `${kind} ${version} handshakes per second / ${LAST_RELEASE}`;
        recordRow({ name, objects: 1, p50, p95: max, p99: max, max, floor, ratio: p50 / floor });
      }
    }
  } finally {
    await Promise.all([pod, ...proxies].map((each) => each.close()));
  }
});

test.run();

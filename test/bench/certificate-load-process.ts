/**
 * `node test/bench/certificate-load-process.ts HAPROXY…`: the time and memory of each binary for 10,000 ECDSA
 * certificates from a crt-list. The binaries take turns, and each figure is the median of three starts.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createAuthority } from "../../src/adapters/pki/authority.ts";
import { startHaproxy } from "../support/haproxy.ts";
import { cpuMs, rssMiB } from "./cluster/usage.ts";

const COUNT = 10_000;
/** Issuing is slow, and HAProxy loads each file separately whatever it holds. */
const DISTINCT = 100;
const ROUNDS = 3;

async function writeFiles(folder: string): Promise<void> {
  const authority = await createAuthority("bench", new Date());
  const pairs = [];
  let list = "";
  for (let n = 0; n < COUNT; n++) {
    const { certificate, key } = (pairs[n % DISTINCT] ??= await authority.issue([`host-${n}.test`], "server"));
    writeFileSync(join(folder, `${n}.pem`), `${certificate}\n${key}\n`);
    list += `${n}.pem host-${n}.test\n`;
  }
  writeFileSync(join(folder, "certificates.list"), list);
  const config = `global
  maxconn 1000
  ssl-load-extra-files none
  stats socket ${folder}/haproxy-worker.sock
frontend https
  timeout client 1s
  bind ${folder}/https.sock ssl crt-list certificates.list
`;
  writeFileSync(join(folder, "haproxy.cfg"), config);
}

async function measure(binary: string, folder: string) {
  const start = performance.now();
  const { child, close } = await startHaproxy({ binary, folder });
  const result = { binary, loadMs: performance.now() - start, cpuMs: cpuMs(child), rssMiB: rssMiB(child) };
  await close();
  return result;
}

const binaries = process.argv.slice(2).map((path) => resolve(path));
if (binaries.length === 0) throw new Error("Name the HAProxy binaries to compare");
const folder = mkdtempSync(join(tmpdir(), "haptic-certificates-"));
try {
  await writeFiles(folder);
  const results = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (const binary of binaries) results.push(await measure(binary, folder));
  }
  for (const [binary, runs] of Map.groupBy(results, (result) => result.binary)) {
    const median = (key) => Math.round(runs.map((run) => run[key]).sort((a, b) => a - b)[(ROUNDS - 1) / 2]);
    console.log(`${binary}: ${median("loadMs")} ms, ${median("cpuMs")} ms of CPU, ${median("rssMiB")} MiB`);
  }
} finally {
  rmSync(folder, { recursive: true });
}

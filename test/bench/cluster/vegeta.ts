/** The load generator of the data-plane row. It can hold a fixed rate, speak HTTP/2 and make full TLS handshakes. */
import { execFile, execFileSync } from "node:child_process";
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { cacheFolder } from "../../parts/index.ts";
import { folder } from "./processes.ts";

const VERSION = "12.12.0";
const BINARIES = join(cacheFolder("vegeta", VERSION), "bin");
const VEGETA = join(BINARIES, "vegeta");
const run = promisify(execFile);

export function provideVegeta(): void {
  if (existsSync(VEGETA)) return;
  const env = { ...process.env, GOBIN: BINARIES, CGO_ENABLED: "0" };
  execFileSync("go", ["install", `github.com/tsenart/vegeta/v12@v${VERSION}`], { env, stdio: "inherit" });
}

export interface Load {
  readonly address: string;
  readonly port: number;
  readonly host: string;
  readonly tls: boolean;
  /** Each request has the next of these. */
  readonly paths: readonly string[];
  readonly headers: Readonly<Record<string, string>>;
  readonly flags: readonly string[];
  readonly seconds: number;
  /** Requests per second. Without one, 32 clients send as fast as they can. */
  readonly rate?: number;
}

export async function sendLoad({ address, port, host, tls, paths, headers, flags, seconds, rate }: Load) {
  const targets = join(folder, "targets.txt");
  const results = join(folder, "results.bin");
  const origin = `${tls ? "https" : "http"}://${host}:${port}`;
  writeFileSync(targets, paths.map((path) => `GET ${origin}${path}\n`).join(""));
  await run(VEGETA, [
    "attack",
    ...Object.entries({ ...headers, Host: host }).map(([name, value]) => `-header=${name}: ${value}`),
    `-targets=${targets}`,
    `-output=${results}`,
    `-connect-to=${host}:${port}:${address}:${port}`,
    "-dns-ttl=-1",
    "-insecure",
    `-duration=${seconds}s`,
    ...(rate === undefined ? ["-rate=0", "-workers=32", "-max-workers=32"] : [`-rate=${rate}`, "-max-workers=256"]),
    ...flags,
  ]);
  const report = JSON.parse((await run(VEGETA, ["report", "-type=json", results])).stdout);
  const served = report.status_codes["200"] ?? 0;
  if (served === 0) throw new Error(`${origin}: ${report.errors.join("; ")}`);
  return { served, failed: report.requests - served, p99: report.latencies["99th"] / 1e6 };
}

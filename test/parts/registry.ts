/** An image registry on loopback: Debian's `docker-registry`, installed or unpacked into the cache. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "../support/poll.ts";
import { cacheFolder } from "./programs.ts";

const run = promisify(execFile);
const unpacked = cacheFolder("registry", "debian");
const findRegistry = () => ["/", unpacked].map((root) => join(root, "usr/bin/docker-registry")).find(existsSync);

export const missingRegistry = (): string | undefined =>
  findRegistry() ? undefined : "needs registry (Debian: docker-registry)";

export async function provideRegistry(log: (line: string) => void): Promise<void> {
  if (findRegistry()) return;
  mkdirSync(unpacked, { recursive: true });
  const unpack = "apt-get download docker-registry && dpkg-deb -x ./*.deb . && rm ./*.deb";
  await run("sh", ["-c", unpack], { cwd: unpacked }).catch((error: Error) =>
    log(`registry is unavailable: ${error.message}`),
  );
}

export interface Registry {
  /** `127.0.0.1:PORT` */
  readonly host: string;
  readonly url: string;
  /** With `tls`, the path of the self-signed certificate. It is alone in its folder, as `buildah --cert-dir` expects. */
  readonly caFile: string;
  readonly keyFile: string;
  /** The file that stores a layer or a manifest. */
  blobFile(digest: string): string;
  stop(): Promise<void>;
}

/** Starts an empty registry without authentication on a free port. */
export async function startRegistry({ tls = false } = {}): Promise<Registry> {
  const folder = mkdtempSync(join(tmpdir(), "haptic-registry-"));
  const certificate = join(folder, "certs/ca.crt");
  const key = join(folder, "tls.key");
  if (tls) {
    mkdirSync(join(folder, "certs"));
    const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=registry".split(" ");
    const names = "subjectAltName=IP:127.0.0.1,DNS:localhost";
    await run("openssl", [...request, "-addext", names, "-keyout", key, "-out", certificate]);
  }
  const config = {
    version: "0.1",
    storage: { filesystem: { rootdirectory: folder } },
    http: { addr: "127.0.0.1:0", ...(tls && { tls: { certificate, key } }) },
  };
  writeFileSync(join(folder, "config.yml"), JSON.stringify(config));
  const child = spawn(findRegistry()!, ["serve", join(folder, "config.yml")], {
    stdio: ["ignore", "ignore", "pipe"],
    env: { OTEL_TRACES_EXPORTER: "none" },
  });
  const exited = once(child, "exit");
  const listening = /listening on (127\.0\.0\.1:\d+)/;
  let log = "";
  child.stderr.on("data", (chunk) => (log += chunk));
  await until("the registry listens", () => listening.test(log) || child.exitCode !== null, 60_000);
  const host = listening.exec(log)?.[1];
  if (host === undefined) throw new Error(`the registry did not start: ${log}`);
  return {
    host,
    url: `${tls ? "https" : "http"}://${host}`,
    caFile: certificate,
    keyFile: key,
    blobFile(digest) {
      const hex = digest.replace("sha256:", "");
      return join(folder, "docker/registry/v2/blobs/sha256", hex.slice(0, 2), hex, "data");
    },
    async stop() {
      child.kill();
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

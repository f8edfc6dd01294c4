/** The ACME test server Pebble on loopback: Debian's `pebble`, installed or unpacked into the cache. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../support/poll.ts";
import { findDebianProgram, missingDebianPackage } from "./debian.ts";

export const missingPebble = (): string | undefined => missingDebianPackage("pebble");

interface Options {
  /** `ADDRESS:PORT` of the ACME API. */
  readonly listenAddress: string;
  /** `ADDRESS:PORT` of the API that serves Pebble's root certificate at /roots/0. */
  readonly managementListenAddress?: string;
  readonly identity: { readonly certificate: string; readonly key: string };
  /** `ADDRESS:PORT` of the only DNS server that Pebble uses. */
  readonly resolver: string;
  /** The port on which it fetches challenges. */
  readonly httpPort: number;
}

/** Returns the function that stops it. */
export async function startPebble({ identity, resolver, ...settings }: Options) {
  const cwd = mkdtempSync(join(tmpdir(), "haptic-pebble-"));
  const pebble = { ...settings, certificate: "tls.pem", privateKey: "tls.pem" };
  writeFileSync(join(cwd, "tls.pem"), `${identity.certificate}\n${identity.key}`);
  writeFileSync(join(cwd, "config.json"), JSON.stringify({ pebble }));
  const env = { PEBBLE_VA_NOSLEEP: "1", PEBBLE_WFE_NONCEREJECT: "0", PEBBLE_AUTHZREUSE: "0" };
  const child = spawn(findDebianProgram("pebble")!, ["-config", "config.json", "-dnsserver", resolver], { cwd, env });
  const exited = once(child, "exit");
  let log = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (log += chunk));
  await until(
    () => `Pebble starts:\n${log}`,
    () => log.includes("ACME directory available"),
    60_000,
  );
  return async (): Promise<void> => {
    child.kill();
    await exited;
    rmSync(cwd, { recursive: true, force: true });
  };
}

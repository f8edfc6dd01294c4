/** Real PostgreSQL servers on loopback, and the psql of the same installation. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { takeAddresses } from "../../src/toolkit/devcluster/host/addresses.ts";
import type { Identity } from "../../src/adapters/pki/authority.ts";
import { until } from "../support/poll.ts";
import { scaled } from "../support/time-factor.ts";
import { programPath } from "./programs.ts";

const run = promisify(execFile);
const program = (name: string): string => join(realpathSync(programPath("postgres")), "..", name);
/** PostgreSQL does not run as root. */
const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : undefined;

export interface Postgres {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  close(): Promise<void>;
}

/** Returns the rows, or else the error message. */
export function psql(connection: string, sql: string): Promise<string> {
  const args = ["-XAt", "-v", "ON_ERROR_STOP=1", `user=postgres connect_timeout=${scaled(30)} ${connection}`];
  const running = run(program("psql"), args, { env: {}, maxBuffer: 1 << 26 });
  running.child.stdin!.on("error", () => {}).end(sql);
  return running.then(
    ({ stdout }) => stdout.trim(),
    (error: { stderr: string }) => error.stderr,
  );
}

/** `name` becomes the setting cluster_name. Without an identity, the server declines TLS. */
export async function startPostgres(name: string, identity?: Identity): Promise<Postgres> {
  const folder = mkdtempSync("/tmp/haptic-postgres-");
  if (user) chownSync(folder, user.uid, user.gid);
  const options = { ...user, cwd: folder, env: { PGDATA: join(folder, "data"), TZ: "GMT" } };
  await run(program("initdb"), ["--no-sync", "--no-locale", "-U", "postgres", "-A", "trust"], options);

  const block = await takeAddresses();
  const address = block.pod(0);
  const files = {
    "pg_hba.conf": "host all all 127.0.0.0/8 trust\n",
    ...(identity && { "server.crt": identity.certificate, "server.key": identity.key }),
  };
  for (const [file, text] of Object.entries(files)) {
    writeFileSync(join(folder, "data", file), text, { mode: 0o600 });
    if (user) chownSync(join(folder, "data", file), user.uid, user.gid);
  }
  const args = ["-h", address, "-k", "", "-F", `--cluster_name=${name}`, `--ssl=${identity !== undefined}`];
  const child = spawn(program("postgres"), args, options);
  const exited = once(child, "exit");
  let log = "";
  child.stderr.on("data", (chunk) => (log += chunk));
  await until(
    () => `PostgreSQL starts:\n${log}`,
    () => log.includes("ready to accept connections"),
  );
  return {
    name,
    address,
    port: 5432,
    async close() {
      child.kill("SIGINT");
      await exited;
      block.release();
      rmSync(folder, { recursive: true });
    },
  };
}

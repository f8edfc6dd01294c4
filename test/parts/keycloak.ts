/** Keycloak: its distribution from Maven Central, unpacked into the cache. It needs Java 17 or newer. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { until } from "../support/poll.ts";
import { cacheFolder } from "./programs.ts";

const VERSION = "26.5.6";
const ADMIN = { username: "admin", password: "the admin's password" };
const folder = cacheFolder("keycloak", VERSION);

export const missingKeycloak = (): string | undefined =>
  existsSync(join(folder, "built")) ? undefined : "needs keycloak (Debian: maven)";

export async function provideKeycloak(log: (line: string) => void): Promise<void> {
  if (missingKeycloak() === undefined) return;
  mkdirSync(folder, { recursive: true });
  const steps = [
    `mvn -q -B dependency:copy -Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz -DoutputDirectory=.`,
    "tar -xzf ./*.tar.gz --strip-components=1",
    "rm ./*.tar.gz",
    "bin/kc.sh build --db=dev-mem",
    "touch built",
  ];
  await promisify(execFile)("sh", ["-c", steps.join(" && ")], { cwd: folder }).catch((error: Error) =>
    log(`keycloak is unavailable: ${error.message}`),
  );
}

/** Listens on loopback, with an empty database in memory. */
export async function startKeycloak(httpPort: number, flags: readonly string[]) {
  const url = `http://127.0.0.1:${httpPort}`;
  const env = {
    ...process.env,
    KC_BOOTSTRAP_ADMIN_USERNAME: ADMIN.username,
    KC_BOOTSTRAP_ADMIN_PASSWORD: ADMIN.password,
    JAVA_OPTS_APPEND: "-XX:TieredStopAtLevel=1",
  };
  const listen = ["--http-enabled=true", "--http-host=127.0.0.1", `--http-port=${httpPort}`];
  const child = spawn(join(folder, "bin/kc.sh"), ["start", "--optimized", "--cache=local", ...listen, ...flags], {
    env,
  });
  const exited = once(child, "exit");
  process.once("exit", () => child.kill("SIGKILL"));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (data) => (output += data));
  await until(
    () => `Keycloak starts\n${output}`,
    () => output.includes("Listening on") || child.exitCode !== null,
    300_000,
    250,
  );
  if (child.exitCode !== null) throw new Error(`Keycloak did not start:\n${output}`);

  return {
    url,
    output: () => output,
    /** Posts to the admin API. */
    async create(path: string, object: unknown): Promise<void> {
      const body = new URLSearchParams({ ...ADMIN, grant_type: "password", client_id: "admin-cli" });
      const login = await fetch(`${url}/realms/master/protocol/openid-connect/token`, { method: "POST", body });
      const { access_token: token } = (await login.json()) as { access_token: string };
      const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
      const response = await fetch(`${url}/admin/${path}`, { method: "POST", headers, body: JSON.stringify(object) });
      if (!response.ok) throw new Error(`POST ${path}: ${response.status} ${await response.text()}`);
    },
    async stop(): Promise<void> {
      child.kill();
      await exited;
    },
  };
}

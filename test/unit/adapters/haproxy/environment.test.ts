// runner: needs haproxy
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { haproxyEnvironment } from "../../../../src/adapters/haproxy/binary/environment.ts";
import { createSpawner, summarizeRejection } from "../../../../src/adapters/haproxy/index.ts";
import { testHaproxy } from "../../../support/parts.ts";
import { clusterVersion } from "../../../support/tier.ts";

test("in a Kubernetes pod, HAProxy's environment is built only from PATH and the HAPTIC_HAPROXY_ENV_* variables", () => {
  const env = { PATH: "/bin", OTHER: "1", HAPTIC_HAPROXY_ENV_MAXCONN: "10" };
  assert.equal(haproxyEnvironment({ ...env, KUBERNETES_SERVICE_HOST: "api" }), { PATH: "/bin", MAXCONN: "10" });
  assert.is(haproxyEnvironment(env)["OTHER"], "1");
});

test("haproxy -c expands the environment variables passed to it, and its errors hide their values", async () => {
  Object.assign(process.env, { HAPTIC_HAPROXY_ENV_MODE: "http", HAPTIC_HAPROXY_ENV_PASSWORD: "hunter22" });
  const cwd = mkdtempSync(join(tmpdir(), "haptic-env-"));
  const spawner = createSpawner();
  const check = (variable: string) => {
    writeFileSync(join(cwd, "cfg"), `frontend a\n bind 127.0.0.1:8080\n mode "$${variable}"\n`);
    return spawner.run({
      command: [testHaproxy(clusterVersion), "-c", "-f", "cfg"],
      cwd,
      signal: new AbortController().signal,
    });
  };
  assert.is((await check("MODE")).code, 0);
  const { message, unmasked } = summarizeRejection((await check("PASSWORD")).output);
  for (const text of [message, unmasked()]) assert.match(text, "unknown proxy mode '${PASSWORD}'");
  await spawner.close();
  rmSync(cwd, { recursive: true });
});

test.run();

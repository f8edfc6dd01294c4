/** `docker build` of the Dockerfile with Debian's engine, on imitations of its base images. */
// runner: needs docker
// runner: limit 1500 s
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import manifest from "../../../package.json" with { type: "json" };
import { missingDocker, startDocker } from "../../parts/docker.ts";
import { offlineBases } from "../../parts/images.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const test = needing(base, missingDocker());
const root = resolve(import.meta.dirname, "../../..");
const scratch = mkdtempSync(join(tmpdir(), "haptic-docker-build-"));
let engine;

const build = (...args) => engine.docker("build", "--network=none", "--progress=plain", ...args);
const start = (...args) => engine.docker("run", "--network=none", "--pull=never", "--read-only", ...args);

/** The engine has no network, so an earlier build fills the cache that the Dockerfile's `npm ci` mounts. */
async function fillNpmCache(image) {
  const project = join(scratch, "project");
  const context = join(scratch, "context");
  for (const folder of [project, context]) mkdirSync(folder);
  for (const name of ["package.json", "package-lock.json", ".npmrc"]) cpSync(join(root, name), join(project, name));
  const install = ["ci", "--ignore-scripts", "--no-audit", `--cache=${context}/npm`];
  await promisify(execFile)("npm", install, { cwd: project });
  const mounts = "--mount=source=npm,target=/npm --mount=type=cache,target=/var/cache/npm";
  writeFileSync(join(context, "Dockerfile"), `FROM ${image}\nRUN ${mounts} cp -R /npm/. /var/cache/npm\n`);
  await build(context);
}

base.after(async () => {
  await engine?.stop();
  rmSync(scratch, { recursive: true, force: true });
});

// uvu hides errors that hooks throw, so the first test does the setup.
test("docker build needs no build argument, and its image runs haptic and HAProxy", async () => {
  const bases = await offlineBases(scratch);
  engine = await startDocker();
  for (const { archive } of bases) await engine.docker("load", `--input=${archive}`);
  await fillNpmCache(bases.find(({ name }) => name.includes("/node:")).name);
  await build("--tag=haptic", root);
  assert.ok((await start("--rm", "haptic", "version")).includes(manifest.version));
  assert.match(await start("--rm", "--entrypoint=/usr/local/libexec/haproxy", "haptic", "-v"), /version 3\.4\./);
});

test("the image runs without root, and keeps the file capability for ports below 1024", async () => {
  const script = "id -u; getcap /usr/local/libexec/net-bind/sbin/haproxy";
  const output = await start("--rm", "--entrypoint=sh", "haptic", "-c", script);
  assert.match(output, /^65532\n\S+ cap_net_bind_service=ep\n$/);
});

test("the image's HAProxy loads the system's CAs", async () => {
  const config = String.raw`backend auth\n server auth 127.0.0.1:443 ssl verify required ca-file @system-ca\n`;
  const script = `printf '${config}' >/dev/shm/cfg; /usr/local/libexec/haproxy -c -f /dev/shm/cfg 2>&1; ls /etc/ssl/certs`;
  const output = await start("--rm", "--entrypoint=sh", "haptic", "-c", script);
  assert.match(output, /ISRG_Root_X1\.pem/);
  assert.ok(!output.includes("@system-ca"), output);
});

test("the image's controller, agent and HAProxy serve an Ingress on a read-only root file system", async () => {
  const mounts = ["--tmpfs=/tmp:exec", `--volume=${root}/examples/demo:/demo:ro`];
  await start("--detach", "--name=dev", ...mounts, "haptic", "dev", "--manifests=/demo", "--pods=1");
  let log;
  const isServed = async () => /demo\.localhost is served by web-/.test((log = await engine.docker("logs", "dev")));
  await until(() => `the Ingress is served: ${log}`, isServed, 300_000, 1_000);
});

test.run();

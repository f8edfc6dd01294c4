/** `haptic container` with Podman. A network namespace stands for the host, and each container gets its own below it. */
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { quoteShell } from "../../../src/common/shell.ts";
import { localBuildFlags, storeEnvironment } from "../../parts/images.ts";
import { testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { missingRoot, missingTools, needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";

const test = needing(base, missingRoot() ?? missingTools("podman", "buildah", "debootstrap", "iptables", "curl"));
const root = resolve(import.meta.dirname, "../../..");
const haptic = [process.execPath, join(root, "bin/haptic.mjs")];
const env = { ...process.env };
const stops: (() => Promise<unknown>)[] = [];
let cwd: string;
let engine: string;
let host: ChildProcess;
let onHost: string[];

const run = async (...[program, ...args]: string[]) =>
  (await promisify(execFile)(program!, args, { cwd, env })).stdout.trim();
const curl = (...args: string[]) =>
  run(...onHost, "curl", "-fsSk", "--noproxy", "*", "--max-time", `${scaled(30)}`, ...args);

/** Starts a command that serves until Ctrl-C. */
async function start(...[program, ...args]: string[]) {
  const child = spawn(program!, args, { cwd, env });
  const exited = once(child, "exit");
  const stop = async () => {
    child.kill("SIGINT");
    return (await exited)[0];
  };
  stops.push(stop);
  let log = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (log += chunk));
  await until("the command is ready", () => log.includes("Ctrl-C") || child.exitCode !== null, 300_000);
  assert.is(child.exitCode, null, log);
  return { log, stop };
}

test.before(async () => {
  cwd = mkdtempSync(join(tmpdir(), "haptic-container, "));
  cpSync(join(root, "examples/demo"), join(cwd, "mine"), { recursive: true });
  host = spawn("unshare", ["--net", "sh", "-c", "ip link set lo up; echo; exec cat"]);
  await once(host.stdout!, "data");
  onHost = ["nsenter", `--net=/proc/${host.pid}/ns/net`];
  // Podman with locally built base images. It never pulls.
  engine = join(cwd, "engine");
  const podman = "podman --cgroup-manager=cgroupfs --events-backend=none --runtime=runc";
  const script = `#!/bin/sh
    verb=$1; shift
    case $verb in
      build) exec ${podman} build ${(await localBuildFlags()).map(quoteShell).join(" ")} "$@" ;;
      run) exec ${onHost.join(" ")} ${podman} run --pull=never --ulimit=nofile=16384 --ulimit=nproc=4096 "$@" ;;
      *) exec ${onHost.join(" ")} ${podman} $verb "$@" ;;
    esac`;
  writeFileSync(engine, script, { mode: 0o755 });
  Object.assign(env, await storeEnvironment(cwd), { HAPTIC_CONTAINER_ENGINE: engine });
});
test.after.each(async () => void (await Promise.all(stops.splice(0).map((stop) => stop()))));
test.after(async () => {
  const names = await run(engine, "images", "--format={{.Repository}}:{{.Tag}}");
  await run(engine, "rmi", "--no-prune", ...(names.match(/^localhost\/haptic-cli:.*/gm) ?? [])).finally(() =>
    host.kill(),
  );
  rmSync(cwd, { recursive: true });
});

test("a command builds the image, reads and writes the current directory, and returns its exit code", async () => {
  const render = [...haptic, "container", "render", "--library=default", "--check", "-f"];
  await run(...render, join(cwd, "mine"), "--output-dir=out");
  assert.ok(existsSync(join(cwd, "out/haproxy.cfg")));
  const { code, stderr } = await run(...render, "absent").catch((error) => error);
  assert.is(code, 1, stderr);
  assert.match(stderr, "absent");
  env["HAPTIC_CONTAINER_IMAGE"] = /building (\S+);/.exec(stderr)![1];
});

test("dev serves traffic and the live page on the host's loopback, and keeps the API inside", async () => {
  const { log, stop } = await start(
    ...haptic,
    "container",
    "dev",
    "--manifests=mine",
    `--startup-timeout=${scaled(4)}m`,
  );
  const [, header, url] = /curl -H '(.*)' (\S+)/.exec(log)!;
  assert.is(url, "http://127.0.0.1:8080/");
  assert.match(await curl("-H", header!, url!), '"pod":"web-');
  assert.match(await curl("http://127.0.0.1:6060/live/"), /<title>/);

  const listeners = (await run(...onHost, "ss", "-Hltn")).match(/\S+:\d+/g)!.sort();
  assert.equal(listeners, ["127.0.0.1:6060", "127.0.0.1:8080", "127.0.0.1:8443"]);
  const address = await run(engine, "inspect", "--latest", "--format={{.NetworkSettings.IPAddress}}");
  assert.match(await curl("-H", header!, `http://${address}:8080/`), '"pod":"web-');
  for (const each of ["127.0.0.1", "127.77.0.1", address]) {
    assert.is(await curl(`http://${each}:6443/api`).catch(({ code }) => code), 7, `${each} refuses the connection`);
  }

  const file = join(cwd, "mine/demo.yaml");
  writeFileSync(file, readFileSync(file, "utf8").replaceAll("demo.localhost", "edited.localhost"));
  await until(
    "the edit is served",
    () => curl("-H", "Host: edited.localhost", url!).then(Boolean, () => false),
    60_000,
  );
  assert.is(await stop(), 0);
  assert.is(await run(engine, "ps", "--all", "--quiet"), "");
});

test("explain reads a cluster on the host's loopback with the caller's kubeconfig", async () => {
  const dev = ["dev", "--pods=1", `--startup-timeout=${scaled(4)}m`, `--haproxy=${testHaproxy("3.4")}`];
  const { log } = await start(...onHost, ...haptic, ...dev);
  const kubeconfig = /KUBECONFIG=\S+/.exec(log)![0];
  assert.match(
    await run("env", kubeconfig, ...haptic, "container", "explain", "http://demo.localhost/"),
    /Ingress default\//,
  );
});

test("an installed package builds its own image, and serves the playground", async () => {
  await run(process.execPath, join(root, "tools/bundle.ts"));
  for (const name of ["bin", "charts", "crds", "dist", "examples", "package.json"]) {
    cpSync(join(root, name), join(cwd, "package", name), { recursive: true, dereference: true });
  }
  const { log, stop } = await start(process.execPath, "package/bin/haptic.mjs", "container", "--image=", "playground");
  assert.not.match(log, "Checks and tests are");
  assert.match(await curl(`${/http:\/\/127.0.0.1:6080\S+/.exec(log)![0]}workspaces`), "minimal");
  assert.is(await stop(), 0);
});

test.run();

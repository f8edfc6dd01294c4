/** The processes under test. HAPTIC runs from the bundle, with the Node flags of the image. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeFlags, withMallocSettings } from "../../../bin/node-flags.mjs";
import { writeIdentity } from "../../../src/devcluster/host/certificates.ts";
import { authority, POD_IP, PORTS } from "./objects.ts";
import { options } from "./options.ts";
import { timeUntil } from "./traffic.ts";

const folder = mkdtempSync("/dev/shm/haptic-bench-");
const logs = resolve(options.logs ?? folder);
const bundle = resolve(import.meta.dirname, "../../../dist/main.mjs");
const haproxy = process.env.HAPTIC_HAPROXY;
const children = [];

mkdirSync(logs, { recursive: true });
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
process.on("exit", () => {
  for (const child of children) child.kill();
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

export const isInstalled = (program) => spawnSync(program, ["--help"]).error === undefined;

function start(name, [program, ...args], env = process.env) {
  const log = openSync(join(logs, `${name}.log`), "a");
  children.push(spawn(program, args, { env, stdio: ["ignore", log, log] }));
  return children.at(-1);
}

export async function stop(processes) {
  for (const child of Object.values(processes)) if (child.kill()) await once(child, "exit");
}

function haptic(name, command, ...args) {
  const profile = options.profile ? ["--cpu-prof", `--cpu-prof-dir=${logs}`, `--cpu-prof-name=${name}.cpuprofile`] : [];
  return start(
    name,
    [process.execPath, ...nodeFlags(command), ...profile, bundle, command, ...args],
    withMallocSettings({ ...process.env, POD_NAME: name }),
  );
}

function startStatic(name, sections) {
  const file = join(folder, `${name}.cfg`);
  const defaults =
    "global\n maxconn 1000\ndefaults\n mode http\n timeout client 60s\n timeout server 60s\n timeout connect 1s";
  writeFileSync(file, `${defaults}\n${sections}\n`);
  start(name, [haproxy, "-db", "-f", file]);
}

/** One HAProxy that responds for all endpoints, and the minimal proxy that throughput is compared with. */
export function startBaselines() {
  startStatic(
    "endpoints",
    `frontend all\n bind :${PORTS.backend}\n http-request return status 200 hdr x-served-by %[dst]`,
  );
  startStatic("minimal", `listen minimal\n bind :${PORTS.minimal}\n server one 10.123.1.1:${PORTS.backend}`);
}

export async function readMetric(port, name) {
  const text = await (await fetch(`http://${POD_IP}:${port}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\S+)`, "m").exec(text)[1]);
}

/** Starts an empty HAProxy pod, waits for it, and resolves as the controller starts. */
export async function startHaptic() {
  const base = mkdtempSync(join(folder, "pod-"));
  writeIdentity(`${base}-agent`, await authority.issue(["agent"], "server"), authority);
  writeIdentity(join(folder, "controller-tls"), await authority.issue(["controller"], "client"), authority);
  writeIdentity(join(folder, "webhook-tls"), await authority.issue([POD_IP], "server"), authority);
  const agent = haptic(
    "agent",
    "agent",
    `--base-dir=${base}`,
    `--tls-dir=${base}-agent`,
    "--tls-client-name=controller",
  );
  const config = join(base, "current/haproxy.cfg");
  await timeUntil("the bootstrap configuration", async () => existsSync(config));
  const master = start(
    "haproxy",
    [haproxy, "-C", base, "-W", "-db", "-S", `${base}/haproxy-master.sock,level,admin`, "-f", config],
    {
      HAPTIC_WORKER_SOCKET: `${base}/haproxy-worker.sock`,
    },
  );
  await timeUntil("the agent", () => readMetric(9101, "haptic_agent_ready"));
  return { controller: startController(0), agent, master };
}

const DEBUG_PORT = 6060;

const startController = (index) =>
  haptic(
    `controller-${index}`,
    "run",
    "--crd-name=haptic",
    "--namespace=default",
    `--agent-tls-dir=${join(folder, "controller-tls")}`,
    "--agent-tls-name=agent",
    `--debug-port=${DEBUG_PORT + index}`,
    `--metrics-port=${9090 + index}`,
    `--webhook-cert-dir=${join(folder, "webhook-tls")}`,
    `--webhook-port=${PORTS.webhook + index}`,
  );

/** Starts the other replicas, and resolves when they are ready. */
export async function startStandbys() {
  const standbys = {};
  for (let index = 1; index < options.replicas; index++) {
    standbys[`standby ${index}`] = startController(index);
    await timeUntil("a standby", async () => (await fetch(`http://127.0.0.1:${DEBUG_PORT + index}/readyz`)).ok);
  }
  return standbys;
}

export const startTraefik = () => ({
  controller: start("traefik", [
    "traefik",
    "--global.checkNewVersion=false",
    "--global.sendAnonymousUsage=false",
    "--providers.kubernetesIngress",
    "--providers.providersThrottleDuration=0",
    `--entryPoints.web.address=:${PORTS.http}`,
    `--entryPoints.websecure.address=:${PORTS.https}`,
    "--entryPoints.websecure.http.tls",
  ]),
});

export const memoryMiB = ({ pid }, field) =>
  Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1]) / 1024;

/** CPU time of the process, without its children. */
export function cpuMs({ pid }) {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ");
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

/** Waits, for at most a minute, until the process has used under 5% of a CPU for two seconds. */
export async function untilIdle(child) {
  for (let attempt = 0; attempt < 30; attempt++) {
    const before = cpuMs(child);
    await sleep(2_000);
    if (cpuMs(child) - before < 100) return;
  }
}

/** Two HAProxy pods with their rate limiters, and Valkey processes that start as they do in the chart's pods. */
import { execFile, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { readDegraded } from "../../../src/agent/observe/degraded.ts";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { RuntimeSession } from "../../../src/adapters/haproxy/index.ts";
import { kubernetesFolder, programPath } from "../../parts/programs.ts";
import { until } from "../../support/poll.ts";
import { startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { clientOf, site, withEdge } from "../routes/site.ts";

export const PASSWORD = 'a "pass\\word" $HOME';
const root = resolve(import.meta.dirname, "../../..");
const web = await startBackend("web");

const limit = (requests, algorithm, more = {}) => ({
  "rate-limit-requests": String(requests),
  "rate-limit-period": "24h",
  "rate-limit-key": "$http_x_client",
  ...(algorithm && { "rate-limit-algorithm": algorithm }),
  ...more,
});

/** Signals a process and its children, as if they were one container. */
export function signalAll(child, signal) {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const children = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8").match(/\d+/g) ?? [];
  child.kill(signal);
  for (const pid of children) {
    try {
      process.kill(Number(pid), signal);
    } catch {
      // It has ended meanwhile.
    }
  }
}

/** `names` has the address of each Valkey pod by host name. By default, `stores` pods have only an address. */
export async function startFleet({ version, failClosed = false, stores = 1, names, objects = [], libraries = [] }) {
  const folder = mkdtempSync(join(tmpdir(), "haptic-limits-"));
  const block = await takeAddresses();
  const hosts = names ? Object.keys(names) : Array.from({ length: stores }, (_, i) => block.pod(i));
  const peers = hosts.slice(0, 3);
  const addressOf = (host) => names?.[host] ?? host;
  const children = [];
  let output = "";
  const kill = () => children.forEach((child) => signalAll(child, "SIGKILL"));
  process.on("exit", kill);
  function start(program, args, env) {
    const child = spawn(program, args, { cwd: mkdtempSync(join(folder, "pod-")), env: { ...process.env, ...env } });
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => (output += chunk));
    children.push(child);
    return child;
  }

  const runScript =
    (name) =>
    (role, host = hosts[0]) =>
      start("sh", [join(root, "charts/haptic/charts/assets", name), role], {
        PATH: kubernetesFolder() + delimiter + process.env.PATH,
        PASSWORD,
        HOST: host,
        BIND: addressOf(host),
        PEERS: peers.join(" "),
        PORT: "16379",
        SENTINEL_PORT: "26379",
        QUORUM: "2",
        MAX_MEMORY: "96mb",
      });
  const cli = (host, port, command, password = PASSWORD) =>
    promisify(execFile)(programPath("valkey-cli"), ["-h", addressOf(host), "-p", String(port), ...command.split(" ")], {
      env: password ? { REDISCLI_AUTH: password } : {},
    }).then(
      ({ stdout }) => stdout,
      () => "",
    );

  const socket = (pod) => join(folder, `${pod}.sock`);
  const store =
    peers.length > 1 ? peers.map((host) => `--sentinel=${host}:26379`) : [`--store=redis://${hosts[0]}:16379`];
  // The timeout is long, so that a busy machine does not look like an outage.
  const startLimiter = (pod, flags = store) =>
    start(
      process.execPath,
      [join(root, "bin/haptic.mjs"), "rate-limiter", `--socket=${socket(pod)}.limiter`, "--timeout=2s", ...flags],
      { HAPTIC_STORE_PASSWORD: PASSWORD, HAPTIC_EXEC: "1" },
    );

  const extraContext = { sharedRateLimit: { enabled: true, failClosed, timeoutMs: 2_000 } };
  const rendered = await withEdge({ version, libraries, extraContext })
    .put(
      workload(web),
      ...objects,
      ...site("exact", limit(100, "gcra")),
      ...site("leased", limit(100, "token-bucket")),
      ...site("small", limit(3, "gcra")),
      ...site("small-leased", limit(3, "token-bucket")),
      ...site("burst", limit(100, undefined, { "rate-limit-burst": "5", "rate-limit-status-code": "403" })),
      ...site("refills", limit(1, "token-bucket", { "rate-limit-period": "200ms" })),
      ...site("local", limit(3)),
    )
    .render();
  const proxies = [];
  for (const pod of [0, 1]) proxies.push(await serve(rendered, { HAPTIC_WORKER_SOCKET: socket(pod) }));

  let clients = 0;
  /** Sends requests of one client, a new one by default, to the pods in turn. Counts the outcomes. */
  async function count(name, requests, { api = "Ingress", client = `client-${++clients}`, parallel = 1 } = {}) {
    const counts = {};
    let sent = 0;
    const send = async () => {
      while (sent < requests) {
        const get = clientOf({ proxy: proxies[sent++ % 2], rendered }, api);
        const { outcome } = await get(name, { headers: { "x-client": client } });
        counts[outcome] = (counts[outcome] ?? 0) + 1;
      }
    };
    await Promise.all(Array.from({ length: parallel }, send));
    return counts;
  }

  /** The degraded requests of both pods, as their agents would export them. */
  async function degraded() {
    const totals = { open: 0, closed: 0 };
    for (const pod of [0, 1]) {
      const session = await RuntimeSession.connect(socket(pod));
      for (const { mode, count } of await readDegraded(session)) totals[mode] += count;
      session.close();
    }
    return totals;
  }

  return {
    folder,
    degraded,
    hosts,
    proxies,
    rendered,
    start,
    startValkey: runScript("start-valkey.sh"),
    runPreStop: runScript("stop-valkey.sh"),
    startLimiter,
    cli,
    count,
    output: () => output,
    // Exactly three of eight requests are admitted only if both pods count them in Valkey.
    untilShared: () =>
      until("both pods share the limit", async () => {
        const counts = await count("small", 8);
        return counts.web === 3 && counts[429] === 5;
      }).catch((error) => Promise.reject(new Error(`${error.message}\n${output}\n${proxies[0].stderr()}`))),
    async close() {
      kill();
      await Promise.all(proxies.map((proxy) => proxy.close()));
      block.release();
      rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

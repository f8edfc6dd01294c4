/**
 * Runs the benchmark's processes as in production: an API server, `haptic run`, `haptic agent` and HAProxy. A second
 * HAProxy is the backend for all endpoints.
 *
 * It also runs the floor, the latency baseline: a minimal relay and agent, and an HAProxy with a copy of the same
 * files.
 */
import { type ChildProcess, execFile, fork } from "node:child_process";
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  writeFileSync,
} from "node:fs";
import { request } from "node:https";
import { connect } from "node:net";
import { stripTypeScriptTypes } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { parse, stringify } from "yaml";
import { nodeFlags, withMallocSettings } from "../../../bin/node-flags.mjs";
import { requestAgent } from "../../../src/agent/index.ts";
import { createAuthority, writeIdentity } from "../../../src/devcluster/host/certificates.ts";
import { ProcessSupervisor, type RunningProcess } from "../../../src/devcluster/host/process-supervisor.ts";
import type { ApiOrder, ApiReport, ApiSettings } from "./api-process.ts";
import { monotonic } from "./clock.ts";
import type { FloorAgentSettings } from "./floor-agent-process.ts";
import type { FloorRelaySettings } from "./floor-relay-process.ts";
import type { LoopReport } from "./loop-probe.ts";
import { BACKEND_PORT, STRUCTURE_HOST, structureOf } from "./objects.ts";
import { Poller } from "./poller.ts";

const root = resolve(import.meta.dirname, "../../..");
const run = promisify(execFile);

/** The second octet of the addresses. Concurrent runs need different ones. */
const NET = Number(process.env["BENCH_NET"] ?? 83);
const ADDRESS = { api: `127.${NET}.0.1`, pod: `127.${NET}.1.11`, floor: `127.${NET}.1.12` } as const;
const PORT = { api: 6443, line: 6444, agent: 5555, http: 8080, debug: 6000 + NET } as const;
const NAMESPACE = "default";
const NAMES = { agent: `haptic-agent.${NAMESPACE}.svc`, controller: `haptic-controller-tls.${NAMESPACE}.svc` } as const;
const GRACE_MS = 3_000;
const NODE_FLAGS = nodeFlags("run");
const BUNDLE = process.env["BENCH_BUNDLE"] ?? join(root, "dist", "main.mjs");
const START_WRAPPER = `haproxy=$1 master=$2; shift 2
config=$("$@") && exec "$haproxy" -W -db -S "$master,level,admin" -f "$config"`;

const BACKENDS = `global
    nbthread 1
defaults
    mode http
    timeout client 60s
    timeout server 60s
    timeout connect 1s
frontend all
    bind 0.0.0.0:${BACKEND_PORT}
    http-request return status 200 hdr x-served-by "%[dst]"
`;

/** Waits until a condition holds; an error counts as "not yet". */
export async function until(
  what: string,
  condition: () => boolean | Promise<boolean>,
  limitMs = 60_000,
): Promise<void> {
  const began = monotonic();
  let last: unknown;
  for (;;) {
    try {
      if (await condition()) return;
    } catch (error) {
      last = error;
    }
    if (monotonic() - began > limitMs) throw new Error(`not within ${limitMs} ms: ${what} (${String(last)})`);
    await new Promise((wake) => setTimeout(wake, 20));
  }
}

/** The IDs of a process's children. */
function childrenOf(pid: number): readonly number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
}

function withChildren(pids: readonly number[]): readonly number[] {
  const all = [...pids];
  for (const pid of all) all.push(...childrenOf(pid));
  return all;
}

/** Restricts processes, with all their threads, to the given processors. */
async function pin(pids: readonly number[], on: string): Promise<void> {
  await Promise.all(pids.map((pid) => run("taskset", ["--all-tasks", "--cpu-list", "--pid", on, `${pid}`])));
}

type WithoutId<T> = T extends unknown ? Omit<T, "id"> : never;

export class Rig {
  readonly #haproxy: string;
  readonly #folder = mkdtempSync(existsSync("/dev/shm") ? "/dev/shm/haptic-bench-" : join(tmpdir(), "haptic-bench-"));
  readonly #supervisor = new ProcessSupervisor(this.#folder);
  readonly #children: ChildProcess[] = [];
  readonly #pending = new Map<number, (report: Extract<ApiReport, { kind: "done" }>) => void>();
  /** The most recent output lines of all processes. */
  readonly #lines: string[] = [];
  #api: ChildProcess | undefined;
  #relay: ChildProcess | undefined;
  #leave: (() => Promise<void>) | undefined;
  #orders = 0;
  #controller: RunningProcess | undefined;
  #agent: RunningProcess | undefined;
  /** The clients that poll HAPTIC's HAProxy and the floor's HAProxy. */
  readonly poller = new Poller(ADDRESS.pod, PORT.http);
  readonly floorPoller = new Poller(ADDRESS.floor, PORT.http);

  constructor(haproxy: string) {
    this.#haproxy = haproxy;
  }

  /** Bundles the sources, unless BENCH_BUNDLE names a bundle. */
  static async bundle(): Promise<void> {
    if (process.env["BENCH_BUNDLE"] !== undefined) return;
    await run(process.execPath, [join(root, "tools/bundle.ts")], { cwd: root });
  }

  tail(): string {
    return this.#lines.slice(-30).join("\n");
  }

  get pids(): { controller: number; agent: number } {
    return { controller: this.#controller!.pid, agent: this.#agent!.pid };
  }

  #node(name: string, args: readonly string[], environment: object = {}): RunningProcess {
    const folder = process.env["BENCH_PROFILE"];
    const profile =
      folder === undefined
        ? []
        : ["--cpu-prof", "--cpu-prof-interval=100", `--cpu-prof-name=${name}.cpuprofile`, `--cpu-prof-dir=${folder}`];
    const more = (process.env["BENCH_NODE_FLAGS"] ?? "").split(" ").filter((flag) => flag !== "");
    const command = [process.execPath, ...nodeFlags(name), ...more, ...profile, ...args];
    return this.#start(name, command, withMallocSettings({ ...environment }), true);
  }

  #start(name: string, command: readonly string[], environment: object = {}, channel = false): RunningProcess {
    const [program = "", ...args] = command;
    return this.#supervisor.start({
      command: program,
      args,
      channel,
      environment: { ...process.env, NODE_COMPILE_CACHE: join(this.#folder, "compile-cache"), ...environment },
      onLine: (line) => this.#hear(name, line),
    });
  }

  #hear(name: string, line: string): void {
    this.#lines.push(`${name} ${line}`);
    if (this.#lines.length > 200) this.#lines.splice(0, 100);
    if (process.env["TEST_LOG"] !== undefined) process.stderr.write(`${name} ${line}\n`);
  }

  /** Forks a helper process of the benchmark, and waits for its first message. */
  async #helper(file: string, settings: object): Promise<ChildProcess> {
    const child = fork(join(import.meta.dirname, file), [JSON.stringify(settings)], { execArgv: NODE_FLAGS });
    this.#children.push(child);
    child.on("message", (message) => this.#hear(file, JSON.stringify(message)));
    await new Promise<void>((done, failed) => {
      child.once("message", () => done());
      child.once("exit", (code) => failed(new Error(`${file} ended with ${code}`)));
    });
    return child;
  }

  /** Creates the certificates, and starts the test backend and the API server with `objects`. */
  async begin(objects: readonly object[]): Promise<void> {
    const manifests = join(this.#folder, "manifests");
    mkdirSync(manifests);
    cpSync(join(root, "crds"), manifests, { recursive: true });
    writeFileSync(join(manifests, "z-config.yaml"), stringify(withStructure()));
    writeFileSync(join(manifests, "structure.yaml"), stringify(structureOf(0)));
    writeFileSync(
      join(manifests, "class.yaml"),
      stringify({
        apiVersion: "networking.k8s.io/v1",
        kind: "IngressClass",
        metadata: { name: "haptic" },
        spec: { controller: "haproxy-haptic.org/ingress" },
      }),
    );
    const authority = await createAuthority("haptic-bench", new Date());
    writeIdentity(join(this.#folder, "agent-tls"), await authority.issue([NAMES.agent], "server"), authority);
    writeIdentity(join(this.#folder, "controller-tls"), await authority.issue([NAMES.controller], "client"), authority);
    writeFileSync(join(this.#folder, "backends.cfg"), BACKENDS);
    this.#start("backends", [this.#haproxy, "-db", "-f", join(this.#folder, "backends.cfg")]);

    const settings: ApiSettings = {
      host: ADDRESS.api,
      port: PORT.api,
      linePort: PORT.line,
      lineTlsFolder: join(this.#folder, "agent-tls"),
      manifests,
    };
    this.#api = fork(join(import.meta.dirname, "api-process.ts"), [JSON.stringify(settings)], { execArgv: NODE_FLAGS });
    this.#children.push(this.#api);
    await new Promise<void>((done) => {
      this.#api!.on("message", (report: ApiReport) => {
        if (report.kind === "ready") {
          writeFileSync(join(this.#folder, "kubeconfig"), report.kubeconfig);
          return done();
        }
        this.#pending.get(report.id)?.(report);
        this.#pending.delete(report.id);
      });
    });
    for (let at = 0; at < objects.length; at += 300)
      await this.order({ do: "put", objects: objects.slice(at, at + 300) });
  }

  /** Sends a request to the API server process. Resolves with the time at which the marked change was written. */
  async order(order: WithoutId<ApiOrder>): Promise<number> {
    this.#orders += 1;
    const id = this.#orders;
    const report = await new Promise<Extract<ApiReport, { kind: "done" }>>((done) => {
      this.#pending.set(id, done);
      this.#api!.send({ ...order, id });
    });
    if (report.error !== undefined) throw new Error(`the API: ${report.error}`);
    return report.at;
  }

  /** Starts one HAProxy pod: the agent, HAProxy, and a ready Pod object. */
  async startPod(): Promise<void> {
    const base = join(this.#folder, "pod");
    mkdirSync(base);
    this.#agent = this.#node("agent", [
      BUNDLE,
      "agent",
      `--base-dir=${base}`,
      `--listen=${ADDRESS.pod}:${PORT.agent}`,
      `--tls-dir=${join(this.#folder, "agent-tls")}`,
      `--tls-client-name=${NAMES.controller}`,
      `--metrics-listen=${ADDRESS.pod}:9101`,
      // The first reload is always immediate. This keeps the later ones from waiting five seconds each.
      "--reload-interval-min=1s",
    ]);
    await until("the agent listens", () => agentSays(ADDRESS.pod, "/healthz"));
    const prepare = [
      process.execPath,
      ...NODE_FLAGS,
      BUNDLE,
      "agent",
      "prepare",
      `--base-dir=${base}`,
      `--haproxy=${this.#haproxy}`,
    ];
    const master = join(base, "haproxy-master.sock");
    this.#start("haproxy", ["/bin/sh", "-c", START_WRAPPER, "haproxy-start", this.#haproxy, master, ...prepare], {
      HAPTIC_BIND_ADDRESS: ADDRESS.pod,
      HAPTIC_WORKER_SOCKET: join(base, "haproxy-worker.sock"),
    });
    await until("the agent is ready", () => agentSays(ADDRESS.pod, "/readyz"));
    const condition = (type: string): object => ({ type, status: "True" });
    const pod = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "haproxy-1", namespace: NAMESPACE, labels: { "app.kubernetes.io/component": "loadbalancer" } },
      spec: {
        nodeName: "bench",
        containers: [
          { name: "haproxy", image: "haproxy:3.4", ports: [{ name: "http", containerPort: PORT.http }] },
          { name: "agent", image: "haptic:bench", ports: [{ name: "agent", containerPort: PORT.agent }] },
        ],
      },
    };
    await this.order({ do: "put", objects: [pod] });
    const status = {
      phase: "Running",
      podIP: ADDRESS.pod,
      podIPs: [{ ip: ADDRESS.pod }],
      conditions: ["PodScheduled", "Initialized", "ContainersReady", "Ready"].map(condition),
      containerStatuses: ["haproxy", "agent"].map((name) => ({
        name,
        image: name,
        imageID: name,
        ready: true,
        started: true,
        restartCount: 0,
        state: { running: {} },
      })),
    };
    await this.order({ do: "status", object: { ...pod, status } });
  }

  /** Starts `haptic run` and monitors its event loop from the start. */
  startController(): void {
    // Strip the types here, or Node's type stripper would add to the controller's memory.
    const probe = join(this.#folder, "loop-probe.mjs");
    writeFileSync(probe, stripTypeScriptTypes(readFileSync(join(import.meta.dirname, "loop-probe.ts"), "utf8")));
    this.#controller = this.#node(
      "controller",
      [
        `--import=${probe}`,
        BUNDLE,
        "run",
        "--crd-name=ingress",
        `--kubeconfig=${join(this.#folder, "kubeconfig")}`,
        `--agent-tls-dir=${join(this.#folder, "controller-tls")}`,
        `--haproxy=${this.#haproxy}`,
        `--debug-port=${PORT.debug}`,
      ],
      {
        POD_NAME: "haptic-controller",
        POD_NAMESPACE: NAMESPACE,
        BENCH_PROBE_SOCKET: join(this.#folder, "probe.sock"),
        BENCH_PROBE_AT_START: "1",
      },
    );
  }

  /** Returns the controller's event loop delays since the last call. `next` resumes or stops the monitoring. */
  loop(next: "watch" | "rest"): Promise<LoopReport> {
    return new Promise((done, failed) => {
      const socket = connect(join(this.#folder, "probe.sock"));
      let text = "";
      socket.setEncoding("utf8").on("data", (part: string) => (text += part));
      socket.on("error", failed);
      socket.on("end", () => done(JSON.parse(text) as LoopReport));
      socket.write(next);
    });
  }

  /** Waits until the pod serves a host, and returns the time of the first such response. */
  async served(host: string, limitMs: number): Promise<number> {
    const listening = async (): Promise<boolean> => {
      await this.poller.open();
      return true;
    };
    await until("HAProxy listens", listening, limitMs);
    return this.poller.until(host, "x-served-by", limitMs);
  }

  async variable<T>(name: string): Promise<T> {
    const answer = await fetch(`http://127.0.0.1:${PORT.debug}/debug/vars/${name}`);
    return (await answer.json()) as T;
  }

  /** Appends the controller's and agent's timings of the latest change to a JSON Lines file. */
  async trace(file: string, about: object): Promise<void> {
    await new Promise((wake) => setTimeout(wake, 30));
    const [life] = await this.variable<object[]>("renders");
    const state = (await requestAgent(join(this.#folder, "pod", ".haptic", "agent.sock"), "GET", "/state")) as {
      last_apply?: { timing: object };
    };
    appendFileSync(file, `${JSON.stringify({ ...about, agent: state.last_apply?.timing, life })}\n`);
  }

  /**
   * Waits until the pod has applied and stored the plan, and the plan is validated. After a burst of changes,
   * validation alone can pause for a minute.
   */
  async settled(limitMs = 120_000): Promise<void> {
    await until(
      "the controller is at rest",
      async () => {
        const pods =
          await this.variable<{ applied: string; running: string; lastGood: string; blobStored: boolean }[]>("pods");
        return pods.length > 0 && pods.every((pod) => pod.blobStored && pod.applied === pod.lastGood);
      },
      limitMs,
    );
  }

  /** If the benchmark has real-time priority, moves `haproxy -c` to normal scheduling, where its nice value applies. */
  async demoteChecks(): Promise<void> {
    if (process.env["BENCH_REALTIME"] === undefined) return;
    for (const pid of childrenOf(this.pids.controller)) await run("chrt", ["--other", "--pid", "0", `${pid}`]);
  }

  /**
   * Pins the controller and the floor's relay to one processor, as if they ran on another node, and everything else to
   * the others. The controller's `haproxy -c` may use any processor.
   *
   * Otherwise the kernel may put processes that take turns on one processor, especially in a VM, and the agent would
   * wait for the controller's remaining work. BENCH_PLACED=0 disables pinning.
   */
  async place(): Promise<void> {
    const allowed = /^Cpus_allowed_list:\s+(\S+)$/m.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
    const [first, ...others] = allowed.split(",").flatMap((range) => {
      const [from = 0, to = from] = range.split("-").map(Number);
      return Array.from({ length: to - from + 1 }, (_, index) => from + index);
    });
    if (others.length === 0 || process.env["BENCH_PLACED"] === "0") return;
    // Undo our own pinning later, or the next run's processes would inherit it.
    this.#leave = () => pin([process.pid], allowed);
    const alone = [this.pids.controller, this.#relay!.pid!];
    const placed = withChildren(alone);
    await pin(alone, `${first}`);
    await pin(
      withChildren([process.pid]).filter((pid) => !placed.includes(pid)),
      others.join(","),
    );
  }

  /** Starts the floor's processes from a copy of the pod's current files. */
  async startFloor(): Promise<Floor> {
    const base = join(this.#folder, "floor");
    cpSync(realpathSync(join(this.#folder, "pod", "current")), base, { recursive: true });
    const workerSocket = join(base, "worker.sock");
    const masterSocket = join(base, "master.sock");
    const configFile = join(base, "haproxy.cfg");
    this.#start("floor-haproxy", [this.#haproxy, "-W", "-db", "-S", masterSocket, "-f", configFile], {
      HAPTIC_BIND_ADDRESS: ADDRESS.floor,
      HAPTIC_WORKER_SOCKET: workerSocket,
    });
    await until("the floor's HAProxy listens", async () => {
      await this.floorPoller.open();
      return existsSync(workerSocket);
    });
    const agent: FloorAgentSettings = {
      host: ADDRESS.floor,
      port: PORT.agent,
      tlsFolder: join(this.#folder, "agent-tls"),
      workerSocket,
      masterSocket,
      configFile,
    };
    await this.#helper("floor-agent-process.ts", agent);
    const relay: FloorRelaySettings = {
      host: ADDRESS.api,
      linePort: PORT.line,
      agent: `${ADDRESS.floor}:${PORT.agent}`,
      tlsFolder: join(this.#folder, "controller-tls"),
      serverName: NAMES.agent,
    };
    this.#relay = await this.#helper("floor-relay-process.ts", relay);
    const text = readFileSync(configFile, "utf8");
    return {
      profile: / from (haptic-be-\S+)/.exec(text)![1]!,
      map: /map_beg\(([^)]+)\)/.exec(text)![1]!,
    };
  }

  async close(): Promise<void> {
    this.poller.close();
    this.floorPoller.close();
    await this.#controller?.end(GRACE_MS);
    await this.#supervisor.clear(GRACE_MS);
    for (const child of this.#children) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const gone = new Promise((done) => child.once("exit", done));
      child.kill("SIGKILL");
      await gone;
    }
    await this.#leave?.();
  }
}

/** The ingress example plus one frontend line that depends on a ConfigMap. Changing that ConfigMap forces a reload. */
function withStructure(): object {
  const config = parse(readFileSync(join(root, "examples/ingress/config.yaml"), "utf8")) as {
    spec: { watchedResources: Record<string, object>; haproxyConfig: { template: string } };
  };
  const { watchedResources, haproxyConfig } = config.spec;
  watchedResources["structures"] = {
    apiVersion: "v1",
    resources: "configmaps",
    indexBy: ["metadata.name"],
    debounceInterval: "0",
  };
  const place = "    http-request set-header X-Forwarded-Proto http\n";
  const version = `{{ resources.structures.GetSingle("structure") | dig_string("0", "data", "version") }}`;
  const line = `    http-request return status 200 hdr x-structure "${version}" if { req.hdr(host) ${STRUCTURE_HOST} }\n`;
  haproxyConfig.template = haproxyConfig.template.replace(place, place + line);
  return config;
}

/** The names of the `defaults` section and the map that the floor's commands refer to. */
export interface Floor {
  readonly profile: string;
  readonly map: string;
}

function agentSays(host: string, path: string): Promise<boolean> {
  return new Promise((done) => {
    const ask = request({ host, port: PORT.agent, path, rejectUnauthorized: false, agent: false }, (answer) => {
      answer.resume();
      done(answer.statusCode === 200);
    });
    ask.on("error", () => done(false));
    ask.end();
  });
}

/**
 * Runs one pod as in production: HAProxy in the version under test, and the agent in its own process. The controller's
 * own code renders, diffs and applies each change. For comparison, it can start a second, "fresh" HAProxy from a copy
 * of the agent's files.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { createWriteStream, readdirSync, readFileSync } from "node:fs";
import { X509Certificate } from "node:crypto";
import { createServer, type Server } from "node:net";
import { join, relative, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { createActor, sendTo, setup } from "xstate";
import type { PodApplyCommand, PodApplyReport } from "../../../machines/controller/leader/podApply.ts";
import type { AgentState } from "../../../src/agent/api.ts";
import { type AgentClient, createAgentClient } from "../../../src/agent/client.ts";
import { connectAgents } from "../../../src/controller/deploy/agents/connection.ts";
import { wirePodApply } from "../../../src/controller/deploy/pod-apply.ts";
import { PodSessions } from "../../../src/controller/deploy/pod-sessions.ts";
import { PlanCache } from "../../../src/controller/plans/plan-cache.ts";
import { joinBlocks, type RenderPlan } from "../../../src/engine/plan/index.ts";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { CLIENT_NAME, type Identities, type Pod, SERVER_NAME, startPod } from "../agent/harness.ts";
import { startFresh } from "./fresh.ts";
import { type Model, objectsOf } from "./model.ts";
import { createService, createStores, isOrdered, type Alias } from "./templates.ts";
import { compareWorkers, readWorker, type WorkerState, ask } from "./worker-state.ts";
import type { ApplyRecord } from "../../../src/controller/plans/apply-record.ts";

const MAIN = resolve(import.meta.dirname, "../../../src/main.ts");
const NODE_FLAGS = ["--disallow-code-generation-from-strings", "--disable-proto=throw", "--max-semi-space-size=4"];
const POD = "pod";

export interface RigOptions {
  readonly binary: string;
  readonly identities: Identities;
  readonly name: string;
  /** The address of the pod. `freshAddress` is that of the HAProxy for comparison. */
  readonly address: string;
  readonly freshAddress: string;
  /** `--reload-interval-min` of the agent, in ms. */
  readonly reloadIntervalMs: number;
}

/** The result of applying a change. */
export interface Change {
  /** The mode in the agent's response: runtime, file_only, reload, scheduled, noop or rejected. */
  readonly mode: string;
  readonly reasons: readonly string[];
  readonly message: string;
}

type Order = { readonly type: "ORDER"; readonly command: PodApplyCommand };

export class Rig {
  readonly #options: RigOptions;
  readonly #pod: Pod;
  readonly #client: AgentClient;
  readonly #service = createService();
  readonly #stores = createStores();
  readonly #plans = new PlanCache();
  readonly #sessions: PodSessions;
  readonly #actor;
  readonly #log;
  #agent: ChildProcess | undefined;
  #held: ReturnType<typeof objectsOf> | undefined;
  #seq = 0;
  #plan: RenderPlan | undefined;
  #records: ApplyRecord[] = [];
  #settled: ((report: PodApplyReport) => void) | undefined;

  private constructor(options: RigOptions, pod: Pod) {
    this.#options = options;
    this.#pod = pod;
    this.#log = createWriteStream(join(options.identities.root, `${options.name}-agent.log`), { flags: "a" });
    const tls = { dir: options.identities.controllerDir, serverName: SERVER_NAME };
    this.#client = createAgentClient({ url: `https://${options.address}:5555`, tls });
    this.#sessions = new PodSessions({
      connect: connectAgents({ tls }),
      plans: this.#plans,
      epoch: () => 1,
      seq: () => this.#seq,
      now: () => performance.now(),
      onApply: (record) => this.#records.push(record),
      pause: () => new Promise((wake) => setImmediate(wake)),
    });
    this.#sessions.follow([
      { id: POD, namespace: "default", name: POD, address: `${options.address}:5555`, version: "" },
    ]);
    const registry = { add: () => undefined, remove: () => undefined };
    this.#actor = createActor(
      setup({
        types: { events: {} as Order | PodApplyReport },
        actors: { podApply: wirePodApply(this.#sessions, registry) },
        actions: {
          order: sendTo("podApply", ({ event }) => (event as Order).command),
          settle: ({ event }) => this.#settled?.(event as PodApplyReport),
        },
      }).createMachine({
        id: "rig",
        invoke: { id: "podApply", src: "podApply", input: { pod: POD, backoffMs: () => 50 } },
        on: { ORDER: { actions: "order" }, "POD.SETTLED": { actions: "settle" }, "POD.DEPOSED": { actions: "settle" } },
      }),
    );
  }

  static async start(options: RigOptions): Promise<Rig> {
    const { binary, identities, name, address } = options;
    const rig = new Rig(options, await startPod({ binary, identities, name, address, withoutAgent: true }));
    await rig.#startAgent();
    rig.#actor.start();
    return rig;
  }

  get socket(): string {
    return join(this.#pod.baseDir, "haproxy-worker.sock");
  }

  get plan(): RenderPlan {
    return this.#plan!;
  }

  async #startAgent(): Promise<void> {
    const { identities, address, reloadIntervalMs } = this.#options;
    this.#agent = fork(
      MAIN,
      `agent --base-dir ${this.#pod.baseDir} --listen ${address}:5555 --tls-dir ${identities.agentDir} --tls-client-name ${CLIENT_NAME} --reload-interval-min ${reloadIntervalMs}ms --metrics-listen ${address}:9101`.split(
        " ",
      ),
      {
        execArgv: NODE_FLAGS,
        stdio: ["ignore", "pipe", "pipe", "ipc"],
        env: { ...process.env, NODE_COMPILE_CACHE: join(identities.root, "compile-cache"), LOG_LEVEL: "debug" },
      },
    );
    this.#agent.stdout!.pipe(this.#log, { end: false });
    this.#agent.stderr!.pipe(this.#log, { end: false });
    await until(
      "the agent accepts applies",
      () =>
        this.state().then(
          (state) => state.haproxy !== null,
          () => false,
        ),
      30_000,
    );
  }

  state(verify = false): Promise<AgentState> {
    return this.#client.state({ verify, plan: false });
  }

  /** Renders the model and applies the result to the pod. */
  async apply(model: Model): Promise<Change> {
    this.#plan = await this.#render(model);
    this.#plans.put(this.#plan);
    this.#seq += 1;
    this.#records = [];
    const planId = this.#plan.id;
    const report = await new Promise<PodApplyReport>((settle) => {
      this.#settled = (said) => {
        if (said.type === "POD.DEPOSED" || said.planId === planId) settle(said);
      };
      this.#order({ type: "POD.APPLY", planId, seq: this.#seq, verify: false });
    });
    this.#settled = undefined;
    if (report.type === "POD.DEPOSED") throw new Error("the rig was deposed");
    const record = this.#records.findLast((each) => each.planId === planId);
    const reasons = record?.reasons ?? [];
    if (report.outcome === "failed") return { mode: "rejected", reasons, message: report.message };
    if (report.outcome === "reverted") throw new Error("the rig reverts no plan");
    return { mode: report.mode, reasons, message: record?.message ?? "" };
  }

  /** Promotes the current plan to last known good, as the controller does after `haproxy -c` has accepted it. */
  promote(): void {
    this.#order({ type: "POD.PROMOTE", planId: this.plan.id });
  }

  #order(command: PodApplyCommand): void {
    this.#actor.send({ type: "ORDER", command });
  }

  async #render(model: Model): Promise<RenderPlan> {
    const objects = objectsOf(model);
    for (const alias of Object.keys(objects) as Alias[]) {
      const store = this.#stores.stores[alias];
      for (const [name, object] of this.#held?.[alias] ?? []) if (!objects[alias].has(name)) store.remove(object);
      for (const [name, object] of objects[alias]) {
        if (JSON.stringify(this.#held?.[alias].get(name)) !== JSON.stringify(object)) store.upsert(object);
      }
    }
    this.#held = objects;
    const { result, problems, isolated } = await this.#service.render(
      {
        snapshot: this.#stores.set.snapshot(),
        haproxyPods: undefined,
        capabilities: { supports_crt_list: true },
        renderMode: "reconcile",
      },
      new AbortController().signal,
    );
    const faults = [...problems, ...isolated.map(({ problem }) => problem)];
    if (result === undefined || faults.length > 0) throw new Error(faults.map((problem) => problem.text).join("\n"));
    return result.plan;
  }

  /** Waits until the worker runs the applied plan and has no pending server or backend deletions. */
  async settle(): Promise<AgentState> {
    let state: AgentState | undefined;
    const still = (): string => {
      if (state === undefined) return "no state";
      const { files: _, runtime_inventory: __, ...rest } = state;
      return JSON.stringify(rest);
    };
    await until(
      "the worker runs what was applied",
      async () => {
        state = await this.state();
        const { servers, backends } = state.pending_deletes;
        return (
          state.worker_ops_plan_id === state.applied_plan_id &&
          state.reload_pending_at === undefined &&
          servers.length + backends.length === 0
        );
      },
      30_000,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}: ${still()}`);
    });
    return state!;
  }

  /** Sends one command directly to the worker, bypassing the agent. */
  ask(line: string): Promise<string> {
    return ask(this.socket, line);
  }

  /** Reads the runtime state of the pod's worker. */
  async worker(): Promise<WorkerState> {
    return readWorker({ socket: this.socket, ordered: isOrdered });
  }

  /**
   * Lists how the pod's files differ from the plan, and how its worker differs from a HAProxy freshly started from
   * these files. Health checks need time to converge, so a difference counts only if it lasts for `patienceMs`.
   */
  async differences(names: readonly string[], patienceMs = 5_000): Promise<string[]> {
    await this.settle();
    const state = await this.state(true);
    const wrong = this.#wrongFiles();
    if (state.invariant_violation !== undefined) wrong.push(`invariant violated: ${state.invariant_violation}`);
    if (wrong.length > 0) return wrong;
    const fresh = await startFresh(this.#options.binary, this.#pod.baseDir, this.#options.freshAddress);
    try {
      const deadline = performance.now() + scaled(patienceMs);
      for (;;) {
        const worker = await this.worker();
        const started = await readWorker({ socket: fresh.workerSocket, ordered: isOrdered });
        const found = compareWorkers(worker, started, { left: "the worker", right: "a fresh one" }).filter(
          (difference) => !this.#isHeldReady(difference, worker),
        );
        if (found.length === 0 || performance.now() > deadline) {
          return [...found, ...(await this.#servedDifferently(names))];
        }
        await sleep(100);
      }
    } finally {
      await fresh.close();
    }
  }

  /**
   * Whether the difference is only an unused certificate or CA file. The worker loads those in advance, so that a
   * crt-list entry or server can use them later, whereas a fresh HAProxy loads only the files that are referenced.
   */
  #isHeldReady(difference: string, worker: WorkerState): boolean {
    const [key, noun, path] = /^(cert|ca-file) (\S+)(?= is in the worker only$)/.exec(difference) ?? [];
    if (key === undefined || path === undefined) return false;
    const file = this.plan.files.get(path);
    const fields = worker.get(key)!;
    if (file === undefined || fields["Status"] !== "Unused") return false;
    const content = joinBlocks(file.blocks).toString();
    const wanted = pemCertificates(content).map((certificate) => certificate.fingerprint.replaceAll(":", ""));
    const held = noun === "cert" ? fields["SHA1 FingerPrint"] : fields["certificates"];
    return noun === "cert" ? held === wanted[0] : wanted.every((fingerprint) => held?.includes(fingerprint) === true);
  }

  /** Compares the certificates that the pod and the fresh HAProxy present for each name, and without SNI. */
  async #servedDifferently(names: readonly string[]): Promise<string[]> {
    const differences: string[] = [];
    for (const name of ["", ...names]) {
      const held = await served(this.#options.address, name);
      const wanted = await served(this.#options.freshAddress, name);
      if (held !== wanted) {
        differences.push(
          `a client that asks for ${name === "" ? "no name" : name} gets ${held}, of a fresh one ${wanted}`,
        );
      }
    }
    return differences;
  }

  /** Lists the pod's files that are missing, different or extra compared with the plan. */
  #wrongFiles(): string[] {
    const folder = join(this.#pod.baseDir, "current");
    const held = new Set(
      readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => !entry.isDirectory() && !entry.name.startsWith("."))
        .map((entry) => relative(folder, join(entry.parentPath, entry.name))),
    );
    const wrong: string[] = [];
    for (const [path, file] of this.plan.files.entries()) {
      if (!held.delete(path)) {
        wrong.push(`file ${path} is not on the pod`);
      } else if (!readFileSync(join(folder, path)).equals(joinBlocks(file.blocks))) {
        wrong.push(`file ${path} is another one`);
      }
    }
    // Removed files of sidecars stay for a minute.
    const { retired = [] } = JSON.parse(readFileSync(join(folder, ".haptic-agent.json"), "utf8"));
    for (const [path] of retired) held.delete(path);
    return [...wrong, ...[...held].map((path) => `file ${path} should be gone`)];
  }

  async close(): Promise<void> {
    this.#actor.stop();
    await this.#sessions.close();
    await this.#client.close();
    const agent = this.#agent;
    if (agent !== undefined && agent.exitCode === null && agent.signalCode === null) {
      const gone = once(agent, "exit");
      agent.kill("SIGTERM");
      await gone;
    }
    await this.#pod.close();
    this.#log.end();
  }
}

const pemCertificates = (text: string): X509Certificate[] =>
  (text.match(/-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----/g) ?? []).map(
    (pem) => new X509Certificate(pem),
  );

/** The serial number of the certificate that is presented for a name, or the connection error. */
function served(address: string, name: string): Promise<string> {
  return new Promise((found) => {
    const socket = connectTls(
      { host: address, port: 8443, rejectUnauthorized: false, ...(name !== "" && { servername: name }) },
      () => {
        found(socket.getPeerCertificate().serialNumber);
        socket.destroy();
      },
    );
    socket.on("error", (error) => found(error.message));
  });
}

/** Starts TCP servers that pass health checks and respond to HAProxy's `agent-check` with "up". */
export async function startTargets(addresses: readonly string[], ports: readonly number[]): Promise<{ close(): void }> {
  const servers: Server[] = [];
  for (const address of addresses) {
    for (const port of ports) {
      const server = createServer((socket) => socket.on("error", () => undefined).end("up\n"));
      server.listen(port, address);
      await once(server, "listening");
      servers.push(server);
    }
  }
  return { close: () => servers.forEach((server) => server.close()) };
}

/**
 * A complete cluster for traffic tests: an API server, HAProxy pods (an agent and HAProxy each), backends in their own
 * process, and the controller as `haptic run` with the bundled libraries and their webhook.
 */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { createAuthority, writeIdentity } from "../../../src/adapters/pki/authority.ts";
import type { Authority } from "../../../src/adapters/pki/authority.ts";
import { ProcessSupervisor, type RunningProcess } from "../../../src/toolkit/devcluster/host/process-supervisor.ts";
import { hapticCommand } from "../../../src/toolkit/devcluster/host/self-command.ts";
import { createKubeClient, findConnection, type KubeClient } from "../../../src/adapters/kube/index.ts";
import type { KubeObject } from "../../../src/engine/stores/types.ts";
import { masterProcesses } from "../../../src/adapters/haproxy/index.ts";
import { kubernetesFolder } from "../../parts/index.ts";
import { type HaproxyVersion, testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { slice } from "../../unit/examples/objects.ts";
import { Backends } from "./backends.ts";
import { BACKEND_PORT } from "./backends-process.ts";
import {
  CONFIG,
  emptyConfig,
  exampleConfig,
  GATEWAY,
  gatewayObjects,
  NAMESPACE,
  ROOT,
  type TestConfig,
  webhookRegistration,
  withLibraries,
} from "./configuration.ts";
import { favour } from "./isolation.ts";
import type { ApiChoice, ApiServer } from "./planes.ts";
import { PodKeeper } from "./pods.ts";
import { INGRESS_PORTS, type Ports, type Route } from "./routes.ts";

export { CONFIG } from "./configuration.ts";

const run = promisify(execFile);
const DEBUG_PORT = 6060;
const GRACE_MS = 5_000;
const WEBHOOK_PORT = 9443;
/** A controller compiles the libraries and runs their tests before it is ready. */
const READY_MS = 120_000;
const SLICES = { apiVersion: "discovery.k8s.io/v1", resource: "endpointslices", namespace: NAMESPACE } as const;

export interface ClusterOptions {
  readonly api: ApiChoice;
  readonly version: HaproxyVersion;
  readonly pods: number;
  /** The first two octets of all addresses. */
  readonly prefix: string;
  /** Loads examples/ingress instead of the bundled libraries. It has no Gateway, annotations or webhook. */
  readonly example?: boolean;
  /** Bundled libraries in addition to the default set. */
  readonly libraries?: readonly string[];
  /** False lets a test store objects that admission would reject. */
  readonly webhook?: boolean;
  /** Also runs a second controller, which starts once the first one leads. */
  readonly standby?: boolean;
  /** Merged into `spec.dataplane`. */
  readonly dataplane?: object;
  /** Changes the configuration before it is combined with the libraries. */
  readonly configure?: (config: TestConfig, folder: string) => void;
  /** Further flags of the agents. */
  readonly agentFlags?: readonly string[];
  /** Returns the path of the controller's kubeconfig. By default, it uses the API server's admin kubeconfig. */
  readonly controllerKubeconfig?: (api: ApiServer, folder: string) => Promise<string>;
  /** Creates a pod's base directory, for example as a separate mount. By default, it is a plain directory. */
  readonly makeTree?: (baseDir: string) => void;
  /** Additional environment variables for the controller and the pods. */
  readonly environment?: Readonly<Record<string, string>>;
}

export interface Counters {
  readonly applies: number;
  readonly appliesByMode: Readonly<Record<string, number>>;
  readonly reloads: number;
  readonly checks: number;
  readonly renders: number;
  readonly apiWrites: Readonly<Record<string, number>>;
}

export interface FaultView {
  readonly object: string;
  readonly reason: string;
  readonly message: string;
}

export class Cluster {
  readonly options: ClusterOptions;
  readonly folder: string;
  readonly supervisor: ProcessSupervisor;
  readonly backends = new Backends();
  readonly pods: PodKeeper[] = [];
  /** The output of all processes in order, as `MILLISECONDS SOURCE LINE`. */
  readonly lines: string[] = [];
  #api: ApiServer | undefined;
  #client: KubeClient | undefined;
  #authority: Authority | undefined;
  #controller: RunningProcess | undefined;
  #standby: RunningProcess | undefined;
  #gatewayPorts: Ports | undefined;
  readonly #routes = new Map<string, readonly Route[]>();
  #controllerKubeconfig = "";
  #nextAddress = 1;
  /** Addresses of each Service's endpoints, in order. */
  readonly #endpoints = new Map<string, readonly { readonly address: string; readonly pod: string }[]>();
  #nextPod = 1;

  constructor(options: ClusterOptions) {
    this.options = options;
    this.folder = mkdtempSync(existsSync("/dev/shm") ? "/dev/shm/haptic-e2e-" : "/tmp/haptic-e2e-");
    this.supervisor = new ProcessSupervisor(this.folder);
  }

  get api(): ApiServer {
    return this.#api!;
  }
  get client(): KubeClient {
    return this.#client!;
  }
  get authority(): Authority {
    return this.#authority!;
  }

  /** The pod ports of the Gateway's listeners. Undefined if the option `example` is set. */
  get gatewayPorts(): Ports | undefined {
    return this.#gatewayPorts;
  }
  /** Before HAProxy 3.4, a new backend needs a reload. */
  get addsBackendsAtRuntime(): boolean {
    return this.options.version === "3.4";
  }

  /** The routes of a host that the helpers `served` and `underLoad` send requests to. */
  routesOf(host: string): readonly Route[] {
    return this.#routes.get(host) ?? [{ kind: "plain", host, ports: INGRESS_PORTS }];
  }
  noteRoutes(host: string, routes: readonly Route[]): void {
    this.#routes.set(host, routes);
  }

  /** Sets a snippet of the configuration, or removes it. Its name selects an extension point of the libraries. */
  async setSnippet(name: string, template: string | undefined): Promise<void> {
    const patch = { spec: { templateSnippets: { [name]: template === undefined ? null : { template } } } };
    await this.client.mergePatch(CONFIG.target, CONFIG.name, patch, { fieldManager: "e2e" });
  }

  /** Runs kubectl. If it fails, the error contains its output. */
  async kubectl(args: readonly string[], input?: string): Promise<string> {
    const found = join(kubernetesFolder(), "kubectl");
    const promise = run(existsSync(found) ? found : "kubectl", ["--kubeconfig", this.api.kubeconfig, ...args], {
      maxBuffer: 1 << 26,
      env: { ...process.env, HOME: this.folder },
    });
    promise.child.stdin?.end(input ?? "");
    return (await promise).stdout;
  }

  /** Creates or changes objects as a user would. */
  apply(...objects: readonly object[]): Promise<string> {
    return this.kubectl(["apply", "-f", "-"], objects.map((object) => JSON.stringify(object)).join("\n---\n"));
  }

  async start(): Promise<void> {
    this.#api = await this.options.api.start();
    const connection = await findConnection({ kubeconfig: this.api.kubeconfig });
    this.#client = createKubeClient(connection, { userAgent: "haptic-e2e" });
    this.#authority = await createAuthority("haptic-e2e", new Date());
    const config = await this.#createConfiguration();
    await this.#startPods();
    this.#controllerKubeconfig =
      (await this.options.controllerKubeconfig?.(this.api, this.folder)) ?? this.api.kubeconfig;
    this.startController();
    if (this.options.example) return;
    this.#gatewayPorts = await this.#awaitGateway();
    if (this.options.webhook ?? true) {
      await this.apply(webhookRegistration(config, `https://127.0.0.1:${WEBHOOK_PORT}/validate`, this.authority));
    }
    if (this.options.standby) await this.#startStandby();
  }

  async #awaitGateway(): Promise<Ports> {
    const readPorts = async (): Promise<Ports | undefined> => {
      const { items } = await this.client.list({ apiVersion: "v1", resource: "services", namespace: NAMESPACE });
      const service = items.find(({ metadata }) => metadata.name.startsWith(`gateway-${GATEWAY.name}-`));
      const [http, https] = service?.spec.ports.toSorted((a, b) => a.port - b.port) ?? [];
      return https && { http: http.targetPort, https: https.targetPort };
    };
    const isRejected = (): boolean => this.lines.some((line) => line.includes('"event":"config.rejected"'));
    const ports = await eventually(
      "the Gateway has its Service",
      () => isRejected() || readPorts(),
      READY_MS,
      200,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${this.tail()}`, { cause: error });
    });
    if (ports === true) throw new Error(`the configuration was rejected: ${JSON.stringify(await this.faults())}`);
    return ports;
  }

  async #startStandby(): Promise<void> {
    const port = DEBUG_PORT + 20;
    this.#standby = this.runController("haptic-standby", "standby", [`--debug-port=${port}`, "--metrics-port=9092"]);
    await eventually(
      "the standby is ready",
      async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok,
      READY_MS,
      200,
    );
  }

  async #createConfiguration(): Promise<TestConfig> {
    // A real API server admits no pod without this ServiceAccount, and no controller manager runs here to create it.
    await this.client
      .create(
        { apiVersion: "v1", resource: "serviceaccounts", namespace: NAMESPACE },
        { apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default", namespace: NAMESPACE } },
      )
      .catch(() => undefined);
    const { example = false, libraries: names = [] } = this.options;
    const crds = ["crds", ...(example ? [] : ["examples/gateway/crds.yaml"])];
    await this.kubectl(["apply", "--server-side", ...crds.flatMap((path) => ["-f", join(ROOT, path)])]);
    await this.kubectl(["wait", "--for=condition=Established", "crd", "--all", `--timeout=${scaled(20_000)}ms`]);
    const own = example ? exampleConfig() : emptyConfig();
    own.spec.dataplane = { ...own.spec.dataplane, ...this.options.dataplane };
    this.options.configure?.(own, this.folder);
    const { libraries, config } = example ? { libraries: [], config: own } : withLibraries(names, own);
    const objects = [...libraries, config, ...(example ? [] : await gatewayObjects(this.authority))];
    // A library is too large for the annotation of a client-side apply.
    const manifest = objects.map((object) => JSON.stringify(object)).join("\n---\n");
    const apply = ["apply", ...(example ? [] : ["--server-side"]), "-f", "-"];
    await eventually("the configuration's kinds are served", async () => (await this.kubectl(apply, manifest)) !== "");
    await this.apply({
      apiVersion: "networking.k8s.io/v1",
      kind: "IngressClass",
      metadata: { name: "haptic" },
      spec: { controller: "haproxy-haptic.org/ingress" },
    });
    return config;
  }

  async #startPods(): Promise<void> {
    const { prefix, version } = this.options;
    const haproxy = testHaproxy(version);
    if (haproxy === undefined) throw new Error(`HAProxy ${version} is not installed`);
    const identities = [
      ["agent-tls", `haptic-agent.${NAMESPACE}.svc`, "server"],
      ["controller-tls", `haptic-controller-tls.${NAMESPACE}.svc`, "client"],
      ["webhook-tls", "127.0.0.1", "server"],
    ] as const;
    for (const [folder, name, usage] of identities) {
      writeIdentity(join(this.folder, folder), await this.authority.issue([name], usage), this.authority);
    }
    for (let index = 0; index < this.options.pods; index++) {
      const keeper = new PodKeeper(
        {
          name: `haproxy-${index + 1}`,
          namespace: NAMESPACE,
          labels: { "app.kubernetes.io/component": "loadbalancer" },
          address: `${prefix}.1.${11 + index}`,
          folder: join(this.folder, `haproxy-${index + 1}`),
          haproxy,
          haproxyVersion: version,
          tlsFolder: join(this.folder, "agent-tls"),
          controllerName: `haptic-controller-tls.${NAMESPACE}.svc`,
          httpPort: 8080,
          environment: this.options.environment ?? {},
          agentFlags: this.options.agentFlags ?? [],
        },
        {
          supervisor: this.supervisor,
          client: this.client,
          node: "e2e",
          now: () => new Date(),
          onLine: (pod, container, line) => this.#heard(`${pod}/${container}`, line),
        },
      );
      this.pods.push(keeper);
      this.options.makeTree?.(keeper.pod.baseDir);
      await keeper.start();
    }
  }

  /** Starts the controller as `haptic run` in its own process. */
  startController(): void {
    const { example = false, webhook = !example } = this.options;
    const webhookFlags = ["--webhook-address=127.0.0.1", `--webhook-port=${WEBHOOK_PORT}`];
    this.#controller = this.runController("haptic-controller", "controller", [
      `--debug-port=${DEBUG_PORT}`,
      ...(webhook ? [...webhookFlags, `--webhook-cert-dir=${join(this.folder, "webhook-tls")}`] : []),
    ]);
  }

  /** Starts a controller replica. `source` marks its lines in `lines`. The caller ends it. */
  runController(podName: string, source: string, flags: readonly string[]): RunningProcess {
    const [command, ...args] = hapticCommand([
      "run",
      `--crd-name=${CONFIG.name}`,
      `--kubeconfig=${this.#controllerKubeconfig}`,
      `--agent-tls-dir=${join(this.folder, "controller-tls")}`,
      `--haproxy=${testHaproxy(this.options.version)}`,
      ...flags,
    ]);
    const running = this.supervisor.start({
      command,
      args,
      channel: true,
      environment: {
        ...process.env,
        ...this.options.environment,
        POD_NAME: podName,
        POD_NAMESPACE: NAMESPACE,
      },
      onLine: (line) => this.#heard(source, line),
    });
    favour(running.pid);
    return running;
  }

  get controllerPid(): number {
    return this.#controller!.pid;
  }

  async stopController(): Promise<void> {
    await this.#controller?.end(GRACE_MS);
  }

  #heard(source: string, line: string): void {
    this.lines.push(`${Date.now()} ${source} ${line}`);
    if (process.env["TEST_LOG"] !== undefined) process.stderr.write(`${source} ${line}\n`);
  }

  async variable<T>(name: string): Promise<T> {
    const answer = await fetch(`http://127.0.0.1:${DEBUG_PORT}/debug/vars/${name}`, {
      signal: AbortSignal.timeout(scaled(2_000)),
    });
    return (await answer.json()) as T;
  }
  counters(): Promise<Counters> {
    return this.variable("counters");
  }
  faults(): Promise<readonly FaultView[]> {
    return this.variable("faults");
  }

  /**
   * Waits until all pods have applied the same plan (render result), marked it as last known good and stored a copy of
   * it. A reload may still be pending.
   */
  async settled(limitMs = 40_000): Promise<void> {
    let seen: unknown;
    type PodView = { applied: string; lastGood: string; blobStored: boolean };
    await eventually(
      "every pod has what it shall have",
      async () => {
        const views = await this.variable<readonly PodView[]>("pods");
        seen = views;
        const same = ({ applied, lastGood, blobStored }: PodView): boolean =>
          applied !== "" && applied === views[0]!.applied && lastGood === applied && blobStored;
        return views.length === this.pods.length && views.every(same);
      },
      limitMs,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${JSON.stringify(seen)}\n${this.tail()}`, { cause: error });
    });
  }

  address(pod: number): string {
    return this.pods[pod]!.pod.spec.address;
  }

  /** Sends a command to the current HAProxy worker. */
  async runtime(pod: number, command: string): Promise<string> {
    const socket = connect(join(this.pods[pod]!.pod.baseDir, "haproxy-worker.sock"));
    socket.end(`${command}\n`);
    let text = "";
    for await (const chunk of socket) text += String(chunk);
    return text;
  }

  /** The PID of the current HAProxy worker. */
  async workerPid(pod: number): Promise<number> {
    const info = await this.runtime(pod, "show info");
    return Number(/^Pid: (\d+)$/m.exec(info)?.[1]);
  }

  /** How often HAProxy itself has reloaded since it was started. */
  async reloadsOf(pod: number): Promise<number> {
    return Number((await this.#processesOf(pod)).find(({ type }) => type === "master")?.reloads);
  }

  async hasOldWorkers(): Promise<boolean> {
    const lists = await Promise.all(this.pods.map((_, pod) => this.#processesOf(pod)));
    return lists.flat().some(({ type }) => type === "old-worker");
  }

  #processesOf(pod: number) {
    return masterProcesses(join(this.pods[pod]!.pod.baseDir, "haproxy-master.sock"), 10_000);
  }

  workerPids(): Promise<number[]> {
    return Promise.all(this.pods.map((_, index) => this.workerPid(index)));
  }

  endpointsOf(service: string): readonly { readonly address: string; readonly pod: string }[] {
    return this.#endpoints.get(service) ?? [];
  }

  /**
   * Starts backends at new addresses, without adding them to an EndpointSlice. `names` sets their pod names, so that a
   * test can move existing pods to new addresses.
   */
  async newEndpoints(
    service: string,
    count: number,
    names?: readonly string[],
  ): Promise<{ address: string; pod: string }[]> {
    const made = Array.from({ length: count }, (_, index) => {
      const at = this.#nextAddress++;
      const pod = names?.[index] ?? `${service}-${this.#nextPod++}`;
      return { address: `${this.options.prefix}.${2 + Math.floor(at / 250)}.${1 + (at % 250)}`, pod };
    });
    await Promise.all(made.map(({ address, pod }) => this.backends.start(address, pod)));
    return made;
  }

  sliceOf(service: string, endpoints: readonly { readonly address: string; readonly pod: string }[]): object {
    return slice(service, endpoints, [{ name: "http", port: BACKEND_PORT, protocol: "TCP" }]);
  }

  /** Replaces a Service's endpoints. Removed backends begin to shut down `preStopMs` after the API server has responded. */
  async setEndpoints(
    service: string,
    endpoints: readonly { readonly address: string; readonly pod: string }[],
    preStopMs = 0,
  ): Promise<void> {
    const object = this.sliceOf(service, endpoints) as KubeObject;
    await this.client.apply(SLICES, object, { fieldManager: "e2e", force: true });
    const kept = new Set(endpoints.map(({ address }) => address));
    const gone = this.endpointsOf(service).filter(({ address }) => !kept.has(address));
    this.#endpoints.set(service, endpoints);
    if (preStopMs > 0) await sleep(preStopMs);
    await this.backends.remove(gone.map(({ address }) => address));
  }

  /** Records the endpoints of an EndpointSlice that the caller creates itself. */
  noteEndpoints(service: string, endpoints: readonly { readonly address: string; readonly pod: string }[]): void {
    this.#endpoints.set(service, endpoints);
  }

  /** The last output lines of all processes, for a failure message. */
  tail(count = 40): string {
    return this.lines.slice(-count).join("\n");
  }

  /** The output around the last request of the load that got a 5xx response, without other requests. */
  aroundLastFailure(): string {
    const failure = this.lines.findLast((line) => /"path": "\/lane".*"status": 5/.test(line));
    if (failure === undefined) return this.tail();
    const lines = this.lines.filter((line) => line === failure || !/"client_ip"|Proxy \S+ stopped/.test(line));
    const at = lines.indexOf(failure);
    return lines.slice(Math.max(0, at - 40), at + 20).join("\n");
  }

  async close(): Promise<void> {
    await this.#standby?.end(GRACE_MS).catch(() => undefined);
    await this.stopController().catch(() => undefined);
    await Promise.all(this.pods.map((pod) => pod.close().catch(() => undefined)));
    await this.backends.close();
    await this.#client?.close();
    await this.#api?.close();
    await this.supervisor.clear(GRACE_MS);
  }
}

/** The chart's containers as processes: the image's launcher and environment, the chart's arguments, and one address per pod. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { get } from "node:https";
import { delimiter, dirname, join } from "node:path";
import { writeIdentity } from "../../../src/adapters/pki/authority.ts";
import { haproxyCommand } from "../../support/haproxy.ts";
import { GLIBC_MALLOC } from "../requests/peers.ts";
import { create, patch, remove } from "./api.ts";
import { NAMESPACE } from "./chart.ts";
import { authority } from "./certificates.ts";
import { limitMiB } from "./containers.ts";
import { options } from "./options.ts";
import { folder, haproxy, start, stop } from "./processes.ts";
import { timeUntil } from "./timing.ts";

const LAUNCHER = [process.execPath, join(options.checkout, "bin/haptic.mjs")];
/** Gives a controller its own /dev/shm, whose files count towards its memory limit. */
const WITH_OWN_SHM = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /dev/shm && exec "$@"', "sh"];

const DOCKERFILE = readFileSync(join(options.checkout, "Dockerfile"), "utf8");
const IMAGE_ENVIRONMENT = Object.fromEntries(
  [...DOCKERFILE.matchAll(/^ENV (.+)/gm)].flatMap(([, pairs]) => pairs.split(" ").map((pair) => pair.split("="))),
);
if (IMAGE_ENVIRONMENT.HAPTIC_JEMALLOC && !existsSync(IMAGE_ENVIRONMENT.HAPTIC_JEMALLOC)) {
  console.error(`${IMAGE_ENVIRONMENT.HAPTIC_JEMALLOC} is missing, so the controllers use glibc's allocator.`);
}

/** The Dockerfile's variables and the container's. As in a new pod, the compile cache starts empty. */
const environmentOf = (name: string, container, program = haproxy) => ({
  ...IMAGE_ENVIRONMENT,
  HAPTIC_BUNDLE: "1",
  NODE_COMPILE_CACHE: join(folder, `${name}-compile-cache`),
  PATH: `${dirname(program)}${delimiter}${process.env.PATH}`,
  ...Object.fromEntries(container.env.filter(({ value }) => value).map((each) => [each.name, each.value])),
});

/** In a container, Node.js limits its heap to half of the container's memory, unless the launcher says otherwise. */
const halfOf = (limit: number): number => limit / 2;
const { controllerHeapMiB = halfOf } = await import(join(options.checkout, "bin/node-flags.mjs"));

function nodeOptions(name: string, container, heapMiB = halfOf): string {
  const heapLimit = `--max-old-space-size=${heapMiB(limitMiB(container))}`;
  const profiling = `--cpu-prof --cpu-prof-interval=3000 --cpu-prof-dir="${options.logs}" --cpu-prof-name=${name}.cpuprofile`;
  return options.profile ? `${heapLimit} ${profiling}` : heapLimit;
}

const portOf = (container, name: string): number => container.ports.find((port) => port.name === name).containerPort;

/** The sum of a metric's series. */
async function readMetric(url: string, name: string): Promise<number> {
  const text = await (await fetch(`${url}/metrics`)).text();
  if (!text.includes(`# TYPE ${name} `)) throw new Error(`${url} has no metric ${name}`);
  const series = [...text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)`, "gm"))];
  return series.reduce((total, [, value]) => total + Number(value), 0);
}

export class Controller {
  constructor(release, index: number) {
    this.release = release;
    this.name = `controller-${index}`;
    this.address = `10.123.1.${index + 1}`;
    [this.container] = release.controllerPod.spec.containers;
    this.webhookUrl = `https://${this.address}:${portOf(this.container, "webhook")}/validate`;
  }

  async start(): Promise<void> {
    const webhookTls = join(folder, `${this.name}-webhook-tls`);
    writeIdentity(webhookTls, await authority.issue([this.address], "server"), authority);
    const command = [
      ...WITH_OWN_SHM,
      ...LAUNCHER,
      ...this.container.args,
      `--agent-tls-dir=${this.release.controllerTls}`,
      `--webhook-cert-dir=${webhookTls}`,
      ...["debug", "metrics", "webhook"].map((server) => `--${server}-address=${this.address}`),
    ];
    const env = {
      ...environmentOf(this.name, this.container),
      NODE_OPTIONS: nodeOptions(this.name, this.container, controllerHeapMiB),
      KUBECONFIG: this.release.kubeconfig,
      POD_NAME: this.name,
      POD_NAMESPACE: NAMESPACE,
    };
    this.startedAt = Date.now();
    this.process = start(this.name, command, { env });
    this.volume = `/proc/${this.process.pid}/root/dev/shm`;
  }

  async untilReady(): Promise<void> {
    const url = `http://${this.address}:${portOf(this.container, "health")}/readyz`;
    await timeUntil(this.name, async () => (await fetch(url)).ok);
  }

  metric = (name: string) => readMetric(`http://${this.address}:${portOf(this.container, "metrics")}`, name);
}

export class HaproxyPod {
  constructor(release, index: number, program = haproxy) {
    this.program = program;
    const { metadata, spec } = release.haproxyPod;
    this.release = release;
    this.name = `haproxy-${index}`;
    this.agentName = `agent-${index}`;
    this.address = `10.123.0.${index + 2}`;
    this.volume = join(folder, this.name);
    this.agentContainer = spec.initContainers.find(({ name }) => name === "agent");
    this.agentPort = portOf(this.agentContainer, "agent");
    this.container = spec.containers.find(({ name }) => name === "haproxy");
    this.object = {
      apiVersion: "v1",
      kind: "Pod",
      metadata: { ...metadata, name: this.name, namespace: NAMESPACE },
      // No controller manager creates the namespace's default account.
      spec: { ...spec, serviceAccountName: "haptic" },
    };
  }

  /** Resolves when HAProxy runs the bootstrap configuration. The controller cannot see the pod yet. */
  async start(): Promise<void> {
    mkdirSync(this.volume);
    // The mount ends with this process's mount namespace, which `ip netns exec` has created.
    execFileSync("mount", ["-t", "tmpfs", "tmpfs", this.volume]);
    const command = [
      ...LAUNCHER,
      ...this.agentContainer.args,
      `--base-dir=${this.volume}`,
      `--tls-dir=${this.release.agentTls}`,
      `--listen=${this.address}:${this.agentPort}`,
      `--metrics-listen=${this.address}:${portOf(this.agentContainer, "agent-metrics")}`,
    ];
    const env = {
      ...environmentOf(this.agentName, this.agentContainer, this.program),
      NODE_OPTIONS: nodeOptions(this.agentName, this.agentContainer),
    };
    this.agent = start(this.agentName, command, { env });
    await timeUntil(this.agentName, async () => existsSync(join(this.volume, "current/haproxy.cfg")));
    const script = this.container.args[0]
      .replaceAll("/etc/haproxy", this.volume)
      .replace("/usr/local/libexec", join(options.checkout, "bin/launcher"))
      .replace("haptic agent prepare", `"$@" agent prepare --base-dir=${this.volume}`);
    this.#startHaproxy(this.name, [...this.container.command, script, "sh", ...LAUNCHER]);
    await timeUntil(this.name, () => this.metric("haptic_agent_ready"));
  }

  #startHaproxy(name: string, command: string[]): void {
    const env = {
      ...environmentOf(name, this.container, this.program),
      // The image with AWS-LC uses jemalloc.
      ...(this.program === haproxy && GLIBC_MALLOC),
      HAPTIC_BIND_ADDRESS: this.address,
      HAPTIC_WORKER_SOCKET: join(this.volume, "haproxy-worker.sock"),
    };
    this.haproxy = start(name, command, { env, isProxy: true });
  }

  /** Starts HAProxy without an agent on the files that the stopped pod has left. */
  startHaproxyAlone(): void {
    const config = join(this.volume, "current/haproxy.cfg");
    this.#startHaproxy(`${this.name}-alone`, haproxyCommand(this.program, config, "-C", this.volume, "-W"));
  }

  /** The agent's readiness probe. Like a kubelet, it does not verify the certificate. */
  isReady = async (): Promise<boolean> => {
    const url = `https://${this.address}:${this.agentPort}/readyz`;
    const [response] = await once(get(url, { rejectUnauthorized: false }), "response");
    return response.resume().statusCode === 200;
  };

  create = () => create(this.object);

  /** Writes the status that a kubelet would. A pod is ready once it serves its configuration. */
  report(isReady: boolean) {
    const running = (name, ready) => [{ name, ready, started: true, state: { running: {} } }];
    const status = {
      phase: "Running",
      podIP: this.address,
      conditions: [{ type: "Ready", status: isReady ? "True" : "False" }],
      initContainerStatuses: running("agent", true),
      containerStatuses: running("haproxy", isReady),
    };
    return patch(this.object, { status }, "/status");
  }

  async delete(): Promise<void> {
    await remove(this.object);
    await stop(this.agent);
    await stop(this.haproxy);
  }

  metric = (name: string) => readMetric(`http://${this.address}:${portOf(this.agentContainer, "agent-metrics")}`, name);
}

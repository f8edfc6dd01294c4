/** Runs the controllers of `haptic dev`, each in its own process with its own debug and metrics ports. */
import { join } from "node:path";
import { DevClusterError } from "../../../common/errors.ts";
import { LOCAL_ALLOW_LIST } from "../../../adapters/httpcontent/index.ts";
import { debugPort } from "../host/ports.ts";
import type { ProcessSupervisor, RunningProcess } from "../host/process-supervisor.ts";
import { hapticCommand, WITHOUT_BASIC } from "../host/self-command.ts";
import type { WebhookRegistration } from "./webhook-registration.ts";

/** Not the default 9090, which a local Prometheus may have bound on all addresses. Each further controller adds 2. */
const METRICS_PORT = 6061;
const WEBHOOK_PORT = 6070;
/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;
/** Much shorter than in a cluster, so that failover is quick to see after killing the leader. */
const LEASE_TIMES = "8s,5s,1s";

export interface ControllerEnvironment {
  readonly supervisor: ProcessSupervisor;
  readonly folder: string;
  readonly kubeconfig: string;
  readonly haproxy: string;
  /** The listen address of the debug and metrics servers. */
  readonly host: string;
  /** WebSocket URL of a Stately Inspector relay. */
  readonly inspectorUrl?: string | undefined;
  /** The HAProxyTemplateConfig to serve. */
  readonly config: { readonly name: string; readonly namespace: string };
  readonly webhook: WebhookRegistration | undefined;
  readonly onLine: (source: string, line: string) => void;
}

export class DevController {
  /** The container's name, such as `controller-2`. */
  readonly name: string;
  readonly #index: number;
  readonly #environment: () => ControllerEnvironment;
  #process: RunningProcess | undefined;

  /** `index` counts from 0. */
  constructor(name: string, index: number, environment: () => ControllerEnvironment) {
    this.name = name;
    this.#index = index;
    this.#environment = environment;
  }

  /** The identity that holds the Lease while this controller leads. */
  get podName(): string {
    return `haptic-${this.name}`;
  }
  /** `http://ADDRESS:PORT` of its debug endpoint. */
  get debugUrl(): string {
    return `http://${this.#environment().host}:${debugPort(this.#index)}`;
  }
  get livePage(): string {
    return `${this.debugUrl}/live/`;
  }
  get metricsUrl(): string {
    return `http://${this.#environment().host}:${METRICS_PORT + 2 * this.#index}/metrics`;
  }
  /** The process ID, or undefined if it is not running. */
  get pid(): number | undefined {
    return this.#process?.pid;
  }

  /** Runs the controller until it exits, and resolves with its exit status. */
  run(): Promise<string> {
    const { supervisor, folder, kubeconfig, haproxy, host, config, webhook, inspectorUrl, onLine } =
      this.#environment();
    const [command, ...args] = hapticCommand([
      "run",
      `--crd-name=${config.name}`,
      `--kubeconfig=${kubeconfig}`,
      `--agent-tls-dir=${join(folder, "controller-tls")}`,
      `--haproxy=${haproxy}`,
      `--debug-address=${host}`,
      `--debug-port=${debugPort(this.#index)}`,
      `--metrics-port=${METRICS_PORT + 2 * this.#index}`,
      `--metrics-address=${host}`,
      `--webhook-cert-dir=${join(folder, "webhook-tls")}`,
      `--webhook-address=${host}`,
      `--webhook-port=${webhook === undefined ? 0 : WEBHOOK_PORT + this.#index}`,
      "--relative-base-dir",
      ...(inspectorUrl === undefined ? [] : [`--inspect=${inspectorUrl}`]),
      `--lease-times=${LEASE_TIMES}`,
    ]);
    this.#process = supervisor.start({
      command,
      args,
      channel: true,
      environment: {
        HTTP_FETCH_ALLOW: LOCAL_ALLOW_LIST,
        ...process.env,
        ...WITHOUT_BASIC,
        POD_NAME: this.podName,
        POD_NAMESPACE: config.namespace,
      },
      onLine: (line) => onLine(this.name, line),
    });
    return this.#process.ended.finally(() => this.#setReady(false));
  }

  async terminate(): Promise<void> {
    await this.#process?.end(GRACE_MS);
  }

  async probe(): Promise<boolean> {
    try {
      const response = await fetch(`${this.debugUrl}/readyz`, { signal: AbortSignal.timeout(1_000) });
      await response.arrayBuffer();
      this.#setReady(response.ok);
      return response.ok;
    } catch {
      return false;
    }
  }

  #setReady(isReady: boolean): void {
    const { host, webhook } = this.#environment();
    webhook?.setReady(`https://${host}:${WEBHOOK_PORT + this.#index}/validate`, isReady);
  }
}

/** `controller` for a single controller, otherwise `controller-1`, `controller-2` … */
export const controllerNames = (count: number): readonly string[] =>
  count === 1 ? ["controller"] : Array.from({ length: count }, (_, index) => `controller-${index + 1}`);

export function namedController(controllers: readonly DevController[], name: string): DevController {
  const found = controllers.find((controller) => controller.name === name);
  if (found === undefined) throw new DevClusterError(`there is no ${name}`);
  return found;
}

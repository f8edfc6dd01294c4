/**
 * Starts the controller: connects its state machines to Kubernetes, HAProxy and the agents, and starts its HTTP
 * servers.
 */
import { type WebhookOptions, WebhookServer } from "../adapters/admission/index.ts";
import type { AgentTransport, ClientTls } from "../agent/client.ts";
import { exportCertificateExpiry } from "../common/certificate-metric.ts";
import type { LeaseTimes } from "../engine/config/index.ts";
import { createChecker, createSpawner, haproxyVersion } from "../adapters/haproxy/index.ts";
import type { AllowList } from "../adapters/httpcontent/index.ts";
import { systemClock } from "../adapters/kube/index.ts";
import type { Clock } from "../adapters/kube/index.ts";
import type { KubeClient } from "../adapters/kube/types.ts";
import {
  connectInspector,
  LiveServer,
  startDebugServer,
  startMetricsServer,
  type DebugServer,
} from "../adapters/observe/index.ts";
import type { LogLevel, MetricsServer, ActiveFault, RouteSource } from "../adapters/observe/index.ts";
import { connectAgents } from "./deploy/agents/connection.ts";
import { followCredentials } from "./deploy/agents/credentials.ts";
import type { Bus } from "./actors/bus.ts";
import { createController } from "./compose.ts";
import type { ControllerCore } from "./compose.ts";
import { findProcessHeap } from "./memory/heap.ts";
import type { ControllerPorts, Log } from "./ports.ts";
import { createCompiler } from "./config/compiler.ts";

export interface ControllerOptions {
  readonly kube: KubeClient;
  /** Namespace of the configuration, its libraries, the HAProxy pods and the Lease. */
  readonly namespace: string;
  /** Name of the HAProxyTemplateConfig. */
  readonly configName: string;
  /**
   * How to authenticate to agents: mutual TLS 1.3 or, in the legacy setup without TLS, the name of a Secret with
   * username and password.
   */
  readonly agents: { readonly tls: ClientTls } | { readonly basicSecret: string };
  /** Overrides `spec.dataplane.port`. */
  readonly agentPort?: number;
  /** Where templates may fetch from. */
  readonly httpAllowList?: AllowList | undefined;
  /** The HAProxy binary that validates configurations. */
  readonly haproxyBinary: string;
  /** HAProxy's configuration directory on the pods. Default: /etc/haproxy. */
  readonly baseDir?: string;
  /** Pods are local processes whose base directory is their working directory. */
  readonly relativeBaseDir?: boolean;
  /** Neither reads nor writes the record of passed tests, whose digests do not cover mounted files. */
  readonly alwaysRunTests?: boolean;
  /** Loopback port of `/debug/vars` and the health paths; 0 = any free one, absent = no server. */
  readonly debugPort?: number;
  /** Default 127.0.0.1. */
  readonly debugHost?: string;
  /** Creates the data source of the live page's health view and tables. */
  readonly routes?: (current: ControllerCore["deployedRender"], status: ControllerCore["status"]) => RouteSource;
  readonly findProblems?: ControllerPorts["findProblems"];
  /** Absent = no admission webhook. */
  readonly webhook?: WebhookOptions;
  /** WebSocket URL of a Stately Inspector relay. */
  readonly inspectorUrl?: string | undefined;
  /** Port of `/metrics`; 0 = any free one, absent = none. */
  readonly metricsPort?: number;
  /** Default: every address. */
  readonly metricsHost?: string;
  /** Lets `/debug/log-level` read and change the log level at runtime. */
  readonly logLevel?: LogLevel;
  /** Version of this program, for metrics and the live page. */
  readonly version?: string;
  readonly revision?: string | undefined;
  /** This replica's unique name, used as the Lease holder. Default: `haptic`. */
  readonly identity?: string;
  /** The election timings to use where the configuration sets none. */
  readonly leaseTimes?: LeaseTimes;
  readonly policyGraceMs?: number;
  readonly trialPod?: ControllerPorts["trialPod"];
  readonly log: Log;
  readonly clock?: Clock;
  /** 0 ≤ value < 1. */
  readonly random?: () => number;
  /** Wall-clock milliseconds. */
  readonly wallClock?: () => number;
}

export interface ControllerHandle {
  readonly bus: Bus;
  /** undefined without a debug server. */
  readonly debugPort: number | undefined;
  /** undefined without a metrics server. */
  readonly metricsPort: number | undefined;
  readonly webhookPort: number | undefined;
  /** Values of `/debug/vars/<name>`. */
  readonly variables: Readonly<Record<string, () => unknown>>;
  /** Returns the state value of every actor, by name. */
  states(): Readonly<Record<string, unknown>>;
  faults(): readonly ActiveFault[];
  /** Whether a configuration is active. */
  ready(): boolean;
  close(): Promise<void>;
}

type Closer = () => Promise<void>;

/**
 * Resolves once everything has started, without waiting for an active configuration. Rejects if HAProxy cannot run or a
 * port is taken.
 */
export async function startController(options: ControllerOptions): Promise<ControllerHandle> {
  const { log } = options;
  const closers: Closer[] = [];
  const closeAll = async (): Promise<void> => {
    for (const close of closers.toReversed()) {
      await close().catch((error: unknown) => {
        log.warn({ event: "controller.close_failed", err: error }, "Failed to close a resource at shutdown");
      });
    }
  };
  try {
    const ports = await openPorts(options, closers);
    const webhook = ports.webhook?.server;
    const core = createController(ports);
    closers.push(() => core.close());
    const webhookPort = await webhook?.listen();
    if (webhook !== undefined) closers.push(() => webhook.close());
    const routes = options.routes?.(core.deployedRender, core.status);
    if (routes !== undefined) closers.push(() => routes.close());
    const server = await openDebugServer(core, routes, options);
    if (server !== undefined) closers.push(() => server.close());
    if (options.inspectorUrl !== undefined) {
      const disconnect = connectInspector(options.inspectorUrl, core.observation.feed, log);
      closers.push(async () => disconnect());
    }
    if ("tls" in options.agents && "dir" in options.agents.tls) {
      exportCertificateExpiry(core.observation.metrics.registry, options.agents.tls.dir);
    }
    const metrics = await openMetrics(core, options);
    if (metrics !== undefined) closers.push(() => metrics.close());
    log.info(
      {
        event: "controller.started",
        haproxy: ports.haproxyVersion,
        namespace: options.namespace,
        config: options.configName,
        debugPort: server?.port ?? null,
        metricsPort: metrics?.port ?? null,
        webhookPort: webhookPort ?? null,
      },
      "Controller started",
    );
    return {
      bus: core.bus,
      debugPort: server?.port,
      metricsPort: metrics?.port,
      webhookPort,
      variables: core.variables,
      states: () => core.states(),
      faults: () => core.faults(),
      ready: () => core.ready(),
      close: closeAll,
    };
  } catch (error) {
    await closeAll();
    throw error;
  }
}

/** Creates the real ports, and adds each resource that it opens to `closers`. */
async function openPorts(options: ControllerOptions, closers: Closer[]): Promise<ControllerPorts> {
  const { log } = options;
  const spawner = createSpawner();
  closers.push(() => spawner.close());
  const { version, features, build } = await haproxyVersion(
    options.haproxyBinary,
    spawner,
    AbortSignal.timeout(10_000),
  );
  const checkerOptions = {
    binary: options.haproxyBinary,
    spawner,
    ...(options.baseDir !== undefined && { baseDir: options.baseDir }),
  };
  const checker = createChecker({ ...checkerOptions, name: "full" });
  const changeChecker = createChecker(checkerOptions);
  const admissionChecker = createChecker({ ...checkerOptions, prestart: true });
  closers.push(
    () => checker.close(),
    () => changeChecker.close(),
    () => admissionChecker.close(),
  );
  const webhook = createWebhook(options);
  const connect = connectAgents(transportOf(options, closers));
  return {
    kube: options.kube,
    namespace: options.namespace,
    configName: options.configName,
    identity: options.identity ?? "haptic",
    ...(options.leaseTimes !== undefined && { leaseTimes: options.leaseTimes }),
    policyGraceMs: options.policyGraceMs,
    clock: options.clock ?? systemClock,
    random: options.random ?? Math.random,
    wallClock: options.wallClock ?? Date.now,
    log,
    ...(options.logLevel !== undefined && { logLevel: options.logLevel }),
    connect,
    compile: createCompiler(options, { path: options.haproxyBinary, version, features, build }),
    check: (files, signal, priority) => checker.check(files, signal, priority),
    checkChange: (files, signal) => changeChecker.check(files, signal),
    ...(webhook && { webhook: { server: webhook, check: (files, signal) => admissionChecker.check(files, signal) } }),
    haproxyVersion: version,
    haproxyFeatures: features,
    ...(options.version !== undefined && { version: options.version }),
    revision: options.revision,
    httpAllowList: options.httpAllowList,
    findProblems: options.findProblems,
    ...(options.agentPort !== undefined && { agentPort: options.agentPort }),
    trialPod: options.trialPod,
    heap: findProcessHeap(),
    pause: () =>
      new Promise((resolve) => {
        setImmediate(resolve);
      }),
  };
}

async function openDebugServer(
  core: ControllerCore,
  routes: RouteSource | undefined,
  options: ControllerOptions,
): Promise<DebugServer | undefined> {
  if (options.debugPort === undefined) return undefined;
  return startDebugServer({
    port: options.debugPort,
    ...(options.debugHost !== undefined && { host: options.debugHost }),
    variables: core.variables,
    health: () => core.health(),
    ready: () => core.ready(),
    events: (limit, correlationId) => core.observation.events(limit, correlationId),
    ...(options.logLevel !== undefined && { logLevel: options.logLevel }),
    live: new LiveServer(core.observation.feed),
    routes,
  });
}

function createWebhook({ webhook, log, wallClock = Date.now }: ControllerOptions): WebhookServer | undefined {
  const onError = (err: unknown): void => log.warn({ event: "webhook.error", err }, "Webhook server error");
  return webhook && new WebhookServer(webhook, { wallClock, onError });
}

function transportOf({ agents, kube, namespace, log }: ControllerOptions, closers: Closer[]): AgentTransport {
  if ("tls" in agents) {
    let lastLogged = "";
    // Log each problem once, although the client of every pod runs into it.
    const onUnusable = (error: Error): void => {
      const problem = String(error.cause);
      if (problem !== lastLogged) {
        log.warn(
          { event: "tls.reload_failed", err: error },
          "Failed to load new client certificates; keeping the previous ones",
        );
      }
      lastLogged = problem;
    };
    return { tls: { ...agents.tls, onUnusable } };
  }
  log.warn(
    { event: "tls.disabled", secret: `${namespace}/${agents.basicSecret}` },
    "TLS to agents is off: the password, keys and files cross the network in clear text",
  );
  const followed = followCredentials(kube, { namespace, name: agents.basicSecret }, log);
  closers.push(async () => followed.close());
  return { basic: followed.current };
}

/**
 * Starts the metrics server. If that fails, logs the error and continues without it, because serving traffic matters
 * more.
 */
async function openMetrics(
  core: ControllerCore,
  { metricsPort: port, metricsHost: host, log }: ControllerOptions,
): Promise<MetricsServer | undefined> {
  if (port === undefined) return undefined;
  const { metrics } = core.observation;
  metrics.addProcess();
  try {
    return await startMetricsServer(metrics.registry, { port, ...(host !== undefined && { host }) });
  } catch (error) {
    log.error({ event: "metrics.start_failed", port, err: error }, "Failed to start metrics server");
    return undefined;
  }
}

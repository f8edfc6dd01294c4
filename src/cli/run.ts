/** `haptic run`: runs the controller, inside or outside a cluster. */
import { hostname } from "node:os";
import { pino } from "pino";
import manifest from "../../package.json" with { type: "json" };
import type { ClientTls } from "../agent/client.ts";
import { type LeaseTimes, parseDuration } from "../engine/config/index.ts";
import { startController } from "../controller/index.ts";
import { UsageError } from "../common/errors.ts";
import { locateHaproxy } from "../adapters/haproxy/index.ts";
import { AllowList } from "../adapters/httpcontent/index.ts";
import { createKubeClient, findConnection, selectProxy } from "../adapters/kube/index.ts";
import { isLogLevel, LOG_LEVELS } from "../adapters/observe/index.ts";
import { clusterFlags, haproxyFlag, inspectFlag, milliseconds, port } from "./program/flags.ts";
import { findProblems, LiveRoutes } from "../diagnosis/routes/index.ts";
import { stopSignal } from "./program/signals.ts";
import { defineCommand, type FlagValues } from "./program/command.ts";

const AGENT_TLS_DIR = "/etc/haptic/controller-tls/..data";

const connectionFlags = clusterFlags(
  "Namespace of the configuration and the HAProxy pods; defaults to the current namespace",
);

/** `haptic trial` shares some of these. */
export const flagSpecs = {
  "crd-name": { value: "name", env: "CRD_NAME", default: "haproxy-config", help: "Name of the HAProxyTemplateConfig" },
  ...connectionFlags,
  namespace: { ...connectionFlags.namespace, env: "POD_NAMESPACE" },
  "agent-tls-dir": {
    value: "dir",
    env: "AGENT_TLS_DIR",
    help: `Directory with tls.crt, tls.key and ca.crt for agent connections; defaults to ${AGENT_TLS_DIR}`,
  },
  "agent-tls-name": {
    value: "name",
    env: "AGENT_TLS_NAME",
    help: "DNS name in the agents' certificates; defaults to haptic-agent.NAMESPACE.svc",
  },
  "agent-no-tls": { help: "Use unencrypted HTTP Basic authentication for agents (legacy); requires --secret-name" },
  "secret-name": { value: "name", env: "SECRET_NAME", help: "Secret with dataplane_username and dataplane_password" },
  haproxy: haproxyFlag,
  "debug-port": {
    value: "port",
    env: "DEBUG_PORT",
    default: "0",
    parse: port,
    help: "Port of the web UI, /debug and health checks; 0 disables it",
  },
  "debug-address": { value: "host", default: "127.0.0.1", help: "Listen address of the debug port" },
  inspect: inspectFlag,
  "metrics-port": {
    value: "port",
    env: "METRICS_PORT",
    default: "9090",
    parse: port,
    help: "Port of /metrics; 0 disables it",
  },
  "metrics-address": { value: "host", help: "Listen address of the metrics port (default: all addresses)" },
  "webhook-cert-dir": {
    value: "dir",
    env: "WEBHOOK_CERT_DIR",
    help: "Directory with tls.crt and tls.key; enables the admission webhook",
  },
  "webhook-port": {
    value: "port",
    env: "WEBHOOK_PORT",
    default: "9443",
    parse: port,
    help: "Port of the admission webhook; 0 disables it",
  },
  "webhook-address": { value: "host", help: "Listen address of the webhook port (default: all addresses)" },
  "webhook-client-ca": {
    value: "file",
    env: "WEBHOOK_CLIENT_CA",
    help: "Require webhook clients to present a certificate from this CA",
  },
  "webhook-failure-policy": {
    value: "policy",
    env: "WEBHOOK_FAILURE_POLICY",
    choices: ["Fail", "Ignore"],
    default: "Fail",
    help: "The webhook's failurePolicy; with Ignore, a write that cannot be validated is admitted with a warning",
  },
  "webhook-resource-admission-timeout": {
    value: "duration",
    env: "WEBHOOK_RESOURCE_ADMISSION_TIMEOUT",
    default: "9s",
    parse: readAdmissionTimeout,
    help: "Deadline of an admission request; keep it below the API server's timeout",
  },
  "webhook-drain-max-wait": {
    value: "duration",
    env: "WEBHOOK_DRAIN_MAX_WAIT",
    default: "0s",
    parse: milliseconds,
    help: "How long a stopping controller waits for a last request on each open webhook connection",
  },
  "http-fetch-allow": {
    value: "list",
    env: "HTTP_FETCH_ALLOW",
    parse: (_name: string, text: string) => new AllowList(text),
    help: "Comma-separated hosts and CIDR ranges that templates may fetch from; defaults to all but loopback, link-local and metadata addresses",
  },
  "controller-revision": {
    value: "id",
    env: "CONTROLLER_REVISION",
    help: "Set by the Helm chart; a rejected configuration that is meant for another revision is not reported as Stalled",
  },
  "always-run-tests": {
    env: "ALWAYS_RUN_TESTS",
    help: "Also run validation tests that have passed before; set it if haproxy.cfg reads files that you mount",
  },
  "relative-base-dir": { help: "Resolve the base directory to HAProxy's working directory; used by haptic dev" },
  "lease-times": {
    value: "l,d,r",
    env: "LEASE_TIMES",
    parse: readLeaseTimes,
    help: "leaseDuration, renewDeadline and retryPeriod, unless the configuration sets them; defaults to 30s,20s,5s",
  },
} as const;

/** Parses `leaseDuration,renewDeadline,retryPeriod`. */
function readLeaseTimes(name: string, text: string): LeaseTimes | undefined {
  if (text === "") return undefined;
  const [leaseDuration = "", renewDeadline = "", retryPeriod = "", ...more] = text.split(",");
  const [lease, deadline, retry] = [leaseDuration, renewDeadline, retryPeriod].map((each) => parseDuration(each) ?? 0);
  if (more.length > 0 || !(lease! > deadline! && deadline! > retry! && retry! > 0)) {
    throw new UsageError(
      `${name}: ${JSON.stringify(text)} must be three durations, each shorter than the one before it`,
      "Format: leaseDuration,renewDeadline,retryPeriod, for example 30s,20s,5s",
    );
  }
  return { leaseDuration, renewDeadline, retryPeriod };
}

/** The Secret for HTTP Basic authentication, if enabled. That needs both of its flags, and excludes the TLS flags. */
function chosenSecret(isTlsOff: boolean, name: string | undefined, hasTls: boolean): string | undefined {
  if (!isTlsOff) {
    if (name === undefined || name === "") return undefined;
    throw new UsageError("--secret-name (SECRET_NAME) requires --agent-no-tls", "Remove it to use mutual TLS.");
  }
  if (hasTls) {
    throw new UsageError("--agent-no-tls excludes --agent-tls-dir and --agent-tls-name; use one or the other");
  }
  if (name === undefined || name === "") {
    throw new UsageError(
      "--agent-no-tls: --secret-name (SECRET_NAME) is missing",
      "Name a Secret with dataplane_username and dataplane_password, in the controller's namespace",
    );
  }
  return name;
}

export function readAgentTls(
  flags: Pick<FlagValues<typeof flagSpecs>, "agent-tls-dir" | "agent-tls-name">,
  namespace: string,
): ClientTls {
  return {
    dir: flags["agent-tls-dir"] ?? AGENT_TLS_DIR,
    serverName: flags["agent-tls-name"] ?? `haptic-agent.${namespace}.svc`,
  };
}

/** The API server's webhook timeout is at most 30 s. */
function readAdmissionTimeout(name: string, text: string): number {
  const ms = milliseconds(name, text);
  if (ms > 0 && ms <= 30_000) return ms;
  throw new UsageError(`${name}: ${JSON.stringify(text)} must be more than 0 and at most 30s`);
}

function logLevel(text: string | undefined): string {
  const level = (text ?? "info").toLowerCase();
  if (!isLogLevel(level)) {
    throw new UsageError(`LOG_LEVEL: ${JSON.stringify(text)} must be one of ${LOG_LEVELS.join(", ")}`);
  }
  return level;
}

export const command = defineCommand({
  description: "Run the controller until SIGTERM or SIGINT.",
  flags: flagSpecs,
  epilog: `Environment:
  LOG_LEVEL  debug, info, warn or error (default: info). PUT /debug/log-level changes it at runtime.
  POD_NAME   Identity for leader election (default: the host name)`,
  async run(flags) {
    const { env } = process;
    const { "agent-tls-dir": tlsDir, "agent-tls-name": tlsName, "secret-name": secretName } = flags;
    const basicSecret = chosenSecret(flags["agent-no-tls"], secretName, (tlsDir ?? tlsName) !== undefined);
    const log = pino({ level: logLevel(env["LOG_LEVEL"]) });
    const stop = stopSignal();
    const connection = await findConnection({ kubeconfig: flags.kubeconfig, context: flags.context });
    const namespace = flags.namespace ?? connection.namespace;
    const { "debug-port": debugPort, "metrics-port": metricsPort, "lease-times": leaseTimes } = flags;
    const haproxy = await locateHaproxy({
      wanted: flags.haproxy,
      environment: env,
      say: (line) => log.info(line),
      onUntested: (warning) => log.warn({ event: "haproxy.untested", warning }, "This HAProxy branch is untested"),
    });
    log.info(
      {
        event: "controller.starting",
        server: connection.server,
        proxy: selectProxy(connection, env)?.host ?? null,
        origin: connection.origin,
        haproxy: haproxy.path,
      },
      "Connecting",
    );
    const kube = createKubeClient(connection, { env, compactOpenApi: true });
    const webhook = {
      certDir: flags["webhook-cert-dir"] ?? "",
      clientCa: flags["webhook-client-ca"] || undefined,
      port: flags["webhook-port"],
      host: flags["webhook-address"],
      failurePolicy: flags["webhook-failure-policy"],
      timeoutMs: flags["webhook-resource-admission-timeout"],
      drainMs: flags["webhook-drain-max-wait"],
    };
    const controller = await startController({
      kube,
      namespace,
      configName: flags["crd-name"],
      httpAllowList: flags["http-fetch-allow"],
      agents: basicSecret === undefined ? { tls: readAgentTls(flags, namespace) } : { basicSecret },
      haproxyBinary: haproxy.path,
      identity: env["POD_NAME"] ?? hostname(),
      alwaysRunTests: flags["always-run-tests"],
      relativeBaseDir: flags["relative-base-dir"],
      ...(leaseTimes !== undefined && { leaseTimes }),
      ...(debugPort > 0 && { debugPort }),
      routes: (current, status) => new LiveRoutes({ current, status, haproxy: haproxy.path }),
      findProblems,
      inspectorUrl: flags.inspect,
      debugHost: flags["debug-address"],
      ...(metricsPort > 0 && { metricsPort }),
      ...(flags["metrics-address"] !== undefined && { metricsHost: flags["metrics-address"] }),
      ...(webhook.certDir !== "" && webhook.port > 0 && { webhook }),
      logLevel: {
        get: () => log.level,
        set: (level) => {
          log.level = level;
        },
      },
      version: manifest.version,
      revision: flags["controller-revision"],
      log,
    });
    const signal = await stop;
    log.info({ event: "controller.stopping", signal }, "Stopping");
    await controller.close();
    await kube.close();
    return 0;
  },
});

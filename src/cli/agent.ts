/** `haptic agent`: runs or queries the HAProxy sidecar. */
import {
  type AgentIdentity,
  agentPaths,
  requestAgent,
  chosenBasic,
  drain,
  type DrainTiming,
  type PathFlags,
  prepareStart,
  runAgent,
} from "../agent/index.ts";
import { UsageError } from "../common/errors.ts";
import { byteCount, milliseconds } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";
import { defineCommand, type FlagValues } from "./program/command.ts";

const TLS_DIR = "/etc/haptic/agent-tls/..data";

const flagSpecs = {
  "base-dir": { value: "dir", default: "/etc/haproxy", help: "Directory that the agent manages" },
  config: { value: "file", default: "haproxy.cfg", help: "HAProxy configuration file, relative to the base directory" },
  "master-socket": { value: "path", default: "haproxy-master.sock", help: "HAProxy master socket" },
  "worker-socket": { value: "path", default: "haproxy-worker.sock", help: "HAProxy stats socket with level admin" },
  "local-socket": { value: "path", default: ".haptic/agent.sock", help: "The agent's control socket" },
  "drain-socket": {
    value: "path",
    default: "haptic-drain.sock",
    help: 'Socket that serves GET /drain; "" disables it',
  },
  "state-file": {
    value: "path",
    default: ".haptic-agent.json",
    help: 'Symlink to the active state file; "" disables it',
  },
  "drain-quiet-period": {
    value: "duration",
    default: "5s",
    parse: milliseconds,
    help: "Time without new connections that completes a drain",
  },
  "drain-max-wait": { value: "duration", default: "45s", parse: milliseconds, help: "Maximum duration of a drain" },
  "drain-ignore-frontend": { value: "name", multiple: true, help: "Frontend to ignore while draining" },
  listen: { value: "host:port", default: ":5555", help: "API listen address" },
  "tls-dir": { value: "dir", help: `Directory with tls.crt, tls.key and ca.crt (default: ${TLS_DIR})` },
  "tls-client-name": { value: "name", help: "DNS name in the controller's certificate; required with TLS" },
  "no-tls": {
    help: "Use unencrypted HTTP Basic authentication with DATAPLANE_USERNAME and DATAPLANE_PASSWORD (legacy)",
  },
  "metrics-listen": { value: "host:port", default: ":9101", help: 'Prometheus listen address; "" disables it' },
  "reload-interval-min": {
    value: "duration",
    default: "5s",
    parse: upToAMinute,
    help: "Minimum time between reloads, 0s to 60s",
  },
  "reload-interval-max": {
    value: "duration",
    default: "10m",
    parse: milliseconds,
    help: "Maximum time between reloads while old workers are running",
  },
  "old-workers-memory": {
    value: "size",
    default: "512Mi",
    parse: byteCount,
    help: "Memory budget of old workers; beyond it, reloads wait the maximum interval",
  },
  "reload-timeout": { value: "duration", default: "60s", parse: upToAMinute, help: "Reload timeout, at most 60s" },
  "removal-grace": {
    value: "duration",
    parse: milliseconds,
    help: "Cut the streams of a removed server after this time (default: never)",
  },
  "controller-timeout": {
    value: "duration",
    parse: milliseconds,
    help: "For a trial pod: drain and stop HAProxy after this time without a controller (default: never)",
  },
  "allow-preload": {
    help: "Load the first configuration during its check; the pod's readiness probe must use /readyz",
  },
  haproxy: { value: "path", default: "haproxy", help: "prepare: HAProxy binary" },
  verify: { help: "state: hash the files and query the worker again" },
  plan: { help: "state: include the stored plan, for `haptic diff --state`" },
} as const;

function upToAMinute(name: string, text: string): number {
  const value = milliseconds(name, text);
  if (value > 60_000) throw new UsageError(`${name}: ${text} is more than 60s`);
  return value;
}

/** Reads how the agent authenticates the controller: mutual TLS or HTTP Basic, never both. */
function readIdentity(flags: FlagValues<typeof flagSpecs>, env: NodeJS.ProcessEnv): AgentIdentity {
  const { "tls-dir": tlsDir, "tls-client-name": tlsClientName } = flags;
  const isTlsOff = flags["no-tls"];
  if (isTlsOff && (tlsDir ?? tlsClientName) !== undefined) {
    throw new UsageError("--no-tls excludes --tls-dir and --tls-client-name; use one or the other");
  }
  const basic = chosenBasic(isTlsOff, env, "--no-tls");
  if (basic !== undefined) return { basic };
  if (tlsClientName === undefined) {
    throw new UsageError("--tls-client-name is missing", "e.g. haptic-controller-tls.haptic.svc");
  }
  return { tlsDir: tlsDir ?? TLS_DIR, tlsClientName };
}

async function queryAgent(paths: ReturnType<typeof agentPaths>, target: string): Promise<number> {
  const response = await requestAgent(paths.localSocket, "GET", target);
  if (response === undefined) {
    process.stderr.write(`no agent is listening on ${paths.localSocket}\n`);
    return 1;
  }
  process.stdout.write(`${JSON.stringify(response, undefined, 2)}\n`);
  return 0;
}

export const command = defineCommand({
  description:
    "Manage the files and runtime sockets of one HAProxy. Without an action, serve until SIGTERM, SIGUSR1 or SIGINT.",
  args: [{ name: "[action]", help: "See below", choices: ["prepare", "state", "health", "drain"] }],
  flags: flagSpecs,
  epilog: `Actions:
  prepare  Recover and validate the files before HAProxy starts, then print the configuration path
  state    Print the pod's state as JSON
  health   Exit with 0 if the agent responds
  drain    Wait until HAProxy receives no new connections

Socket and state file paths are relative to the base directory.`,
  async run(flags, [verb]) {
    const pathFlags: PathFlags = {
      baseDir: flags["base-dir"],
      config: flags.config,
      masterSocket: flags["master-socket"],
      workerSocket: flags["worker-socket"],
      localSocket: flags["local-socket"],
      drainSocket: flags["drain-socket"],
      stateFile: flags["state-file"],
    };
    const paths = agentPaths(pathFlags);
    if (verb === "state") {
      const requested = (["verify", "plan"] as const).filter((name) => flags[name]);
      return queryAgent(paths, `/state?${requested.map((name) => `${name}=1`).join("&")}`);
    }
    if (verb === "health") return queryAgent(paths, "/health");
    const timing: DrainTiming = {
      quietMs: flags["drain-quiet-period"],
      limitMs: flags["drain-max-wait"],
      ignoredFrontends: flags["drain-ignore-frontend"],
    };
    if (verb === "drain") {
      const requested =
        paths.drainSocket === undefined ? undefined : await requestAgent(paths.drainSocket, "GET", "/drain");
      // If no agent responds, drain from this process, because traffic must still finish before HAProxy stops.
      const drained = requested ?? (await drain({ ...timing, ...paths }));
      process.stdout.write(`${JSON.stringify(drained)}\n`);
      return 0;
    }
    if (verb === "prepare") {
      const prepared = await prepareStart({
        ...paths,
        haproxy: flags.haproxy,
        now: () => performance.timeOrigin + performance.now(),
      });
      for (const refusal of prepared.refusals) process.stderr.write(`HAProxy rejected a file set: ${refusal}\n`);
      process.stdout.write(`${prepared.configPath}\n`);
      return 0;
    }
    const identity = readIdentity(flags, process.env);
    const agent = await runAgent({
      ...pathFlags,
      ...identity,
      drain: timing,
      now: () => performance.timeOrigin + performance.now(),
      monotonic: () => performance.now(),
      listen: flags.listen,
      metricsListen: flags["metrics-listen"],
      reloadIntervalMs: flags["reload-interval-min"],
      pacing: { mostMs: flags["reload-interval-max"], memoryBytes: flags["old-workers-memory"] },
      reloadTimeoutMs: flags["reload-timeout"],
      controllerTimeoutMs: flags["controller-timeout"],
      allowsPreload: flags["allow-preload"],
      removalGraceMs: flags["removal-grace"],
    });
    await stopSignal();
    await agent.close();
    return 0;
  },
});

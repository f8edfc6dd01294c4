/** `haptic dev`: runs the controller, HAProxy and an embedded Kubernetes API on this machine. */
import { existsSync, statSync } from "node:fs";
import { resolve } from "node:path";
import {
  type DevCluster,
  demoRoute,
  describeTraffic,
  firstResponse,
  bannerLines,
  type LocalMapping,
  type OutputSink,
  type SmokeTestResult,
  runSmokeTest,
  startDevCluster,
} from "../toolkit/devcluster/index.ts";
import { DevClusterError, HapticError, messageOf, UsageError } from "../common/errors.ts";
import { packagePath } from "../common/package-path.ts";
import { containerHint } from "./container/hint.ts";
import { haproxyFlag, inspectFlag, integer, ipv4Address, milliseconds, libraryFlag } from "./program/flags.ts";
import { stopSignal } from "./program/signals.ts";
import { defineCommand } from "./program/command.ts";

function parseLocal(name: string, text: string): LocalMapping {
  const [, namespace, service, servicePort, port = ""] =
    /^(?:([\w-]+)\/)?([\w-]+)(?::([\w-]+))?=(\d+)$/.exec(text) ?? [];
  if (service === undefined) {
    throw new UsageError(`${name}: expected [NAMESPACE/]SERVICE[:PORT]=PORT, such as web=3000, but got "${text}"`);
  }
  return { text, namespace, service, servicePort, port: integer(1, 65_535)(name, port) };
}

const flagSpecs = {
  manifests: {
    value: "dir",
    help: "Directory of YAML and JSON manifests to serve and watch (default: examples/demo)",
  },
  local: {
    value: "service=port",
    multiple: true,
    parse: parseLocal,
    help: "Send a Service's traffic to a program on localhost: web=3000, or shop/web:http=3000 for one namespace and port",
  },
  library: libraryFlag,
  "crd-name": { value: "name", help: "HAProxyTemplateConfig to use if the directory has several" },
  haproxy: {
    ...haproxyFlag,
    help: "HAProxy binary, or 3.4, 3.2 or 3.0 (default: HAPTIC_HAPROXY, PATH, the cache, else a download of 3.4)",
  },
  pods: { value: "count", default: "2", parse: integer(1, 8), help: "Number of HAProxy pods, 1 to 8" },
  controllers: { value: "count", default: "1", parse: integer(1, 3), help: "Number of controller replicas, 1 to 3" },
  port: { value: "port", default: "6443", parse: integer(1, 65_535), help: "Port of the Kubernetes API" },
  "http-port": {
    value: "port",
    default: "8080",
    parse: integer(1, 65_535),
    help: "Frontend port for readiness probes",
  },
  listen: {
    value: "address",
    parse: ipv4Address,
    help: "Also serve the first pod's traffic and the web UI, which has no login, on this address; never the Kubernetes API",
  },
  "listen-port": {
    value: "port",
    multiple: true,
    parse: integer(1, 65_535),
    help: "A port for --listen besides --http-port and 8443, such as a Gateway's",
  },
  "startup-timeout": {
    value: "duration",
    parse: milliseconds,
    help: "Time for the controller and the pods to become ready; without it, 5m while a part is still starting, and 30s while one has a problem",
  },
  "no-localhost": { help: "Do not serve the first pod's HTTP and HTTPS ports on 127.0.0.1" },
  "no-webhook": { help: "Do not register the admission webhook" },
  inspect: inspectFlag,
  once: {
    help: "Run a smoke test (traffic, scaling, a new host) and exit within 50 s, plus any download or slow start",
  },
  json: { help: "Print one JSON object per line" },
  keep: { help: "Keep the temporary directory with the configuration, certificates and kubeconfig" },
  "access-log": { help: "Print HAProxy's access log" },
  verbose: { help: "Print the output of all processes" },
} as const;

/** The smoke test's time limit since process start. `--once` must exit within 50 s, including the shutdown. */
const ONCE_LIMIT_MS = 46_000;
/** The time that the smoke test still gets after a slow start. If the start took longer, it gets that long. */
const SMOKE_TEST_MS = 30_000;

function manifestFolder(wanted: string | undefined): string {
  if (wanted === undefined) return packagePath("examples/demo");
  const folder = resolve(wanted);
  if (!existsSync(folder) || !statSync(folder).isDirectory()) {
    throw new UsageError(`--manifests: ${folder} is not a directory`);
  }
  return folder;
}

/** Milliseconds since this process started. */
function age(): number {
  return performance.now();
}

function createSink(json: boolean): OutputSink {
  return {
    line(text, fields) {
      const time = new Date();
      const shown = json
        ? JSON.stringify({ time: time.toISOString(), text, ...fields })
        : `${time.toTimeString().slice(0, 8)}.${String(time.getMilliseconds()).padStart(3, "0")}  ${text}`;
      process.stdout.write(`${shown}\n`);
    },
  };
}

/** Sends a request through each pod, if the manifests have a known host, and describes the result. */
async function traffic(cluster: DevCluster): Promise<string> {
  const host = demoRoute(cluster.session)?.host;
  if (host === undefined) return "HAProxy is ready";
  const responses = cluster.session.pods.map(async ({ spec }) => ({
    pod: spec.name,
    backend: await firstResponse(spec, host),
  }));
  try {
    return describeTraffic(host, await Promise.all(responses));
  } catch (error) {
    return `HAProxy is ready, but ${messageOf(error)};`;
  }
}

/** Prints each process's last output after a failed start. */
function explain({ reporter, session }: DevCluster): void {
  for (const source of reporter.sources) {
    process.stderr.write(`--- last lines of ${source}\n${reporter.tail(source).join("\n")}\n`);
  }
  if (session.options.keep) process.stderr.write(`files are kept in ${session.folder}\n`);
}

async function smokeTest(cluster: DevCluster, sink: OutputSink, stopped: Promise<unknown>): Promise<number> {
  const startMs = age();
  sink.line(`live after ${Math.round(startMs)} ms; running the smoke test`, { type: "live", startMs });
  const ownStartMs = startMs - cluster.session.downloadMs;
  const limitMs = Math.max(SMOKE_TEST_MS, ONCE_LIMIT_MS - ownStartMs, ownStartMs);
  const late = new Promise<string>((done) => {
    setTimeout(() => done("the smoke test timed out"), limitMs).unref();
  });
  const interrupted = Promise.race([late, stopped.then(() => "stopped")]);
  const outcome = await Promise.race([runSmokeTest(cluster, startMs), interrupted]);
  const { version } = cluster.session.haproxy;
  const empty = {
    haproxy: version,
    requests: 0,
    failed: 0,
    reloads: -1,
    inForceMs: { endpoint: -1, host: -1 },
    startMs,
  };
  const smokeResult: SmokeTestResult =
    typeof outcome === "string" ? { ok: false, ...empty, problems: [outcome] } : outcome;
  for (const problem of smokeResult.problems ?? []) sink.line(`problem: ${problem}`, { type: "problem", problem });
  await cluster.stop();
  process.stdout.write(`${JSON.stringify(smokeResult)}\n`);
  return smokeResult.ok ? 0 : 1;
}

export const command = defineCommand({
  description:
    "Run an embedded Kubernetes API, the controller, HAProxy pods and sample backends on this machine until Ctrl-C. Each pod is an agent and a real HAProxy on its own loopback address.",
  flags: flagSpecs,
  epilog: `With --once, the last line is JSON: {ok, haproxy, requests, failed, reloads, inForceMs: {endpoint, host}, startMs}`,
  async run(flags) {
    if (process.platform !== "linux") throw new DevClusterError("haptic dev needs Linux", containerHint());
    if (flags["listen-port"].length > 0 && flags.listen === undefined) {
      throw new UsageError("--listen-port requires --listen");
    }
    const sink = createSink(flags.json);
    const stopped = stopSignal();
    const cluster = startDevCluster(
      {
        manifests: manifestFolder(flags.manifests),
        libraries: flags.library ?? [],
        pods: flags.pods,
        controllers: flags.controllers,
        haproxy: flags.haproxy,
        apiPort: flags.port,
        httpPort: flags["http-port"],
        local: flags.local,
        listen: flags.listen,
        listenPorts: flags["listen-port"],
        startupTimeoutMs: flags["startup-timeout"],
        inspectorUrl: flags.inspect,
        keep: flags.keep,
        webhook: !flags["no-webhook"],
        configName: flags["crd-name"],
        environment: process.env,
      },
      sink,
      { verbose: flags.verbose, accessLog: flags["access-log"] },
    );
    let wanted = false;
    void stopped.then(() => {
      wanted = true;
      return cluster.stop();
    });
    try {
      await cluster.live;
    } catch (error) {
      if (!wanted) explain(cluster);
      await cluster.ended;
      if (wanted) return 0;
      if (flags.once) {
        const message = messageOf(error);
        process.stdout.write(`${JSON.stringify({ ok: false, problems: [message], startMs: Math.round(age()) })}\n`);
      }
      throw error instanceof HapticError ? error : new Error(String(error), { cause: error });
    }
    if (flags.once) return smokeTest(cluster, sink, stopped);
    const usesLocalhost = flags.listen === undefined && !flags["no-localhost"];
    const lines = bannerLines(cluster.session, usesLocalhost ? await cluster.session.forwardLocalhost() : undefined);
    if (flags.json) sink.line(lines.join("\n"), { type: "live", startMs: Math.round(age()) });
    else process.stdout.write(`\n${lines.join("\n")}\n`);
    // Pending requests must not delay Ctrl-C.
    const trafficSummary = await Promise.race([traffic(cluster), stopped.then(() => undefined)]);
    if (trafficSummary !== undefined) {
      sink.line(`${trafficSummary} after ${(age() / 1_000).toFixed(1)} s; press Ctrl-C to stop`, { type: "note" });
    }
    await cluster.ended;
    sink.line("stopped all processes", { type: "stopped" });
    return 0;
  },
});

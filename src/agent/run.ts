/** The agent: `runAgent` serves one pod's HAProxy, `prepareStart` readies its files before HAProxy starts. */
import { mkdirSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { pino } from "pino";
import { startEjection } from "./ejection/wiring.ts";
import { LocalLock } from "./http/control-socket.ts";
import { createHandlers, handleLocalRequest } from "./http/handlers.ts";
import { parseListen } from "./http/listen-address.ts";
import { createAgentServer } from "./http/server.ts";
import { trackConfirmation } from "./lifecycle/confirmation.ts";
import type { Deadline } from "./lifecycle/deadline.ts";
import { type DrainOptions, serveDrain } from "./lifecycle/drain.ts";
import type { Prepared, PrepareOptions } from "./lifecycle/prepare.ts";
import { agentPaths } from "./options.ts";
import { AgentServices } from "./services.ts";
import { type AgentOptions, drainDefaults } from "./settings.ts";
import { linkState } from "./state/state-link.ts";

/** Prepares the files before HAProxy starts. Imported lazily, because a running agent does not need it. */
export async function prepareStart(options: PrepareOptions): Promise<Prepared> {
  return (await import("./lifecycle/prepare.ts")).prepareStart(options);
}

export interface RunningAgent {
  /** For example `https://127.0.0.1:5555`. */
  readonly url: string;
  /** True from when HAProxy is connected and up to date with the agent's files, until it stops after a drain. */
  readonly isReady: () => boolean;
  /** 0 if metrics are not served. */
  readonly metricsPort: number;
  close(): Promise<void>;
}

/**
 * Starts the agent. Resolves when it listens; it becomes ready when HAProxy is found.
 * @throws AgentTreeError when another agent owns the base directory or the certificates cannot be read.
 */
export async function runAgent(options: AgentOptions): Promise<RunningAgent> {
  const paths = agentPaths(options);
  const log = options.log ?? pino({ level: process.env["LOG_LEVEL"]?.toLowerCase() ?? "info" });
  mkdirSync(paths.baseDir, { recursive: true });
  const lock = await LocalLock.takeAfterWrapper(paths.localSocket);
  try {
    return await start(new AgentServices(options, paths, log), lock);
  } catch (error) {
    await lock.release();
    throw error;
  }
}

async function start(services: AgentServices, lock: LocalLock): Promise<RunningAgent> {
  const { options, paths, log, store, monitor, ejector, actor, oldWorkers } = services;
  monitor.checkMounts(paths.baseDir);
  if (paths.stateFile !== undefined) {
    const why = linkState(paths.baseDir, paths.stateFile);
    if (why !== undefined) {
      log.warn({ event: "agent.state_link_failed", stateFile: paths.stateFile, why }, "Failed to link the state file");
    }
  }
  await services.plans.load();
  lock.serve((method, url) => handleLocalRequest(services, method, url));
  actor.subscribe({
    error: (error) => log.fatal({ event: "agent.crashed", err: error }, "Agent state machine crashed"),
  });
  const deadline = await watchController(services);
  const { server, url } = await serveApi(services, deadline);
  const drains = await serveDrainSocket(services);
  const exposition = await serveMetrics(services);
  monitor.countWith(exposition?.metrics);
  oldWorkers.start();
  actor.start();
  // Failures are logged at debug level, because any reload can close the connection to HAProxy during an ejection
  // check.
  const ejection = startEjection(ejector, (err) =>
    log.debug({ event: "agent.ejection_failed", err }, "Ejection round failed"),
  );
  log.info({ event: "agent.listening", url, baseDir: paths.baseDir }, "listening");
  if (options.basic !== undefined) {
    log.warn({ event: "tls.disabled" }, "TLS is off: the password, keys and files cross the network in clear text");
  }
  return {
    url,
    isReady: () => services.isReady,
    metricsPort: exposition?.port ?? 0,
    close: async () => {
      actor.stop();
      deadline?.stop();
      ejection.stop();
      oldWorkers.stop();
      await exposition?.close();
      await drains?.close();
      server.closeAllConnections();
      await new Promise<void>((resolve) => server.close(() => resolve()));
      if (services.isReady) {
        await store
          .checkpoint()
          .catch((error: unknown) =>
            log.error({ event: "agent.checkpoint_failed", err: error }, "Failed to checkpoint the journal at shutdown"),
          );
      }
      store.close();
      await lock.release();
    },
  };
}

function hostInUrl(host: string): string {
  if (host === "") return "127.0.0.1";
  return host.includes(":") ? `[${host}]` : host;
}

async function serveApi(services: AgentServices, deadline: Deadline | undefined) {
  const { options, log } = services;
  const { monotonic } = options;
  const server = createAgentServer({
    identity: options,
    monotonic,
    ...(options.bodyTimes !== undefined && { bodyTimes: options.bodyTimes }),
    onUnusable: (error) =>
      log.warn(
        { event: "tls.reload_failed", err: error },
        "Failed to load new certificates; keeping the previous ones",
      ),
    handlers: createHandlers(services, deadline?.renew),
  });
  const { host, port } = parseListen("--listen", options.listen ?? ":5555");
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen({ port, ...(host === "" ? {} : { host }) }, resolve);
  });
  const bound = server.address() as AddressInfo;
  const scheme = options.basic === undefined ? "https" : "http";
  const url = `${scheme}://${hostInUrl(host)}:${bound.port}`;
  return { server, url };
}

function drainOptionsOf({ options, paths: { workerSocket, masterSocket } }: AgentServices): DrainOptions {
  return { ...drainDefaults, ...options.drain, workerSocket, masterSocket };
}

function detach(services: AgentServices): void {
  services.log.info({ event: "agent.detaching" }, "HAProxy is stopping; disconnecting");
  services.isReady = false;
  services.store.detach();
  services.actor.send({ type: "WORKER.LOST" });
}

async function serveDrainSocket(services: AgentServices) {
  const { drainSocket } = services.paths;
  if (drainSocket === undefined) return undefined;
  return serveDrain(drainSocket, drainOptionsOf(services), () => detach(services));
}

/** Imported lazily, because only a trial pod needs it. */
async function watchController(services: AgentServices): Promise<Deadline | undefined> {
  const { options, store, log } = services;
  if (options.controllerTimeoutMs === undefined) return undefined;
  const { startDeadline } = await import("./lifecycle/deadline.ts");
  const isConfirmed = trackConfirmation(store);
  return startDeadline({
    timeoutMs: options.controllerTimeoutMs,
    drain: drainOptionsOf(services),
    isConfigured: () => store.recovered && isConfirmed(),
    detach: () => detach(services),
    log,
  });
}

async function serveMetrics(services: AgentServices) {
  const { options, store, pacer, handler, ejector, log } = services;
  const { metricsListen = "" } = options;
  if (metricsListen === "") return undefined;
  const { exposeMetrics } = await import("./observe/metrics-endpoint.ts");
  return exposeMetrics({
    listen: metricsListen,
    tlsDir: options.tlsDir,
    store,
    pacer,
    isReady: () => services.isReady,
    isReloadPending: () => handler.reloadPendingAt !== undefined,
    ejectedServers: () => ejector.ejectedServers,
    log,
  });
}

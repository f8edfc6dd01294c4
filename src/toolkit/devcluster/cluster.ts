/** Starts and stops the local cluster of `haptic dev`, for the command line and for tests. */
import { createActor, waitFor } from "xstate";
import type { StartupEvent } from "../../../machines/dev/devCluster.ts";
import { exponentialBackoff } from "../../common/backoff.ts";
import { DevClusterError, HapticError } from "../../common/errors.ts";
import { ConsoleReporter, type OutputSink } from "./console/reporter.ts";
import { controllerNames } from "./workloads/controller-processes.ts";
import { addSourceLocations } from "./console/error-locations.ts";
import { describeLateParts, startupError } from "./console/late-parts.ts";
import { type DevOptions, DevSession } from "./session.ts";
import { wireDevCluster } from "./wiring.ts";

/** Without `DevOptions.startupTimeoutMs`: the wait for a part that is still starting, and for one that has a problem. */
const STARTUP_TIMEOUT_MS = 300_000;
const BLOCKED_TIMEOUT_MS = 30_000;
/** A container's restart backoff is reset after it has run this long. */
const SETTLED_MS = 10_000;

export interface DevCluster {
  readonly session: DevSession;
  readonly reporter: ConsoleReporter;
  /** Resolves when the cluster serves traffic. Rejects with a DevClusterError if a startup step fails or times out. */
  readonly live: Promise<void>;
  /** Resolves when everything has stopped and been cleaned up. */
  readonly ended: Promise<void>;
  /** Shuts the cluster down in order. It is safe to call at any time, and more than once. */
  stop(): Promise<void>;
}

/** A container's restart delay: none the first time, then 250 ms, 500 ms … up to 10 s. */
function backoffMs(recent: number): number {
  return recent === 0 ? 0 : exponentialBackoff(125, 10_000, recent);
}

/**
 * With several controllers, a restart takes longer than the Lease duration, as for a real pod, so that another one
 * becomes leader.
 */
const CONTROLLER_PAUSE_MS = 10_000;

export function startDevCluster(
  options: DevOptions,
  sink: OutputSink,
  { verbose = false, accessLog = false } = {},
): DevCluster {
  const addLocations = (message: string): string => addSourceLocations(message, options.manifests);
  const reporter = new ConsoleReporter({
    controllers: options.controllers,
    sink,
    now: () => performance.now(),
    verbose,
    accessLog,
    addLocations,
    onPodConfigured: (uid) =>
      send({ type: "POD.CONFIGURED", pod: session.pods.find((pod) => pod.uid === uid)?.spec.name ?? "" }),
    onConfigChecked: (hasFault) => send({ type: "CONFIG.CHECKED", hasFault }),
  });
  const session = new DevSession(options, reporter);
  const actor = createActor(wireDevCluster(session), {
    input: {
      pods: Array.from({ length: options.pods }, (_, index) => `haproxy-${index + 1}`),
      controllers: controllerNames(options.controllers),
      controllerBackoffMs: (recent) => Math.max(options.controllers > 1 ? CONTROLLER_PAUSE_MS : 0, backoffMs(recent)),
      backoffMs,
      settledMs: SETTLED_MS,
      startupTimeoutMs: options.startupTimeoutMs ?? STARTUP_TIMEOUT_MS,
      blockedTimeoutMs: options.startupTimeoutMs ?? BLOCKED_TIMEOUT_MS,
    },
  });
  function send(event: StartupEvent): void {
    if (actor.getSnapshot().status === "active") actor.send(event);
  }
  const live = new Promise<void>((resolve, reject) => {
    actor.on("CLUSTER.LIVE", () => resolve());
    actor.on("CLUSTER.FAILED", ({ message, error }) =>
      reject(error instanceof HapticError ? error : new DevClusterError(message)),
    );
    actor.on("CLUSTER.TIMED_OUT", ({ parts, waitedMs }) => reject(startupError(parts, waitedMs, options.httpPort)));
    actor.subscribe({
      complete: () => reject(new DevClusterError("stopped during startup")),
      error: reject,
    });
  });
  actor.on("CLUSTER.LIVE", () => reporter.markLive());
  actor.on("CLUSTER.WAITING", ({ parts }) => reporter.say(describeLateParts(parts)));
  actor.on("CONTROLLER.ENDED", ({ controller, exitReason }) => reporter.controllerEnded(controller, exitReason));
  // Avoid an unhandled rejection if the caller awaits only `ended`.
  live.catch(() => undefined);
  actor.start();
  const ended = waitFor(actor, (snapshot) => snapshot.status !== "active", { timeout: Infinity }).then(() => undefined);
  return {
    session,
    reporter,
    live,
    ended,
    stop() {
      reporter.mute();
      actor.send({ type: "CLUSTER.STOP" });
      return ended;
    },
  };
}

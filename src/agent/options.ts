/** The paths of the agent's files and sockets. Relative paths in flags are resolved against the base directory. */
import { join, resolve } from "node:path";
import { UsageError } from "../common/errors.ts";
import { CURRENT_LINK, PRIVATE_DIR, STATE_FILE } from "./wire/validate-paths.ts";

export interface AgentPaths {
  /** Absolute. */
  readonly baseDir: string;
  /** Path of HAProxy's configuration, relative to the directory that holds the file set (all of HAProxy's files). */
  readonly config: string;
  /** Absolute. */
  readonly masterSocket: string;
  readonly workerSocket: string;
  /**
   * The agent's own unix socket, for `haptic agent state`, `haptic agent health` and the command that starts HAProxy.
   */
  readonly localSocket: string;
  /** The socket on which a preStop hook requests a drain; undefined if disabled. */
  readonly drainSocket: string | undefined;
  /** Absolute path of a link to the active set's state file; undefined if disabled. */
  readonly stateFile: string | undefined;
}

export interface PathFlags {
  readonly baseDir?: string;
  readonly config?: string;
  readonly masterSocket?: string;
  readonly workerSocket?: string;
  readonly localSocket?: string;
  /** "" disables the socket. */
  readonly drainSocket?: string;
  /** "" disables the link. */
  readonly stateFile?: string;
}

/**
 * Fills in the default paths.
 * @throws UsageError if the state file's link would collide with a reserved path.
 */
export function agentPaths(flags: PathFlags): AgentPaths {
  const baseDir = resolve(flags.baseDir ?? "/etc/haproxy");
  const inBase = (path: string): string => resolve(baseDir, path);
  const paths: AgentPaths = {
    baseDir,
    config: flags.config ?? "haproxy.cfg",
    masterSocket: inBase(flags.masterSocket ?? "haproxy-master.sock"),
    workerSocket: inBase(flags.workerSocket ?? "haproxy-worker.sock"),
    localSocket: inBase(flags.localSocket ?? ".haptic/agent.sock"),
    drainSocket: flags.drainSocket === "" ? undefined : inBase(flags.drainSocket ?? "haptic-drain.sock"),
    stateFile: flags.stateFile === "" ? undefined : inBase(flags.stateFile ?? STATE_FILE),
  };
  checkStateFile(paths);
  return paths;
}

/**
 * Rejects a link path that the agent or HAProxy needs. On the first start, none of those paths exists yet, so the link
 * could be created in its place.
 */
function checkStateFile({ stateFile, baseDir, config, ...sockets }: AgentPaths): void {
  if (stateFile === undefined) return;
  const taken = [
    join(baseDir, CURRENT_LINK),
    join(baseDir, PRIVATE_DIR),
    // The first component of the configuration's path is a link into the active set.
    join(baseDir, config.split("/", 1)[0]!),
    ...Object.values(sockets).filter((path) => path !== undefined),
  ];
  const reservedPath = taken.find((path) => stateFile === path || stateFile.startsWith(`${path}/`));
  if (stateFile !== baseDir && reservedPath === undefined) return;
  throw new UsageError(
    `--state-file: ${stateFile} is reserved by the agent or HAProxy${reservedPath === undefined ? "" : ` (${reservedPath})`}`,
    `name a file of its own, such as ${STATE_FILE}, or "" for none`,
  );
}

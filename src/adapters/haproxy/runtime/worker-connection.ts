/**
 * Chooses how to reach the current worker: its own stats socket, or the master socket, which no template can remove.
 *
 * The stats socket for HAProxy's runtime API is declared in `haproxy.cfg`, so a template can omit it, move it or lower
 * its level. The agent uses that socket only if it answers with `level admin`. Every valid configuration can therefore
 * be deployed and replaced, and rendered bytes are never patched in a cluster. A second `-f` file would not reach pods
 * with their own start command. Rejecting such templates needs a configuration parser.
 */
import { RuntimeError } from "../../../common/errors.ts";
import { masterCommand, masterProcesses } from "./master.ts";
import { RuntimeSession } from "./runtime.ts";

export interface HaproxySockets {
  readonly workerSocket: string;
  readonly masterSocket: string;
}

const MASTER_TIMEOUT_MS = 5_000;
const FIRST_ATTEMPT_MS = 250;

/**
 * Prefers the worker's socket, because the master relays one command at a time.
 * @throws RuntimeError or MasterError while HAProxy is not running.
 */
export async function connectWorker(sockets: HaproxySockets, timeoutMs?: number): Promise<RuntimeSession> {
  const direct = (): Promise<RuntimeSession> => RuntimeSession.connect(sockets.workerSocket, timeoutMs);
  try {
    return await direct();
  } catch {
    const processes = await masterProcesses(sockets.masterSocket, timeoutMs ?? MASTER_TIMEOUT_MS);
    // After a failed reload the serving worker is listed as an old one; the newest has seen the fewest reloads.
    const [worker] = processes.filter(({ type }) => type !== "master").sort((a, b) => a.reloads - b.reloads);
    if (worker === undefined) throw new RuntimeError("HAProxy has no worker process");
    // The master lists a worker that is still loading its configuration, but does not relay to it. It sometimes never
    // answers such a command, so the first attempts are short.
    const askVersion = (ms: number): Promise<string> =>
      masterCommand(sockets.masterSocket, `@!${worker.pid} show version`, ms);
    const version = await askVersion(FIRST_ATTEMPT_MS)
      .catch(() => askVersion(2 * FIRST_ATTEMPT_MS))
      .catch(() => askVersion(timeoutMs ?? MASTER_TIMEOUT_MS));
    if (!/^\d/.test(version)) throw new RuntimeError("the HAProxy worker is still starting");
    // The first attempt may have come before the worker had bound its socket.
    return direct().catch(() => RuntimeSession.connect(sockets.masterSocket, timeoutMs, worker.pid));
  }
}

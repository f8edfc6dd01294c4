/**
 * Keeps the files of a shared process apart. Each gets its own copies of uvu and of the modules below test/, and leaves
 * no variable, working directory or network socket behind. The product's modules and test/support/shared/ load once.
 *
 * A library test needs about 2.5 s of CPU time to load the sources, read the libraries and warm the engine, and about
 * 0.4 s for the same render in a warm process. Node.js cannot fork a warm process, and its startup snapshots support
 * neither ES modules nor `vm` contexts.
 *
 * - A resolve hook gives each file its own copy of uvu and of the modules below `test/`, because fixtures keep state in
 *   their modules.
 * - A worker takes another file only after its event loop has emptied. It ends after a failure, if a child process is
 *   left, or when its heap has grown large. So a crash or a timeout belongs to the file that was running.
 * - A failed file is not repeated in a new process, which would hide a flaky test. The failure says that the process
 *   was shared.
 *
 * State in a module of `src/` or on `globalThis` outlives a file. A test that changes such state restores it, or takes
 * `own process`.
 */
import { subscribe } from "node:diagnostics_channel";
import type { Socket as UdpSocket } from "node:dgram";
import { registerHooks } from "node:module";
import type { Server, Socket } from "node:net";

const TESTS = new URL("../../", import.meta.url).href;
const SHARED = new URL("../shared/", import.meta.url).href;
const UVU = import.meta.resolve("uvu");

/** It names the job instead of counting, so that Node's compile cache finds the copies again in the next run. */
let query: string | undefined;
const closers = new Set<() => void>();

function track(resource: Server | Socket | UdpSocket, close: () => void): void {
  closers.add(close);
  resource.once("close", () => closers.delete(close));
}

function install(): void {
  registerHooks({
    resolve(specifier, context, next) {
      const resolved = next(specifier, context);
      const [url = ""] = resolved.url.split("?for=");
      const isHelper = url.startsWith(TESTS) && !url.startsWith(SHARED) && url.endsWith(".ts");
      const isCopied = url === UVU || url.endsWith(".test.ts") || isHelper;
      return isCopied ? { ...resolved, url: url + query } : resolved;
    },
  });
  subscribe("tracing:net.server.listen:asyncEnd", (message) => {
    const { server } = message as { server: Server };
    // A Unix socket marks the process's scratch folder as in use.
    if (typeof server.address() !== "string") track(server, () => server.close());
  });
  for (const channel of ["net.server.socket", "net.client.socket"]) {
    subscribe(channel, (message) => {
      const { socket } = message as { socket: Socket };
      track(socket, () => socket.destroy());
    });
  }
  subscribe("udp.socket", (message) => {
    const { socket } = message as { socket: UdpSocket };
    track(socket, () => socket.close());
  });
  // The files' exit handlers accumulate until the process ends.
  process.setMaxListeners(0);
}

/** Call it before the file loads. The returned function cleans up after it. */
export function isolateFile(file: string, jobEnv: Readonly<Record<string, string>>): () => void {
  if (query === undefined) install();
  query = `?for=${encodeURIComponent([file, ...Object.values(jobEnv)].join())}`;
  const env = { ...process.env };
  Object.assign(process.env, jobEnv);
  const folder = process.cwd();
  return () => {
    for (const close of closers) close();
    closers.clear();
    for (const name of Object.keys(process.env)) if (!(name in env)) delete process.env[name];
    Object.assign(process.env, env);
    process.chdir(folder);
  };
}

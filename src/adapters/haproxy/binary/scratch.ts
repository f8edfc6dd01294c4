/**
 * Temporary directories that are cleaned up even if their owner is killed, because they may contain keys. The owner
 * listens on a socket in its directory, and the next process removes directories whose socket is dead. PIDs would not
 * work, because a container's process has the same one after each restart.
 */
import { rmSync } from "node:fs";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { connect, createServer, type Server } from "node:net";
import { join } from "node:path";

const OWNER = ".owner";

/** The directories that are in use. An interrupted command exits without closing them. */
const open = new Set<string>();

function removeOpen(): void {
  for (const directory of open) rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
}

export interface Scratch {
  /** Accessible only to its owner (mode 700). */
  readonly directory: string;
  close(): Promise<void>;
}

/** Creates `PARENT/PREFIX…`, after removing the directories with this prefix whose owners have died. */
export async function claimScratch(parent: string, prefix: string): Promise<Scratch> {
  await sweep(parent, prefix).catch(() => undefined);
  const directory = await mkdtemp(join(parent, prefix));
  if (open.size === 0) process.on("exit", removeOpen);
  open.add(directory);
  const server = await listen(join(directory, OWNER));
  return {
    directory,
    async close() {
      server?.close();
      await rm(directory, { recursive: true, force: true });
      open.delete(directory);
      if (open.size === 0) process.off("exit", removeOpen);
    },
  };
}

/** Resolves to undefined if listening fails, as with a path over 107 bytes. Such a directory is never swept. */
function listen(path: string): Promise<Server | undefined> {
  return new Promise((done) => {
    const server = createServer((socket) => socket.destroy());
    server.on("error", () => done(undefined));
    server.listen(path, () => done(server));
    server.unref();
  });
}

async function sweep(parent: string, prefix: string): Promise<void> {
  const names = (await readdir(parent)).filter((name) => name.startsWith(prefix));
  await Promise.all(
    names.map(async (name) => {
      const folder = join(parent, name);
      if (await isDead(join(folder, OWNER))) await rm(folder, { recursive: true, force: true });
    }),
  );
}

/** Only a refused connection shows that the owner died. A missing socket may be about to be created. */
function isDead(socket: string): Promise<boolean> {
  return new Promise((done) => {
    const trial = connect(socket, () => {
      trial.destroy();
      done(false);
    });
    trial.on("error", (error: NodeJS.ErrnoException) => done(error.code === "ECONNREFUSED"));
  });
}

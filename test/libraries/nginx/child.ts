import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";

/**
 * Returns a function that kills a server, releases its addresses and removes its folder. That also happens when the
 * test process exits.
 */
export function closerFor(child: ChildProcess, addresses: { release(): void }, folder: string): () => Promise<void> {
  const closed = once(child, "close");
  const cleanUp = () => {
    child.kill("SIGKILL");
    addresses.release();
    rmSync(folder, { recursive: true, force: true });
    process.off("exit", cleanUp);
  };
  process.on("exit", cleanUp);
  return async () => {
    cleanUp();
    await closed;
  };
}

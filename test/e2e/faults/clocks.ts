/** Shifts the wall clock of single processes, with a preloaded library that reads the offset from a file. */
import { spawnSync } from "node:child_process";
import { closeSync, mkdirSync, openSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";

export interface Clocks {
  /** The environment for processes whose clocks a test wants to shift. */
  readonly environment: Readonly<Record<string, string>>;
  /** Sets the offset of the process's wall clock. */
  step(pid: number, seconds: number): void;
}

/** Compiles the library. Returns undefined if there is no C compiler. */
export function makeClocks(folder: string): Clocks | undefined {
  const library = join(folder, "clock.so");
  mkdirSync(folder, { recursive: true });
  const source = join(import.meta.dirname, "clock.c");
  if (spawnSync("cc", ["-shared", "-fPIC", "-O2", "-o", library, source]).status !== 0) return undefined;
  return {
    environment: { LD_PRELOAD: library, HAPTIC_CLOCKS: folder },
    step(pid, seconds) {
      // A HAProxy worker is forked without exec, so it uses its master's offset file.
      const parent = /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))![1];
      const bytes = Buffer.alloc(8);
      bytes.writeBigInt64LE(BigInt(seconds));
      for (const id of [pid, Number(parent)]) {
        let fd: number;
        try {
          fd = openSync(join(folder, String(id)), "r+");
        } catch {
          continue;
        }
        writeSync(fd, bytes);
        closeSync(fd);
      }
    },
  };
}

/** Loads every XState machine that a file in `machines/` exports, sorted by file name. */
import { readdirSync } from "node:fs";
import { StateMachine } from "xstate";
import type { AnyStateMachine } from "xstate";

export interface LoadedMachine {
  readonly file: string;
  readonly machine: AnyStateMachine;
  /** The events that the machine receives from the event bus, as listed in the file's export `NAMEReads`. */
  readonly reads: readonly string[];
}

const MACHINES = new URL("../../machines/", import.meta.url);

/** Rejects if an import fails, for example on a transition to an unknown state. `directory` must end with a slash. */
export async function loadMachines(directory: URL = MACHINES): Promise<readonly LoadedMachine[]> {
  const loaded: LoadedMachine[] = [];
  for (const file of readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .sort()) {
    const exports = (await import(new URL(file, directory).href)) as Record<string, unknown>;
    for (const value of Object.values(exports)) {
      if (!(value instanceof StateMachine)) continue;
      loaded.push({ file, machine: value, reads: (exports[`${value.id}Reads`] ?? []) as string[] });
    }
  }
  return loaded;
}

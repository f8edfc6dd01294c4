/** Builds the command that starts another `haptic` process with the same Node binary and entry point. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { nodeFlags } from "../../../../bin/node-flags.mjs";

/**
 * Unsets the variables that enable HTTP Basic authentication, which the controller and agent reject together with
 * mutual TLS.
 */
export const WITHOUT_BASIC = {
  DATAPLANE_USERNAME: undefined,
  DATAPLANE_PASSWORD: undefined,
  SECRET_NAME: undefined,
} as const;

/** Finds src/main.ts in the repository, or main.mjs in the bundle. */
function entryPoint(): string {
  for (let folder = import.meta.dirname; dirname(folder) !== folder; folder = dirname(folder)) {
    const found = ["main.ts", "main.mjs"].map((name) => join(folder, name)).find((file) => existsSync(file));
    if (found !== undefined) return found;
  }
  throw new Error("cannot find main.ts or main.mjs; reinstall HAPTIC");
}

/** The argv of `haptic ARGS…`. It includes the Node flags that HAPTIC needs, even if this process runs without them. */
export function hapticCommand(args: readonly string[]): [command: string, ...args: string[]] {
  const entry = entryPoint();
  return [process.execPath, ...nodeFlags(args[0]), entry, ...args];
}

/** Provides HAProxy for a command. */
import { HaproxyNotFoundError } from "../../common/errors.ts";
import { type LocatedHaproxy, type LocateOptions, locateHaproxy } from "../../adapters/haproxy/index.ts";
import { containerHint } from "../container/hint.ts";
import { say } from "../output/print.ts";

/** `wanted` is the value of `--haproxy`. On macOS and Windows, the error's fix is the same command in a container. */
export async function findHaproxy(
  wanted: string | undefined,
  options: Pick<LocateOptions, "needsLua" | "install">,
): Promise<LocatedHaproxy> {
  try {
    return await locateHaproxy({ wanted, ...options, environment: process.env, say });
  } catch (error) {
    if (process.platform === "linux" || !(error instanceof HaproxyNotFoundError)) throw error;
    throw new HaproxyNotFoundError(error.message, containerHint());
  }
}

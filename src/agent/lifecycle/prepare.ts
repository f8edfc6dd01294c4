/**
 * The work of the start wrapper, the command that runs before `exec haproxy`. It writes the journaled changes to disk,
 * validates the files with HAProxy, falls back to the last known good ones if needed, and returns the configuration's
 * path. If an agent is running, the wrapper asks it to write the files, so that there is only one writer.
 */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { firstValueFrom, timer } from "rxjs";
import { AgentTreeError } from "../../common/errors.ts";
import { checkConfig } from "../../adapters/haproxy/index.ts";
import { StateStore } from "../state/state-store.ts";
import { requestAgent, LocalLock } from "../http/control-socket.ts";
import type { AgentPaths } from "../options.ts";
import { checkpointForStart, returnToLastGood } from "./prepare-files.ts";

/** Wait before retrying when an agent holds the lock but does not listen, because it is starting or stopping. */
const RETRY_DELAY_MS = 20;

export interface PrepareOptions extends AgentPaths {
  /** The haproxy binary. */
  readonly haproxy: string;
  readonly now: () => number;
}

export interface Prepared {
  /** Absolute path for `haproxy -f`. */
  readonly configPath: string;
  readonly set: "current" | "last-good" | "bootstrap";
  /** HAProxy's output for each configuration that it rejected. */
  readonly refusals: readonly string[];
}

/** @throws AgentTreeError when not even the bootstrap configuration passes HAProxy's check. */
export async function prepareStart(options: PrepareOptions): Promise<Prepared> {
  mkdirSync(options.baseDir, { recursive: true });
  for (;;) {
    const agentResponse = await requestAgent(options.localSocket, "POST", "/start");
    if (agentResponse !== undefined) {
      return checked(options, () =>
        requestAgent(options.localSocket, "POST", "/start?fallback=1").then(() => undefined),
      );
    }
    const lock = await LocalLock.tryTake(options.localSocket);
    if (lock !== undefined) return prepareAlone(options, lock);
    await firstValueFrom(timer(RETRY_DELAY_MS));
  }
}

async function prepareAlone(options: PrepareOptions, lock: LocalLock): Promise<Prepared> {
  try {
    const store = new StateStore({ ...options });
    await store.recover();
    await checkpointForStart(store);
    try {
      return await checked(options, () => returnToLastGood(store));
    } finally {
      store.close();
    }
  } finally {
    await lock.release();
  }
}

async function checked(options: PrepareOptions, fallBack: () => Promise<void>): Promise<Prepared> {
  const configPath = join(options.baseDir, "current", options.config);
  const refusals: string[] = [];
  for (const set of ["current", "last-good", "bootstrap"] as const) {
    const check = await checkConfig(options.haproxy, configPath);
    if (check.ok) return { configPath, set, refusals };
    refusals.push(check.output);
    if (set !== "bootstrap") await fallBack();
  }
  throw new AgentTreeError("HAProxy rejects even the bootstrap configuration", { hint: refusals.at(-1) ?? "" });
}

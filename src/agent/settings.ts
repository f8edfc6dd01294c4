/** The settings of a running agent. */
import type { Logger } from "pino";
import type { AgentIdentity } from "./auth/authenticate.ts";
import type { BodyTimeouts } from "./http/body-timeout.ts";
import type { DrainOptions } from "./lifecycle/drain.ts";
import type { PathFlags } from "./options.ts";
import type { ReloadLimits } from "./reload/rate-limit.ts";

export type AgentOptions = AgentSettings & AgentIdentity;

export interface AgentSettings extends PathFlags {
  /** `host:port`, `:port` or `[v6]:port`. Port 0 chooses one. */
  readonly listen?: string;
  /** The metrics address, in the same form. Absent or "" disables metrics. */
  readonly metricsListen?: string;
  /** Minimum time between reloads, 0–60,000 ms; default 5,000. 0 disables the rate limit. */
  readonly reloadIntervalMs?: number;
  /** How much old workers may lengthen that interval. Default: `pacingDefaults`. */
  readonly pacing?: Partial<Omit<ReloadLimits, "leastMs">>;
  /** At most 60,000 ms; default 60,000. */
  readonly reloadTimeoutMs?: number;
  /** How long a removed server's streams may continue before they are closed. Default: until they end. */
  readonly removalGraceMs?: number | undefined;
  /** Lets a starting controller send files before their check. `/readyz` then also waits for a leader. */
  readonly allowsPreload?: boolean;
  /** For a trial pod: HAProxy drains and stops if no controller applies or reads outcomes for this long. */
  readonly controllerTimeoutMs?: number | undefined;
  /** Timeouts for request bodies. Default: `BODY_TIMES`. */
  readonly bodyTimes?: BodyTimeouts;
  /** Drain settings. Default: `drainDefaults`. */
  readonly drain?: Partial<DrainTiming>;
  readonly log?: Logger;
  /** Milliseconds since 1970, with fractions where the platform gives them: compared with HAProxy's start time. */
  readonly now: () => number;
  /** Monotonic clock in milliseconds. */
  readonly monotonic: () => number;
}

export type DrainTiming = Omit<DrainOptions, "workerSocket" | "masterSocket">;

/** Defaults for `haptic agent drain` and the agent's drain socket. */
export const drainDefaults: DrainTiming = { quietMs: 5_000, limitMs: 45_000, ignoredFrontends: [] };

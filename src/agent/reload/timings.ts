/**
 * The reload timings of the HAProxyTemplateConfig, which the controller may send with each update. Each overrides the
 * agent's flag until the next update.
 */
import { AgentRequestError } from "../../common/errors.ts";

export interface ReloadTimings {
  /** Overrides `--reload-interval-min`. */
  readonly reload_interval_ms?: number | undefined;
  /** Overrides `--reload-timeout`. */
  readonly reload_timeout_ms?: number | undefined;
}

const MAX_MS = 60_000;

/** @throws AgentRequestError naming the field. */
export function readReloadTimings(manifest: object): ReloadTimings {
  const read = (field: keyof ReloadTimings, min: number): number | undefined => {
    const value = (manifest as ReloadTimings)[field];
    if (value === undefined || (Number.isInteger(value) && value >= min && value <= MAX_MS)) return value;
    throw new AgentRequestError(`manifest: ${field} must be an integer from ${min} to ${MAX_MS}`);
  };
  return { reload_interval_ms: read("reload_interval_ms", 0), reload_timeout_ms: read("reload_timeout_ms", 1) };
}

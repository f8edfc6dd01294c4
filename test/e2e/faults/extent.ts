/**
 * Selects which fault tests run. CI runs a subset. HAPTIC_FAULTS=full (`npm run stress faults`) runs all, at full length.
 */
import { clusterVersion } from "../../support/tier.ts";

export const FULL = process.env["HAPTIC_FAULTS"] === "full";

/** The duration of an API server outage. */
export const OUTAGE_MS = FULL ? 120_000 : 5_000;

/** Before HAProxy 3.4 each new host is a reload, which the default interval would delay beyond the tests' limits. */
export const AGENT_FLAGS: readonly string[] = clusterVersion === "3.4" ? [] : ["--reload-interval-min=1s"];

type Add = (name: string, body: () => Promise<void>) => void;

/** Registers a test in a full run, or always if `inCi` is true. Other tests are left out, not reported as skipped. */
export function extent(test: Add): (inCi: boolean) => Add {
  return (inCi) => (FULL || inCi ? test : () => undefined);
}

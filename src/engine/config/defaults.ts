/** Default values of a configuration. */
import { parseDuration } from "../../common/durations.ts";
import type { HAProxyTemplateConfigSpec } from "./types.ts";

/** `dataplane` with every field set. Durations as text, as templates see them. */
export const DATAPLANE_DEFAULTS = {
  port: 5555,
  minDeploymentInterval: "2s",
  driftPreventionInterval: "60s",
  deploymentTimeout: "30s",
  configPublishInterval: "10s",
  reloadVerificationTimeout: "60s",
  syncTimeout: "2m",
  mapsDir: "/etc/haproxy/maps",
  sslCertsDir: "/etc/haproxy/certs",
  generalStorageDir: "/etc/haproxy/general",
  configFile: "/etc/haproxy/haproxy.cfg",
} as const;

export type Dataplane = {
  readonly [K in keyof typeof DATAPLANE_DEFAULTS]: (typeof DATAPLANE_DEFAULTS)[K] extends number ? number : string;
} & {
  /** Unset means `secrets` beside `mapsDir`. */
  readonly secretsDir?: string;
};

export const DATAPLANE_DURATIONS = [
  "minDeploymentInterval",
  "driftPreventionInterval",
  "deploymentTimeout",
  "configPublishInterval",
  "reloadVerificationTimeout",
  "syncTimeout",
] as const;

export const LEADER_ELECTION_DEFAULTS = {
  enabled: true,
  leaseName: "haptic-leader",
  leaseDuration: "30s",
  renewDeadline: "20s",
  retryPeriod: "5s",
} as const;

const COMPRESSION_THRESHOLD = 1_048_576;

/** The debounce window when `debounceInterval` is empty or invalid. */
export const DEBOUNCE_DEFAULT_MS = 100;

/** The `dataplane` block with its defaults; what templates read as the global `dataplane`. */
export function dataplaneOf(spec: HAProxyTemplateConfigSpec): Dataplane {
  return { ...DATAPLANE_DEFAULTS, ...spec.dataplane };
}

/** The durations of `dataplane` in milliseconds. An invalid duration falls back to its default. */
export function dataplaneTimings(
  spec: HAProxyTemplateConfigSpec,
): Readonly<Record<(typeof DATAPLANE_DURATIONS)[number], number>> {
  const dataplane = dataplaneOf(spec);
  const read = (name: (typeof DATAPLANE_DURATIONS)[number]): number =>
    parseDuration(dataplane[name]) ?? parseDuration(DATAPLANE_DEFAULTS[name]) ?? 0;
  return {
    minDeploymentInterval: read("minDeploymentInterval"),
    driftPreventionInterval: read("driftPreventionInterval"),
    deploymentTimeout: read("deploymentTimeout"),
    configPublishInterval: read("configPublishInterval"),
    reloadVerificationTimeout: read("reloadVerificationTimeout"),
    syncTimeout: read("syncTimeout"),
  };
}

/** The name of the Lease for leader election. */
export function leaseNameOf(spec: HAProxyTemplateConfigSpec): string {
  const name = spec.controller?.leaderElection?.leaseName;
  return name === undefined || name === "" ? LEADER_ELECTION_DEFAULTS.leaseName : name;
}

/** Durations as text: `30s`. */
export type LeaseTimes = Readonly<Record<"leaseDuration" | "renewDeadline" | "retryPeriod", string>>;

/** Election timings in milliseconds. Inconsistent values fall back to the built-in defaults. */
export function electionTimings(
  spec: HAProxyTemplateConfigSpec,
  defaults: LeaseTimes = LEADER_ELECTION_DEFAULTS,
): { readonly leaseDurationMs: number; readonly renewDeadlineMs: number; readonly retryPeriodMs: number } {
  const times = { ...defaults, ...spec.controller?.leaderElection };
  const leaseDurationMs = parseDuration(times.leaseDuration) ?? 0;
  const renewDeadlineMs = parseDuration(times.renewDeadline) ?? 0;
  const retryPeriodMs = parseDuration(times.retryPeriod) ?? 0;
  if (leaseDurationMs > renewDeadlineMs && renewDeadlineMs > retryPeriodMs && retryPeriodMs > 0) {
    return { leaseDurationMs, renewDeadlineMs, retryPeriodMs };
  }
  return electionTimings({}, LEADER_ELECTION_DEFAULTS);
}

/**
 * The size in bytes above which rendered files are compressed when they are published in the cluster. 0 means unset.
 */
export function compressionThresholdOf(spec: HAProxyTemplateConfigSpec): number {
  const threshold = spec.controller?.configPublishing?.compressionThreshold ?? 0;
  return threshold === 0 ? COMPRESSION_THRESHOLD : threshold;
}

/** The log level in lower case: from the spec, or else `LOG_LEVEL`, or else `info`. */
export function logLevelOf(
  spec: HAProxyTemplateConfigSpec,
  environment: Readonly<Record<string, string | undefined>>,
): string {
  const level = spec.logging?.level;
  return (level === undefined || level === "" ? (environment["LOG_LEVEL"] ?? "info") : level).toLowerCase();
}

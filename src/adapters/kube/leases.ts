/** Reads and writes Leases (coordination.k8s.io/v1) by compare-and-swap, including the leader epoch annotation. */
import { Observable } from "rxjs";
import { KubeError } from "../../common/errors.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

/**
 * The epoch, a number that increases with each change of leader. Agents reject requests with a lower epoch than they
 * have seen.
 */
export const EPOCH_ANNOTATION = "haproxy-haptic.org/leader-epoch";
/** Identifies the holder's process, to distinguish processes that have the same holder name. */
const INSTANCE_ANNOTATION = "haproxy-haptic.org/leader-instance";
/**
 * Set to the leader's instance ID while it has no configuration to serve, so that another replica may take over. A
 * value that an earlier holder left has no effect, because it does not match the current instance.
 */
const YIELDING_ANNOTATION = "haproxy-haptic.org/leader-yielding";
/** `EPOCH ALIAS=VERSION …`: the newest resourceVersion in each watch of a leader that has released the Lease. */
const VERSIONS_ANNOTATION = "haproxy-haptic.org/leader-watch-versions";

const API_VERSION = "coordination.k8s.io/v1";
/** The number of attempts to claim a Lease when other writers cause conflicts. */
const CLAIM_ATTEMPTS = 5;

export interface LeaseRef {
  readonly namespace: string;
  readonly name: string;
}

/** A parsed Lease. Times are Unix milliseconds, and undefined if the field is missing or invalid. */
export interface LeaseRecord extends LeaseRef {
  /** The version that the next write must match. */
  readonly resourceVersion: string;
  readonly holder: string;
  readonly durationSeconds: number;
  readonly acquireTimeMs: number | undefined;
  readonly renewTimeMs: number | undefined;
  readonly transitions: number;
  /** 0 if the annotation is missing or not a number. */
  readonly epoch: number;
  /** The holder's process instance; "" if it is not recorded. */
  readonly instance: string;
  /** The holder cannot serve, and a replica that can may take the Lease at once. */
  readonly isYielding: boolean;
  /** By alias, if the leader of the previous epoch has left them. */
  readonly previousVersions: ReadonlyMap<string, string>;
  /** The whole object, so that updates preserve fields that others set. */
  readonly object: KubeObject;
}

/** The fields to write. All other fields of the Lease are preserved. */
export interface LeaseFields {
  /** "" releases the Lease. */
  readonly holder?: string;
  readonly durationSeconds?: number;
  readonly acquireTimeMs?: number;
  readonly renewTimeMs?: number;
  readonly transitions?: number;
  readonly epoch?: number;
  readonly instance?: string;
  /** Written together with `instance`. */
  readonly isYielding?: boolean;
  /** The value of the annotation for the watches' versions. */
  readonly versions?: string;
}

/** A time as the API takes it in Leases and Events: RFC 3339 with exactly six decimals. */
export function microTime(ms: number): string {
  return new Date(ms).toISOString().replace("Z", "000Z");
}

const target = (ref: LeaseRef): ResourceTarget => ({
  apiVersion: API_VERSION,
  resource: "leases",
  namespace: ref.namespace,
});

/** The Lease, or undefined when there is none. Throws KubeError otherwise. */
export async function readLease(
  client: KubeClient,
  ref: LeaseRef,
  signal?: AbortSignal,
): Promise<LeaseRecord | undefined> {
  try {
    return recordOf(await client.get(target(ref), ref.name, signal));
  } catch (error) {
    if (error instanceof KubeError && error.status === 404) return undefined;
    throw error;
  }
}

/**
 * Writes `fields` on top of `read`, or creates the Lease if `read` is undefined. Throws KubeError
 * HAPTIC_E_KUBE_CONFLICT (409), with nothing changed, if another writer came first.
 */
export async function writeLease(
  client: KubeClient,
  ref: LeaseRef,
  read: LeaseRecord | undefined,
  fields: LeaseFields,
  signal?: AbortSignal,
): Promise<LeaseRecord> {
  const spec: Record<string, unknown> = { ...(read?.object["spec"] as Record<string, unknown> | undefined) };
  if (fields.holder !== undefined) spec["holderIdentity"] = fields.holder;
  if (fields.durationSeconds !== undefined) spec["leaseDurationSeconds"] = fields.durationSeconds;
  if (fields.acquireTimeMs !== undefined) spec["acquireTime"] = microTime(fields.acquireTimeMs);
  if (fields.renewTimeMs !== undefined) spec["renewTime"] = microTime(fields.renewTimeMs);
  if (fields.transitions !== undefined) spec["leaseTransitions"] = fields.transitions;
  const { [YIELDING_ANNOTATION]: _former, ...others } = read?.object.metadata.annotations ?? {};
  const annotations = {
    ...others,
    ...(fields.isYielding === true && { [YIELDING_ANNOTATION]: fields.instance ?? "" }),
    ...(fields.epoch !== undefined && { [EPOCH_ANNOTATION]: String(fields.epoch) }),
    ...(fields.versions !== undefined && { [VERSIONS_ANNOTATION]: fields.versions }),
    ...(fields.instance !== undefined && { [INSTANCE_ANNOTATION]: fields.instance }),
  };
  const { managedFields: _serverKeeps, ...metadata } = read?.object.metadata ?? {
    name: ref.name,
    namespace: ref.namespace,
  };
  const object: KubeObject = { apiVersion: API_VERSION, kind: "Lease", metadata: { ...metadata, annotations }, spec };
  const options = signal === undefined ? {} : { signal };
  return recordOf(
    await (read === undefined
      ? client.create(target(ref), object, options)
      : client.replace(target(ref), object, options)),
  );
}

/** A process that wants to hold a Lease. */
export interface Candidate extends LeaseRef {
  readonly holder: string;
  /** Distinguishes this process from earlier or concurrent ones with the same holder name. */
  readonly instance: string;
  readonly durationSeconds: number;
  /** Unix time in milliseconds. The Lease's timestamps are informational; expiry does not depend on them. */
  readonly now: () => number;
  /** Called on each write. True if the holder cannot serve and another replica may take over. */
  readonly isYielding?: () => boolean;
  /** Called on release. The newest resourceVersion that the holder may have deployed, by alias. */
  readonly watchVersions?: () => ReadonlyMap<string, string>;
}

export interface ClaimRules {
  /** Whether this Lease may be taken from its holder. */
  readonly mayTake: (lease: LeaseRecord) => boolean;
  /** Whether a missing Lease may be created. Its previous holder may still be alive and recreate it. */
  readonly mayCreate: boolean;
  /** The highest epoch known from other sources; 0 if there is none. */
  readonly atLeast: number;
}

export type Claim =
  | { readonly kind: "taken" | "held"; readonly lease: LeaseRecord }
  /** The Lease does not exist, and the rules do not allow creating it. */
  | { readonly kind: "missing" };

/** Whether this very process holds the Lease. */
export const isHeldBy = (lease: LeaseRecord, candidate: Pick<Candidate, "holder" | "instance">): boolean =>
  lease.holder === candidate.holder && lease.instance === candidate.instance;

/**
 * Takes the Lease by compare-and-swap if the rules allow it. The new epoch is max(the Lease's epoch, `atLeast`) + 1, so
 * no two leaders share an epoch, and agents still accept the leader after a deleted Lease or an etcd restore. Throws
 * KubeError if the API server rejects the write, or after several conflicts.
 */
export async function claimLease(
  client: KubeClient,
  candidate: Candidate,
  rules: ClaimRules,
  signal?: AbortSignal,
): Promise<Claim> {
  for (let attempt = 1; ; attempt++) {
    const read = await readLease(client, candidate, signal);
    if (read === undefined && !rules.mayCreate) return { kind: "missing" };
    if (read !== undefined && !rules.mayTake(read)) return { kind: "held", lease: read };
    const { holder, instance, durationSeconds } = candidate;
    const now = candidate.now();
    const holderChanges = read !== undefined && read.holder !== holder;
    const fields: LeaseFields = {
      holder,
      instance,
      durationSeconds,
      isYielding: candidate.isYielding?.() ?? false,
      renewTimeMs: now,
      acquireTimeMs: read === undefined || holderChanges ? now : (read.acquireTimeMs ?? now),
      transitions: (read?.transitions ?? 0) + (holderChanges ? 1 : 0),
      epoch: Math.max(read?.epoch ?? 0, rules.atLeast) + 1,
    };
    try {
      return { kind: "taken", lease: await writeLease(client, candidate, read, fields, signal) };
    } catch (error) {
      // On a 409, another process wrote or created the Lease, so read it again.
      if (!(error instanceof KubeError && error.status === 409) || attempt >= CLAIM_ATTEMPTS) throw error;
    }
  }
}

/**
 * Renews `held`, the Lease as last read or written. A deleted Lease is recreated with the same epoch. Returns "lost"
 * with the current Lease if another process holds it. Throws KubeError if the request fails.
 */
export async function renewLease(
  client: KubeClient,
  candidate: Candidate,
  held: LeaseRecord,
  signal?: AbortSignal,
): Promise<{ readonly kind: "renewed" | "lost"; readonly lease: LeaseRecord }> {
  const { holder, instance, durationSeconds } = candidate;
  const isYielding = candidate.isYielding?.() ?? false;
  const fields = { holder, instance, durationSeconds, isYielding, renewTimeMs: candidate.now(), epoch: held.epoch };
  try {
    return { kind: "renewed", lease: await writeLease(client, candidate, held, fields, signal) };
  } catch (error) {
    // Without a response from the server, reading the Lease again would explain nothing.
    if (!(error instanceof KubeError) || error.status === 0) throw error;
    const read = await readLease(client, candidate, signal);
    if (read !== undefined && !isHeldBy(read, candidate)) return { kind: "lost", lease: read };
    if (read !== undefined && read.resourceVersion === held.resourceVersion) throw error;
    const again =
      read === undefined ? { ...fields, acquireTimeMs: candidate.now(), transitions: held.transitions } : fields;
    return { kind: "renewed", lease: await writeLease(client, candidate, read, again, signal) };
  }
}

const NO_HOLDER = { holder: "", instance: "" };

/** Releases the Lease, if the candidate holds it, so that another can take it at once. Throws KubeError. */
export async function releaseLease(client: KubeClient, candidate: Candidate, signal?: AbortSignal): Promise<void> {
  const read = await readLease(client, candidate, signal);
  if (read === undefined || !isHeldBy(read, candidate)) return;
  const entries = [...(candidate.watchVersions?.() ?? [])].map((entry) => entry.join("="));
  const versions = [read.epoch, ...entries].join(" ");
  await writeLease(client, candidate, read, { ...NO_HOLDER, renewTimeMs: candidate.now(), versions }, signal);
}

/**
 * Releases the Lease if another process holds it under the candidate's name, and returns whether it did. Throws
 * KubeError, also if the Lease has changed since it was read.
 */
export async function releasePredecessorsLease(
  client: KubeClient,
  candidate: Candidate,
  signal: AbortSignal,
): Promise<boolean> {
  const read = await readLease(client, candidate, signal);
  if (read?.holder !== candidate.holder || isHeldBy(read, candidate)) return false;
  await writeLease(client, candidate, read, { ...NO_HOLDER, renewTimeMs: candidate.now() }, signal);
  return true;
}

/** Emits the Lease on each change, or undefined if it does not exist. Never errors or completes. */
export function watchLease(client: KubeClient, ref: LeaseRef): Observable<LeaseRecord | undefined> {
  return new Observable((subscriber) => {
    let listed: LeaseRecord | undefined;
    return client.listWatch(target(ref), { fieldSelector: `metadata.name=${ref.name}` }).subscribe({
      next: (signal) => {
        const named = (object: KubeObject): boolean => object.metadata.name === ref.name;
        switch (signal.type) {
          case "RELIST":
            listed = undefined;
            break;
          case "PAGE":
            for (const object of signal.objects.filter(named)) listed = recordOf(object);
            break;
          case "SYNCED":
            subscriber.next(listed);
            break;
          case "ADDED":
          case "MODIFIED":
            if (named(signal.object)) subscriber.next(recordOf(signal.object));
            break;
          case "DELETED":
            if (named(signal.object)) subscriber.next(undefined);
            break;
          case "BOOKMARK":
          case "FAULT":
        }
      },
      error: (error: unknown) => {
        subscriber.error(error);
      },
    });
  });
}

function recordOf(object: KubeObject): LeaseRecord {
  const spec = (object["spec"] ?? {}) as Record<string, unknown>;
  const time = (value: unknown): number | undefined => {
    const ms = typeof value === "string" ? Date.parse(value) : NaN;
    return Number.isNaN(ms) ? undefined : ms;
  };
  const instance = object.metadata.annotations?.[INSTANCE_ANNOTATION] ?? "";
  const epoch = object.metadata.annotations?.[EPOCH_ANNOTATION] ?? "";
  const [writer, ...entries] = object.metadata.annotations?.[VERSIONS_ANNOTATION]?.split(" ") ?? [];
  const versions = Number(writer) + 1 === Number(epoch) ? entries : [];
  return {
    namespace: object.metadata.namespace ?? "",
    name: object.metadata.name,
    resourceVersion: object.metadata.resourceVersion ?? "",
    holder: typeof spec["holderIdentity"] === "string" ? spec["holderIdentity"] : "",
    durationSeconds: typeof spec["leaseDurationSeconds"] === "number" ? spec["leaseDurationSeconds"] : 0,
    acquireTimeMs: time(spec["acquireTime"]),
    renewTimeMs: time(spec["renewTime"]),
    transitions: typeof spec["leaseTransitions"] === "number" ? spec["leaseTransitions"] : 0,
    epoch: /^\d{1,15}$/.test(epoch) ? Number(epoch) : 0,
    instance,
    isYielding: instance !== "" && object.metadata.annotations?.[YIELDING_ANNOTATION] === instance,
    previousVersions: new Map(versions.map((entry) => entry.split("=") as [string, string])),
    object,
  };
}

/** Kubernetes I/O: connections, the client, list+watch, Leases, Events. */
export type * from "./types.ts";
export { createKubeClient, FIELD_MANAGER } from "./client.ts";
export { directConnection, type KubeConnection } from "./connection/connection.ts";
export { findConnection, isClusterConfigured } from "./connection/find.ts";
export { selectProxy } from "./connection/proxy.ts";
export { sleep, systemClock, type Clock } from "./clock.ts";
export {
  claimLease,
  isHeldBy,
  readLease,
  releaseLease,
  releasePredecessorsLease,
  renewLease,
  watchLease,
  type Candidate,
  type LeaseRecord,
} from "./leases.ts";
export { EventWriter, type EventSubject } from "./events.ts";
export { applyStatus } from "./status.ts";
export { type Collection, HELM_RELEASE, ignoreNotFound, listIfCheaper, withoutHelmReleases } from "./read-objects.ts";

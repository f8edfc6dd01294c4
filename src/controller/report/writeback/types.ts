/** Types shared by the two kinds of write-back: status patches and `k8sResources`. */
import type { ObjectName } from "../../../../machines/controller/plans/state.ts";
import type { ResourceTarget } from "../../../adapters/kube/types.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";

export type JsonObject = Readonly<Record<string, unknown>>;

/** The objects that one watch covers. Stored in the configuration's status, so that cleanup survives a restart. */
export interface Scope {
  readonly apiVersion: string;
  readonly kind: string;
  /** Absent = all namespaces, or a cluster-scoped kind. */
  readonly namespace?: string;
  /** The `ownership` argument of `statusPatch`. */
  readonly ownership?: JsonObject;
}

export interface ObjectAddress {
  readonly scope: Scope;
  /** "" for a cluster-scoped object. */
  readonly namespace: string;
  readonly name: string;
  /**
   * True if the template manages only some fields of the object. It is then polled instead of watched, and never
   * cleaned up.
   */
  readonly isPartial?: boolean;
}

/** How one kind of write-back compares and writes objects. */
export interface WriteStrategy<Desired> {
  readonly labelSelector?: string;
  /** The least time between another writer's change and its repair. Default: 0. */
  readonly repairDelayMs?: number;
  /** The part of a live object that is cached and compared. */
  project(object: KubeObject): KubeObject;
  /** Rejects if the existing object is not this configuration's to write. */
  checkManager?(desired: Desired, live: KubeObject, signal: AbortSignal): Promise<void>;
  /** Whether the existing object cannot be updated to the desired one, and must be deleted first. */
  needsRecreation?(desired: Desired, live: KubeObject): boolean;
  /** The body to apply; undefined when the live object needs no change. */
  plan(desired: Desired, live: KubeObject | undefined): KubeObject | undefined;
  apply(target: ResourceTarget, body: KubeObject, signal: AbortSignal): Promise<KubeObject>;
  /** Called after a successful `apply` of `body` over `live`. */
  noteApplied?(desired: Desired, body: KubeObject, live: KubeObject | undefined): void;
  /** Whether this configuration has written something to the object that `remove` should undo. */
  owns(live: KubeObject, scope: Scope): boolean;
  /** Whether what was written to the object may have been rendered for `source`, which is namespaced. */
  mayComeFrom(live: KubeObject, source: ObjectName): boolean;
  remove(target: ResourceTarget, live: KubeObject, scope: Scope, signal: AbortSignal): Promise<unknown>;
}

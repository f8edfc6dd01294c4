/**
 * Writes the status that templates declare with `statusPatch`. A patch has one variant of the status for each phase of
 * a rollout, such as `rendered`, `deployed` (to one pod) or `enforced` (by all ready pods).
 */
import { candidateOf, failureOf, laggingPods } from "../../../../machines/controller/plans/queries.ts";
import type { ObjectName, PlanState } from "../../../../machines/controller/plans/state.ts";
import { FIELD_MANAGER } from "../../../adapters/kube/index.ts";
import type { KubeClient, ResourceTarget } from "../../../adapters/kube/types.ts";
import type { EffectTable, StatusPatch, StatusVariant } from "../../../engine/render/types.ts";
import { sameJson } from "../../../engine/stores/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import type { EventQueue } from "../../faults/event-queue.ts";
import { appliedBy, areFieldsApplied } from "./fields.ts";
import { GracePeriods } from "./grace-periods.ts";
import { instanceExists } from "./instance.ts";
import type { OwnerConditions } from "./owner-conditions.ts";
import { StatusConflicts } from "./status-conflicts.ts";
import {
  checkOwnership,
  finalPhase,
  hasOwnedEntries,
  laggingStatus,
  listAt,
  selectStatus,
  withForeignEntries,
  withTransitionTimes,
} from "./status-content.ts";
import type { Synchronizer } from "./synchronizer.ts";
import type { JsonObject, ObjectAddress, Scope, WriteStrategy } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";

/** The most lagging pods that a message names, so that it stays short in a large fleet. */
const MAX_NAMED_PODS = 5;

/** How long a write waits for the render of a change that the live object already has. */
const RENDER_WAIT_MS = 1_000;

/** Followed by the configuration's instance name. */
const MANAGER_PREFIX = `${FIELD_MANAGER}/`;

interface DesiredStatus {
  /** The patch's key among the status patches of a render. */
  readonly key: string;
  readonly patch: StatusPatch;
}

export interface StatusPatcherDeps {
  readonly kube: KubeClient;
  readonly planState: () => PlanState;
  /**
   * Unique to the configuration: several installations may watch the same objects, and each cleans up only its own
   * fields.
   */
  readonly fieldManager: string;
  readonly events: Pick<EventQueue, "state">;
  readonly ownerConditions: OwnerConditions;
  /** Whether this generation of the object is quarantined, so that an earlier one is rendered on purpose. */
  readonly isQuarantined: (object: KubeObject) => boolean;
  readonly now: () => number;
  readonly wallClock: () => number;
}

function addressOf({ object: { apiVersion, kind, namespace, name }, ownership }: StatusPatch): ObjectAddress {
  return { scope: { apiVersion, kind, ...(ownership !== undefined && { ownership }) }, namespace, name };
}

/** Ignores a new resourceVersion alone, which every status write causes unless the watch ignores `status`. */
function changedPatches(
  table: EffectTable<StatusPatch> | undefined,
  previous: EffectTable<StatusPatch> | undefined,
): ReturnType<EffectTable<StatusPatch>["changesSince"]> {
  const content = (patch: StatusPatch | undefined): unknown =>
    patch && { ...patch, object: { ...patch.object, resourceVersion: "" } };
  const changes = table?.changesSince(previous) ?? [];
  return changes.filter(({ before, after }) => !sameJson(content(before), content(after)));
}

function listPods(names: readonly string[]): string {
  const others = names.length - MAX_NAMED_PODS;
  return names.slice(0, MAX_NAMED_PODS).join(", ") + (others > 0 ? ` and ${others} more` : "");
}

export class StatusPatcher implements WriteStrategy<DesiredStatus> {
  /** Another controller may write because the object is now its own. Not every such move changes the generation. */
  readonly repairDelayMs = RENDER_WAIT_MS;
  readonly #deps: StatusPatcherDeps;
  #latest: EffectTable<StatusPatch> | undefined;
  #deployed: EffectTable<StatusPatch> | undefined;
  #enforced: EffectTable<StatusPatch> | undefined;
  #failure: ReturnType<typeof failureOf>;
  #laggingPods: readonly string[] = [];
  #objects: Synchronizer<DesiredStatus> | undefined;
  readonly #gracePeriods: GracePeriods;
  readonly #conflicts: StatusConflicts;
  /** Objects that have a PodLagging warning. */
  readonly #warned = new Set<string>();

  constructor(deps: StatusPatcherDeps) {
    this.#deps = deps;
    this.#gracePeriods = new GracePeriods(deps.now);
    this.#conflicts = new StatusConflicts(deps.events, deps.now);
    deps.ownerConditions.onChange = ({ apiVersion, kind, namespace, name }) =>
      this.#objects?.requeue({ scope: { apiVersion, kind }, namespace, name });
  }

  /** Queues the objects whose patch or phase has changed. */
  refresh(objects: Synchronizer<DesiredStatus>): void {
    this.#objects = objects;
    const state = this.#deps.planState();
    const failure = failureOf(state);
    const lagging = laggingPods(state, this.#deps.now());
    const latest = candidateOf(state)?.effects.statusPatches;
    const deployed = state.deployed?.effects.statusPatches;
    const enforced = state.enforced?.effects.statusPatches;
    const changes = changedPatches(latest, this.#latest);
    for (const { key, before, after } of changes) {
      if (before === undefined || after !== undefined) continue;
      objects.remove(addressOf(before));
      this.#gracePeriods.forget(key);
      this.#conflicts.resolve(key);
      this.#warnOfLag(key, undefined);
    }
    for (const { key, after } of changes) if (after !== undefined) objects.set(addressOf(after), { key, patch: after });
    const requeue = (changed: typeof changes): void => {
      for (const { before, after } of changed) objects.requeue(addressOf((after ?? before)!));
    };
    requeue(changedPatches(deployed, this.#deployed));
    requeue(changedPatches(enforced, this.#enforced));
    // The status of each object that is not yet enforced names the lagging pods.
    if (!sameJson(lagging, this.#laggingPods)) requeue(changedPatches(latest, enforced));
    if (failure !== this.#failure) {
      for (const patch of latest?.values() ?? []) {
        if (patch.variants.renderFailed ?? patch.variants.deployFailed) objects.requeue(addressOf(patch));
      }
    }
    this.#latest = latest;
    this.#deployed = deployed;
    this.#enforced = enforced;
    this.#failure = failure;
    this.#laggingPods = lagging;
  }

  stop(): void {
    for (const key of this.#warned) this.#warnOfLag(key, undefined);
    this.#conflicts.resolveAll();
  }

  project(object: KubeObject): KubeObject {
    const { uid = "", generation = 0 } = object.metadata;
    const body = statusBody(object, object["status"]);
    const managedFields = managersOf(object).flatMap((manager) => appliedBy(object, manager));
    return { ...body, metadata: { ...body.metadata, uid, generation, managedFields } };
  }

  /** Returns the request body for the object's current phase, or undefined if it needs no write now. */
  plan(desired: DesiredStatus, live: KubeObject | undefined): KubeObject | undefined {
    const { key, patch } = desired;
    this.#expireConflict(desired);
    // The patch was rendered for an object that has since been deleted or replaced.
    if (live === undefined || (patch.object.uid !== "" && patch.object.uid !== live.metadata.uid)) return undefined;
    checkOwnership(patch);
    const planStatus = (status: JsonObject | undefined): KubeObject | undefined =>
      status && this.#planStatus(this.#deps.ownerConditions.applyTo(patch.object.uid, status), live, patch.ownership);
    const phase = this.#phaseOf(desired);
    const final = finalPhase(patch.variants);
    const hasFailed = phase === "renderFailed" || phase === "deployFailed";
    if (!hasFailed && this.#isOutdated(patch, live)) {
      this.#objects?.requeue(addressOf(patch), RENDER_WAIT_MS);
      return undefined;
    }
    const finalBody = hasFailed ? undefined : planStatus(this.#finalStatus(desired, live));
    // Skip the earlier phases if the final status is already live. A new leader has deployed nothing yet, but must not
    // undo its predecessor's status.
    const isWaiting = phase !== final && finalBody !== undefined;
    const isLagging = isWaiting && final === "enforced" && this.#laggingPods.length > 0;
    this.#warnOfLag(key, isLagging && patch.variants.lagging === undefined ? patch : undefined);
    if (!hasFailed && !isWaiting) return finalBody;
    if (isLagging && patch.variants.lagging !== undefined) {
      return planStatus(laggingStatus(patch.variants, live["status"], listPods(this.#laggingPods)));
    }
    return planStatus(selectStatus(patch.variants, phase, live["status"]) ?? this.#lastEnforcedStatus(desired, live));
  }

  apply(
    target: ResourceTarget,
    body: KubeObject,
    signal: AbortSignal,
    fieldManager = this.#deps.fieldManager,
  ): Promise<KubeObject> {
    const { kube } = this.#deps;
    // Omit an empty status. An apply of `status: {}` that removes a custom resource's last field yields `status: null`,
    // which fails validation.
    const status = sameJson(body["status"], {}) ? undefined : body["status"];
    return kube.apply(target, { ...body, status }, { subresource: "status", fieldManager, force: true, signal });
  }

  noteApplied(desired: DesiredStatus, body: KubeObject, live: KubeObject | undefined): void {
    const others = managersOf(live ?? body).filter((manager) => manager !== this.#deps.fieldManager);
    const instances = others.map((manager) => manager.slice(MANAGER_PREFIX.length));
    this.#conflicts.noteWrite(desired.key, desired.patch, body["status"], instances);
    this.#expireConflict(desired);
  }

  owns(live: KubeObject, { ownership = {} }: Scope): boolean {
    return (
      hasOwnedEntries(live["status"], ownership) ||
      (this.#ownedFields(live) !== undefined && this.#planStatus({}, live, ownership) !== undefined)
    );
  }

  mayComeFrom({ kind, metadata }: KubeObject, source: ObjectName): boolean {
    return kind === source.kind && metadata.namespace === source.namespace && metadata.name === source.name;
  }

  /** A field stays while any manager owns it, so this also acts for configurations that no longer exist. */
  async remove(
    target: ResourceTarget,
    live: KubeObject,
    { ownership = {} }: Scope,
    signal: AbortSignal,
  ): Promise<void> {
    const { kube, fieldManager } = this.#deps;
    const status = withForeignEntries({}, live["status"], ownership);
    let current = live;
    for (const manager of managersOf(live).filter((each) => each !== fieldManager)) {
      const exists = await instanceExists(kube, manager.slice(MANAGER_PREFIX.length), signal);
      if (exists === false) current = await this.apply(target, statusBody(current, status), signal, manager);
    }
    await this.apply(target, statusBody(current, status), signal);
  }

  #expireConflict({ key, patch }: DesiredStatus): void {
    const leftMs = this.#conflicts.expire(key);
    if (leftMs !== undefined) this.#objects?.requeue(addressOf(patch), leftMs);
  }

  /** The object has changed since it was rendered, and may now belong to another controller. */
  #isOutdated({ object: { generation = Infinity } }: StatusPatch, live: KubeObject): boolean {
    return generation < (live.metadata.generation ?? 0) && !this.#deps.isQuarantined(live);
  }

  #phaseOf({ key, patch: { variants } }: DesiredStatus): Exclude<StatusVariant, "lagging"> {
    const isDeployed = sameJson(this.#deployed?.get(key)?.variants, variants);
    if (this.#failure === "render" && variants.renderFailed !== undefined) return "renderFailed";
    const hasFailed = this.#failure === "deployment" || (this.#failure === "validation" && !isDeployed);
    if (hasFailed && variants.deployFailed !== undefined) return "deployFailed";
    if (variants.enforced !== undefined && sameJson(this.#enforced?.get(key)?.variants, variants)) return "enforced";
    return isDeployed ? "deployed" : "rendered";
  }

  /**
   * Returns the status of the object's last enforced revision. An object that changes more often than pods reload would
   * otherwise never get a status.
   */
  #lastEnforcedStatus({ key, patch }: DesiredStatus, live: KubeObject): JsonObject | undefined {
    const earlier = this.#enforced?.get(key);
    if (earlier?.variants.enforced === undefined || earlier.object.uid !== patch.object.uid) return undefined;
    const status = selectStatus(earlier.variants, "enforced", live["status"]) ?? {};
    // Skip this older status if it would empty a list that has a grace period. Only the latest patch may do that.
    const hasEmptyList = (path: string): boolean => listAt(status, path).length === 0;
    return Object.keys(earlier.gracePeriodsMs ?? {}).some(hasEmptyList) ? undefined : status;
  }

  #finalStatus({ key, patch }: DesiredStatus, live: KubeObject): JsonObject {
    const status = selectStatus(patch.variants, finalPhase(patch.variants), live["status"]) ?? {};
    const ours = { status: live["status"], fields: this.#ownedFields(live) };
    const kept = this.#gracePeriods.apply(key, patch.gracePeriodsMs ?? {}, status, ours);
    if (kept.expiresInMs !== undefined) this.#objects?.requeue(addressOf(patch), kept.expiresInMs);
    return kept.status;
  }

  /**
   * Sets a PodLagging warning on an object whose status has no place for a condition. Without a patch, resolves the
   * warning.
   */
  #warnOfLag(key: string, patch: StatusPatch | undefined): void {
    const source = `lagging:${key}`;
    if (patch === undefined) {
      if (this.#warned.delete(key)) this.#deps.events.state(source, []);
      return;
    }
    this.#warned.add(key);
    const message = `The status is waiting for HAProxy pods to enforce the latest configuration: ${listPods(this.#laggingPods)}`;
    this.#deps.events.state(source, [{ object: patch.object, reason: "PodLagging", message }]);
  }

  /** Returns the request body that writes `ours`, or undefined if the live object needs no write. */
  #planStatus(ours: JsonObject, live: KubeObject, ownership: JsonObject = {}): KubeObject | undefined {
    // Kubernetes timestamps have whole seconds.
    const now = `${new Date(this.#deps.wallClock()).toISOString().slice(0, 19)}Z`;
    const timed = withTransitionTimes(ours, live["status"], now);
    const status = withForeignEntries(timed, live["status"], ownership) as JsonObject;
    const owned = this.#ownedFields(live);
    // In `managedFields`, "f:NAME" is a field and "." is the enclosing object itself.
    const ownedKeys = Object.keys(owned ?? {}).filter((key) => key !== ".");
    const keepsOwnedFields = ownedKeys.every((key) => Object.hasOwn(status, key.slice("f:".length)));
    const isCurrent = keepsOwnedFields && areFieldsApplied(status, live["status"], owned);
    // Share the fields that an earlier release wrote with the same values, so that they can be cleaned up later.
    const isInherited = owned === undefined && Object.keys(ours).length > 0 && managersOf(live).length > 0;
    return isCurrent && !isInherited ? undefined : statusBody(live, status);
  }

  #ownedFields(live: KubeObject): unknown {
    return appliedBy(live, this.#deps.fieldManager)[0]?.fieldsV1?.["f:status"];
  }
}

/** The field managers of the HAPTIC configurations that have written the object's status. */
function managersOf({ metadata }: KubeObject): string[] {
  const managers = asList(metadata["managedFields"]).map((entry) => String(getPath(entry, "manager")));
  return [...new Set(managers)].filter((manager) => manager.startsWith(MANAGER_PREFIX));
}

/** Carries the resourceVersion, so that the write fails if another controller has changed a shared list meanwhile. */
function statusBody(
  { apiVersion, kind, metadata: { name, namespace, resourceVersion = "" } }: KubeObject,
  status: unknown,
): KubeObject {
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespace !== undefined && { namespace }), resourceVersion },
    status,
  };
}

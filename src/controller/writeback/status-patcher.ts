/** Writes the status that templates declare with `statusPatch`. */
import type { KubeClient, ResourceTarget } from "../../kube/types.ts";
import type { EffectTable, StatusPatch, StatusVariant } from "../../render/types.ts";
import { sameJson } from "../../stores/index.ts";
import type { KubeObject } from "../../stores/types.ts";
import { appliedBy, getPath, isApplied } from "./fields.ts";
import type { RenderProgress } from "./render-progress.ts";
import {
  checkOwnership,
  hasOwnedEntries,
  selectStatus,
  withForeignEntries,
  withTransitionTimes,
} from "./status-content.ts";
import type { Synchronizer } from "./synchronizer.ts";
import type { JsonObject, ObjectAddress, Scope, WriteStrategy } from "./types.ts";

interface DesiredStatus {
  /** Key in the effect table. */
  readonly key: string;
  readonly patch: StatusPatch;
}

export interface StatusPatcherDeps {
  readonly kube: KubeClient;
  readonly progress: RenderProgress;
  /** Unique to the configuration: several installations may watch the same objects, and each cleans up only its own fields. */
  readonly fieldManager: string;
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
  return table?.changesSince(previous).filter(({ before, after }) => !sameJson(content(before), content(after))) ?? [];
}

export class StatusPatcher implements WriteStrategy<DesiredStatus> {
  readonly #deps: StatusPatcherDeps;
  #latest: EffectTable<StatusPatch> | undefined;
  #deployed: EffectTable<StatusPatch> | undefined;
  #failure: RenderProgress["failure"];

  constructor(deps: StatusPatcherDeps) {
    this.#deps = deps;
  }

  /** Queues the objects whose patch or phase has changed. */
  refresh(objects: Synchronizer<DesiredStatus>): void {
    const { progress } = this.#deps;
    const latest = progress.latest?.effects.statusPatches;
    const deployed = progress.deployed?.effects.statusPatches;
    const changes = changedPatches(latest, this.#latest);
    for (const { before, after } of changes)
      if (before !== undefined && after === undefined) objects.remove(addressOf(before));
    for (const { key, after } of changes) if (after !== undefined) objects.set(addressOf(after), { key, patch: after });
    for (const { before, after } of changedPatches(deployed, this.#deployed))
      objects.requeue(addressOf((after ?? before)!));
    if (progress.failure !== this.#failure) {
      for (const patch of latest?.values() ?? [])
        if (patch.variants.renderFailed ?? patch.variants.deployFailed) objects.requeue(addressOf(patch));
    }
    [this.#latest, this.#deployed, this.#failure] = [latest, deployed, progress.failure];
  }

  project(object: KubeObject): KubeObject {
    const { uid = "" } = object.metadata;
    const body = statusBody(object, object["status"]);
    return { ...body, metadata: { ...body.metadata, uid, managedFields: appliedBy(object, this.#deps.fieldManager) } };
  }

  plan(desired: DesiredStatus, live: KubeObject | undefined): KubeObject | undefined {
    const { patch } = desired;
    // The patch was rendered for an object that has since been deleted or replaced.
    if (live === undefined || (patch.object.uid !== "" && patch.object.uid !== live.metadata.uid)) return undefined;
    checkOwnership(patch);
    const planPhase = (phase: StatusVariant): KubeObject | undefined => {
      const status = selectStatus(patch.variants, phase, live["status"]);
      return status && this.#planStatus(status, live, patch.ownership);
    };
    const phase = this.#phaseOf(desired);
    // A new leader has deployed nothing yet, but must not set back what its predecessor deployed.
    return phase === "rendered" && planPhase("deployed") === undefined ? undefined : planPhase(phase);
  }

  apply(target: ResourceTarget, body: KubeObject, signal: AbortSignal): Promise<KubeObject> {
    const { kube, fieldManager } = this.#deps;
    // An apply of `status: {}` that removes a custom resource's last field yields `status: null`, which fails validation.
    const status = sameJson(body["status"], {}) ? undefined : body["status"];
    return kube.apply(target, { ...body, status }, { subresource: "status", fieldManager, force: true, signal });
  }

  owns(live: KubeObject, { ownership = {} }: Scope): boolean {
    return (
      hasOwnedEntries(live["status"], ownership) ||
      (this.#ownedFields(live) !== undefined && this.#planStatus({}, live, ownership) !== undefined)
    );
  }

  remove(target: ResourceTarget, live: KubeObject, { ownership = {} }: Scope, signal: AbortSignal): Promise<unknown> {
    return this.apply(target, statusBody(live, withForeignEntries({}, live["status"], ownership)), signal);
  }

  #phaseOf({ key, patch: { variants } }: DesiredStatus): StatusVariant {
    const isDeployed = sameJson(this.#deployed?.get(key)?.variants, variants);
    if (this.#failure === "render" && variants.renderFailed !== undefined) return "renderFailed";
    const hasFailed = this.#failure === "deployment" || (this.#failure === "validation" && !isDeployed);
    if (hasFailed && variants.deployFailed !== undefined) return "deployFailed";
    return isDeployed ? "deployed" : "rendered";
  }

  #planStatus(ours: JsonObject, live: KubeObject, ownership: JsonObject = {}): KubeObject | undefined {
    const now = `${new Date(this.#deps.wallClock()).toISOString().slice(0, 19)}Z`;
    const status = withForeignEntries(
      withTransitionTimes(ours, live["status"], now),
      live["status"],
      ownership,
    ) as JsonObject;
    const owned = this.#ownedFields(live);
    const ownedNames = Object.keys(owned ?? {}).flatMap((key) => (key === "." ? [] : [key.slice("f:".length)]));
    const isCurrent =
      ownedNames.every((name) => Object.hasOwn(status, name)) &&
      Object.entries(status).every(([name, value]) =>
        isApplied(value, getPath(live, "status", name), getPath(owned, `f:${name}`)),
      );
    return isCurrent ? undefined : statusBody(live, status);
  }

  #ownedFields(live: KubeObject): unknown {
    return appliedBy(live, this.#deps.fieldManager)[0]?.fieldsV1?.["f:status"];
  }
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

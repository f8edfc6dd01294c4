/** Applies and prunes the objects that `k8sResources` templates render. */
import type { ObjectName, PlanState } from "../../../../machines/controller/plans/state.ts";
import { ControllerError } from "../../../common/errors.ts";
import { FIELD_MANAGER } from "../../../adapters/kube/index.ts";
import type { KubeClient, ResourceTarget } from "../../../adapters/kube/types.ts";
import type { EffectTable, RenderedResource } from "../../../engine/render/types.ts";
import { parseJsonPath } from "../../../engine/stores/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { API_VERSION } from "../../ports.ts";
import { appliedBy, isApplied, withPath } from "./fields.ts";
import { instanceExists, MANAGED_BY } from "./instance.ts";
import { ENDPOINTS_LABEL, HAPROXY_PODS } from "./pod-endpoints.ts";
import type { Synchronizer } from "./synchronizer.ts";
import type { ObjectAddress, Scope, WriteStrategy } from "./types.ts";
import { asList, getPath } from "../../../common/json.ts";

const OWNERSHIP = "haproxy-haptic.org/ownership";
/** Marks an object that was rendered from its live state. Once it is deleted, only a newer render may create it. */
const UPDATE_ONLY = "haproxy-haptic.org/update-only";
/** The dotted path of a field that stays when a later render, or an earlier release of HAPTIC, omits it. */
const RETAINED_FIELD = "haproxy-haptic.org/retained-field";
/** The dotted path of a string that the API server refuses to change. The object is recreated when it differs. */
const IMMUTABLE_FIELD = "haproxy-haptic.org/immutable-field";
const RETAINING_MANAGER = `${FIELD_MANAGER}-retained`;

export interface ResourceApplierDeps {
  readonly kube: KubeClient;
  readonly planState: () => PlanState;
  /** Namespace of the configuration. */
  readonly namespace: string;
  /** Value of the managed-by label. */
  readonly instance: string;
  readonly configMetadata: () => KubeObject["metadata"] | undefined;
}

const isPartial = ({ metadata }: KubeObject): boolean => metadata.annotations?.[OWNERSHIP] === "partial";

export class ResourceApplier implements WriteStrategy<RenderedResource> {
  readonly labelSelector: string;
  readonly #deps: ResourceApplierDeps;
  #table: EffectTable<RenderedResource> | undefined;

  constructor(deps: ResourceApplierDeps) {
    this.#deps = deps;
    this.labelSelector = `${MANAGED_BY}=${deps.instance}`;
  }

  /** Queues the objects that differ in the last validated render. */
  refresh(objects: Synchronizer<RenderedResource>): void {
    const table = this.#deps.planState().validated?.effects.resources;
    const changes = table?.changesSince(this.#table) ?? [];
    for (const { before, after } of changes) {
      if (before !== undefined && after === undefined) objects.remove(this.#addressOf(before.object));
    }
    for (const { after } of changes) if (after !== undefined) objects.set(this.#addressOf(after.object), after);
    this.#table = table;
  }

  project(object: KubeObject): KubeObject {
    const managedFields = [FIELD_MANAGER, RETAINING_MANAGER].flatMap((manager) => appliedBy(object, manager));
    return { ...object, status: undefined, metadata: { ...object.metadata, managedFields } };
  }

  /** Allows adopting the objects of a configuration that no longer exists, as after a reinstall under another name. */
  async checkManager({ template, object }: RenderedResource, live: KubeObject, signal: AbortSignal): Promise<void> {
    const manager = live.metadata.labels?.[MANAGED_BY];
    if (isPartial(object) || manager === this.#deps.instance) return;
    let detail = "";
    if (appliedBy(live, FIELD_MANAGER).length > 0) {
      if (manager === undefined) return;
      const exists = await instanceExists(this.#deps.kube, manager, signal);
      if (exists === false) return;
      detail = ` but by ${manager}${exists ? "" : ", which may still exist (no permission to list haproxytemplateconfigs)"}`;
    }
    throw new ControllerError(
      `k8sResources.${template}: the object exists and is not managed by this configuration${detail}. ` +
        `Label it ${this.labelSelector} to hand it over, or render the annotation ${OWNERSHIP}: partial to share it.`,
    );
  }

  needsRecreation({ object }: RenderedResource, live: KubeObject): boolean {
    const path = object.metadata.annotations?.[IMMUTABLE_FIELD]?.split(".");
    if (path === undefined || isPartial(object)) return false;
    // An omitted or structured field may get defaults, and would then differ after every recreation.
    const wanted = getPath(object, ...path);
    return typeof wanted === "string" && wanted !== getPath(live, ...path);
  }

  plan({ template, object, createOnlyFields }: RenderedResource, live: KubeObject | undefined): KubeObject | undefined {
    const ownership = object.metadata.annotations?.[OWNERSHIP] ?? "full";
    if (ownership !== "partial" && ownership !== "full") {
      throw new ControllerError(`k8sResources.${template}: the annotation ${OWNERSHIP} must be "partial" or "full"`);
    }
    let body = withoutUnappliedFields(object);
    if (!isPartial(object)) body = this.#withOwner(body);
    if (live === undefined) return object.metadata.annotations?.[UPDATE_ONLY] === "true" ? undefined : body;
    for (const field of createOnlyFields) body = withLiveValue(body, live, field);
    // Keep the live endpoints. They are updated directly from the HAProxy pods, and are newer than those of a validated
    // render.
    if (object.metadata.labels?.[ENDPOINTS_LABEL] === HAPROXY_PODS) body = withLiveValue(body, live, "endpoints");
    // Compare without the name and namespace, because they never appear in managedFields.
    const { name: _name, namespace: _namespace, ...metadata } = body.metadata;
    const { metadata: _metadata, ...content } = body;
    const compared = Object.keys(metadata).length === 0 ? content : { ...content, metadata };
    // A retained field needs a write until its second manager owns it, even if no value differs.
    const isRetained = !body.metadata.annotations?.[RETAINED_FIELD] || appliedBy(live, RETAINING_MANAGER).length > 0;
    if (isRetained && isApplied(compared, live, appliedBy(live, FIELD_MANAGER)[0]?.fieldsV1)) return undefined;
    // Include the resourceVersion, so that the write fails if the object was scaled or replaced since it was read.
    return withPath(body, ["metadata", "resourceVersion"], live.metadata.resourceVersion) as KubeObject;
  }

  async apply(target: ResourceTarget, body: KubeObject, signal: AbortSignal): Promise<KubeObject> {
    const { kube } = this.#deps;
    const written = await kube.apply(target, body, { force: true, signal });
    const path = body.metadata.annotations?.[RETAINED_FIELD]?.split(".");
    if (path === undefined) return written;
    // Server-side apply keeps a field while a second manager owns it. The UID keeps this from creating an object.
    const { name, uid } = written.metadata;
    const identity = { apiVersion: body.apiVersion, kind: body.kind, metadata: { name, uid } };
    const retained = withPath(identity, path, getPath(body, ...path)) as KubeObject;
    return kube.apply(target, retained, { fieldManager: RETAINING_MANAGER, force: true, signal });
  }

  /** The label alone is not enough: other controllers copy labels to the objects that they derive from ours. */
  owns(live: KubeObject): boolean {
    const { labels, deletionTimestamp } = live.metadata;
    return (
      labels?.[MANAGED_BY] === this.#deps.instance &&
      appliedBy(live, FIELD_MANAGER).length > 0 &&
      deletionTimestamp === undefined
    );
  }

  /** An object that names no owner besides the configuration may come from any source. */
  mayComeFrom({ metadata }: KubeObject, { kind, namespace, name }: ObjectName): boolean {
    const owners = asList(metadata["ownerReferences"]).filter(
      (each) => getPath(each, "kind") !== "HAProxyTemplateConfig",
    );
    const isSource = (owner: unknown): boolean => getPath(owner, "kind") === kind && getPath(owner, "name") === name;
    return owners.length === 0 || (metadata.namespace === namespace && owners.some(isSource));
  }

  remove(
    target: ResourceTarget,
    { metadata: { name, resourceVersion = "" } }: KubeObject,
    _scope: Scope,
    signal: AbortSignal,
  ): Promise<void> {
    return this.#deps.kube.delete(target, name, { resourceVersion, signal });
  }

  /** Objects in the configuration's namespace get their own watch, so that a Role is enough for them. */
  #addressOf(object: KubeObject): ObjectAddress {
    const {
      apiVersion,
      kind,
      metadata: { name, namespace = "" },
    } = object;
    return {
      scope: { apiVersion, kind, ...(namespace === this.#deps.namespace && { namespace }) },
      namespace,
      name,
      isPartial: isPartial(object),
    };
  }

  #withOwner(object: KubeObject): KubeObject {
    const config = this.#deps.configMetadata();
    if (config === undefined || config["deletionTimestamp"] !== undefined) {
      throw new ControllerError("not applied: the HAProxyTemplateConfig was deleted");
    }
    const labelled = withPath(object, ["metadata", "labels", MANAGED_BY], this.#deps.instance) as KubeObject;
    // Set no owner across namespaces, because Kubernetes would garbage-collect the object.
    if (object.metadata.namespace !== this.#deps.namespace) return labelled;
    const others = asList(object.metadata["ownerReferences"]).filter((owner) => getPath(owner, "uid") !== config.uid);
    // Kubernetes allows only one owner reference with `controller: true`.
    const controller = !others.some((owner) => getPath(owner, "controller") === true);
    const owner = {
      apiVersion: API_VERSION,
      kind: "HAProxyTemplateConfig",
      name: config.name,
      uid: config.uid,
      controller,
    };
    return withPath(labelled, ["metadata", "ownerReferences"], [...others, owner]) as KubeObject;
  }
}

/** Drops the annotations that only direct the write, and the server-set metadata that a copy of a watched object has. */
function withoutUnappliedFields(object: KubeObject): KubeObject {
  const { name, namespace, labels, annotations, ownerReferences, finalizers } = object.metadata;
  const {
    [OWNERSHIP]: _ownership,
    [UPDATE_ONLY]: _updateOnly,
    [IMMUTABLE_FIELD]: _immutable,
    ...kept
  } = annotations ?? {};
  const fields = Object.entries({ namespace, labels, annotations: kept, ownerReferences, finalizers });
  return {
    ...object,
    metadata: { name, ...Object.fromEntries(fields.filter(([, value]) => Object.keys(value ?? {}).length > 0)) },
  };
}

function withLiveValue(body: KubeObject, live: KubeObject, field: string): KubeObject {
  const path = parseJsonPath(field).segments.map((segment) => {
    if (segment.type === "all") {
      throw new ControllerError(`createOnlyFields: ${field} must name a single field, without [*]`);
    }
    return segment.type === "key" ? segment.key : String(segment.index);
  });
  return getPath(body, ...path) === undefined ? body : (withPath(body, path, getPath(live, ...path)) as KubeObject);
}

/** Predicts what the cluster would hold once manifests are applied, without sending them to it. */
import { hash } from "node:crypto";
import { isRecord } from "../../../common/json.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isService } from "../../input/model/pods.ts";
import { describeObject } from "../../input/model/references.ts";

/** The API server assigns these fields of a Service, unless its manifest has them. */
const ASSIGNED_FIELDS = new Set(["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"]);

/** Knative has a kind `Service` too. */
export const identifyObject = (object: KubeObject): string =>
  `${object.apiVersion.replace(/\/?[^/]*$/, "")} ${describeObject(object)}`;

function keepAssignedFields({ spec }: KubeObject, stored: KubeObject): unknown {
  if (!isRecord(spec) || !isRecord(stored.spec) || spec["type"] === "ExternalName") return spec;
  const assigned = Object.entries(stored.spec).filter(([field]) => ASSIGNED_FIELDS.has(field));
  return { ...Object.fromEntries(assigned), ...spec };
}

/**
 * Age decides conflicts between routes, so it comes from the cluster like the status, whatever the manifest says. A new
 * object is the youngest.
 */
export function applyManifest(manifest: KubeObject, stored: KubeObject | undefined, now: Date): KubeObject {
  const { status: _, ...content } = manifest;
  const {
    uid = hash("md5", identifyObject(manifest)),
    creationTimestamp = now.toISOString().replace(/\.\d+Z$/, "Z"),
    generation = 1,
  } = stored?.metadata ?? { name: manifest.metadata.name };
  return {
    ...content,
    metadata: { ...manifest.metadata, uid, creationTimestamp, generation },
    ...(stored !== undefined && isService(manifest) && { spec: keepAssignedFields(manifest, stored) }),
    ...(stored?.["status"] !== undefined && { status: stored["status"] }),
  };
}

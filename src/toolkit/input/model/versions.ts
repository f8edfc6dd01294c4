/** A version is one state of the user's files. `haptic diff` has an old and a new one, and other commands only one. */
import type { KubeObject } from "../../../engine/stores/index.ts";
import type { Loaded } from "../loading.ts";
import { allWatches, watchesKind } from "../resources.ts";
import { readSetting } from "./classes.ts";
import type { CertificateReference } from "./references.ts";

export interface Version {
  readonly loaded: Loaded;
  /** The objects of `loaded.resources`, with their namespaces. */
  readonly objects: readonly KubeObject[];
}

/** Kinds that may come without a schema. */
const CLUSTER_SCOPED = new Set(["GatewayClass", "ClusterTrustBundle"]);

export function toVersion(loaded: Loaded): Version {
  const objects = loaded.resources.map(({ object }) => {
    const { namespace = loaded.namespace, ...metadata } = object.metadata;
    const isNamespaced = loaded.api.kindOf(object)?.namespaced ?? !CLUSTER_SCOPED.has(object.kind);
    return { ...object, metadata: isNamespaced ? { ...metadata, namespace } : metadata };
  });
  return { loaded, objects };
}

export function listDefaultCertificate(spec: Loaded["spec"]): CertificateReference[] {
  const namespace = readSetting(spec, "defaultCertificate.namespace");
  const name = readSetting(spec, "defaultCertificate.name");
  return namespace === undefined || name === undefined ? [] : [{ namespace, name, hosts: [] }];
}

/** The objects that the configuration watches, in the API versions that it watches. */
export function keepWatched(
  objects: readonly KubeObject[],
  { spec, api }: Pick<Loaded, "spec"> & Partial<Loaded>,
): KubeObject[] {
  const watches = allWatches(spec);
  return objects.flatMap((object) => {
    const watch = watches.find((each) => watchesKind(each, object, api));
    return watch === undefined ? [] : { ...object, apiVersion: watch.target.apiVersion };
  });
}

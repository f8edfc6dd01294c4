/**
 * Stands in for the objects that a tenant's routes need, and that the tenant may not read. An object that is known to
 * be missing stays missing, because that is often the answer.
 */
import type { HAProxyTemplateConfigSpec } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { createGrant, listAuthServices } from "../../input/model/auth-services.ts";
import { assumeClasses, readSetting } from "../../input/model/classes.ts";
import { createGateways } from "../../input/model/gateways.ts";
import { describeAssumed } from "../../input/model/notes.ts";
import { assumePods, isService } from "../../input/model/pods.ts";
import {
  describeObject,
  isGatewayApi,
  keyOf,
  listBackends,
  listCertificates,
  listParents,
} from "../../input/model/references.ts";
import { createNamespaces, createServices } from "../../input/model/stand-ins.ts";
import { keepWatched } from "../../input/model/versions.ts";
import { makeUpSecrets } from "../assumed-secrets.ts";
import type { ReadableObjects } from "./readable-objects.ts";

export interface AssumedObjects {
  readonly objects: readonly KubeObject[];
  /** Each line completes "assuming …". */
  readonly assumptions: readonly string[];
}

/** The grants that the object's references to other namespaces need. */
function createGrants(object: KubeObject): KubeObject[] {
  if (!isGatewayApi(object)) return [];
  return [
    ...listBackends(object).map((service) => createGrant(object, "Service", service)),
    ...listCertificates([object]).map((secret) => createGrant(object, "Secret", secret)),
  ].filter(({ metadata }) => metadata.namespace !== object.metadata.namespace);
}

/** `installed` are the objects of the chart, if Helm values describe it. */
export async function assumeUnreadable(
  readable: ReadableObjects,
  spec: HAProxyTemplateConfigSpec,
  installed: readonly KubeObject[],
  now: Date,
): Promise<AssumedObjects> {
  const all = [...readable.objects];
  const present = new Set(all.map(describeObject));
  const isUnknown = (kind: string, name: KubeObject["metadata"]): boolean =>
    !readable.isKnown(kind, name) && !present.has(keyOf(kind, name));
  /** Returns the candidates that it has added. */
  const add = (candidates: readonly KubeObject[]): KubeObject[] => {
    const distinct = new Map(keepWatched(candidates, { spec }).map((each) => [describeObject(each), each]));
    const added = [...distinct.values()].filter(({ kind, metadata }) => isUnknown(kind, metadata));
    for (const object of added) {
      all.push(object);
      present.add(describeObject(object));
    }
    return added;
  };

  // Each step also provides for the objects that the earlier ones have added.
  add(installed);
  const className = readSetting(spec, "gatewayClass.name");
  const gateways = add(className === undefined ? [] : createGateways(all.flatMap(listParents), className));
  const classes = add(assumeClasses(all, spec));
  const grants = add(all.flatMap(createGrants));
  const services = add(createServices([...all.flatMap(listBackends), ...listAuthServices(all, spec)]));

  const withoutSlices = all.filter((each) => isService(each) && isUnknown("EndpointSlice", each.metadata));
  const indexOf = (service: KubeObject): number => withoutSlices.indexOf(service);
  const slices = add(assumePods(withoutSlices, { history: [], assumed: new Set(withoutSlices), indexOf }).slices);

  const secrets = await makeUpSecrets(all, spec, (name) => isUnknown("Secret", name), now);
  const credentials = add(secrets.credentials);
  const certificates = add(secrets.certificates);

  // Only the labels of a namespace with routes or Gateways have an effect.
  const namespaces = add(createNamespaces(all.filter(({ kind }) => kind !== "Secret")));
  const described = [classes, gateways, namespaces, grants, services, slices, certificates].flat();
  return {
    objects: all.slice(readable.objects.length),
    assumptions: [
      ...describeAssumed(described, "which you may not read"),
      ...credentials.map((secret) => `valid content in the ${describeObject(secret)}, which you may not read`),
    ],
  };
}

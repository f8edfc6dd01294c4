/**
 * Decides in which version a resource is served. Discovery can omit a resource that exists, for example while an API
 * server starts, so its silence alone never makes a resource absent.
 */
import { KubeError } from "../../common/errors.ts";
import {
  candidateVersions,
  type Condition,
  qualifiedResource,
  type WatchedResource,
} from "../../engine/config/index.ts";
import type { KubeClient, ResourceTarget } from "../../adapters/kube/types.ts";
import type { KubeObject } from "../../engine/stores/types.ts";

export const CRDS = { apiVersion: "apiextensions.k8s.io/v1", resource: "customresourcedefinitions" };

interface Crd extends KubeObject {
  readonly spec: { readonly versions: readonly { readonly name: string; readonly served: boolean }[] };
  readonly status?: { readonly conditions?: readonly Condition[] | null };
}

/** The API version of each resource (`plural.group`) that the pods' plan uses; undefined if there is no record. */
export type ReadUsedVersions = (signal: AbortSignal) => Promise<Readonly<Record<string, string>> | undefined>;

export interface ServedVersion {
  /** Undefined if the resource is absent. */
  readonly apiVersion: string | undefined;
  /** Why a resource that discovery omits does not count as absent. */
  readonly doubt?: string;
}

function isServedBy({ spec, status }: Crd, apiVersion: string): boolean {
  const isEstablished = status?.conditions?.some((each) => each.type === "Established" && each.status === "True");
  return isEstablished === true && spec.versions.some(({ name, served }) => served && apiVersion.endsWith(`/${name}`));
}

function returnKubeError(error: unknown): KubeError {
  if (error instanceof KubeError) return error;
  throw error;
}

export interface VersionLookup {
  readonly kube: KubeClient;
  readonly readUsed: ReadUsedVersions;
  /** These are known to be custom resources, so a missing CRD confirms their absence. */
  readonly deletedCrds: readonly string[];
  readonly signal: AbortSignal;
}

/** For an entry of which discovery lists no version. Rejects if the answer cannot be known. */
export async function findUndiscovered(entry: WatchedResource, lookup: VersionLookup): Promise<ServedVersion> {
  const nameOf = (apiVersion: string): string => qualifiedResource({ apiVersion, resource: entry.resources });
  for (const [name, versions] of Map.groupBy(candidateVersions(entry), nameOf)) {
    const found = await findInGroup(name, entry.resources, versions, lookup);
    if (found !== undefined) return found;
  }
  return { apiVersion: undefined };
}

async function findInGroup(
  name: string,
  resource: string,
  versions: readonly string[],
  lookup: VersionLookup,
): Promise<ServedVersion | undefined> {
  const { kube, readUsed, deletedCrds, signal } = lookup;
  // An empty list confirms the absence. A 404 for the CRD could come from the same fault as the gap in discovery.
  const crds = await kube.list(CRDS, { fieldSelector: `metadata.name=${name}` }, signal).catch(returnKubeError);
  const isUnreadable = crds instanceof KubeError;
  const crd = isUnreadable ? undefined : (crds.items[0] as Crd | undefined);
  let isUnconfirmed = false;
  for (const apiVersion of versions) {
    const isServed = crd === undefined ? await canList({ apiVersion, resource }, lookup) : isServedBy(crd, apiVersion);
    if (isServed) return { apiVersion, doubt: "it is installed. Check the API servers and any proxy before them" };
    isUnconfirmed ||= isServed === undefined;
  }
  if (!isUnreadable && crd === undefined && (!isUnconfirmed || deletedCrds.includes(name))) return undefined;
  const used = await readUsed(signal);
  if (isUnreadable && used === undefined && crds.status !== 403 && crds.status !== 404) throw crds;
  if (used?.[name] === undefined) return undefined;
  const doubt =
    crd === undefined
      ? `its removal cannot be confirmed. Let the controller list ${isUnreadable ? CRDS.resource : name}, or stop watching it`
      : "its CRD exists. Serve one of the watched versions, or delete the CRD";
  return { apiVersion: versions.find((version) => version === used[name]) ?? versions[0], doubt };
}

/** Built-in and aggregated resources have no CRD. Undefined if the request failed without telling. */
async function canList(target: ResourceTarget, { kube, signal }: VersionLookup): Promise<boolean | undefined> {
  // The selector matches no object.
  const options = { fieldSelector: "metadata.name=-", metadataOnly: true };
  const result = await kube.list(target, options, signal).catch(returnKubeError);
  if (!(result instanceof KubeError)) return true;
  // Authorization comes first, and an uninstalled kind often takes its permissions with it.
  return result.status === 404 || result.status === 403 ? false : undefined;
}

/**
 * The cluster around a user's files: what the platform and Kubernetes would add to them. Not for live state.
 *
 * Files with only an Ingress for the Service `web`, for example, get an IngressClass. With `standIns` they also get the
 * Namespace, that Service, an EndpointSlice with one pod, and the TLS Secret that the Ingress names.
 */
import type { SourcePosition } from "../../../engine/config/index.ts";
import type { KubeObject, StoreSet } from "../../../engine/stores/index.ts";
import { inNamespace, type Loaded, withPosition } from "../loading.ts";
import type { ReportedProblem } from "../problems.ts";
import { loadStores } from "../resources.ts";
import { assumeClasses, findUnserved, type Unserved } from "./classes.ts";
import { listAuthServices } from "./auth-services.ts";
import {
  ASSUMING,
  describeAssumed,
  describeAuthServices,
  describeDuplicates,
  describeSource,
  describeUnserved,
} from "./notes.ts";
import { assumePods, isService } from "./pods.ts";
import { describeObject, keyOf } from "./references.ts";
import { keepWatched, toVersion, type Version } from "./versions.ts";
import { assumeShared, type ModelOptions } from "./shared-objects.ts";
import { isEncrypted, type Provided, provideSecrets, withDecrypted } from "./provided-secrets.ts";

export interface ClusterModel {
  /** Includes the assumed objects. */
  readonly loaded: Loaded;
  /** The objects of `loaded.resources`, with their namespaces. */
  readonly objects: readonly KubeObject[];
  /** Of the objects in the files, by `Kind namespace/name`. */
  readonly positions: ReadonlyMap<string, SourcePosition>;
  readonly stores: StoreSet;
  readonly warnings: readonly ReportedProblem[];
  readonly assumed: readonly string[];
  /** The files and objects that had no effect, each with the reason. */
  readonly unused: readonly string[];
  /** The Ingresses, Gateways and routes whose class is not ours, or whose parent is missing. */
  readonly unserved: readonly KubeObject[];
  /** Those of `unserved` that a cluster may serve. */
  readonly undecided: readonly Unserved[];
}

/** What the models of all versions have in common. */
interface Common {
  readonly options: ModelOptions;
  /** The objects that are assumed for all versions. */
  readonly shared: readonly KubeObject[];
  /** Those, and the objects of all versions. */
  readonly everything: readonly KubeObject[];
  /** A Service's number, which selects the address of its pod. */
  readonly indexOf: (service: KubeObject) => number;
}

const POSITION = { file: "the assumed objects", line: 1 };

/** The assumed objects that the configuration watches, without those that are among the `known` ones. */
function listMissing(given: Loaded, known: readonly KubeObject[], { shared, everything }: Common): KubeObject[] {
  const defined = new Set(known.map(describeObject));
  const candidates = keepWatched([...assumeClasses(everything, given.spec), ...shared], given);
  return candidates.filter((object) => !defined.has(describeObject(object)));
}

/** Of several objects with one name, the last counts. */
function dropDuplicates(objects: readonly KubeObject[]): KubeObject[] {
  const byName = new Map(objects.map((each) => [each.apiVersion + describeObject(each), each]));
  return [...byName.values()];
}

/** `history` has the objects of this version and of the earlier one. */
function modelVersion(
  version: Version,
  history: readonly KubeObject[],
  provided: readonly Provided[],
  common: Common,
): ClusterModel {
  const { options, indexOf } = common;
  const { loaded: given, objects } = withDecrypted(version, provided);
  // `objects` has one entry for each of `given.resources`, in the same order.
  const positions = new Map(objects.map((object, at) => [describeObject(object), given.resources[at]!.position]));

  // Add what a cluster would have besides the files: provided Secrets, shared objects, and endpoints for the Services.
  const secrets = provided.filter(({ source }) => !isEncrypted(source)).map(({ secret }) => secret);
  const missing = listMissing(given, [...history, ...secrets], common);
  const present = dropDuplicates([...objects, ...missing]);
  const pods = assumePods(options.standIns ? present : [], { history, assumed: new Set(missing), indexOf });
  const added = [...missing, ...keepWatched(pods.slices, given)];

  const resources = [...added, ...secrets].map((object) => withPosition(object, POSITION));
  const loaded = { ...given, resources: [...resources, ...given.resources] };
  // Workloads and the sources of Secrets have an effect, although no template reads them.
  const used = pods.used.union(new Set(provided.map(({ source }) => describeObject(source.object))));
  const isUsed = (object: KubeObject): boolean => used.has(describeObject(inNamespace(object, given.namespace)));
  const { stores, notes, warnings } = loadStores(loaded, isUsed);

  const ofGuards = options.guardInputs ? listAuthServices(objects, given.spec) : [];
  const authKeys = new Set(ofGuards.map((each) => keyOf("Service", each)));
  const authServices = missing.filter((object) => authKeys.has(describeObject(object)));
  const sourceNotes = provided.map(({ source, secret }) => describeSource(source, secret));
  const unserved = findUnserved(present, given.spec);
  return {
    loaded,
    objects: [...added, ...secrets, ...objects],
    positions,
    stores,
    warnings,
    assumed: [describeAssumed(added), describeAuthServices(authServices), sourceNotes, pods.gaps].flat(),
    unused: [...notes, ...describeDuplicates(given.resources, objects), ...describeUnserved(unserved)],
    unserved: unserved.map(({ object }) => object),
    undecided: unserved.filter(({ isCertain }) => !isCertain),
  };
}

async function modelAll(inputs: readonly Loaded[], options: ModelOptions): Promise<ClusterModel[]> {
  const versions = inputs.map(toVersion);
  // oxlint-disable-next-line haptic/no-ambient-time -- the default of the option
  const now = new Date(options.now ?? Date.now());
  const shared = await assumeShared(versions, options, now);
  const provided = options.guardInputs ? await provideSecrets(versions, now) : [];
  const everything = [...versions.flatMap(({ objects }) => objects), ...shared];
  const services = new Set(everything.filter(isService).map(describeObject));
  const indexes = new Map([...services].sort().map((key, index) => [key, index]));
  const indexOf = options.indexOf ?? ((service: KubeObject): number => indexes.get(describeObject(service))!);
  return versions.map((version, index) => {
    const history = versions.slice(0, index + 1).flatMap(({ objects }) => objects);
    return modelVersion(version, history, provided[index] ?? [], { options, shared, everything, indexOf });
  });
}

/** Throws InputError. */
export async function modelCluster(loaded: Loaded, options: ModelOptions): Promise<ClusterModel> {
  return (await modelAll([loaded], options))[0]!;
}

/** An object that only the old version defines was deleted, so the new one does not assume it. Throws InputError. */
export async function modelVersions(
  before: Loaded,
  after: Loaded,
  options: ModelOptions,
): Promise<[ClusterModel, ClusterModel]> {
  return (await modelAll([before, after], options)) as [ClusterModel, ClusterModel];
}

/** The lines to print, without the warnings. */
export function describeModel({ assumed, unused }: Pick<ClusterModel, "assumed" | "unused">): string[] {
  return [...assumed.map((line) => ASSUMING + line), ...unused.map((line) => `left out: ${line}`)];
}

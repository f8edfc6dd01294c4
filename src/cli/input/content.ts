/** Loads what `explain` and `routes` examine, from files or from a cluster. */
import { KubeError, UsageError } from "../../common/errors.ts";
import { isRouteKind } from "../../toolkit/deployment/index.ts";
import { type Cluster, withCluster } from "../../toolkit/input/cluster.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { describeModel, modelCluster } from "../../toolkit/input/model/cluster-model.ts";
import { allWatches, watchesKind } from "../../toolkit/input/resources.ts";
import type { FlagValues } from "../program/command.ts";
import { clusterFlags, fileFlag } from "../program/flags.ts";
import { applicationFlags, loadApplication } from "./application.ts";
import { type Content, fromTenant, releaseFlags, selectAccess } from "./cluster-content.ts";
import { CLUSTER_FLAGS, readsCluster } from "./content-source.ts";

export const contentFlags = {
  file: { ...fileFlag, help: "File or directory with manifests, and optionally a configuration; - is standard input" },
  ...applicationFlags,
  ...releaseFlags,
  ...clusterFlags("Namespace of the release or of your routes, and of objects in files without one"),
} as const;

export type ContentFlags = FlagValues<typeof contentFlags>;

interface Options<T> {
  readonly command: "explain" | "routes";
  /** Reads a release for its operator. `cluster` selects the release's namespace. */
  readonly readRelease: (cluster: Cluster, configName: string | undefined) => Promise<T>;
  /** For files, also assumes the Secrets and auth Services that guards need. */
  readonly guardInputs?: boolean;
}

async function fromFiles(given: Loaded, guardInputs = false): Promise<Content> {
  const model = await modelCluster(given, { standIns: true, guardInputs });
  const { loaded, stores, warnings, objects } = model;
  const watches = allWatches(loaded.spec);
  const unwatched = objects
    .filter((object) => isRouteKind(object.kind) && !watches.some((watch) => watchesKind(watch, object, loaded.api)))
    .map((object) => ({ object, reason: "the configuration does not watch its kind", isCertain: false }));
  const undecided = [...model.undecided, ...unwatched];
  const notes = [...describeModel(model), ...warnings.map(({ text }) => text)];
  return { loaded, watches, stores, schemas: loaded.schemas, notes, undecided };
}

async function fromAnyCluster<T>(
  cluster: Cluster,
  flags: ContentFlags,
  { readRelease }: Options<T>,
): Promise<Content | T> {
  const { signal } = new AbortController();
  const access = await selectAccess(cluster, flags, signal);
  if (access.role === "tenant") return fromTenant(cluster, access.config, flags.values, signal);
  const { namespace = cluster.namespace, name = flags["crd-name"] } =
    access.role === "operator" ? access.config.metadata : {};
  try {
    return await readRelease({ ...cluster, namespace }, name);
  } catch (error) {
    if (!(error instanceof KubeError && error.status === 403)) throw error;
    const hint = `For a prediction, pass the namespace of your routes with -n, and --release-namespace ${namespace}.`;
    throw new KubeError("HAPTIC_E_KUBE_FORBIDDEN", error.message, { status: error.status, hint });
  }
}

export async function loadContent<T>(flags: ContentFlags, options: Options<T>): Promise<Content | T> {
  const isGiven = (name: keyof ContentFlags): boolean => [flags[name] ?? []].flat().length > 0;
  if (readsCluster(options.command, isGiven)) {
    return withCluster(flags, (cluster) => fromAnyCluster(cluster, flags, options));
  }
  if (CLUSTER_FLAGS.some(isGiven)) {
    throw new UsageError("-f and --library cannot be combined with the flags that select a cluster");
  }
  const content = await fromFiles(loadApplication(flags.file, flags), options.guardInputs);
  if (isGiven("file") || isGiven("library")) return content;
  const note = "only the chart's objects are read; add your routes with -f, or from a cluster with -n and a kubeconfig";
  return { ...content, notes: [note, ...(content.notes ?? [])] };
}

/** Reads a configuration and its objects from a cluster: all of them for an operator, or a tenant's own. */
import { UsageError } from "../../common/errors.ts";
import {
  type Assembled,
  checkStructure,
  type HAProxyTemplateConfig,
  objectName,
  toTemplateSources,
} from "../../engine/config/index.ts";
import { readResourceSchemas } from "../../controller/index.ts";
import {
  type Access,
  type Deployment,
  findAccess,
  type Platform,
  type Prediction,
  readDeployment,
  readTenant,
} from "../../toolkit/deployment/index.ts";
import { type Cluster, getConfig, listLibraries, mergeLibraries } from "../../toolkit/input/cluster.ts";
import type { Unserved } from "../../toolkit/input/model/classes.ts";
import { assertValid } from "../../toolkit/input/problems.ts";
import { allWatches } from "../../toolkit/input/resources.ts";
import { ClusterSides } from "../diff/cluster-sides.ts";
import type { SideContent } from "../diff/rendering.ts";
import type { FlagValues } from "../program/command.ts";
import { loadApplication, valuesFlag } from "./application.ts";

export interface Content extends SideContent {
  /** Undefined if the objects come from files, or for a tenant. */
  readonly deployment?: Deployment;
  /** Only for a tenant. */
  readonly prediction?: Prediction;
  /** Only for files: the objects that are left out, although a cluster may serve them. */
  readonly undecided?: readonly Unserved[];
}

/** The flags that select a configuration. */
export const releaseFlags = {
  values: valuesFlag,
  "release-namespace": {
    value: "name",
    help: "Predict the routes of your namespace with the configuration in this one",
  },
  "crd-name": { value: "name", help: "Name of the HAProxyTemplateConfig, if the namespace has several" },
} as const;

export type ReleaseFlags = FlagValues<typeof releaseFlags>;

export async function selectAccess(cluster: Cluster, flags: ReleaseFlags, signal: AbortSignal): Promise<Access> {
  const selection = { configName: flags["crd-name"], releaseNamespace: flags["release-namespace"] };
  if (flags.values.length === 0) return findAccess(cluster, selection, signal);
  if ((selection.configName ?? selection.releaseNamespace) !== undefined) {
    throw new UsageError("--values cannot be combined with --release-namespace or --crd-name");
  }
  return { role: "tenant", config: undefined };
}

export async function mergeConfig({ kube }: Cluster, config: HAProxyTemplateConfig): Promise<Assembled> {
  const merged = mergeLibraries(config, await listLibraries({ kube, namespace: config.metadata.namespace! }));
  assertValid(checkStructure(config, merged));
  return merged;
}

export function listConfigNotes(config: HAProxyTemplateConfig | undefined): string[] {
  if (config?.status?.validationStatus !== "Invalid") return [];
  return [`${objectName(config)} was rejected: the cluster still serves the previous one`];
}

/** `cluster` selects the release's namespace. */
export async function fromCluster(cluster: Cluster, name: string | undefined): Promise<Content> {
  const config = await getConfig(cluster, name);
  return {
    ...(await new ClusterSides(cluster).read(await mergeConfig(cluster, config))),
    deployment: await readDeployment({ ...cluster, configName: config.metadata.name }, new AbortController().signal),
    notes: listConfigNotes(config),
  };
}

const DEFAULTS_ASSUMED =
  "the default libraries and settings. If the platform changes them, pass its Helm values with --values, " +
  "or have your group added to rbac.configReaderGroups";

function loadPlatform(values: readonly string[]): Platform {
  const { merged, resources } = loadApplication([], { values, library: [], recursive: false, "schema-dir": [] });
  const objects = resources.map(({ object }) => object);
  if (values.length === 0) {
    return {
      merged,
      objects,
      description: "the default configuration",
      assumptions: [DEFAULTS_ASSUMED],
      isGuessed: true,
    };
  }
  const assumptions = ["that the release runs this version of HAPTIC with these Helm values"];
  return { merged, objects, description: `the Helm values in ${values.join(", ")}`, assumptions };
}

/** `cluster` selects the tenant's namespace. Without `config`, it takes the Helm values or the defaults. */
export async function fromTenant(
  cluster: Cluster,
  config: HAProxyTemplateConfig | undefined,
  values: readonly string[],
  signal: AbortSignal,
): Promise<Content & { readonly prediction: Prediction }> {
  const platform = config && {
    merged: await mergeConfig(cluster, config),
    description: objectName(config),
    objects: [],
    assumptions: [],
  };
  const { assembled, stores, prediction } = await readTenant(
    cluster,
    platform ?? loadPlatform(values),
    Date.now(),
    signal,
  );
  const { spec, strippedSnippets } = assembled;
  return {
    loaded: { spec, strippedSnippets, sources: toTemplateSources(assembled, []) },
    watches: allWatches(spec),
    stores,
    schemas: (await readResourceSchemas(cluster.kube, spec, signal)).schemas,
    prediction,
    notes: [...listConfigNotes(config), ...prediction.notes],
  };
}

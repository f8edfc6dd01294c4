/** Reads the Ingresses and the configuration that serves them, from files or from a cluster. */
import { KubeError, UsageError } from "../../common/errors.ts";
import { API_VERSION, CONFIG_KIND, LIBRARY_KIND, loadRepository, type LoadedObject } from "../../config/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import type { KubeObject } from "../../stores/index.ts";
import { listLibraries } from "../../input/cluster.ts";
import { asLoaded, fromCluster, fromFiles } from "../check/input.ts";
import type { Input, Rules } from "../check/types.ts";
import { isMember } from "./installation.ts";
import { idOf } from "./stand-ins.ts";

export interface Source {
  readonly input: Input;
  /** A HAProxyTemplateConfig and its libraries, or nothing. */
  readonly members: readonly LoadedObject[];
}

export function readFiles(
  paths: readonly string[],
  rules: Rules,
  namespace: string | undefined,
  recursive = false,
): Source {
  const files = loadRepository(paths, recursive);
  return { input: fromFiles(files, rules, namespace), members: files.objects.filter(isMember) };
}

/** `wanted` is `NAME` or `NAMESPACE/NAME`. Without it, the cluster must have at most one configuration. */
async function readConfiguration(kube: KubeClient, wanted: string | undefined): Promise<KubeObject[]> {
  const { items } = await kube
    .list({ apiVersion: API_VERSION, resource: "haproxytemplateconfigs" })
    .catch((error: unknown) => {
      if (error instanceof KubeError && error.status === 404) return { items: [] };
      if (!(error instanceof KubeError && error.status === 403)) throw error;
      throw new UsageError(
        `listing ${CONFIG_KIND} objects is forbidden`,
        "Pass the release's Helm values with --values.",
      );
    });
  const found = items.filter((each) => wanted === undefined || [idOf(each), each.metadata.name].includes(wanted));
  if (found.length === 0 && wanted === undefined) return [];
  if (found.length !== 1)
    throw new UsageError(
      `the cluster has ${found.length} ${CONFIG_KIND} objects${wanted === undefined ? "" : ` named ${wanted}`}`,
      `Select one with --crd-name: ${items.map(idOf).join(", ")}.`,
    );
  const libraries = await listLibraries({ kube, namespace: found[0]!.metadata.namespace ?? "" });
  const withKind = (kind: string) => (object: KubeObject) => ({ ...object, apiVersion: API_VERSION, kind });
  return [...found.map(withKind(CONFIG_KIND)), ...libraries.map(withKind(LIBRARY_KIND))];
}

/** With `configuration` false, only the Ingresses and what they refer to are read. */
export async function readCluster(
  kube: KubeClient,
  rules: Rules,
  namespace: string | undefined,
  configuration: string | undefined | false,
): Promise<Source> {
  const members = configuration === false ? [] : await readConfiguration(kube, configuration);
  return {
    input: await fromCluster(kube, rules, namespace),
    members: members.map((each) => asLoaded(each, "the cluster")),
  };
}

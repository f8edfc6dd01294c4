/** Finds the files whose routes `haptic routes` lists: the published ones, or else a render. */
import type { Basis } from "../../diagnosis/explain/basis.ts";
import { listRejections } from "../../diagnosis/explain/index.ts";
import { PODS_UNCHECKED, readDeployment } from "../../toolkit/deployment/index.ts";
import { type Cluster, getConfig } from "../../toolkit/input/cluster.ts";
import { settingsOf } from "../../toolkit/input/settings.ts";
import type { RouteSource } from "../../toolkit/route-list/index.ts";
import { listChartSecrets } from "./application.ts";
import { type Content, fromCluster, listConfigNotes, mergeConfig } from "./cluster-content.ts";
import { type ContentFlags, loadContent } from "./content.ts";
import { httpSources } from "./http.ts";
import { renderSubject } from "./subject.ts";

interface RouteInput {
  readonly source: RouteSource;
  /** Only the routes of this namespace are wanted. */
  readonly namespace?: string | undefined;
  readonly basis: Basis;
  readonly notChecked: readonly string[];
  readonly notes: readonly string[];
}

type RouteFlags = ContentFlags & { readonly fetch: boolean };

/** Unlike a render, this needs no permission outside the release's namespace. Undefined if nothing can be read. */
async function fromPublished(cluster: Cluster, name: string | undefined): Promise<RouteInput | undefined> {
  const config = await getConfig(cluster, name);
  const { signal } = new AbortController();
  const { published, notChecked } = await readDeployment({ ...cluster, configName: config.metadata.name }, signal);
  if (published === undefined) return undefined;
  const { spec } = await mergeConfig(cluster, config);
  const description = `the deployed files in HAProxyCfg ${cluster.namespace}/${published.cfg.metadata.name}`;
  return {
    source: { plan: published.plan, settings: settingsOf(spec) },
    basis: { source: "deployed", description },
    notChecked,
    notes: listConfigNotes(config),
  };
}

async function fromRender(content: Content, { fetch, values }: RouteFlags): Promise<RouteInput> {
  const { loaded, undecided, prediction } = content;
  const notes = [...(content.notes ?? [])];
  const external = httpSources(fetch, (note) => notes.push(note));
  const { outcome, facts } = await renderSubject(content, undefined, external);
  const { plan, effects } = outcome.result!;
  const faults = listRejections(outcome);
  const chartSecrets = listChartSecrets(values);
  return {
    source: { plan, effects, faults, chartSecrets, settings: settingsOf(loaded.spec), undecided, prediction },
    namespace: prediction?.namespace,
    basis: facts!.basis,
    notChecked: facts!.notChecked.filter((line) => line !== PODS_UNCHECKED),
    notes,
  };
}

export async function loadRoutes(flags: RouteFlags): Promise<RouteInput> {
  const readRelease = async (cluster: Cluster, name: string | undefined): Promise<RouteInput> => {
    const input = (await fromPublished(cluster, name)) ?? (await fromRender(await fromCluster(cluster, name), flags));
    // Only the flag narrows the list. The context's namespace must not hide routes from an audit.
    return { ...input, namespace: flags.namespace === cluster.namespace ? undefined : flags.namespace };
  };
  const loaded = await loadContent(flags, { command: "routes", readRelease, guardInputs: true });
  return "source" in loaded ? loaded : fromRender(loaded, flags);
}

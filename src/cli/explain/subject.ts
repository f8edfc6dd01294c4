/** Compiles and renders the configuration that `haptic explain` examines. */
import { checkStructure, MAIN_TEMPLATE, objectName, PODS_ALIAS } from "../../engine/config/index.ts";
import { createSubject, type Deployment, readDeployment } from "../../toolkit/deployment/index.ts";
import type { Subject } from "../../diagnosis/explain/index.ts";
import { capabilitiesOf, createChecker, createSpawner, type LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import { type ExternalSource, type RenderContext, traceOrigins } from "../../engine/render/index.ts";
import { ClusterSides } from "../diff/cluster-sides.ts";
import type { SideContent } from "../diff/rendering.ts";
import { type Cluster, getConfig, listLibraries, mergeLibraries } from "../../toolkit/input/cluster.ts";
import { compile } from "../../toolkit/input/compile.ts";
import { InputError } from "../../common/input-error.ts";
import { assertValid, ofTemplate } from "../../toolkit/input/problems.ts";
import { shortenPath } from "../render/explain-lines.ts";

export interface Content extends SideContent {
  /** Undefined if the objects come from files. */
  readonly deployment?: Deployment;
}

export async function fromCluster(cluster: Cluster, name: string | undefined): Promise<Content> {
  const config = await getConfig(cluster, name);
  const merged = mergeLibraries(config, await listLibraries(cluster));
  assertValid(checkStructure(config, merged));
  const isRejected = config.status?.validationStatus === "Invalid";
  return {
    ...(await new ClusterSides(cluster).read(merged)),
    deployment: await readDeployment({ ...cluster, configName: config.metadata.name }, new AbortController().signal),
    notes: isRejected ? [`${objectName(config)} was rejected: the cluster still serves the previous one`] : [],
  };
}

/** Throws InputError if the configuration does not render, and no files are deployed. */
export async function renderSubject(
  { loaded, stores, schemas, deployment }: Content,
  haproxy: LocatedHaproxy,
  external: Record<string, ExternalSource>,
  runLua = false,
): Promise<Subject> {
  const program = await compile({ ...loaded, schemas });
  const snapshot = stores.snapshot();
  const context: RenderContext = {
    snapshot,
    haproxyPods: snapshot.alias(PODS_ALIAS),
    capabilities: capabilitiesOf(haproxy.version, haproxy.features),
    renderMode: "reconcile",
    external,
  };
  const locate = async (plan: RenderPlan, accepted: RenderContext, line: number): Promise<string | undefined> => {
    const [config] = await traceOrigins([plan.files.get(MAIN_TEMPLATE)!], program, accepted);
    const origin = config!.lines[line - 1]?.origin;
    if (origin?.file === undefined) return origin && `line ${origin.line} of ${origin.template}`;
    return `${shortenPath(origin.file)}:${origin.fileLine}`;
  };
  const spawner = createSpawner();
  const checker = createChecker({ binary: haproxy.path, spawner });
  try {
    const subject = await createSubject(
      { spec: loaded.spec, service: program.createService(), context, checker, deployment, runLua, locate },
      new AbortController().signal,
    );
    if (subject.outcome.result === undefined) throw new InputError(subject.outcome.problems.map(ofTemplate));
    return subject;
  } finally {
    await checker.close();
    await spawner.close();
  }
}

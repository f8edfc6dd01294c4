/** Replaces deployers, which are the objects of Flux and Argo CD that stand for others, with what they deploy. */
import type { LoadedObject } from "../../../engine/config/index.ts";
import { formatYaml } from "../../../engine/manifest/index.ts";
import { describeObject } from "../../input/model/references.ts";
import { findRouteParts } from "../../input/unread/route-parts.ts";
import { Build, type Omission } from "../build/build.ts";
import { listTexts, recordsAt, textAt } from "../build/fields.ts";
import type { BuildResults } from "../failed-builds.ts";
import { renderApplication } from "./argo-application.ts";
import { LOCAL_CLUSTER, renderApplicationSet } from "./argo-application-set.ts";
import { renderFluxKustomization } from "./flux-kustomization.ts";
import { renderHelmRelease } from "./flux-release.ts";
import { Scope, subjectOf, type Surroundings } from "./scope.ts";

/** Objects that certainly go to the same cluster. */
export interface Part {
  /** The file of its entry point, which the parts for a chart's values files share. */
  readonly entryFile?: string;
  readonly name: string;
  /** Distinguishes the Applications that have the same name in different installations of Argo CD. */
  readonly sourcePath?: string | undefined;
  /** Undefined if nothing names its cluster or environment. */
  readonly environment: string | undefined;
  readonly objects: LoadedObject[];
  readonly omissions: Omission[];
}

interface Task {
  readonly deployer: LoadedObject;
  readonly part: Part;
  /** The number of deployers that led to it. */
  readonly depth: number;
}

type Renderer = (build: Build, scope: Scope, deployer: LoadedObject) => Promise<readonly LoadedObject[]>;

const RENDERERS = new Map<string, Renderer>([
  ["Kustomization kustomize.toolkit.fluxcd.io", renderFluxKustomization],
  ["HelmRelease helm.toolkit.fluxcd.io", renderHelmRelease],
  ["Application argoproj.io", renderApplication],
  ["ApplicationSet argoproj.io", renderApplicationSet],
]);
const MAX_DEPTH = 12;
const MAX_DEPLOYERS = 10_000;

const findRenderer = ({ object }: LoadedObject): Renderer | undefined =>
  RENDERERS.get(`${object.kind} ${object.apiVersion.split("/")[0]}`);

export const isDeployer = (source: LoadedObject): boolean => findRenderer(source) !== undefined;

function findOtherCluster({ object: { spec } }: LoadedObject): string | undefined {
  const paths = ["destination.name", "destination.server", "kubeConfig.secretRef.name", "kubeConfig.configMapRef.name"];
  const cluster = paths.map((path) => textAt(spec, path)).find(Boolean);
  return cluster === LOCAL_CLUSTER.name || cluster?.startsWith(LOCAL_CLUSTER.server) ? undefined : cluster;
}

/** Variables and values may come from another deployer's output, so those who need them wait as long as possible. */
function selectNext(tasks: readonly Task[], scope: Scope): readonly Task[] {
  const early = tasks.filter(({ deployer }) => deployer.object.kind !== "HelmRelease");
  const ready = early.filter(({ deployer }) =>
    recordsAt(deployer.object.spec, "postBuild.substituteFrom").every((each) => scope.isRendered(each, deployer)),
  );
  const waiting = new Set<unknown>(early.map(({ deployer }) => deployer.object.metadata.name));
  const independent = early.filter(
    ({ deployer }) => !recordsAt(deployer.object.spec, "dependsOn").some(({ name }) => waiting.has(name)),
  );
  return [ready, independent, early].find(({ length }) => length > 0) ?? tasks;
}

/** An unknown variable matters only where it may reach a route. */
function listUnknownVariables({ objects, omissions }: Part, scope: Scope): Omission[] {
  if (scope.unknownVariables.length === 0) return [];
  const routing = objects
    .map(({ object }) => object)
    .filter(({ kind }) => /^(Ingress|Gateway|ListenerSet|Middleware)|Route/.test(kind));
  const unrendered = omissions.map(({ inputs }) => [
    ...findRouteParts(inputs, scope.surroundings.annotationPrefixes).values(),
  ]);
  const text = listTexts([routing, unrendered]).join("\n");
  return scope.unknownVariables.filter(({ standIn }) => text.includes(standIn)).map(({ omission }) => omission);
}

/** The parts still hold their deployers. Adds the files that it reads to `build`. */
export async function expand(
  build: Build,
  surroundings: Surroundings,
  root: Part,
  builds: BuildResults,
): Promise<Part[]> {
  const scope = new Scope(surroundings);
  const parts: Part[] = [{ ...root, objects: [] }];
  const tasks = new Set<Task>();
  const seen = new Set<string>();

  const add = (part: Part, objects: readonly LoadedObject[], depth: number): void => {
    part.objects.push(...objects);
    scope.objects.push(...objects);
    for (const deployer of objects.filter(isDeployer)) {
      const key = formatYaml([part.environment ?? "", describeObject(deployer.object), deployer.object.spec]);
      if (seen.has(key)) continue;
      seen.add(key);
      if (depth < MAX_DEPTH && seen.size < MAX_DEPLOYERS) {
        tasks.add({ deployer, part, depth });
      } else {
        part.omissions.push({
          ...subjectOf(deployer),
          reason: "it is nested too deeply, or one of too many",
          inputs: deployer.object,
        });
      }
    }
  };

  add(parts[0]!, root.objects, 0);
  while (tasks.size > 0) {
    const results = selectNext([...tasks], scope).map(async (task) => {
      tasks.delete(task);
      const own = new Build(build.tree, build.tools);
      return { ...task, own, objects: await findRenderer(task.deployer)!(own, scope, task.deployer) };
    });
    for (const { deployer, part: parent, depth, own, objects } of await Promise.all(results)) {
      const name = describeObject(deployer.object);
      const cluster = findOtherCluster(deployer);
      let part = parent;
      // Applications that lie side by side may be meant for different installations of Argo CD.
      if (cluster !== undefined || deployer.object.kind === "Application") {
        const sourcePath = textAt(deployer.object.spec, "source.path");
        part = { name, sourcePath, environment: cluster ?? parent.environment, objects: [], omissions: [] };
        parts.push(part);
      }
      const output = builds.record(root.name, name, { objects, omissions: own.omissions });
      part.omissions.push(...output.omissions);
      for (const file of own.usedFiles) build.usedFiles.add(file);
      add(part, output.objects, depth + 1);
    }
  }
  return parts.map((part) => ({
    ...part,
    objects: part.objects.filter(({ object }) => !scope.valueSources.has(object)),
    omissions: [...part.omissions, ...listUnknownVariables(part, scope)],
  }));
}

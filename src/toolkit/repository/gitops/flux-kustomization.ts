/** Builds a Flux Kustomization as its controller does. */
import { join, relative } from "node:path/posix";
import type { LoadedObject } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { withObject } from "../../input/loading.ts";
import { stringsAt, valuesAt } from "../../input/model/references.ts";
import type { Build } from "../build/build.ts";
import { type Fields, mergeFields, pick, recordAt, recordsAt, textAt } from "../build/fields.ts";
import { findKustomization } from "../build/kustomization.ts";
import { kustomize, readKustomization } from "../build/kustomize.ts";
import { isWithin, listAncestors } from "../git/tree.ts";
import { applyPostBuild } from "./flux-variables.ts";
import { type Scope, subjectOf } from "./scope.ts";

const LISTS = ["patches", "images", "components"];
const APPLIED = [
  ...LISTS,
  "path",
  "sourceRef",
  "targetNamespace",
  "namePrefix",
  "nameSuffix",
  "postBuild",
  "commonMetadata",
  "ignoreMissingComponents",
  "kubeConfig",
];
const WITHOUT_EFFECT = [
  "interval",
  "retryInterval",
  "timeout",
  "prune",
  "wait",
  "force",
  "suspend",
  "dependsOn",
  "decryption",
  "healthChecks",
  "healthCheckExprs",
  "serviceAccountName",
  "deletionPolicy",
  "validation",
];

/** Follows an ArtifactGenerator's copy of a directory back to the repository. */
function traceArtifact(artifacts: readonly Fields[], path: string): string {
  const withoutAlias = (text = ""): string => join(".", text.replace(/^@[^/]*/, "").replace(/\*\*$/, ""), ".");
  const copy = artifacts
    .flatMap((artifact) => recordsAt(artifact, "copy"))
    .map((each) => ({ from: withoutAlias(textAt(each, "from")), to: withoutAlias(textAt(each, "to")) }))
    .findLast(({ to }) => isWithin(path, to));
  return copy === undefined ? path : join(copy.from, relative(copy.to, path));
}

export function resolveFluxPath(
  build: Build,
  scope: Scope,
  owner: LoadedObject,
  sourceRef: Fields,
  path = ".",
): string {
  const spec = recordAt(scope.find(sourceRef, owner), "spec");
  const isArtifact = sourceRef["kind"] === "ExternalArtifact";
  const generators = isArtifact ? scope.objects.filter(({ object }) => object.kind === "ArtifactGenerator") : [];
  const artifacts = generators
    .flatMap(({ object }) => recordsAt(object.spec, "artifacts"))
    .filter(({ name }) => name === sourceRef["name"]);
  const revision = { ...pick(spec, ["ref", "ignore", "include"]), artifacts };
  const source = { url: textAt(spec, "url"), revision, isOwn: sourceRef["name"] === "flux-system" };
  return scope.resolveInSource(build, subjectOf(owner), source, traceArtifact(artifacts, join(".", path, ".")));
}

/** Without a kustomization, Flux takes all manifests below the path. A directory that has one counts as a whole. */
function generateKustomization(build: Build, directory: string): Fields {
  const { tree } = build;
  const resources = tree.list(directory).flatMap((file) => {
    const parents = listAncestors(file).filter((each) => isWithin(each, directory));
    const nested = parents.findLast((each) => findKustomization(tree, each));
    if (nested !== undefined) return nested;
    const isInChart = parents.some((each) => tree.isFile(join(each, "Chart.yaml")));
    const isCandidate = /\.ya?ml$/.test(file) && !isInChart && !file.startsWith(".github/");
    return isCandidate && build.readObjects(file).length > 0 ? file : [];
  });
  return { resources: [...new Set(resources)].map((path) => `./${relative(directory, path)}`) };
}

export function withCommonMetadata(objects: readonly LoadedObject[], spec: Fields): LoadedObject[] {
  const metadata = pick(recordAt(spec, "commonMetadata"), ["labels", "annotations"]);
  return objects.map((each) => withObject(each, mergeFields(each.object, { metadata }) as KubeObject));
}

export function renderFluxKustomization(
  outer: Build,
  scope: Scope,
  source: LoadedObject,
): Promise<readonly LoadedObject[]> {
  const spec = recordAt(source.object, "spec");
  const owner = subjectOf(source);
  const sourceRef = recordAt(spec, "sourceRef");
  outer.omitUnknownFields(owner, "spec", spec, [...APPLIED, ...WITHOUT_EFFECT]);
  outer.omitUnknownFields(owner, "spec.postBuild", recordAt(spec, "postBuild"), ["substitute", "substituteFrom"]);
  const variables = recordsAt(spec, "postBuild.substituteFrom").map((each) => scope.find(each, source));
  const inputs = { spec: pick(spec, APPLIED), source: scope.find(sourceRef, source)?.spec, variables };
  return outer.attempt(owner, inputs, async (build) => {
    const directory = resolveFluxPath(build, scope, source, sourceRef, textAt(spec, "path"));
    const own = readKustomization(build, directory) ?? generateKustomization(build, directory);
    const fields: Record<string, unknown> = { ...own, ...pick(spec, ["namePrefix", "nameSuffix"]) };
    fields["namespace"] = textAt(spec, "targetNamespace") ?? own["namespace"];
    for (const key of LISTS) fields[key] = [...valuesAt(own, key), ...valuesAt(spec, key)];
    if (spec["ignoreMissingComponents"] === true) {
      fields["components"] = stringsAt(fields, "components").filter((each) =>
        build.tree.isDirectory(join(directory, each, ".")),
      );
    }
    const output = await kustomize(build, directory, fields, source.position);
    return withCommonMetadata(await applyPostBuild(build, scope, source, output), spec);
  });
}

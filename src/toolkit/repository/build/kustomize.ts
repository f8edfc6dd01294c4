/** Builds a kustomization, and traces each object back to its file. */
import { join } from "node:path/posix";
import type { LoadedObject, SourcePosition } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { withObject, withPosition } from "../../input/loading.ts";
import { isWithin } from "../git/tree.ts";
import type { Build } from "./build.ts";
import { type Fields, parseFields, textAt, toComparable } from "./fields.ts";
import { parseOutput } from "./helm.ts";
import { findKustomization, listReferences, parseKustomization } from "./kustomization.ts";
import { KustomizationCopy } from "./kustomize-copy.ts";
import { BuildError } from "./tools.ts";

const ORIGIN = "config.kubernetes.io/origin";

/** Kustomize may have added a prefix and a suffix to the name. */
function findSource({ kind, metadata }: KubeObject, candidates: readonly LoadedObject[]): LoadedObject | undefined {
  const rank = ({ object }: LoadedObject): number =>
    2 * object.metadata.name.length + Number(object.metadata.namespace === metadata.namespace);
  return candidates
    .filter(({ object }) => object.kind === kind && metadata.name.includes(object.metadata.name))
    .sort((a, b) => rank(b) - rank(a))[0];
}

/** The fields of the directory's kustomization, if it has one. */
export function readKustomization(build: Build, directory: string): Fields | undefined {
  const file = findKustomization(build.tree, directory);
  if (file === undefined) return undefined;
  // If the build fails early, a change to any of these files must still count.
  for (const each of listReferences(build.tree, directory, toComparable(build.tree.text(file)))) {
    build.usedFiles.add(each);
  }
  return parseKustomization(build.readText(file), file);
}

/** Builds `fields` as the kustomization of `directory`, with `objects` as further resources. */
export async function kustomize(
  build: Build,
  directory: string,
  fields: Fields,
  position: SourcePosition,
  objects: readonly LoadedObject[] = [],
): Promise<LoadedObject[]> {
  for (const file of listReferences(build.tree, directory, fields)) build.usedFiles.add(file);
  const copy = new KustomizationCopy(build);
  const root = { directory, fields: { ...fields, buildMetadata: ["originAnnotations"] }, position, transforms: {} };
  await copy.addLayer(root, [copy.addObjects(directory, objects)]);
  // These come last, because a generator that names a kustomization file would restore its unchecked text.
  for (const [path, text] of copy.kustomizations) copy.files.set(join(path, "kustomization.yaml"), text);
  const ambiguous = copy.remotePaths.find((path) => copy.files.keys().some((file) => isWithin(file, path)));
  if (ambiguous !== undefined) {
    throw new BuildError(`${ambiguous} is both an address and a directory; rename the directory`);
  }
  const everySource = [...copy.sources.values()].flat();
  return parseOutput(await build.tools.kustomize(directory, copy.files)).map(({ object: built }) => {
    const { annotations: { [ORIGIN]: origin = "", ...annotations } = {}, ...metadata } = built.metadata;
    const object = { ...built, metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) } };
    const file = join(directory, textAt(parseFields(origin, ORIGIN), "path") ?? "");
    const source = findSource(object, copy.sources.get(file) ?? everySource);
    return source === undefined ? withPosition(object, position) : withObject(source, object);
  });
}

/** Keeps a kustomization buildable although its patches and generators refer to a resource that was left out. */
import type { KubeObject } from "../../../engine/stores/index.ts";
import { valuesAt } from "../../input/model/references.ts";
import { type Fields, omit, pick, recordsAt, textAt, toComparable } from "./fields.ts";

export type Target = Pick<KubeObject, "kind" | "metadata">;

const GENERATORS = Object.entries({ configMapGenerator: "ConfigMap", secretGenerator: "Secret" });

export const listGenerated = (fields: Fields): Target[] =>
  GENERATORS.flatMap(([key, kind]) =>
    recordsAt(fields, key).map((generator) => ({ kind, metadata: { name: textAt(generator, "name") ?? "" } })),
  );

/** Kustomize may have added a prefix and a suffix to the name. */
const mayExist = (targets: readonly Target[], kind: string | undefined, name: string | undefined): boolean =>
  name === undefined || targets.some((each) => each.kind === kind && name.includes(each.metadata.name));

/** An edit of a dropped patch is still reported, because the omitted resource depends on all patches above it. */
export function dropMissingTargets(
  fields: Fields,
  { mergeable, patchable }: Record<"mergeable" | "patchable", readonly Target[]>,
  readFile: (path: string) => string | undefined,
): Fields {
  const mayApply = (entry: unknown): boolean => {
    // A patch with a selector may match nothing.
    if (recordsAt(entry, "target").length > 0) return true;
    const source = typeof entry === "string" ? entry : (textAt(entry, "path") ?? textAt(entry, "patch") ?? "");
    const patches = [toComparable(readFile(source) ?? source)].flat().filter(Boolean);
    return patches.some((patch) => mayExist(patchable, textAt(patch, "kind"), textAt(patch, "metadata.name")));
  };
  const result = { ...fields };
  for (const key of ["patches", "patchesStrategicMerge"]) result[key] = valuesAt(fields, key).filter(mayApply);
  for (const [key, kind] of GENERATORS) {
    result[key] = recordsAt(fields, key).map((generator) =>
      mayExist(mergeable, kind, textAt(generator, "name")) ? generator : omit(generator, ["behavior"]),
    );
  }
  return pick(result, Object.keys(fields));
}

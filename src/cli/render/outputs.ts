/** The outputs of a render, in the order in which commands show them. */
import { MAIN_TEMPLATE } from "../../engine/config/index.ts";
import { UsageError } from "../../common/errors.ts";
import { formatYaml } from "../../engine/manifest/index.ts";
import { baseName, cutBlocks } from "../../engine/plan/index.ts";
import type { PlanFile } from "../../engine/plan/types.ts";
import type { RenderResult } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { matchWildcard } from "../program/wildcard.ts";

export type Output = Pick<PlanFile, "path" | "blocks" | "size" | "secret">;

/** The objects of one `k8sResources` template, as a YAML file. */
export interface ObjectsOutput extends Output {
  readonly template: string;
  readonly objects: readonly KubeObject[];
}

export function listObjects({ effects }: RenderResult): ObjectsOutput[] {
  const groups = Map.groupBy(effects.resources.values(), ({ template }) => template);
  return [...groups.keys()].sort().map((template) => {
    const objects = groups.get(template)!.map(({ object }) => object);
    const text = objects.map((object) => formatYaml(object)).join("---\n");
    return {
      template,
      objects,
      // A template's name may hold any character.
      path: `k8s/${encodeURIComponent(template)}.yaml`,
      blocks: cutBlocks(text),
      size: Buffer.byteLength(text),
      secret: objects.some(({ kind }) => kind === "Secret"),
    };
  });
}

/** haproxy.cfg comes first, then the maps. `patterns` match a path or a base name; none selects everything. */
export function selectOutputs(
  files: readonly PlanFile[],
  objects: readonly ObjectsOutput[],
  patterns: readonly string[] = [],
): { readonly files: PlanFile[]; readonly objects: ObjectsOutput[] } {
  const matches = (pattern: string, { path }: Output): boolean =>
    matchWildcard(pattern, [path, baseName(path)]).length > 0;
  const all = [...files, ...objects];
  const unknown = patterns.find((pattern) => !all.some((output) => matches(pattern, output)));
  if (unknown !== undefined) {
    throw new UsageError(
      `--only: no output matches "${unknown}"`,
      `Outputs: ${all.map(({ path }) => path).join(", ")}`,
    );
  }
  const isSelected = (output: Output): boolean =>
    patterns.length === 0 || patterns.some((pattern) => matches(pattern, output));
  const rank = ({ path, kind }: PlanFile): number => {
    if (path === MAIN_TEMPLATE) return 0;
    return kind === "map" ? 1 : 2;
  };
  return { files: files.filter(isSelected).sort((a, b) => rank(a) - rank(b)), objects: objects.filter(isSelected) };
}

/** Applies `planRegistry.SensitiveMap` and `SensitiveFile` to the rendered files. */
import type { PlanTrees } from "../../plan/index.ts";
import type { PlanFile } from "../../plan/types.ts";

/** Paths without a file are ignored, because a template may register the file conditionally. */
export function markSensitiveFiles(files: PlanTrees["files"], paths: Iterable<string>): PlanTrees["files"] {
  const changes = new Map<string, PlanFile>();
  for (const path of paths) {
    const file = files.get(path);
    if (file?.secret === false) changes.set(path, { ...file, secret: true });
  }
  return files.update(changes);
}

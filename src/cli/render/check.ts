/** Runs `haproxy -c` once on rendered files. */
import { type CheckVerdict, createChecker, createSpawner, type LocatedHaproxy } from "../../adapters/haproxy/index.ts";
import type { PlanFile } from "../../engine/plan/types.ts";

export async function check(files: readonly PlanFile[], haproxy: LocatedHaproxy): Promise<CheckVerdict> {
  const spawner = createSpawner();
  const checker = createChecker({ binary: haproxy.path, spawner });
  try {
    return await checker.check(files, new AbortController().signal);
  } finally {
    await checker.close();
    await spawner.close();
  }
}

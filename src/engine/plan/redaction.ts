/** Keeps the content of secret files out of reports. */
import type { Op } from "./ops.ts";
import type { PlanFile } from "./types.ts";

const MASK = "***";

/** Masks the keys and values of operations on secret maps. */
export function redactOperations(ops: readonly Op[], files: readonly PlanFile[]): Op[] {
  const paths = new Set(files.filter(({ secret }) => secret).map(({ path }) => path));
  return ops.map((op) => {
    if (!paths.has(op.path ?? "")) return op;
    return {
      ...op,
      ...(op.key !== undefined && { key: MASK }),
      ...(op.value !== undefined && { value: MASK }),
      ...(op.overrides !== undefined && { overrides: op.overrides.map(() => ({ key: MASK, value: MASK })) }),
    };
  });
}

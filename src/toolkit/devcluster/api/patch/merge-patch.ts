/** JSON merge patch (RFC 7386). */
import { isRecord } from "../../../../common/json.ts";
import { type Fields, own, setOwn } from "../../../../engine/schema/index.ts";

/** Returns the patched value without modifying `target`. */
export function mergePatch(target: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch;
  const result: Fields = isRecord(target) ? { ...target } : {};
  for (const key of Object.keys(patch)) {
    const value = patch[key];
    if (value === null) delete result[key];
    else setOwn(result, key, mergePatch(own(result, key), value));
  }
  return result;
}

/** Freezes and compares plain JSON, which may be nested too deeply for recursion. */

type Json = Readonly<Record<string, unknown>>;

/** The depth up to which recursion is used, because it is faster. Ordinary objects are not nested deeper. */
const MAX_RECURSION_DEPTH = 64;

/** Deeply freezes a plain JSON value and returns it. */
export function deepFreeze<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  const deeper: object[] = [];
  freezeDown(value, 0, deeper);
  for (let next = deeper.pop(); next !== undefined; next = deeper.pop()) freezeDown(next, 0, deeper);
  return value;
}

/** Values below the recursion limit go into `deeper`, for the caller to continue with. */
function freezeDown(value: object, depth: number, deeper: object[]): void {
  if (depth > MAX_RECURSION_DEPTH) {
    deeper.push(value);
    return;
  }
  if (Array.isArray(value)) {
    for (const item of value as unknown[]) {
      if (typeof item === "object" && item !== null) freezeDown(item, depth + 1, deeper);
    }
  } else {
    for (const key in value) {
      const item = (value as Json)[key];
      if (typeof item === "object" && item !== null) freezeDown(item, depth + 1, deeper);
    }
  }
  Object.freeze(value);
}

/**
 * Whether two objects are equal, ignoring key order and `metadata.resourceVersion`, which also changes when only fields
 * that the store drops (`ignoreFields`) do.
 */
export function sameContent(a: Json, b: Json): boolean {
  if (a === b) return true;
  const pending: unknown[] = [];
  if (!sameFields(a, b, undefined, "metadata", pending)) return false;
  if (
    !sameFields((a["metadata"] ?? {}) as Json, (b["metadata"] ?? {}) as Json, "resourceVersion", undefined, pending)
  ) {
    return false;
  }
  return samePending(pending);
}

/** Whether two plain JSON values are equal; the order of keys does not matter. */
export function sameJson(a: unknown, b: unknown): boolean {
  return samePending([a, b]);
}

/** `pending` replaces the call stack. It holds the pairs still to compare, flattened: [a1, b1, a2, b2]. */
function samePending(pending: unknown[]): boolean {
  while (pending.length > 0) {
    const b = pending.pop();
    const a = pending.pop();
    if (a === b) continue;
    if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
    if (Array.isArray(a)) {
      if (!Array.isArray(b) || a.length !== b.length) return false;
      for (let i = 0; i < a.length; i++) if (!compareOrDefer(a[i], b[i], pending)) return false;
    } else if (Array.isArray(b) || !sameFields(a as Json, b as Json, undefined, undefined, pending)) {
      return false;
    }
  }
  return true;
}

function sameFields(
  a: Json,
  b: Json,
  ignoredKey: string | undefined,
  keyComparedByCaller: string | undefined,
  pending: unknown[],
): boolean {
  let keyCountDifference = 0;
  for (const key in a) {
    if (key === ignoredKey) continue;
    keyCountDifference++;
    if (!Object.hasOwn(b, key)) return false;
    if (key !== keyComparedByCaller && !compareOrDefer(a[key], b[key], pending)) return false;
  }
  for (const key in b) if (key !== ignoredKey) keyCountDifference--;
  return keyCountDifference === 0;
}

/** False if the values are known to differ. Two objects or arrays are added to `pending` instead of compared. */
function compareOrDefer(a: unknown, b: unknown, pending: unknown[]): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  pending.push(a, b);
  return true;
}

/** Whether resourceVersion `version` precedes `other`. False unless both are numbers. */
export function isOlderVersion(version: string | undefined, other: string | undefined): boolean {
  if (version === undefined || other === undefined || !/^\d+$/.test(version) || !/^\d+$/.test(other)) return false;
  // Compare as text, because a version can be too large for a JavaScript number.
  return version.length === other.length ? version < other : version.length < other.length;
}

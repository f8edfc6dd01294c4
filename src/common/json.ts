/** JSON with exact 64-bit integers. As in templates, an integer beyond 2^53 is a bigint. */

const { rawJSON } = JSON as unknown as { rawJSON: (text: string) => unknown };

// Such values travel inside watched objects, so every JSON.stringify must write them as numbers instead of throwing.
// oxlint-disable-next-line no-extend-native -- toJSON is the hook that the language provides for this
Object.defineProperty(BigInt.prototype, "toJSON", {
  configurable: true,
  value(this: bigint): unknown {
    return rawJSON(this.toString());
  },
});

/** Integers beyond int64 become floats, as in Kubernetes. */
export function narrowInteger(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) || BigInt.asIntN(64, value) !== value ? Number(value) : value;
}

function reviveInteger(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  if (typeof value !== "number" || Number.isSafeInteger(value)) return value;
  const source = context?.source ?? "";
  return /^-?\d{16,19}$/.test(source) ? narrowInteger(BigInt(source)) : value;
}

/** A reviver is slow, so it runs only when the text may hold a large integer. */
export function parseJson(text: string): unknown {
  if (!/\d{16}[\s,\]}]/.test(text)) return JSON.parse(text);
  try {
    return JSON.parse(text, reviveInteger);
  } catch {
    // Revivers recurse and can overflow the stack. The plain parser does not, and it rethrows syntax errors.
    return JSON.parse(text);
  }
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export const asList = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

export function getPath(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce(
    (at, key) =>
      typeof at === "object" && at !== null && Object.hasOwn(at, key)
        ? (at as Record<string, unknown>)[key]
        : undefined,
    value,
  );
}

/** Property access that keeps templates from reaching JavaScript's prototypes. */

const BUILT_INS = [
  Object,
  Array,
  String,
  Number,
  Boolean,
  Function,
  Symbol,
  BigInt,
  Map,
  Set,
  Promise,
  RegExp,
  Date,
  Error,
  ArrayBuffer,
];

/** Member names of built-in prototypes and thenables. Emitted code reads them only through an own-property check. */
export const unsafeNames: ReadonlySet<string> = new Set(
  [
    ...BUILT_INS.flatMap((constructor) => Object.getOwnPropertyNames(constructor.prototype)),
    "then",
    "toJSON",
    "caller",
    "callee",
    "arguments",
    "prototype",
    // `name` and `message` are common field names, and safe to read: only JavaScript functions and errors inherit them,
    // and no template value is either.
  ].filter((name) => name !== "name" && name !== "message"),
);

const has = (object: object, key: string): boolean => Object.hasOwn(object, key);

/** Reads an own property. Returns undefined if it is absent or inherited. */
export function ownMember(object: object, key: string): unknown {
  // Reading __proto__ may throw, so check it first. For other keys, only a hit needs the own-property check.
  if (key === "__proto__") return has(object, key) ? (object as Record<string, unknown>)[key] : undefined;
  const value = (object as Record<string, unknown>)[key];
  return value === undefined || has(object, key) ? value : undefined;
}

/** Writes an own property of any name. Plain assignment fails for a name inherited from a frozen prototype. */
export function setMember(object: object, key: string, value: unknown): void {
  if (unsafeNames.has(key) && !has(object, key)) {
    Object.defineProperty(object, key, { value, writable: true, enumerable: true, configurable: true });
  } else {
    (object as Record<string, unknown>)[key] = value;
  }
}

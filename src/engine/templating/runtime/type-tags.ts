/**
 * The declared types of lists and maps that a template creates, for type switches and assertions. Data from resources
 * has no tag and is matched by content.
 */

/**
 * The constructor returns its argument, so a subclass adds its private field to that existing object. This is much
 * faster than a WeakMap.
 */
// oxlint-disable-next-line typescript/no-extraneous-class -- see above
class Existing {
  constructor(object: object) {
    return object;
  }
}

export class TypeTag extends Existing {
  readonly #key: string;

  private constructor(object: object, key: string) {
    super(object);
    this.#key = key;
  }

  /** The current template run must have created the object. An existing tag is kept. */
  static attach<T extends object>(object: T, key: string): T {
    return #key in object ? object : (new TypeTag(object, key) as object as T);
  }

  static read(value: unknown): string | undefined {
    return typeof value === "object" && value !== null && #key in value ? value.#key : undefined;
  }
}

const nils = new WeakSet<object>();

/** A nil slice or map stored in an `any`: as in Go, it is empty and keeps its type, but does not equal nil. */
export function typedNil(key: string): object {
  const nil = Object.freeze(TypeTag.attach(key.startsWith("[]") ? [] : {}, key));
  nils.add(nil);
  return nil;
}

export const isTypedNil = (value: unknown): boolean => nils.has(value as object);

/** Type declarations for host objects: the objects that the embedding code passes to templates. */

/** A method of a host object. */
export interface MethodDeclaration {
  /**
   * For example `func(keys ...any) []any`. With `(T, error)`, the implementation returns T or throws a TemplateFault.
   */
  readonly signature: string;

  /** The implementation is a generator that can yield, for example because it calls a template function. */
  readonly suspends?: boolean;
  /** As in `TemplateFunction`. */
  readonly passesOn?: readonly number[];
}

export interface HostTypeDeclaration {
  readonly methods?: Readonly<Record<string, string | MethodDeclaration>>;
  /** The object's fields and their types: `{ ingresses: "Store" }`. */
  readonly members?: Readonly<Record<string, string>>;
  /** Type of `object[name]` when the name is computed. Without it, the object cannot be indexed. */
  readonly element?: string;
  /** The hint in the error for an unknown member. */
  readonly unknownHint?: string;
  /** Objects of this type can be stored in an `any`, and print through their String method. */
  readonly value?: boolean;
}

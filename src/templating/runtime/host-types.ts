/** How the host declares the types of its objects. */

/** A method of a host object. */
export interface MethodDeclaration {
  /** `func(keys ...any) []any`. With `(T, error)` the implementation returns T or throws a TemplateFault. */
  readonly signature: string;

  /** Its implementation is a generator function of Suspensions (for instance one that calls a template's function). */
  readonly suspends?: boolean;
}

export interface HostTypeDeclaration {
  readonly methods?: Readonly<Record<string, string | MethodDeclaration>>;
  /** Members that are values, with their types: `{ ingresses: "Store" }`. */
  readonly members?: Readonly<Record<string, string>>;
  /** Type of `object[name]` when the name is computed. Without it, the object cannot be indexed. */
  readonly element?: string;
  /** Shown when an unknown member is asked for. */
  readonly unknownHint?: string;
  /** Its objects are values: they may be kept in variables, and their String method shows them. */
  readonly value?: boolean;
}

/** The checker's symbol tables. They are Maps, so that names such as `constructor` need no special handling. */
import type { Code, FunctionNode } from "../emit/code.ts";
import type { Constant } from "./constants.ts";
import type { InlineMacro } from "./inline-macros.ts";
import type { Type } from "./types.ts";

export interface MacroParam {
  readonly name: string;
  readonly type: Type;
  readonly variadic: boolean;
}

export interface MacroInfo {
  readonly node: FunctionNode;
  readonly params: readonly MacroParam[];
  /** The macro's name in emitted code: `M_Name_3`, or `i_1.M_Name_3` if it is imported. */
  readonly target: Code;
  /** Set after the body was checked, if calls of the macro can be inlined. */
  inline?: InlineMacro | undefined;
}

export interface Symbol_ {
  readonly name: string;
  readonly kind: "var" | "const" | "macro" | "module" | "type";
  /** The name in emitted code: `v_x_3`, or `i_1.v_x_3` if it is imported. */
  readonly js: string;
  readonly type: Type;
  readonly constant?: Constant;
  readonly macro?: MacroInfo;
  readonly exports?: ReadonlyMap<string, Symbol_>;
  /** Declared in another file, so `x = append(x, …)` never pushes in place. */
  readonly imported?: boolean;
  /** Initialized from an optional field: the JavaScript variable is null when the field is absent. */
  readonly optional?: boolean;
  /** Initialized from a record's field, so it stays nil when it is stored in an `any`. */
  readonly keepsNil?: boolean;
  /** Computes the value on first read. */
  readonly lazy?: Code;
  /**
   * Set when `x = append(x, …)` is seen. A flag `NAME$o` in emitted code then tracks whether x is the slice's only
   * reference.
   */
  appended: boolean;
}

export class Scope {
  readonly names = new Map<string, Symbol_>();
  readonly parent: Scope | undefined;

  constructor(parent: Scope | undefined) {
    this.parent = parent;
  }

  lookup(name: string): Symbol_ | undefined {
    return this.names.get(name) ?? this.parent?.lookup(name);
  }

  *all(): Generator<string> {
    yield* this.names.keys();
    if (this.parent !== undefined) yield* this.parent.all();
  }
}

/** A checked expression. */
export interface Value {
  /** For an optional field: like `code`, but yields null instead of the zero value when the field is absent. */
  readonly nullable?: Code;
  /** For a record's field: its value as an `any`, which is nil when the field is absent. */
  readonly stored?: Code;
  /**
   * Set for a resource field that was selected by its JSON name. If the field is a map, a missing entry can be compared
   * with nil, as in a resource without a schema.
   */
  readonly json?: boolean;
  readonly code: Code;
  readonly type: Type;
  /** A struct literal. Nothing else refers to it, so it needs no copy. */
  readonly isFresh?: boolean;
  readonly constant?: Constant;
  /** For a call with several results: their types. The code then yields an array. */
  readonly results?: readonly Type[];
  /**
   * For an object such as `resources.ALIAS` that stays the same during a run: its access path, which is the key for
   * caching its methods.
   */
  readonly path?: string;
}

/**
 * The globals, types and functions that the host declares for templates. The host is the program that uses this
 * template engine.
 */
import { valueTypes } from "../functions/objects.ts";
import { ANY, parseType, typeName, type FunctionType, type ObjectType, type Type } from "./types.ts";
import type { HostTypeDeclaration, MethodDeclaration } from "../runtime/host-types.ts";

export interface GlobalDeclaration {
  /**
   * A type, a host type's name, or a signature: `map[string]any`, `Stores`, `func(resource any, reason string) string`.
   */
  readonly type: string;
  /** For functions: whether it has a side effect, so that it may be called as a statement. Default true. */
  readonly effect?: boolean;
}

export interface Method {
  readonly type: FunctionType;

  readonly suspends: boolean;
  readonly passesOn: readonly number[];
}

export interface HostType {
  readonly element: Type | undefined;
  readonly methods: ReadonlyMap<string, Method>;
  readonly members: ReadonlyMap<string, Type>;
  readonly unknownHint: string | undefined;
  readonly value: boolean;
}

export class Declarations {
  readonly hostTypes = new Map<string, HostType>();
  readonly globals: { readonly root: Map<string, Type>; readonly component: Map<string, Type> } = {
    root: new Map(),
    component: new Map(),
  };

  /**
   * Watched resources by alias (their name in `resources.ALIAS`), with their type if a schema is known. In templates,
   * the alias alone stands for the list of objects.
   */
  readonly resources: ReadonlyMap<string, ObjectType | undefined>;
  readonly #anyResource: boolean;

  /** Host functions without side effects. Calling one as a statement is a compile error. */
  readonly pure = new Set<string>();

  constructor(
    hostTypes: Readonly<Record<string, HostTypeDeclaration>>,
    globals: {
      readonly root: Readonly<Record<string, GlobalDeclaration>>;
      readonly component: Readonly<Record<string, GlobalDeclaration>>;
    },
    resources?: ReadonlyMap<string, ObjectType | undefined>,
  ) {
    this.resources = resources ?? new Map();
    this.#anyResource = resources === undefined;
    const all: Readonly<Record<string, HostTypeDeclaration>> = { ...valueTypes, ...hostTypes };
    const known = (name: string): boolean => Object.hasOwn(all, name);
    for (const [name, declaration] of Object.entries(all)) {
      const methods = new Map<string, Method>();
      for (const [method, written] of Object.entries(declaration.methods ?? {})) {
        const given: MethodDeclaration = typeof written === "string" ? { signature: written } : written;
        const type = parseType(given.signature, known, this.resource);
        if (type.kind !== "func") {
          throw new TypeError(`method ${name}.${method} is declared as ${typeName(type)}, not as a function`);
        }
        methods.set(method, { type, suspends: given.suspends ?? false, passesOn: given.passesOn ?? [] });
      }
      const members = new Map<string, Type>();
      for (const [member, type] of Object.entries(declaration.members ?? {})) {
        members.set(member, parseType(type, known, this.resource));
      }
      this.hostTypes.set(name, {
        methods,
        members,
        unknownHint: declaration.unknownHint,
        element: declaration.element === undefined ? undefined : parseType(declaration.element, known),
        value: declaration.value ?? false,
      });
    }
    for (const kind of ["root", "component"] as const) {
      for (const [name, declaration] of Object.entries(globals[kind])) {
        this.globals[kind].set(name, parseType(declaration.type, known, this.resource));
        if (declaration.effect === false) this.pure.add(name);
      }
    }
  }

  /**
   * Resolves `resources.ALIAS.T` or `resources.ALIAS.NESTED`: `any` without a schema, undefined for an unknown name.
   */
  readonly resource = (alias: string, nested: string): Type | undefined => {
    if (this.#anyResource) return ANY;
    if (!this.resources.has(alias)) return undefined;
    const type = this.resources.get(alias);
    if (type === undefined) return ANY;
    return nested === "T" ? type : type.nested(nested);
  };
}

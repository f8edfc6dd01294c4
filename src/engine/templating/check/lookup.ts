/**
 * Everything that checking a unit learns from outside its own text: other templates, globals, host types and schemas.
 * Each answer is recorded, so a compiled unit can be reused wherever its questions have the same answers.
 */
import { hash } from "node:crypto";
import { globMatches } from "../runtime/glob.ts";
import type { EntryKind, TemplateSource } from "../types.ts";
import type { Declarations } from "./declarations.ts";
import type { ObjectField, ObjectType, Type } from "./types.ts";

export interface Environment {
  readonly sources: ReadonlyMap<string, TemplateSource>;
  /** The names that render_glob can match, in byte order. */
  readonly snippets: readonly string[];
  readonly incremental: (name: string) => boolean;
  readonly declarations: Declarations;
}

/** Maps each question, a JSON list of its name and arguments, to a description of the answer. */
export type Dependencies = Readonly<Record<string, string>>;

export const digest = (text: string): string => hash("sha256", text, "base64url").slice(0, 22);

/** `path` is a resource alias, followed by field names. Lists and maps are descended implicitly. */
function findField({ declarations }: Environment, [alias, ...names]: readonly string[]): ObjectField | undefined {
  let type: Type | undefined = declarations.resources.get(alias!);
  let field: ObjectField | undefined;
  for (const name of names) {
    while (type?.kind === "slice" || type?.kind === "map") type = type.element;
    field = type?.kind === "object" ? type.field(name) : undefined;
    type = field?.type;
  }
  return field;
}

const QUESTIONS = {
  exists: ({ sources }: Environment, name: string) => sources.has(name),
  text: ({ sources }: Environment, name: string) => digest(sources.get(name)?.text ?? ""),
  glob: ({ snippets }: Environment, pattern: string) => globMatches(pattern, snippets),
  incremental: ({ incremental }: Environment, name: string) => incremental(name),
  global: ({ declarations }: Environment, kind: string, name: string) =>
    declarations.globals[kind as EntryKind].get(name),
  pure: ({ declarations }: Environment, name: string) => declarations.pure.has(name),
  hostType: ({ declarations }: Environment, name: string) => {
    const type = declarations.hostTypes.get(name);
    return type && { element: type.element, value: type.value };
  },
  member: ({ declarations }: Environment, type: string, name: string) =>
    declarations.hostTypes.get(type)?.members.get(name),
  method: ({ declarations }: Environment, type: string, name: string) =>
    declarations.hostTypes.get(type)?.methods.get(name),
  watched: ({ declarations }: Environment, alias: string) => declarations.resources.has(alias),
  resource: ({ declarations }: Environment, alias: string, nested: string) => declarations.resource(alias, nested),
  field: (environment: Environment, ...path: string[]) => findField(environment, path),
};

type Question = keyof typeof QUESTIONS;
type Arguments<Q extends Question> = Parameters<(typeof QUESTIONS)[Q]> extends [Environment, ...infer A] ? A : never;
type Answer<Q extends Question> = ReturnType<(typeof QUESTIONS)[Q]>;

/** An object type is described without its fields, because each field is a question of its own. */
function describe(answer: unknown): string {
  const text = JSON.stringify(answer ?? null, (_, value: unknown) => (value instanceof Map ? [...value] : value));
  return text.length > 22 ? digest(text) : text;
}

/** Answers the questions of one compilation, each only once. */
export class Answers {
  readonly environment: Environment;
  readonly #known = new Map<string, { readonly value: unknown; readonly description: string }>();

  constructor(environment: Environment) {
    this.environment = environment;
  }

  get(question: string): { readonly value: unknown; readonly description: string } {
    let answer = this.#known.get(question);
    if (answer === undefined) {
      const [name, ...args] = JSON.parse(question) as [Question, ...string[]];
      const value: unknown = Reflect.apply(QUESTIONS[name], undefined, [this.environment, ...args]);
      this.#known.set(question, (answer = { value, description: describe(value) }));
    }
    return answer;
  }

  satisfy(dependencies: Dependencies): boolean {
    for (const question in dependencies) if (this.get(question).description !== dependencies[question]) return false;
    return true;
  }
}

/** One unit's access to the environment. */
export class Lookup {
  readonly #answers: Answers;
  readonly #kind: EntryKind;
  readonly #asked = new Map<string, string>();

  constructor(answers: Answers, kind: EntryKind) {
    this.#answers = answers;
    this.#kind = kind;
  }

  ask<Q extends Question>(name: Q, ...args: Arguments<Q>): Answer<Q> {
    const question = JSON.stringify([name, ...args]);
    const { value, description } = this.#answers.get(question);
    this.#asked.set(question, description);
    return value as Answer<Q>;
  }

  get dependencies(): Dependencies {
    return Object.fromEntries(this.#asked);
  }

  /** Reads from here are not recorded. Use it only in a unit that is never reused, such as one with an error. */
  get unrecorded(): Environment {
    return this.#answers.environment;
  }

  /** Records only that the template exists. `UnitHost.tree` records its text. */
  source(name: string): TemplateSource | undefined {
    return this.ask("exists", name) ? this.unrecorded.sources.get(name) : undefined;
  }

  global(name: string): Type | undefined {
    return this.ask("global", this.#kind, name);
  }

  field(type: ObjectType, name: string): ObjectField | undefined {
    return this.ask("field", ...type.path, name);
  }

  /** Whether this is the type of a host's object, such as `resources`, that cannot be printed or stored in an `any`. */
  isBound(type: Type): boolean {
    return type.kind === "host" && this.ask("hostType", type.name)?.value !== true;
  }
}

/** Resolves names across the templates of a configuration: declarations, imports and the variables of callers. */
import { LRUCache } from "lru-cache";
import { globMatcher } from "../../engine/templating/index.ts";
import { type Declaration, type Outline, readOutline } from "./declarations.ts";
import { scanTokens, type Token } from "./tokens.ts";

export interface Template {
  readonly name: string;
  readonly text: string;
  readonly file: string | undefined;
}

/** An offset in a template. */
export interface Site {
  readonly template: Template;
  readonly at: number;
}

export interface Binding {
  readonly template: Template;
  readonly declaration: Declaration;
}

export interface Caller extends Site {
  readonly pattern: string;
  readonly inheritsContext: boolean;
}

type Scope = ReadonlyMap<string, Binding>;

const RENDER = /\b(render|render_glob)\s+"([^"\n]+)"(\s+inherit_context)?/g;

const analyses = new LRUCache<string, Outline & { readonly tokens: readonly Token[] }>({
  max: 500,
  memoMethod(text) {
    const tokens = scanTokens(text);
    return { tokens, ...readOutline(text, tokens) };
  },
});

export const analyze = ({ text }: Template): ReturnType<typeof analyses.memo> => analyses.memo(text);

const bind = (template: Template, declarations: readonly Declaration[]): [string, Binding][] =>
  declarations.filter(({ name }) => name !== "_").map((declaration) => [declaration.name, { template, declaration }]);

export function listExports(template: Template | undefined): Scope {
  if (template === undefined) return new Map();
  const isExported = ({ name, block }: Declaration): boolean => block.kind === "file" && /^\p{Lu}/u.test(name);
  return new Map(bind(template, analyze(template).declarations.filter(isExported)));
}

export class Templates {
  readonly #byName: ReadonlyMap<string, Template>;
  readonly #inherited = new Map<string, Scope>();
  #renders: readonly (Caller & { readonly isGlob: boolean })[] | undefined;

  /** Of two templates with one name, the later counts. */
  constructor(templates: readonly Template[]) {
    this.#byName = new Map(templates.map((template) => [template.name, template]));
  }

  get all(): Template[] {
    return [...this.#byName.values()];
  }

  /** The `render` and `render_glob` expressions with a literal name. */
  get renders(): readonly (Caller & { readonly isGlob: boolean })[] {
    return (this.#renders ??= this.all.flatMap((template) =>
      [...template.text.matchAll(RENDER)].map(({ 1: word, 2: pattern, 3: inherit, index }) => ({
        template,
        at: index,
        pattern: pattern!,
        isGlob: word === "render_glob",
        inheritsContext: inherit !== undefined,
      })),
    ));
  }

  /** As in the compiler, a path without a leading `/` is first tried in the directory of the template that has it. */
  resolve(path: string, from: Template): Template | undefined {
    if (path.startsWith("/")) return this.#byName.get(path.slice(1));
    return this.#byName.get(from.name.slice(0, from.name.lastIndexOf("/") + 1) + path) ?? this.#byName.get(path);
  }

  findCallers(name: string): Caller[] {
    return this.renders.filter(({ isGlob, pattern, template }) =>
      isGlob ? globMatcher(pattern)?.(name) : this.resolve(pattern, template)?.name === name,
    );
  }

  /** The names that every caller passes on. A snippet that used any other would not compile. */
  listInherited(name: string): Scope {
    const known = this.#inherited.get(name);
    if (known !== undefined) return known;
    // Ends a cycle of renders.
    this.#inherited.set(name, new Map());
    const scopes = this.findCallers(name).flatMap((caller) => (caller.inheritsContext ? this.listVisible(caller) : []));
    const common = new Map([...(scopes.at(-1) ?? [])].filter(([each]) => scopes.every((scope) => scope.has(each))));
    this.#inherited.set(name, common);
    return common;
  }

  listVisible({ template, at }: Site): Scope {
    const { declarations, imports } = analyze(template);
    const imported = imports.flatMap(({ path, alias, names }) =>
      [...listExports(this.resolve(path, template))].filter(
        ([name]) => alias === undefined && (names.length === 0 || names.includes(name)),
      ),
    );
    // The functions and types of an imported file can be used above their declarations.
    const hoisted = declarations.filter(({ kind, block }) => kind !== "variable" && block.kind === "file");
    const local = declarations.filter((each) => each.at <= at && at <= each.block.end);
    return new Map([...this.listInherited(template.name), ...imported, ...bind(template, [...hoisted, ...local])]);
  }
}

/** Type-checks all libraries once, without emitting code, and records what passes between their templates. */
import { candidateVersions, type HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { GLOBALS, hostTypes } from "../../../src/engine/render/globals/declarations.ts";
import { builtinOpenApi } from "../../../src/engine/schema/index.ts";
import { Declarations } from "../../../src/engine/templating/check/declarations.ts";
import { Answers, Lookup } from "../../../src/engine/templating/check/lookup.ts";
import { Scope, type Symbol_ } from "../../../src/engine/templating/check/scope.ts";
import { Statements } from "../../../src/engine/templating/check/statements.ts";
import type { Type } from "../../../src/engine/templating/check/types.ts";
import { finish, type Kind, type Steps, type UnitHost } from "../../../src/engine/templating/check/unit.ts";
import type { Code } from "../../../src/engine/templating/emit/code.ts";
import { natives } from "../../../src/engine/templating/functions/registry.ts";
import { parseTemplate, readSchemas } from "../../../src/engine/templating/index.ts";
import type { RenderExpression } from "../../../src/engine/templating/syntax/tree.ts";
import { findNameUses } from "../../lint/libraries/free-names.ts";
import { lineAt } from "../../lint/libraries/sources.ts";

export interface Variable {
  readonly type: Type;
  /** The caller declares it, rather than inheriting it too. */
  readonly isLocal: boolean;
}

/** A `render` or `render_glob`, in one of the contexts in which its template is compiled. */
export interface Call {
  readonly caller: string;
  /** A snippet's name, or a pattern. */
  readonly target: string;
  readonly snippets: readonly string[];
  /** Empty without `inherit_context`. */
  readonly variables: ReadonlyMap<string, Variable>;
}

/** A snippet needs a variable of its caller. */
interface Need {
  readonly snippet: string;
  readonly variable: string;
  /** False if the snippet only passes it on to another one. */
  readonly isDirect: boolean;
}

type Exports = ReadonlyMap<string, Symbol_>;

export interface Compiled {
  readonly calls: Call[];
  readonly needs: Need[];
  /** Of each snippet that is imported. */
  readonly exports: Map<string, Exports>;
  readonly errors: Set<string>;
}

/** Lies between the scopes of a caller and of the snippet that inherits them. */
class Boundary extends Scope {
  readonly #onUse: (name: string) => void;

  constructor(parent: Scope, onUse: (name: string) => void) {
    super(parent);
    this.#onUse = onUse;
  }

  override lookup(name: string): Symbol_ | undefined {
    const symbol = super.lookup(name);
    if (symbol !== undefined) this.#onUse(name);
    return symbol;
  }
}

function listVariables(innermost: Scope): Map<string, Variable> {
  const variables = new Map<string, Variable>();
  let isLocal = true;
  for (let scope: Scope | undefined = innermost; scope !== undefined; scope = scope.parent) {
    if (scope instanceof Boundary) isLocal = false;
    for (const [name, { type }] of scope.names) if (!variables.has(name)) variables.set(name, { type, isLocal });
  }
  return variables;
}

const freeNames = new Map<string, ReadonlySet<string>>();

/** The compiler also looks up each name that a snippet declares, to copy a variable of the caller with that name. */
function isInherited(name: string, text: string): boolean {
  if (/^[A-Z]/.test(name)) return true;
  if (!freeNames.has(text)) freeNames.set(text, findNameUses(text).free);
  return freeNames.get(text)!.has(name);
}

const recordingChecker = ({ calls, needs }: Compiled) =>
  class extends Statements {
    protected override rendered(x: RenderExpression, target: string): readonly string[] | undefined {
      const snippets = super.rendered(x, target);
      const variables = x.inheritContext ? listVariables(this.scope) : new Map<string, Variable>();
      calls.push({ caller: this.source.name, target, snippets: snippets ?? [], variables });
      return snippets;
    }

    protected override *inline(snippet: string, x: RenderExpression): Steps<Code> {
      const outer = this.scope;
      this.scope = new Boundary(outer, (variable) => {
        if (isInherited(variable, this.source.text)) {
          needs.push({ snippet, variable, isDirect: this.source.name === snippet });
        }
      });
      try {
        return yield* super.inline(snippet, x);
      } finally {
        this.scope = outer;
      }
    }
  };

const schemas = readSchemas([builtinOpenApi()]);
/** By text, because two releases share most of their templates. */
const trees = new Map<string, ReturnType<typeof parseTemplate>>();

/** Only the kinds of Kubernetes itself have types. Custom resources are `any`. */
function declare({ watchedResources = {} }: HAProxyTemplateConfigSpec): Declarations {
  const types = new Map(
    Object.entries(watchedResources).map(([alias, watched]) => [
      alias,
      schemas.resource(candidateVersions(watched)[0]!, watched.resources, alias),
    ]),
  );
  return new Declarations(hostTypes(types), GLOBALS, types);
}

/** `templates` has the text of each snippet and root template, by the name under which it is compiled. */
export function compile(spec: HAProxyTemplateConfigSpec, templates: ReadonlyMap<string, string>): Compiled {
  const compiled: Compiled = { calls: [], needs: [], exports: new Map(), errors: new Set() };
  const Checker = recordingChecker(compiled);
  const { templateSnippets = {} } = spec;
  const sources = new Map(templates.entries().map(([name, text]) => [name, { name, text }]));
  const snippets = Object.keys(templateSnippets).toSorted();
  const incremental = (name: string): boolean => templateSnippets[name]?.incremental !== undefined;
  const answers = new Answers({ sources, snippets, incremental, declarations: declare(spec) });

  function checkAll(kind: Kind, entryPoints: readonly string[]): void {
    const rendered = new Set(entryPoints);
    const imported = new Map<string, Exports | undefined>();
    const host: UnitHost = {
      lookup: new Lookup(answers, kind),
      natives: natives.functions,
      coverage: false,
      warn: () => undefined,
      report: ({ source, offset }, message) =>
        compiled.errors.add(`${source.name}:${lineAt(source.text, offset)}: ${message}`),
      *tree(source) {
        if (!trees.has(source.text)) trees.set(source.text, parseTemplate(source.text));
        const { body, faults } = trees.get(source.text)!;
        for (const { offset, message } of faults) host.report({ source, offset }, message);
        yield;
        return body;
      },
      requireAny: () => [],
      requireUnit(name) {
        rendered.add(name);
        return name;
      },
      *requireImport(name, from) {
        if (!imported.has(name)) {
          // An import cycle finds this entry.
          imported.set(name, undefined);
          const source = sources.get(name)!;
          const checker = new Checker(host, kind, source, { kind: "import", results: [] }, from);
          const { exports } = yield* checker.checkImported(name, yield* host.tree(source));
          imported.set(name, exports);
          compiled.exports.set(name, exports);
        }
        const exports = imported.get(name);
        if (exports === undefined) host.report(from, `import cycle through ${name}`);
        return exports && { key: name, exports, eagerImports: [] };
      },
    };
    // The set grows during the loop.
    for (const name of rendered) {
      const source = sources.get(name)!;
      const checker = new Checker(host, kind, source, { kind: "main", results: [] }, undefined);
      finish(checker.checkTemplate(finish(host.tree(source))));
    }
  }

  const roots = [...templates.keys()].filter((name) => !Object.hasOwn(templateSnippets, name));
  checkAll("component", snippets.filter(incremental));
  checkAll("root", roots);
  return compiled;
}

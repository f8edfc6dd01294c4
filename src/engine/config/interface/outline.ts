/** What a template refers to by name: other snippets, their exports, and settings. It does not see computed links. */
import { type Expression, parseTemplate, type Statement } from "../../templating/index.ts";

export type SyntaxNode = Expression | Statement;

export interface Link {
  /** A snippet's name, or with `isGlob` a pattern. */
  readonly snippet: string;
  readonly isGlob?: boolean;
  /** The export that is used. Without it, the snippet runs. */
  readonly member?: string;
  readonly offset: number;
}

const IS_EXPORTED = /^[A-Z]/;

function listNodes(value: unknown, found: SyntaxNode[] = []): SyntaxNode[] {
  if (typeof value !== "object" || value === null) return found;
  if ("kind" in value) found.push(value as SyntaxNode);
  for (const child of Object.values(value)) listNodes(child, found);
  return found;
}

function listDeclarations(statement: Statement): [name: string, Statement][] {
  if (statement.kind === "sequence") return statement.body.flatMap(listDeclarations);
  if (statement.kind === "macro" || statement.kind === "type") return [[statement.name, statement]];
  return statement.kind === "var" ? statement.names.map(({ name }) => [name, statement]) : [];
}

export class Outline {
  readonly nodes: readonly SyntaxNode[];
  readonly declarations: ReadonlyMap<string, Statement>;
  readonly imports: readonly Extract<Statement, { kind: "import" }>[];

  constructor(text: string) {
    const { body } = parseTemplate(text);
    this.nodes = listNodes(body);
    this.declarations = new Map(body.flatMap(listDeclarations));
    this.imports = this.nodes.filter((node) => node.kind === "import");
  }

  /** Every snippet and pattern that the template renders, calls, imports or extends, even if it uses no export. */
  get references(): Link[] {
    const runs = this.linksOf(this.nodes).filter(({ member }) => member === undefined);
    const loads = this.nodes.filter((node) => node.kind === "import" || node.kind === "extends");
    return [...loads.map(({ path, at }) => ({ snippet: path, offset: at })), ...runs];
  }

  /** The code of an export, with the declarations of this template that it uses. */
  nodesOf(member: string): SyntaxNode[] {
    const found: SyntaxNode[] = [];
    const names = new Set([member]);
    for (const name of names) {
      for (const node of listNodes(this.declarations.get(name))) {
        found.push(node);
        if (node.kind === "name") names.add(node.name);
      }
    }
    return found;
  }

  /** An import without names or an alias may provide any exported name, so its links can name a missing member. */
  linksOf(nodes: readonly SyntaxNode[]): Link[] {
    return nodes.flatMap((node): Link | Link[] => {
      const offset = node.at;
      if (node.kind === "render" && node.path !== undefined) return { snippet: node.path, isGlob: node.glob, offset };
      if (node.kind === "call" && node.fn.kind === "selector" && node.fn.name === "Call") {
        return node.args[0]?.kind === "string" ? { snippet: node.args[0].text, offset } : [];
      }
      const [qualifier, member = ""] = splitName(node);
      if (!IS_EXPORTED.test(member) || (qualifier === undefined && this.declarations.has(member))) return [];
      return this.imports
        .filter(({ alias }) => (alias === "." ? undefined : alias) === qualifier)
        .filter(({ names }) => names.length === 0 || names.some(({ name }) => name === member))
        .map(({ path }) => ({ snippet: path, member, offset }));
    });
  }
}

/** `Name` or `alias.Name`, as a value or as a type. */
function splitName(node: SyntaxNode | { readonly kind: "named"; readonly name: string }): (string | undefined)[] {
  if (node.kind === "selector") return node.x.kind === "name" ? [node.x.name, node.name] : [];
  if (node.kind !== "name" && node.kind !== "named") return [];
  return node.name.includes(".") ? node.name.split(".") : [undefined, node.name];
}

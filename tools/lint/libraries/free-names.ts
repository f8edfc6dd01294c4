/** Finds the names that a template uses without declaring them, and the places where it passes its variables on. */
import { declaredBy } from "../../../src/engine/templating/syntax/names.ts";
import { parseTemplate } from "../../../src/engine/templating/syntax/parser.ts";
import type { Expression, Statement } from "../../../src/engine/templating/syntax/tree.ts";

type Node = Expression | Statement;

/** A `render` or `render_glob` with `inherit_context`. */
export interface HookCall {
  readonly pattern: string;
  /** The template's own names that are in scope there. */
  readonly declared: ReadonlySet<string>;
}

export interface NameUses {
  readonly free: ReadonlySet<string>;
  readonly calls: readonly HookCall[];
}

export function findNameUses(template: string): NameUses {
  const free = new Set<string>();
  const calls: HookCall[] = [];

  function visit(tree: unknown, scope: Set<string>): void {
    if (typeof tree !== "object" || tree === null) return;
    if ("kind" in tree) visitNode(tree as Node, scope);
    else for (const child of Object.values(tree)) visit(child, scope);
  }

  /** Visits the parts in a new scope that also has `names`, and returns that scope. */
  function visitBlock(parts: unknown, outer: Set<string>, names: readonly string[] = []): Set<string> {
    const inner = new Set([...outer, ...names]);
    visit(parts, inner);
    return inner;
  }

  function visitNode(node: Node, scope: Set<string>): void {
    const declared = declaredBy(node);
    switch (node.kind) {
      case "name":
        if (!scope.has(node.name) && node.name !== "_") free.add(node.name);
        break;
      case "render":
        if (node.inheritContext) calls.push({ pattern: node.path!, declared: new Set(scope) });
        visit(node.dynamic, scope);
        break;
      case "var":
      case "assign":
        // The values come first, because `x := x + 1` reads the outer x.
        visit(node.kind === "var" ? node.values : node.right, scope);
        for (const name of declared) scope.add(name);
        if (node.kind === "assign") visit(node.left, scope);
        break;
      case "func":
      case "macro":
        if (node.kind === "macro") scope.add(node.name);
        visitBlock(node.body, scope, [...declared, ...node.params.map(({ name }) => name)]);
        break;
      case "lambda":
      case "block":
        visitBlock(node.body, scope, declared);
        break;
      case "if": {
        const header = visitBlock([node.init, node.condition], scope);
        visitBlock(node.body, header);
        visitBlock(node.otherwise, header);
        break;
      }
      case "for":
        visitBlock([node.init, node.condition, node.post, node.body], scope);
        break;
      case "range":
        visitBlock([node.subject, node.otherwise], scope);
        visitBlock([node.key, node.value, node.body], scope, declared);
        break;
      case "switch": {
        const header = visitBlock([node.init, node.tag], scope);
        for (const branch of node.cases) visitBlock(branch, header, declared);
        break;
      }
      case "composite":
        // The keys of a struct are field names.
        visit(node.type?.kind === "map" ? node.elements : node.elements.map(({ value }) => value), scope);
        break;
      default:
        visit(Object.values(node), scope);
    }
  }

  visit(parseTemplate(template).body, new Set());
  return { free, calls };
}

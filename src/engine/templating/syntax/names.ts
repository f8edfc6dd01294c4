/** Syntactic queries for the names that code reads and assigns. */
import type { Expression, Statement } from "./tree.ts";

export type SyntaxNode = Expression | Statement;

/** Visits every expression and statement of a tree. */
export function visitNodes(tree: unknown, visit: (node: SyntaxNode) => void): void {
  if (typeof tree !== "object" || tree === null) return;
  if ("kind" in tree) visit(tree as SyntaxNode);
  for (const child of Object.values(tree)) visitNodes(child, visit);
}

/** The variable that `a`, `a.b` or `a[i]` starts with. */
export function rootName(x: Expression | undefined): string | undefined {
  if (x?.kind === "paren" || x?.kind === "selector" || x?.kind === "index") return rootName(x.x);
  return x?.kind === "name" ? x.name : undefined;
}

function assignedBy(node: SyntaxNode): string[] {
  let targets: readonly (Expression | undefined)[] = [];
  if (node.kind === "assign") targets = node.left;
  else if (node.kind === "range") targets = [node.key, node.value];
  else if (node.kind === "update" || (node.kind === "unary" && node.op === "&")) targets = [node.x];
  return targets.flatMap((x) => rootName(x) ?? []);
}

function isSelfAppend(node: SyntaxNode): boolean {
  if (node.kind !== "assign" || node.left.length !== 1) return false;
  const left = node.left[0];
  const right = node.right[0];
  return (
    left?.kind === "name" &&
    right?.kind === "call" &&
    rootName(right.fn) === "append" &&
    rootName(right.args[0]) === left.name
  );
}

/** Names of all variables that the statements may assign, in whole or in part, other than by `x = append(x, …)`. */
export function assignedNames(body: readonly Statement[]): Set<string> {
  const names = new Set<string>();
  visitNodes(body, (node) => {
    if (!isSelfAppend(node)) for (const name of assignedBy(node)) names.add(name);
  });
  return names;
}

export function declaredBy(node: SyntaxNode): string[] {
  if (node.kind === "using") return declaredBy(node.statement);
  if (node.kind === "var") return node.names.map(({ name }) => name);
  if (node.kind === "macro") return [node.name];
  if (node.kind === "lambda") return [node.param];
  if (node.kind === "switch" && node.binding !== undefined) return [node.binding];
  if (node.kind === "func") return (node.resultNames ?? []).map(({ name }) => name);
  return "define" in node && node.define ? assignedBy(node) : [];
}

/** Names that a declaration uses and does not declare anywhere itself. */
function freeNames(declaration: Statement): string[] {
  const used = new Set<string>();
  const local = new Set<string>();
  visitNodes(declaration, (node) => {
    if (node.kind === "name") used.add(node.name);
    for (const name of declaredBy(node)) local.add(name);
    if ("params" in node) for (const { name } of node.params ?? []) local.add(name);
  });
  return [...used].filter((name) => !local.has(name));
}

export const declaresVariable = (n: Statement): boolean => (n.kind === "using" ? n.statement : n).kind === "var";

/** Whether the statement declares constants, or variables whose values consist of literals and constants. */
export function isLiteralDeclaration(n: Statement, isConstant: (name: string) => boolean): boolean {
  const isLiteral = (x: Expression): boolean => {
    if (x.kind === "name") return isConstant(x.name);
    if (x.kind === "binary") return isLiteral(x.left) && isLiteral(x.right);
    if (x.kind === "composite") {
      return x.elements.every(({ key, value }) => isLiteral(key ?? value) && isLiteral(value));
    }
    return ["func", "string", "int", "float", "rune"].includes(x.kind);
  };
  return n.kind === "var" && (n.constant || n.values.every(isLiteral));
}

/** A file's variable declarations, each after those that it uses directly or through macros. */
export function initializationOrder(file: readonly Statement[]): Statement[] {
  const byName = new Map(file.flatMap((n) => declaredBy(n).map((name) => [name, n] as const)));
  const seen = new Set<Statement>();
  const order: Statement[] = [];
  const add = (n: Statement | undefined): void => {
    if (n === undefined || seen.has(n)) return;
    seen.add(n);
    for (const name of freeNames(n)) add(byName.get(name));
    if (declaresVariable(n)) order.push(n);
  };
  for (const n of file) if (declaresVariable(n)) add(n);
  return order;
}

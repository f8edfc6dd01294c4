/** Finds the keys that a template's code spells out, with their places in its text. */
import { type Expression, parseTemplate, type SyntaxNode, visitNodes } from "../../templating/index.ts";

export interface LiteralKey {
  readonly key: string;
  /** The offset of the key's first character in the template. */
  readonly offset: number;
}

/** `map.key` or `map["key"]`. */
export interface KeyAccess extends LiteralKey {
  readonly map: Expression;
}

/** All statements and expressions of a template. Code with a syntax error is left out; the compiler reports it. */
export function parseNodes(text: string): SyntaxNode[] {
  const nodes: SyntaxNode[] = [];
  visitNodes(parseTemplate(text).body, (node) => nodes.push(node));
  return nodes;
}

/** Accepts only the exact spellings `.key` and `["key"]`, in which the key can be replaced in place. */
export function readKeyAccess(node: SyntaxNode, text: string): KeyAccess | undefined {
  if (node.kind === "selector" && text.startsWith(`.${node.name}`, node.at)) {
    return { map: node.x, key: node.name, offset: node.at + ".".length };
  }
  if (node.kind === "index" && node.index.kind === "string" && text.startsWith(`["${node.index.text}"]`, node.at)) {
    return { map: node.x, key: node.index.text, offset: node.at + '["'.length };
  }
  return undefined;
}

/** Reads a string in double quotes that has no escape sequence. */
export function readQuotedKey(node: Expression | undefined, text: string): LiteralKey | undefined {
  if (node?.kind !== "string" || !text.startsWith(`"${node.text}"`, node.at)) return undefined;
  return { key: node.text, offset: node.at + '"'.length };
}

/** The names in `a.b.c`. Any other expression counts as an empty name, so `f().c` gives "" and "c". */
export function listPathNames(node: Expression): string[] {
  if (node.kind === "selector") return [...listPathNames(node.x), node.name];
  return [node.kind === "name" ? node.name : ""];
}

/** Finds the field names in the templates of a library file. */
import { parseTemplate } from "../../../src/engine/templating/syntax/parser.ts";
import type { Expression, Statement, TypeNode } from "../../../src/engine/templating/syntax/tree.ts";
import { type LibraryFile, lineAt, objectsIn, perFile, type Template } from "./sources.ts";

export interface FieldUse {
  readonly name: string;
  /** `write` is an assignment to a key of a map, and `declare` a key of a map literal or a member of a type. */
  readonly kind: "read" | "write" | "declare";
  readonly line: number;
}

type Node = Expression | Statement | TypeNode;

/** The functions that take field names, and the position of the first. */
const READERS = new Map([
  ["dig", 1],
  ["dig_string", 2],
  ["map_extract", 1],
]);

/** Keys such as annotation and header names are data. */
const FIELD_NAME = /^[a-zA-Z]\w*$/;

function usesOf({ text, line }: Template): FieldUse[] {
  const uses: FieldUse[] = [];
  const assigned = new Set<Node>();
  const add = (kind: FieldUse["kind"], name: string, at: number): void => {
    if (FIELD_NAME.test(name)) uses.push({ kind, name, line: line + lineAt(text, at) - 1 });
  };
  const addLiteral = (kind: FieldUse["kind"], node: Expression | undefined): void => {
    if (node?.kind === "string") add(kind, node.text, node.at);
  };
  for (const node of objectsIn(parseTemplate(text).body) as Node[]) {
    if (node.kind === "assign") {
      for (const target of node.left) assigned.add(target);
    } else if (node.kind === "selector") {
      add("read", node.name, node.at);
    } else if (node.kind === "index") {
      addLiteral(assigned.has(node) ? "write" : "read", node.index);
    } else if (node.kind === "named") {
      for (const name of node.name.split(".").slice(1)) add("read", name, node.at);
    } else if (node.kind === "struct") {
      for (const { name, at } of node.fields) add("declare", name, at);
    } else if (node.kind === "type" && "name" in node) {
      add("declare", node.name, node.at);
    } else if (node.kind === "var") {
      // An exported variable is a member of an import with an alias.
      for (const { name, at } of node.names) if (/^[A-Z]/.test(name)) add("declare", name, at);
    } else if (node.kind === "composite") {
      for (const { key } of node.elements) {
        if (key?.kind === "name" && node.type?.kind === "named") add("read", key.name, key.at);
        else addLiteral("declare", key);
      }
    } else if (node.kind === "call" && node.fn.kind === "name") {
      const first = READERS.get(node.fn.name) ?? Infinity;
      for (const argument of node.args.slice(first)) addLiteral("read", argument);
    }
  }
  return uses;
}

export const fieldUses: (file: LibraryFile) => FieldUse[] = perFile(({ templates }) => templates.flatMap(usesOf));

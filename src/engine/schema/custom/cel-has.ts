/** Kubernetes allows `has(self[0].name)`, but the CEL library's has() takes only a variable and field names. */
import type { ASTNode } from "@marcbachmann/cel-js";
import { isRecord } from "../../../common/json.ts";

const HAS_CALL = /^has\s*\((?<operand>.+)\.\s*(?<field>\w+)\s*\)$/s;

function isFieldPath(node: ASTNode): boolean {
  return node.op === "." || node.op === ".?" ? isFieldPath(node.args[0]) : node.op === "id";
}

function findUnsupportedHas(value: unknown): ASTNode | undefined {
  if (Array.isArray(value)) return value.map((each) => findUnsupportedHas(each)).find((each) => each !== undefined);
  if (!isRecord(value) || !("op" in value)) return undefined;
  const node = value as unknown as ASTNode;
  if (node.op === "call" && node.args[0] === "has") {
    const [argument] = node.args[1];
    if (argument?.op === "." && !isFieldPath(argument)) return node;
  }
  return findUnsupportedHas(node.args);
}

/** Rewrites the first such call as an optional field selection. Returns undefined if there is none. */
export function rewriteHas(expression: string, ast: ASTNode): string | undefined {
  const call = findUnsupportedHas(ast);
  if (call === undefined) return undefined;
  const { start, end } = call.range;
  const parts = HAS_CALL.exec(expression.slice(start, end))?.groups;
  if (parts === undefined) return undefined;
  return `${expression.slice(0, start)}${parts["operand"]}.?${parts["field"]}.hasValue()${expression.slice(end)}`;
}

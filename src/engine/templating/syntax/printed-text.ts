/** Finds literal text that a template prints. */
import type { Statement } from "./tree.ts";

function nestedStatements(statement: Statement): readonly Statement[] {
  switch (statement.kind) {
    case "if":
    case "range":
      return [...statement.body, ...(statement.otherwise ?? [])];
    case "for":
    case "block":
    case "sequence":
      return statement.body;
    case "switch":
      return statement.cases.flatMap(({ body }) => body);
    default:
      return [];
  }
}

/**
 * The offset in `source` of the first printed line that is neither blank nor a `#` comment. Macros and `using` blocks
 * do not count.
 */
export function findPrintedText(body: readonly Statement[], source: string): number | undefined {
  for (const statement of body) {
    if (statement.kind !== "text") {
      const offset = findPrintedText(nestedStatements(statement), source);
      if (offset !== undefined) return offset;
      continue;
    }
    const start = Math.max(statement.at, source.indexOf(statement.text, statement.at));
    for (const { index } of statement.text.matchAll(/(?<=^[ \t]*)[^\s#]/gm)) {
      // Skip text that continues a `#` comment after a tag, as in `# {{ name }} text`.
      const lineStart = source.lastIndexOf("\n", start + index) + 1;
      if (
        !source
          .slice(lineStart, start + index)
          .trimStart()
          .startsWith("#")
      ) {
        return start + index;
      }
    }
  }
  return undefined;
}

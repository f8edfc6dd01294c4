/** Finds the import that would define a name, for the hint of an error. */
import { declaredBy } from "../syntax/names.ts";
import { parseTemplate } from "../syntax/parser.ts";
import type { Statement } from "../syntax/tree.ts";
import type { Environment } from "./lookup.ts";

const MAX_SUGGESTIONS = 3;
const DECLARATIONS: ReadonlySet<Statement["kind"]> = new Set(["import", "var", "macro", "type", "using"]);

/** A snippet that has anything but declarations is meant to be rendered. */
function exportsName(text: string, name: string): boolean {
  const statements = parseTemplate(text)
    .body.flatMap((each) => (each.kind === "sequence" ? each.body : each))
    .filter((each) => each.kind !== "text" || each.text.trim() !== "");
  return (
    statements.every(({ kind }) => DECLARATIONS.has(kind)) &&
    statements.some((each) => (each.kind === "type" ? [each.name] : declaredBy(each)).includes(name))
  );
}

export function suggestImport(name: string, importer: string, { sources, snippets }: Environment): string | undefined {
  if (!/^\p{Lu}[\p{L}\d_]*$/u.test(name)) return undefined;
  // Parsing is slow, so skip the snippets that only use the name.
  const mayDeclare = new RegExp(String.raw`\b(?:var|const|type|macro|func)\s[\w, ]*\b${name}\b|\b${name}\b[\w, ]*=`);
  const imports = snippets
    .map((snippet) => sources.get(snippet)!)
    .filter((source) => source.name !== importer && mayDeclare.test(source.text) && exportsName(source.text, name))
    .map((source) => `{% import "${source.name}" for ${name} %}`);
  return imports.length === 0 ? undefined : `add ${imports.slice(0, MAX_SUGGESTIONS).join(" or ")}`;
}

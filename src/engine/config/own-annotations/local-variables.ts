/**
 * Guesses what a snippet's own variable named `s` or `settings` holds. Scopes are ignored. These rules decide which code
 * acts on a user's annotation, so a more exact rule would change how existing configurations behave.
 */
import type { Expression, SyntaxNode } from "../../templating/index.ts";

interface Variable {
  readonly name: string;
  readonly at: number;
}

const variablesAmong = (targets: readonly (Expression | undefined)[]): Variable[] =>
  targets.filter((target) => target?.kind === "name");
const namesOf = (variables: readonly Variable[]): string[] => variables.map(({ name }) => name);

/** The variables that the node declares, and that are taken to hide an inherited variable. */
export function listHidingVariables(node: SyntaxNode): string[] {
  switch (node.kind) {
    case "assign":
      return node.define ? namesOf(variablesAmong(node.left)) : [];
    case "range":
      return node.define ? namesOf(variablesAmong([node.key, node.value])) : [];
    case "var":
      // Without a type, it can be an alias: `var s = a.settings`.
      return node.type === undefined ? [] : namesOf(node.names.slice(-1));
    case "switch":
      return node.binding === undefined ? [] : [node.binding];
    case "lambda":
      return [node.param];
    case "func":
      return listNamesBeforeTypes(node.params);
    case "macro":
      // The first parameter is taken for the caller's settings: `macro Retries(s map[string]any)`.
      return listNamesBeforeTypes(node.params.slice(1));
    default:
      return [];
  }
}

/** In `(a, b string, c int)`, these are b and c. */
function listNamesBeforeTypes(params: (SyntaxNode & { kind: "macro" })["params"]): string[] {
  return namesOf(params.filter(({ type }, i) => type !== undefined && type !== params[i + 1]?.type));
}

/** The variables to which the node gives a loop's items, a part of `extraContext`, or a value not made from settings. */
export function listVariablesOfOtherMaps(node: SyntaxNode, text: string): string[] {
  if (node.kind === "range") return namesOf(variablesAmong([node.key, node.value]));
  if (node.kind === "lambda") return [node.param];
  const variable = findInitializedVariable(node, text);
  return variable === undefined || isMadeFromSettings(variable, text) ? [] : [variable.name];
}

/** The variable directly before the operator in `var x = …` or `x := …`. */
function findInitializedVariable(node: SyntaxNode, text: string): Variable | undefined {
  if (node.kind === "var" && node.type === undefined && node.names.length === 1) return node.names[0];
  if (node.kind === "assign" && node.define) return variablesAmong(node.left).at(-1);
  if (node.kind === "switch" && node.binding !== undefined) {
    return { name: node.binding, at: text.lastIndexOf(":=", node.tag?.at) };
  }
  return undefined;
}

/** A line end, a semicolon, the start of `%}` or a comment. */
const END_OF_FIRST_LINE = /[\n;%]|\s\/\//;
const MENTION_OF_SETTINGS = /[sS]ettings|\bs\b/;

/** Reads only the value's first line, so that a long map literal is another map even if an entry uses a setting. */
function isMadeFromSettings({ at }: Variable, text: string): boolean {
  const [value = ""] = text.slice(text.indexOf("=", at) + 1).split(END_OF_FIRST_LINE, 1);
  return MENTION_OF_SETTINGS.test(value) && !value.trimStart().startsWith("extraContext");
}

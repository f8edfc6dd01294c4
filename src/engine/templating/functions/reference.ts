/** Generates docs/reference/functions.md from the definitions of template functions and render globals. */
import { families } from "./registry.ts";

/** The reference entry of one function or global. */
export interface FunctionPageEntry {
  readonly name: string;
  /** `func(…) …` for a function, `name type` for a value. */
  readonly signature: string;
  readonly doc: string;
  readonly examples: readonly (readonly [template: string, output: string])[];
  /** The examples run as incremental snippets. */
  readonly component?: boolean;
  /** The examples run as the haproxy.cfg template, and their output is that file. */
  readonly inConfiguration?: boolean;
}

export interface FunctionPageFamily {
  readonly title: string;
  readonly functions: readonly FunctionPageEntry[];
}

const HEAD = `# Template functions

Generated from \`src/engine/templating/functions/\` and \`src/engine/render/globals/reference/\`. The tests run every example; ⏎ marks a newline.

- \`x | f(y)\` is \`f(x, y)\`. The parentheses are required.
- \`...T\` accepts any number of arguments. \`f(list...)\` passes the items of a list.
- For a function that returns \`(T, error)\`, \`v, err := f(x)\` captures the error, \`f(x)\` stops the render, and \`x | f()\` yields the zero value.
- String functions with an \`any\` parameter accept any scalar. An \`any\` argument is converted to the parameter's type; nil becomes the zero value.
- Functions do not modify their arguments unless stated.
- Examples of names that are limited to haproxy.cfg show the resulting file.

The builtins \`len\`, \`cap\`, \`append\`, \`copy\`, \`delete\`, \`make\`, \`new\` and \`panic\` work as in Go. See the
[language reference](template-language.md) for statements and expressions.
`;

const BUILTIN_OBJECTS = `## Time, Duration and Regexp

These values can be stored in variables and printed. Compare times with \`Equal\`, \`Before\` and \`After\`. A Duration is a number of
nanoseconds and supports arithmetic and comparison operators.

`;

const cell = (text: string): string => text.replaceAll("|", "\\|").replaceAll("\n", "⏎");
/** Formats code for a table cell, with a fence that is longer than any run of backticks in it. */
function code(text: string): string {
  const fence = "`".repeat(Math.max(1, ...[...text.matchAll(/`+/g)].map(([run]) => run.length)) + 1);
  return `${fence} ${cell(text)} ${fence}`;
}

function entry(fn: FunctionPageEntry): string {
  const signature = fn.signature.startsWith("func(") ? fn.signature.replace(/^func/, fn.name) : fn.signature;
  const rows = fn.examples.map(([template, output]) => `| ${code(template)} | ${code(output)} |`);
  const table = rows.length === 0 ? "" : `\n| template | output |\n|---|---|\n${rows.join("\n")}\n`;
  return `### ${fn.name}\n\n\`${signature}\`\n\n${fn.doc}\n${table}`;
}

/** The anchor that Markdown renderers generate for an entry's heading. */
const anchor = (name: string): string => name.toLowerCase().replace(/[^a-z0-9_-]/g, "");

/** Returns the page as Markdown. `provided` lists the render's globals, and `methods` the method signatures by type. */
export function functionsPage(
  provided: readonly FunctionPageFamily[] = [],
  methods: Readonly<Record<string, readonly string[]>> = {},
): string {
  const all: readonly FunctionPageFamily[] = [...families, ...provided];
  const contents = all.map(
    ({ title, functions }) => `- ${title}: ${functions.map(({ name }) => `[${name}](#${anchor(name)})`).join(", ")}`,
  );
  const parts = [HEAD, `## All names\n\n${contents.join("\n")}\n`];
  for (const { title, functions } of all) parts.push(`## ${title}\n`, ...functions.map(entry));
  const lines = Object.entries(methods).map(
    ([type, signatures]) => `- **${type}**: ${signatures.map((signature) => `\`${signature}\``).join(", ")}`,
  );
  if (lines.length > 0) parts.push(`${BUILTIN_OBJECTS}${lines.join("\n")}\n`);
  return parts.join("\n");
}

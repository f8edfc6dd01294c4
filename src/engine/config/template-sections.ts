/**
 * Estimates which sections of haproxy.cfg a position in a template is printed in, without rendering. It follows
 * literal `render`, `render_glob` and function calls back to a section header.
 */
import { matchesGlob } from "node:path/posix";
import type { ConfigTemplate } from "./sources.ts";

interface Position {
  readonly template: ConfigTemplate;
  readonly offset: number;
}

/** A header at the start of a line or string literal. The section's name may be computed. */
const SECTION_HEADER = /(?:^[ \t]*|["`])(?:frontend|backend|listen|defaults) (?:[\w{"]|%s)/gm;
const RENDER_CALL = /\brender(?:_glob)?\s+["`]([^"`]+)/g;
const FUNCTION_DEFINITION = /\bmacro (\w+)|\bvar (\w+) = func/g;

const findLast = (text: string, pattern: RegExp): RegExpExecArray | undefined => [...text.matchAll(pattern)].at(-1);

/** The prefix test rules out most names before the slower glob match. */
const matchesName = (pattern: string, name: string): boolean =>
  name.startsWith(pattern.split(/[*?[]/)[0]!) && matchesGlob(name, pattern);

/** The returned function gives an id for each section. It gives none for text that is published as a value. */
export function createSectionFinder(templates: readonly ConfigTemplate[]): (position: Position) => Set<string> {
  const renders = templates.flatMap((template) =>
    [...template.text.matchAll(RENDER_CALL)].map(({ 1: pattern = "", index }) => ({
      template,
      offset: index,
      pattern,
    })),
  );
  // Another template must import the function, so it contains the owner's name in quotes.
  const findCalls = (owner: ConfigTemplate, name: string): Position[] =>
    templates
      .filter((template) => template === owner || template.text.includes(`"${owner.name}"`))
      .flatMap((template) =>
        [...template.text.matchAll(new RegExp(`(?<!macro )\\b${name}\\(`, "g"))].map(({ index }) => ({
          template,
          offset: index,
        })),
      );

  /** Returns the sections that may contain the position, each as the `template:offset` of its header. */
  function visit({ template, offset }: Position, visited: Set<string>): string[] {
    const id = `${template.name}:${offset}`;
    if (visited.has(id)) return [];
    visited.add(id);
    const before = template.text.slice(0, offset);
    const renderers = renders.filter(({ pattern }) => matchesName(pattern, template.name));
    const header = findLast(before, SECTION_HEADER);
    const definition = findLast(before, FUNCTION_DEFINITION);
    const localSection = header === undefined ? [] : [`${template.name}:${header.index}`];
    const isHeaderNearest = header !== undefined && header.index > (definition?.index ?? -1);
    if (isHeaderNearest) return localSection;
    // The position is in the last function, or in the text after it.
    const calls = definition === undefined ? [] : findCalls(template, definition[1] ?? definition[2]!);
    const callers = [...calls, ...(header === undefined ? renderers : [])];
    return [...(renderers.length > 0 ? localSection : []), ...callers.flatMap((caller) => visit(caller, visited))];
  }
  return (position) => new Set(visit(position, new Set()));
}

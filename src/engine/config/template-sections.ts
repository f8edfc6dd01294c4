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

const HEADER = /(?:^[ \t]*|["`])(?:frontend|backend|listen|defaults) (?:[\w{"]|%s)/gm;
const RENDER = /\brender(?:_glob)?\s+["`]([^"`]+)/g;
const FUNCTION = /\bmacro (\w+)|\bvar (\w+) = func/g;

const findLast = (text: string, pattern: RegExp): RegExpExecArray | undefined => [...text.matchAll(pattern)].at(-1);

const selects = (pattern: string, name: string): boolean =>
  name.startsWith(pattern.split(/[*?[]/)[0]!) && matchesGlob(name, pattern);

/** The returned function gives an id for each section. It gives none for text that is published as a value. */
export function createSectionFinder(templates: readonly ConfigTemplate[]): (position: Position) => Set<string> {
  const renders = templates.flatMap((template) =>
    [...template.text.matchAll(RENDER)].map(({ 1: pattern = "", index }) => ({ template, offset: index, pattern })),
  );
  const findCalls = (owner: ConfigTemplate, name: string): Position[] =>
    templates
      .filter((template) => template === owner || template.text.includes(`"${owner.name}"`))
      .flatMap((template) =>
        [...template.text.matchAll(new RegExp(`(?<!macro )\\b${name}\\(`, "g"))].map(({ index }) => ({
          template,
          offset: index,
        })),
      );

  function visit({ template, offset }: Position, visited: Set<string>): string[] {
    const id = `${template.name}:${offset}`;
    if (visited.has(id)) return [];
    visited.add(id);
    const before = template.text.slice(0, offset);
    const renderers = renders.filter(({ pattern }) => selects(pattern, template.name));
    const header = findLast(before, HEADER);
    const definition = findLast(before, FUNCTION);
    const own = header === undefined ? [] : [`${template.name}:${header.index}`];
    if (header !== undefined && header.index > (definition?.index ?? -1)) return own;
    // The position is in the last function, or in the text after it.
    const calls = definition === undefined ? [] : findCalls(template, definition[1] ?? definition[2]!);
    const callers = [...calls, ...(header === undefined ? renderers : [])];
    return [...(renderers.length > 0 ? own : []), ...callers.flatMap((caller) => visit(caller, visited))];
  }
  return (position) => new Set(visit(position, new Set()));
}

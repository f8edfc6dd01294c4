/** Turns the hint of a problem into edits. */
import { findRegions } from "./regions.ts";
import type { SourceFile } from "./types.ts";

interface Fix {
  readonly title: string;
  readonly offset: number;
  readonly inserted: string;
}

/** Adds each import that `message` suggests to the template at `offset`. Only a literal block can take a line as it is. */
export function listFixes({ text }: SourceFile, offset: number, message: string): Fix[] {
  const region = findRegions(text).find(({ from, to }) => from <= offset && offset <= to);
  const start = region?.starts[region.value.search(/\S/)];
  if (start === undefined) return [];
  const indent = /:\s+\|[^\n]*\s*\n( *)$/.exec(text.slice(0, start))?.[1];
  if (indent === undefined) return [];
  const tags = message.match(/\{% import "[^"]+" for \S+ %\}/g) ?? [];
  return tags.map((tag) => ({ title: `Add ${tag}`, offset: start, inserted: `${tag}\n${indent}` }));
}

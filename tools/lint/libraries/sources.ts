/** Reads the files of the bundled libraries. */
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { isScalar, parseDocument, visit } from "yaml";

export const ROOT: string = resolve(import.meta.dirname, "../../..");

export interface Template {
  readonly text: string;
  /** The line of the file on which the text starts. */
  readonly line: number;
}

interface LibrarySpec {
  readonly templateSnippets?: Record<string, { readonly template?: string }>;
  readonly watchedResources?: Record<string, { readonly resources?: string }>;
  readonly templatingSettings?: { readonly extraContext?: Record<string, unknown> };
}

export interface LibraryFile {
  /** From the root of the repository. */
  readonly path: string;
  readonly text: string;
  /** Both are empty for a Lua file. */
  readonly spec: LibrarySpec;
  readonly templates: readonly Template[];
}

export const lineAt = (text: string, offset: number): number => text.slice(0, offset).split("\n").length;

export const isLua = ({ path }: LibraryFile): boolean => path.endsWith(".lua");

export function parseLibraryFile(path: string, text: string): LibraryFile {
  if (path.endsWith(".lua")) return { path, text, spec: {}, templates: [] };
  const document = parseDocument(text);
  const templates: Template[] = [];
  visit(document, {
    Pair(_, { key, value }) {
      if (!isScalar(key) || !/^(template|bindingsTemplate)$/.test(String(key.value)) || !isScalar(value)) return;
      const line = lineAt(text, value.range![0]) + (value.type?.startsWith("BLOCK") ? 1 : 0);
      templates.push({ text: String(value.value), line });
    },
  });
  return { path, text, spec: document.toJS() as LibrarySpec, templates };
}

/** Without the validation tests, whose fixtures declare nothing and hold certificates that cannot be wrapped. */
export const readLibraryFiles = (): LibraryFile[] =>
  globSync("charts/haptic/charts/libraries/**/*.{yaml,lua}", { cwd: ROOT })
    .filter((path) => !path.includes("/tests/"))
    .toSorted()
    .map((path) => parseLibraryFile(path, readFileSync(join(ROOT, path), "utf8")));

/** A value and all objects within it, parents first. */
export function objectsIn(value: unknown, found: object[] = []): object[] {
  if (typeof value !== "object" || value === null) return found;
  found.push(value);
  for (const child of Object.values(value)) objectsIn(child, found);
  return found;
}

/** Caches a result for each file, so that checking a changed copy of one file does not analyze the others again. */
export function perFile<Result>(analyze: (file: LibraryFile) => Result): (file: LibraryFile) => Result {
  const results = new WeakMap<LibraryFile, Result>();
  return (file) => {
    if (!results.has(file)) results.set(file, analyze(file));
    return results.get(file)!;
  };
}

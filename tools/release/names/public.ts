/** The public interface that the libraries declare under the key `_public`. All other names are internal. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";

interface PublicInterface {
  /** What each snippet does. Users may replace or render it. */
  readonly snippets?: Readonly<Record<string, string>>;
  /** What each export does, by snippet. */
  readonly exports?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

export const readPublic = (libraries: HAProxyTemplateConfigSpec): PublicInterface =>
  (libraries as { readonly _public?: PublicInterface })._public ?? {};

/** As in released.txt, but without the number of parameters. A snippet with a public export is public. */
export function listPublicNames(libraries: HAProxyTemplateConfigSpec): string[] {
  const { snippets = {}, exports = {} } = readPublic(libraries);
  return [
    ...Object.keys({ ...snippets, ...exports }).map((name) => `snippet ${name}`),
    ...Object.entries(exports).flatMap(([snippet, members]) =>
      Object.keys(members).map((name) => `export ${snippet} ${name}`),
    ),
  ];
}

export const withoutArity = (name: string): string => name.replace(/^(export .*)\/.*/, "$1");

/** The text of each page for users. */
export const readManual = (root: string): string[] =>
  globSync("docs/{concepts,guides,recipes,reference}/*.md", { cwd: root }).map((page) =>
    readFileSync(join(root, page), "utf8"),
  );

/** The names that a release promises to keep. `root` has its manual, which must show an extension point. */
export function omitInternal(
  root: string,
  names: ReadonlySet<string>,
  libraries: HAProxyTemplateConfigSpec,
): Set<string> {
  const declared = new Set(listPublicNames(libraries));
  const manual = readManual(root).join("\n");

  function isPromised(name: string): boolean {
    const [kind, pattern] = name.split(" ");
    if (kind === "snippet" || kind === "export") return declared.has(withoutArity(name));
    if (kind === "extension-point") return manual.includes(`\`${pattern}\``);
    return kind !== "acl";
  }
  return new Set(names.values().filter(isPromised));
}

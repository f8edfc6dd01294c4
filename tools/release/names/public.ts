/** The public interface that the libraries declare under the key `_public`. All other new names are internal. */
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

/** The names that a release promises to keep. */
export function omitInternal(names: ReadonlySet<string>, libraries: HAProxyTemplateConfigSpec): Set<string> {
  const declared = new Set(listPublicNames(libraries));
  return new Set(names.values().filter((name) => !/^(snippet|export) /.test(name) || declared.has(withoutArity(name))));
}

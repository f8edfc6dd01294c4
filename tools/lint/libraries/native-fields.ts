/** Requires a decision for each field of a native step: HAProxy rules handle it, or it selects Lua. */
import { type LibraryFile, lineAt } from "./sources.ts";

interface CatalogEntry {
  readonly native?: boolean;
  readonly fields?: string;
  readonly nativeFields?: string;
  readonly luaFields?: string;
}

/** The names in a list of `NAME` or `NAME:TYPE`. */
export const fieldNames = (list: string = ""): string[] => list.match(/(?<!\S)\w+/g) ?? [];

export const catalogOf = ({ spec }: LibraryFile): [string, CatalogEntry][] =>
  Object.entries((spec.templatingSettings?.extraContext?.["routeSteps"] ?? {}) as Record<string, CatalogEntry>);

function findProblems(step: string, entry: CatalogEntry): string[] {
  const declared = fieldNames(entry.fields);
  const listed = [...fieldNames(entry.nativeFields), ...fieldNames(entry.luaFields)];
  const unknown = entry.native ? declared.filter((field) => !listed.includes(field)) : [];
  const surplus = listed.filter((field) => !declared.includes(field));
  return [
    ...unknown.map(
      (field) =>
        `the native rules do not know the field "${field}" of the step ${step}, so Lua always runs that step; ` +
        "add it to luaFields, or translate it in base/route/native*.yaml and add it to nativeFields",
    ),
    ...surplus.map((field) => `the step ${step} has no field "${field}"; remove it from nativeFields or luaFields`),
  ];
}

export const checkNativeFields = (files: readonly LibraryFile[]): string[] =>
  files.flatMap((file) =>
    catalogOf(file).flatMap(([step, entry]) =>
      findProblems(step, entry).map((problem) => {
        const line = lineAt(file.text, file.text.search(new RegExp(`\\b${step}:(\\n| \\{)`)));
        return `${file.path}:${line}: ${problem}`;
      }),
    ),
  );

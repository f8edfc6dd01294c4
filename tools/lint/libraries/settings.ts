/** Finds reads of annotation settings (`s["name"]`) that no library declares. They would silently read as unset. */
import { isLua, type LibraryFile, lineAt } from "./sources.ts";

interface Declarations {
  readonly annotationSettings?: Record<string, unknown>;
  readonly annotationDialects?: Record<string, { annotations?: Record<string, Entry | undefined> }>;
}
interface Entry {
  readonly setting?: string;
  readonly defaults?: Record<string, unknown>;
}

const SETTING =
  /(?<![\w.`-])s\.([a-z]+)\b|(?:(?<![\w.`-])s|\.settings|\.sources|\.Settings|\.guards|\bown)\["([-\w]+)"\]/g;

/** The annotation settings that a library file declares in `annotationSettings`, or that its annotations map to. */
export function declaredSettings({ spec }: LibraryFile): string[] {
  const { annotationSettings = {}, annotationDialects = {} }: Declarations =
    spec.templatingSettings?.extraContext ?? {};
  const entries = Object.values(annotationDialects).flatMap(({ annotations = {} }) => Object.entries(annotations));
  const set = entries.flatMap(([name, entry]) => [entry?.setting ?? name, ...Object.keys(entry?.defaults ?? {})]);
  return [...Object.keys(annotationSettings), ...set];
}

export function checkSettings(files: readonly LibraryFile[]): string[] {
  const declared = new Set(files.flatMap(declaredSettings));
  return files
    .filter((file) => !isLua(file))
    .flatMap(({ path, text }) =>
      [...text.matchAll(SETTING)].flatMap(({ 1: bare, 2: name = bare!, index }) =>
        declared.has(name)
          ? []
          : `${path}:${lineAt(text, index)}: no catalog or dialect declares the setting "${name}"`,
      ),
    );
}

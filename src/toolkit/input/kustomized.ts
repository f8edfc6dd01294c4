/** Reads the files of a repository that uses Kustomize, without building it. */
import type { LoadedFiles, LoadedObject } from "../../engine/config/index.ts";
import { withObject } from "./loading.ts";
import { nameSome } from "./model/notes.ts";

const isUnquoted = (value: unknown): boolean => typeof value === "boolean" || typeof value === "number";

/** The API server rejects an annotation such as `ssl-redirect: false`, but Kustomize quotes it first. */
function quoteAnnotations(loaded: LoadedObject): LoadedObject {
  const { object } = loaded;
  const entries = Object.entries<unknown>(object.metadata.annotations ?? {});
  if (!entries.some(([, value]) => isUnquoted(value))) return loaded;
  const quoted = entries.map(([key, value]) => [key, isUnquoted(value) ? String(value) : value]);
  const annotations = Object.fromEntries(quoted) as Record<string, string>;
  return withObject(loaded, { ...object, metadata: { ...object.metadata, annotations } });
}

/** If the files have kustomizations, this quotes annotations and names the kustomizations in one note. */
export function asKustomized(files: LoadedFiles): LoadedFiles {
  const { kustomizations = [] } = files;
  if (kustomizations.length === 0) return files;
  const paths = kustomizations.map(({ file }) => file);
  const replaced = new Set(kustomizations.map(({ note }) => note));
  const note = "Kustomizations were not evaluated. For their patches, pass the output of kustomize build instead";
  return {
    ...files,
    objects: files.objects.map(quoteAnnotations),
    notes: [...files.notes.filter((each) => !replaced.has(each)), `${note}: ${nameSome(paths)}`],
  };
}

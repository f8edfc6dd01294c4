/** Rebuilds the libraries that the chart's _preflight.tpl passes as references, to keep Helm's release small. */
import { ConfigError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { findBundledSpec, LIBRARY_KIND, type LoadedFiles, type LoadedObject } from "../../engine/config/index.ts";

function omitPath(value: unknown, [key, ...rest]: readonly unknown[]): unknown {
  if (!isRecord(value) || typeof key !== "string" || !Object.hasOwn(value, key)) return value;
  const { [key]: child, ...others } = value;
  return rest.length === 0 ? others : { ...value, [key]: omitPath(child, rest) };
}

function resolveReference(loaded: LoadedObject): LoadedObject {
  const { object } = loaded;
  const reference = object["spec"];
  if (object.kind !== LIBRARY_KIND || !isRecord(reference) || !isRecord(reference["bundled"])) return loaded;
  const { name, checksum, omit } = reference["bundled"];
  const bundled = findBundledSpec(String(name), String(checksum));
  if (bundled === undefined) {
    throw new ConfigError(
      `${LIBRARY_KIND} ${object.metadata.name} differs between the chart and this image`,
      [],
      "Use the image of the chart's commit, or set preRolloutValidation.copyLibraries=true.",
    );
  }
  const paths = Array.isArray(omit) ? omit.filter((path) => Array.isArray(path)) : [];
  const spec = paths.reduce<unknown>(omitPath, { ...bundled, revision: reference["revision"] });
  return { ...loaded, object: { ...object, spec } };
}

export function resolveBundledReferences(files: LoadedFiles): LoadedFiles {
  return { ...files, objects: files.objects.map(resolveReference) };
}

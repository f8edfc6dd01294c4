/**
 * Finds misspelled fields in templates. On a map or an `any`, a misspelled field is silently nil. The check goes by
 * name: something must write or declare each field that is read, and something must read each key that is assigned.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { nearestName } from "../../../src/common/spelling.ts";
import { hostTypes } from "../../../src/engine/render/globals/declarations.ts";
import { builtinOpenApi } from "../../../src/engine/schema/index.ts";
import { valueTypes } from "../../../src/engine/templating/functions/objects.ts";
import { EXTERNAL_FIELDS } from "./external-names.ts";
import { fieldUses } from "./field-uses.ts";
import { catalogOf, fieldNames } from "./native-fields.ts";
import { declaredSettings } from "./settings.ts";
import { type LibraryFile, objectsIn, perFile, ROOT } from "./sources.ts";

const policySchema: unknown = parse(readFileSync(join(ROOT, "crds/haproxyroutepolicies.yaml"), "utf8"));

const schemaFields = objectsIn([builtinOpenApi(), policySchema]).flatMap((schema: { properties?: object }) =>
  Object.keys(schema.properties ?? {}),
);

const hostMembers = Object.values({ ...valueTypes, ...hostTypes(new Map()) }).flatMap(({ methods, members }) =>
  Object.keys({ ...methods, ...members }),
);

const configuredNames = perFile((file) => [
  ...Object.keys(file.spec.watchedResources ?? {}),
  ...objectsIn(file.spec.templatingSettings?.extraContext).flatMap(Object.keys),
  ...declaredSettings(file),
  ...catalogOf(file).flatMap(([, { nativeFields }]) => fieldNames(nativeFields)),
]);

export function checkTemplateFields(files: readonly LibraryFile[]): string[] {
  const declared = [...schemaFields, ...hostMembers, ...EXTERNAL_FIELDS, ...files.flatMap(configuredNames)];
  const readable = new Set(declared);
  const writable = new Set(declared);
  for (const { kind, name } of files.flatMap(fieldUses)) (kind === "read" ? writable : readable).add(name);
  return files.flatMap((file) =>
    fieldUses(file).flatMap(({ kind, name, line }) => {
      const known = kind === "read" ? readable : writable;
      if (kind === "declare" || known.has(name)) return [];
      const problem = kind === "read" ? "is read, but never written or declared" : "is written, but never read";
      const suggestion = nearestName(name, known);
      const fix = suggestion === undefined ? "correct it" : `write "${suggestion}"`;
      return `${file.path}:${line}: the field "${name}" ${problem}; ${fix}, or list it in tools/lint/libraries/external-names.ts`;
    }),
  );
}

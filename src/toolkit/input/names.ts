/** Explains a failed render by a name that an API server would have rejected. Templates rely on valid names. */
import { type LoadedObject, objectName } from "../../engine/config/index.ts";
import { validateLabel, validateSubdomain } from "../../engine/schema/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { ofConfig, type ReportedProblem } from "./problems.ts";

const RULES = [
  { key: "name", validate: validateSubdomain, allowed: '253 lowercase letters, digits, "-" and "."' },
  { key: "namespace", validate: validateLabel, allowed: '63 lowercase letters, digits and "-"' },
] as const;

export function findInvalidName(
  { kind, metadata }: KubeObject,
  resources: readonly LoadedObject[],
): ReportedProblem | undefined {
  const broken = RULES.find(({ key, validate }) => metadata[key] && validate(metadata[key]) !== undefined);
  if (broken === undefined) return undefined;
  const source = resources.find(
    ({ object }) =>
      object.kind === kind &&
      object.metadata.name === metadata.name &&
      (object.metadata.namespace ?? metadata.namespace) === metadata.namespace,
  );
  // The names of roles and their bindings have looser rules.
  if (source === undefined || source.object.apiVersion.startsWith("rbac.")) return undefined;
  const field = `metadata.${broken.key}`;
  return ofConfig({
    kind: "structure",
    object: objectName(source.object),
    field,
    message: `Kubernetes rejects this ${broken.key}. Use up to ${broken.allowed}, with a letter or digit at each end`,
    position: source.locate(field),
  });
}

/**
 * Templates escape free text, but rely on the API server for names, addresses and other single words. Files have not
 * passed one, so such a field could carry HAProxy directives.
 */
import { type LoadedObject, objectName } from "../../../engine/config/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { isGatewayApi } from "../model/references.ts";
import { listSecretSources } from "../model/secret-sources.ts";
import { ofFile, type ReportedProblem } from "../problems.ts";

/** Cannot end a word or start an expression in haproxy.cfg, or leave a directory. */
const WORD = /^(?!.*\.\.)[^\s\p{Cc}"'\\#()[\],]*$/u;
const LINE = /^[^\p{Cc}]*$/u;
const ANY_TEXT_FIELDS = [
  /^metadata\.(annotations|managedFields)$/,
  /^spec\.(description|options|infrastructure\.annotations|listeners\[\d+\]\.tls\.options)$/,
  /^status(\..*)?\.message$/,
];
const LINE_FIELD = /^spec\.rules\b.*\.(value|path|replace\w+)$/;
/** The libraries check other kinds, such as a policy, as they check annotations. */
const FULLY_CHECKED = new Set(["ingresses", "ingressclasses", "services", "endpointslices"]);

function* findInvalid(value: unknown, field: string): Generator<string> {
  if (ANY_TEXT_FIELDS.some((pattern) => pattern.test(field))) return;
  if (typeof value === "string" && !(LINE_FIELD.test(field) ? LINE : WORD).test(value)) yield field;
  if (typeof value !== "object" || value === null) return;
  for (const [key, member] of Object.entries(value)) {
    if (!WORD.test(key)) yield field;
    else yield* findInvalid(member, Array.isArray(value) ? `${field}[${key}]` : `${field}${field && "."}${key}`);
  }
}

function selectChecked(object: KubeObject, resource: string | undefined): object {
  // Every object's namespace is assumed to exist.
  if (resource === undefined) return { metadata: { namespace: object.metadata.namespace } };
  if (FULLY_CHECKED.has(resource) || isGatewayApi(object)) return object;
  const { metadata, data, stringData, binaryData } = object;
  const keysOf = (value: unknown): string[] => Object.keys(value ?? {});
  return { metadata, data: [data, stringData, binaryData].flatMap(keysOf), status: object["status"] };
}

/** `resource` is that of the watch which takes the object. */
export function checkFields(source: LoadedObject, resource: string | undefined): ReportedProblem[] {
  // The Secret that an object such as an ExternalSecret declares is assumed to exist too.
  const secrets = listSecretSources([source.object]).map(({ metadata, entries }) => ({
    secret: { name: metadata.name, keys: [...entries.keys()] },
  }));
  const fields = [selectChecked(source.object, resource), ...secrets].flatMap((each) => [...findInvalid(each, "")]);
  return fields.map((field) => {
    const { file, line } = source.locate(field);
    const problem =
      "has a character that Kubernetes does not accept there, so --untrusted rejects it; correct the value";
    return ofFile(file, `${JSON.stringify(objectName(source.object))}: ${field} ${problem}`, line);
  });
}

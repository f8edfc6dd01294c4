/**
 * Assumes the Secrets whose content does not decide whether a route works: those that are only server certificates.
 * Passwords, keys, CAs and client certificates may be in a format that HAPTIC cannot use, so they stay unknown.
 */
import { isRecord } from "../../../common/json.ts";
import type { LoadedFiles } from "../../../engine/config/index.ts";
import { validateSubdomain } from "../../../engine/schema/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { withPosition } from "../loading.ts";
import { ASSUMING, describeAssumed } from "./notes.ts";
import { type CertificateReference, describeObject, keyOf, listCertificates, stringsAt } from "./references.ts";
import { listSecretSources } from "./secret-sources.ts";
import { createCertificates } from "./stand-ins.ts";

/** These match the dotted path of an annotation, a field or a setting. */
const NAMES_SECRET = /secret|certificateRef|sso-auth$|-(ca|crt)$/i;
const NAMES_SERVER_CERTIFICATE = /\.(secretName|certificateRefs\.name)$/;

/** The names, without their namespaces, of the Secrets that a value uses as anything but a server certificate. */
function listOtherUses(value: unknown, path = ""): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => listOtherUses(item, path));
  if (isRecord(value)) return Object.entries(value).flatMap(([key, member]) => listOtherUses(member, `${path}.${key}`));
  const isOtherUse = typeof value === "string" && NAMES_SECRET.test(path) && !NAMES_SERVER_CERTIFICATE.test(path);
  return isOtherUse ? [value.trim().split("/").at(-1)!] : [];
}

function listStoreCertificates(objects: readonly KubeObject[], path: string): CertificateReference[] {
  return objects
    .filter(({ kind }) => kind === "TLSStore")
    .flatMap(({ metadata: { namespace = "" }, spec }) =>
      stringsAt(spec, path).map((name) => ({ namespace, name, hosts: [] })),
    );
}

/** A reference without hosts serves its certificate's names, which a cert-manager Certificate may show. */
function listHostCertificates(objects: readonly KubeObject[]): CertificateReference[] {
  const sources = new Map(
    listSecretSources(objects).map(({ metadata, object }) => [keyOf("Secret", metadata), object]),
  );
  return [...listCertificates(objects), ...listStoreCertificates(objects, "certificates.secretName")].map((each) =>
    each.hosts.length > 0 ? each : { ...each, hosts: stringsAt(sources.get(keyOf("Secret", each)), "spec.dnsNames") },
  );
}

/** The references for which the certificate's names or key algorithm decide whether it conflicts with another. */
function listAmbiguous(references: readonly CertificateReference[]): CertificateReference[] {
  const uses = references.flatMap((reference) => reference.hosts.map((host) => ({ host, reference })));
  const rivals = Map.groupBy(uses, ({ host, reference }) => `${reference.namespace} ${host}`)
    .values()
    .map((same) => same.map(({ reference }) => reference))
    .filter((same) => same.some(({ name }) => name !== same[0]!.name));
  return [...references.filter(({ hosts }) => hosts.length === 0), ...[...rivals].flat()];
}

/** Adds a stand-in and a note for each one that is missing. `objects` are those of the files, with their namespaces. */
export async function withServerCertificates<T extends LoadedFiles>(
  files: T,
  objects: readonly KubeObject[],
  extraContext: unknown,
  // oxlint-disable-next-line haptic/no-ambient-time -- the default of the parameter
  now = new Date(),
): Promise<T> {
  const contents = objects.map(({ metadata, spec, data }) => [metadata.annotations, spec, data]);
  const otherUses = new Set(listOtherUses([contents, extraContext]));
  const ofHosts = listHostCertificates(objects);
  const references = [...ofHosts, ...listStoreCertificates(objects, "defaultCertificate.secretName")];
  const ambiguous = listAmbiguous(ofHosts).map((reference) => keyOf("Secret", reference));
  const excluded = new Set([...objects.map(describeObject), ...ambiguous]);
  const isAssumed = (reference: CertificateReference): boolean =>
    !excluded.has(keyOf("Secret", reference)) &&
    !otherUses.has(reference.name) &&
    validateSubdomain(reference.name) === undefined;
  const secrets = await createCertificates(references.filter(isAssumed), now);
  const added = secrets.map((secret) => withPosition(secret, { file: "the assumed objects", line: 1 }));
  const notes = secrets.map((secret) => ASSUMING + describeAssumed([secret]).join());
  return { ...files, objects: [...files.objects, ...added], notes: [...files.notes, ...notes] };
}

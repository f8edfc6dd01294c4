/** Validates the certificate that a request was offered. */
import { STAND_IN_ISSUER } from "../../common/stand-in-issuer.ts";
import { baseName } from "../../engine/plan/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { checkCertificate, isValidForHost, type Note, noteMissingIssuer } from "../certificates/index.ts";
import { type Explanation, nameOf } from "../explain/index.ts";
import { type Finding, fromWarning, UNUSABLE_SECRET } from "../findings/index.ts";

/** Adds that the Secret which an Ingress lacks exists in another namespace. */
function withMisplacedSecret(objects: readonly KubeObject[], finding: Finding, host: string): Finding {
  const ingress = objects.find((each) => each.kind === "Ingress" && nameOf(each) === finding.object);
  if (ingress === undefined || finding.code !== "CertificateNotFound") return finding;
  const { tls = [] } = (ingress.spec ?? {}) as { tls?: { hosts?: string[]; secretName?: string }[] };
  const name = tls.find(({ hosts }) => hosts?.includes(host) ?? true)?.secretName;
  const { namespace } = ingress.metadata;
  const secrets = objects.filter(({ kind, metadata }) => kind === "Secret" && metadata.name === name);
  if (secrets.length === 0 || secrets.some(({ metadata }) => metadata.namespace === namespace)) return finding;
  return {
    ...finding,
    cause: `${finding.cause} ${nameOf(secrets[0]!)} is in another namespace, where the Ingress cannot use it.`,
    fix: `Create the Secret in the namespace ${namespace}.`,
  };
}

export function findCertificateProblem(
  objects: readonly KubeObject[],
  { certificate, rule, events }: Explanation,
  secret: string | undefined,
  host: string,
  now: number,
): Finding | undefined {
  if (certificate === undefined) return undefined;
  const object = secret === undefined ? `File ${certificate.file}` : `Secret ${secret}`;
  const finding = checkCertificate(certificate, { object, host, now });
  const getsDefault = finding?.code === "CertificateHostMismatch" && baseName(certificate.file) === "default.pem";
  const unusable = getsDefault ? events.find(({ reason }) => UNUSABLE_SECRET.has(reason)) : undefined;
  if (certificate.issuer === STAND_IN_ISSUER) return unusable && fromWarning(unusable);
  if (getsDefault) {
    const cause = `${host} has no certificate of its own, and the default one in ${object} is not valid for it.`;
    if (unusable !== undefined) {
      return withMisplacedSecret(objects, { ...fromWarning(unusable), cause: `${unusable.message} ${cause}` }, host);
    }
    const fix = `List ${host} in the Ingress's spec.tls, with a Secret whose certificate has this name.`;
    return { ...finding, object: rule?.object ?? object, cause, fix };
  }
  if (finding?.severity === "error" || !certificate.isSelfSigned) return finding;
  const message = "The certificate is self-signed, so only clients that trust it explicitly accept it.";
  return fromWarning({ object, reason: "CertificateSelfSigned", message });
}

export function findCertificateNote(
  objects: readonly KubeObject[],
  { certificate }: Explanation,
  secret: string | undefined,
  host: string,
): Note | undefined {
  if (certificate === undefined) return undefined;
  if (secret === undefined) return noteMissingIssuer(certificate, `File ${certificate.file}`, undefined);
  const object = `Secret ${secret}`;
  if (certificate.issuer === STAND_IN_ISSUER) {
    const cause = `${host} gets this certificate. The files lack it, so whether it has that name is unknown.`;
    const fix = `Pass the Secret with -f, or give ${host} a certificate of its own.`;
    return isValidForHost(certificate, host) ? undefined : { object, code: "CertificateNotChecked", cause, fix };
  }
  const source = objects.find(
    (each) => each.kind === "Secret" && each["data"] !== undefined && nameOf(each) === object,
  );
  // Without the Secret, as on the live page, its ca.crt is unknown.
  return source && noteMissingIssuer(certificate, object, source);
}

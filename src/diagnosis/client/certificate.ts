/** Validates the certificate that a request was offered. */
import { baseName } from "../../plan/index.ts";
import { checkCertificate } from "../certificates/index.ts";
import type { Explanation } from "../explain/index.ts";
import { type Finding, fromWarning } from "../findings/index.ts";

/** The Events that say why a host has no certificate of its own. */
export const UNUSABLE_SECRET = new Set(["CertificateNotFound", "InvalidCertificate"]);

export function findCertificateProblem(
  { certificate, rule, events }: Explanation,
  secret: string | undefined,
  host: string,
  now: number,
): Finding | undefined {
  if (certificate === undefined) return undefined;
  const object = secret === undefined ? `File ${certificate.file}` : `Secret ${secret}`;
  const finding = checkCertificate(certificate, { object, host, now });
  if (finding?.code === "CertificateHostMismatch" && baseName(certificate.file) === "default.pem") {
    const cause = `${host} has no certificate of its own, and the default one in ${object} is not valid for it.`;
    const unusable = events.find(({ reason }) => UNUSABLE_SECRET.has(reason));
    if (unusable !== undefined) return { ...fromWarning(unusable), cause: `${unusable.message} ${cause}` };
    const fix = `List ${host} in the Ingress's spec.tls, with a Secret whose certificate has this name.`;
    return { ...finding, object: rule?.object ?? object, cause, fix };
  }
  if (finding?.severity === "error" || !certificate.isSelfSigned) return finding;
  const message = "The certificate is self-signed, so only clients that trust it explicitly accept it.";
  return fromWarning({ object, reason: "CertificateSelfSigned", message });
}

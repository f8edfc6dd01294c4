/** Notices a certificate that is served without the intermediate that issued it. */
import type { X509Certificate } from "node:crypto";
import { parseCertificates } from "../../common/pem.ts";
import { readPublicRoots } from "../../common/public-roots.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Finding } from "../findings/index.ts";

/** A hint that affects no health and no exit code, because the setup may be intended. */
export type Note = Omit<Finding, "severity">;

const listSubjects = (pem: string): string[] => parseCertificates(pem).map(({ subject }) => subject);

let publicRoots: ReadonlySet<string> | undefined;

/** Returns the issuer's name, unless it is a public root or in `chain`, which starts with the certificate itself. */
export function findMissingIssuer({ issuer, subject }: X509Certificate, chain: string): string | undefined {
  if (issuer === subject || listSubjects(chain.slice(chain.indexOf("-----END CERTIFICATE"))).includes(issuer)) {
    return undefined;
  }
  publicRoots ??= new Set(listSubjects(readPublicRoots()));
  return publicRoots.has(issuer) ? undefined : issuer;
}

/** `secret` is the certificate's source. Its `ca.crt` may show that a private CA signs leaves directly. */
export function noteMissingIssuer(
  { missingIssuer }: { readonly missingIssuer: string | undefined },
  object: string,
  secret: KubeObject | undefined,
): Note | undefined {
  if (missingIssuer === undefined) return undefined;
  const { "ca.crt": ca = "" } = (secret?.["data"] ?? {}) as Readonly<Record<string, string>>;
  if (listSubjects(Buffer.from(ca, "base64").toString()).includes(missingIssuer)) return undefined;
  const name = missingIssuer.replaceAll("\n", ", ").slice(0, 200);
  return {
    object,
    code: "CertificateIssuerMissing",
    cause: `Its issuer (${name}) is not in tls.crt or ca.crt, and is no public root. Clients that lack it reject the certificate.`,
    fix: "Append the intermediate certificate to tls.crt. If a private root signed it, put that root into ca.crt.",
  };
}

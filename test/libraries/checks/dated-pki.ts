/** Certificates and revocation lists with chosen dates. All share one key, unless they come from `rekeyedRoot`. */
import "reflect-metadata";
import { KeyObject } from "node:crypto";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509CertificateGenerator,
  X509CrlGenerator,
} from "@peculiar/x509";

const NOW = Math.floor(Date.now() / 1000) * 1000;
const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const { publicKey, privateKey } = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
const signer = { signingAlgorithm, signingKey: privateKey };

export const key = KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" });

export const day = (days: number): Date => new Date(NOW + Math.round(days * 86_400) * 1000);

/** A name without `=` is a common name. */
const distinguished = (name: string): string => (name.includes("=") ? name : `CN=${name}`);

/** A name with a dot gets a leaf certificate, and any other that of a CA. The dates are days from now. */
export async function certificate(name: string, issuer = name, from = -100, to = 1000): Promise<string> {
  const isLeaf = name.includes(".");
  const extension = isLeaf
    ? new SubjectAlternativeNameExtension([{ type: "dns", value: name }])
    : new BasicConstraintsExtension(true);
  const made = await X509CertificateGenerator.create({
    ...signer,
    subject: distinguished(name),
    issuer: distinguished(issuer),
    publicKey,
    notBefore: day(from),
    notAfter: day(to),
    extensions: [extension],
  });
  return `${made.toString("pem")}\n`;
}

export async function revocationList(issuer: string, from = -1, to = 100): Promise<string> {
  const dates = { thisUpdate: day(from), nextUpdate: day(to) };
  const made = await X509CrlGenerator.create({ ...signer, issuer: distinguished(issuer), ...dates });
  return `${PemConverter.encode(made.rawData, "X509 CRL")}\n`;
}

/** A CA named "root" with a key of its own. It and all that it issues have key identifiers. */
export async function rekeyedRoot(from = -100, to = 1000) {
  const keys = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const issuer = { signingAlgorithm, signingKey: keys.privateKey, issuer: "CN=root" };
  const keyId = await SubjectKeyIdentifierExtension.create(keys.publicKey);
  const authority = await AuthorityKeyIdentifierExtension.create(keys.publicKey);
  const issue = async (subject, subjectKey, ...extensions) => {
    const fields = { subject, publicKey: subjectKey, notBefore: day(from), notAfter: day(to), extensions };
    return `${(await X509CertificateGenerator.create({ ...issuer, ...fields })).toString("pem")}\n`;
  };
  return {
    keyId: keyId.keyId,
    pem: await issue("CN=root", keys.publicKey, new BasicConstraintsExtension(true), keyId),
    client: await issue("CN=client.test", publicKey, authority),
    async list(thisDay = -1, nextDay = 100): Promise<string> {
      const fields = { thisUpdate: day(thisDay), nextUpdate: day(nextDay), extensions: [authority] };
      const made = await X509CrlGenerator.create({ ...issuer, ...fields });
      return `${PemConverter.encode(made.rawData, "X509 CRL")}\n`;
    },
  };
}

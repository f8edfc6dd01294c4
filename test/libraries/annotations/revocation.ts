import "reflect-metadata";
import { KeyObject } from "node:crypto";
import {
  BasicConstraintsExtension,
  PemConverter,
  X509CertificateGenerator,
  X509CrlGenerator,
  X509CrlReason,
} from "@peculiar/x509";

/** A CA with a revocation list, and the TLS options of a valid and a revoked client. All share one key. */
export async function createRevokedClient() {
  const signingAlgorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const { publicKey, privateKey } = await crypto.subtle.generateKey(signingAlgorithm, true, ["sign", "verify"]);
  const signer = { issuer: "CN=ca", signingAlgorithm, signingKey: privateKey };
  const issue = async (subject, serialNumber, extensions = []) => ({
    cert: (await X509CertificateGenerator.create({ ...signer, subject, serialNumber, publicKey, extensions })).toString(
      "pem",
    ),
    key: KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" }),
  });
  const ca = await issue("CN=ca", "01", [new BasicConstraintsExtension(true)]);
  const list = await X509CrlGenerator.create({
    ...signer,
    entries: [{ serialNumber: "8a0003", reason: X509CrlReason.keyCompromise }],
  });
  return {
    secretData: { "ca.crt": ca.cert, "ca.crl": PemConverter.encode(list.rawData, "X509 CRL") },
    emptyList: PemConverter.encode((await X509CrlGenerator.create(signer)).rawData, "X509 CRL"),
    valid: await issue("CN=valid", "02"),
    revoked: await issue("CN=revoked", "8a0003"),
  };
}

/** Certificates and clients for real handshakes. A certificate's common name is its Secret's id, with a hyphen. */
import { execFileSync } from "node:child_process";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { opaque } from "../annotations/fixtures.ts";
import { issue, secret } from "../harness/index.ts";

export const DAY_MS = 86_400_000;
const rsaKey = execFileSync("openssl", ["genrsa", "2048"], { encoding: "utf8", stdio: "pipe" });

/** An ECDSA certificate that ends after `days`, which may be negative. */
export const ecdsaSecret = async (id: string, name: string, days = 30) =>
  secret(id, await issue([id.replace("/", "-"), name], new Date(Date.now() + (days - 30) * DAY_MS)));

export function rsaSecret(id: string, name: string) {
  const request = `openssl req -x509 -key /dev/stdin -subj /CN=${id.replace("/", "-")} -addext subjectAltName=DNS:${name}`;
  const certificate = execFileSync("sh", ["-c", `cat | ${request}`], { input: rsaKey, encoding: "utf8" });
  return secret(id, { certificate, key: rsaKey });
}

const authority = await createAuthority("clients", new Date());
const { certificate: cert, key } = await authority.issue(["client"], "client");
/** The Secret `ca` accepts this client. */
export const CLIENT = { cert, key };
export const caSecret = (namespace: string) => opaque("ca", { "ca.crt": authority.certificate }, namespace);

export const STRONG = "ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE-RSA-AES256-GCM-SHA384";
/** Offers no cipher of STRONG. */
export const WEAK_CLIENT = {
  ciphers: "ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES128-GCM-SHA256",
  maxVersion: "TLSv1.2",
} as const;
export const RSA_CLIENT = { ciphers: "ECDHE-RSA-AES256-GCM-SHA384", maxVersion: "TLSv1.2" } as const;

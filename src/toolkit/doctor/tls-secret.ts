/** Reads TLS Secrets. The results never contain a private key. */
import { createPrivateKey, type X509Certificate } from "node:crypto";
import { parseCertificates } from "../../common/pem.ts";
import type { Release } from "./release.ts";

export interface TlsSecret {
  readonly object: string;
  /** The leaf first. Empty if the Secret is unusable. */
  readonly chain: readonly X509Certificate[];
  readonly cas: readonly X509Certificate[];
  /** Why the Secret is unusable. */
  readonly problem?: string;
}

function matchesKey(certificate: X509Certificate, key: Buffer): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

export async function readTlsSecret(release: Release, name: string, namespace = release.namespace): Promise<TlsSecret> {
  const object = `Secret ${namespace}/${name}`;
  const unusable = (problem: string): TlsSecret => ({ object, chain: [], cas: [], problem });
  const secret = await release.get<{ data?: Record<string, string> }>(
    { apiVersion: "v1", resource: "secrets", namespace },
    name,
  );
  if (secret === undefined) return unusable("It does not exist.");
  const read = (key: string): Buffer => Buffer.from(secret.data?.[key] ?? "", "base64");
  const chain = parseCertificates(read("tls.crt"));
  if (chain[0] === undefined) return unusable("tls.crt is not a PEM certificate.");
  if (!matchesKey(chain[0], read("tls.key"))) return unusable("tls.key is not the key of tls.crt.");
  return { object, chain, cas: parseCertificates(read("ca.crt")) };
}

/** Checks signatures only. Validity periods and names are reported separately. */
export function isTrusted([leaf, ...rest]: readonly X509Certificate[], cas: readonly X509Certificate[]): boolean {
  if (leaf === undefined) return false;
  if (cas.some((ca) => ca.raw.equals(leaf.raw) || leaf.verify(ca.publicKey))) return true;
  return rest[0] !== undefined && leaf.verify(rest[0].publicKey) && isTrusted(rest, cas);
}

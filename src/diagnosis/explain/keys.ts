/** Replaces private keys with throwaway ones, so that the real keys are never written to disk. */
import { X509Certificate } from "node:crypto";
import type { Authority } from "../../devcluster/host/certificates.ts";
import { type CertificateDetails, readCertificate } from "../certificates/index.ts";

export interface Certificate extends CertificateDetails {
  readonly file: string;
}

/** Returns the files to write, and the real certificates by the SHA-256 fingerprint of their replacements. */
export async function replaceKeys(
  files: ReadonlyMap<string, Buffer>,
  now: Date,
): Promise<{ files: Map<string, Buffer | string>; certificates: Map<string, Certificate> }> {
  let authority: Authority | undefined;
  const replaced = new Map<string, Buffer | string>(files);
  const certificates = new Map<string, Certificate>();
  for (const [path, content] of files) {
    if (!content.includes("PRIVATE KEY-----") || path.endsWith(".map") || path === "haproxy.cfg") continue;
    const real = readCertificate(content);
    // That module is large, and many configurations have no key.
    authority ??= await (await import("../../devcluster/index.ts")).createAuthority("haptic-explain", now);
    // HAProxy may select a certificate by its names.
    const { certificate, key } = await authority.issue(real?.names.length ? real.names : ["unnamed"], "server");
    replaced.set(path, `${certificate}\n${key}\n`);
    if (real !== undefined) certificates.set(new X509Certificate(certificate).fingerprint256, { file: path, ...real });
  }
  return { files: replaced, certificates };
}

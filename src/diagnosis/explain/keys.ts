/** Replaces private keys with throwaway ones, so that the real keys are never written to disk. */
import { X509Certificate } from "node:crypto";
import { createAuthority } from "../../devcluster/index.ts";

export interface Certificate {
  readonly file: string;
  readonly names: readonly string[];
  readonly notAfter: string;
}

function describe(file: string, pem: Buffer): Certificate | undefined {
  try {
    const { subjectAltName = "", subject, validToDate } = new X509Certificate(pem);
    const alternatives = Array.from(subjectAltName.matchAll(/DNS:([^\s,]+)/g), ([, name]) => name!);
    const names = alternatives.length > 0 ? alternatives : (subject.match(/(?<=^CN=)[\w*.-]+$/m) ?? []);
    return { file, names: [...names], notAfter: validToDate.toISOString() };
  } catch {
    return undefined;
  }
}

/** Returns the files to write, and the real certificates by the SHA-256 fingerprint of their replacements. */
export async function replaceKeys(
  files: ReadonlyMap<string, Buffer>,
  now: Date,
): Promise<{ files: Map<string, Buffer | string>; certificates: Map<string, Certificate> }> {
  const authority = await createAuthority("haptic-explain", now);
  const replaced = new Map<string, Buffer | string>(files);
  const certificates = new Map<string, Certificate>();
  for (const [path, content] of files) {
    if (!content.includes("PRIVATE KEY-----") || path.endsWith(".map") || path === "haproxy.cfg") continue;
    const real = describe(path, content);
    // HAProxy may select a certificate by its names.
    const { certificate, key } = await authority.issue(real?.names.length ? real.names : ["unnamed"], "server");
    replaced.set(path, `${certificate}\n${key}\n`);
    if (real !== undefined) certificates.set(new X509Certificate(certificate).fingerprint256, real);
  }
  return { files: replaced, certificates };
}

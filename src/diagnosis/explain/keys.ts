/** Replaces private keys with throwaway ones, so that the real keys are never written to disk. */
import { X509Certificate } from "node:crypto";
import { LRUCache } from "lru-cache";
import { hasPrivateKey } from "../../common/pem.ts";
import { blockOf, joinBlocks, type PlanFile } from "../../engine/plan/index.ts";
import type { Authority } from "../../adapters/pki/index.ts";
import { type CertificateDetails, readCertificate } from "../certificates/index.ts";

export interface Certificate extends CertificateDetails {
  readonly file: string;
}

/** Issuing is slow, and the two sides of a comparison have mostly the same certificates. */
const replacements = new LRUCache<string, { readonly pem: string; readonly fingerprint: string }>({ max: 5000 });

/** Returns the files to write, and the real certificates by the SHA-256 fingerprint of their replacements. */
export async function replaceKeys(
  files: ReadonlyMap<string, Buffer>,
  now: Date,
): Promise<{ files: Map<string, Buffer | string>; certificates: Map<string, Certificate> }> {
  let authority: Authority | undefined;
  const replaced = new Map<string, Buffer | string>(files);
  const certificates = new Map<string, Certificate>();
  for (const [path, content] of files) {
    if (path.endsWith(".map") || path === "haproxy.cfg" || !hasPrivateKey(content.toString())) continue;
    const real = readCertificate(content);
    // HAProxy may select a certificate by its names.
    const names = real?.names.length ? real.names : ["unnamed"];
    const id = [path, ...names].join(" ");
    if (!replacements.has(id)) {
      // That module is large, and many configurations have no key.
      authority ??= await (await import("../../adapters/pki/index.ts")).createAuthority("haptic-explain", now);
      const { certificate, key } = await authority.issue(names, "server");
      replacements.set(id, {
        pem: `${certificate}\n${key}\n`,
        fingerprint: new X509Certificate(certificate).fingerprint256,
      });
    }
    const { pem, fingerprint } = replacements.get(id)!;
    replaced.set(path, pem);
    if (real !== undefined) certificates.set(fingerprint, { file: path, ...real });
  }
  return { files: replaced, certificates };
}

/** The same files with the keys that a sandbox would get, for `haproxy -c`. */
export async function withStandInKeys(files: Iterable<PlanFile>, now: Date): Promise<PlanFile[]> {
  const all = [...files];
  const contents = new Map(all.map(({ path, blocks }) => [path, Buffer.from(joinBlocks(blocks))]));
  const { files: replaced } = await replaceKeys(contents, now);
  return all.map((file) => {
    const content = replaced.get(file.path)!;
    if (content === contents.get(file.path)) return file;
    const block = blockOf(Buffer.from(content));
    return { ...file, digest: block.digest, size: block.size, blocks: [block] };
  });
}

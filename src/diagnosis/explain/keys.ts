/** Replaces private keys with throwaway ones, so that the real keys are never written to disk. */
import { hash, X509Certificate } from "node:crypto";
import { LRUCache } from "lru-cache";
import { blockOf, joinBlocks, type PlanFile } from "../../engine/plan/index.ts";
import { hasPrivateKey, replacePemBlocks } from "../../common/pem.ts";
import { STAND_IN_ISSUER } from "../../common/stand-in-issuer.ts";
import type * as Pki from "../../adapters/pki/index.ts";
import { type CertificateDetails, readCertificate } from "../certificates/index.ts";
import { overwriteKeys } from "./embedded-keys.ts";

export interface Certificate extends CertificateDetails {
  readonly file: string;
}

interface Replacement {
  readonly pem: string;
  readonly fingerprint: string;
  readonly real: CertificateDetails | undefined;
}

/**
 * By path and checksum. Reading and issuing are slow, and the sides of a comparison have mostly the same files. Unlike
 * `max`, `maxSize` reserves no memory.
 */
const replacements = new LRUCache<string, Replacement>({ maxSize: 20_000, sizeCalculation: () => 1 });

/** That module is large, and many configurations have no key. */
const loadPki = (): Promise<typeof Pki> => import("../../adapters/pki/index.ts");

const fingerprintOf = (pem: string): string => new X509Certificate(pem).fingerprint256;

/** Returns the file itself if it has a certificate and a key that this process made up. */
async function keepStandIn(pem: string, real: CertificateDetails | undefined): Promise<Replacement | undefined> {
  if (real?.issuer !== STAND_IN_ISSUER) return undefined;
  const { isStandInKey } = await loadPki();
  const rest = replacePemBlocks(pem, ({ text }) => (isStandInKey(text) ? "" : text));
  return hasPrivateKey(rest) ? undefined : { pem, fingerprint: fingerprintOf(pem), real };
}

/** Whether HAProxy may load the file as a certificate or key, so that its stand-in must be a valid one. */
function isKeyFile(path: string, text: string): boolean {
  if (path.endsWith(".map") || path === "haproxy.cfg" || !hasPrivateKey(text)) return false;
  return text.trimStart().startsWith("-----BEGIN ") || /^-----BEGIN CERTIFICATE-----\s*$/m.test(text);
}

/**
 * No file keeps a real key. Returns the files to write, and the real certificates by the SHA-256 fingerprint of their
 * replacements.
 */
export async function replaceKeys(
  files: ReadonlyMap<string, Buffer>,
  now: Date,
): Promise<{ files: Map<string, Buffer | string>; certificates: Map<string, Certificate> }> {
  let issue: Pki.IssueStandIn | undefined;
  const reissue = async (real: CertificateDetails | undefined): Promise<Replacement> => {
    issue ??= await (await loadPki()).createStandInIssuer("haptic-explain", now);
    // HAProxy may select a certificate by its names.
    const { certificate, key } = await issue(real?.names.length ? real.names : ["unnamed"]);
    return { pem: `${certificate}\n${key}\n`, fingerprint: fingerprintOf(certificate), real };
  };
  const replaced = new Map<string, Buffer | string>(files);
  const certificates = new Map<string, Certificate>();
  for (const [path, content] of files) {
    if (!isKeyFile(path, content.toString())) {
      const text = content.toString("latin1");
      const overwritten = overwriteKeys(text);
      if (overwritten !== text) replaced.set(path, Buffer.from(overwritten, "latin1"));
      continue;
    }
    const id = `${path} ${hash("sha256", content)}`;
    let replacement = replacements.get(id);
    if (replacement === undefined) {
      const real = readCertificate(content);
      replacement = (await keepStandIn(content.toString(), real)) ?? (await reissue(real));
    }
    // Two files can have the same stand-in, but a fingerprint must tell which of them was served.
    if (certificates.has(replacement.fingerprint)) replacement = await reissue(replacement.real);
    replacements.set(id, replacement);
    const { pem, fingerprint, real } = replacement;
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

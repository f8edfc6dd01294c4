/**
 * The certificates of a development cluster: one CA, the agent's and the controller's mutual TLS identities, and server
 * certificates for the examples' hosts. Commands also issue stand-ins here. All use P-256 and are valid for 30 days.
 */
import "reflect-metadata";
import type { webcrypto } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  cryptoProvider,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  PublicKey,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  type X509Certificate,
  X509CertificateGenerator,
} from "@peculiar/x509";

cryptoProvider.set(globalThis.crypto);

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;

/** A PEM certificate and key. The certificate is followed by its issuer chain, without the root. */
export interface Identity {
  readonly certificate: string;
  readonly key: string;
}

export interface Authority {
  /** The CA certificate as PEM. */
  readonly certificate: string;
  issue(names: readonly string[], usage: "server" | "client", ends?: Date): Promise<Identity>;
}

async function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return globalThis.crypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
}

async function pemOf(key: webcrypto.CryptoKey): Promise<string> {
  return PemConverter.encode(await globalThis.crypto.subtle.exportKey("pkcs8", key), PemConverter.PrivateKeyTag);
}

/** Builds the subject alternative names: an IP SAN for an IPv4 address, and a DNS SAN for anything else. */
function alternativeNames(names: readonly string[]): SubjectAlternativeNameExtension {
  return new SubjectAlternativeNameExtension(
    names.map((value) => ({ type: /^\d+(\.\d+){3}$/.test(value) ? ("ip" as const) : ("dns" as const), value })),
  );
}

/** It starts a day before `now`, to tolerate clock skew. */
const validityAt = (now: Date): Record<"notBefore" | "notAfter", Date> => ({
  notBefore: new Date(now.getTime() - DAY_MS),
  notAfter: new Date(now.getTime() + 30 * DAY_MS),
});

export async function createAuthority(name: string, now: Date): Promise<Authority> {
  const { notBefore, notAfter } = validityAt(now);
  const keys = await newKeys();
  const root: X509Certificate = await X509CertificateGenerator.createSelfSigned({
    name: `CN=${name}`,
    keys,
    notBefore,
    notAfter,
    signingAlgorithm: algorithm,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return {
    certificate: root.toString("pem"),
    async issue(names, usage, ends = notAfter) {
      const own = await newKeys();
      const certificate = await X509CertificateGenerator.create({
        subject: `CN=${names[0]}`,
        issuer: root.subject,
        publicKey: own.publicKey,
        signingKey: keys.privateKey,
        signingAlgorithm: algorithm,
        notBefore,
        notAfter: ends,
        extensions: [
          new BasicConstraintsExtension(false, undefined, true),
          new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
          new ExtendedKeyUsageExtension([
            usage === "server" ? ExtendedKeyUsage.serverAuth : ExtendedKeyUsage.clientAuth,
          ]),
          alternativeNames(names),
          await SubjectKeyIdentifierExtension.create(own.publicKey),
          await AuthorityKeyIdentifierExtension.create(keys.publicKey),
        ],
      });
      return { certificate: certificate.toString("pem"), key: await pemOf(own.privateKey) };
    },
  };
}

export type IssueStandIn = (names: readonly string[]) => Promise<Identity>;

const standInKeys = new Set<string>();

/** Whether this process made the PEM key for stand-ins, so that it protects nothing. */
export const isStandInKey = (key: string): boolean => standInKeys.has(key);

/**
 * Returns a function that issues server certificates which no client verifies. Commands need thousands, so all have one
 * key, which also signs them, and no extension but their names.
 */
export async function createStandInIssuer(name: string, now: Date): Promise<IssueStandIn> {
  const keys = await newKeys();
  const key = await pemOf(keys.privateKey);
  standInKeys.add(key);
  const publicKey = await PublicKey.create(keys.publicKey);
  return async (names) => {
    const certificate = await X509CertificateGenerator.create({
      subject: `CN=${names[0]}`,
      issuer: `CN=${name}`,
      publicKey,
      signingKey: keys.privateKey,
      signingAlgorithm: algorithm,
      ...validityAt(now),
      extensions: [alternativeNames(names)],
    });
    return { certificate: certificate.toString("pem"), key };
  };
}

/**
 * Writes an identity as the kubelet mounts a Secret. tls.crt, tls.key (mode 0600) and ca.crt are symlinks into
 * `..data`, which links to the current revision's folder, so that all three change atomically.
 */
export function writeIdentity(folder: string, identity: Identity, authority: Authority): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const revision = basename(mkdtempSync(join(folder, "..revision_")));
  writeFileSync(join(folder, revision, "tls.crt"), `${identity.certificate}\n`);
  writeFileSync(join(folder, revision, "tls.key"), `${identity.key}\n`, { mode: 0o600 });
  writeFileSync(join(folder, revision, "ca.crt"), `${authority.certificate}\n`);
  linkOver(folder, revision, "..data");
  for (const name of readdirSync(folder)) {
    if (name.startsWith("..revision_") && name !== revision) rmSync(join(folder, name), { recursive: true });
  }
  for (const name of ["tls.crt", "tls.key", "ca.crt"]) linkOver(folder, `..data/${name}`, name);
}

/** Creates or replaces a symlink atomically. */
function linkOver(folder: string, target: string, name: string): void {
  const temporary = join(folder, `..${name}_tmp`);
  rmSync(temporary, { force: true });
  symlinkSync(target, temporary);
  renameSync(temporary, join(folder, name));
}

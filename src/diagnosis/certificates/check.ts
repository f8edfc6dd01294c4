/** The checks of RFC 5280, section 6.1.3, and RFC 9110, section 4.3.4, that need no trust store. */
import { X509Certificate } from "node:crypto";
import { isIP, SocketAddress } from "node:net";
import { listDnsNames } from "../../common/pem.ts";
import { adviceFor, type Finding } from "../findings/index.ts";
import { coversHost } from "../route-table/hosts.ts";
import { findMissingIssuer } from "./issuer.ts";

export interface CertificateDetails {
  /** The DNS names, or without any, the common name. */
  readonly names: readonly string[];
  /** False if `names` holds the common name, which clients must not match. */
  readonly hasDnsNames: boolean;
  readonly addresses: readonly string[];
  readonly notBefore: string;
  readonly notAfter: string;
  /** The issuer's common name. */
  readonly issuer: string | undefined;
  readonly isSelfSigned: boolean;
  /** HAProxy offers an ECDSA certificate to the clients that support it, and an RSA one to the others. */
  readonly isEcdsa: boolean;
  /** The issuer's full name, if it is neither in the same file nor a public root. */
  readonly missingIssuer: string | undefined;
}

export interface CertificateUse {
  /** The object to name in a finding, usually the Secret. */
  readonly object: string;
  /** Without it, the names are not checked. A wildcard stands for all its hosts. */
  readonly host?: string | undefined;
  readonly now: number;
  /** Replaces the usual fix. */
  readonly fix?: string;
}

const WARNING_MS = 14 * 86_400_000;
const MAX_NAMES = 5;

const normalizeAddress = (address: string): string =>
  isIP(address) === 6 ? new SocketAddress({ address, family: "ipv6" }).address : address;

/** Reads the first certificate of a PEM text. Undefined if there is none. */
export function readCertificate(pem: string | Uint8Array): CertificateDetails | undefined {
  try {
    const certificate = new X509Certificate(pem);
    // Node.js returns undefined for an empty subject or issuer, although their types do not say so.
    const { subjectAltName = "", subject = "", issuer = "" } = certificate as Partial<X509Certificate>;
    const names = listDnsNames(certificate);
    return {
      names: names.length > 0 ? names : [...(subject.match(/(?<=^CN=)[\w*.-]+$/m) ?? [])],
      hasDnsNames: names.length > 0,
      addresses: Array.from(subjectAltName.matchAll(/IP Address:([^\s,]+)/g), ([, address]) =>
        normalizeAddress(address!),
      ),
      notBefore: certificate.validFromDate.toISOString(),
      notAfter: certificate.validToDate.toISOString(),
      issuer: /^CN=(.*)/m.exec(issuer)?.[1],
      isSelfSigned: issuer === subject,
      isEcdsa: certificate.publicKey.asymmetricKeyType === "ec",
      missingIssuer: findMissingIssuer(certificate, Buffer.from(pem).toString()),
    };
  } catch {
    return undefined;
  }
}

/** A wildcard name covers exactly one label. */
export function isValidForHost({ names, hasDnsNames, addresses }: CertificateDetails, host: string): boolean {
  const name = host.toLowerCase().replaceAll(/^\[|[\].]$/g, "");
  if (isIP(name) !== 0) return addresses.includes(normalizeAddress(name));
  return hasDnsNames && names.some((each) => each !== "" && coversHost(each, name, "one label"));
}

function listNames({ names, addresses }: CertificateDetails): string {
  const all = [...names, ...addresses];
  const more = all.length > MAX_NAMES ? ` and ${all.length - MAX_NAMES} more` : "";
  return all.slice(0, MAX_NAMES).join(", ") + more || "no host";
}

/** Returns the most serious problem. With an `error`, clients reject the certificate. */
export function checkCertificate(details: CertificateDetails, use: CertificateUse): Finding | undefined {
  const { object, host, now, fix } = use;
  const report = (code: string, cause: string): Finding => ({
    object,
    code,
    cause,
    ...adviceFor(code),
    ...(fix !== undefined && { fix }),
  });
  const subject = `The certificate for ${listNames(details)}`;
  // Renewing a certificate for another host would not help, so this comes first.
  if (host !== undefined && !isValidForHost(details, host)) {
    return report(
      "CertificateHostMismatch",
      !details.hasDnsNames && details.names.length > 0
        ? `${subject} has only a common name, which browsers ignore, so it is not valid for ${host}.`
        : `${subject} is not valid for ${host}.`,
    );
  }
  const from = Date.parse(details.notBefore);
  const to = Date.parse(details.notAfter);
  if (now > to) return report("CertificateExpired", `${subject} expired at ${details.notAfter}.`);
  if (now < from) return report("CertificateNotYetValid", `${subject} is not valid before ${details.notBefore}.`);
  // A short-lived certificate is due only in the last quarter of its lifetime.
  if (to - now < Math.min(WARNING_MS, (to - from) / 4)) {
    return report("CertificateExpiring", `${subject} expires at ${details.notAfter}.`);
  }
  return undefined;
}

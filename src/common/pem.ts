/** The one reader of PEM texts with several blocks, such as a certificate chain with its key. */
import { X509Certificate } from "node:crypto";

export interface PemBlock {
  /** The type, such as CERTIFICATE or EC PRIVATE KEY. */
  readonly label: string;
  /** With the BEGIN and END markers. */
  readonly text: string;
  /** The text between the BEGIN marker and the next marker. */
  readonly body: string;
  readonly offset: number;
}

/**
 * As in OpenSSL, a block lasts until the next END marker, whose label must match. Matching the end of the text too keeps
 * the search linear if there are many BEGIN markers and no END.
 */
const BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([^]*?)(?:-----END ([A-Z0-9 ]+)-----|$)/g;

/** Skips blocks without a matching END marker, and any text between blocks. */
export function findPemBlocks(pem: string): PemBlock[] {
  const blocks: PemBlock[] = [];
  for (const match of pem.matchAll(BLOCK)) {
    const [text, label = "", content = "", endLabel] = match;
    if (label === endLabel) blocks.push({ label, text, body: content.split("-----", 1)[0]!, offset: match.index });
  }
  return blocks;
}

export function replacePemBlocks(pem: string, replace: (block: PemBlock) => string): string {
  let result = "";
  let end = 0;
  for (const block of findPemBlocks(pem)) {
    result += pem.slice(end, block.offset) + replace(block);
    end = block.offset + block.text.length;
  }
  return result + pem.slice(end);
}

export const isCertificateBlock = ({ label }: PemBlock): boolean => label === "CERTIFICATE";

/** Also true for a truncated key, which is as secret as a whole one. */
export const hasPrivateKey = (text: string): boolean => /-----BEGIN [A-Z0-9 ]{0,40}PRIVATE KEY/.test(text);

/** In the order of the text. Skips those that cannot be parsed. */
export function parseCertificates(pem: string | Buffer): X509Certificate[] {
  const blocks = findPemBlocks(pem.toString()).filter(isCertificateBlock);
  return blocks.flatMap(({ text }) => {
    try {
      return new X509Certificate(text);
    } catch {
      return [];
    }
  });
}

/** The DNS names among the subject's alternative names, in lower case. */
export const listDnsNames = ({ subjectAltName = "" }: X509Certificate): string[] =>
  Array.from(subjectAltName.matchAll(/DNS:([^\s,]+)/g), ([, name]) => name!.toLowerCase());

/** When the first certificate expires, in seconds since 1970. Throws if there is none. */
export const readExpirySeconds = (pem: string | Buffer): number =>
  new X509Certificate(pem).validToDate.getTime() / 1_000;

/** Reads the DER encoding of certificates and revocation lists (RFC 5280). Node has no parser for the latter. */

export const INTEGER = 0x02;
export const SEQUENCE = 0x30;
const SET = 0x31;
/** A length byte below this is the length. `LONG_FORM + n` means that the next n bytes hold it; DER forbids n = 0. */
const LONG_FORM = 0x80;

export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

export class MalformedDer extends Error {}

/** The elements of a sequence or set. Each is a tag byte, a length and the content. */
export function childrenOf(parent: Element | undefined): Element[] {
  if (parent?.tag !== SEQUENCE && parent?.tag !== SET) throw new MalformedDer();
  const bytes = parent.content;
  const children: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const lengthPrefix = bytes[at + 1] ?? 0;
    const lengthBytes = Math.max(0, lengthPrefix - LONG_FORM);
    const start = at + 2 + lengthBytes;
    if (lengthPrefix === LONG_FORM || lengthBytes > 4 || start > bytes.length) throw new MalformedDer();
    const end = start + (lengthBytes === 0 ? lengthPrefix : bytes.readUIntBE(at + 2, lengthBytes));
    if (end > bytes.length) throw new MalformedDer();
    children.push({ tag: bytes[at]!, content: bytes.subarray(start, end) });
    at = end;
  }
  return children;
}

/** The fields that the signature of a certificate or revocation list covers. `base64` is the body of its PEM block. */
export function signedFields(base64: string): Element[] {
  const [whole] = childrenOf({ tag: SEQUENCE, content: Buffer.from(base64, "base64") });
  return childrenOf(childrenOf(whole)[0]);
}

export const isSequence = ({ tag }: Element): boolean => tag === SEQUENCE;

/** Reads the serial numbers of a certificate revocation list (RFC 5280, 5.1). Node has no parser for one. */
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";

const INTEGER = 0x02;
const SEQUENCE = 0x30;
/** A length byte below this is the length. `LONG_FORM + n` means that the next n bytes hold it; DER forbids n = 0. */
const LONG_FORM = 0x80;
const SIGN_BIT = 0x80;
/** RFC 5280 allows 20. */
const MAX_SERIAL_BYTES = 32;

interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

const malformed = () => new TemplateFault("crl_serials: malformed revocation list");

/** The elements of a DER sequence. Each is a tag byte, a length and the content. */
function childrenOf(sequence: Element | undefined): Element[] {
  if (sequence?.tag !== SEQUENCE) throw malformed();
  const bytes = sequence.content;
  const children: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const lengthPrefix = bytes[at + 1] ?? 0;
    const lengthBytes = Math.max(0, lengthPrefix - LONG_FORM);
    const start = at + 2 + lengthBytes;
    if (lengthPrefix === LONG_FORM || lengthBytes > 4 || start > bytes.length) throw malformed();
    const end = start + (lengthBytes === 0 ? lengthPrefix : bytes.readUIntBE(at + 2, lengthBytes));
    if (end > bytes.length) throw malformed();
    children.push({ tag: bytes[at]!, content: bytes.subarray(start, end) });
    at = end;
  }
  return children;
}

function serialOf(entry: Element): string {
  const [serial] = childrenOf(entry);
  if (serial?.tag !== INTEGER || serial.content.length > MAX_SERIAL_BYTES) throw malformed();
  const isEmptyOrNegative = (serial.content[0] ?? SIGN_BIT) >= SIGN_BIT;
  if (isEmptyOrNegative) throw malformed();
  return serial.content.toString("hex").replace(/^0+(?=.)/, "");
}

export const revocationListFunctions: readonly TemplateFunction[] = [
  define({
    name: "crl_serials",
    signature: "func(pem string) ([]string, error)",
    doc: "Returns the serial numbers in one PEM revocation list, in lowercase hexadecimal without leading zeros. The signature is not verified. A malformed list or a negative number is an error.",
    examples: [['{% var serials, err = crl_serials("") %}{{ err }}', "crl_serials: malformed revocation list"]],
    run: (runtime: Runtime, pem: string) => {
      runtime.charge(pem.length >> 2);
      const [, encoded = ""] = /-----BEGIN X509 CRL-----([^-]*)-/.exec(pem) ?? [];
      const [list] = childrenOf({ tag: SEQUENCE, content: Buffer.from(encoded, "base64") });
      const [signed] = childrenOf(list);
      // The sequences in the signed part are the signature algorithm, the issuer and, if any, the revoked certificates.
      const [, issuer, entries] = childrenOf(signed).filter(({ tag }) => tag === SEQUENCE);
      if (issuer === undefined) throw malformed();
      return entries === undefined ? [] : childrenOf(entries).map(serialOf);
    },
  }),
];

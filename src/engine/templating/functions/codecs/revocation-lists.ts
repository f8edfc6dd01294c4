/** Reads the serial numbers of a certificate revocation list (RFC 5280, 5.1). */
import { TemplateFault } from "../../runtime/faults.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { childrenOf, type Element, INTEGER, isSequence, MalformedDer, signedFields } from "./der.ts";

const SIGN_BIT = 0x80;
/** RFC 5280 allows 20. */
const MAX_SERIAL_BYTES = 32;

function serialOf(entry: Element): string {
  const [serial] = childrenOf(entry);
  if (serial?.tag !== INTEGER || serial.content.length > MAX_SERIAL_BYTES) throw new MalformedDer();
  const isEmptyOrNegative = (serial.content[0] ?? SIGN_BIT) >= SIGN_BIT;
  if (isEmptyOrNegative) throw new MalformedDer();
  return serial.content.toString("hex").replace(/^0+(?=.)/, "");
}

function readSerials(pem: string): string[] {
  const [, encoded = ""] = /-----BEGIN X509 CRL-----([^-]*)-/.exec(pem) ?? [];
  // The sequences are the signature algorithm, the issuer and, if any, the revoked certificates.
  const [, issuer, entries] = signedFields(encoded).filter(isSequence);
  if (issuer === undefined) throw new MalformedDer();
  return entries === undefined ? [] : childrenOf(entries).map(serialOf);
}

export const revocationListFunctions: readonly TemplateFunction[] = [
  define({
    name: "crl_serials",
    signature: "func(pem string) ([]string, error)",
    doc: "Returns the serial numbers in one PEM revocation list, in lowercase hexadecimal without leading zeros. The signature is not verified. A malformed list or a negative number is an error.",
    examples: [['{% var serials, err = crl_serials("") %}{{ err }}', "crl_serials: malformed revocation list"]],
    run: (runtime: Runtime, pem: string) => {
      runtime.charge(pem.length >> 2);
      try {
        return readSerials(pem);
      } catch (error) {
        throw error instanceof MalformedDer ? new TemplateFault("crl_serials: malformed revocation list") : error;
      }
    },
  }),
];

/** Reads who issued a certificate or revocation list, and how long it is valid. No signature is verified. */
import { findPemBlocks } from "../../../../common/pem.ts";
import { childrenOf, type Element, isSequence, MalformedDer, signedFields } from "./der.ts";

export interface Validity {
  /** Identifies a distinguished name. For a revocation list, both are those of its CA. */
  readonly subject: string;
  readonly issuer: string;
  /** The subject for messages: its common name, or else its last attribute. */
  readonly name: string;
  /** In milliseconds since 1970. `to` is Infinity for a list without a next update. */
  readonly from: number;
  readonly to: number;
}

const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
/** The object identifier 2.5.4.3. */
const COMMON_NAME = Buffer.from("550403", "hex");
const MAX_NAME_LENGTH = 64;

const isTime = ({ tag }: Element): boolean => tag === UTC_TIME || tag === GENERALIZED_TIME;

function timeOf({ tag, content }: Element): number {
  let digits = content.toString("latin1");
  if (tag === UTC_TIME) digits = (digits < "50" ? "20" : "19") + digits;
  const time = Date.parse(digits.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)Z$/, "$1-$2-$3T$4:$5:$6Z"));
  if (Number.isNaN(time)) throw new MalformedDer();
  return time;
}

const attributesOf = (name: Element): Element[][] => childrenOf(name).flatMap(childrenOf).map(childrenOf);

/** As in OpenSSL, names are equal whatever their case, spacing and string types. */
const identify = (name: Element): string =>
  attributesOf(name)
    .map(([type, value]) => `${type?.content.toString("hex")}=${value?.content.toString("latin1").trim()}`)
    .join("\0")
    .replaceAll(/\s+/g, " ")
    .toLowerCase();

function describe(subject: Element | undefined, issuer: Element | undefined, times: readonly Element[]): Validity {
  const [from, to = Infinity] = times.filter(isTime).map(timeOf);
  if (subject === undefined || issuer === undefined || from === undefined) throw new MalformedDer();
  const attributes = attributesOf(subject);
  const [, value] = attributes.findLast(([type]) => type?.content.equals(COMMON_NAME)) ?? attributes.at(-1) ?? [];
  return {
    subject: identify(subject),
    issuer: identify(issuer),
    name: (value?.content.toString() ?? "").replaceAll(/\p{C}/gu, "").slice(0, MAX_NAME_LENGTH),
    from,
    to,
  };
}

function readBlocks(pem: string, label: string, read: (fields: readonly Element[]) => Validity): Validity[] {
  return findPemBlocks(pem).flatMap((block) => {
    try {
      return block.label === label ? read(signedFields(block.body)) : [];
    } catch (error) {
      if (error instanceof MalformedDer) return [];
      throw error;
    }
  });
}

/** Skips malformed certificates. */
export const readCertificates = (pem: string): Validity[] =>
  readBlocks(pem, "CERTIFICATE", (fields) => {
    const [, issuer, period, subject] = fields.filter(isSequence);
    return describe(subject, issuer, childrenOf(period));
  });

/** Skips malformed lists. */
export const readRevocationLists = (pem: string): Validity[] =>
  readBlocks(pem, "X509 CRL", (fields) => {
    const [, issuer] = fields.filter(isSequence);
    return describe(issuer, issuer, fields);
  });

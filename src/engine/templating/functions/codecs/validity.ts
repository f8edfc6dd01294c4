/** Reads who issued a certificate or revocation list, and how long it is valid. No signature is verified. */
import { findPemBlocks } from "../../../../common/pem.ts";
import { childrenOf, type Element, isSequence, MalformedDer, SEQUENCE, signedFields } from "./der.ts";

export interface Validity {
  /** Identifies a distinguished name. For a revocation list, both are those of its CA. */
  readonly subject: string;
  readonly issuer: string;
  /** The subject for messages: its common name, or else its last attribute. */
  readonly name: string;
  readonly issuerName: string;
  /** The hexadecimal identifier of the subject's key, if it has that extension. */
  readonly keyId: string | undefined;
  /** In milliseconds since 1970. `to` is Infinity for a list without a next update. */
  readonly from: number;
  readonly to: number;
}

const UTC_TIME = 0x17;
const GENERALIZED_TIME = 0x18;
/** The object identifier 2.5.4.3. */
const COMMON_NAME = Buffer.from("550403", "hex");
const MAX_NAME_LENGTH = 64;
const CERTIFICATE_EXTENSIONS = 0xa3;
const LIST_EXTENSIONS = 0xa0;
/** The object identifiers 2.5.29.14 and 2.5.29.35. */
const SUBJECT_KEY_ID = Buffer.from("551d0e", "hex");
const AUTHORITY_KEY_ID = Buffer.from("551d23", "hex");
/** The field of an authority key identifier that names the key. */
const KEY_ID_FIELD = 0x80;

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

function nameOf(name: Element): string {
  const attributes = attributesOf(name);
  const [, value] = attributes.findLast(([type]) => type?.content.equals(COMMON_NAME)) ?? attributes.at(-1) ?? [];
  return (value?.content.toString() ?? "").replaceAll(/\p{C}/gu, "").slice(0, MAX_NAME_LENGTH);
}

/** The element that an explicit tag or an extension's octet string contains. */
const unwrap = (outer: Element | undefined): Element | undefined =>
  outer && childrenOf({ tag: SEQUENCE, content: outer.content })[0];

function findExtension(fields: readonly Element[], extensionsTag: number, id: Buffer): Element | undefined {
  const extensions = unwrap(fields.find(({ tag }) => tag === extensionsTag));
  const all = extensions === undefined ? [] : childrenOf(extensions).map(childrenOf);
  return unwrap(all.find(([type]) => type?.content.equals(id))?.at(-1));
}

function describe(
  subject: Element | undefined,
  issuer: Element | undefined,
  times: readonly Element[],
  keyId: Element | undefined,
): Validity {
  const [from, to = Infinity] = times.filter(isTime).map(timeOf);
  if (subject === undefined || issuer === undefined || from === undefined) throw new MalformedDer();
  return {
    subject: identify(subject),
    issuer: identify(issuer),
    name: nameOf(subject),
    issuerName: nameOf(issuer),
    keyId: keyId?.content.toString("hex"),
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
    return describe(subject, issuer, childrenOf(period), findExtension(fields, CERTIFICATE_EXTENSIONS, SUBJECT_KEY_ID));
  });

/** Skips malformed lists. */
export const readRevocationLists = (pem: string): Validity[] =>
  readBlocks(pem, "X509 CRL", (fields) => {
    const [, issuer] = fields.filter(isSequence);
    const authority = findExtension(fields, LIST_EXTENSIONS, AUTHORITY_KEY_ID);
    const keyId = authority && childrenOf(authority).find(({ tag }) => tag === KEY_ID_FIELD);
    return describe(issuer, issuer, fields, keyId);
  });

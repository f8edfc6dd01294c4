/**
 * Public keys that verify JSON Web Tokens. HAProxy loads such a key at run time only as part of a certificate, so a
 * plan holds it as a file of the kind `cert`, which every agent can store.
 */
import { type KeyObject, X509Certificate } from "node:crypto";

/** No other certificate has this suffix, because all dots but the last are replaced in their names. */
export const JWT_KEY_SUFFIX = ".jwt.pem";

export const isJwtKey = (path: string): boolean => path.endsWith(JWT_KEY_SUFFIX);

const TAGS = { integer: 2, bits: 3, oid: 6, text: 12, utcTime: 23, time: 24, sequence: 48, set: 49 } as const;

function derLength(length: number): number[] {
  if (length < 0x80) return [length];
  if (length < 0x100) return [0x81, length];
  return [0x82, length >> 8, length & 0xff];
}

/** Encodes one DER value of less than 64 KiB. */
function der(tag: keyof typeof TAGS, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts);
  const size = derLength(content.length);
  return Buffer.concat([Buffer.from([TAGS[tag], ...size]), content]);
}

const ECDSA_WITH_SHA256 = der("sequence", der("oid", Buffer.from("2a8648ce3d040302", "hex")));
const COMMON_NAME = der("oid", Buffer.from("550403", "hex"));
const NAME = der("sequence", der("set", der("sequence", COMMON_NAME, der("text", Buffer.from("JWT key")))));
const ALWAYS = der(
  "sequence",
  der("utcTime", Buffer.from("700101000000Z")),
  der("time", Buffer.from("99991231235959Z")),
);

/**
 * Wraps a public key in a PEM certificate (RFC 5280, 4.1). HAProxy reads only the key, so the signature is a
 * placeholder, and equal keys give equal text.
 */
export function wrapJwtKey(key: KeyObject): string {
  const serial = der("integer", Buffer.of(1));
  const publicKey = key.export({ type: "spki", format: "der" });
  const content = der("sequence", serial, ECDSA_WITH_SHA256, NAME, ALWAYS, NAME, publicKey);
  return new X509Certificate(der("sequence", content, ECDSA_WITH_SHA256, der("bits", Buffer.of(0, 0)))).toString();
}

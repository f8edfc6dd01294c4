/** Finds private keys inside any text, such as a map, a script or haproxy.cfg, and overwrites them in place. */
import { createHash, randomBytes } from "node:crypto";
import { hasPrivateKey } from "../../common/pem.ts";

/** A key's BEGIN marker, an escape that separates its lines, or a base64 word, which may be percent-encoded. */
const TOKEN = /(BEGIN [A-Z0-9 ]{0,40}PRIVATE KEY)|\\[nrt]|\\x\w\w|%(?!2[BF])[\dA-F]{2}|((?:[A-Za-z\d+/]+|%2[BF])+)/g;
/** PEM lines have 64 characters. Shorter words between them are the file's own, such as map keys. */
const MIN_LINE_LENGTH = 40;
/** A key is truncated if its next line is further away. The headers of an encrypted key fit into this. */
const MAX_GAP = 100;
/** In hexadecimal, how PKCS #8, PKCS #1 and SEC 1 keys start: a sequence, its length, the version and a field's tag. */
const DER_START = /^30(?:([0-7].)|81(..)|82(....))(?=0201(?:0030|0002|0104|0130))/;
const SALT = randomBytes(32);

/** Equal lines get equal stand-ins, so both sides of a comparison agree unless the key has changed. */
function createStandIn(line: string): string {
  const hash = createHash("shake256", { outputLength: line.length }).update(SALT).update(line);
  return hash.digest("hex").slice(0, line.length);
}

/** The number of base64 characters in the key that starts with this line, if one does. */
function measureKey(line: string): number | undefined {
  const match = DER_START.exec(Buffer.from(line.slice(0, 12), "base64").toString("hex"));
  if (match === null) return undefined;
  const bytes = match[0].length / 2 + Number.parseInt(match[1] ?? match[2] ?? match[3]!, 16);
  return Math.ceil((bytes * 4) / 3);
}

/** For a whole PEM text in base64, as in a Secret's `data`. */
function overwriteEncoded(word: string): string | undefined {
  const decoded = Buffer.from(word, "base64").toString("latin1");
  if (!hasPrivateKey(decoded)) return undefined;
  return Buffer.from(overwriteKeys(decoded), "latin1").toString("base64").replaceAll("=", "");
}

/** Only the keys' own characters change, so the text keeps its syntax and its line numbers. */
export function overwriteKeys(text: string): string {
  // The characters that the current key still lacks. Without a known length, it lasts until its END marker.
  let remaining = 0;
  let lastLineEnd = 0;
  return text.replaceAll(TOKEN, (token, marker: string | undefined, word: string | undefined, offset: number) => {
    if (word === "END" || offset - lastLineEnd > MAX_GAP) remaining = 0;
    if (marker !== undefined) {
      remaining = Infinity;
      lastLineEnd = offset + token.length;
    }
    if (word === undefined) return token;
    const line = word.includes("%") ? decodeURIComponent(word) : word;
    if (line.length < MIN_LINE_LENGTH && line.length !== remaining) return token;
    remaining = measureKey(line) ?? remaining;
    if (remaining <= 0) return overwriteEncoded(line) ?? token;
    remaining -= line.length;
    lastLineEnd = offset + token.length;
    return createStandIn(line);
  });
}

/** Reduces a downloaded JSON Web Key Set (RFC 7517) to its public keys. */
import { hash } from "node:crypto";
import { isRecord } from "../../common/json.ts";
import type { HttpBody } from "../../engine/render/index.ts";

const PUBLIC_MEMBERS = ["kty", "kid", "alg", "use", "key_ops", "n", "e", "crv", "x", "y"];
/** Enough for 90 RSA keys of 4096 bits. The leader stores all key sets in one Secret. */
const MAX_BYTES = 65_536;

function parseKeys(document: string): unknown {
  try {
    return (JSON.parse(document) as { keys?: unknown }).keys;
  } catch {
    return undefined;
  }
}

/**
 * Throws for any other document, such as an error page with status 200, so that it cannot replace good keys. The keys
 * are sorted, because some providers shuffle them. A key whose private part is published proves nothing and is dropped.
 */
export function toKeySet(document: string): HttpBody {
  const keys = parseKeys(document);
  if (!Array.isArray(keys) || !keys.every(isRecord)) throw new Error("the response is not a JSON Web Key Set");
  const members = keys.filter((key) => key["d"] === undefined).map((key) => JSON.stringify(key, PUBLIC_MEMBERS));
  const data = `{"keys":[${members.sort().join(",")}]}`;
  if (Buffer.byteLength(data) > MAX_BYTES) throw new Error(`the public keys exceed ${MAX_BYTES} bytes`);
  return { digest: hash("sha256", data), data };
}

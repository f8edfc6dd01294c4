/** AES-256-GCM for cookies, as base64url of NONCE, TAG and CIPHERTEXT. */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";

const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export function seal(key: Uint8Array, text: string): string {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  const data = Buffer.concat([cipher.update(text), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), data]).toString("base64url");
}

export function open(key: Uint8Array, sealed: string): string | undefined {
  const bytes = Buffer.from(sealed, "base64url");
  try {
    const decipher = createDecipheriv("aes-256-gcm", key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    decipher.setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    return Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]).toString();
  } catch {
    return undefined;
  }
}

/**
 * Seals values that only the sidecar reads. Each purpose and host has its own key, so that a value is valid neither as
 * a session, nor as another cookie, nor on another host.
 */
export class Sealer<T> {
  readonly #keys: readonly Uint8Array[];

  constructor(keys: readonly string[], purpose: "flow" | "refresh" | "hint" | "state" | "renewal", host: string) {
    this.#keys = keys.map((key) => new Uint8Array(hkdfSync("sha256", Buffer.from(key, "hex"), host, purpose, 32)));
  }

  seal(value: T): string {
    return seal(this.#keys[0]!, JSON.stringify(value));
  }

  open(sealed = ""): T | undefined {
    const text = this.#keys.map((key) => open(key, sealed)).find((each) => each !== undefined);
    return text === undefined ? undefined : (JSON.parse(text) as T);
  }
}

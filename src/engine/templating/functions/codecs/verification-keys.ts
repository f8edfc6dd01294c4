/** Reads the public keys that verify JSON Web Tokens, in the forms in which identity providers publish them. */
import { createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { findPemBlocks } from "../../../../common/pem.ts";
import { isMap } from "../../runtime/matching.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { canVerify, isStrong, type Jwk, MAX_KEYS } from "./jwt.ts";

const KEY_LABELS = new Set(["CERTIFICATE", "PUBLIC KEY", "RSA PUBLIC KEY"]);
/** A larger key makes each verification slow, and its certificate may not fit HAProxy's runtime API. */
const MAX_RSA_BITS = 8192;

interface FoundKey {
  readonly id: string;
  readonly key: KeyObject;
}

/** The result as a list, which is empty if the input is malformed. */
function attempt<T>(read: () => T): T[] {
  try {
    return [read()];
  } catch {
    return [];
  }
}

/** Keys that cannot be used are ignored (RFC 7517, 5). */
function readKeySet(runtime: Runtime, document: string, algorithm: string): FoundKey[] {
  const [keys] = attempt(() => (JSON.parse(document) as Jwk)["keys"]);
  const suitable = (Array.isArray(keys) ? (keys.filter(isMap) as Jwk[]) : [])
    .filter((jwk) => jwk["d"] === undefined && canVerify(jwk, algorithm))
    .slice(0, MAX_KEYS);
  runtime.charge(5000 * suitable.length);
  return suitable.flatMap((jwk) =>
    attempt(() => createPublicKey({ key: jwk, format: "jwk" }))
      .filter((key) => isStrong(key) && (key.asymmetricKeyDetails?.modulusLength ?? 0) <= MAX_RSA_BITS)
      .map((key) => ({ id: typeof jwk["kid"] === "string" ? jwk["kid"] : "", key })),
  );
}

function readPem(runtime: Runtime, text: string, algorithm: string): FoundKey[] {
  const blocks = findPemBlocks(text)
    .filter(({ label }) => KEY_LABELS.has(label))
    .slice(0, MAX_KEYS);
  runtime.charge(5000 * blocks.length);
  const parsed = blocks.flatMap(({ text: block, label }) =>
    attempt(() => ({
      key: createPublicKey(block),
      certificate: label === "CERTIFICATE" ? new X509Certificate(block) : undefined,
    })),
  );
  // The CAs of a chain sign certificates, not tokens.
  const issuers = new Set(
    parsed.flatMap(({ certificate }) => (certificate?.issuer === certificate?.subject ? [] : certificate?.issuer)),
  );
  return parsed
    .filter(({ certificate }) => certificate === undefined || !issuers.has(certificate.subject))
    .filter(({ key }) => key.asymmetricKeyType === (algorithm.startsWith("ES") ? "ec" : "rsa"))
    .map(({ key }) => ({ id: "", key }));
}

export const verificationKeyFunctions: readonly TemplateFunction[] = [
  define({
    name: "jwt_keys",
    signature: "func(text string, algorithm string) []map[string]string",
    doc: `Returns the first ${MAX_KEYS} keys that suit a JWT algorithm, each with its pem and its id (the kid, or empty). The text is a JSON Web Key Set, or PEM public keys and certificates. Malformed and private keys are skipped, and so are the CAs of a certificate chain. An RSA key in a key set needs 2048 to ${MAX_RSA_BITS} bits.`,
    examples: [['{{ len(jwt_keys(`{"keys": [{"kty": "oct"}]}`, "RS256")) }}', "0"]],
    run: (runtime: Runtime, text: string, algorithm: string) => {
      runtime.charge(text.length);
      const read = text.trimStart().startsWith("{") ? readKeySet : readPem;
      return read(runtime, text, algorithm).map(({ id, key }) => ({
        id,
        pem: String(key.export({ type: "spki", format: "pem" })),
      }));
    },
  }),
];

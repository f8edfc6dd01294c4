/** Functions for verifying JSON Web Tokens in HAProxy: key sets (RFC 7517) and claim patterns. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { TemplateFault } from "../../runtime/faults.ts";
import { setMember } from "../../runtime/guards.ts";
import { isMap } from "../../runtime/matching.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";

const MAX_DOCUMENT = 1024 * 1024;
export const MAX_KEYS = 128;
const CURVES: Readonly<Record<string, string>> = { ES256: "P-256", ES384: "P-384", ES512: "P-521" };

export type Jwk = Record<string, unknown>;

function reject(reason: string): never {
  throw new TemplateFault(`jwks_public_keys: ${reason}`);
}

function parseKeySet(document: string): Jwk[] {
  let keys: unknown;
  try {
    ({ keys } = JSON.parse(document) as Jwk);
  } catch {
    reject("the document is not a JSON object");
  }
  if (!Array.isArray(keys) || !keys.every(isMap)) reject("keys must be a list of objects");
  if (keys.length > MAX_KEYS) reject(`the document has more than ${MAX_KEYS} keys`);
  return keys as Jwk[];
}

export function canVerify({ kty, crv, alg, use, key_ops: operations }: Jwk, algorithm: string): boolean {
  const curve = CURVES[algorithm];
  if (curve === undefined ? kty !== "RSA" : kty !== "EC" || crv !== curve) return false;
  return (
    (alg || algorithm) === algorithm &&
    (use || "sig") === "sig" &&
    (!Array.isArray(operations) || operations.includes("verify"))
  );
}

/** Whether the key is not RSA, or else has at least 2048 bits and an odd exponent above 1. */
export function isStrong({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): boolean {
  const { modulusLength = 0, publicExponent = 0n } = asymmetricKeyDetails ?? {};
  return asymmetricKeyType !== "rsa" || (modulusLength >= 2048 && publicExponent >= 3n && publicExponent % 2n === 1n);
}

function toPem(jwk: Jwk, label: string): string {
  if (jwk["d"]) reject(`${label} is a private key`);
  let key: KeyObject;
  try {
    key = createPublicKey({ key: jwk, format: "jwk" });
  } catch {
    reject(`${label} is malformed`);
  }
  if (!isStrong(key)) reject(`${label} needs at least 2048 bits and an odd exponent above 1`);
  return String(key.export({ type: "spki", format: "pem" }));
}

function publicKeys(runtime: Runtime, document: string, algorithm: string): object {
  if (!/^[RPE]S(?:256|384|512)$/.test(algorithm)) reject(`unsupported algorithm ${JSON.stringify(algorithm)}`);
  if (document.length > MAX_DOCUMENT) reject("the document is larger than 1 MiB");
  runtime.charge(document.length);
  const pems = {};
  for (const [i, jwk] of parseKeySet(document).entries()) {
    if (!canVerify(jwk, algorithm)) continue;
    runtime.charge(5000);
    const { kid } = jwk;
    if (typeof kid !== "string" || kid === "" || kid.length > 256 || Object.hasOwn(pems, kid)) {
      reject(`keys[${i}] needs a unique kid of 1 to 256 characters`);
    }
    setMember(pems, kid, toPem(jwk, `keys[${i}]`));
  }
  return pems;
}

const SPACE = String.raw`[\x20\t\r\n]*`;
const ANY_STRING = String.raw`\x22(?:[^\x00-\x1f\x22\x5c]|\x5c[\x22\x5c/bfnrt]|\x5cu[0-9a-fA-F]{4})*\x22`;

const hexCode = (unit: string, width: number): string => unit.charCodeAt(0).toString(16).padStart(width, "0");
const literalPattern = (text: string): string => text.replace(/[^\w\P{ASCII}]/gu, (c) => `\\x${hexCode(c, 2)}`);

/** Matches every way in which JSON can spell the character. */
function characterPattern(c: string): string {
  const escaped = c
    .split("")
    .map((unit) => `\\x5cu(?i:${hexCode(unit, 4)})`)
    .join("");
  const spellings = [JSON.stringify(c).slice(1, -1), ...(c === "/" ? ["\\/"] : [])];
  return `(?:${[...spellings.map(literalPattern), escaped].join("|")})`;
}

export const jwtFunctions: readonly TemplateFunction[] = [
  define({
    name: "jwks_public_keys",
    signature: "func(document string, algorithm string) (map[string]string, error)",
    doc: `Returns the keys of a JSON Web Key Set that can verify the algorithm (RS, PS or ES with 256, 384 or 512), as PEM by key ID. Other keys are skipped. Private, malformed or weak keys, missing or duplicate IDs, and documents above 1 MiB or ${MAX_KEYS} keys are errors.`,
    examples: [
      ['{{ len(jwks_public_keys(`{"keys": []}`, "RS256")) }}', "0"],
      ['{% _, err := jwks_public_keys("{}", "HS256") %}{{ err }}', 'jwks_public_keys: unsupported algorithm "HS256"'],
    ],
    run: publicKeys,
  }),
  define({
    name: "json_string_array_pattern",
    signature: "func(value string) string",
    doc: "Returns a regular expression that matches a JSON array of strings containing the value, however it is escaped, such as a token's aud claim. The pattern has no spaces or quotes, so it can be a map key.",
    examples: [
      [
        '{% p := json_string_array_pattern("b") %}{{ regex_search(`["a","b"]`, p) }} {{ regex_search(`["ab"]`, p) }}',
        "true false",
      ],
    ],
    run: (runtime: Runtime, value: string) => {
      runtime.charge(value.length * 32);
      const other = SPACE + ANY_STRING + SPACE;
      return `^${SPACE}\\[(?:${other},)*${SPACE}\\x22${Array.from(value, characterPattern).join("")}\\x22${SPACE}(?:,${other})*\\]${SPACE}$`;
    },
  }),
];

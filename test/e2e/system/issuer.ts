/** An identity provider whose key sets every `System` may fetch, and the tokens of its keys. */
import { generateKeyPairSync, sign } from "node:crypto";
import type { ServerResponse } from "node:http";
import { startBackend } from "../../libraries/harness/index.ts";

export const keyPairs = [0, 1, 2].map(() => generateKeyPairSync("ec", { namedCurve: "P-256" }));

/** Each call returns another token, so HAProxy cannot answer from its memory of verified ones. */
export function tokenOf(index: number, claims: object = {}): string {
  const text = [
    { alg: "ES256", kid: `key-${index}` },
    { sub: "ann", ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  const signature = sign("sha256", Buffer.from(text), { key: keyPairs[index]!.privateKey, dsaEncoding: "ieee-p1363" });
  return `${text}.${signature.toString("base64url")}`;
}

export const keySet =
  (...indexes: number[]) =>
  (response: ServerResponse) => {
    const keys = indexes.map((index) => ({
      ...keyPairs[index]!.publicKey.export({ format: "jwk" }),
      kid: `key-${index}`,
    }));
    response.end(JSON.stringify({ keys }));
  };

/** The response for each path. Tests may replace those of `/rotating` and `/faulty`. */
export const responses: Record<string, (response: ServerResponse) => unknown> = {
  "/even": keySet(0, 1),
  "/odd": keySet(0, 2),
  "/rotating": keySet(0),
  "/faulty": keySet(0),
};

export const provider = await startBackend("issuer", {
  handle: ({ url }, response) => (responses[url] ?? keySet(0))(response),
});
export const jwksUrl = (path: string): string => `http://${provider.address}:${provider.port}${path}`;
export const JWT_SETTINGS = { allowedJWKSURLs: Object.keys(responses).map(jwksUrl), refreshInterval: "1s" };

/** Verifies access tokens, which is where some providers put a user's roles. */
import { createLocalJWKSet, decodeJwt, errors, type JSONWebKeySet, type JWTPayload, jwtVerify } from "jose";
import { LRUCache } from "lru-cache";
import { describeFailure, ProviderUnavailableError } from "./failures.ts";

const KEYS_MS = 300_000;
const UNKNOWN_KEY_MS = 30_000;
const CLOCK_TOLERANCE_SECONDS = 30;
/** The claims in which providers name the client that a token was issued to. */
const CLIENT_CLAIMS = ["azp", "client_id", "cid", "appid"];

type KeySet = ReturnType<typeof createLocalJWKSet>;

interface Expected {
  readonly issuer: string[];
  readonly subject: string;
  readonly clientId: string;
}

/** Undefined for an opaque token. */
export function readUnverified(token: string): JWTPayload | undefined {
  try {
    return decodeJwt(token);
  } catch {
    return undefined;
  }
}

function isIssuedTo(claims: JWTPayload, clientId: string): boolean {
  const clients = CLIENT_CLAIMS.map((name) => claims[name]).filter((value) => value !== undefined);
  return clients.length > 0 && clients.every((client) => client === clientId);
}

class NoKeySetError extends Error {}

async function readKeys(response: Response): Promise<KeySet> {
  try {
    return createLocalJWKSet((await response.json()) as JSONWebKeySet);
  } catch {
    throw new NoKeySetError(`HTTP status ${response.status} without a key set`);
  }
}

/** Holds the keys of one provider. */
export class AccessTokenVerifier {
  readonly #downloads = new LRUCache<"current" | "forUnknownKey", Promise<KeySet>>({ max: 2, ttl: KEYS_MS });
  readonly #reportFailedDownload: (reason: string) => void;

  constructor(reportFailedDownload: (reason: string) => void) {
    this.#reportFailedDownload = reportFailedDownload;
  }

  /** Returns undefined for a token that is not valid for this client and user. */
  async verify(token: string, expected: Expected, download: () => Promise<Response>): Promise<JWTPayload | undefined> {
    const { issuer, subject, clientId } = expected;
    const findKey = async (...args: Parameters<KeySet>): ReturnType<KeySet> => {
      const keys = await (this.#downloads.get("current") ?? this.#download(download));
      return keys(...args).catch(async (error: unknown) => {
        if (!(error instanceof errors.JWKSNoMatchingKey)) throw error;
        const newer = this.#downloads.get("forUnknownKey") ?? this.#download(download);
        if (!this.#downloads.has("forUnknownKey")) this.#downloads.set("forUnknownKey", newer, { ttl: UNKNOWN_KEY_MS });
        return (await newer)(...args);
      });
    };
    try {
      const { payload } = await jwtVerify(token, findKey, { issuer, subject, clockTolerance: CLOCK_TOLERANCE_SECONDS });
      return isIssuedTo(payload, clientId) ? payload : undefined;
    } catch (error) {
      if (error instanceof ProviderUnavailableError) throw error;
      return undefined;
    }
  }

  #download(download: () => Promise<Response>): Promise<KeySet> {
    const keys = download().then(readKeys);
    this.#downloads.set("current", keys);
    keys.catch((error: unknown) => {
      this.#downloads.delete("current");
      this.#reportFailedDownload(error instanceof NoKeySetError ? error.message : describeFailure(error));
    });
    return keys;
  }
}

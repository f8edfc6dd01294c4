/** Reads the requests of HAProxy's Lua code. Clients cannot reach the sidecar, but they choose the origin, URI and cookies. */
import type { IncomingHttpHeaders } from "node:http";

/** What the operator has declared for a provider. Unused fields are empty. */
interface NamedProvider {
  readonly tenants: readonly string[] | null;
  readonly discoveryURL: string;
  readonly ca: string;
  readonly proxy: string;
  readonly trustEmails: boolean;
  readonly parameters: Readonly<Record<string, string>> | null;
  readonly signOutURL: string;
  readonly revokeTokens?: boolean;
}

/** One sign-in policy, as the template library renders it. It holds secrets, so log only `name` and `issuer`. */
export interface Settings {
  readonly id: string;
  /** The Secret or HAProxyRoutePolicy. */
  readonly name: string;
  readonly issuer: string;
  readonly clientId: string;
  readonly clientSecret: string;
  /** AES-256 keys in hex. The first seals, and any opens. */
  readonly keys: readonly string[];
  readonly scopes: string;
  readonly groupsClaim: string;
  readonly claims: readonly { readonly claim: string; readonly header: string }[];
  readonly passToken: boolean;
  readonly callbackPath: string;
  readonly lifetimeSeconds: number;
  /** Like `keys`, for the session that equal clients share. */
  readonly sharedKeys: readonly string[];
  readonly cookieDomain: string;
  /** Header names in lower case. */
  readonly tokenHeader: string;
  readonly idTokenHeader: string;
  readonly authMethod: "" | "client_secret_basic" | "client_secret_post";
  readonly provider: NamedProvider | null;
  /** The lists among `claims` keep their items that contain a comma. */
  readonly keepsCommaItems: boolean;
}

export interface ClientRequest {
  /** Normalized, such as `https://app.example.com`. */
  readonly origin: string;
  /** The host to which cookies are bound. */
  readonly host: string;
  /** Starts with a slash, so that `origin + uri` stays on the host. */
  readonly uri: string;
  readonly query: URLSearchParams;
  readonly cookies: ReadonlyMap<string, string>;
  /** What HAProxy has found: the cause of a denial, or the cookies that belong to no client or to other hosts. */
  readonly details: URLSearchParams;
  /** When the request arrived, as Unix time in seconds. */
  readonly now: number;
}

const ORIGIN = /^https?:\/\/([\w.-]+|\[[\da-f:.]+\])(:\d*)?$/i;
const COOKIE = /(?<=^|;) *((?:__Host-|__Secure-)?haptic-sso-[\w-]+)=([^;]*)/g;

/** Returns undefined if the client's Host header is no valid host. */
export function parseRequest(headers: IncomingHttpHeaders, nowMs: number): ClientRequest | undefined {
  const read = (name: string): string => String(headers[name] ?? "");
  const origin = URL.parse(ORIGIN.exec(read("x-haptic-origin"))?.[0] ?? "")?.origin;
  if (origin === undefined) return undefined;
  const uri = read("x-haptic-uri").startsWith("/") ? read("x-haptic-uri") : "/";
  return {
    origin,
    host: read("x-haptic-host"),
    uri,
    now: Math.floor(nowMs / 1_000),
    query: new URL(origin + uri).searchParams,
    details: new URLSearchParams(read("x-haptic-details")),
    cookies: new Map(Array.from(read("cookie").matchAll(COOKIE), ([, name, value]) => [name!, value!])),
  };
}

/** Only sign-out has several policies, or none. */
export const parseSettings = (headers: IncomingHttpHeaders): Settings[] =>
  String(headers["x-haptic-settings"] ?? "")
    .split(",")
    .filter((text) => text !== "")
    .map((text) => JSON.parse(Buffer.from(text, "base64").toString()) as Settings);

/** OpenID Connect clients, and sessions that are sealed as the sign-in ADR says, independently of the sidecar. */
import { createCipheriv, createHmac, hash, randomBytes } from "node:crypto";

const ISSUER = "https://idp.test/realm";
export const COOKIE_SECRET = "0123456789abcdef0123456789abcdef";
export const signInContext = { ssoAuth: { enabled: true, allowedIssuers: [ISSUER] } };

export const clientEntries = (changes = {}) => ({
  issuer: ISSUER,
  "client-id": "shop",
  "client-secret": "the-client-secret",
  "cookie-secret": COOKIE_SECRET,
  ...changes,
});

/** `client` is `Secret NAMESPACE/NAME` or `HAProxyRoutePolicy NAMESPACE/NAME`. */
export const clientId = (client) => hash("sha256", client).slice(0, 16);
export const cookieName = (client, tls = false) => `${tls ? "__Host-" : ""}haptic-sso-${clientId(client)}`;

export function sessionKey(client, cookieSecret = COOKIE_SECRET, claims = []) {
  const scope = JSON.stringify(["haptic-sso-1", client, ISSUER, "shop", "groups", claims, false]);
  return hash("sha256", createHmac("sha256", cookieSecret).update(scope).digest("base64"), "buffer");
}

export function seal(key, host, { expires = 4e9, user = "ann", groups = [], headers = {} } = {}) {
  const salt = randomBytes(12).toString("base64url");
  const digests = groups.map((group) => hash("sha256", salt + group, "base64url").slice(0, 8));
  const fields = Object.entries({ "x-auth-request-user": user, ...headers }).map((field) => field.join(": "));
  const nonce = randomBytes(12);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  const text = [host, expires, user, salt, digests.join(" "), ...fields, ""].join("\n");
  const data = Buffer.concat([cipher.update(text), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), data]).toString("base64url");
}

/** The cookie of a user who is signed in to the client over plain HTTP, or with `tls` over HTTPS. */
export const sessionCookie = (client, host, { cookieSecret, tls, ...session } = {}) =>
  `${cookieName(client, tls)}=${seal(sessionKey(client, cookieSecret), host, session)}`;

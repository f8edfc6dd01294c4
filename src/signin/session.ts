/** The sealed session, which the Lua code of the sign-in guard reads. */
import { hash, randomBytes } from "node:crypto";
import { open, seal } from "./sealing.ts";

/** Follows the digests, which are shorter. */
const VERIFIED_EMAIL = "email-verified";

/** Digests keep 200 groups within one cookie. The salt is secret, so nobody can search for a name with another's digest. */
interface GroupDigests {
  readonly salt: string;
  readonly digests: readonly string[];
}

export interface Identity {
  readonly groups: GroupDigests;
  readonly hasVerifiedEmail: boolean;
  /** Request headers for the application, with names in lower case. */
  readonly headers: ReadonlyMap<string, string>;
}

interface Session extends Identity {
  readonly host: string;
  /** Unix time in seconds. */
  readonly expires: number;
  readonly subject: string;
}

export function digestGroups(groups: readonly string[]): GroupDigests {
  const salt = randomBytes(12).toString("base64url");
  return { salt, digests: groups.map((group) => hash("sha256", salt + group, "base64url").slice(0, 8)) };
}

/** The lines are the host, the expiry, the subject, the salt, the groups' digests and one line for each header. */
export function sealSession(hexKey: string, session: Session): string {
  const { host, expires, subject, groups, hasVerifiedEmail, headers } = session;
  const words = hasVerifiedEmail ? [...groups.digests, VERIFIED_EMAIL] : groups.digests;
  const headerLines = Array.from(headers, ([name, value]) => `${name}: ${value}`);
  const lines = [host, String(expires), subject, groups.salt, words.join(" "), ...headerLines];
  return seal(Buffer.from(hexKey, "hex"), lines.map((line) => `${line.replaceAll(/\p{Cc}/gu, " ")}\n`).join(""));
}

/** Also opens an expired session. */
export function openSession(hexKeys: readonly string[], sealed: string): Identity | undefined {
  const text = hexKeys.map((key) => open(Buffer.from(key, "hex"), sealed)).find((each) => each !== undefined);
  if (text === undefined) return undefined;
  const [salt = "", words = "", ...headerLines] = text.split("\n").slice(3, -1);
  const digests = words.split(" ").filter((word) => word !== "" && word !== VERIFIED_EMAIL);
  const headers = headerLines.map((line) => line.split(/: (.*)/s, 2) as [string, string]);
  return { groups: { salt, digests }, hasVerifiedEmail: words.endsWith(VERIFIED_EMAIL), headers: new Map(headers) };
}

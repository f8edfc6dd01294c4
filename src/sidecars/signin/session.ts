/** The sealed session, which the Lua code of the sign-in guard reads. */
import { hash, randomBytes } from "node:crypto";
import { open, seal } from "./sealing.ts";

/** Follows the digests, which are shorter. */
const VERIFIED_EMAIL = "email-verified";
/** Precedes the name of each header that holds a list, in which a route may look for one item. */
const LIST = "list:";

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
  readonly listHeaders: readonly string[];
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
  const { host, expires, subject, groups, hasVerifiedEmail, headers, listHeaders } = session;
  const words = [
    ...groups.digests,
    ...listHeaders.map((name) => LIST + name),
    ...(hasVerifiedEmail ? [VERIFIED_EMAIL] : []),
  ];
  const headerLines = Array.from(headers, ([name, value]) => `${name}: ${value}`);
  const lines = [host, String(expires), subject, groups.salt, words.join(" "), ...headerLines];
  return seal(Buffer.from(hexKey, "hex"), lines.map((line) => `${line.replaceAll(/\p{Cc}/gu, " ")}\n`).join(""));
}

/** Also opens an expired session. */
export function openSession(hexKeys: readonly string[], sealed: string): Session | undefined {
  const text = hexKeys.map((key) => open(Buffer.from(key, "hex"), sealed)).find((each) => each !== undefined);
  if (text === undefined) return undefined;
  const [host = "", expires, subject = "", salt = "", wordLine = "", ...headerLines] = text.split("\n").slice(0, -1);
  const words = wordLine.split(" ").filter((word) => word !== "");
  return {
    host,
    expires: Number(expires),
    subject,
    groups: { salt, digests: words.filter((word) => word !== VERIFIED_EMAIL && !word.startsWith(LIST)) },
    hasVerifiedEmail: words.includes(VERIFIED_EMAIL),
    headers: new Map(headerLines.map((line) => line.split(/: (.*)/s, 2) as [string, string])),
    listHeaders: words.filter((word) => word.startsWith(LIST)).map((word) => word.slice(LIST.length)),
  };
}

/** Writes the sealed session, which the Lua code of the sign-in guard reads. */
import { hash, randomBytes } from "node:crypto";
import { seal } from "./sealing.ts";

export interface Session {
  readonly host: string;
  /** Unix time in seconds. */
  readonly expires: number;
  readonly subject: string;
  readonly groups: readonly string[];
  /** Request headers for the application, with names in lower case. */
  readonly headers: Iterable<readonly [string, string]>;
}

/**
 * The lines are the host, the expiry, the subject, a salt, the groups' digests and one line for each header. Digests
 * keep 200 groups within one cookie. The salt is secret, so nobody can search for a group name with another's digest.
 */
export function sealSession(hexKey: string, { host, expires, subject, groups, headers }: Session): string {
  const salt = randomBytes(12).toString("base64url");
  const digests = groups.map((group) => hash("sha256", salt + group, "base64url").slice(0, 8));
  const headerLines = Array.from(headers, ([name, value]) => `${name}: ${value}`);
  const lines = [host, String(expires), subject, salt, digests.join(" "), ...headerLines];
  return seal(Buffer.from(hexKey, "hex"), lines.map((line) => `${line.replaceAll(/\p{Cc}/gu, " ")}\n`).join(""));
}

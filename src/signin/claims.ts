/** Turns a user's claims into the groups and request headers of a session. */
import { isRecord } from "../common/json.ts";
import type { Settings } from "./request.ts";

export type Claims = Readonly<Record<string, unknown>> & { readonly sub: string };

/** HAProxy replaces a longer list by those of the route's allowed groups that the user has. */
const MAX_GROUPS_HEADER_BYTES = 1_024;

/** A name with dots selects a nested claim, unless a claim has that very name. */
function readClaim(claims: unknown, name: string): unknown {
  if (!isRecord(claims)) return undefined;
  if (Object.hasOwn(claims, name)) return claims[name] ?? undefined;
  const parent = Object.keys(claims).find((key) => name.startsWith(`${key}.`));
  return parent === undefined ? undefined : readClaim(claims[parent], name.slice(parent.length + 1));
}

function formatClaim(value: unknown): string {
  if (Array.isArray(value)) return value.map(formatClaim).join(",");
  return typeof value === "string" ? value : JSON.stringify(value);
}

export const lacksClaims = (claims: Claims, settings: Settings): boolean =>
  ["email", settings.groupsClaim, ...settings.claims.map(({ claim }) => claim)].some(
    (name) => readClaim(claims, name) === undefined,
  );

export const groupsOf = (claims: Claims, { groupsClaim }: Settings): string[] => [
  ...new Set([readClaim(claims, groupsClaim) ?? []].flat().map(formatClaim)),
];

export function headersOf(claims: Claims, accessToken: string, settings: Settings): Map<string, string> {
  // The application would read a name with a comma as two groups.
  const groups = groupsOf(claims, settings).filter((group) => !group.includes(","));
  const hasShortGroups = groups.length > 0 && Buffer.byteLength(groups.join(",")) <= MAX_GROUPS_HEADER_BYTES;
  // Some providers send the flag as a string.
  const isUnverified = claims["email_verified"] === false || claims["email_verified"] === "false";
  const headers: (readonly [string, unknown])[] = [
    ["x-auth-request-user", claims.sub],
    ["x-auth-request-email", isUnverified ? undefined : readClaim(claims, "email")],
    ["x-auth-request-preferred-username", readClaim(claims, "preferred_username")],
    ["x-auth-request-groups", hasShortGroups ? groups : undefined],
    ...settings.claims.map(({ claim, header }) => [header.toLowerCase(), readClaim(claims, claim)] as const),
    ["x-auth-request-access-token", settings.passToken ? accessToken : undefined],
  ];
  return new Map(headers.filter(([, value]) => value !== undefined).map(([name, value]) => [name, formatClaim(value)]));
}

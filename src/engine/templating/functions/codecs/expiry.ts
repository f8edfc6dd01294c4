/** Template functions that find the CAs, revocation lists and intermediates whose expiry would fail handshakes. */
import { readPublicRoots } from "../../../../common/public-roots.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";
import { readCertificates, readRevocationLists, type Validity } from "./validity.ts";

interface Expiry {
  readonly part: "CA" | "list" | "missing list" | "intermediate";
  readonly name: string;
  /** In RFC 3339. Both are "" for a missing list. */
  readonly notAfter: string;
  readonly warnAt: string;
  /** When the warning ends by itself, if it does. */
  readonly warnUntil?: string;
  /** Only for a CA. `issuer` is "" for a root. */
  readonly notBefore?: string;
  readonly issuer?: string;
  /** Only for a list whose CA's name stands for several keys. */
  readonly keyId?: string;
}

const DAY_MS = 86_400_000;
/** A larger bundle is a public trust store. Some of its roots are always about to expire, which harms nobody. */
const MAX_OWN_CAS = 20;
/** Public roots last longer than ten years, so these are the private CAs that were added to such a store. */
const MAX_PRIVATE_CA_MS = 3_654 * DAY_MS;
/** A list of this age has missed a weekly renewal. */
const OVERDUE_LIST_MS = 8 * DAY_MS;
/** A few public roots were short-lived too, and stores keep them for years. A private CA is repaired sooner. */
const STORE_WARNING_MS = 30 * DAY_MS;
const MAX_MISSING_LISTS = 3;
/** Bounds the work for one name. */
const MAX_KEYS = 20;
const MAX_KEY_ID_DIGITS = 64;

const timestamp = (ms: number): string => new Date(Math.floor(ms / 1000) * 1000).toISOString().replace(".000Z", "Z");

/** Automatic renewals come before the last quarter of a lifetime. */
const warningTime = ({ from, to }: Validity, days: number): number => to - Math.min(days * DAY_MS, (to - from) / 4);

/** A list is often renewed just in time, so a young one is due only in its last fiftieth. */
function listWarningTime(list: Validity, days: number): number {
  const lastMoment = list.to - (list.to - list.from) / 50;
  return Math.max(warningTime(list, days), Math.min(list.from + OVERDUE_LIST_MS, lastMoment));
}

const expiryOf = (part: Expiry["part"], { name, to }: Validity, warnAt: number, warnUntil = Infinity): Expiry => ({
  part,
  name,
  notAfter: timestamp(to),
  warnAt: timestamp(warnAt),
  ...(warnUntil < Infinity && { warnUntil: timestamp(warnUntil) }),
});

// The difference of two infinite times is NaN.
const sortByExpiry = (all: readonly Validity[]): Validity[] => all.toSorted((a, b) => Math.sign(a.to - b.to) || 0);

/** For each subject, the certificate that lasts longest. */
const latestBySubject = (all: readonly Validity[]): Map<string, Validity> =>
  new Map(sortByExpiry(all).map((each) => [each.subject, each]));

/**
 * Finds the certificates or lists whose expiry leaves their subject without a valid one, and when the next one starts.
 * For the days 1 to 5, 4 to 8 and 10 to 12, these are the second (until day 10) and the third (until Infinity).
 */
function findUnreplaced(all: readonly Validity[]): { expiring: Validity; resumesAt: number }[] {
  const unreplaced = [];
  for (const generations of Map.groupBy(all, ({ subject }) => subject).values()) {
    let [expiring] = generations.sort((a, b) => a.from - b.from) as [Validity];
    for (const next of generations) {
      if (next.from > expiring.to) unreplaced.push({ expiring, resumesAt: next.from });
      if (next.to > expiring.to) expiring = next;
    }
    if (expiring.to < Infinity) unreplaced.push({ expiring, resumesAt: Infinity });
  }
  return unreplaced;
}

/** Without an identifier on both sides, OpenSSL goes by the name alone. */
const isListOf = (ca: Validity, list: Validity): boolean =>
  ca.keyId === undefined || list.keyId === undefined || ca.keyId === list.keyId;

/** For each key of one subject, the certificate that lasts longest. */
const latestByKey = (generations: readonly Validity[]): Validity[] =>
  [...new Map(sortByExpiry(generations).map((each) => [each.keyId, each])).values()].slice(-MAX_KEYS);

/** As `openssl x509 -text` prints it. */
const formatKeyId = (keyId: string): string =>
  keyId
    .slice(0, MAX_KEY_ID_DIGITS)
    .toUpperCase()
    .replaceAll(/..(?!$)/g, "$&:");

/** A list no longer matters after `caEnd`, when its CA has expired. */
const findListGaps = (lists: readonly Validity[], days: number, caEnd = Infinity): Expiry[] =>
  findUnreplaced(lists).map(({ expiring, resumesAt }) =>
    expiryOf("list", expiring, listWarningTime(expiring, days), Math.min(resumesAt, caEnd)),
  );

const missingListOf = ({ name, to }: Validity): Expiry => ({
  part: "missing list",
  name,
  notAfter: "",
  warnAt: "",
  ...(to < Infinity && { warnUntil: timestamp(to) }),
});

/** With any list, HAProxy requires one from each CA of a chain, signed with that CA's key. */
function findListExpiries(cas: readonly Validity[], lists: readonly Validity[], days: number): Expiry[] {
  if (lists.length === 0) return [];
  const casBySubject = Map.groupBy(cas, ({ subject }) => subject);
  const listsBySubject = Map.groupBy(lists, ({ subject }) => subject);
  // Clients send the intermediates that the bundle lacks.
  const ofOtherCas = lists.filter(({ subject }) => !casBySubject.has(subject));
  const gaps = findListGaps(ofOtherCas, days);
  const missing = new Map<Validity, Expiry>();
  for (const [subject, generations] of casBySubject) {
    const keys = latestByKey(generations);
    for (const ca of keys) {
      const own = listsBySubject.get(subject)?.filter((list) => isListOf(ca, list)) ?? [];
      const needsKeyId = keys.length > 1 || (own.length === 0 && listsBySubject.has(subject));
      const key = needsKeyId && ca.keyId !== undefined ? { keyId: formatKeyId(ca.keyId) } : {};
      for (const gap of findListGaps(own, days, ca.to)) gaps.push({ ...gap, ...key });
      if (own.length === 0) missing.set(ca, { ...missingListOf(ca), ...key });
    }
  }
  // Expired CAs must not take the places of valid ones.
  const longestLasting = sortByExpiry([...missing.keys()]).slice(-MAX_MISSING_LISTS);
  return [...gaps, ...longestLasting.map((ca) => missing.get(ca)!)];
}

function findCaExpiries(bundle: string, revocationLists: string, days: number): Expiry[] {
  const all = readCertificates(bundle);
  const isStore = latestBySubject(all).size > MAX_OWN_CAS;
  const cas = isStore ? all.filter(({ from, to }) => to - from <= MAX_PRIVATE_CA_MS) : all;
  const expiries = findUnreplaced(cas).map(({ expiring, resumesAt }): Expiry => {
    const warnUntil = isStore ? Math.min(resumesAt, expiring.to + STORE_WARNING_MS) : resumesAt;
    return {
      ...expiryOf("CA", expiring, warningTime(expiring, days), warnUntil),
      notBefore: timestamp(expiring.from),
      issuer: expiring.issuer === expiring.subject ? "" : expiring.issuerName,
    };
  });
  return [...expiries, ...findListExpiries(cas, readRevocationLists(revocationLists), days)];
}

const listRoots = (certificates: readonly Validity[]): Set<string> =>
  new Set(certificates.filter(({ subject, issuer }) => subject === issuer).map(({ subject }) => subject));

let publicRoots: ReadonlySet<string> | undefined;

function findChainExpiries(chain: string, cas: string, days: number): Expiry[] {
  const [leaf, ...others] = readCertificates(chain);
  if (leaf === undefined || others.length === 0) return [];
  publicRoots ??= listRoots(readCertificates(readPublicRoots()));
  const ownRoots = listRoots([...others, ...readCertificates(cas)]);
  const unvisited = latestBySubject(others);
  const expiries: Expiry[] = [];
  for (let issuer = unvisited.get(leaf.issuer); issuer !== undefined; issuer = unvisited.get(issuer.issuer)) {
    // Clients have their own copy of a root, and need no cross-signature for it.
    if (ownRoots.has(issuer.subject) || publicRoots.has(issuer.subject)) break;
    unvisited.delete(issuer.subject);
    expiries.push(expiryOf("intermediate", issuer, warningTime(issuer, days)));
  }
  return expiries;
}

export const expiryFunctions: readonly TemplateFunction[] = [
  define({
    name: "ca_expiries",
    signature: "func(bundle string, revocationLists string, days int) []any",
    doc: "Lists what can lock out the peers that a PEM bundle and its revocation lists verify. Each entry has part (CA, list or missing list), the CA's name, notAfter, warnAt, which is at most `days` earlier, and warnUntil if the problem ends by itself. A CA also has notBefore and issuer, which is empty for a root. A list has keyId if the name stands for several keys. Malformed blocks are skipped.",
    examples: [['{{ len(ca_expiries("", "", 14)) }}', "0"]],
    run: (runtime: Runtime, bundle: string, revocationLists: string, days: number) => {
      runtime.charge((bundle.length + revocationLists.length) >> 4);
      return findCaExpiries(bundle, revocationLists, days);
    },
  }),
  define({
    name: "chain_expiries",
    signature: "func(chain string, cas string, days int) []any",
    doc: "Like ca_expiries, for the intermediates that clients need in a PEM chain. They end at a public root, or at a root in the chain or in `cas`.",
    examples: [['{{ len(chain_expiries("", "", 14)) }}', "0"]],
    run: (runtime: Runtime, chain: string, cas: string, days: number) => {
      runtime.charge((chain.length + cas.length) >> 4);
      return findChainExpiries(chain, cas, days);
    },
  }),
];

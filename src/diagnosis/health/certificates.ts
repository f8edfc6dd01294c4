/** The table of certificates: those that the routes' hosts get. */
import type { SortColumn } from "../../observe/index.ts";
import { forEachSliced } from "../routes/plan-text.ts";
import { type Assessed, type Entry, healthOfFindings, Listing, toEntry } from "./listing.ts";
import type { RouteRow } from "./routes.ts";

export interface CertificateRow extends Assessed {
  readonly object: string;
  /** The first of the hosts that get it. */
  readonly hosts: readonly string[];
  readonly moreHosts: number;
  readonly notAfter: string;
  readonly daysLeft: number;
  readonly routes: number;
}

const MAX_HOSTS = 5;

const SORT_KEYS = {
  object: ({ object }) => object,
  expiry: ({ notAfter }) => notAfter,
  routes: ({ routes }) => routes,
} satisfies Record<SortColumn<"certificates">, (row: CertificateRow) => unknown>;

export async function listCertificates(routes: Iterable<RouteRow>): Promise<Listing<CertificateRow>> {
  const groups = new Map<string, RouteRow[]>();
  await forEachSliced(routes, (route) => {
    if (route.certificate?.isFallback !== false) return;
    const key = route.certificate.notAfter;
    if (!groups.has(key)) groups.set(key, []);
    groups.get(key)!.push(route);
  });
  const entries: Entry<CertificateRow>[] = [];
  await forEachSliced(groups.values(), (group) => {
    const { notAfter, daysLeft } = group[0]!.certificate!;
    const hosts = [...new Set(group.map(({ host }) => host))];
    const findings = group[0]!.findings.filter(({ code }) => code.startsWith("Certificate"));
    const row = {
      object: hosts[0]!,
      hosts: hosts.slice(0, MAX_HOSTS),
      moreHosts: Math.max(0, hosts.length - MAX_HOSTS),
      notAfter,
      daysLeft,
      routes: group.length,
      health: healthOfFindings(findings),
      findings,
    };
    entries.push(toEntry(row, [row.object, ...hosts], [row.object]));
  });
  return new Listing(entries, SORT_KEYS);
}

/** The table of certificates: those that the routes' hosts get. */
import type { SortColumn } from "../../adapters/observe/index.ts";
import type { Note } from "../certificates/index.ts";
import { bySeverity, distinctFindings } from "../findings/index.ts";
import { forEachSliced } from "../routes/plan-text.ts";
import { type Assessed, type Entry, healthOfFindings, Listing, toEntry } from "./listing.ts";
import type { RouteRow } from "./routes.ts";

export interface CertificateRow extends Assessed {
  /** Its Secret, or its file if the Secret is unknown. */
  readonly object: string;
  /** The first of the hosts that get it. */
  readonly hosts: readonly string[];
  readonly moreHosts: number;
  readonly issuer: string | undefined;
  readonly note: Note | undefined;
  readonly notAfter: string;
  readonly daysLeft: number;
  readonly routes: number;
}

const MAX_HOSTS = 5;
const MAX_FINDINGS = 5;

const SORT_KEYS = {
  object: ({ object }) => object,
  expiry: ({ notAfter }) => notAfter,
  routes: ({ routes }) => routes,
} satisfies Record<SortColumn<"certificates">, (row: CertificateRow) => unknown>;

function describe(object: string, routes: readonly RouteRow[]): Entry<CertificateRow> {
  const { issuer, note, notAfter, daysLeft } = routes[0]!.certificate!;
  const hosts = [...new Set(routes.map(({ host }) => host || "any host"))];
  const findings = distinctFindings(routes.flatMap(({ certificate }) => certificate?.finding ?? []));
  const row = {
    object,
    hosts: hosts.slice(0, MAX_HOSTS),
    moreHosts: Math.max(0, hosts.length - MAX_HOSTS),
    issuer,
    note,
    notAfter,
    daysLeft,
    routes: routes.length,
    health: healthOfFindings(findings),
    findings: findings.sort(bySeverity).slice(0, MAX_FINDINGS),
  };
  return toEntry(row, [object, issuer ?? "", note?.code ?? "", ...hosts], [object]);
}

export async function listCertificates(routes: Iterable<RouteRow>): Promise<Listing<CertificateRow>> {
  const groups = new Map<string, RouteRow[]>();
  await forEachSliced(routes, (route) => {
    if (route.certificate?.isFallback !== false) return;
    const { object } = route.certificate;
    if (!groups.has(object)) groups.set(object, []);
    groups.get(object)!.push(route);
  });
  const entries: Entry<CertificateRow>[] = [];
  await forEachSliced(groups, ([object, group]) => void entries.push(describe(object, group)));
  return new Listing(entries, SORT_KEYS);
}

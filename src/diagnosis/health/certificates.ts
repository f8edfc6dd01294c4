/** The table of certificates: those that the routes' hosts get. */
import type { SortColumn } from "../../adapters/observe/index.ts";
import { getOrInsert } from "../../engine/plan/index.ts";
import type { Note } from "../certificates/index.ts";
import { bySeverity, distinctFindings } from "../findings/index.ts";
import { forEachSliced } from "../route-table/maps/plan-text.ts";
import { type Assessed, type Entry, healthOfFindings, Listing, toEntry } from "./listing.ts";
import type { CertificateUse } from "../routes/certificates.ts";
import type { RouteRow, Routes } from "./routes.ts";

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

/** One route's use of a certificate. */
type Use = CertificateUse & { readonly route: RouteRow };

function describe(object: string, uses: readonly Use[]): Entry<CertificateRow> {
  const { issuer, note, notAfter, daysLeft } = uses[0]!.certificate;
  const hosts = [...new Set(uses.map(({ host }) => host || "any host"))];
  const findings = distinctFindings(uses.flatMap(({ certificate }) => certificate.finding ?? []));
  const row = {
    object,
    hosts: hosts.slice(0, MAX_HOSTS),
    moreHosts: Math.max(0, hosts.length - MAX_HOSTS),
    issuer,
    note,
    notAfter,
    daysLeft,
    routes: new Set(uses.map(({ route }) => route)).size,
    health: healthOfFindings(findings),
    findings: findings.sort(bySeverity).slice(0, MAX_FINDINGS),
  };
  return toEntry(row, [object, issuer ?? "", note?.code ?? "", ...hosts], [object]);
}

export async function listCertificates({ sources }: Routes): Promise<Listing<CertificateRow>> {
  const groups = new Map<string, Use[]>();
  await forEachSliced(sources, ([route, { otherCertificates }]) => {
    const own = route.certificate === undefined ? [] : [{ host: route.host, certificate: route.certificate }];
    for (const use of [...own, ...otherCertificates].filter(({ certificate }) => !certificate.isFallback)) {
      getOrInsert(groups, use.certificate.object, () => []).push({ ...use, route });
    }
  });
  const entries: Entry<CertificateRow>[] = [];
  await forEachSliced(groups, ([object, group]) => void entries.push(describe(object, group)));
  return new Listing(entries, SORT_KEYS);
}

/** Checks the certificates that the clients of a route get. */
import { getOrInsert, namedByServers } from "../../engine/plan/index.ts";
import type { KubeObject, StoreSnapshot } from "../../engine/stores/index.ts";
import {
  type CertificateDetails,
  checkCertificate,
  isValidForHost,
  type Note,
  noteMissingIssuer,
} from "../certificates/index.ts";
import type { Finding } from "../findings/index.ts";
import {
  type Certificate,
  type OfferedCertificate,
  ownPodPortOf,
  type Route,
  type RouteTable,
} from "../route-table/index.ts";
import type { ForEach } from "../route-table/maps/plan-text.ts";

export interface HostCertificate extends Pick<CertificateDetails, "names" | "notBefore" | "notAfter" | "issuer"> {
  /** The host has no certificate of its own, and the default one does not name it. */
  readonly isFallback: boolean;
  /** `namespace/name`. Unknown with custom templates. */
  readonly secret: string | undefined;
  /** `Secret namespace/name`, or else `File path`. */
  readonly object: string;
  /** An `error` if clients reject the certificate for this host. */
  readonly finding: Finding | undefined;
  readonly note: Note | undefined;
  readonly daysLeft: number;
}

/** Every row repeats the names of its certificate. */
const MAX_NAMES = 20;
const DAY_MS = 86_400_000;

/** The render has read the Secret, so an on-demand store has it in its cache. */
function findSecret(snapshot: StoreSnapshot | undefined, id: string): KubeObject | undefined {
  for (const alias of snapshot?.aliases() ?? []) {
    const view = snapshot?.alias(alias);
    const stored = view?.get(id);
    const object = stored && (view?.loader?.peek(stored) ?? stored);
    if (object?.kind === "Secret" && object["data"] !== undefined) return object;
  }
  return undefined;
}

/** The problems of all certificates that a client can get, whatever the host, and of those that HAProxy shows to pods. */
export async function checkCertificateFiles(
  { plan, certificates }: RouteTable,
  now: number,
  forEach: ForEach,
): Promise<Record<"offered" | "forPods", Finding[]>> {
  const check = ({ details, object }: Certificate): Finding | undefined =>
    details && checkCertificate(details, { object, now });
  const offered = new Map<string, Finding | undefined>();
  await forEach(certificates.listNames(), ({ name, crtList }) => {
    for (const each of certificates.find(name, crtList)) getOrInsert(offered, each.path, () => check(each));
  });
  const forPods: (Finding | undefined)[] = [];
  await forEach(namedByServers(plan), (path) => {
    if (plan.files.get(path)?.kind === "cert") forPods.push(check(certificates.describe(path)));
  });
  return {
    offered: [...offered.values()].filter((each) => each !== undefined),
    forPods: forPods.filter((each) => each !== undefined),
  };
}

/** A certificate, and the name for which clients get it. */
export interface CertificateUse {
  readonly host: string;
  readonly certificate: HostCertificate;
}

export class CertificateChecker {
  readonly #table: RouteTable;
  readonly #now: number;
  readonly #snapshot: StoreSnapshot | undefined;
  readonly #notes = new Map<string, Note | undefined>();

  constructor(table: RouteTable, now: number, snapshot: StoreSnapshot | undefined) {
    this.#table = table;
    this.#now = now;
    this.#snapshot = snapshot;
  }

  #check(offered: OfferedCertificate, host: string, route: Route): CertificateUse[] {
    const { details, secret, object } = offered;
    if (details === undefined) return [];
    const now = this.#now;
    const isShared = ownPodPortOf(route) === undefined;
    // Only a Gateway's listener tells that a host without a certificate of its own is meant for TLS.
    const isFallback = isShared && offered.name === "*" && !isValidForHost(details, host);
    // A Gateway has a certificate for each of several names below a wildcard.
    const checkedHost = !isShared && (host === "" || host.startsWith("*")) ? undefined : host;
    const finding = isFallback ? undefined : checkCertificate(details, { object, host: checkedHost, now });
    const findNote = (): Note | undefined =>
      noteMissingIssuer(details, object, findSecret(this.#snapshot, secret ?? ""));
    const note = isFallback ? undefined : getOrInsert(this.#notes, offered.path, findNote);
    const { notBefore, notAfter, issuer } = details;
    const names = details.names.slice(0, MAX_NAMES);
    const daysLeft = Math.floor((Date.parse(notAfter) - now) / DAY_MS);
    return [
      {
        host,
        certificate: { names, notBefore, notAfter, issuer, isFallback, secret, object, finding, note, daysLeft },
      },
    ];
  }

  /** The first is the one that current clients get. `host` may be one below the route's wildcard. */
  ofHost(route: Route, host = route.host): CertificateUse[] {
    return this.#table.certificatesOf(route, host).flatMap((each) => this.#check(each, host, route));
  }

  /** Those of single names below the route's wildcard. */
  belowWildcard(route: Route): CertificateUse[] {
    return this.#table.listCertifiedNames(route).flatMap((name) => this.ofHost(route, name));
  }
}

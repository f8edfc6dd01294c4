/** Finds the certificate that the rendered crt-lists offer for a host. */
import { baseName, joinBlocks, namedByServers, type PlanFile, type RenderPlan } from "../../engine/plan/index.ts";
import type { KubeObject, StoreSnapshot } from "../../engine/stores/index.ts";
import {
  type CertificateDetails,
  type CertificateSettings,
  checkCertificate,
  isValidForHost,
  type Note,
  noteMissingIssuer,
  readCertificate,
  secretOfCertificateFile,
} from "../certificates/index.ts";
import type { Finding } from "../findings/index.ts";
import { crtListLines, filtersFor, type ForEach } from "./plan-text.ts";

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
}

/** Every row repeats the names of its certificate. */
const MAX_NAMES = 20;

/** Caches parsed certificates. An unchanged file is the same object in the next render, so it stays cached. */
const parsed = new WeakMap<PlanFile, CertificateDetails | undefined>();

function detailsOf(file: PlanFile | undefined): CertificateDetails | undefined {
  if (file === undefined) return undefined;
  if (!parsed.has(file)) parsed.set(file, readCertificate(joinBlocks(file.blocks)));
  return parsed.get(file);
}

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

/** `podPort` selects the crt-list of a port that has its own; without it, the shared ones are used. */
export type FindCertificate = (host: string, podPort: number | undefined) => HostCertificate | undefined;

function sourceOf({ path }: PlanFile, settings: CertificateSettings): Pick<HostCertificate, "secret" | "object"> {
  const secret = secretOfCertificateFile(path, settings);
  return { secret, object: secret === undefined ? `File ${path}` : `Secret ${secret}` };
}

/** Certificate files by `POD_PORT|SNI_FILTER`. */
async function listOffered(plan: RenderPlan, forEach: ForEach): Promise<Map<string, PlanFile | undefined>> {
  const files = new Map<string, PlanFile>();
  const lists: PlanFile[] = [];
  await forEach(plan.files.values(), (file) => {
    if (file.kind === "crtlist") lists.push(file);
    else files.set(baseName(file.path), file);
  });
  const offered = new Map<string, PlanFile | undefined>();
  for (const list of lists) {
    const port = /^gateway-\w+-(\d+)\.list$/.exec(baseName(list.path))?.[1] ?? "";
    await forEach(crtListLines(list), ({ cert, filters }) => {
      const file = files.get(baseName(cert));
      for (const filter of filters.length > 0 ? filters : (detailsOf(file)?.names ?? [])) {
        if (!offered.has(`${port}|${filter}`)) offered.set(`${port}|${filter}`, file);
      }
    });
  }
  return offered;
}

/** The problems of all certificates that a client can get, whatever the host, and of those that HAProxy shows to pods. */
export async function checkCertificateFiles(
  plan: RenderPlan,
  settings: CertificateSettings,
  now: number,
  forEach: ForEach,
): Promise<Record<"offered" | "forPods", Finding[]>> {
  const check = async (files: Iterable<PlanFile | undefined>): Promise<Finding[]> => {
    const findings: Finding[] = [];
    await forEach(files, (file) => {
      const details = file?.kind === "cert" ? detailsOf(file) : undefined;
      const finding = file && details && checkCertificate(details, { object: sourceOf(file, settings).object, now });
      if (finding !== undefined) findings.push(finding);
    });
    return findings;
  };
  return {
    offered: await check(new Set((await listOffered(plan, forEach)).values())),
    forPods: await check(Array.from(namedByServers(plan), (path) => plan.files.get(path))),
  };
}

export async function indexCertificates(
  plan: RenderPlan,
  settings: CertificateSettings,
  now: number,
  snapshot: StoreSnapshot | undefined,
  forEach: ForEach,
): Promise<FindCertificate> {
  const offered = await listOffered(plan, forEach);
  const notes = new Map<PlanFile, Note | undefined>();
  return (host, podPort) => {
    const find = (filter: string): PlanFile | undefined => offered.get(`${podPort ?? ""}|${filter}`);
    const filters = filtersFor(host);
    const own = filters.map(find).find((file) => file !== undefined);
    const file = own ?? find("*");
    const details = detailsOf(file);
    if (file === undefined || details === undefined) return undefined;
    // Only a Gateway's listener tells that a host without a certificate of its own is meant for TLS.
    const isFallback = podPort === undefined && own === undefined && !isValidForHost(details, host);
    const { secret, object } = sourceOf(file, settings);
    // A Gateway has a certificate for each of several names below a wildcard.
    const checkedHost = podPort !== undefined && (host === "" || host.startsWith("*")) ? undefined : host;
    const finding = isFallback ? undefined : checkCertificate(details, { object, host: checkedHost, now });
    if (!notes.has(file)) notes.set(file, noteMissingIssuer(details, object, findSecret(snapshot, secret ?? "")));
    const note = isFallback ? undefined : notes.get(file);
    const { names, notBefore, notAfter, issuer } = details;
    return { names: names.slice(0, MAX_NAMES), notBefore, notAfter, issuer, isFallback, secret, object, finding, note };
  };
}

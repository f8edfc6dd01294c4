/** Finds the certificate that the rendered crt-lists offer for a host. */
import { X509Certificate } from "node:crypto";
import { baseName, joinBlocks, type PlanFile, type RenderPlan } from "../../plan/index.ts";
import { crtListLines, filtersFor, forEachSliced } from "./plan-text.ts";

export interface HostCertificate {
  readonly notAfter: string;
  /** The host has no certificate of its own, and the default one does not name it. */
  readonly isFallback: boolean;
}

interface Details {
  readonly names: readonly string[];
  readonly notAfter: string;
}

/** Caches parsed certificates. An unchanged file is the same object in the next render, so it stays cached. */
const parsed = new WeakMap<PlanFile, Details | undefined>();

function parse(file: PlanFile): Details | undefined {
  try {
    const { subjectAltName = "", validToDate } = new X509Certificate(joinBlocks(file.blocks));
    const names = Array.from(subjectAltName.matchAll(/DNS:([^\s,]+)/g), ([, name]) => name!.toLowerCase());
    return { names, notAfter: validToDate.toISOString() };
  } catch {
    return undefined;
  }
}

function detailsOf(file: PlanFile | undefined): Details | undefined {
  if (file === undefined) return undefined;
  if (!parsed.has(file)) parsed.set(file, parse(file));
  return parsed.get(file);
}

/** `podPort` selects the crt-list of a port that has its own; without it, the shared ones are used. */
export type FindCertificate = (host: string, podPort: number | undefined) => HostCertificate | undefined;

export async function indexCertificates(plan: RenderPlan): Promise<FindCertificate> {
  const files = new Map<string, PlanFile>();
  const lists: PlanFile[] = [];
  await forEachSliced(plan.files.values(), (file) => {
    if (file.kind === "crtlist") lists.push(file);
    else files.set(baseName(file.path), file);
  });
  /** Certificate files by `POD_PORT|SNI_FILTER`. */
  const offered = new Map<string, PlanFile | undefined>();
  for (const list of lists) {
    const port = /^gateway-\w+-(\d+)\.list$/.exec(baseName(list.path))?.[1] ?? "";
    await forEachSliced(crtListLines(list), ({ cert, filters }) => {
      const file = files.get(baseName(cert));
      for (const filter of filters.length > 0 ? filters : (detailsOf(file)?.names ?? []))
        if (!offered.has(`${port}|${filter}`)) offered.set(`${port}|${filter}`, file);
    });
  }
  return (host, podPort) => {
    const find = (filter: string): PlanFile | undefined => offered.get(`${podPort ?? ""}|${filter}`);
    const filters = filtersFor(host);
    const own = filters.map(find).find((file) => file !== undefined);
    const details = detailsOf(own ?? find("*"));
    if (details === undefined) return undefined;
    const isFallback = own === undefined && !filters.some((name) => details.names.includes(name));
    return { notAfter: details.notAfter, isFallback };
  };
}

/** Compares what hosts answer before and after they move to a Gateway, whose routes may have another form. */
import { moveProbes, type Site } from "./rules/move-probes.ts";
import { type Side, type SideOptions, withSides } from "./sides.ts";
import { isServed, listDifferences, type RequestDifference } from "./traffic/differences.ts";
import type { ProxyOptions } from "./traffic/proxy.ts";
import { exampleHost } from "./traffic/requests.ts";
import type { Version } from "./types.ts";

export interface SiteComparison {
  /** The first of each field, the worst first. */
  readonly differences: readonly RequestDifference[];
  /** The hosts that keep none of their TLS Secrets. */
  readonly certificates: readonly {
    readonly host: string;
    readonly before: string;
    readonly after: string | undefined;
  }[];
  /** The hosts that now need a TLS connection for that very host. */
  readonly needingOwnSNI: ReadonlySet<string>;
  /** The ids of the former routes that got a request. */
  readonly reached: ReadonlySet<string | undefined>;
  readonly requests: number;
}

async function compareSite(site: Site, before: Side, after: Side): Promise<SiteComparison> {
  const found = new Map<string, RequestDifference>();
  const needingOwnSNI = new Set<string>();
  const reached = new Set<string | undefined>();
  const withOtherNames = new Set<string>();
  const probes = moveProbes(site, before.rules);
  for (const probe of probes) {
    const [old, now] = await Promise.all([before.proxy.observe(probe), after.proxy.observe(probe)]);
    if (!probe.guardOnly) reached.add(old.log["route_id"]);
    if (!probe.guardOnly && old.outcome["certificate"] !== now.outcome["certificate"]) withOtherNames.add(probe.host);
    if (probe.serverName !== undefined && isServed(old.outcome) && !isServed(now.outcome)) {
      needingOwnSNI.add(probe.host);
    }
    for (const difference of listDifferences(probe, old.outcome, now.outcome)) {
      const kind = `${difference.field} ${difference.isExposed}`;
      if (!found.has(kind)) found.set(kind, difference);
    }
  }
  const certificates = site.hosts.flatMap(({ host }) => {
    const old = before.rules.secretsOf(host);
    const now = after.rules.secretsOf(host);
    // A listener without routes has no rule that would name its Secret.
    const mayDiffer = now.length > 0 || withOtherNames.has(exampleHost(host));
    return old[0] && mayDiffer && !old.some((each) => now.includes(each))
      ? { host, before: old[0], after: now[0] }
      : [];
  });
  const differences = [...found.values()].sort((a, b) => Number(b.isExposed) - Number(a.isExposed));
  return { differences, certificates, needingOwnSNI, reached, requests: probes.length };
}

/** Returns one result for each site. Throws ConfigError if HAProxy cannot run a version. */
export function compareMove(
  before: Version,
  after: Version,
  sites: readonly Site[],
  options: SideOptions & Required<Pick<ProxyOptions, "gateway" | "servicesByAddress">>,
): Promise<SiteComparison[]> {
  return withSides(before, after, { ...options, guards: "reported" }, async (old, now) => {
    const results: SiteComparison[] = [];
    for (const site of sites) {
      results.push(await compareSite(site, old, now));
      options.onProgress?.(results.length, sites.length);
    }
    return results;
  });
}

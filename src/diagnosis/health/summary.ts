/** Ranks the findings for the live page's first screen. */
import type { ControllerStatus } from "../../controller/index.ts";
import { bySeverity, error, type Finding } from "../findings/index.ts";
import { forEachSliced } from "../route-table/maps/plan-text.ts";
import { describeFault } from "./faults.ts";
import type { PodRow } from "./pods.ts";
import type { RouteRow } from "./routes.ts";

export interface RankedFinding extends Finding {
  /** The number of routes that have this finding, and how many of them fail. */
  readonly routes: number;
  readonly failing: number;
  /** One of those routes, a failing one if there is any. */
  readonly example?: Pick<RouteRow, "id" | "host" | "path"> | undefined;
}

export interface Ranking {
  readonly worst: readonly RankedFinding[];
  readonly total: number;
}

const MAX_FINDINGS = 20;

const NO_PODS = error(
  "NoHAProxyPods",
  "HAProxy",
  "The controller finds no running HAProxy pod, so nothing is deployed.",
  "Check the HAProxy Deployment, and the configuration's podSelector.",
);

const byImpact = (a: RankedFinding, b: RankedFinding): number =>
  bySeverity(a, b) || b.failing - a.failing || b.routes - a.routes;

export async function rankFindings(routes: Iterable<RouteRow>): Promise<Ranking> {
  const ranked = new Map<string, RankedFinding>();
  await forEachSliced(routes, ({ id, host, hosts, path, health, findings }) => {
    for (const finding of findings) {
      const key = `${finding.object}\0${finding.code}\0${finding.cause}`;
      const known: RankedFinding = ranked.get(key) ?? { ...finding, routes: 0, failing: 0 };
      const isRoute = health !== undefined;
      const isFailing = health === "failing";
      const isBetterExample = isRoute && (known.routes === 0 || (isFailing && known.failing === 0));
      ranked.set(key, {
        ...known,
        routes: known.routes + Number(isRoute),
        failing: known.failing + Number(isFailing),
        example: isBetterExample ? { id, host: hosts?.[0] ?? host, path } : known.example,
      });
    }
  });
  let worst: RankedFinding[] = [];
  await forEachSliced(ranked.values(), (finding) => {
    if (worst.length < MAX_FINDINGS || byImpact(finding, worst.at(-1)!) < 0) {
      worst = [...worst, finding].sort(byImpact).slice(0, MAX_FINDINGS);
    }
  });
  return { worst, total: ranked.size };
}

/**
 * Adds the findings of the controller and its pods. They come first within a severity, because they affect all routes.
 * `routeKinds` has the lowercase kinds whose faults the route table already shows.
 */
export function addControllerFindings(
  { worst, total }: Ranking,
  { faults, isLeader }: ControllerStatus,
  pods: readonly PodRow[],
  routeKinds: Pick<ReadonlySet<string>, "has">,
): Ranking {
  const isListed = (kind: string): boolean => kind === "pod" || routeKinds.has(kind);
  const own = [
    ...faults.filter(({ object }) => !isListed(object.split(" ", 1)[0]!.toLowerCase())).map(describeFault),
    ...(isLeader && pods.length === 0 ? [NO_PODS] : []),
    ...pods.flatMap(({ findings }) => findings),
  ];
  const all = [...own.map((finding) => ({ ...finding, routes: 0, failing: 0 })), ...worst];
  return { worst: all.sort(bySeverity).slice(0, MAX_FINDINGS), total: total + own.length };
}

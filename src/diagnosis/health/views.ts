/** The data of the live page's views: health, the three tables and one route. */
import type { ControllerStatus, DeployedRender } from "../../controller/index.ts";
import { failure, type RouteReply, type ViewQuery } from "../../adapters/observe/index.ts";
import { stepDescription, stepLabel } from "../route-table/maps/step-descriptions.ts";
import { addResponseTimes, listServers, type ServerRow } from "../routes/servers.ts";
import type { RouteRows } from "../routes/table.ts";
import { type CertificateRow, listCertificates } from "./certificates.ts";
import type { Listing } from "./listing.ts";
import { assessPods, listPods } from "./pods.ts";
import { assessRoutes, findCountedId, type RouteRow, type Routes } from "./routes.ts";
import { addControllerFindings, rankFindings, type Ranking } from "./summary.ts";

/** Everything that is computed once for a route table. */
export interface Assessment {
  readonly routes: Routes;
  readonly certificates: Listing<CertificateRow>;
  readonly ranking: Ranking;
}

export interface AssessedRender {
  readonly render: DeployedRender;
  readonly table: RouteRows;
  readonly assessment: Assessment;
}

const MAX_SERVERS = 100;

export const NO_PLAN = failure(
  503,
  "This controller has not rendered a configuration yet.",
  "Health shows its faults.",
);
const NO_ROUTE = failure(404, "This route no longer exists.", "Its host, path or object may have changed.");

export async function assessTable(table: RouteRows, render: DeployedRender): Promise<Assessment> {
  const routes = await assessRoutes(table, render);
  const certificates = await listCertificates(routes);
  return { routes, certificates, ranking: await rankFindings(routes.byId.values()) };
}

function summarize(status: ControllerStatus, current: AssessedRender | undefined): object {
  const { routes, certificates, ranking = { worst: [], total: 0 } } = current?.assessment ?? {};
  const pods = assessPods(status);
  const { worst, total } = addControllerFindings(ranking, status, pods, current?.table.warnings.kinds ?? new Set());
  return {
    routes: routes?.listing.counts,
    certificates: certificates?.counts,
    pods: listPods(pods).counts,
    findings: worst,
    moreFindings: total - worst.length,
    hasAllTraffic: current?.render.traffic?.isComplete === true,
    changes: status.changes,
  };
}

const rankOf = ({ state }: ServerRow): number => ["up", "unknown", "draining", "not ready"].indexOf(state);

/** Failing servers come first. A list that is cut off continues with the slowest, and a complete one keeps its order. */
function selectServers(servers: readonly ServerRow[]): ServerRow[] {
  const timeOf = ({ averageMs = 0 }: ServerRow): number => (servers.length > MAX_SERVERS ? averageMs : 0);
  return servers.toSorted((a, b) => rankOf(a) - rankOf(b) || timeOf(b) - timeOf(a)).slice(0, MAX_SERVERS);
}

/** The page has no authentication, so it gets the names of the checks without their settings. */
function describeAccess(row: RouteRow, { assessment, table: { table } }: AssessedRender): object | undefined {
  const source = assessment.routes.sources.get(row);
  if (source === undefined) return undefined;
  const { open, checks } = table.accessOf(source.route);
  const admitsSome = checks.flat().some(({ kind }) => kind !== "block list");
  return {
    open,
    checks: checks.map((choices) => choices.map(({ label }) => label).join(" or ")),
    isOpenDespiteChecks: open === "yes" && admitsSome,
  };
}

async function describeRoute(route: RouteRow, current: AssessedRender): Promise<object> {
  const { render } = current;
  const { users } = current.assessment.routes;
  const stepsByLabel = Map.groupBy(route.steps, stepLabel);
  const steps = route.policies.map((name) => ({
    name,
    descriptions: (stepsByLabel.get(name) ?? []).flatMap((step) => stepDescription(step) ?? []),
  }));
  const names = route.backends.map(({ name }) => name);
  const times = names.length === 0 ? undefined : await render.readResponseTimes?.(names);
  const timesOf = Map.groupBy(times ?? [], ({ backend }) => backend);
  const backends = route.backends.map((backend) => ({
    ...backend,
    minutes: render.traffic?.minutes(backend.name),
    otherRoutes: (users.get(backend.name) ?? 1) - 1,
    servers: selectServers(
      addResponseTimes(listServers(render, backend.name, route.routeId), timesOf.get(backend.name) ?? []),
    ),
  }));
  const id = findCountedId(route, render);
  const minutes = id === undefined ? undefined : render.traffic?.minutes(id);
  return { ...route, steps, backends, minutes, access: describeAccess(route, current) };
}

/** Health and the pods need no plan, so that they can show why there is none. */
export async function readView(
  query: ViewQuery,
  status: ControllerStatus,
  current: AssessedRender | undefined,
): Promise<RouteReply> {
  const basis = { plan: current?.render.plan.id, state: current?.render.state, isLeader: status.isLeader };
  const reply = (body: object): RouteReply => ({ status: 200, body: { ...basis, ...body } });
  if (query.view === "health") return reply(summarize(status, current));
  if (query.view === "pods") return reply(await listPods(assessPods(status)).page(query));
  if (current === undefined) return NO_PLAN;
  const { routes, certificates } = current.assessment;
  if (query.view === "route") {
    const route = routes.byId.get(query.id);
    return route === undefined ? NO_ROUTE : reply({ route: await describeRoute(route, current) });
  }
  if (query.view === "certificates") return reply(await certificates.page(query));
  const page = await routes.listing.page(query);
  const rows = page.rows.map((row) => ({ ...row, access: describeAccess(row, current) }));
  return reply({ isCustom: current.table.isCustom, ...page, rows });
}

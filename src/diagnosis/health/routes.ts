/** Gives each row of the route table its id, health and findings. */
import { hash } from "node:crypto";
import type { DeployedRender } from "../../controller/index.ts";
import type { Health, SortColumn } from "../../adapters/observe/index.ts";
import {
  bySeverity,
  distinctFindings,
  error,
  type Finding,
  fromWarning,
  describePortMismatch,
  type ServicePort,
  type Slice,
  WAITS_FOR_POLICIES,
  warning,
} from "../findings/index.ts";
import { hasStepTrait } from "../route-table/maps/step-descriptions.ts";
import { forEachSliced } from "../route-table/maps/plan-text.ts";
import { assessServers, type ServerHealth } from "../routes/servers.ts";
import type { BackendHealth, RouteRows, Row, RowSource } from "../routes/table.ts";
import type { CertificateUse } from "../routes/certificates.ts";
import { type Address, rateRoutes } from "./search.ts";
import { type Assessed, type Entry, healthOfFindings, Listing, toEntry } from "./listing.ts";

export interface RouteRow extends Row, Assessed {
  readonly backends: readonly (BackendHealth & ServerHealth)[];
  /** Stays the same from one plan to the next, as long as the route's object and match do. */
  readonly id: string;
}

export interface Routes {
  readonly listing: Listing<RouteRow>;
  readonly byId: ReadonlyMap<string, RouteRow>;
  /** The number of routes that use each backend. */
  readonly users: ReadonlyMap<string, number>;
  readonly sources: ReadonlyMap<RouteRow, RowSource>;
}

const ROUTE_KIND = /^(Ingress|\w*Route) /;
const MAX_OTHER_FINDINGS = 3;

/** `Service namespace/name`, or the backend's own name if the templates declare no Service for it. */
const objectOf = ({ name, service }: BackendHealth): string =>
  service === undefined ? `Backend ${name}` : `Service ${service.replace(/:\d+$/, "")}`;

function findPortMismatch(backend: BackendHealth, { snapshot }: DeployedRender): Finding | undefined {
  if (backend.total > 0 || backend.service === undefined) return undefined;
  const [namespace = "", name = "", number] = backend.service.split(/[/:]/);
  const [service] = snapshot?.alias("services")?.fetch([namespace, name]) ?? [];
  const slices = (snapshot?.alias("endpointSlices")?.fetch([namespace, name]) ?? []) as readonly Slice[];
  const { ports = [] } = (service?.spec ?? {}) as { readonly ports?: readonly ServicePort[] };
  const used = ports.filter(({ port }) => port === Number(number));
  const mismatch = describePortMismatch(used, slices);
  return mismatch && error("NoEndpoints", objectOf(backend), `The Service ${mismatch.problem}.`, mismatch.fix);
}

function checkBackend(backend: BackendHealth & ServerHealth, render: DeployedRender): (Finding | undefined)[] {
  const { ready, service = "", percent, isCanary, isUnused } = backend;
  if (ready > 0) return isUnused === true ? [] : [backend.requestFinding, backend.finding];
  const port = /:(\d+)$/.exec(service)?.[1];
  const report = (reason: string, effect: string): Finding[] => {
    const message = `${port === undefined ? "It" : `Port ${port}`} has no ready endpoint, so ${effect}.`;
    return [fromWarning({ object: objectOf(backend), reason, message })];
  };
  if (isUnused !== true) {
    const mismatch = findPortMismatch(backend, render);
    return mismatch === undefined ? report("NoEndpoints", "its requests fail") : [mismatch];
  }
  const isWanted = isCanary === true && percent !== 0;
  return isWanted ? report("CanaryWithoutEndpoints", "the main Service gets the canary's requests") : [];
}

/** For a route on which HAProxy answers with a 5xx. That may be intended, or the effect of a problem of its object. */
export function describeFixedError({ object, answers, steps, host, path, isWaiting }: Row): Finding {
  if (isWaiting) return warning("WaitingForPolicies", object, ...WAITS_FOR_POLICIES);
  const isFixed = steps.some((name) => hasStepTrait(name, "alwaysAnswers"));
  const cause = isFixed ? "The route has a fixed response" : "The route has no usable backend";
  const fix = isFixed
    ? "If this is not intended, `haptic explain` names the annotation, filter, hook or rejected change that sets it."
    : "`haptic explain` and the object's Events say why.";
  const requests = host || path ? `every request for ${host ?? ""}${path ?? ""}` : "every request";
  return error("ErrorResponse", object, `${cause}: HAProxy answers ${requests} with ${answers}.`, fix);
}

/** The route's id, if HAProxy counts its requests. */
export const findCountedId = ({ routeId, match }: Row, { traffic }: DeployedRender): string | undefined =>
  match === "stream" || traffic?.routes === undefined ? undefined : routeId;

/** Without a finding, only a success shows that a route works. TCP and custom routes have only their backends' counts. */
function healthOfTraffic(row: Row, render: DeployedRender): Health {
  const { traffic } = render;
  const id = findCountedId(row, render);
  const evidence =
    id === undefined ? row.backends.map(({ name }) => traffic?.backends.get(name)) : [traffic?.routes?.get(id)];
  if (evidence.includes(true)) return "healthy";
  if (evidence.length === 0 || evidence.includes(false)) return "unknown";
  return traffic?.isComplete === true ? "idle" : "unknown";
}

/**
 * A warning belongs to an object, and may concern only another of its routes. Only what is known about this route can
 * therefore make it fail.
 */
function assess(row: Row, render: DeployedRender, others: readonly CertificateUse[]): Assessed {
  const { object, match, answers = 0, backends, warnings } = row;
  const ofObject = warnings.map((each) => fromWarning({ ...each, object }));
  if (match === "none") {
    const isRoute = ROUTE_KIND.test(object);
    return { health: isRoute ? "failing" : undefined, findings: ofObject.sort(bySeverity) };
  }
  const ofBackends = backends.flatMap((backend) => checkBackend(backend, render));
  const own = [...ofBackends, row.certificate?.finding].filter((finding) => finding !== undefined);
  const observed = render.requestFindings?.get(row.routeId ?? "");
  if (observed !== undefined) own.push(fromWarning(observed));
  if (answers >= 500 && healthOfFindings(ofObject) !== "failing") own.push(describeFixedError(row));
  const isReported = ({ code, cause }: Finding): boolean =>
    own.some((finding) => finding.code === code && (finding.object !== object || finding.cause === cause));
  // Only some of the route's clients get these certificates.
  const ofOthers = distinctFindings(others.flatMap(({ certificate }) => certificate.finding ?? []))
    .slice(0, MAX_OTHER_FINDINGS)
    .map((finding): Finding => ({ ...finding, severity: "warning" }));
  const findings = [...own, ...[...ofOthers, ...ofObject].filter((finding) => !isReported(finding))].sort(bySeverity);
  let health: Health = findings.length > 0 ? "warning" : healthOfTraffic(row, render);
  const onlyWaits = row.isWaiting && warnings.every(({ reason }) => reason !== "PolicyWatchStale");
  if ((answers >= 500 && !onlyWaits) || healthOfFindings(own) === "failing") health = "failing";
  return { health, findings };
}

export function assessRow(
  row: Row,
  render: DeployedRender,
  others: readonly CertificateUse[] = [],
): Omit<RouteRow, "id"> {
  const backends = row.backends.map((each) => ({
    ...each,
    ...assessServers(render, each.name, each.ready, row.routeId),
  }));
  return { ...row, backends, ...assess({ ...row, backends }, render, others) };
}

function describe(row: RouteRow, others: readonly CertificateUse[]): Entry<RouteRow> {
  const { host, hosts = [], path, conditions, object, policies, certificate, backends, findings } = row;
  const names = backends.flatMap(({ name, service = "" }) => [name, service]);
  const objects = [object, ...backends.map(objectOf), ...findings.map((finding) => finding.object)];
  if (certificate?.isFallback === false) objects.push(certificate.object);
  for (const other of others) objects.push(other.certificate.object);
  return toEntry(row, [host + path, ...hosts, ...conditions, object, ...policies, ...names], objects);
}

const SORT_KEYS = {
  host: ({ host, hosts }) => host || hosts?.[0],
  object: ({ object }) => object || undefined,
  expiry: ({ certificate }) => (certificate?.isFallback === false ? certificate.notAfter : undefined),
  endpoints: ({ backends }) =>
    backends.length === 0 ? undefined : Math.min(...backends.map(({ ready, up = ready }) => up)),
} satisfies Record<SortColumn<"routes">, (row: RouteRow) => unknown>;

export async function assessRoutes(all: RouteRows, render: DeployedRender): Promise<Routes> {
  const sources = new Map<RouteRow, RowSource>();
  const byId = new Map<string, RouteRow>();
  const entries: Entry<RouteRow>[] = [];
  /** Two rules can look the same, because the values in their conditions are masked. */
  const repeats = new Map<string, number>();
  const shown = new Set<string>();
  const users = new Map<string, number>();
  await forEachSliced(all.rows, (row) => {
    const { object, host, path, match, port, conditions, backends } = row;
    const key = JSON.stringify([object, host, path, match, port, conditions, match === "backend" && backends[0]?.name]);
    repeats.set(key, (repeats.get(key) ?? 0) + 1);
    const id = hash("sha256", `${key}${repeats.get(key)}`).slice(0, 16);
    const source = all.sources.get(row);
    const others = source?.otherCertificates ?? [];
    const route = { ...assessRow(row, render, others), id };
    for (const { name } of backends) users.set(name, (users.get(name) ?? 0) + 1);
    // Routes come first. A Secret or Service needs no row for a finding that they already show.
    const keys = route.findings.map((finding) => `${finding.object} ${finding.code}`);
    if (route.health === undefined && keys.every((each) => shown.has(each))) return;
    for (const each of keys) shown.add(each);
    byId.set(id, route);
    if (source !== undefined) sources.set(route, source);
    entries.push(describe(route, others));
  });
  const rateAddress = (address: Address): ((row: RouteRow) => number) => {
    const rate = rateRoutes(all.table, address);
    return (row) => rate(sources.get(row)?.route);
  };
  return { listing: new Listing(entries, SORT_KEYS, rateAddress), byId, users, sources };
}

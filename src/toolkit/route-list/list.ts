/** Describes the routes of a route table, without credentials. The table alone judges who can use a route. */
import type { JsonMap } from "../../engine/config/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { RenderEffects } from "../../engine/render/types.ts";
import { STAND_IN_ISSUER } from "../../common/stand-in-issuer.ts";
import { declaredHosts, nameOf } from "../../diagnosis/explain/index.ts";
import { fromWarning } from "../../diagnosis/findings/index.ts";
import { describeFixedError } from "../../diagnosis/health/index.ts";
import type { Access, Certificate, Port, Route, RouteTable } from "../../diagnosis/route-table/index.ts";
import { buildTable, type Row, type WarningSources } from "../../diagnosis/routes/index.ts";
import { findDoubt, isRouteKind, type Prediction } from "../deployment/index.ts";
import type { Unserved } from "../input/model/classes.ts";

export interface RouteSource {
  readonly plan: RenderPlan;
  /** The `extraContext` of the plan. */
  readonly settings: JsonMap;
  /** Published files have none. */
  readonly effects?: RenderEffects | undefined;
  /** The objects that the render has rejected. */
  readonly faults?: WarningSources["faults"];
  /** `Secret namespace/name` of those that the chart generates. A release has others, perhaps under other names. */
  readonly chartSecrets?: readonly string[];
  /** The objects that the render leaves out, although a cluster may serve them. */
  readonly undecided?: readonly Unserved[] | undefined;
  readonly prediction?: Prediction | undefined;
}

export interface ListedCertificate {
  /** `Secret namespace/name`, or else `File path`. */
  readonly object: string;
  /** The input lacks the certificate, so its names and expiry are unknown. */
  readonly isAssumed: boolean;
  readonly names?: readonly string[];
  readonly notAfter?: string;
}

export interface ListedTls {
  readonly host: string;
  readonly certificates: readonly ListedCertificate[];
  readonly minVersion: string;
  readonly maxVersion: string;
  readonly clientCa: { readonly isRequired: boolean; readonly subjects: readonly string[] } | undefined;
}

export interface ListedBackend {
  readonly name: string;
  /** `namespace/name:port`. The published files do not have it. */
  readonly service: string | undefined;
  readonly percent: number | undefined;
}

export interface ListedRoute
  extends Access, Pick<Row, "object" | "host" | "path" | "match" | "conditions" | "answers"> {
  readonly ports: readonly Pick<Port, "protocol" | "port">[];
  readonly backends: readonly ListedBackend[];
  /** Why HAProxy answers all requests with a server error. */
  readonly causes?: readonly string[] | undefined;
  /** Why `open` is unknown, if that is for lack of input. */
  readonly doubt?: string;
  /** For the route's host, and then for each name below its wildcard that has a certificate of its own. */
  readonly tls: readonly ListedTls[];
}

const UNKNOWN_ROUTE = {
  object: "",
  host: "",
  path: "",
  match: "none",
  conditions: [],
  ports: [],
  backends: [],
  open: "unknown",
  checks: [],
  tls: [],
} as const;

function describeCertificate({ object, details }: Certificate, { chartSecrets = [] }: RouteSource): ListedCertificate {
  const isAssumed = details?.issuer === STAND_IN_ISSUER || chartSecrets.includes(object);
  if (isAssumed || details === undefined) return { object, isAssumed };
  return { object, isAssumed, names: details.names, notAfter: details.notAfter };
}

function listTls(table: RouteTable, route: Route, source: RouteSource): ListedTls[] {
  return [route.host, ...table.listCertifiedNames(route)].flatMap((host) => {
    const handshake = table.handshakeOf(route, host);
    if (handshake === undefined) return [];
    const { certificates, minVersion, maxVersion, clientCa } = handshake;
    return {
      host,
      certificates: certificates.map((each) => describeCertificate(each, source)),
      minVersion,
      maxVersion,
      clientCa: clientCa && { isRequired: clientCa.isRequired, subjects: clientCa.listSubjects() },
    };
  });
}

/** The errors of the route's object. The published files have none, and a fixed response may be intended. */
function listCauses(row: Row): string[] | undefined {
  const { object, answers = 0, warnings } = row;
  if (answers < 500) return undefined;
  const errors = warnings
    .map((each) => fromWarning({ ...each, object }))
    .filter(({ severity }) => severity === "error");
  return (errors.length > 0 ? errors : [describeFixedError(row)]).map(({ cause, fix }) => `${cause} ${fix}`);
}

function describeRoute(table: RouteTable, route: Route, row: Row, source: RouteSource): ListedRoute {
  const { object, host, path, match, conditions, answers } = row;
  const choices = answers === undefined ? table.backendsOf(route) : [];
  return {
    object,
    host,
    path,
    match,
    // `ports` has these.
    conditions: conditions.filter((condition) => !condition.startsWith("port ")),
    ports: table.portsOf(route).map(({ protocol, port }) => ({ protocol, port })),
    backends: choices.map(({ name, percent }) => ({
      name,
      service: table.plan.backends.get(name)?.record.upstream,
      percent,
    })),
    answers,
    causes: listCauses(row),
    ...table.accessOf(route),
    tls: listTls(table, route, source),
  };
}

/** Why the first doubtful one of these warnings may not be real. */
function findDoubtAmong(warnings: Row["warnings"], prediction: Prediction): string | undefined {
  return warnings.flatMap(({ reason, message }) => findDoubt(prediction, { code: reason, cause: message }) ?? [])[0];
}

/** A route that is closed only for lack of an object that the user may not read can be open in the cluster. */
function withDoubt(listed: ListedRoute, { warnings }: Row, prediction: Prediction | undefined): ListedRoute {
  if (prediction === undefined || !listed.checks.flat().some(({ kind }) => kind === "closed")) return listed;
  const doubt = findDoubtAmong(warnings, prediction);
  return doubt === undefined
    ? listed
    : { ...listed, answers: undefined, causes: undefined, open: "unknown", checks: [], doubt };
}

function listUnknown({ object, reason }: Pick<Unserved, "object" | "reason">): ListedRoute[] {
  if (!isRouteKind(object.kind)) return [];
  const hosts = declaredHosts(object);
  return (hosts.length > 0 ? hosts : [""]).map((host) => ({
    ...UNKNOWN_ROUTE,
    object: nameOf(object),
    host,
    doubt: reason,
  }));
}

/** The tenant's objects that got no route, perhaps only for lack of an object that the user may not read. */
function findDoubtful(rows: readonly Row[], prediction: Prediction): Pick<Unserved, "object" | "reason">[] {
  const withoutRoute = new Map(rows.filter(({ match }) => match === "none").map((row) => [row.object, row.warnings]));
  return prediction.objects.flatMap((object) => {
    const reason = findDoubtAmong(withoutRoute.get(nameOf(object)) ?? [], prediction);
    return reason === undefined || prediction.undecided.some((each) => each.object === object)
      ? []
      : { object, reason };
  });
}

export async function listRoutes(source: RouteSource, now: number): Promise<ListedRoute[]> {
  const { plan, settings, effects, faults = [], prediction, undecided = prediction?.undecided ?? [] } = source;
  const { table, rows, sources, isCustom } = await buildTable({ plan, settings, faults }, effects, now);
  const listed = rows.flatMap((row) => {
    const route = sources.get(row)?.route;
    return route === undefined ? [] : withDoubt(describeRoute(table, route, row, source), row, prediction);
  });
  const unknown = [...undecided, ...(prediction === undefined ? [] : findDoubtful(rows, prediction))];
  const ofTemplates = isCustom ? [{ ...UNKNOWN_ROUTE, doubt: "custom templates can route any request" }] : [];
  return [...listed, ...unknown.flatMap(listUnknown), ...ofTemplates];
}

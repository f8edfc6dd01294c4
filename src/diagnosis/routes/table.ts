/** The rows of the route table on the controller's debug web page, built from one render. */
import { isFurtherAddress } from "../../common/address-servers.ts";
import type { DeployedRender } from "../../controller/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { RenderEffects } from "../../engine/render/types.ts";
import { declaredHosts, declaredTlsHosts } from "../explain/declared.ts";
import { fromWarning, UNUSABLE_SECRET } from "../findings/index.ts";
import { isDefaultRouteId, parseRouteId, spellKind, waitsForPolicies } from "../../common/route-format.ts";
import { type Choice, coversHost, describeCondition, hasFlag, type Route, RouteTable } from "../route-table/index.ts";
import { type ForEach, forEachSliced } from "../route-table/maps/plan-text.ts";
import type { Step } from "../route-table/maps/route-data.ts";
import { hasStepTrait } from "../route-table/maps/step-descriptions.ts";
import { CertificateChecker, type CertificateUse, type HostCertificate } from "./certificates.ts";
import { listPolicies } from "./policies.ts";
import { collectWarnings, type ObjectWarnings, selectWarnings, type WarningSources } from "./warnings.ts";

export interface BackendHealth extends Choice {
  /** `namespace/name:port`, if the templates declare it as the backend's `upstream`. */
  readonly service?: string | undefined;
  readonly ready: number;
  readonly total: number;
}

export interface Row extends Pick<Route, "host" | "path"> {
  /** `backend`: a backend of custom templates that no map leads to. `none`: an object with warnings and no route. */
  readonly match: Route["match"] | "default" | "backend" | "none";
  /** For `none`: the hosts that the object names. */
  readonly hosts?: readonly string[];
  readonly conditions: readonly string[];
  readonly port?: number | undefined;
  readonly object: string;
  /** The access log's `route`. */
  readonly routeId?: string | undefined;
  readonly policies: readonly string[];
  /** The names of the steps, without their settings. */
  readonly steps: readonly string[];
  readonly certificate?: HostCertificate | undefined;
  readonly backends: readonly BackendHealth[];
  /** The status with which HAProxy itself answers all requests. */
  readonly answers?: number | undefined;
  /** Whether that is because the rule waits for its policies. */
  readonly isWaiting?: true;
  readonly warnings: readonly { readonly reason: string; readonly message: string }[];
}

/** What a row stands for. It may hold credentials, so it is not part of the row. */
export interface RowSource {
  readonly route: Route;
  /** Those besides the row's own that clients of the route get. */
  readonly otherCertificates: readonly CertificateUse[];
}

export interface RouteRows {
  readonly table: RouteTable;
  readonly sources: ReadonlyMap<Row, RowSource>;
  readonly rows: readonly Row[];
  readonly isCustom: boolean;
  readonly warnings: ObjectWarnings;
}

const ERROR_BACKENDS = new Map([
  ["service_unavailable", 503],
  ["internal_error", 500],
]);

/** Undefined if the templates did not declare the backend, or its servers. */
export function healthOf(plan: RenderPlan, name: string): BackendHealth | undefined {
  const record = plan.backends.get(name)?.record;
  if (record === undefined || (record.servers.length === 0 && /^\s*server/m.test(record.body ?? ""))) return undefined;
  const servers = record.servers.filter((server) => !isFurtherAddress(server.name));
  const ready = servers.filter(({ disabled, weight }) => disabled !== true && weight !== 0).length;
  return { name, service: record.upstream, ready, total: servers.length };
}

/** `Kind namespace/name` for a route id. */
export function ownerOf(id: string, { kinds }: ObjectWarnings): string | undefined {
  const { kind, namespace, name } = parseRouteId(id);
  return name === undefined
    ? undefined
    : `${kinds.get(kind) ?? spellKind(kind)} ${namespace ? `${namespace}/` : ""}${name}`;
}

/** This step passes a request that is already at its target, which a route for one other host never gets. */
function redirectsToOtherHost({ name, fields }: Step, host: string): boolean {
  if (name !== "redirect_parts" || fields["only_plain_http"] === "true") return false;
  const target = fields["host"] ?? "";
  return /^[\w-][\w.-]*$/.test(host) && target !== "" && target !== host;
}

function findDestination(
  table: RouteTable,
  route: Pick<Route, "backend" | "steps" | "host">,
): Pick<Row, "backends" | "answers"> {
  const { plan } = table;
  const { backend, steps, host } = route;
  const reply = steps.find((step) => hasStepTrait(step.name, "alwaysAnswers") || redirectsToOtherHost(step, host));
  if (reply !== undefined) return { backends: [], answers: Number(reply.fields["status"]) };
  const hasEndpoints = (name: string): boolean => healthOf(plan, name)?.ready !== 0;
  const backends = table.backendsOf(route, hasEndpoints).flatMap((choice) => {
    const health = healthOf(plan, choice.name);
    return health === undefined ? [] : { ...health, ...choice };
  });
  return { backends, answers: backends.length === 0 ? ERROR_BACKENDS.get(backend) : undefined };
}

/** The render warns of a chain's intermediates. Clients may have their own copy, so the route does not count as failing. */
function withChainWarning(certificate: HostCertificate, { byObject }: ObjectWarnings): HostCertificate {
  const { object, finding, isFallback } = certificate;
  const warning = byObject.get(object)?.find(({ reason }) => reason.startsWith("Intermediate"));
  if (warning === undefined || finding !== undefined || isFallback) return certificate;
  return { ...certificate, finding: { ...fromWarning({ ...warning, object }), severity: "warning" } };
}

/** A default certificate that lacks the host is a problem only if the object asks for TLS on that host. */
function withUnusableSecret(
  certificate: HostCertificate,
  host: string,
  object: string,
  { byObject, declarations }: ObjectWarnings,
): HostCertificate {
  const declaration = declarations.get(object);
  if (!certificate.isFallback || declaration === undefined) return certificate;
  const unusable = byObject.get(object)?.find(({ reason }) => UNUSABLE_SECRET.has(reason));
  if (unusable === undefined) return certificate;
  const isTls = declaredTlsHosts(declaration).some((name) => coversHost(name, host, "one label"));
  return isTls ? { ...certificate, finding: fromWarning({ ...unusable, object }) } : certificate;
}

const NO_ROUTE = { host: "", path: "", conditions: [], policies: [], steps: [], backends: [] } as const;

export async function buildTable(
  render: WarningSources & Pick<DeployedRender, "settings">,
  effects: RenderEffects | undefined,
  now: number,
  forEach: ForEach = forEachSliced,
): Promise<RouteRows> {
  const { plan } = render;
  const table = await RouteTable.load(plan, render.settings, forEach);
  const isCustom = !table.data.hasRouteModel;
  const warnings = await collectWarnings(render, effects, forEach);
  const certificates = new CertificateChecker(table, now, render.snapshot);
  const sources = new Map<Row, RowSource>();
  const hostsOf = (object: string): string[] => {
    const declaration = warnings.declarations.get(object);
    return declaration === undefined ? [] : declaredHosts(declaration);
  };
  const warningsOf = (object: string): Row["warnings"] => warnings.byObject.get(object) ?? [];
  const rows: { row: Row; order: string }[] = [];
  const objects = new Set<string>();
  const backends = new Set<string>();
  const add = (row: Row): void => {
    // Routes for any host follow those with a host, and objects without a route come last.
    const group = row.match === "none" ? 2 : Number(row.host === "");
    const order = `${group}${row.host} ${row.path} ${row.object}`;
    rows.push({ row, order });
    objects.add(row.object);
  };

  await forEach(table.routes, (route) => {
    const { host, path, match, conditions, listener, portNames, priority, backend, id, flags, steps } = route;
    const destination = findDestination(table, route);
    // Nobody wrote an implicit route, so it is listed only if it redirects.
    if (hasFlag(route, "implicit") && Math.floor((destination.answers ?? 0) / 100) !== 3) return;
    const object = ownerOf(id, warnings) ?? table.ownerOf(route);
    const [first, ...others] = certificates.ofHost(route);
    backends.add(backend);
    const row: Row = {
      host,
      path,
      match: isDefaultRouteId(id) ? "default" : match,
      conditions: [
        ...conditions.map(describeCondition),
        ...(portNames === undefined ? [] : [`port ${portNames.join(" or ")}`]),
        ...(priority === undefined ? [] : [`priority ${priority}`]),
      ],
      port: listener?.port,
      object,
      routeId: id || undefined,
      policies: listPolicies(flags, steps),
      steps: [...new Set(steps.map(({ name }) => name))],
      certificate: first && withUnusableSecret(withChainWarning(first.certificate, warnings), host, object, warnings),
      ...destination,
      ...(waitsForPolicies(flags) && { isWaiting: true }),
      warnings: selectWarnings(warnings, object, route, destination.backends.length > 0),
    };
    add(row);
    sources.set(row, { route, otherCertificates: [...others, ...certificates.belowWildcard(route)] });
  });
  await forEach(isCustom ? plan.backends.entries() : [], ([name, { origin: object = "" }]) => {
    if (!backends.has(name)) {
      add({
        ...NO_ROUTE,
        match: "backend",
        object,
        ...findDestination(table, { backend: name, steps: [], host: "" }),
        warnings: warningsOf(object),
      });
    }
  });
  await forEach(warnings.byObject, ([object, own]) => {
    if (!objects.has(object)) add({ ...NO_ROUTE, match: "none", hosts: hostsOf(object), object, warnings: own });
  });
  rows.sort((a, b) => (a.order < b.order ? -1 : Number(a.order > b.order)));
  return { rows: rows.map(({ row }) => row), table, sources, isCustom, warnings };
}

/**
 * Sends a request to a sandboxed HAProxy, and explains the result from the rendered files that it runs. A step is one
 * action of a route, such as checking a password or setting a header.
 */
import { cached, type RenderPlan } from "../../engine/plan/index.ts";
import type { RenderOutcome } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type Facts, type ServerFailure, withFacts } from "./basis.ts";
import { type Cause, findCause, listConditions } from "./causes.ts";
import type { Endpoint, Protocol } from "./isolate.ts";
import type { Certificate } from "./keys.ts";
import type { Listener } from "./listeners.ts";
import { findMentions, findOwner, listWarnings, nameOf, needsCluster, type Warning } from "./objects.ts";
import { decodeRoute, isDefaultRouteId } from "../../common/route-format.ts";
import type { RouteData } from "../route-table/maps/route-data.ts";
import { RouteTable } from "../route-table/table.ts";
import { listRules, type Rule } from "./rules.ts";
import type { Probe } from "./connection.ts";
import type { Observation, Sandbox } from "./sandbox.ts";
import { gatewayOfServer } from "../route-table/maps/shared-hosts.ts";
import { type ExplainedStep, explainSteps, listenerFiltersOf, type StepSources } from "./explained-steps.ts";
import { findPolicies, findStepSources, type RenderWith } from "./step-sources.ts";

/** A successful render and its inputs. */
export interface Subject {
  readonly outcome: RenderOutcome;
  readonly objects: readonly KubeObject[];
  readonly facts?: Facts;
  readonly renderWith: RenderWith;
  /** The template position that wrote a line of haproxy.cfg. */
  readonly locate: (line: number) => Promise<string | undefined>;
}

interface OwnedRule extends Rule {
  readonly object: string;
}

interface ExplainedEndpoint extends Endpoint {
  /** The zones and nodes whose HAProxy pods prefer this endpoint, as `zone:NAME` and `node:NAME`. */
  readonly preferredIn?: readonly string[];
  /** Why the real HAProxy cannot use this ready endpoint. */
  readonly failure?: ServerFailure;
}

interface ExplainedBackend {
  readonly name: string;
  readonly source: string | undefined;
  readonly endpoints: readonly ExplainedEndpoint[];
  readonly protocol: Protocol | undefined;
  /** Undefined if the request did not go directly to this backend's servers. */
  readonly serverTimeoutMs: number | undefined;
}

export interface Explanation extends Partial<Pick<Facts, "basis" | "notChecked">> {
  /**
   * `forwarded`: a pod gets the request. `passthrough`: a pod gets the raw stream. `answered`, `closed`: HAProxy ends
   * it.
   */
  readonly outcome: "forwarded" | "passthrough" | "answered" | "closed";
  /** The HTTP status. Set only if the outcome is `answered`. */
  readonly status: number | undefined;
  readonly cause: Cause | undefined;
  readonly conditions: readonly string[];
  readonly listener: { readonly frontend: string; readonly podPort: number; readonly owner: string | undefined };
  /** The owners of other listeners that have a route for the request. */
  readonly alsoServedBy: readonly string[];
  /** The client as HAProxy sees it, after the forwarding headers of trusted proxies. */
  readonly client: {
    readonly address: string;
    /** The header that the route takes the address from, in place of the connection. */
    readonly header: string | undefined;
    /** Undefined with custom templates, and without an HTTP request. */
    readonly scheme: string | undefined;
    readonly isProxyTrusted: boolean;
    /** The client lists that would reject it without `logOnly`. Absent if there is none. */
    readonly loggedBy?: readonly string[];
  };
  readonly certificate: Certificate | undefined;
  readonly rule: OwnedRule | undefined;
  readonly lostRules: readonly (Partial<Rule> & { readonly object: string })[];
  readonly steps: readonly ExplainedStep[];
  readonly forwarded: Observation["forwarded"];
  readonly backend: ExplainedBackend | undefined;
  readonly events: readonly Warning[];
}

/** The route's own backend. Skips the internal backends that send fixed responses or lead into a hop. */
function routeBackendOf({ backend, backend_name: chosen, path_match: route }: Observation["log"]): string | undefined {
  if (backend === "annotation_response" || backend === "error_page_reply") return route && decodeRoute(route).backend;
  return backend === "error_pages" || backend === "body_limit" ? (chosen ?? backend) : backend;
}

function withHints(data: RouteData, backend: string, endpoint: Endpoint): ExplainedEndpoint {
  const hints = data.readMap("haptic-server-hints").get(`${backend}/${endpoint.name}`);
  return hints === undefined ? endpoint : { ...endpoint, preferredIn: hints.split(",") };
}

const OFFLOADED = "This port takes plain HTTP and treats it as HTTPS. The result holds if the load balancer ends TLS.";

/** Caches the table for further requests to the same render. HAProxy finds the route, so the ports do not matter. */
const tableOf = cached((plan: RenderPlan) => RouteTable.of(plan));

const RELEVANCE = { unknownHost: 1, knownHost: 2, filtered: 3, served: 4, matched: 5 };

/** Scores a listener's result: highest if it has a rule for the request, then if it knows the host. */
function relevance(observed: Observation): number {
  const { log, forwarded } = observed;
  // A listener's filters also reject the requests for which it has no rule.
  if (log.route_id !== undefined && log.route_id === listenerFiltersOf(observed)?.id) return RELEVANCE.filtered;
  if (log.route_id !== undefined) return isDefaultRouteId(log.route_id) ? RELEVANCE.served : RELEVANCE.matched;
  if (forwarded !== undefined) return RELEVANCE.served;
  return (log.host_match ?? log.gateway_scope) === undefined ? RELEVANCE.unknownHost : RELEVANCE.knownHost;
}

function outcomeOf({ forwarded, status }: Observation, cause: Cause | undefined): Explanation["outcome"] {
  if (forwarded !== undefined) return "forwarded";
  if (status !== undefined) return "answered";
  return cause === undefined ? "passthrough" : "closed";
}

function describeInactive(object: string, hostServer: string | undefined): string {
  const gateway = gatewayOfServer(hostServer);
  if (gateway !== undefined && object.startsWith("Ingress ")) return `${gateway} serves the host on the shared address`;
  if (hostServer === "Ingress" && /^(HTTP|GRPC)Route /.test(object)) {
    return "Ingresses serve the host on the shared address";
  }
  return "it names the host, but none of its rules was considered on this listener";
}

/** What one listener did with the request. */
interface Trial extends Listener {
  readonly observed: Observation;
}

/** Sends the request to each listener. The most relevant result comes first. */
async function tryListeners(sandbox: Sandbox, listeners: readonly Listener[], probe: Probe): Promise<Trial[]> {
  const trials: Trial[] = [];
  for (const listener of listeners) {
    const observed = await sandbox.send(listener.bind, probe);
    const owner = gatewayOfServer(observed.log.host_server);
    trials.push({ ...listener, ...(owner !== undefined && { owner }), observed });
  }
  return trials.sort((a, b) => relevance(b.observed) - relevance(a.observed));
}

/** The rules that HAProxy considered, and the one that took the request. Each of the others has a `reason`. */
function findRules(
  { objects }: Subject,
  table: RouteTable,
  { observed, owner }: Trial,
  { tls }: Probe,
): { considered: OwnedRule[]; winner: OwnedRule | undefined } {
  const withObject = (rule: Rule): OwnedRule => {
    const object = findOwner(objects, rule.id);
    return { ...rule, object: object === undefined ? rule.id : nameOf(object) };
  };
  const considered = listRules(table, observed, owner !== undefined, tls).map(withObject);
  const id = observed.log.route_id;
  if (id === undefined) return { considered, winner: undefined };
  if (id === listenerFiltersOf(observed)?.id) {
    return { considered, winner: withObject({ id, match: "the listener's filters, before any route is matched" }) };
  }
  return { considered, winner: considered.find(({ reason }) => reason === undefined) ?? withObject({ id, match: "" }) };
}

/** The policies of the matched route, and the sources of its steps. `mentions` are the objects that name the host. */
async function traceRoute(
  { objects, renderWith }: Subject,
  trial: Trial,
  mentions: readonly KubeObject[],
): Promise<{ policies: readonly KubeObject[]; sources: StepSources }> {
  const id = trial.observed.log.route_id ?? "";
  const owner = findOwner(objects, id);
  if (owner === undefined) return { policies: [], sources: new Map() };
  const givesHostDefaults = (object: KubeObject): boolean =>
    mentions.includes(object) && object.metadata.annotations?.["haproxy-haptic.org/host-defaults"] === "true";
  const layers = objects.filter((each) => each === owner || nameOf(each) === trial.owner || givesHostDefaults(each));
  const policies = findPolicies(objects, id, owner, trial.owner);
  return { policies, sources: await findStepSources({ id, owner, layers, policies }, renderWith) };
}

async function explainBackend(
  { outcome, locate }: Subject,
  sandbox: Sandbox,
  data: RouteData,
  name: string,
  { log, forwarded }: Observation,
): Promise<ExplainedBackend | undefined> {
  const section = sandbox.config.backends.get(name);
  if (section === undefined) return undefined;
  const wentDirectly = forwarded !== undefined && log.backend === name;
  return {
    name,
    source: data.hasRouteModel ? outcome.result!.plan.backends.get(name)?.origin : await locate(section.line),
    endpoints: section.endpoints.map((each) => withHints(data, name, each)),
    protocol: section.protocol,
    serverTimeoutMs: wentDirectly ? Number(log.server_timeout) || undefined : undefined,
  };
}

function explainClient({ log }: Observation, probe: Probe, steps: readonly ExplainedStep[]): Explanation["client"] {
  const loggedBy = log.client_lists?.match(/[^,]+(?=:logged)/g) ?? undefined;
  return {
    address: log.policy_client ?? log.client ?? probe.client,
    header: log.policy_client && steps.find(({ name }) => name === "client_header")?.fields["name"],
    scheme: log.scheme,
    isProxyTrusted: log.proxy_address !== undefined,
    ...(loggedBy && { loggedBy: [...loggedBy] }),
  };
}

function listEvents({ outcome, facts }: Subject, objectNames: readonly (string | undefined)[]): Warning[] {
  const warnings = listWarnings(outcome, new Set(objectNames.filter((name) => name !== undefined)));
  const isModeled = facts?.basis.source === "files" || facts?.basis.source === "prediction";
  return isModeled ? warnings.filter((each) => !needsCluster(each)) : warnings;
}

export async function explain(
  subject: Subject,
  sandbox: Sandbox,
  listeners: readonly Listener[],
  probe: Probe,
): Promise<Explanation> {
  const trials = await tryListeners(sandbox, listeners, probe);
  const best = trials[0]!;
  const { bind, observed } = best;
  const { log } = observed;
  const { plan } = subject.outcome.result!;
  const table = tableOf(plan);
  const { data } = table;

  const { considered, winner } = findRules(subject, table, best, probe);
  const mentions = findMentions(subject.objects, log.host ?? probe.hostname);
  const active = new Set([winner?.object, best.owner, ...considered.map(({ object }) => object)]);
  const inactive = mentions
    .map(nameOf)
    .filter((object) => !active.has(object) && !object.startsWith("ListenerSet "))
    .map((object) => ({ object, reason: describeInactive(object, log.host_server) }));

  const backendName = data.podBackend(routeBackendOf(log) ?? "");
  const backendOrigin = plan.backends.get(backendName)?.origin;
  const backend = await explainBackend(subject, sandbox, data, backendName, observed);
  const cause = findCause(observed, probe, sandbox.config.backends.get(backendName), considered.length > 0);
  const { policies, sources } = await traceRoute(subject, best, mentions);
  const steps = explainSteps(data, observed, sources);
  const related = [winner?.object, ...policies.map(nameOf), backendOrigin, ...active, ...mentions.map(nameOf)];

  const explanation: Explanation = {
    outcome: outcomeOf(observed, cause),
    status: observed.forwarded === undefined ? observed.status : undefined,
    cause,
    conditions: [
      ...listConditions(observed, sandbox.config.backends),
      ...(bind.isOffloaded === true ? [OFFLOADED] : []),
    ],
    listener: { frontend: log.frontend ?? bind.frontend, podPort: bind.port, owner: best.owner },
    alsoServedBy: trials
      .slice(1)
      .filter((trial) => relevance(trial.observed) >= RELEVANCE.served)
      .map((trial) => trial.owner ?? `frontend ${trial.bind.frontend}`),
    client: explainClient(observed, probe, steps),
    certificate: observed.certificate,
    rule: winner,
    lostRules: [...considered.filter(({ reason }) => reason !== undefined), ...(data.hasRouteModel ? inactive : [])],
    steps,
    forwarded: observed.forwarded,
    backend,
    events: listEvents(subject, related),
  };
  return subject.facts === undefined ? explanation : withFacts(explanation, subject.facts);
}

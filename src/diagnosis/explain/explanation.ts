/**
 * Sends a request to a sandboxed HAProxy, and explains the result from the rendered files that it runs. A step is one
 * action of a route, such as checking a password or setting a header.
 */
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { RenderOutcome } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type Facts, type ServerFailure, withFacts } from "./basis.ts";
import { type Cause, findCause, listConditions } from "./causes.ts";
import type { Endpoint, Protocol } from "./isolate.ts";
import type { Certificate } from "./keys.ts";
import type { Listener } from "./listeners.ts";
import { findMentions, findOwner, listWarnings, nameOf, needsCluster, type Warning } from "./objects.ts";
import { decodeRoute } from "../../common/route-format.ts";
import { RouteData, type Step, stepsOfFlags } from "../route-maps/route-data.ts";
import { listRules, type Rule } from "./rules.ts";
import type { Observation, Probe, Sandbox } from "./sandbox.ts";
import { gatewayOfServer } from "../route-maps/shared-hosts.ts";
import { stepDescription } from "../route-maps/step-descriptions.ts";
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

interface ExplainedStep extends Omit<Step, "text"> {
  readonly description: string | undefined;
  /** The HTTP status, if this step sent the response. */
  readonly answered: number | undefined;
  /**
   * The annotations, filters and policy sections that added the step. Empty if it comes from another field or a
   * default.
   */
  readonly sources: readonly string[];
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
  };
  readonly certificate: Certificate | undefined;
  readonly rule: (Rule & { readonly object: string }) | undefined;
  readonly lostRules: readonly (Partial<Rule> & { readonly object: string })[];
  readonly steps: readonly ExplainedStep[];
  readonly forwarded: Observation["forwarded"];
  readonly backend: ExplainedBackend | undefined;
  readonly events: readonly Warning[];
}

/** The route's steps, after the guards that ran because the path can also be read as that of another route. */
function listSteps(data: RouteData, { log, steps: ran }: Observation): ReturnType<RouteData["steps"]> {
  // Each line has a reading and its route.
  const lines = Buffer.from(log.other_routes ?? "", "base64")
    .toString()
    .split("\n")
    .filter(Boolean);
  const others = lines.map((line) => decodeRoute(line.split(" ")[1] ?? ""));
  return [
    ...others.flatMap(({ chain }) => data.steps(chain)).filter(({ text }) => ran.has(text)),
    ...data.steps(log.policy ?? ""),
    ...data.steps(log.filters ?? ""),
  ];
}

/** The route's own backend. Skips the internal backends that only send fixed responses or error pages. */
function routeBackendOf({ backend, backend_name: chosen, path_match: route }: Observation["log"]): string | undefined {
  if (backend === "annotation_response" || backend === "error_page_reply") return route?.split(":")[1];
  return backend === "error_pages" ? (chosen ?? backend) : backend;
}

function withHints(data: RouteData, backend: string, endpoint: Endpoint): ExplainedEndpoint {
  const hints = data.readMap("haptic-server-hints").get(`${backend}/${endpoint.name}`);
  return hints === undefined ? endpoint : { ...endpoint, preferredIn: hints.split(",") };
}

const OFFLOADED = "This port takes plain HTTP and treats it as HTTPS. The result holds if the load balancer ends TLS.";

/** Caches the parsed maps for further requests to the same render. */
const routeData = new WeakMap<RenderPlan, RouteData>();

/** Scores a listener's result: highest if it has a rule for the request, then if it knows the host. */
function relevance({ log, forwarded }: Observation): number {
  if (log.route_id !== undefined) return log.route_id.endsWith("/default") ? 3 : 4;
  if (forwarded !== undefined) return 3;
  return (log.host_match ?? log.gateway_scope) === undefined ? 1 : 2;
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

export async function explain(
  { outcome, objects, facts, renderWith, locate }: Subject,
  sandbox: Sandbox,
  listeners: readonly Listener[],
  probe: Probe,
): Promise<Explanation> {
  const trials: (Listener & { observed: Observation })[] = [];
  for (const listener of listeners) {
    const observed = await sandbox.send(listener.bind, probe);
    const owner = gatewayOfServer(observed.log.host_server);
    trials.push({ ...listener, ...(owner !== undefined && { owner }), observed });
  }
  trials.sort((a, b) => relevance(b.observed) - relevance(a.observed));
  const { bind, owner: listenerOwner, observed } = trials[0]!;
  const { log } = observed;
  const { plan } = outcome.result!;
  const data = routeData.get(plan) ?? new RouteData(plan);
  routeData.set(plan, data);

  const withObject = (rule: Rule): Rule & { object: string } => {
    const object = findOwner(objects, rule.id);
    return { ...rule, object: object === undefined ? rule.id : nameOf(object) };
  };
  const rules = listRules(data, observed, listenerOwner !== undefined).map(withObject);
  const id = log.route_id;
  const rule =
    id === undefined ? undefined : (rules.find(({ reason }) => reason === undefined) ?? withObject({ id, match: "" }));
  const mentions = findMentions(objects, log.host ?? probe.hostname);
  const active = new Set([rule?.object, listenerOwner, ...rules.map(({ object }) => object)]);
  const inactive = mentions
    .map(nameOf)
    .filter((object) => !active.has(object) && !object.startsWith("ListenerSet "))
    .map((object) => ({ object, reason: describeInactive(object, log.host_server) }));

  const name = data.podBackend(routeBackendOf(log) ?? "");
  const section = sandbox.config.backends.get(name);
  const cause = findCause(observed, probe, section, rules.length > 0);
  const origin = plan.backends.get(name)?.origin;
  const isCustom = !data.hasRouteModel;
  const source = section !== undefined && isCustom ? await locate(section.line) : origin;

  const owner = findOwner(objects, id ?? "");
  const layers = objects.filter(
    (each) =>
      each === owner ||
      nameOf(each) === listenerOwner ||
      (mentions.includes(each) && each.metadata.annotations?.["haproxy-haptic.org/host-defaults"] === "true"),
  );
  const isRedirected =
    observed.location !== undefined && log.scheme === "http" && (log.reason ?? "https_redirect") === "https_redirect";
  const ofFlags = isRedirected && observed.forwarded === undefined ? stepsOfFlags(log.route_flags ?? "") : [];
  const steps = [...ofFlags, ...listSteps(data, observed)];
  const policies = owner === undefined ? [] : findPolicies(objects, id!, owner, listenerOwner);
  const sources = owner && (await findStepSources({ id: id!, owner, layers, policies }, renderWith));

  const related = [rule?.object, ...policies.map(nameOf), origin, ...active, ...mentions.map(nameOf)].filter(
    (each) => each !== undefined,
  );
  const isFromFiles = facts?.basis.source === "files";
  const explanation: Explanation = {
    outcome: outcomeOf(observed, cause),
    status: observed.forwarded === undefined ? observed.status : undefined,
    cause,
    conditions: [...listConditions(observed), ...(bind.isOffloaded === true ? [OFFLOADED] : [])],
    listener: { frontend: log.frontend ?? bind.frontend, podPort: bind.port, owner: listenerOwner },
    alsoServedBy: trials
      .slice(1)
      .filter((trial) => relevance(trial.observed) >= 3)
      .map((trial) => trial.owner ?? `frontend ${trial.bind.frontend}`),
    client: {
      address: log.policy_client ?? log.client ?? probe.client,
      header: log.policy_client && steps.find(({ name: step }) => step === "client_header")?.fields["name"],
      scheme: log.scheme,
      isProxyTrusted: log.proxy_address !== undefined,
    },
    certificate: observed.certificate,
    rule,
    lostRules: [...rules.filter(({ reason }) => reason !== undefined), ...(isCustom ? [] : inactive)],
    steps: steps.map(({ text, ...step }) => ({
      ...step,
      description: stepDescription(step.name),
      answered: ofFlags[0]?.text === text ? observed.status : observed.steps.get(text) || undefined,
      sources: sources?.get(text) ?? [],
    })),
    forwarded: observed.forwarded,
    backend: section && {
      name,
      source,
      endpoints: section.endpoints.map((each) => withHints(data, name, each)),
      protocol: section.protocol,
      serverTimeoutMs: (observed.forwarded && log.backend === name && Number(log.server_timeout)) || undefined,
    },
    events: listWarnings(outcome, new Set(related)).filter((each) => !isFromFiles || !needsCluster(each)),
  };
  return facts === undefined ? explanation : withFacts(explanation, facts);
}

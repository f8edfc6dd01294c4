/** Describes why HAProxy answered a request itself, and how to fix that. */
import type { BackendSection } from "./isolate.ts";
import type { Probe } from "./connection.ts";
import type { Observation } from "./sandbox.ts";
import { decodeStep, isImplicitRoute, waitsForPolicies } from "../../common/route-format.ts";
import { WAITS_FOR_POLICIES } from "../findings/index.ts";
import { hasStepTrait, stepDescription } from "../route-table/maps/step-descriptions.ts";

export interface Cause {
  /** A stable identifier. It is the access log's `reason`, or a kind of it, if the request has one. */
  readonly reason: string;
  readonly message: string;
  readonly fix: string;
  /** `Kind namespace/name` of the object to change, if that is not the rule's. */
  readonly object?: string;
  /** The target of a redirect. `message` contains it too. */
  readonly location?: string;
}

type Wording = readonly [message: string, fix: string];

const SEE_EVENTS = "Correct what the Events below report.";
const SEND_CREDENTIALS = "Send valid credentials with -H, or check the route's Secret.";

const BY_REASON: Readonly<Record<string, Wording>> = {
  address_denied: [
    "An allow or deny list of the route rejects the client's address.",
    "Pass the real address with --client, or change the route's source ranges.",
  ],
  basic_auth: ["The route requires a user name and password.", SEND_CREDENTIALS],
  api_key: ["The route requires a valid API key.", SEND_CREDENTIALS],
  jwt: ["The route requires a valid token.", SEND_CREDENTIALS],
  sign_in: [
    "The route requires a session. Browsers are sent to the identity provider, and other clients get 401.",
    "Log in with a browser, and send its haptic-sso- cookies with -H.",
  ],
  sign_in_unavailable: [
    "The login sidecar answers this request, and was not asked.",
    "To follow a logged-in user's request, send the browser's haptic-sso- cookies with -H.",
  ],
  group_denied: ["The logged-in user has none of the route's groups.", "Change the allowed groups, or the user's."],
  claim_denied: ["The logged-in user lacks a claim value of the route.", "Change the claim values, or the user's."],
  email_denied: [
    "The logged-in user has no verified address that the route allows.",
    "Change the allowed addresses or domains, or verify the address at the provider.",
  ],
  missing_handler: ["A step of the route has no Lua handler.", "Run haptic validate, which names the step."],
  no_token_keys: [
    "The route requires a token, but there are no keys from its JWKS URL.",
    "Pass --fetch to download them. In a cluster, see the Events of the route and of the HAProxyTemplateConfig.",
  ],
  client_certificate: [
    "The route requires a client certificate.",
    "Connect with a certificate from the route's CA. If none is requested, see the Event CertificateConflict.",
  ],
  ambiguous_path: [
    "An application could read this path as that of another route, and no access check can decide about it.",
    "Remove dot segments, encoded slashes, backslashes and semicolons from the path.",
  ],
  auth_url_variable: [
    "A snippet's variable in the path of auth-url would select another path of the auth service.",
    "Send a value without slashes, or move the variable to the query.",
  ],
  dot_segment: ["The route rewrites paths, and dot segments could climb out of the result.", "Remove them."],
  respond: [
    "The route has a fixed response, or fails closed because one of its access checks cannot be enforced.",
    "If that is not intended, check the route's settings and any Events below.",
  ],
  auth_service_unavailable: ["The auth service has no ready endpoint.", "Check its Service and its pods."],
  auth_body_size: [
    "The body is larger than the route may send to its auth service.",
    "Send a smaller body, or raise forwardBody.maxSize or auth-forward-body.",
  ],
  nginx_return: [
    "An NGINX snippet answers, or its location has no proxy_pass.",
    "If that is not intended, change the snippet that the steps below name.",
  ],
  ciphers_unsupported: ["The host has its own ciphers, which HAProxy with AWS-LC cannot apply.", SEE_EVENTS],
  client_list: [
    "One of the operator's client lists rejects the client's address.",
    "Pass the real address with --client, or change the list's source in extraContext.clientLists.",
  ],
  client_list_unavailable: [
    "A client list of the route has no addresses: its ConfigMap is missing, or its URL has not answered yet.",
    "Create the ConfigMap, or see the Events of the HAProxyTemplateConfig. Files have no addresses from a URL. Pass --fetch to download them. A prediction also lacks the ConfigMaps that you may not read.",
  ],
  client_blocked: [
    "A block list of the cluster rejects the client's address, user agent or referrer.",
    "Change the request, or the block lists in extraContext.nginxIngress.",
  ],
  invalid_backend: ["The rule's backend cannot be used, or its object was rejected.", SEE_EVENTS],
  invalid_host: ["The Host header is malformed.", "Send a host name, and optionally a colon and a port number."],
  misdirected: [
    "The TLS connection was opened for another listener than the one that has this host.",
    "Use the same name in the URL and in the Host header.",
  ],
  no_endpoints: ["The backend has no ready endpoint.", "Check the Service's selector and the readiness of its pods."],
};

function describeReason(reason: string): Wording {
  const description = stepDescription(reason);
  if (description !== undefined) {
    return [`The step ${reason} answers. ${description}.`, "Change the request, or the step's source below."];
  }
  return [`HAProxy answers with the reason ${reason}.`, "See docs/guides/access-log.md."];
}

function withoutResponse({ log }: Observation, { tls, hostname }: Probe): Cause | undefined {
  // The test HAProxy sends TLS passthrough connections to a stub backend that does not speak TLS, so a failed handshake
  // is expected once a server was chosen.
  if (log.server !== undefined && log.server !== "<NOSRV>") return undefined;
  if (tls && log.error !== undefined) {
    return {
      reason: "tls_handshake",
      message: `The TLS handshake fails: ${log.error}.`,
      fix: `Add a certificate for ${hostname} or a default certificate. A listener may also require one from the client.`,
    };
  }
  return {
    reason: "connection_closed",
    message: "HAProxy closes the connection without a response.",
    fix: "Check that the URL's scheme fits the listener, that a route is attached to it, and that it allows the client.",
  };
}

function withoutRoute({ log }: Observation, hasRules: boolean): Cause {
  if (hasRules) {
    return {
      reason: "no_path",
      message: `No rule for ${log.host} matches this request.`,
      fix: "Add a rule for the path, or change the request to match one of the rules below.",
    };
  }
  return {
    reason: "no_host",
    message: `No rule on this listener has the host ${log.host}.`,
    fix: "Add a rule for the host. If one exists, check its ingress class or its parentRefs.",
  };
}

/** Returns why the request did not reach a pod, or undefined if it did. */
export function findCause(
  observed: Observation,
  probe: Probe,
  backend: BackendSection | undefined,
  hasRules: boolean,
): Cause | undefined {
  const { status, forwarded, log, location } = observed;
  const cause = (reason: string, [message, fix]: Wording): Cause => ({ reason, message, fix });
  if (forwarded !== undefined) return undefined;
  if (status === undefined) return withoutResponse(observed, probe);
  if (location !== undefined && status < 400) {
    return {
      reason:
        log.route_flags?.includes(",https-redirect,") && log.scheme === "http"
          ? "redirect"
          : (log.reason ?? "redirect"),
      message: `HAProxy redirects to ${location}.`,
      fix: "Explain that URL next.",
      location,
    };
  }
  if (log.reason === "no_route") return withoutRoute(observed, hasRules);
  if (status === 503 && waitsForPolicies(log.route_flags ?? "")) return cause("waits_for_policies", WAITS_FOR_POLICIES);
  if (log.reason !== undefined && log.reason !== "invalid_path") {
    const [message, fix] = BY_REASON[log.reason] ?? describeReason(log.reason);
    return cause(log.reason, [log.detail === undefined ? message : `${message} Detail: ${log.detail}.`, fix]);
  }
  if (status === 400 && log.path === undefined) {
    return cause("invalid_request", ["The request is malformed.", "Correct the URL."]);
  }
  const hasRule = log.route_id !== undefined && !isImplicitRoute(log.path_match ?? "");
  if (status === 404 && log.path !== undefined && !hasRule) return withoutRoute(observed, hasRules);
  if ([log.backend, log.backend_name].some((name) => name === "service_unavailable" || name === "internal_error")) {
    return cause("invalid_backend", BY_REASON["invalid_backend"]!);
  }
  // Some backends forward to the real one through an internal frontend. They answer 502 instead of 503 if that one
  // closes the connection.
  if ((status === 502 || status === 503) && backend?.endpoints.every(({ state }) => state !== "ready")) {
    return cause("no_endpoints", BY_REASON["no_endpoints"]!);
  }
  return cause("haproxy_rule", [
    `A rule of ${log.backend ?? log.frontend} in haproxy.cfg answers.`,
    "Find it with `haptic render --explain-lines`.",
  ]);
}

const CONDITIONS: readonly (readonly [appliesTo: (step: string) => boolean, text: string])[] = [
  [
    (step) => hasStepTrait(step, "callsService"),
    "The auth service was not asked. The result holds if it allows the request.",
  ],
  [(step) => hasStepTrait(step, "limit"), "The result holds while the client is within the route's limits."],
  [
    (step) => step === "shared_rate_limit",
    "The store of the shared limit was not asked. The result holds while it is available.",
  ],
  [(step) => step === "cache", "The shared cache was not asked. It may answer in place of the pod."],
  [(step) => step === "session", "Without a session, the route may choose another of its backends."],
  [
    (step) => hasStepTrait(step, "splitsTraffic"),
    "The route divides its traffic, so another request may get another backend.",
  ],
];

/** Lists the assumptions on which the result depends, such as a WAF that was not called. */
export function listConditions(
  { steps, log, status }: Observation,
  backends: ReadonlyMap<string, BackendSection>,
): string[] {
  const decoded = [...steps.keys()].map((text) => decodeStep(text));
  const names = decoded.map(({ name }) => name);
  const conditions = CONDITIONS.filter(([appliesTo]) => names.some(appliesTo)).map(([, text]) => text);
  const authCalls = decoded.filter(({ name }) => hasStepTrait(name, "callsService"));
  if (authCalls.some(({ values: [backend = ""] }) => backends.get(backend)?.verifiesServers)) {
    conditions.push("The auth service's certificate was not checked. If HAProxy cannot verify it, clients get 500.");
  }
  if (log.reason === "sign_in" && status === 302) {
    conditions.push("The login sidecar was not asked. The result holds if it can reach the identity provider.");
  }
  if (log.explain_agent !== undefined) {
    conditions.push(
      `The WAF or SPOP agent ${log.explain_agent} was not asked. The result holds if it allows the request.`,
    );
  }
  return conditions;
}

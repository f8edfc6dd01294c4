/** Completes what HAProxy does with one request by what its client experiences. */
import { withSettingPaths } from "../../common/setting-paths.ts";
import { UsageError } from "../../common/errors.ts";
import { type Note, secretOfCertificateFile } from "../certificates/index.ts";
import {
  type Cause,
  explain,
  type Explanation,
  findListeners,
  isCatchAll,
  type Listener,
  nameOf,
  type Sandbox,
  type Subject,
} from "../explain/index.ts";
import { distinctFindings, error, type Finding } from "../findings/index.ts";
import {
  findBrokenGuard,
  findFailedRequests,
  findFailingServers,
  findMissingEndpoints,
  findRouteOutcome,
  findUnusableBackend,
  listPossibleFailures,
  type PossibleFailure,
} from "./backend.ts";
import { findTlsDecision, type TlsDecision } from "../route-table/maps/host-tls.ts";
import { RouteData } from "../route-table/maps/route-data.ts";
import { findCertificateNote, findCertificateProblem } from "./certificate.ts";
import { findBrokenEntry } from "./entry.ts";
import { explainDenial, findIgnoredHeaders, listProxyConditions, TRUSTED_PROXIES } from "./forwarding.ts";
import { findExactRule, findShortWildcard, listLostConflicts, listRejectedEdits } from "./intent.ts";
import { followRedirects, type Hop, type Redirect, type Request } from "./redirects.ts";
import type { ClientSettings } from "./settings.ts";
import { findPortOwners, findUnserved } from "./unserved.ts";

export interface ClientView {
  readonly certificate:
    | (NonNullable<Explanation["certificate"]> & {
        readonly secret?: string | undefined;
        readonly finding?: Finding | undefined;
        readonly note?: Note | undefined;
      })
    | undefined;
  /** Which Ingresses decide the handshake. Absent if the host has only its own listed certificate. */
  readonly tls?: TlsDecision;
  /** Everything that is wrong with this request, including its `cause`, in the order in which a client meets it. */
  readonly findings: readonly Finding[];
  readonly possibleFailures: readonly PossibleFailure[];
  readonly redirects: readonly Redirect[];
  /** Where the redirects end, if this HAProxy serves that URL. */
  readonly destination?: Pick<Explanation, "outcome" | "status"> &
    Pick<ClientView, "findings"> & { readonly url: string };
}

export type ClientExplanation = Omit<Explanation, "certificate"> & ClientView;

interface Context {
  readonly subject: Subject;
  readonly sandbox: Sandbox;
  readonly settings: ClientSettings;
  readonly now: number;
}

/** The causes that an object without a route can be behind. */
const NO_ROUTE = new Set(["no_host", "no_path", "tls_handshake", "connection_closed", "listener_unavailable"]);

const BEHIND_BALANCER = "If a load balancer ends TLS, explain the request again with -H 'X-Forwarded-Proto: https'.";

const toCause = (reason: string, { object, cause, fix }: Finding): Cause => ({
  reason,
  object,
  message: cause.includes(object) ? cause : `${object}: ${cause}`,
  fix,
});

function toFinding({ reason, object, message, fix }: Cause, { explanation, request }: Hop): Finding {
  const code = reason.replaceAll(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  return error(
    code,
    object ?? explanation.rule?.object ?? explanation.listener.owner ?? `Host ${request.hostname}`,
    message,
    fix,
  );
}

/** Explains a port that a Gateway declares, but HAProxy does not serve. */
async function explainClosedPort({ subject, sandbox }: Context, owner: string, request: Request): Promise<Explanation> {
  const refused = { status: undefined, location: undefined, forwarded: undefined, certificate: undefined, log: {} };
  const closed: Sandbox = { ...sandbox, send: async () => ({ ...refused, steps: new Map(), candidates: new Map() }) };
  const bind = { frontend: "", port: 0, tls: request.tls, socket: "" };
  const cause = {
    reason: "listener_unavailable",
    object: owner,
    message: `${owner} declares port ${request.port}, but HAProxy serves no listener on it.`,
    fix: "Check the Gateway's class and its status conditions.",
  };
  return { ...(await explain(subject, closed, [{ bind, owner }], request)), cause };
}

/** Throws UsageError if nothing declares the request's port. */
async function send(context: Context, request: Request): Promise<Explanation> {
  const { subject, sandbox, settings } = context;
  let listeners: Listener[];
  try {
    listeners = findListeners(subject.outcome.result!, sandbox.config.binds, settings, request);
  } catch (failure) {
    const [owner] = findPortOwners(subject.objects, request);
    if (owner === undefined) throw failure;
    return explainClosedPort(context, nameOf(owner), request);
  }
  return explain(subject, sandbox, listeners, request);
}

/** Whether the address lists let the request pass, if it comes from `client`. */
async function isAdmitted({ sandbox }: Context, { explanation, request }: Hop, client: string): Promise<boolean> {
  const bind = sandbox.config.binds.find(({ port }) => port === explanation.listener.podPort)!;
  const { "x-forwarded-for": _, ...headers } = request.headers;
  return (await sandbox.send(bind, { ...request, headers, client })).log.reason !== "address_denied";
}

function findDetail({ objects }: Subject, { explanation, request }: Hop, { reason }: Cause): Finding | undefined {
  if (reason === "no_endpoints") return findMissingEndpoints(objects, explanation);
  if (reason === "invalid_backend") return findUnusableBackend(explanation);
  if (reason === "respond") return findBrokenGuard(explanation);
  if (reason === "no_host" && explanation.listener.owner === undefined) {
    return findShortWildcard(objects, request.hostname);
  }
  return reason === "no_path" ? findExactRule(explanation) : undefined;
}

/**
 * Replaces a general cause with the specific one. For a failed request, an object that got no route outranks a detail
 * such as missing endpoints, which outranks HAProxy's own reason. The first finding is the cause, if it has one.
 */
async function findRootCause(context: Context, hop: Hop): Promise<{ cause: Cause | undefined; findings: Finding[] }> {
  const { explanation, request } = hop;
  let { cause } = explanation;
  const listUnserved = (): Finding[] => findUnserved(context.subject, explanation, request, context.settings);
  const edits = listRejectedEdits(context.subject, explanation, request.hostname);
  if (cause === undefined) {
    // The request was served, so there are only warnings.
    const findings = [
      // A catch-all rule hides that the object for this host got no route.
      ...(isCatchAll(explanation.rule ?? {}) ? listUnserved().slice(0, 1) : []),
      ...edits.map((edit): Finding => ({ ...edit, severity: "warning" })),
      ...listLostConflicts(explanation),
      ...findFailingServers(explanation),
    ];
    return { cause, findings };
  }
  if (cause.location !== undefined && cause.reason !== "redirect_loop") return { cause, findings: [] };
  if (cause.reason === "address_denied") {
    cause = await explainDenial(explanation, cause, request, (client) => isAdmitted(context, hop, client));
  }
  const detail = findDetail(context.subject, hop, cause);
  const own = detail ?? toFinding(cause, hop);
  if (detail !== undefined) cause = toCause(cause.reason, detail);
  const [unserved] = NO_ROUTE.has(cause.reason) ? [...listUnserved(), ...edits] : [];
  if (unserved === undefined) return { cause, findings: [own] };
  // The object without a route may be meant for another path than the request's.
  const hasOwnRules = explanation.lostRules.some((rule) => rule.id !== undefined && !isCatchAll(rule));
  if (cause.reason === "no_path" && hasOwnRules) return { cause, findings: [own, unserved] };
  return { cause: toCause(cause.reason, unserved), findings: [unserved] };
}

async function assess(context: Context, hop: Hop): Promise<Omit<ClientExplanation, "redirects">> {
  const { subject, settings, now } = context;
  const { explanation, request } = hop;
  const { certificate, listener } = explanation;
  const secret = certificate && secretOfCertificateFile(certificate.file, settings);
  const finding = findCertificateProblem(subject.objects, explanation, secret, request.hostname, now);
  const { cause, findings } = await findRootCause(context, hop);
  const observed = [findFailedRequests(subject, explanation), findRouteOutcome(subject, explanation)];
  const ignored = cause?.message.includes(TRUSTED_PROXIES) ? undefined : findIgnoredHeaders(explanation, request);
  const hasDecision = listener.owner === undefined && (secret !== undefined || explanation.outcome === "passthrough");
  const tls = hasDecision && findTlsDecision(new RouteData(subject.outcome.result!.plan), request.hostname, secret);
  return {
    ...explanation,
    ...(tls && { tls }),
    cause: cause ?? (finding?.severity === "error" ? toCause("certificate_rejected", finding) : undefined),
    conditions: [
      ...explanation.conditions,
      ...(listener.podPort === 0 ? [] : listProxyConditions(settings, listener.podPort)),
    ],
    certificate: certificate && {
      ...certificate,
      secret,
      finding,
      note: findCertificateNote(subject.objects, explanation, secret, request.hostname),
    },
    findings: distinctFindings([finding, ...findings, ...observed, ignored].filter((each) => each !== undefined)),
    possibleFailures: listPossibleFailures(subject, explanation),
  };
}

/** Keeps the rule and the other findings, which apply once the request reaches HAProxy. */
function withBrokenEntry(explanation: Omit<ClientExplanation, "redirects">, entry: Finding): ClientExplanation {
  return {
    ...explanation,
    outcome: "closed",
    status: undefined,
    cause: toCause("haproxy_unreachable", entry),
    conditions: ["The result holds for clients that connect through this Service, and not to a host port."],
    certificate: undefined,
    forwarded: undefined,
    findings: [entry, ...explanation.findings],
    possibleFailures: [],
    redirects: [],
  };
}

/** Undefined if the request is for another host that no object names, which is then taken to be served elsewhere. */
async function sendRedirected(context: Context, first: Request, request: Request): Promise<Explanation | undefined> {
  try {
    const explanation = await send(context, request);
    const isNamed = [explanation.rule, ...explanation.lostRules].some(
      (rule) => rule !== undefined && !isCatchAll(rule),
    );
    return isNamed || request.hostname === first.hostname ? explanation : undefined;
  } catch (failure) {
    if (failure instanceof UsageError) return undefined;
    throw failure;
  }
}

/** Throws UsageError if nothing declares the request's port. */
export async function explainForClient(
  subject: Subject,
  sandbox: Sandbox,
  settings: ClientSettings,
  request: Request,
  now = Date.now(),
): Promise<ClientExplanation> {
  return withSettingPaths(await explainWithRedirects({ subject, sandbox, settings, now }, request), settings);
}

async function explainWithRedirects(context: Context, request: Request): Promise<ClientExplanation> {
  const first = await send(context, request);
  const { redirects, destination, loop } = await followRedirects({ request, explanation: first }, (next) =>
    sendRedirected(context, request, next),
  );
  const explanation = await assess(context, { request, explanation: { ...first, cause: loop ?? first.cause } });
  const isOnReleaseAddress = first.listener.owner === undefined || ["http", "https"].includes(first.listener.frontend);
  const entry = isOnReleaseAddress ? findBrokenEntry(context.subject.objects, request.port) : undefined;
  if (entry !== undefined) return withBrokenEntry(explanation, entry);
  if (destination === undefined) return { ...explanation, redirects };
  const { outcome, status, findings } = await assess(context, destination);
  const failure = findings.find(({ severity }) => severity === "error");
  const mayLoop = first.steps.some(({ name }) => name === "https_redirect");
  const advice = mayLoop ? `None is needed. ${BEHIND_BALANCER}` : "None is needed.";
  const fix = failure === undefined ? advice : `The redirected request fails. ${failure.fix}`;
  return {
    ...explanation,
    cause: { ...explanation.cause!, fix },
    redirects,
    destination: { url: destination.url, outcome, status, findings },
  };
}

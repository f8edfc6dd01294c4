/** Translates a route's steps to checks. The handlers in the libraries' Lua files define what each step does. */
import { parseProgram } from "../../common/nginx-program.ts";
import { decodeStep } from "../../common/route-format.ts";
import type { Check, Gate, Outcome } from "./checks.ts";
import { readStep } from "./choices.ts";
import { hasWord } from "./conditions.ts";
import type { AddressList } from "./maps/address-lists.ts";
import type { RouteData, Step } from "./maps/route-data.ts";
import { hasStepTrait, stepLabel } from "./maps/step-descriptions.ts";
import type { Port } from "./ports.ts";
import { findAnnouncedMethod, hasDotSegments, type NormalRequest } from "./request.ts";
import { isBelow } from "./routes.ts";

export interface StepContext {
  readonly data: RouteData;
  readonly port: Port;
  /** The port's name in Traefik's rules. */
  readonly portName: string | undefined;
  readonly findAddressList: (id: string) => AddressList | undefined;
  readonly checkClientList: (name: string, action: string) => Check;
}

type Values = Readonly<Record<string, string | undefined>>;
type Decide = (values: Values, request: NormalRequest, port: Port) => Outcome;

export const isChallenge = (path: string): boolean => path.startsWith("/.well-known/acme-challenge/");

const refuseUnless = (condition: boolean): Outcome => (condition ? "served" : "refused");
const answerIf = (condition: boolean): Outcome => (condition ? "answered" : "served");

function requireContentType({ types }: Values, { method, header }: NormalRequest): Outcome {
  const hasBody = hasWord("POST PUT PATCH", method) || Number(header("content-length")[0]) > 0;
  const [type = ""] = header("content-type");
  return refuseUnless(!hasBody || hasWord(types, /^[^;\s]*/.exec(type.toLowerCase())![0]));
}

function redirectParts(values: Values, request: NormalRequest, { protocol, port: ownPort }: Port): Outcome {
  const { scheme, host, port, path, prefixes = "", only_plain_http: isOnlyPlain } = values;
  if (isOnlyPlain === "true" && protocol !== "http") return "served";
  const changes = (wanted: string | undefined, actual: string): boolean => Boolean(wanted) && wanted !== actual;
  if (changes(scheme, protocol) || changes(host, request.host) || changes(port, String(ownPort))) return "answered";
  if (!path || prefixes === "") return answerIf(changes(path, request.path));
  // A path below the new prefix is already at its target, unless a longer prefix has matched.
  const target = path.replace(/\/?$/, "/");
  const matched = prefixes.split(" ").filter((prefix) => isBelow(prefix, request.path));
  return answerIf(!isBelow(target, request.path) || matched.some(({ length }) => length > target.length));
}

function answerStaticPreflight({ origins = "" }: Values, { method, header }: NormalRequest): Outcome {
  if (method !== "OPTIONS") return "served";
  if (hasWord(origins, "*") || hasWord(origins.toLowerCase(), header("origin").join().toLowerCase())) return "answered";
  return origins.includes("*") ? "unknown" : "served";
}

const answerPreflight: Decide = (_, request) => answerIf(findAnnouncedMethod(request) !== undefined);

/** Dot segments could climb out of a new path, or avoid a location of an NGINX snippet. */
const refuseDotSegments: Decide = (_, request) => refuseUnless(!hasDotSegments(request));

/** The steps that end a request for what it is, whoever sends it. */
const REQUEST_STEPS = new Map<string, Decide>(
  Object.entries({
    allowed_methods: ({ methods }, { method }) => refuseUnless(hasWord(methods, method)),
    allowed_hosts: ({ hosts }, { header }) => refuseUnless(hasWord(hosts, header("host").join().toLowerCase())),
    require_headers: ({ names = "" }, { header }) =>
      refuseUnless(names.split(" ").every((name) => header(name).length > 0)),
    require_content_type: requireContentType,
    body_size: ({ limit }, { header }) => refuseUnless(Number(header("content-length")[0] ?? 0) <= Number(limit)),
    passthrough: (_, __, { protocol }) => refuseUnless(protocol !== "https"),
    respond: () => "answered",
    redirect: () => "answered",
    redirect_url: () => "answered",
    redirect_parts: redirectParts,
    root_redirect: ({ location }, { path }) => answerIf(path === "/" && location !== "/"),
    scheme_redirect: ({ scheme, port }, _, { protocol }) =>
      port && scheme === protocol ? "unknown" : answerIf(scheme !== protocol),
    pattern_redirect: () => "unknown",
    document: ({ path }, request) =>
      request.path !== path || hasWord("GET HEAD", request.method) ? answerIf(request.path === path) : "refused",
    cors: answerPreflight,
    preflight: answerPreflight,
    static_cors: answerStaticPreflight,
    set_path: refuseDotSegments,
    replace_prefix: refuseDotSegments,
    rewrite: refuseDotSegments,
    add_prefix: refuseDotSegments,
    strip_prefix: refuseDotSegments,
    strip_pattern: refuseDotSegments,
    replace_path: refuseDotSegments,
    nginx_access: refuseDotSegments,
  } satisfies Record<string, Decide>),
);

/** These guards refuse no single request of a client that names the same host in its handshake. */
const PASSING_GUARDS = /^(authorize|count_body|require_sni|nginx_auth)$/;
/** The directives of an NGINX snippet that can end a request, or give it another route. */
const DECIDING_DIRECTIVES = /^(access|if|internal|limit_except|location|return|rewrite)$/;

function hasDecidingDirective({ name, text }: Step): boolean {
  const { values } = decodeStep(text);
  const program = values.slice(Object.keys(readStep({ name, text, values }).own).indexOf("program"));
  return parseProgram(program).some((directive) => DECIDING_DIRECTIVES.test(directive.name));
}

/** Whether an NGINX snippet of the route may rewrite the path, after which another route can get the request. */
export const mayRouteAgain = (steps: readonly Step[]): boolean =>
  steps.some(({ name, text }) => /^nginx_(server|location)$/.test(name) && text.includes(",rewrite,"));

/** `header` names the header from which the route takes the client's address. */
function toCheck(step: Step, context: StepContext, header: string | undefined): Check | undefined {
  const { data, port, findAddressList } = context;
  const { name } = step;
  const values = data.readValues(step);
  const named = { name, label: stepLabel(name) || name.replaceAll("_", " ") };
  const list = findAddressList(values["list"] ?? "");
  switch (name) {
    case "allow":
    case "deny":
      return { ...named, kind: name === "allow" ? "allow list" : "block list", list, header };
    case "allow_hop": {
      const readsForwardedFor = Number(values["depth"]) > 0 || values["skipped"] !== "";
      return { ...named, kind: "allow list", list: readsForwardedFor ? undefined : list };
    }
    case "client_list":
      return context.checkClientList(values["name"] ?? "", values["action"] ?? "");
    case "client_certificate":
      return values["mode"] === "required" || values["subject"] !== "" ? { ...named, kind: "credentials" } : undefined;
    case "https_redirect":
      return port.protocol === "http" ? { ...named, kind: "elsewhere" } : undefined;
    case "nginx_server":
    case "nginx_location":
      return hasDecidingDirective(step) ? { ...named, kind: "own rule" } : undefined;
  }
  if (name === "respond" && Number(values["status"]) >= 400) return { ...named, kind: "closed" };
  const decide = REQUEST_STEPS.get(name);
  if (decide !== undefined) return { ...named, kind: "request", decide: (request) => decide(values, request, port) };
  if (hasStepTrait(name, "callsService")) return { ...named, kind: "auth service" };
  if (hasStepTrait(name, "credential")) return { ...named, kind: "credentials" };
  const passes = !data.isGuard(step) || hasStepTrait(name, "limit") || PASSING_GUARDS.test(name);
  return passes ? undefined : { ...named, kind: "own rule", identifiesClient: data.identifiesClient(step) };
}

/** Replaces the steps that hold those of one entry point with their content. */
const selectForPort = (steps: readonly Step[], { data, portName }: StepContext): Step[] =>
  steps.flatMap((step) => {
    if (!/^port_(guards|filters)$/.test(step.name)) return step;
    const [port, chain = ""] = decodeStep(step.text).values;
    return port === portName ? data.steps(chain) : [];
  });

/** The gates of a chain, in the order in which they run. Access checks run at the next `authorize` step. */
export function listStepGates(chain: readonly Step[], context: StepContext): Gate[] {
  const steps = selectForPort(chain, context);
  const header = steps.find(({ name }) => name === "client_header")?.fields["name"];
  const lastCheck = steps.findLastIndex((step) => context.data.isAccessCheck(step) || step.name === "authorize");
  const gates: Gate[] = [];
  let pending: Check[] = [];
  for (const [index, step] of steps.entries()) {
    const check = toCheck(step, context, header);
    if (check !== undefined && context.data.isAccessCheck(step)) pending.push(check);
    else if (check !== undefined) gates.push([check]);
    if (pending.length === 0 || (step.name !== "authorize" && index !== lastCheck)) continue;
    gates.push(...(step.fields["satisfy"] === "any" ? [pending] : pending.map((each) => [each])));
    pending = [];
  }
  return gates;
}

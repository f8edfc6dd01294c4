/** Lists the gates of a route on one of its ports: those of the handshake, the frontend, the steps and the backends. */
import { getOrInsert } from "../../engine/plan/index.ts";
import { NO_GUARDS, type PathVerdict } from "./ambiguity.ts";
import type { Check, Gate } from "./checks.ts";
import type { Handshake } from "./handshake.ts";
import { type AddressList, fromCidr, fromPattern, type Network, readAddressLists } from "./maps/address-lists.ts";
import { type ConfigRules, findOwnRules, type OwnRule } from "./maps/config-rules.ts";
import { type RouteData, stepsOfFlags } from "./maps/route-data.ts";
import { hasStepTrait } from "./maps/step-descriptions.ts";
import type { Port } from "./ports.ts";
import { hasFlag, isErrorBackend, ownPodPortOf, type Route } from "./routes.ts";
import { isChallenge, listStepGates } from "./step-checks.ts";

/** A route as the clients of one port meet it. */
export interface Passage {
  readonly route: Route;
  readonly port: Port;
  readonly portName: string | undefined;
  readonly handshake: Handshake | undefined;
  /** Those that get requests. */
  readonly backends: readonly string[];
  /** The path of the request. An ACME challenge is never redirected to HTTPS. */
  readonly path: string;
  readonly pathVerdict: PathVerdict;
}

const CLIENT_LIST_RULE = /set-var\(txn\.client_list,ifnotset\) str\((?<name>[^)]+)\) if (?<negation>!?)/;
/** The address lists of TLS passthrough and of IngressRouteTCPs are rules in their backends. */
const LIST_RULE = /^tcp-request content reject (?<test>if|unless) (?<acl>allowlist|denylist|haptic_allowed_\d+)(?: |$)/;
const ENTRY_POINT_REDIRECT = / code 308 if \{ var\(txn\.scheme\) -m str http \}(?:.*haptic_port\) -m str (\w+))?/;
const CLOSING_RULE = /^(tcp-request content reject|http-request deny deny_status 503)$/;

const CLOSED: Check = { kind: "closed", name: "no_backend", label: "no usable backend" };
const CLIENT_CERTIFICATE: Check = { kind: "credentials", name: "client_certificate", label: "client certificate" };
const WAF: Check = { kind: "request", name: "waf", label: "WAF", decide: () => "unknown" };
const HEALTH_CHECK: Check = { kind: "request", name: "health_check", label: "health check", decide: () => "unknown" };
const NGINX_BLOCK_LIST: Check = {
  kind: "block list",
  name: "nginx_blocked",
  label: "blocked clients",
  list: undefined,
};

const checkAmbiguousPath = (outcome: "refused" | "unknown"): Check => ({
  kind: "request",
  name: "ambiguous_path",
  label: "ambiguous path",
  decide: () => outcome,
});

/** A guard of another route sees the reading of the path that selects that route. */
const withPath = (check: Check, path: string): Check =>
  check.kind === "request" ? { ...check, decide: (request) => check.decide({ ...request, path }) } : check;

export function frontendOf(port: Port, hasOwnAddress: boolean): string {
  if (!hasOwnAddress && port.isOffloaded === true) return "http";
  if (!hasOwnAddress) {
    return { http: "http", https: "https", tls: "ssl-tcp", tcp: `haptic-entry-${port.port}` }[port.protocol];
  }
  return `gateway-${port.protocol === "https" ? "http" : port.protocol}`;
}

export const appliesTo = ({ flag }: OwnRule, route: Route | undefined): boolean =>
  flag === undefined || (route !== undefined && hasFlag(route, flag));

/** Bundled rules that answer some requests for all routes: a Traefik entry point's redirect, and ingress-nginx's probe. */
function listFrontendReplies(lines: readonly string[], { port, portName, path }: Passage): Gate[] {
  return lines.flatMap((line): Gate[] => {
    if (line.startsWith("acl health_check ") && line.split(" ").at(-1)!.replaceAll(/["']/g, "") === path) {
      return [[HEALTH_CHECK]];
    }
    const [redirect, onlyOn = portName] = ENTRY_POINT_REDIRECT.exec(line) ?? [];
    const isRedirected = redirect !== undefined && onlyOn === portName && port.protocol === "http";
    return isRedirected && !isChallenge(path)
      ? [[{ kind: "elsewhere", name: "https_redirect", label: "HTTPS redirect" }]]
      : [];
  });
}

const toOwnCheck = ({ action }: OwnRule, section: string): Check => ({
  kind: "own rule",
  name: "own_rule",
  label: `${action} in ${section}`,
});

/** Reads the lines of SourceACL in base/route/addresses.yaml. A converter after `src` hides the IPv4 clients. */
function readAcl(lines: readonly string[], name: string): Network[] {
  return lines.flatMap((line) => {
    const cidr = line.slice(line.lastIndexOf(" ") + 1);
    if (line.startsWith(`acl ${name} src,`)) return fromCidr(cidr);
    return line.startsWith(`acl ${name} src `) ? fromPattern(cidr) : [];
  });
}

/** An operator's list can be very long, and only a request's verdict needs the addresses of a block list. */
function readLazily(readCidrs: () => Iterable<string>): AddressList {
  let networks: readonly Network[] | undefined;
  return {
    get networks() {
      return (networks ??= [...readCidrs()].flatMap(fromPattern));
    },
    exceptions: [],
  };
}

function listBackendChecks(lines: readonly string[]): Check[] {
  return lines.flatMap((line): Check[] => {
    if (CLOSING_RULE.test(line)) return [CLOSED];
    const { test, acl } = LIST_RULE.exec(line)?.groups ?? {};
    if (acl === undefined) return findOwnRules([line]).map((rule) => toOwnCheck(rule, "the backend"));
    const list = { networks: readAcl(lines, acl), exceptions: readAcl(lines, `not-${acl}`) };
    if (test === "if") return [{ kind: "block list", name: "deny", label: "deny list", list }];
    return [{ kind: "allow list", name: "allow", label: "allow list", list }];
  });
}

export class GateReader {
  readonly #data: RouteData;
  readonly #rules: ConfigRules;
  readonly #clientLists = new Map<string, Check>();
  readonly #frontendChecks = new Map<string, readonly Check[]>();
  #addressLists: ReadonlyMap<string, AddressList> | undefined;

  constructor(data: RouteData, rules: ConfigRules) {
    this.#data = data;
    this.#rules = rules;
  }

  readonly #findAddressList = (id: string): AddressList | undefined =>
    (this.#addressLists ??= readAddressLists(this.#data.readMap("address-lists"))).get(id);

  /**
   * client-lists.map has the lists that lack addresses. Their source may answer at any time, or a render from files or
   * for a tenant just could not read it, so they never count as closing a route.
   */
  readonly #checkClientList = (listName: string, action: string): Check =>
    getOrInsert(this.#clientLists, listName, () => {
      const state = this.#data.readMap("client-lists").get(listName);
      const isUnavailable = state === "missing" || (state !== undefined && action === "allow");
      const map = `client-list-${listName}${action === "allow" ? ".allow" : ""}`;
      return {
        name: "client_list",
        label: `client ${action} list ${listName}`,
        kind: action === "allow" ? "allow list" : "block list",
        list: isUnavailable ? undefined : readLazily(() => this.#data.readMap(map).keys()),
      };
    });

  /** The operator's lists for all routes. */
  #listFrontendChecks(frontend: string): readonly Check[] {
    return getOrInsert(this.#frontendChecks, frontend, () =>
      this.#rules.ofFrontend(frontend).lines.flatMap((line) => {
        if (line.endsWith(" 403 if nginx_blocked")) return NGINX_BLOCK_LIST;
        const { name, negation } = CLIENT_LIST_RULE.exec(line)?.groups ?? {};
        if (name === undefined) return [];
        return { ...this.#checkClientList(name, negation === "!" ? "allow" : "deny"), isGlobal: true };
      }),
    );
  }

  /** A request needs to pass only the backend that it gets, so backends that differ leave the answer open. */
  #listBackendGates(backends: readonly string[]): Gate[] {
    const usable = backends.map((name) =>
      isErrorBackend(name) ? [CLOSED] : listBackendChecks(this.#rules.ofBackend(name)),
    );
    const [first = [CLOSED], ...others] = usable.filter((checks) => !checks.includes(CLOSED));
    const isUniform = others.every((checks) => JSON.stringify(checks) === JSON.stringify(first));
    return isUniform
      ? first.map((check) => [check])
      : [[{ kind: "own rule", name: "own_rule", label: "rules of a backend" }]];
  }

  list(passage: Passage): Gate[] {
    const { route, port, portName, handshake, backends, path, pathVerdict } = passage;
    const data = this.#data;
    const frontend = frontendOf(port, ownPodPortOf(route) !== undefined);
    const ownRules = this.#rules.ofFrontend(frontend).own.filter((rule) => appliesTo(rule, route));
    const isExempt = ({ name }: Check): boolean => name === "client_list" && hasFlag(route, "acme-challenge");
    const context = {
      data,
      port,
      portName,
      findAddressList: this.#findAddressList,
      checkClientList: this.#checkClientList,
    };
    const ofSteps = (steps: Route["steps"], seenPath = path): Gate[] =>
      listStepGates(steps, context).filter(([check]) => check?.kind !== "elsewhere" || !isChallenge(seenPath));
    const added = typeof pathVerdict === "string" ? NO_GUARDS : pathVerdict;
    const flags = route.flags + added.flags;
    const ofOtherRoutes = added.chains.flatMap((other) =>
      ofSteps(other.steps, other.path).map((gate) => gate.map((check) => withPath(check, other.path))),
    );
    // The steps of a route with passthrough apply to its plain HTTP requests.
    const isPassedThrough = port.protocol === "tls" && route.listener === undefined;
    const ofRoute = isPassedThrough
      ? []
      : [...ofSteps(stepsOfFlags(flags)), ...ofOtherRoutes, ...ofSteps(data.steps(route.chain))];
    const alwaysAnswers = !isPassedThrough && route.steps.some(({ name }) => hasStepTrait(name, "alwaysAnswers"));
    const filters = route.listener?.filters;
    return [
      ...(handshake?.clientCa?.isRequired === true ? [[CLIENT_CERTIFICATE]] : []),
      ...ownRules.map((rule) => [toOwnCheck(rule, `frontend ${frontend}`)]),
      ...listFrontendReplies(this.#rules.ofFrontend(frontend).replies, passage),
      ...ofSteps(data.steps(filters?.chain ?? "")),
      ...(typeof pathVerdict === "string" ? [[checkAmbiguousPath(pathVerdict)]] : []),
      ...this.#listFrontendChecks(frontend).flatMap((check) => (isExempt(check) ? [] : [[check]])),
      ...(flags.includes(",waf=") ? [[WAF]] : []),
      ...ofRoute,
      ...(alwaysAnswers ? [] : this.#listBackendGates(backends)),
    ];
  }
}

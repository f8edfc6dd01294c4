/** Converts one path of an Ingress to the rules of an HTTPRoute. */
import { decodeChain } from "../../common/route-format.ts";
import type { Json, JsonMap } from "../../config/index.ts";
import { take, takeCORS, takeHeaderFilters, takeHostRewrite } from "./filters.ts";
import type { Installation } from "./installation.ts";
import type { PathMatch } from "./matches.ts";
import { type Placement, Placer, type Settings } from "./placement.ts";
import { portsOf } from "./stand-ins.ts";
import { append, convertRewrite, convertSnippets, decodeSteps, type Step } from "./steps.ts";
import { type Filter, type IngressBackend, type IngressRoute, type Style, Unconvertible } from "./types.ts";

export interface Rule {
  readonly matches: readonly JsonMap[];
  readonly filters: readonly Filter[];
  readonly backendRefs: readonly JsonMap[];
  readonly policy: JsonMap;
  readonly isDefaultPolicy?: boolean;
}

/** Rules for some hosts, with what their HTTPRoute needs. */
export interface Draft {
  readonly hosts: readonly string[];
  /** The listeners to attach to. */
  readonly scheme: "http" | "https" | "any";
  readonly rules: readonly Rule[];
  readonly annotations: Placement["annotations"];
  /** The entries of the ConfigMap for `auth-headers-configmap`. */
  readonly authHeaders?: Readonly<Record<string, string>>;
}

const ROOT: PathMatch = { type: "PathPrefix", value: "/" };
const NO_ACTION = { filters: [], backendRefs: [], policy: {} };

function redirectDraft(
  hosts: readonly string[],
  scheme: Draft["scheme"],
  path: PathMatch,
  to: JsonMap,
  others: readonly Filter[] = [],
): Draft {
  const filters = [...others, { type: "RequestRedirect", requestRedirect: to }];
  return { hosts, scheme, annotations: {}, rules: [{ ...NO_ACTION, matches: [{ path }], filters }] };
}

export const isRoot = ({ match, path }: IngressRoute): boolean =>
  path === "/" && match !== "exact" && match !== "regex";
export const listOf = ({ settings }: IngressRoute, name: string): string[] => (settings[name]?.value ?? []) as string[];

/** The route's host and its aliases. */
export const hostsOf = (route: IngressRoute): string[] => [...new Set([route.host, ...listOf(route, "host-alias")])];

/** The hosts that redirect to the route's. */
export function redirectingHosts(route: IngressRoute): string[] {
  const { host, settings } = route;
  if (host === "" || host.startsWith("*")) return [];
  const twin = host.startsWith("www.") ? host.slice(4) : `www.${host}`;
  return [...listOf(route, "redirect-from"), ...(settings["apex-www-redirect"]?.value ? [twin] : [])];
}

export const redirectsToHTTPS = ({ flags, steps }: IngressRoute): boolean =>
  flags.includes("https-redirect") || decodeChain(steps).some(({ name }) => name === "https_redirect");

export class RuleConverter {
  readonly #installation: Installation;
  readonly #placer: Placer;
  readonly #byHost: ReadonlyMap<string, readonly IngressRoute[]>;

  constructor(installation: Installation, byHost: ReadonlyMap<string, readonly IngressRoute[]>) {
    this.#byHost = byHost;
    this.#installation = installation;
    this.#placer = new Placer(installation);
  }

  /** Throws Unconvertible. */
  convert(route: IngressRoute, path: PathMatch, style: Style): Draft[] {
    const settings: Settings = new Map(Object.entries(route.settings));
    const steps = decodeSteps(route, this.#installation.context);
    const hosts = hostsOf(route);
    const drafts = this.#otherPaths(route, settings);
    const scheme = this.#convertHTTPSRedirect(route, settings, style) ? "https" : "any";
    if (scheme === "https") drafts.push(...this.#httpsRedirect(route, path, settings, steps));
    // Without a rule, a path gets 404 anyway.
    if (
      !route.backend &&
      style === "standard" &&
      steps.every(({ name }) => this.#installation.context.routeSteps[name]?.forPods)
    )
      return drafts;
    this.#writeOutDialect(route, settings, steps);
    const rewrite = convertRewrite(settings, steps, path.type === "PathPrefix");
    const filters =
      style === "standard"
        ? [...takeCORS(settings, steps), ...takeHeaderFilters(settings), ...takeHostRewrite(settings, rewrite)]
        : [rewrite ?? []].flat();
    if (!route.backend && !settings.has("fixed-response"))
      for (const [name, value] of Object.entries({ "fixed-response": true, "fixed-response-code": 404 }))
        settings.set(name, { key: name, value, isClusterDefault: false });

    const authHeaders = this.#takeAuthHeaders(route, settings);
    const [namespace = ""] = route.ingress.split("/");
    const { policy: fields, isDefaultPolicy, annotations } = this.#placer.place(settings, namespace, style);
    const policy = route.backend
      ? fields
      : Object.fromEntries(Object.entries(fields).filter(([name]) => name !== "backend"));
    const rules = this.#targets(route).map(({ headers, backendRefs }) => {
      return { matches: [{ path, ...(headers && { headers }) }], filters, backendRefs, policy, isDefaultPolicy };
    });
    return [{ hosts, scheme, rules, annotations, ...(authHeaders && { authHeaders }) }, ...drafts];
  }

  #httpsRedirect(route: IngressRoute, path: PathMatch, settings: Settings, steps: readonly Step[]): Draft[] {
    const { sslRedirect, publicPorts } = this.#installation.context;
    const port = take<number>(settings, "https-redirect-port") ?? publicPorts.https;
    const statusCode = Number(take(settings, "https-redirect-code") ?? sslRedirect.code);
    // A snippet's response headers are on the redirect too.
    const ofSnippets: Settings = new Map();
    convertSnippets(ofSnippets, steps, this.#installation.context);
    const headers = takeHeaderFilters(ofSnippets).filter(({ type }) => type === "ResponseHeaderModifier");
    if (this.#isRedirectedByRoot(route)) return [];
    const to = { scheme: "https", ...(port !== 443 && { port }), statusCode };
    return [redirectDraft(hostsOf(route), "http", path, to, headers)];
  }

  /** If all paths of a host redirect to HTTPS, the redirect of `/` covers the others. */
  #isRedirectedByRoot(route: IngressRoute): boolean {
    const all = this.#byHost.get(route.host)!;
    const root = all.find(isRoot);
    if (root === undefined || root === route || hostsOf(route).some((host) => !hostsOf(root).includes(host)))
      return false;
    const hasSnippet = ({ flags }: IngressRoute): boolean => flags.includes("nginx-snippet");
    const isAlike = root.ingress === route.ingress || !(hasSnippet(root) || hasSnippet(route));
    return isAlike && all.every(({ flags }) => flags.includes("https-redirect"));
  }

  /** The redirects that annotations add for hosts and paths without a rule. */
  #otherPaths(route: IngressRoute, settings: Settings): Draft[] {
    const statusCode = Number(settings.get("redirect-from-code")?.value ?? 308);
    const drafts = redirectingHosts(route)
      .filter((host) => !this.#byHost.has(host))
      .map((host) => redirectDraft([host], "any", ROOT, { hostname: route.host, statusCode }));
    const redirects = [
      ["root-redirect", "root-redirect", "Exact", undefined],
      ["default-backend-redirect", "temporary-redirect", "PathPrefix", "default-backend-redirect-code"],
    ] as const;
    for (const [from, to, type, code] of this.#byHost.get(route.host)!.some(isRoot) ? [] : redirects) {
      const [location, status] = [settings.get(from), code && settings.get(code)];
      if (location === undefined) continue;
      const own: Settings = new Map([[to, { ...location, isClusterDefault: false }]]);
      if (status !== undefined) own.set(`${to}-code`, { ...status, isClusterDefault: false });
      const { annotations } = this.#placer.place(own, "", "annotations");
      const rules = [{ ...NO_ACTION, matches: [{ path: { type, value: "/" } }] }];
      drafts.push({ hosts: [route.host], scheme: "any", rules, annotations });
    }
    for (const name of settings.keys())
      if (/^(host-alias$|apex-www-|redirect-from|default-backend-redirect|canary)/.test(name)) settings.delete(name);
    return drafts;
  }

  /** Returns whether the redirect becomes a route of the HTTP listener. Otherwise it stays an annotation. */
  #convertHTTPSRedirect(route: IngressRoute, settings: Settings, style: Style): boolean {
    const { routeDefaults = {}, trustedProxies } = this.#installation.context;
    const [isOn, isInherited] = [redirectsToHTTPS(route), String(routeDefaults["https-redirect"]) === "true"];
    for (const name of ["https-redirect", "https-redirect-tls-hosts"]) settings.delete(name);
    // Behind a proxy that ends TLS, the HTTP listener also gets the requests that must not be redirected.
    if (isOn && !isInherited && style === "standard" && trustedProxies.length === 0) return true;
    if (isOn !== isInherited)
      settings.set("https-redirect", { key: "https-redirect", value: isOn, isClusterDefault: false });
    if (!isOn) for (const name of ["https-redirect-code", "https-redirect-port"]) settings.delete(name);
    return false;
  }

  /** States what a dialect does without being asked. */
  #writeOutDialect(route: IngressRoute, settings: Settings, steps: readonly Step[]): void {
    const set = (name: string, value: Json): unknown =>
      settings.set(name, { key: name, value, isClusterDefault: false });
    convertSnippets(settings, steps, this.#installation.context);
    const protocol = settings.get("backend-protocol");
    if (settings.get("backend-tls")?.value === true && !settings.get("backend-verify")?.value) {
      set("backend-protocol", `${(protocol?.value as string | undefined)?.slice(0, 2) ?? "h1"}-ssl`);
      settings.delete("backend-tls");
    }
    if ((settings.get("backend-protocol")?.value as string | undefined)?.endsWith("-ssl") !== true)
      for (const name of ["backend-ciphers", "backend-ciphersuites", "backend-ssl-protocols"]) settings.delete(name);
    // An Ingress limits the cookie to its path.
    if (settings.has("affinity") && !settings.has("session-cookie-path") && /^\/[-.~\w/]+$/.test(route.written))
      set("session-cookie-path", route.written.replace(/\/$/, ""));
    if (!route.isNginx) return;
    set("nginx-compatible", true);
    if (settings.has("affinity") && redirectsToHTTPS(route)) set("session-cookie-secure", true);
    if (steps.some(({ name, fields }) => name === "remove_request_header" && /^authorization$/i.test(fields["name"]!)))
      append(settings, "request-remove-header", "auth-secret", "Authorization");
  }

  #takeAuthHeaders({ authHeaders }: IngressRoute, settings: Settings): Draft["authHeaders"] {
    const url = settings.get("auth-url");
    if (/^[^/]+\/\/\$/.test((url?.value as string | undefined) ?? ""))
      throw new Unconvertible(
        `${url!.key}: a route cannot ask its own host. Name the auth service's Service in the URL.`,
      );
    settings.delete("auth-snippet");
    if (!authHeaders || url === undefined) return undefined;
    const configMap = this.#installation.find("ConfigMap", take<string>(settings, "auth-headers-configmap") ?? "");
    return { ...(configMap?.["data"] as object), ...authHeaders };
  }

  #backendRef({ ingress }: IngressRoute, { service }: IngressBackend): JsonMap {
    const ports = portsOf(this.#installation.find("Service", `${ingress.split("/")[0]}/${service?.name}`));
    const port = service?.port?.number ?? ports.find(({ name }) => name === service?.port?.name)?.port;
    if (service !== undefined && port !== undefined) return { name: service.name, port };
    const problem =
      service === undefined ? "A backend is not a Service" : `The number of port ${service.port?.name} is unknown`;
    throw new Unconvertible(
      `${problem}. ${service === undefined ? "Convert it by hand" : `Add Service ${service.name} to the input`}.`,
    );
  }

  /** A canary becomes rules with header matches, followed by one with weights. */
  #targets(route: IngressRoute): { headers?: JsonMap[]; backendRefs: JsonMap[] }[] {
    if (!route.backend) return [{ backendRefs: [] }];
    const main = this.#backendRef(route, route.backend);
    if (!route.canary) return [{ backendRefs: [main] }];
    const [canary, own] = [this.#backendRef(route, route.canary.path.backend), route.canary.settings];
    if (route.settings["affinity"] !== undefined && own["canary-sticky"] !== false)
      throw new Unconvertible(`The canary ${route.canary.name} is sticky. Use sessionPersistence with weights.`);
    const { "canary-by-header": name, "canary-by-header-value": value, "canary-by-header-pattern": pattern } = own;
    const on = (header: JsonMap, backend: JsonMap) => ({ headers: [header], backendRefs: [backend] });
    const both = (header: (word: string) => JsonMap) => [on(header("always"), canary), on(header("never"), main)];
    const targets = [];
    if (name && value) targets.push(on({ name, value }, canary));
    else if (name && pattern)
      targets.push(on({ type: "RegularExpression", name, value: `.*(?:${pattern as string}).*` }, canary));
    else if (name) targets.push(...both((word) => ({ name, value: word })));
    const cookie = (own["canary-by-cookie"] as string | undefined)?.replaceAll(".", "[.]");
    if (cookie !== undefined)
      targets.push(
        ...both((word) => ({
          type: "RegularExpression",
          name: "Cookie",
          value: `(.*[;,] *)?${cookie}=${word}([;,].*)?`,
        })),
      );
    const total = Number(own["canary-weight-total"] ?? 100);
    const weight = Math.min(Number(own["canary-weight"] ?? 0), total);
    return [
      ...targets,
      {
        backendRefs: [
          { ...main, weight: total - weight },
          { ...canary, weight },
        ],
      },
    ];
  }
}

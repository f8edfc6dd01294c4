/**
 * The routes of one plan, and which of them a request meets. The table is read from the files that HAProxy loads, so it
 * also works on published ones. It computes everything but the list of routes on first use.
 */
import { parseRouteId, spellKind } from "../../common/route-format.ts";
import { getOrInsert, type RenderPlan } from "../../engine/plan/index.ts";
import { type Access, summarizeAccess } from "./access.ts";
import { NO_GUARDS, type PathVerdict } from "./ambiguity.ts";
import { CertificateIndex, type OfferedCertificate } from "./certificates.ts";
import { type Gate, judgeRequest, listUnrestrictedFamilies, type Verdict } from "./checks.ts";
import { type Choice, listChoices } from "./choices.ts";
import { GateReader } from "./gates.ts";
import { describeHandshake, type Handshake } from "./handshake.ts";
import { listCoveringNames } from "./hosts.ts";
import { ConfigRules } from "./maps/config-rules.ts";
import { type ForEach, forEachSliced } from "./maps/plan-text.ts";
import { RouteData } from "./maps/route-data.ts";
import { type Match, Matcher } from "./match.ts";
import { findPassthrough, isDecrypting, passesThrough, readBarePassthroughs } from "./passthrough.ts";
import { type Port, Ports, type TableSettings } from "./ports.ts";
import { normalizeRequest, type TableRequest } from "./request.ts";
import { crtListOf, readCustomRoutes, readRoutes, type Route, servesHost } from "./routes.ts";

/** By `CRT_LIST HOST` of the most specific routes that cover them, the names that have a certificate and no route. */
function groupCertifiedNames(routes: readonly Route[], certificates: CertificateIndex): Map<string, string[]> {
  const served = new Set(routes.map((route) => `${crtListOf(route)} ${route.host}`));
  const groups = new Map<string, string[]>();
  for (const { name, crtList } of certificates.listNames()) {
    const host = listCoveringNames(name, "any depth").find((each) => served.has(`${crtList} ${each}`));
    if (name !== "*" && host !== undefined && host !== name) {
      getOrInsert(groups, `${crtList} ${host}`, () => []).push(name);
    }
  }
  return groups;
}

export class RouteTable {
  readonly plan: RenderPlan;
  readonly data: RouteData;
  readonly certificates: CertificateIndex;
  readonly #routes: Route[] = [];
  readonly #entries: Route[] = [];
  readonly #ports: Ports;
  readonly #handshakes = new Map<string, Handshake | undefined>();
  #certifiedNames: ReadonlyMap<string, readonly string[]> | undefined;
  #lazyMatcher: Matcher | undefined;
  #lazyRules: ConfigRules | undefined;
  #lazyGates: GateReader | undefined;

  private constructor(plan: RenderPlan, settings: TableSettings) {
    this.plan = plan;
    this.data = new RouteData(plan);
    this.certificates = new CertificateIndex(settings);
    this.#ports = new Ports(settings);
  }

  /** `settings` is the `extraContext` that the plan was rendered with. */
  static of(plan: RenderPlan, settings: TableSettings = {}): RouteTable {
    const table = new RouteTable(plan, settings);
    table.#read().forEach(() => {});
    return table;
  }

  /** Like `of`, but in time slices, so that the controller's event loop keeps running. */
  static async load(plan: RenderPlan, settings: TableSettings, forEach: ForEach = forEachSliced): Promise<RouteTable> {
    const table = new RouteTable(plan, settings);
    await forEach(table.#read(), () => {});
    return table;
  }

  *#read(): Generator<undefined> {
    const { plan, data } = this;
    // On the shared address, the maps also have the routes that wait for a host or have handed it over.
    const servers = new Map<string, string>();
    for (const map of ["shared-hosts", "shared-challenges"]) {
      for (const { key, value } of data.entries(map)) yield void servers.set(key, value);
    }
    const isServed = ({ host, path, listener }: Route): boolean => {
      const own = listener === undefined ? "Ingress" : listener.server;
      return own === undefined || (servers.get(host + path) ?? servers.get(host) ?? own) === own;
    };
    const add = (route: Route | undefined): undefined => {
      if (route === undefined) return;
      this.#entries.push(route);
      if (route.entry.isGrpcCopy !== true && isServed(route)) this.#routes.push(route);
    };
    const routes = data.hasRouteModel ? readRoutes(data, this.#ports.listeners) : readCustomRoutes(plan, data);
    for (const route of routes) yield add(route);
    for (const route of readBarePassthroughs(data, this.#routes)) yield add(route);
    yield* this.certificates.read(plan);
  }

  get #matcher(): Matcher {
    this.#lazyMatcher ??= new Matcher({
      data: this.data,
      rules: this.#rules,
      ports: this.#ports,
      entries: this.#entries,
    });
    return this.#lazyMatcher;
  }

  get #rules(): ConfigRules {
    return (this.#lazyRules ??= new ConfigRules(this.plan, this.data.read("haproxy.cfg")));
  }

  /** One for each host, match and Gateway listener. An Ingress's route stands for both HTTP and HTTPS. */
  get routes(): readonly Route[] {
    return this.#routes;
  }

  /** All entries of the maps: also those that wait for a shared host, and the copies for gRPC calls. */
  get entries(): readonly Route[] {
    return this.#entries;
  }

  /** `Kind namespace/name`, or "" if neither the route nor its backend names an object. */
  ownerOf({ id, backend }: Route): string {
    const { kind, namespace, name } = parseRouteId(id);
    if (name === undefined) return this.plan.backends.get(backend)?.origin ?? "";
    return `${spellKind(kind)} ${namespace ? `${namespace}/` : ""}${name}`;
  }

  /** The backends with the pods, and their shares of the requests. */
  backendsOf(
    { backend, steps }: Pick<Route, "backend" | "steps">,
    hasEndpoints: (backend: string) => boolean = () => true,
  ): Choice[] {
    return listChoices(this.data, backend, steps, hasEndpoints);
  }

  /** All ports that may have a route. */
  listPorts(): Port[] {
    return this.#ports.list();
  }

  /** The ports on which the route gets requests, HTTPS first. */
  portsOf(route: Route): Port[] {
    return this.#ports.ofRoute(route, passesThrough(this.data, route));
  }

  #findHandshake(host: string, crtList: string): Handshake | undefined {
    return getOrInsert(this.#handshakes, `${crtList} ${host}`, () =>
      describeHandshake(this.certificates.find(host, crtList), this.#rules, this.data),
    );
  }

  /** The handshake of a client that names the host on a TLS port. Undefined if it fails, or if a pod makes it. */
  findHandshake({ podPort, host }: Pick<TableRequest, "podPort" | "host">): Handshake | undefined {
    const portName = this.#ports.findName(podPort);
    if (portName !== undefined) {
      const backend = portName === "https" ? findPassthrough(this.data, host) : undefined;
      return backend === undefined || isDecrypting(backend) ? this.#findHandshake(host, "") : undefined;
    }
    const listener = this.#ports.findListener(host, podPort);
    const crtList = listener === undefined ? `gateway-https-${podPort}.list` : listener.crtList;
    return crtList === undefined ? undefined : this.#findHandshake(host, crtList);
  }

  #endsTls(route: Route, { protocol, isOffloaded }: Port): boolean {
    if (protocol !== "tls") return protocol === "https" && isOffloaded !== true;
    if (route.listener !== undefined) return route.listener.crtList !== undefined;
    return isDecrypting(findPassthrough(this.data, route.host) ?? "");
  }

  /** Undefined if HAProxy ends no TLS for the route, or has no certificate. `host` may be one below its wildcard. */
  handshakeOf(route: Route, host = route.host): Handshake | undefined {
    const endsTls = this.portsOf(route).some((port) => this.#endsTls(route, port));
    return endsTls ? this.#findHandshake(host, crtListOf(route)!) : undefined;
  }

  /** The certificates for the route's host, without the cost of reading haproxy.cfg. */
  certificatesOf(route: Route, host = route.host): OfferedCertificate[] {
    const crtList = crtListOf(route);
    return crtList === undefined || (crtList === "" && route.match === "stream")
      ? []
      : this.certificates.find(host, crtList);
  }

  /** The names below the route's wildcard that have a certificate, and no more specific route. */
  listCertifiedNames(route: Route): readonly string[] {
    if (route.host !== "" && !route.host.startsWith("*")) return [];
    if (route.listener !== undefined && this.portsOf(route)[0]!.protocol === "http") return [];
    this.#certifiedNames ??= groupCertifiedNames(this.#routes, this.certificates);
    return (
      this.#certifiedNames.get(`${crtListOf(route)} ${route.host}`)?.filter((name) => servesHost(route, name)) ?? []
    );
  }

  #listGates(
    route: Route,
    port: Port,
    { host, path }: Pick<Route, "host" | "path">,
    pathVerdict: PathVerdict = NO_GUARDS,
  ): Gate[] {
    const isPassedThrough =
      port.protocol === "tls" && route.listener === undefined && route.entry.map !== "ssl-streams";
    const used = this.backendsOf(route).filter(({ isUnused }) => isUnused !== true);
    this.#lazyGates ??= new GateReader(this.data, this.#rules);
    return this.#lazyGates.list({
      route,
      port,
      portName: this.#ports.findName(port.podPort),
      handshake: this.#endsTls(route, port) ? this.#findHandshake(host, crtListOf(route)!) : undefined,
      backends: isPassedThrough ? [findPassthrough(this.data, route.host)!] : used.map(({ name }) => name),
      path,
      pathVerdict,
    });
  }

  /** Whether the route is open to everyone, and the checks that decide it. */
  accessOf(route: Route): Access {
    if (!this.data.hasRouteModel) {
      return { open: "unknown", checks: [[{ kind: "own rule", label: "custom templates" }]] };
    }
    return summarizeAccess(this.portsOf(route).map((port) => this.#listGates(route, port, route)));
  }

  /**
   * `4` and `6`, for each address family whose clients no guard of the route selects from. Unlike `accessOf`, it trusts
   * an auth service, and ignores the operator's rules and lists for all routes.
   */
  listUnrestrictedFamilies(route: Route, port: Port): string[] {
    return listUnrestrictedFamilies(this.#listGates(route, port, route));
  }

  /** The route that gets a request. */
  match(request: TableRequest): Match {
    return this.#matcher.match(normalizeRequest(request));
  }

  /**
   * What happens to a request that has no credentials. It is `served` if it passes all checks, even if the backend has
   * no ready pod. A path that applications read in several ways must also pass the guards of the other readings.
   */
  judge(tableRequest: TableRequest): Match & Verdict {
    const request = normalizeRequest(tableRequest);
    const match = this.#matcher.match(request);
    const { route, port } = match;
    if (match.unknown !== undefined) return { ...match, outcome: "unknown" };
    if (route === undefined || port === undefined) {
      const hasOwnRules = this.#matcher.listOwnRules(request.podPort, match).length > 0;
      return { ...match, outcome: hasOwnRules ? "unknown" : "refused" };
    }
    const lacksCertificate = this.#endsTls(route, port) && this.findHandshake(request) === undefined;
    if (lacksCertificate) return { ...match, outcome: "refused" };
    const resolved = { ...request, path: request.readings?.resolved ?? request.path };
    const gates = this.#listGates(route, port, resolved, this.#matcher.judgePath(request, route, port));
    return { ...match, ...judgeRequest(gates, resolved) };
  }
}

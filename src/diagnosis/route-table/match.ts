/** Finds the route and the port of a request. */
import { judgePath, NO_GUARDS, type PathVerdict } from "./ambiguity.ts";
import { type Query, UndecidedError } from "./conditions.ts";
import { appliesTo, frontendOf } from "./gates.ts";
import type { ConfigRules, OwnRule } from "./maps/config-rules.ts";
import type { RouteData } from "./maps/route-data.ts";
import { findServer, matchGateway } from "./match-gateway.ts";
import { findOwnScope, matchIngress, matchPath } from "./match-ingress.ts";
import { findPassthrough, matchPassthrough } from "./passthrough.ts";
import type { Port, Ports } from "./ports.ts";
import type { NormalRequest } from "./request.ts";
import { RouteIndex } from "./route-index.ts";
import { ownPodPortOf, type Route } from "./routes.ts";
import { mayRouteAgain } from "./step-checks.ts";

export interface Match {
  /** Undefined if no route matches. With `unknown`, it is the one that the maps alone give. */
  readonly route: Route | undefined;
  /** The route's port, with the protocol of this request. */
  readonly port?: Port | undefined;
  /** Why the table cannot tell the route. */
  readonly unknown?: string;
}

export interface MatcherDeps {
  readonly data: RouteData;
  readonly rules: ConfigRules;
  readonly ports: Ports;
  readonly entries: readonly Route[];
}

export class Matcher {
  readonly #deps: MatcherDeps;
  readonly #index: RouteIndex;

  constructor(deps: MatcherDeps) {
    this.#deps = deps;
    this.#index = new RouteIndex(deps.entries);
  }

  #findRoute(request: NormalRequest): Match {
    const { data, rules, ports, entries } = this.#deps;
    const { host, podPort } = request;
    const portName = ports.findName(podPort);
    const shared = ports.findShared(podPort);
    const isOffloaded = rules.isOffloaded(podPort);
    const onPort = (route: Route | undefined, passesThrough = false): Match => {
      const port =
        route && ports.ofRoute(route, passesThrough).find((each) => each.podPort === (shared ?? request).podPort);
      if (port === undefined) return { route: undefined };
      return { route, port: isOffloaded ? { ...port, protocol: "https", isOffloaded } : port };
    };
    if (shared?.protocol === "tcp") return onPort(this.#index.get("tcp-ports", portName!));
    if (portName === "https" && !isOffloaded && findPassthrough(data, host) !== undefined) {
      return onPort(matchPassthrough(data, entries, host), true);
    }
    const query = this.#toQuery(request);
    const server = shared && findServer(query);
    if (server === "Ingress") return onPort(matchIngress(this.#index, query));
    const listener = ports.findListener(host, podPort, server);
    return onPort(listener && matchGateway(this.#index, query, listener.id));
  }

  #toQuery(request: NormalRequest): Query {
    const { data, ports } = this.#deps;
    return { ...request, data, portName: ports.findName(request.podPort), ownScope: findOwnScope(data, request.host) };
  }

  /** What the other readings of its path mean for a request that the route gets. */
  judgePath(request: NormalRequest, route: Route, port: Port): PathVerdict {
    if (request.readings === undefined || port.protocol === "tls" || port.protocol === "tcp") return NO_GUARDS;
    const { data, rules } = this.#deps;
    const query = this.#toQuery(request);
    const findRoute = (path: string): Route | undefined =>
      route.listener === undefined
        ? matchPath(this.#index, { ...query, path })
        : matchGateway(this.#index, { ...query, path }, route.listener.id);
    const { lines } = rules.ofFrontend(frontendOf(port, ownPodPortOf(route) !== undefined));
    try {
      return judgePath(route, request.readings, { data, findRoute, lines });
    } catch (error) {
      if (error instanceof UndecidedError) return "unknown";
      throw error;
    }
  }

  /** The rules of users' snippets that the request meets in its frontend. */
  listOwnRules(podPort: number, { route, port }: Match): OwnRule[] {
    const shared = this.#deps.ports.findShared(podPort);
    const known = port ?? shared;
    const frontend = known === undefined ? "gateway-http" : frontendOf(known, shared === undefined);
    return this.#deps.rules.ofFrontend(frontend).own.filter((rule) => appliesTo(rule, route));
  }

  match(request: NormalRequest): Match {
    if (!this.#deps.data.hasRouteModel) return { route: undefined, unknown: "the templates are custom ones" };
    try {
      const match = this.#findRoute(request);
      const rule = this.listOwnRules(request.podPort, match).find(({ diverts }) => diverts);
      if (rule !== undefined) return { ...match, unknown: `a snippet's rule ${rule.action} may divert the request` };
      return mayRouteAgain(match.route?.steps ?? [])
        ? { ...match, unknown: "an NGINX snippet rewrites the path" }
        : match;
    } catch (error) {
      if (error instanceof UndecidedError) return { route: undefined, unknown: error.message };
      throw error;
    }
  }
}

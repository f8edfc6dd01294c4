/** One team's Gateway, routes, policies, Services and Ingresses. It builds objects and predicts no answer. */
import { type Color, endpoints, gateway, httpRoute, ingress, routePolicy, routeRef, service } from "../objects.ts";

/** How an HTTPRoute serves a path. Paths with the same route and rule name share a rule. */
export interface Rule {
  route: string;
  name: string;
  /** Without one, the rule blocks its path. */
  color?: Color;
  policy?: "filter" | "target" | "bodyLimit";
}

export const PATHS = ["/", "/admin", "/api", "/docs", "/team", "/staff", "/upload"];
export const INGRESS_PATHS = ["/", "/api", "/admin"];

const OFFICE = "192.0.2.1";
export const OFFICE_ONLY = { sourceAddress: { allow: [OFFICE] } };

export class Release {
  /** Also the namespace, and the Gateway's name. */
  readonly name: string;
  readonly rules: Record<string, Rule> = {
    "/": { route: "home", name: "home", color: "blue" },
    "/admin": { route: "block", name: "block" },
    "/api": { route: "api", name: "api", color: "green" },
    "/docs": { route: "api", name: "api", color: "green" },
    "/team": { route: "team", name: "team", color: "green", policy: "filter" },
    "/staff": { route: "staff", name: "staff", color: "green", policy: "target" },
  };
  /** The Ingress of each path. That of `/admin` has a guard. */
  readonly ingresses: Record<string, string> = { "/": "home", "/api": "home", "/admin": "admin" };
  readonly services = { blue: "blue", green: "green" };
  /** A listener for the wildcard, and optionally one for the routes' own hostname. */
  listeners = ["wide"];
  /** The policies by their use. Equal names make one policy. */
  readonly policies = { filter: "office", target: "staff" };
  /** Helm puts them on every route. */
  labels: Record<string, string> = {};
  /** The paths that clients request beside `PATHS`. `Ingress /PATH` goes to the host of the Ingresses. */
  furtherPaths: readonly string[] = [];
  /** Objects that the fields above do not describe, by kind and name. */
  readonly #further = new Map<string, object>();
  #serial = 0;

  constructor(name: string) {
    this.name = name;
  }

  get host(): string {
    return `${this.name}.gateway.test`;
  }

  newName(): string {
    return `new-${++this.#serial}`;
  }

  put(object: object): void {
    this.#further.set(`${object.kind} ${object.metadata.name}`, object);
  }

  remove(kind: string, name: string): void {
    this.#further.delete(`${kind} ${name}`);
  }

  route(name: string, rules: object[]): object {
    const spec = { parentRefs: [{ name: this.name, namespace: "default" }], hostnames: [this.host], rules };
    return { ...httpRoute(this.name, name, []), spec };
  }

  pathsWhere(isSelected: (rule: Rule) => boolean): string[] {
    return PATHS.filter((path) => isSelected(this.rules[path] ?? this.rules["/"]!));
  }

  /** The requests that clients repeat, by a name that is the same on every port. */
  requests(gatewayPort: number): [string, string][] {
    return [...PATHS, ...INGRESS_PATHS.map((path) => `Ingress ${path}`), ...this.furtherPaths].map((request) => [
      request,
      request.startsWith("/")
        ? `${this.host}:${gatewayPort}${request}`
        : request.replace("Ingress ", `${this.name}.test`),
    ]);
  }

  /** In the order in which Helm writes them, with each EndpointSlice after its Service. */
  objects(): object[] {
    const services = Object.entries(this.services).flatMap(([color, name]) => [
      service(this.name, name),
      endpoints(this.name, color, name),
    ]);
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: this.name } };
    const labelled = [...this.#routes(), ...this.#further.values()].map((object) => ({
      ...object,
      metadata: { ...object.metadata, labels: { ...object.metadata.labels, ...this.labels } },
    }));
    return [namespace, ...services, ...this.#ingresses(), this.#gateway(), ...this.#policies(), ...labelled];
  }

  #ingresses(): object[] {
    return [...Map.groupBy(INGRESS_PATHS, (path) => this.ingresses[path])].map(([name, paths]) => {
      const settings = paths.includes("/admin") ? { "allowlist-source-range": OFFICE } : {};
      return ingress(this.name, name, paths, settings, { service: this.services.blue });
    });
  }

  #gateway(): object {
    const object = gateway(this.listeners);
    object.metadata.name = this.name;
    for (const [index, listener] of object.spec.listeners.entries()) {
      listener.hostname = index === 0 ? "*.gateway.test" : this.host;
    }
    return object;
  }

  #policies(): object[] {
    const { filter, target } = this.policies;
    const { route, name } = this.rules["/staff"]!;
    const specs = {
      [filter]: OFFICE_ONLY,
      [target]: { ...OFFICE_ONLY, targetRefs: [routeRef(route, name)] },
      ...(this.rules["/upload"] && { limit: { request: { maxBodySize: "1m" } } }),
    };
    return Object.entries(specs).map(([policy, spec]) => routePolicy(this.name, policy, spec));
  }

  #routes(): object[] {
    return [...Map.groupBy(Object.keys(this.rules), (path) => this.rules[path]!.route)].map(([name, paths]) => {
      const rules = [...Map.groupBy(paths, (path) => this.rules[path]!.name).values()].map((each) => this.#rule(each));
      return this.route(name, rules);
    });
  }

  #rule(paths: string[]): object {
    const { route, name, color, policy } = this.rules[paths[0]!]!;
    const matches = paths.map((value) => ({ type: "PathPrefix", value }));
    return httpRoute(this.name, route, matches, {
      name,
      policy: { filter: this.policies.filter, bodyLimit: "limit" }[policy],
      backendRefs: color === undefined ? [] : [{ name: this.services[color], port: 80 }],
    }).spec.rules[0];
  }
}

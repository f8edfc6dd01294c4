/** A tenant's routes on one host, as Ingresses or as HTTPRoutes with policies. It builds objects and predicts no answer. */
import { startGrpcAuth } from "../../../libraries/harness/index.ts";
import { clientEntries, sessionCookie } from "../../../libraries/routes/sessions.ts";
import { jwksUrl, keyPairs, tokenOf } from "../issuer.ts";
import { httpRoute, ingress, listenerPolicy, routePolicy, routeRef, secret } from "../objects.ts";
import { Workloads } from "./workloads.ts";

export const GUARDS = ["office", "apiKey", "jwt", "authService", "signIn"] as const;
export type Guard = (typeof GUARDS)[number];
export type Api = "ingress" | "gateway";

export const OFFICE = { range: "127.0.9.0/24", address: "127.0.9.9" };

/** Credential 0 is always valid. Credentials 1 and 2 replace each other. */
export const TOKENS = [0, 1, 2].map(tokenOf);
const COOKIE_SECRETS = [0, 1, 2].map((index) => String(index).repeat(32));

/** The key sets with credentials 0 and 1, and with 0 and 2. */
const JWKS_URLS = ["/even", "/odd"].map(jwksUrl);

/** The gRPC auth service of all sites. It allows the requests that have this grant. */
export const GRANT = "granted-by-the-service";
const authService = await startGrpcAuth("auth", (request) => (request.includes(GRANT) ? {} : undefined));

/** Settings that change how a request is served, but not whether it is: annotations, policy fields and rule fields. */
export const TUNINGS = [
  [{}, {}],
  [{ "timeout-server": "41s" }, { backend: { timeouts: { server: "41s" } } }],
  [{ "timeout-tunnel": "2h" }, { backend: { timeouts: { tunnel: "2h" } } }],
  [{ "timeout-connect": "7s", "timeout-queue": "9s" }, { backend: { timeouts: { connect: "7s", queue: "9s" } } }],
  [{ retries: "2" }, {}, { retry: { attempts: 2 }, timeouts: { request: "20s" } }],
  [{ "request-buffering": "true" }, { backend: { requestBuffering: true } }],
  [{ "load-balance": "leastconn" }, { backend: { loadBalancing: "leastconn" } }],
  [{ "rate-limit-rps": "100000" }, { rateLimit: { requests: 100_000, period: "1s" } }],
] as const;

/** How a policy attaches to an HTTPRoute: by its filter, or by targeting the route or its rule. */
export const ATTACHMENTS = ["filter", "route", "rule"] as const;

export interface Route {
  /** A leading `=` makes a path exact, and `~` a regular expression. Others are prefixes. */
  paths: string[];
  guards: Guard[];
  service: "web" | "next";
  /** An index into `TUNINGS`. */
  tuning: number;
  /** Default: by the filter. */
  attachments?: (typeof ATTACHMENTS)[number][];
}

const PATH_TYPES = {
  ingress: { "/": "Prefix", "=": "Exact", "~": "ImplementationSpecific" },
  gateway: { "/": "PathPrefix", "=": "Exact", "~": "RegularExpression" },
};
const withoutMark = (path: string): string => path.replace(/^[=~]/, "");

export class Site {
  readonly name: string;
  readonly api: Api;
  readonly routes: Record<string, Route> = {
    home: { paths: ["/"], guards: [], service: "web", tuning: 0 },
    admin: {
      paths: ["/console", "/admin", "/team/users"],
      guards: ["apiKey"],
      service: "web",
      tuning: 0,
      attachments: ["route"],
    },
    staff: { paths: ["/staff"], guards: ["office", "signIn"], service: "web", tuning: 0, attachments: ["rule"] },
    api: { paths: ["/api/v1"], guards: ["jwt", "authService"], service: "web", tuning: 0 },
  };
  /** The guards of all routes: the host's defaults, or the listener's policy. */
  sharedGuards: Guard[] = [];
  sharedTuning = 0;
  /** Whether the auth service gets request bodies. */
  forwardsBody = false;
  readonly rotations = { apiKey: 0, jwt: 0, signIn: 0 };
  /** Whether JWT keys come from a JWKS URL instead of a Secret. */
  fetchesKeys = false;
  /** Another namespace's route on this host. It admits only the office. */
  readonly guestRoute: Pick<Route, "paths" | "service"> = { paths: ["/guest"], service: "web" };
  readonly workloads: Workloads;
  readonly #guest: Workloads;

  /** `name` is also the namespace. */
  static async start(name: string, api: Api): Promise<Site> {
    return new Site(api, await Workloads.start(name, { auth: [authService] }), await Workloads.start(`${name}-guest`));
  }

  constructor(api: Api, workloads: Workloads, guest: Workloads) {
    this.name = workloads.namespace;
    this.api = api;
    this.workloads = workloads;
    this.#guest = guest;
  }

  get host(): string {
    return `${this.name}${this.api === "gateway" ? ".gateway" : ""}.test`;
  }

  /** A session for each Secret or policy that can require one. */
  sessionCookies(credential: number): string {
    const policies = ["admin", "staff", "api"].map((route) => `${this.name}/${route}`).concat(`default/${this.name}`);
    const clients =
      this.api === "ingress"
        ? [`Secret ${this.name}/${this.#secretName("signIn")}`]
        : policies.map((id) => `HAProxyRoutePolicy ${id}`);
    return clients
      .map((client) => sessionCookie(client, this.host, { cookieSecret: COOKIE_SECRETS[credential] }))
      .join("; ");
  }

  /** All objects, each after those that it refers to. */
  objects(): object[] {
    return [
      ...this.workloads.objects(),
      ...this.#guest.objects(),
      ...this.#guestObjects(),
      ...this.#keySetUsers(),
      ...(this.api === "ingress" ? this.#ingresses() : this.#httpRoutes()),
    ];
  }

  /**
   * The first route of a URL answers 503 until its keys arrive, so these keep both URLs in use. No key suits their
   * algorithm, so the edits still load and unload keys.
   */
  #keySetUsers(): object[] {
    return JWKS_URLS.map((url, index) =>
      ingress(
        this.name,
        `keys-${index}`,
        [`/keys-${index}`],
        { "jwt-jwks-url": url, "jwt-algorithm": "ES384" },
        { host: `keys.${this.name}.test` },
      ),
    );
  }

  get #jwksUrl(): string {
    return JWKS_URLS[this.rotations.jwt % 2]!;
  }

  #guestObjects(): object[] {
    const { namespace } = this.#guest;
    const { paths, service } = this.guestRoute;
    if (this.api === "ingress") {
      return [
        ingress(namespace, "guest", paths, { "allowlist-source-range": OFFICE.range }, { host: this.host, service }),
      ];
    }
    const matches = paths.map((value) => ({ type: "PathPrefix", value }));
    const route = httpRoute(namespace, "guest", matches, { service, policy: "guest" });
    route.spec.parentRefs[0]!.sectionName = this.name;
    return [routePolicy(namespace, "guest", { sourceAddress: { allow: [OFFICE.range] } }), route];
  }

  /** A policy's Secrets are immutable, so a rotation creates another one. */
  #secretName(guard: keyof Site["rotations"]): string {
    return `${this.name}-${guard.toLowerCase()}${this.api === "gateway" ? `-${this.rotations[guard]}` : ""}`;
  }

  #secrets(namespace: string): object[] {
    const valid = (guard) => [0, 1 + (this.rotations[guard] % 2)];
    const keys = valid("apiKey").map((index) => `key-${index}\n`);
    const pems = valid("jwt").map((index) => keyPairs[index]!.publicKey.export({ type: "spki", format: "pem" }));
    const [previous, current] = valid("signIn").map((index) => COOKIE_SECRETS[index]);
    const client = clientEntries({ "cookie-secret": current, "previous-cookie-secret": previous });
    return [
      secret(namespace, this.#secretName("signIn"), client),
      secret(namespace, this.#secretName("apiKey"), { keys: keys.join("") }),
      secret(namespace, this.#secretName("jwt"), { "pubkey.pem": pems.join("") }),
    ].map((object) => Object.assign(object, { immutable: this.api === "gateway" }));
  }

  #ingresses(): object[] {
    const keys = this.fetchesKeys ? { "jwt-jwks-url": this.#jwksUrl } : { "jwt-secret": this.#secretName("jwt") };
    const annotations = (guards: Guard[], tuning: number) => ({
      ...(guards.includes("office") && { "allowlist-source-range": OFFICE.range }),
      ...(guards.includes("apiKey") && { "api-key-secret": this.#secretName("apiKey") }),
      ...(guards.includes("jwt") && { ...keys, "jwt-algorithm": "ES256" }),
      ...(guards.includes("signIn") && { "sso-auth": this.#secretName("signIn") }),
      ...(guards.includes("authService") && {
        "auth-url": `grpc://auth.${this.name}.svc`,
        ...(this.forwardsBody && { "auth-forward-body": "1k" }),
      }),
      ...TUNINGS[tuning]![0],
    });
    const defaults = { "host-defaults": "true", ...annotations(this.sharedGuards, this.sharedTuning) };
    const ingresses = Object.entries(this.routes).map(([name, { paths, guards, tuning, service: id }]) => {
      const settings = { ...annotations(guards, tuning), "path-type": "regex" };
      const object = ingress(this.name, name, paths.map(withoutMark), settings, { service: id });
      object.spec.rules[0]!.http.paths.forEach((each, index) => (each.pathType = PATH_TYPES.ingress[paths[index]![0]]));
      return object;
    });
    return [...this.#secrets(this.name), ingress(this.name, "defaults", ["/defaults"], defaults), ...ingresses];
  }

  #httpRoutes(): object[] {
    const spec = (guards: Guard[], tuning: number) => {
      const reference = (guard) => ({ secretRef: { name: this.#secretName(guard) } });
      const keys = this.fetchesKeys ? { jwksURL: this.#jwksUrl } : reference("jwt");
      const authentication = {
        ...(guards.includes("apiKey") && { apiKey: reference("apiKey") }),
        ...(guards.includes("jwt") && { jwt: { ...keys, algorithm: "ES256" } }),
        ...(guards.includes("signIn") && { oidc: reference("signIn") }),
      };
      return {
        request: { allowedMethods: ["GET"] },
        ...(guards.includes("office") && { sourceAddress: { allow: [OFFICE.range] } }),
        ...(Object.keys(authentication).length > 0 && { authentication }),
        ...TUNINGS[tuning]![1],
      };
    };
    const forwardBody = { maxSize: this.forwardsBody ? 1024 : 0 };
    const externalAuth = { protocol: "GRPC", backendRef: { name: "auth", port: 80 }, grpc: {}, forwardBody };
    const askService = { type: "ExternalAuth", externalAuth };
    const routes = Object.entries(this.routes).flatMap(([name, settings]) => {
      const { paths, guards, tuning, service: id, attachments = ["filter"] } = settings;
      const policy = attachments.includes("filter") ? name : undefined;
      const targetRefs = attachments
        .filter((each) => each !== "filter")
        .map((each) => routeRef(name, each === "rule" ? "main" : undefined));
      const matches = paths.map((path) => ({ type: PATH_TYPES.gateway[path[0]], value: withoutMark(path) }));
      const route = httpRoute(this.name, name, matches, { name: "main", service: id, policy, ...TUNINGS[tuning]![2] });
      // A policy cannot ask an auth service, so each route has the filter.
      if ([...guards, ...this.sharedGuards].includes("authService")) route.spec.rules[0]!.filters.push(askService);
      return [
        routePolicy(this.name, name, { ...spec(guards, tuning), ...(targetRefs.length > 0 && { targetRefs }) }),
        route,
      ];
    });
    const shared = listenerPolicy(this.name, spec(this.sharedGuards, this.sharedTuning));
    return [...this.#secrets(this.name), ...this.#secrets("default"), shared, ...routes];
  }
}

/** Runs one version in a private HAProxy, and reports what the client and the pods see of a request. */
import { publicPort } from "../../../diagnosis/route-table/index.ts";
import type { IncomingMessage, ServerResponse } from "node:http";
import { UsageError } from "../../../common/errors.ts";
import type { RenderResult } from "../../../engine/render/index.ts";
import {
  BACKEND_HEADER,
  type Bind,
  findListeners,
  fixRandomFetches,
  listOwnedListeners,
  type Observation,
  type PortSettings,
  type Sandbox,
  startSandbox,
  type StepEntry,
} from "../../../diagnosis/explain/index.ts";
import { authorizeInLua, CREDENTIALS_HEADER, GUARD_HEADER, reportGuards, stubGuards } from "./instruments.ts";
import type { Probe } from "./probe.ts";

/** Values by field, such as `status`, `guards`, `response header location` or `upstream header host`. */
export type Outcome = Readonly<Record<string, string>>;

export interface Observed {
  readonly outcome: Outcome;
  readonly log: Observation["log"];
}

/** The part of `extraContext` that a comparison reads. Custom templates may have none of it. */
export interface ProxySettings extends PortSettings {
  readonly routeSteps?: Readonly<Record<string, StepEntry>>;
  readonly traefik?: {
    readonly entryPoints?: Readonly<Record<string, { readonly port?: unknown; readonly protocol?: string } | null>>;
  };
}

export interface ProxyOptions {
  readonly binary: string;
  readonly runLua: boolean | "confined";
  /** Replaces the variables that HAProxy would inherit. */
  readonly environment?: NodeJS.ProcessEnv | undefined;
  /**
   * `reported`: an outcome also lists the guards, the backend's settings and the calls of other services.
   * `stubbed`: it has only the client's and the pod's view, for a caller that compares the routes' settings itself.
   */
  readonly guards: "reported" | "stubbed";
  /** Sends all requests to the listeners of this Gateway, as `NAMESPACE/NAME`. */
  readonly gateway?: string | undefined;
  /** Names a Service by its pod's address and port, instead of by its own port. */
  readonly servicesByAddress?: ReadonlyMap<string, string>;
}

/** The requests exercise these flags, so they may differ between the forms. */
const EXERCISED_FLAG = /^(https-redirect|hsts|implicit|nginx-snippet|)$/;
/** These rules apply a backend's timeouts and buffering. An auth request has a time limit of its own. */
const TUNING_RULE = /haptic_timeout_|haptic-setting-request-buffering/;
const isAuthRequest = ({ headers }: IncomingMessage): boolean =>
  ["x-original-url", "x-original-method", "x-forwarded-method"].every((name) => name in headers);
/** These differ between any two requests or HAProxy processes. */
const VARYING_TEXT = /\b[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}\b|(?<==)[\da-f]{16,}/gi;
const IGNORED_HEADERS = new Set(["date", "alt-svc", GUARD_HEADER, BACKEND_HEADER, CREDENTIALS_HEADER]);

/** Removes what has no meaning: the order of a cookie's attributes, the spaces in a list, and random IDs. */
function normalize(name: string, value: string): string {
  const text = value.replaceAll(VARYING_TEXT, "ID");
  if (name.startsWith("access-control-")) return text.replaceAll(/, */g, ", ");
  const [cookie, ...attributes] = text.split("; ");
  return name === "set-cookie" ? [cookie, ...attributes.sort()].join("; ") : text;
}

type Field = [name: string, value: string];

function headerFields(prefix: string, headers: IncomingMessage["headersDistinct"]): Field[] {
  const compared = Object.entries(headers).filter(([name]) => !IGNORED_HEADERS.has(name));
  return compared.map(([name, values = []]) => {
    const normalized = values.map((value) => normalize(name, value));
    return [`${prefix} header ${name}`, normalized.join(", ")];
  });
}

/** Whether a connection stays open depends on the requests that it has had before. */
const isAboutReuse = ([name, value]: Field): boolean =>
  name === "response header connection" && /^(close|keep-alive)$/i.test(value);

export class Proxy {
  readonly #result: RenderResult;
  readonly #settings: ProxySettings;
  readonly #options: ProxyOptions;
  readonly #binds = new Map<string, Bind | undefined>();
  #sandbox!: Sandbox;
  /** The probe that is being sent, and the requests that it has caused at the stand-in pods. */
  #probe: Probe | undefined;
  #received: IncomingMessage[] = [];

  /** Throws ConfigError. */
  static async start(result: RenderResult, settings: ProxySettings, options: ProxyOptions): Promise<Proxy> {
    const proxy = new Proxy(result, settings, options);
    proxy.#sandbox = await startSandbox(result.plan, options.binary, options.runLua, {
      lua: (options.guards === "reported" ? reportGuards : stubGuards)(settings.routeSteps ?? {}),
      rules: "deployed",
      environment: options.environment,
      rewrite: (config) => authorizeInLua(options.guards === "reported" ? config : fixRandomFetches(config)),
      pods: (request, response) => proxy.#respond(request, response),
    });
    return proxy;
  }

  private constructor(result: RenderResult, settings: ProxySettings, options: ProxyOptions) {
    this.#result = result;
    this.#settings = settings;
    this.#options = options;
  }

  /** The Gateways that have their own address, as `NAMESPACE/NAME`, by pod port. */
  get gateways(): Map<number, string> {
    const owned = listOwnedListeners(this.#result, this.#sandbox.config.binds);
    return new Map(owned.map(({ bind, owner }) => [bind.port, owner!.split(" ")[1]!]));
  }

  findFrontend(podPort: number): string | undefined {
    return this.#sandbox.config.binds.find(({ port }) => port === podPort)?.frontend;
  }

  /** Undefined if the port is closed. */
  #findBind(probe: Probe): Bind | undefined {
    const { scheme, port = publicPort(this.#settings, scheme), gateway = this.#options.gateway } = probe;
    const key = `${scheme} ${port} ${gateway}`;
    if (this.#binds.has(key)) return this.#binds.get(key);
    const { gateways } = this;
    const binds = this.#sandbox.config.binds.filter((bind) => gateway !== undefined || !gateways.has(bind.port));
    try {
      const wanted = { port, tls: scheme === "https", gateway };
      this.#binds.set(key, findListeners(this.#result, binds, this.#settings, wanted)[0]!.bind);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      this.#binds.set(key, undefined);
    }
    return this.#binds.get(key);
  }

  /** Pods and auth services answer alike, with the headers that routes commonly change. */
  #respond(request: IncomingMessage, response: ServerResponse): void {
    this.#received.push(request);
    const { upstreamStatus = 200, podHeaders } = this.#probe ?? {};
    response.writeHead(upstreamStatus, {
      ...podHeaders,
      "content-type": "text/html",
      "content-length": 4096,
      location: `http://${request.headers.host}/next`,
      "set-cookie": "app=1; Domain=app.internal; Path=/",
      "x-auth-request-user": "check",
      "x-auth-request-email": "check@haptic.invalid",
    });
    response.end("a".repeat(4096));
  }

  /** The Service, and what the backend's settings make of a connection to it. `header` is a `BACKEND_HEADER`. */
  #describeBackend(header: string, isAuth = false): Field[] {
    const [name = "", serverTimeout, tunnelTimeout, flags = ""] = header.split(" ");
    const record = this.#result.plan.backends.get(name)?.record;
    if (this.#options.guards === "stubbed") return [["Service", record?.upstream ?? name]];
    const { servers = [], balance = "", hashType = "", defaultServer = "" } = record ?? {};
    const { address = "", port = 0, extra = "" } = servers[0] ?? {};
    const options = `${defaultServer} ${extra}`.replace(/\bcookie \S+/, "").match(/\S+/g) ?? [];
    const rules = this.#rulesOf(name).filter((line) => !(isAuth && TUNING_RULE.test(line)));
    const guardFlags = flags.split(",").filter((flag) => !EXERCISED_FLAG.test(flag));
    const guards = [...guardFlags, ...rules].sort();
    const backendOptions = [balance, hashType, ...options.sort()].join(" ").trim();
    return [
      ["Service", `${this.#options.servicesByAddress?.get(address) ?? address}:${port}`],
      ["timeouts", isAuth ? "" : `server ${serverTimeout} ms, tunnel ${tunnelTimeout} ms`],
      ["guards", guards.join("; ")],
      ["backend options", backendOptions],
    ];
  }

  /** A connection that reaches a pod counts as served. Address lists are compared by their result. */
  #describeStream({ backend = "", server = "<NOSRV>" }: Observation["log"]): Outcome {
    if (server === "<NOSRV>") return { status: "no response" };
    const { Service, "backend options": options } = Object.fromEntries(this.#describeBackend(backend));
    const served = { status: "200", "upstream Service": Service! };
    if (options === undefined) return served;
    const timeouts = this.#linesOf(backend).filter((line) => line.startsWith("timeout "));
    return { ...served, "upstream backend options": options, "upstream timeouts": timeouts.sort().join(", ") };
  }

  #linesOf(backend: string): string[] {
    const { body = "", profile = "" } = this.#result.plan.backends.get(backend)?.record ?? {};
    return `${this.#result.plan.profiles.get(profile)?.text ?? ""}\n${body}`.split("\n").map((line) => line.trim());
  }

  /** The backend's own rules, except those that are declared to guard nothing. */
  #rulesOf(backend: string): string[] {
    return this.#linesOf(backend).filter(
      (line) => /^(http|tcp)-request /.test(line) && !line.includes("# haptic:no-guard"),
    );
  }

  /** Calls must not overlap. A probe `withoutPods` is sent twice: the first time shows which servers to take down. */
  async observe(probe: Probe): Promise<Observed> {
    const observed = await this.#send(probe);
    const backend = this.#received.at(-1)?.headers[BACKEND_HEADER]?.toString().split(" ")[0];
    if (!probe.withoutPods || backend === undefined) return observed;
    const ready = this.#sandbox.config.backends.get(backend)?.endpoints.filter(({ state }) => state === "ready") ?? [];
    const setState = (state: string): Promise<void> =>
      this.#sandbox.command(ready.map(({ name }) => `set server ${backend}/${name} state ${state}`).join(";"));
    await setState("maint");
    const withoutPods = await this.#send(probe);
    await setState("ready");
    return withoutPods;
  }

  /** The requests that reached a pod or an auth service. If there are several, their fields are numbered. */
  #describeReceived(): Field[] {
    const received = this.#options.guards === "stubbed" ? this.#received.slice(-1) : this.#received;
    return received.flatMap((request, index): Field[] => {
      const prefix = received.length === 1 ? "upstream" : `upstream ${index + 1}`;
      const backend = this.#describeBackend(String(request.headers[BACKEND_HEADER]), isAuthRequest(request));
      const fields: Field[] = [["request", `${request.method} ${request.url}`], ...backend];
      const prefixed = fields.map(([name, value]): Field => [`${prefix} ${name}`, value]);
      return [...prefixed, ...headerFields(prefix, request.headersDistinct)];
    });
  }

  async #send(probe: Probe): Promise<Observed> {
    const { scheme, host, method, target, client, hasCredentials, serverName = host } = probe;
    [this.#probe, this.#received] = [probe, []];
    const headers = { host, ...probe.headers, ...(hasCredentials && { [CREDENTIALS_HEADER]: "valid" }) };
    const request = { tls: scheme === "https", hostname: serverName, method, target, headers, client };
    const bind = this.#findBind(probe);
    if (bind === undefined) return { outcome: { status: "no response" }, log: {} };
    const keepsAlive = !probe.isStream && !probe.passesThrough;
    const observation = await this.#sandbox.send(bind, { ...request, keepsAlive });
    if (observation.needsRetry) return this.#send(probe);
    const { status = "no response", headers: sent = {}, certificate, log } = observation;
    // The stand-in pod does not speak TLS, so only the log tells which one got the connection.
    if (probe.isStream || (probe.passesThrough && request.tls && status === "no response")) {
      return { outcome: this.#describeStream(log), log };
    }
    // A gRPC client gets every error with status 200, which would look like a served request.
    const grpcError = /^HTTP status (\d+) from the proxy$/.exec(sent["grpc-message"]?.[0] ?? "")?.[1];
    const guards = sent[GUARD_HEADER]?.toSorted() ?? [];
    const outcome: Outcome = Object.fromEntries([
      ["status", grpcError ?? String(status)],
      ["guards", guards.join("; ")],
      ["certificate", certificate?.names.join(" ") ?? ""],
      ...this.#describeReceived(),
      ...headerFields("response", sent).filter((field) => !isAboutReuse(field)),
    ]);
    return { outcome, log };
  }

  close(): Promise<void> {
    return this.#sandbox.close();
  }
}

/** Runs one form in a private HAProxy, and reports what the client and the pods see of a request. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { parseStepFields } from "../../common/route-format.ts";
import type { RenderPlan } from "../../plan/index.ts";
import {
  BACKEND_HEADER,
  type Bind,
  findListeners,
  type Observation,
  type Sandbox,
  startSandbox,
} from "../../diagnosis/explain/index.ts";
import type { Installation, Rendered } from "./installation.ts";
import type { Probe } from "./probes.ts";
import type { ConversionContext } from "./types.ts";

/** Values by field, such as `status`, `guards`, `response header location` or `pod header host`. */
export type Outcome = Readonly<Record<string, string>>;

export interface ProxyOptions {
  readonly installation: Installation;
  readonly binary: string;
  readonly runLua: boolean;
}

const CREDENTIALS_HEADER = "haptic-check-credentials";
const GUARD_HEADER = "haptic-check-guard";
/** The requests exercise these flags, so they may differ between the forms. */
const EXERCISED_FLAG = /^(https-redirect|hsts|implicit|nginx-snippet|)$/;
/** These differ between any two requests or HAProxy processes. */
const VARYING_TEXT = /\b[\da-f]{8}(-?[\da-f]{4}){3}-?[\da-f]{12}\b|(?<==)[\da-f]{16,}/gi;
/** Fields that hold generated ids, which differ between the forms. */
const ID_FIELD = /^(name|table|scope|exempt|keys|backend|client)$/;
const ID_TYPE = /^(addresses|credentials|backend|rest)$/;
const IGNORED_HEADERS = new Set(["date", "alt-svc", GUARD_HEADER, BACKEND_HEADER, CREDENTIALS_HEADER]);

/**
 * Makes each guard report itself and its fields in a response header, because no request could show that every guard is
 * still there. Limits never reject, and credentials are valid for a request that says so.
 */
function instrumentation({ routeSteps }: ConversionContext): string {
  const guards = Object.entries(routeSteps).filter(([, { guard, comparedByResult }]) => guard && !comparedByResult);
  const table = guards.map(([step, { fields, limit = false, credential }]) => {
    const names = parseStepFields(fields)
      .filter(({ name, type = "" }) => !ID_FIELD.test(name) && !ID_TYPE.test(type))
      .map(({ name }) => name)
      // The stand-in of an HTTP auth service reports the Service and the Host that were asked.
      .filter((name, _, all) => name !== "authority" || !all.includes("method"));
    return `${step} = { fields = "${names.join(" ")}", is_limit = ${limit}, has_credential = ${Boolean(credential)} }`;
  });
  return `
core.register_init(function()
  for name, guard in pairs({ ${table.join(", ")} }) do
    local handlers = Routes.check[name] and Routes.check or Routes.request
    local handler = handlers[name]
    handlers[name] = handler and function(context, step, ...)
      local words = { name }
      for field in guard.fields:gmatch("%S+") do words[#words + 1] = tostring(step[field]) end
      Routes.on_response(context.txn, "add", "${GUARD_HEADER}", (table.concat(words, " "):gsub("%c", " ")))
      if guard.is_limit or guard.has_credential and context.txn.f:req_fhdr("${CREDENTIALS_HEADER}") then return end
      return handler(context, step, ...)
    end
  end
end)`;
}

/** Removes what has no meaning: the order of a cookie's attributes, the spaces in a list, and random IDs. */
function normalize(name: string, value: string): string {
  const text = value.replaceAll(VARYING_TEXT, "ID");
  if (name.startsWith("access-control-")) return text.replaceAll(/, */g, ", ");
  const [cookie, ...attributes] = text.split("; ");
  return name === "set-cookie" ? [cookie, ...attributes.sort()].join("; ") : text;
}

function headerFields(prefix: string, headers: IncomingMessage["headersDistinct"]): [string, string][] {
  return Object.entries(headers)
    .filter(([name]) => !IGNORED_HEADERS.has(name))
    .map(([name, values = []]) => [
      `${prefix} header ${name}`,
      values.map((value) => normalize(name, value)).join(", "),
    ]);
}

export class Proxy {
  readonly #plan: RenderPlan;
  readonly #services: ReadonlyMap<string, string>;
  #sandbox!: Sandbox;
  #binds!: Record<Probe["scheme"], () => Bind>;
  #probe: Probe | undefined;
  #received: IncomingMessage[] = [];

  /** With `gateway`, as `NAMESPACE/NAME`, requests go to its listeners. Throws ConfigError. */
  static async start({ result }: Rendered, options: ProxyOptions, gateway?: string): Promise<Proxy> {
    const { installation, binary, runLua } = options;
    const { context, servicesByAddress } = installation;
    const proxy = new Proxy(result.plan, servicesByAddress);
    proxy.#sandbox = await startSandbox(result.plan, binary, runLua, {
      lua: instrumentation(context),
      pods: (request, response) => proxy.#respond(request, response),
    });
    const find = (port: number, tls: boolean) => (): Bind =>
      findListeners(result, proxy.#sandbox.config.binds, context, { port, tls, gateway })[0]!.bind;
    proxy.#binds = { http: find(context.publicPorts.http, false), https: find(context.publicPorts.https, true) };
    return proxy;
  }

  private constructor(plan: RenderPlan, services: ReadonlyMap<string, string>) {
    this.#plan = plan;
    this.#services = services;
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

  /** The Service, and what the backend's settings make of a connection to it. */
  #describeBackend(header: string): [string, string][] {
    const [name = "", server, tunnel, flags = ""] = header.split(" ");
    const {
      servers = [],
      balance = "",
      hashType = "",
      defaultServer = "",
    } = this.#plan.backends.get(name)?.record ?? {};
    const { address = "", port = 0, extra = "" } = servers[0] ?? {};
    const options = `${defaultServer} ${extra}`.replace(/\bcookie \S+/, "").match(/\S+/g) ?? [];
    return [
      ["Service", `${this.#services.get(address) ?? address}:${port}`],
      ["timeouts", `server ${server} ms, tunnel ${tunnel} ms`],
      [
        "guards",
        [...flags.split(",").filter((flag) => !EXERCISED_FLAG.test(flag)), ...this.#rulesOf(name)].sort().join("; "),
      ],
      ["backend options", [balance, hashType, ...options.sort()].join(" ").trim()],
    ];
  }

  /** A connection that reaches a pod counts as served. Address lists are compared by their result. */
  #describeStream({ backend = "", server = "<NOSRV>" }: Observation["log"]): Outcome {
    if (server === "<NOSRV>") return { status: "no response" };
    const { Service, "backend options": options } = Object.fromEntries(this.#describeBackend(backend));
    const timeouts = this.#linesOf(backend).filter((line) => line.startsWith("timeout "));
    return {
      status: "200",
      "upstream Service": Service!,
      "upstream backend options": options!,
      "upstream timeouts": timeouts.sort().join(", "),
    };
  }

  #linesOf(backend: string): string[] {
    const { body = "", profile = "" } = this.#plan.backends.get(backend)?.record ?? {};
    return `${this.#plan.profiles.get(profile)?.text ?? ""}\n${body}`.split("\n").map((line) => line.trim());
  }

  /** The backend's own rules, except those that are declared to guard nothing. */
  #rulesOf(backend: string): string[] {
    return this.#linesOf(backend).filter(
      (line) => /^(http|tcp)-request /.test(line) && !line.includes("# haptic:no-guard"),
    );
  }

  /** Calls must not overlap. */
  async observe(probe: Probe): Promise<Outcome> {
    const outcome = await this.#send(probe);
    const backend = this.#received.at(-1)?.headers[BACKEND_HEADER]?.toString().split(" ")[0];
    if (!probe.withoutPods || backend === undefined) return outcome;
    const ready = this.#sandbox.config.backends.get(backend)?.endpoints.filter(({ state }) => state === "ready") ?? [];
    const setState = (state: string): Promise<void> =>
      this.#sandbox.command(ready.map(({ name }) => `set server ${backend}/${name} state ${state}`).join(";"));
    await setState("maint");
    const withoutPods = await this.#send(probe);
    await setState("ready");
    return withoutPods;
  }

  async #send(probe: Probe): Promise<Outcome> {
    const { scheme, host, method, target, client, hasCredentials, serverName = host } = probe;
    [this.#probe, this.#received] = [probe, []];
    const headers = { host, ...probe.headers, ...(hasCredentials && { [CREDENTIALS_HEADER]: "valid" }) };
    const request = { tls: scheme === "https", hostname: serverName, method, target, headers, client };
    if (probe.passesThrough && request.tls) {
      // The stand-in pod does not speak TLS, so only the log tells which one got the connection.
      const { status, log } = await this.#sandbox.send(this.#binds.https(), request);
      if (status === undefined) return this.#describeStream(log);
      this.#received = [];
    }
    const {
      status = "no response",
      headers: sent,
      certificate,
    } = await this.#sandbox.exchange(this.#binds[scheme](), request);
    const upstream = this.#received.flatMap((each, index) => {
      const prefix = this.#received.length === 1 ? "upstream" : `upstream ${index + 1}`;
      const backend = this.#describeBackend(String(each.headers[BACKEND_HEADER]));
      return [
        [`${prefix} request`, `${each.method} ${each.url}`],
        ...backend.map(([field, value]) => [`${prefix} ${field}`, value]),
        ...headerFields(prefix, each.headersDistinct),
      ];
    });
    return Object.fromEntries([
      ["status", String(status)],
      ["guards", (sent[GUARD_HEADER] ?? []).toSorted().join("; ")],
      ["certificate", certificate?.names.join(" ") ?? ""],
      ...upstream,
      ...headerFields("response", sent),
    ]) as Outcome;
  }

  close(): Promise<void> {
    return this.#sandbox.close();
  }
}

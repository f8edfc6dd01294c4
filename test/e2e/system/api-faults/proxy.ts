/** An HTTP proxy before a kube-apiserver, which fails the reads of chosen resources, or hinders all requests. */
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { Plane } from "../../../cluster/kube/plane.ts";

/**
 * `undiscovered` hides the resource from discovery, and `gone` also answers 404 for it. `silent` answers no
 * new request, and `frozen` also keeps the running watches open without their events. With `lagging`,
 * no watch gets events, but other reads work.
 */
export type Fault = "undiscovered" | "gone" | 403 | 404 | 500 | "silent" | "frozen" | "lagging";

/** Faults of a busy API server. Leases are exempt, as they are in its default priority levels. */
export interface Congestion {
  /** New requests whose path matches get 429, while open watches work. */
  readonly throttled?: RegExp;
  /** Delays each new request. */
  readonly latencyMs?: number;
  /** Hinders only the lists whose path matches. */
  readonly lists?: { readonly pattern: RegExp } & (
    | { readonly latencyMs: number }
    | { readonly fault: 429 | 500 | "hang" }
  );
  /** Delays each line of the responses for these resources, and so their watch events. */
  readonly lagMs?: Readonly<Record<string, number>>;
}

/** Sends the requests whose URL matches to one API server of several, as a load balancer may do by chance. */
export interface Detour {
  readonly port: number;
  readonly pattern: RegExp;
  /** The responses to those requests, including unfinished ones. */
  readonly responses: ServerResponse[];
}

const PATH = /^\/(?:api|apis\/[^/]+)\/[^/?]+(?:\/(?:namespaces\/[^/]+\/)?([^/?]+))?/;

const COLLECTION = /^\/(?:api|apis\/[^/]+)\/[^/]+\/(?:namespaces\/[^/]+\/)?[^/?]+(?:\?|$)/;

const isWatch = ({ url }: IncomingMessage): boolean => url!.includes("watch=true");
const isList = (incoming: IncomingMessage): boolean =>
  incoming.method === "GET" && COLLECTION.test(incoming.url!) && !isWatch(incoming);

/** kube-apiserver rejects loopback endpoints, so they are stored in this form, and the proxy translates them back. */
export const routable = (loopback: string): string => loopback.replace(/^127\./, "10.");

async function* mapLines(
  body: AsyncIterable<string>,
  change: (line: string) => string | undefined,
  lagMs: () => number,
): AsyncGenerator<string> {
  let rest = "";
  for await (const chunk of body) {
    if (lagMs() > 0) await sleep(lagMs());
    const lines = (rest + chunk).split("\n");
    rest = lines.pop()!;
    for (const line of lines.map(change)) if (line !== undefined) yield `${line}\n`;
  }
  if (rest !== "") yield change(rest) ?? "";
}

function refuse(response: ServerResponse, code: number, message: string): void {
  const status = { kind: "Status", status: "Failure", code, message };
  if (code === 429) response.setHeader("retry-after", 1);
  response.writeHead(code, { "content-type": "application/json" }).end(JSON.stringify(status));
}

export class FaultProxy {
  url = "";
  congestion: Congestion = {};
  detour: Detour | undefined;
  /** Called before a list is forwarded. */
  onList: ((path: string) => void) | undefined;
  /** Namespaces in which the controller has lost its Role. New requests get 403, also after `heal`. */
  readonly forbidden = new Set<string>();
  readonly #plane: Plane;
  readonly #agent: Agent;
  readonly #faults = new Map<string, Fault>();
  /** The unfinished reads, with their resources. */
  readonly #reads = new Map<ServerResponse, string>();
  readonly #frozen = new WeakSet<ServerResponse>();
  #isReachable = true;
  readonly #server = createServer({ keepAliveTimeout: 120_000 }, (incoming, response) =>
    this.#admit(incoming, response),
  );

  constructor(plane: Plane) {
    this.#plane = plane;
    this.#agent = new Agent({ ca: plane.ca, keepAlive: true });
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, this.#plane.host), "listening");
    this.url = `http://${this.#plane.host}:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  /** `resource` is a plural, or the discovery path of a group version. */
  fail(resource: string, fault: Fault): void {
    this.#faults.set(resource, fault);
    if (!["undiscovered", "frozen", "lagging"].includes(fault)) this.#disconnect(resource);
  }

  /** Ends every connection and request, also those for Leases. */
  cutOff(): void {
    this.#isReachable = false;
    this.resetConnections();
  }

  /** The running watches lose their events, but new ones work. */
  freezeConnections(resource: string): void {
    for (const [response, each] of this.#reads) if (each === resource) this.#frozen.add(response);
  }

  get openWatches(): number {
    return [...this.#reads.keys()].filter(({ req }) => isWatch(req)).length;
  }

  resetConnections(): void {
    this.#server.closeAllConnections();
  }

  heal(): void {
    this.congestion = {};
    this.detour = undefined;
    this.onList = undefined;
    this.#isReachable = true;
    for (const [resource, fault] of this.#faults) {
      if (["silent", "frozen", "lagging"].includes(fault)) this.#disconnect(resource);
    }
    this.#faults.clear();
  }

  close(): void {
    this.#server.close().closeAllConnections();
    this.#agent.destroy();
  }

  #disconnect(resource: string): void {
    for (const [response, each] of this.#reads) if (each === resource) response.destroy();
  }

  #admit(incoming: IncomingMessage, response: ServerResponse): void {
    if (isList(incoming)) this.onList?.(incoming.url!);
    const { throttled, lists, ...ofAll } = incoming.url!.includes("/leases") ? {} : this.congestion;
    const { fault, latencyMs } = isList(incoming) && lists?.pattern.test(incoming.url!) ? lists : ofAll;
    if (fault === "hang") return;
    const namespace = /\/namespaces\/([^/?]+)\//.exec(incoming.url!)?.[1];
    if (!this.#isReachable) response.destroy();
    else if (throttled?.test(incoming.url!)) refuse(response, 429, "too many requests");
    else if (fault !== undefined) refuse(response, fault, "the list failed in the proxy");
    else if (this.forbidden.has(namespace)) refuse(response, 403, `forbidden in the namespace ${namespace}`);
    else if (latencyMs === undefined) this.#handle(incoming, response);
    else setTimeout(() => response.destroyed || this.#handle(incoming, response), latencyMs);
  }

  #handle(incoming: IncomingMessage, response: ServerResponse): void {
    const match = incoming.method === "GET" ? PATH.exec(incoming.url!) : null;
    const resource = match?.[1] ?? "";
    this.#reads.set(response, resource);
    response.on("close", () => this.#reads.delete(response));
    const fault = this.#faults.get(resource || incoming.url!);
    const code = fault === "gone" ? 404 : fault;
    if (code === "silent" || code === "frozen") return;
    if (typeof code === "number") {
      refuse(response, code, `${resource} failed in the proxy`);
    } else if (resource === "endpointslices") {
      this.#forward(incoming, response, (line) => line.replaceAll('["10.', '["127.'));
    } else if (match !== null && resource === "") {
      this.#forward(incoming, response, (line) => this.#hide(line));
    } else {
      this.#forward(incoming, response, (line) => (this.#withholds(resource, response) ? undefined : line));
    }
  }

  #withholds(resource: string, response: ServerResponse): boolean {
    const fault = this.#faults.get(resource);
    return fault === "frozen" || (fault === "lagging" && isWatch(response.req)) || this.#frozen.has(response);
  }

  #hide(discovery: string): string {
    const list = JSON.parse(discovery);
    const isShown = ({ name }): boolean => !["undiscovered", "gone"].includes(this.#faults.get(name.split("/")[0]));
    return JSON.stringify({ ...list, resources: list.resources.filter(isShown) });
  }

  #forward(incoming: IncomingMessage, response: ServerResponse, change: (line: string) => string | undefined): void {
    const { host, adminToken } = this.#plane;
    const detour = this.detour?.pattern.test(incoming.url!) ? this.detour : undefined;
    detour?.responses.push(response);
    const { port } = detour ?? this.#plane;
    const headers = { ...incoming.headers, authorization: `Bearer ${adminToken}`, "accept-encoding": "identity" };
    const upstream = request({ host, port, headers, method: incoming.method, path: incoming.url, agent: this.#agent });
    upstream.on("error", () => response.destroy());
    response.on("close", () => response.writableFinished || upstream.destroy());
    upstream.on("response", (answer) => {
      const { "content-length": _, ...kept } = answer.headers;
      response.writeHead(answer.statusCode!, kept).flushHeaders();
      const lagMs = (): number => this.congestion.lagMs?.[this.#reads.get(response)] ?? 0;
      const body = answer.statusCode === 200 ? mapLines(answer.setEncoding("utf8"), change, lagMs) : answer;
      pipeline(body, response, () => {});
    });
    incoming.pipe(upstream);
  }
}

/**
 * One controller's connections to the embedded API, in memory and in simulated time. It takes the place of undici, so
 * the real client and its list-and-watch run above it, also those of earlier releases.
 */
import { once } from "node:events";
import { request as httpRequest, type Server } from "node:http";
import { duplexPair, PassThrough } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { Agent, Dispatcher } from "undici";
import type { Clock } from "./clock.ts";

/** Leases are exempt from all but `unreachable`, as in kube-apiserver's default priority levels. */
export type Fault =
  | { readonly type: "none" | "unreachable" }
  | { readonly type: "slow" | "slow lists"; readonly latencyMs: number }
  | { readonly type: "lists get 429" | "lists get 500" | "lists hang"; readonly resource: string }
  | { readonly type: "watch fails" | "watch lags"; readonly resource: string };

const COLLECTION = /^\/(?:api|apis\/[^/]+)\/[^/]+\/(?:namespaces\/[^/]+\/)?([^/]+)$/;
const PROMPT_MS = 2;
/** Each watch delivers its events after a time of its own, up to this, so that kinds overtake each other. */
const MAX_WATCH_DELAY_MS = 30;

const links = new Map<string, ApiLink>();
Agent.prototype.request = function (options, ...rest) {
  return links.get(options.origin)?.request(options) ?? Dispatcher.prototype.request.call(this, options, ...rest);
};

const connectionError = (code: string): Error => Object.assign(new Error(`connect ${code}`), { code });

function responseOf(statusCode: number, headers: object, body: PassThrough) {
  return { statusCode, headers, body: Object.assign(body, { text: () => text(body), dump: () => buffer(body) }) };
}

function refusal(code: number, headers = {}) {
  const status = { kind: "Status", status: "Failure", code, message: "simulated fault" };
  return responseOf(code, headers, new PassThrough().end(JSON.stringify(status)));
}

interface Watch {
  readonly resource: string;
  readonly body: PassThrough;
  readonly withheld: Buffer[];
}

export class ApiLink {
  readonly url: string;
  /** Called before a list is sent. */
  onList: () => void = () => {};
  readonly #server: Server;
  readonly #clock: Clock;
  readonly #random: () => number;
  readonly #watches = new Set<Watch>();
  #fault: Fault = { type: "none" };

  constructor(name: string, server: Server, clock: Clock, random: () => number) {
    this.url = `http://${name}.invalid`;
    this.#server = server;
    this.#clock = clock;
    this.#random = random;
    links.set(this.url, this);
  }

  setFault(fault: Fault): void {
    this.#fault = fault;
    for (const watch of this.#watches) {
      const isCut = fault.type === "unreachable" || this.#has("watch fails", watch.resource);
      if (isCut) watch.body.destroy(connectionError("ECONNRESET"));
      else this.#deliver(watch);
    }
  }

  async request({ path, method, query, headers, body, signal, bodyTimeout }) {
    const resource = method === "GET" ? (COLLECTION.exec(path)?.[1] ?? "") : "";
    const isWatch = query.watch === "true";
    const isList = resource !== "" && !isWatch;
    if (isList) this.onList();
    const isSlow = { slow: !path.includes("/leases"), "slow lists": isList }[this.#fault.type];
    await this.#clock.sleep(isSlow ? this.#fault.latencyMs : PROMPT_MS, signal);
    if (this.#fault.type === "unreachable") throw connectionError("ECONNREFUSED");
    if (this.#has(isWatch ? "watch fails" : "lists get 500", resource)) return refusal(500);
    if (!isWatch && this.#has("lists get 429", resource)) return refusal(429, { "retry-after": "1" });
    while (!isWatch && this.#has("lists hang", resource)) await this.#clock.sleep(1000, signal);

    const [socket, serverSocket] = duplexPair();
    socket.once("close", () => serverSocket.destroy());
    this.#server.emit("connection", Object.assign(serverSocket, { setNoDelay() {} }));
    const sent = httpRequest({
      createConnection: () => socket,
      method,
      path: `${path}?${new URLSearchParams(query)}`,
      headers: { ...headers, "accept-encoding": "identity" },
    });
    const [answer] = await once(sent.end(body ?? undefined), "response");
    const stream = new PassThrough().on("error", () => {}).once("close", () => socket.destroy());
    sent.on("error", () => {});
    answer.on("error", () => {});
    signal.addEventListener("abort", () => stream.destroy(signal.reason), { once: true });
    if (isWatch && answer.statusCode === 200) {
      this.#follow(answer, { resource, body: stream, withheld: [] }, bodyTimeout);
    } else {
      answer.pipe(stream);
    }
    return responseOf(answer.statusCode, answer.headers, stream);
  }

  #has(type: Fault["type"], resource: string): boolean {
    return this.#fault.type === type && this.#fault.resource === resource;
  }

  #follow(answer, watch: Watch, idleLimitMs: number): void {
    const delayMs = 1 + Math.floor(this.#random() * MAX_WATCH_DELAY_MS);
    const timeOut = () => watch.body.destroy(Object.assign(new Error("idle"), { code: "UND_ERR_BODY_TIMEOUT" }));
    let idleTimer = this.#clock.setTimeout(timeOut, idleLimitMs);
    this.#watches.add(watch);
    watch.body.once("close", () => {
      this.#watches.delete(watch);
      this.#clock.clearTimeout(idleTimer);
    });
    answer.on("data", (chunk: Buffer) => {
      // The embedded API sends bookmarks by the real clock.
      if (chunk.includes('"type":"BOOKMARK"')) return;
      this.#clock.setTimeout(() => {
        this.#clock.clearTimeout(idleTimer);
        idleTimer = this.#clock.setTimeout(timeOut, idleLimitMs);
        watch.withheld.push(chunk);
        this.#deliver(watch);
      }, delayMs);
    });
  }

  #deliver({ resource, body, withheld }: Watch): void {
    if (this.#has("watch lags", resource) || body.destroyed) return;
    for (const chunk of withheld.splice(0)) body.write(chunk);
  }

  /** A link that stays registered would keep its whole cluster in memory. */
  close(): void {
    this.setFault({ type: "unreachable" });
    links.delete(this.url);
  }
}

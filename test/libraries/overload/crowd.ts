/** Many clients that keep their connections for as long as HAProxy lets them, and the sites that they call. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { connect as connectTls, createSecureContext } from "node:tls";
import { parseStats } from "../../../src/adapters/haproxy/runtime/stats.ts";
import { until } from "../../support/poll.ts";
import { startBackend, workload } from "../harness/index.ts";
import type { Proxy } from "../harness/proxy.ts";
import { site } from "../routes/site.ts";

/** The connections of a pod that reads requests and never responds. */
export const held = new Set<Socket>();
const server = createServer((socket) => {
  held.add(socket.resume());
  socket.on("error", () => {}).on("close", () => held.delete(socket));
});
await once(server.listen({ port: 0, host: "127.0.0.1", backlog: 4096 }).unref(), "listening");
export const hanging = { name: "hanging", address: "127.0.0.1", port: (server.address() as AddressInfo).port };
export const web = await startBackend("web");

const PATIENT = { "timeout-server": "10m" };

/** The hosts healthy.test and idle.test respond. Each of hanging0.test and so on has a Service of its own. */
export const sites = (hangingCount: number): object[] => [
  workload(web),
  site("healthy"),
  site("idle"),
  Array.from({ length: hangingCount }, (_, i) => [
    workload({ ...hanging, name: `hanging${i}` }),
    site(`hanging${i}`, PATIENT, undefined, `hanging${i}`),
  ]).flat(2),
];

export interface Client {
  readonly host: string;
  /** Default: the HTTPS port, with TLS. */
  readonly port?: number;
  readonly tlsPort?: number;
  readonly http2?: boolean;
  /** Sends only the start of its body. */
  readonly uploads?: boolean;
  /** Its upload has no Content-Length. */
  readonly isChunked?: boolean;
}

export const processInfo = async (proxy: Proxy, field: string): Promise<number> =>
  Number(new RegExp(`^${field}: (\\d+)`, "m").exec(await proxy.runtime("show info"))![1]);

const secureContext = createSecureContext();

export class Crowd {
  /** The start of each HTTP/1.1 response, or an HTTP/2 response's status. */
  readonly responses: string[] = [];
  readonly #sockets: Socket[] = [];
  readonly #proxy: Proxy;
  #awaitingResponse = 0;

  constructor(proxy: Proxy) {
    this.#proxy = proxy;
  }

  get connected(): number {
    return this.#sockets.filter((socket) => !socket.destroyed).length;
  }

  /**
   * Adds clients in batches, and waits until HAProxy has read each one's request. Those of idle.test also wait for their
   * responses. They could otherwise outrun the backend and take its whole share, which healthy.test needs too.
   */
  async add(count: number, clientAt: (index: number) => Client, batch = 5): Promise<void> {
    const before = await this.#countRequests();
    for (let added = 0; added < count;) {
      const end = Math.min(count, added + batch);
      while (added < end) this.#open(clientAt(added++));
      await until(`HAProxy reads ${end} requests`, async () => (await this.#countRequests()) >= before + end);
      await until("the idle clients have their responses", () => this.#awaitingResponse === 0);
    }
  }

  /** Ends all clients and their requests, and waits until HAProxy has no connection left. */
  async leave(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await until("all connections end", async () => {
      for (const socket of held) if (socket.writable) socket.end("HTTP/1.1 500 Gone\r\nconnection: close\r\n\r\n");
      return held.size === 0 && (await processInfo(this.#proxy, "CurrConns")) === 0;
    });
  }

  async #countRequests(): Promise<number> {
    return parseStats(await this.#proxy.runtime("show stat -1 1 -1"))
      .filter((field) => /^(https?|gateway-.*)$/.test(field("pxname")))
      .reduce((sum, field) => sum + Number(field(field("mode") === "tcp" ? "stot" : "req_tot")), 0);
  }

  #open({ host, port, tlsPort = 8443, http2, uploads, isChunked }: Client): void {
    const { address } = this.#proxy;
    const tls = { secureContext, rejectUnauthorized: false, ALPNProtocols: [http2 ? "h2" : "http/1.1"] };
    const socket = port ? connect(port, address) : connectTls(tlsPort, address, { ...tls, servername: host });
    this.#sockets.push(socket.on("error", () => {}));
    const isIdle = host === "idle.test";
    if (isIdle) this.#awaitingResponse++;
    const record = (response: string): void => {
      this.responses.push(response);
      if (isIdle) this.#awaitingResponse--;
    };
    if (http2) {
      const session = connectHttp2(`https://${host}`, { createConnection: () => socket }).on("error", () => {});
      const stream = session.request().on("error", () => {});
      stream.resume().on("response", (headers) => record(String(headers[":status"])));
      return;
    }
    const framing = isChunked ? "transfer-encoding: chunked\r\n\r\n2710" : "content-length: 10000\r\n";
    const rest = uploads ? `${framing}\r\nstart` : "\r\n";
    socket.write(`${uploads ? "POST" : "GET"} / HTTP/1.1\r\nhost: ${host}\r\n${rest}`);
    socket.once("data", (chunk) => record(String(chunk)));
  }
}

/** How many of these new clients of healthy.test are served. Every other one uses TLS. */
export async function countServed(proxy: Proxy, count: number, concurrency: number): Promise<number> {
  let served = 0;
  for (let sent = 0; sent < count; sent += concurrency) {
    const requests = Array.from({ length: concurrency }, (_, i) =>
      proxy.request({ host: "healthy.test", tls: i % 2 === 1 }).catch(() => undefined),
    );
    served += (await Promise.all(requests)).filter((response) => response?.outcome === "web").length;
  }
  return served;
}

/**
 * Echo servers that stand in for containers. A response names the pod and describes the request as it arrived.
 * `?delay=MS` and `?status=N` make it slow or failing.
 */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { acceptAnyMethod } from "../../../common/any-method.ts";

const MAX_DELAY_MS = 10_000;
/** More than HAProxy's largest buffer, so that only its limit applies. */
const MAX_HEADER_BYTES = 2 * 1024 * 1024;

export interface EchoBackend {
  readonly address: string;
  /** The number of requests served so far. */
  readonly answered: () => number;
  /** Listens on a further port, or on a free one for 0, and resolves with its number. */
  listen(port: number): Promise<number>;
  /** Stops listening and closes every connection. */
  stop(): Promise<void>;
}

export interface SampleOptions {
  /** The pod name to include in responses. */
  readonly name: string;
  readonly address: string;
  readonly ports: readonly number[];
}

/** Starts an echo backend, and resolves when it is listening. */
export async function startSample(options: SampleOptions): Promise<EchoBackend> {
  let answered = 0;
  const reply = (request: IncomingMessage, response: ServerResponse, received: number): void => {
    // `new URL` would normalize the path, and throws on "//".
    const [path, query = ""] = (request.url ?? "/").split(/\?(.*)/);
    const parameters = new URLSearchParams(query);
    const respond = (): void => {
      answered += 1;
      const body = {
        pod: options.name,
        address: options.address,
        host: request.headers.host ?? "",
        path,
        query,
        method: request.method ?? "",
        received,
        headers: request.headers,
      };
      const status = Number(parameters.get("status") ?? 200);
      response.writeHead(status >= 200 && status <= 599 ? status : 200, {
        "content-type": "application/json",
        "x-served-by": options.name,
      });
      response.end(`${JSON.stringify(body)}\n`);
    };
    const delay = Math.min(Number(parameters.get("delay") ?? 0), MAX_DELAY_MS);
    if (delay > 0) setTimeout(respond, delay);
    else respond();
  };
  const servers: Server[] = [];
  const listen = async (port: number): Promise<number> => {
    const server = createServer({ maxHeaderSize: MAX_HEADER_BYTES }, (request, response) => {
      let received = 0;
      request.on("data", (chunk: Buffer) => {
        received += chunk.length;
      });
      request.on("end", () => reply(request, response, received));
    });
    acceptAnyMethod(server);
    // Keep idle connections open for long, because closing one races with the next request on it.
    server.keepAliveTimeout = 75_000;
    await once(server.listen({ host: options.address, port, exclusive: true }), "listening");
    servers.push(server);
    return (server.address() as AddressInfo).port;
  };
  await Promise.all(options.ports.map(listen));
  return {
    listen,
    address: options.address,
    answered: () => answered,
    async stop() {
      await Promise.all(
        servers.map(
          (server) =>
            new Promise<void>((done) => {
              server.close(() => done());
              server.closeAllConnections();
            }),
        ),
      );
    },
  };
}

/** One real HAProxy that serves a render on a loopback address of its own. */
import { once } from "node:events";
import { type IncomingHttpHeaders, type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls, type ConnectionOptions, TLSSocket } from "node:tls";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { startHaproxy } from "../../support/haproxy.ts";
import { testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import type { Echo } from "./backend.ts";
import type { Rendered } from "./render.ts";

interface Request {
  readonly host?: string;
  /** Sent as written. */
  readonly path?: string;
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string;
  /** Default: 8080, or 8443 with TLS. */
  readonly port?: number;
  readonly address?: string;
  /** The SNI name defaults to the host. */
  readonly tls?: boolean | ConnectionOptions;
  /** The client's loopback address. */
  readonly from?: string;
  /** Sent before anything else, such as a PROXY header. */
  readonly preamble?: string | Buffer;
  /** Without TLS, by prior knowledge. A body has no announced length unless the headers have one. */
  readonly http2?: boolean;
  /** Pauses in milliseconds: between equal parts of the request's body, and before reading the response's. */
  readonly pace?: { readonly upload?: readonly number[]; readonly download?: number };
}

interface Response {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly bytes: Buffer;
  /** What the backend received, if the request reached one. */
  readonly echo: Echo | undefined;
  /** The Service that responded, or else the status. */
  readonly outcome: string | number;
  /** The common name of the server's certificate. */
  readonly certificate: string | undefined;
}

export interface Proxy {
  readonly address: string;
  request(options: Request): Promise<Response>;
  /** Sends a command to the runtime API. */
  runtime(command: string): Promise<string>;
  /** Waits for an access log line that contains the text. */
  logLine(part: string): Promise<string>;
  /** The access log so far. */
  stdout(): string;
  /** What HAProxy has written to stderr. */
  stderr(): string;
  /** Starts a soft stop. */
  stop(): void;
  close(): Promise<void>;
}

async function writeBody(stream: Writable, body: string | undefined, pauses: readonly number[] = []): Promise<void> {
  if (!body || pauses.length === 0) return void stream.end(body);
  const size = Math.floor(body.length / (pauses.length + 1));
  // The proxy may answer and close during a pause.
  stream.on("error", () => {});
  for (const [index, pause] of pauses.entries()) {
    stream.write(body.slice(index * size, (index + 1) * size));
    await sleep(pause);
  }
  stream.end(body.slice(pauses.length * size));
}

async function readBody(stream: Readable, pause: number | undefined): Promise<Buffer> {
  if (pause === undefined) return buffer(stream);
  // Reading reports an error that happened during the pause.
  stream.on("error", () => {});
  await sleep(pause);
  return buffer(stream);
}

async function exchangeHttp1(socket: Socket, { host, path, method, headers, body, pace }: Request) {
  const options = { path, method, headers: { host, ...headers }, maxHeaderSize: 1 << 17 };
  const sent = request({ createConnection: () => socket, ...options });
  void writeBody(sent, body, pace?.upload);
  const [response] = (await once(sent, "response")) as [IncomingMessage];
  // Reading the body reports a reset.
  sent.on("error", () => {});
  return { status: response.statusCode!, headers: response.headers, bytes: await readBody(response, pace?.download) };
}

async function exchangeHttp2(socket: Socket, { host, path, method = "GET", headers, body, tls, pace }: Request) {
  const session = connectHttp2(`${tls ? "https" : "http"}://${host}`, {
    createConnection: () => socket,
    strictSingleValueFields: false,
  });
  try {
    // The stream gets the session's errors too.
    session.on("error", () => {});
    const sent = session.request({ ":path": path, ":method": method, ...headers }, { endStream: !body });
    if (body) void writeBody(sent, body, pace?.upload);
    const closed = new AbortController();
    sent.on("close", () => closed.abort());
    const [fields] = (await once(sent, "response", { signal: closed.signal })) as [IncomingHttpHeaders];
    const named = Object.fromEntries(Object.entries(fields).filter(([name]) => name !== ":status"));
    return { status: Number(fields[":status"]), headers: named, bytes: await readBody(sent, pace?.download) };
  } finally {
    session.destroy();
  }
}

export async function send(address: string, options: Request): Promise<Response> {
  const { host = "unknown.test", path = "/", http2, tls = false, port = tls ? 8443 : 8080 } = options;
  let socket: Socket = connect({ host: options.address ?? address, port, localAddress: options.from });
  try {
    await once(socket, "connect");
    if (options.preamble !== undefined && (tls || http2)) {
      await new Promise((done) => socket.write(options.preamble!, done));
    } else if (options.preamble !== undefined) {
      // It leaves with the request. Otherwise HAProxy may answer it alone, and the request then resets the connection.
      socket.cork();
      socket.write(options.preamble);
      setImmediate(() => socket.uncork());
    }
    if (tls) {
      socket = connectTls({
        socket,
        servername: host.split(":")[0],
        rejectUnauthorized: false,
        ...(http2 && { ALPNProtocols: ["h2"] }),
        ...(tls !== true && tls),
      });
      await once(socket, "secureConnect");
    }
    const certificate = socket instanceof TLSSocket ? String(socket.getPeerCertificate().subject.CN) : undefined;
    const { status, headers, bytes } = await (http2 ? exchangeHttp2 : exchangeHttp1)(socket, {
      ...options,
      host,
      path,
    });
    const body = bytes.toString();
    const echo = body.startsWith('{"service"') ? (JSON.parse(body) as Echo) : undefined;
    return { status, headers, body, bytes, echo, outcome: echo?.service ?? status, certificate };
  } finally {
    socket.destroy();
  }
}

/** Starts HAProxy. It fails with HAProxy's message if the configuration is rejected. `wrapper` is a command that runs it. */
export async function serve(
  { files, version }: Pick<Rendered, "files" | "version">,
  environment: Record<string, string> = {},
  wrapper: readonly string[] = [],
): Promise<Proxy> {
  const block = await takeAddresses();
  const address = block.pod(0);
  const { child, runtime, stdout, stderr, close } = await startHaproxy({
    binary: testHaproxy(version)!,
    files,
    wrapper,
    environment: { HAPTIC_BIND_ADDRESS: address, ...environment },
  }).catch((error: unknown) => {
    block.release();
    throw error;
  });
  return {
    address,
    request: (options) => send(address, options),
    runtime,
    logLine: (part) =>
      until(
        () => `${part} is logged. The log ends with:\n${stdout().slice(-4_000)}`,
        () =>
          stdout()
            .split("\n")
            .slice(0, -1)
            .find((line) => line.includes(part)),
      ),
    stdout,
    stderr,
    stop: () => void child.kill("SIGUSR1"),
    close: () => close().then(() => block.release()),
  };
}

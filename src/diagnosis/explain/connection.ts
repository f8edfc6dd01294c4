/** A client's connection to the sandboxed HAProxy. A PROXY header gives it any source address. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect, isIPv6, type Socket } from "node:net";
import { finished } from "node:stream/promises";
import { connect as connectTls, createSecureContext } from "node:tls";
import { Agent, request } from "../../common/node-http.ts";
import type { Bind } from "./isolate.ts";

export interface Probe {
  readonly tls: boolean;
  /** The server name of the TLS handshake. */
  readonly hostname: string;
  readonly method: string;
  /** The request target, sent without normalization. */
  readonly target: string;
  /** Includes Host. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly client: string;
  readonly body?: string | undefined;
  /** Sends only the body, without HTTP. */
  readonly isRaw?: boolean;
  /** Leaves the connection open for the same client's next such request, which saves a TLS handshake. */
  readonly keepsAlive?: boolean;
}

export interface Response {
  readonly status: number | undefined;
  readonly location: string | undefined;
  readonly headers: IncomingMessage["headersDistinct"];
  /** Only its start, if it is large. */
  readonly body: string;
}

const RESPONSE_TIMEOUT_MS = 20_000;
const MAX_BODY_BYTES = 1 << 20;

/** A post-quantum key share would take most of a request's time, so a server that needs one must ask for it. */
const secureContext = createSecureContext({ ecdhCurve: "X25519:P-256:P-384:P-521:X448:X25519MLKEM768" });

async function readBody(response: IncomingMessage, signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  response.on("data", (chunk: Buffer) => {
    if ((size += chunk.length) > MAX_BODY_BYTES) response.destroy();
    chunks.push(chunk);
  });
  await finished(response, { signal }).catch(() => {});
  return Buffer.concat(chunks).toString();
}

/** Equal for probes whose connections would be the same. */
const identify = ({ client, tls, hostname }: Probe): string => (tls ? `${client} ${hostname}` : client);

export class Connection {
  /** It identifies the connection's log records. */
  readonly clientPort: number;
  /** The SHA-256 fingerprint of HAProxy's certificate. */
  fingerprint: string | undefined;
  readonly #bind: Bind;
  readonly #plain: Socket;
  #socket: Socket;
  #agent: InstanceType<typeof Agent> | undefined;
  /** Set by the first probe. */
  #id: string | undefined;

  constructor(path: string, bind: Bind, clientPort: number) {
    this.clientPort = clientPort;
    this.#bind = bind;
    this.#plain = connect(path).on("error", () => {});
    this.#socket = this.#plain;
  }

  canReuse(probe: Probe): boolean {
    return probe.keepsAlive === true && this.#socket.readyState === "open" && this.#id === identify(probe);
  }

  /** Undefined if there was no response. HAProxy's log record then has the reason. */
  async exchange(probe: Probe): Promise<Response | undefined> {
    const deadline = new AbortController();
    const timer = setTimeout(() => deadline.abort(), RESPONSE_TIMEOUT_MS);
    try {
      if (this.#id === undefined) await this.#open(probe, deadline.signal);
      if (probe.isRaw !== true) return await this.#request(probe, deadline.signal);
      // HAProxy does not connect to a server for a client that closes without any data.
      await once(this.#plain.resume().end(probe.body || "\n"), "close", { signal: deadline.signal });
    } catch {
      // The connection failed or timed out.
    } finally {
      clearTimeout(timer);
    }
    this.close();
    return undefined;
  }

  close(): void {
    this.#socket.destroy();
    this.#plain.destroy();
  }

  async #open(probe: Probe, signal: AbortSignal): Promise<void> {
    this.#id = identify(probe);
    const [family, own] = isIPv6(probe.client) ? ["TCP6", "::1"] : ["TCP4", "127.0.0.1"];
    const header = `PROXY ${family} ${probe.client} ${own} ${this.clientPort} ${this.#bind.port}\r\n`;
    await new Promise((done) => this.#plain.write(header, done));
    if (probe.isRaw === true || !probe.tls || this.#bind.isOffloaded === true) return;
    const servername = /^[\d.]+$|:/.test(probe.hostname) ? "" : probe.hostname;
    const socket = connectTls({ socket: this.#plain, servername, secureContext, rejectUnauthorized: false });
    this.#socket = socket.on("error", () => {});
    await once(socket, "secureConnect", { signal });
    this.fingerprint = socket.getPeerX509Certificate()?.fingerprint256;
  }

  async #request({ method, target, headers, body, keepsAlive }: Probe, signal: AbortSignal): Promise<Response> {
    const createConnection = (): Socket => this.#socket;
    // Without an agent, Node closes the connection after the response.
    if (keepsAlive) this.#agent ??= Object.assign(new Agent({ keepAlive: true, maxSockets: 1 }), { createConnection });
    const options = { method, path: target, headers, maxHeaderSize: 1 << 17 };
    const sent = request({ ...options, agent: this.#agent, createConnection });
    sent.on("error", () => {}).end(body === undefined ? undefined : Buffer.from(body));
    const [response] = (await once(sent, "response", { signal })) as [IncomingMessage];
    const text = await readBody(response, signal);
    if (!keepsAlive || !sent.shouldKeepAlive || !response.complete) this.close();
    const { statusCode: status, headersDistinct } = response;
    return { status, location: response.headers.location, headers: headersDistinct, body: text };
  }
}

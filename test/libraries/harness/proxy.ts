/** One real HAProxy that serves a render on a loopback address of its own. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { type IncomingHttpHeaders, type IncomingMessage, type OutgoingHttpHeaders, request } from "node:http";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buffer, text } from "node:stream/consumers";
import { connect as connectTls, type ConnectionOptions, TLSSocket } from "node:tls";
import { takeAddresses } from "../../../src/devcluster/host/addresses.ts";
import { testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import type { Echo } from "./backend.ts";
import { closerFor } from "./child.ts";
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
  readonly preamble?: string;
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
  /** What HAProxy has written to stderr. */
  stderr(): string;
  /** Starts a soft stop. */
  stop(): void;
  close(): Promise<void>;
}

export async function send(address: string, options: Request): Promise<Response> {
  const { host = "unknown.test", path = "/", method, tls = false, port = tls ? 8443 : 8080 } = options;
  let socket: Socket = connect({ host: options.address ?? address, port, localAddress: options.from });
  try {
    await once(socket, "connect");
    if (options.preamble !== undefined) await new Promise((done) => socket.write(options.preamble!, done));
    if (tls) {
      socket = connectTls({
        socket,
        servername: host.split(":")[0],
        rejectUnauthorized: false,
        ...(tls !== true && tls),
      });
      await once(socket, "secureConnect");
    }
    const certificate = socket instanceof TLSSocket ? String(socket.getPeerCertificate().subject.CN) : undefined;
    const headers = { host, ...options.headers };
    const sent = request({ createConnection: () => socket, path, method, headers, maxHeaderSize: 1 << 17 });
    const [response] = (await once(sent.end(options.body), "response")) as [IncomingMessage];
    const bytes = await buffer(response);
    const body = bytes.toString();
    const echo = body.startsWith('{"service"') ? (JSON.parse(body) as Echo) : undefined;
    const status = response.statusCode!;
    return { status, headers: response.headers, body, bytes, echo, outcome: echo?.service ?? status, certificate };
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
  const folder = mkdtempSync(join(tmpdir(), "haptic-libraries-"));
  for (const [path, content] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  const block = await takeAddresses();
  const address = block.pod(0);
  const socket = environment["HAPTIC_WORKER_SOCKET"] ?? join(folder, "worker.sock");
  const [program, ...args] = [...wrapper, testHaproxy(version)!, "-db", "-f", join(folder, "haproxy.cfg")];
  const child = spawn(program, args, {
    cwd: folder,
    env: { ...process.env, HAPTIC_BIND_ADDRESS: address, HAPTIC_WORKER_SOCKET: socket, ...environment },
  });
  const close = closerFor(child, block, folder);
  let [stdout, stderr] = ["", ""];
  child.stdout.on("data", (chunk) => (stdout += chunk));
  child.stderr.on("data", (chunk) => (stderr += chunk));
  const hasExited = () => (child.exitCode ?? child.signalCode) !== null;
  const runtime = (command: string) => text(connect(socket).end(`${command}\n`));
  await until(
    () => `HAProxy starts:\n${stderr}`,
    async () => hasExited() || runtime("show version").catch(() => ""),
  );
  if (hasExited()) {
    await close();
    throw new Error(`HAProxy ${version} did not start:\n${stderr}`);
  }
  return {
    address,
    request: (options) => send(address, options),
    runtime,
    logLine: (part) =>
      until(
        () => `${part} is logged. The log ends with:\n${stdout.slice(-4_000)}`,
        () =>
          stdout
            .split("\n")
            .slice(0, -1)
            .find((line) => line.includes(part)),
      ),
    stderr: () => stderr,
    stop: () => void child.kill("SIGUSR1"),
    close,
  };
}

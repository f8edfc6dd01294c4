/** An HTTP/1.1 client on a raw socket, so that no library retries a request and hides its failure. */
import { connect as connectTcp, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { createResponseParser } from "./http1-response.ts";
import type { Attempt, Client, LanePlan } from "./types.ts";

function open(plan: LanePlan): Socket {
  const { address, port, tls } = plan.target;
  const socket =
    tls === undefined
      ? connectTcp({ host: address, port, noDelay: true })
      : connectTls({
          host: address,
          port,
          servername: tls.servername,
          ALPNProtocols: ["http/1.1"],
          rejectUnauthorized: tls.ca !== undefined,
          ...(tls.ca === undefined ? {} : { ca: tls.ca }),
        });
  // Ignore errors between requests. The next request finds the socket closed.
  socket.on("error", () => undefined);
  return socket;
}

/** Serializes the request once, because this client always sends the same one. */
function requestBytes(plan: LanePlan): Buffer {
  const body = plan.body ?? Buffer.alloc(0);
  const head = [
    `${plan.method} ${plan.path} HTTP/1.1`,
    `Host: ${plan.host}`,
    ...(plan.method === "POST" ? [`Content-Length: ${body.length}`] : []),
    ...(plan.connection === "one-shot" ? ["Connection: close"] : []),
  ];
  return Buffer.concat([Buffer.from(`${head.join("\r\n")}\r\n\r\n`), plan.method === "POST" ? body : Buffer.alloc(0)]);
}

/** Sends one request. `reusable` tells whether the connection can be kept alive. */
function exchange(socket: Socket, bytes: Buffer, timeoutMs: number): Promise<{ attempt: Attempt; reusable: boolean }> {
  return new Promise((done) => {
    const finish = (attempt: Attempt, reusable: boolean): void => {
      clearTimeout(timer);
      socket.off("data", onData).off("close", onClose).off("error", onError);
      done({ attempt, reusable });
    };
    const parser = createResponseParser((response) => finish({ kind: "answer", ...response }, response.keepAlive));
    let hasStarted = false;
    let error: Error | undefined;
    const onError = (problem: Error): void => {
      error = problem;
    };
    const onData = (chunk: Buffer): void => {
      hasStarted = true;
      const result = parser.execute(chunk);
      if (!(result instanceof Error)) return;
      socket.destroy();
      finish({ kind: "failure", reason: `not an HTTP answer: ${result.message}` }, false);
    };
    const onClose = (): void => {
      // This completes a body without a declared length. The first result counts.
      parser.finish();
      const cause = error === undefined ? "closed" : ((error as NodeJS.ErrnoException).code ?? error.message);
      finish(
        { kind: "failure", reason: `connection ${cause} ${hasStarted ? "during" : "before"} the response` },
        false,
      );
    };
    const timer = setTimeout(() => {
      socket.destroy();
      finish({ kind: "failure", reason: `no response within ${timeoutMs} ms` }, false);
    }, timeoutMs);
    socket.on("data", onData).on("close", onClose).on("error", onError);
    socket.write(bytes);
  });
}

export function http1Client(plan: LanePlan): Client {
  const bytes = requestBytes(plan);
  let idle: Socket | undefined;
  return {
    async request() {
      // Do not reuse an idle connection that the peer has closed or half-closed, because the request would be lost.
      const usable = idle !== undefined && !idle.destroyed && !idle.readableEnded && idle.writable;
      if (!usable) idle?.destroy();
      const socket = usable ? idle! : open(plan);
      idle = undefined;
      const { attempt, reusable } = await exchange(socket, bytes, plan.timeoutMs ?? 10_000);
      if (reusable && plan.connection === "keep-alive") idle = socket;
      else socket.destroy();
      return attempt;
    },
    close() {
      idle?.destroy();
    },
  };
}

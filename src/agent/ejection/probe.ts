/** Tests whether a pod's process reacts at all, whatever protocol it speaks. */
import { connect, isIP, type Socket } from "node:net";

/** Allows for one lost SYN. */
const TIMEOUT_MS = 2_000;

/** `silent`: the server accepted the connection, but did not react to the request. */
export type ProbeResult = "alive" | "silent" | "unreachable";

/** Undefined unless the address is an IP address with a port. */
function open(address: string): Socket | undefined {
  const [, host = "", port] = /^\[?(.*?)\]?:(\d+)$/.exec(address) ?? [];
  return isIP(host) === 0 ? undefined : connect({ host, port: Number(port), timeout: TIMEOUT_MS });
}

/** Sends nothing. Undefined if the server accepts the connection. */
export function probeConnection(address: string): Promise<"refusing" | "unreachable" | undefined> {
  const socket = open(address);
  if (socket === undefined) return Promise.resolve(undefined);
  return new Promise<"refusing" | "unreachable" | undefined>((resolve) => {
    socket.on("connect", () => resolve(undefined));
    socket.on("timeout", () => resolve("unreachable"));
    socket.on("error", ({ code }: NodeJS.ErrnoException) =>
      resolve(code === "ECONNREFUSED" ? "refusing" : "unreachable"),
    );
  }).finally(() => socket.destroy());
}

/**
 * An HTTP server must respond to a request or close the connection. A server that expects TLS, HTTP/2 or the PROXY
 * protocol does the latter. For other servers, it is enough to accept the connection.
 */
export function probe(address: string, isHttp: boolean): Promise<ProbeResult> {
  const socket = open(address);
  if (socket === undefined) return Promise.resolve("alive");
  return new Promise((resolve) => {
    let isConnected = false;
    const finish = (hasReacted: boolean): void => {
      if (isConnected) resolve(hasReacted ? "alive" : "silent");
      else resolve("unreachable");
      socket.destroy();
    };
    socket.on("connect", () => {
      isConnected = true;
      if (!isHttp) return finish(true);
      socket.write(`OPTIONS / HTTP/1.1\r\nHost: ${address}\r\nUser-Agent: haptic-agent\r\nConnection: close\r\n\r\n`);
    });
    socket.on("timeout", () => finish(false));
    for (const event of ["data", "end", "error"]) socket.on(event, () => finish(true));
  });
}

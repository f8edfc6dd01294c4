/** Sends one request of a comparison to a proxy. It follows no redirect and reads no body. */
import { once } from "node:events";
import { type IncomingMessage, request as httpRequest } from "node:http";
import { request as httpsRequest } from "node:https";
import { connect, isIP } from "node:net";
import { TLSSocket } from "node:tls";
import { UsageError } from "../../../common/errors.ts";
import type { Probe } from "./probes.ts";

export type Scheme = "http" | "https";

export interface Address {
  readonly host: string;
  readonly ports: Partial<Readonly<Record<Scheme, number>>>;
}

/** `status` is a status code, `closed` or `timeout`. The other fields are headers, and `certificate`. */
export type Outcome = { readonly status: string } & Readonly<Record<string, string>>;

const TIMEOUT_MS = 10_000;
const COMPARED_HEADERS =
  /^(location|www-authenticate|strict-transport-security|access-control-.*|content-security-policy|x-frame-options|x-content-type-options|(referrer|permissions)-policy)$/;

/** Accepts `HOST`, `HOST:HTTP_PORT`, `HOST:HTTP_PORT:HTTPS_PORT` and a URL without a path. */
export function parseAddress(text: string): Address {
  const pattern = /^(?:(?<scheme>https?):\/\/)?(?<host>[-.\w]+|\[[\da-f:.]+\])(?<ports>(?::\d+){0,2})\/?$/i;
  const { scheme, host, ports = "" } = pattern.exec(isIP(text) === 6 ? `[${text}]` : text)?.groups ?? {};
  const numbers = ports.split(":").slice(1).map(Number);
  if (host === undefined || numbers.some((port) => port < 1 || port > 65_535) || (scheme && numbers.length > 1)) {
    throw new UsageError(
      `--compare: ${JSON.stringify(text)} is not an address`,
      "Use HOST, HOST:HTTP_PORT:HTTPS_PORT, or http://HOST:PORT for one scheme.",
    );
  }
  const name = host.replace(/^\[|\]$/g, "");
  const [first, second] = numbers;
  if (scheme?.toLowerCase() === "https") return { host: name, ports: { https: first ?? 443 } };
  if (scheme !== undefined || numbers.length === 1) return { host: name, ports: { http: first ?? 80 } };
  return { host: name, ports: { http: first ?? 80, https: second ?? 443 } };
}

/** Throws if the port is unreachable, which would otherwise look like a proxy that refuses everything. */
export async function assertReachable({ host, ports }: Address, scheme: Scheme): Promise<void> {
  const socket = connect({ host, port: ports[scheme]! });
  try {
    await once(socket, "connect", { signal: AbortSignal.timeout(TIMEOUT_MS) });
  } catch (error) {
    throw new UsageError(
      `--compare: cannot connect to ${host} on port ${ports[scheme]}: ${(error as NodeJS.ErrnoException).code}`,
      "Check the address. To compare one scheme only, use http://HOST or https://HOST.",
    );
  } finally {
    socket.destroy();
  }
}

function summarize({ statusCode, headers, socket }: IncomingMessage, host: string): Outcome {
  const fields = Object.entries(headers).filter(([name]) => COMPARED_HEADERS.test(name));
  // Compare the content type only for 200, because the two proxies' error pages have different types.
  if (statusCode === 200) fields.push(["content-type", headers["content-type"] ?? ""]);
  if (socket instanceof TLSSocket) {
    const coversHost = socket.getPeerX509Certificate()?.checkHost(host) !== undefined;
    fields.push([
      "certificate",
      coversHost ? `for this host, ${socket.authorized ? "" : "un"}trusted` : "for another host",
    ]);
  }
  return { ...Object.fromEntries(fields.map(([name, value]) => [name, String(value)])), status: String(statusCode) };
}

export async function replay(address: Address, scheme: Scheme, probe: Probe): Promise<Outcome> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const request = (scheme === "https" ? httpsRequest : httpRequest)({
    host: address.host,
    port: address.ports[scheme],
    servername: isIP(probe.host) === 0 ? probe.host : "",
    // Skipping verification is safe: the certificates are compared, and the request carries no credentials.
    rejectUnauthorized: false,
    agent: false,
    method: probe.method,
    path: probe.target,
    headers: { host: probe.host, "user-agent": "haptic-migrate-check", accept: "*/*", ...probe.headers },
    maxHeaderSize: 1 << 20,
    signal,
  });
  try {
    const [response] = (await once(request.end(), "response")) as [IncomingMessage];
    return summarize(response, probe.host);
  } catch {
    return { status: signal.aborted ? "timeout" : "closed" };
  } finally {
    request.on("error", () => {}).destroy();
  }
}

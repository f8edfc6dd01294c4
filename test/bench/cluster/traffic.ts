/** Requests to the proxy under test. */
import http from "node:http";
import https from "node:https";
import { createSecureContext } from "node:tls";
import { hostOf, POD_IP, PORTS, routePort, SIZE } from "./objects.ts";
import { options } from "./options.ts";

/** A new connection for each request: only a handshake shows a new certificate. */
const TLS = { agent: false, rejectUnauthorized: false, secureContext: createSecureContext() };

/** One request to the proxy. Resolves with the endpoint that responded and the certificate's names. */
export function request(host, port, address = POD_IP) {
  const isTls = port === PORTS.https;
  return new Promise((resolve, reject) => {
    const target = { host: address, port, headers: { host }, signal: AbortSignal.timeout(10_000), ...(isTls && TLS) };
    (isTls ? https : http)
      .get(target, (response) => {
        const names = isTls ? response.socket.getPeerX509Certificate().subjectAltName : undefined;
        response
          .resume()
          .on("error", reject)
          .on("end", () => resolve({ endpoint: response.headers["x-served-by"], names }));
      })
      .on("error", reject);
  });
}

export async function isServed(host, port, address = POD_IP) {
  const { endpoint, names = host } = await request(host, port, address);
  return endpoint !== undefined && names.includes(host);
}

export const isLastRouteServed = (address = POD_IP) =>
  isServed(hostOf(SIZE - 1), options.tls && !options.gateway ? PORTS.https : routePort, address);

export const isServedBy = async (id, endpoint) => (await request(hostOf(id), routePort)).endpoint === endpoint;

/** Requests to the proxy under test. */
import http from "node:http";
import https from "node:https";
import { createSecureContext } from "node:tls";
import { EXPECTED_HEADERS, ORIGIN } from "./features.ts";
import { hostOf, POD_IP, PORTS, routePort, SIZE } from "./objects.ts";
import { options } from "./options.ts";

/** A new connection for each request: only a handshake shows a new certificate. */
const TLS = { agent: false, rejectUnauthorized: false, secureContext: createSecureContext() };

/** One request to the proxy. Resolves with the endpoint that responded, the headers and the certificate's names. */
export function request(host, port, address = POD_IP) {
  const isTls = port === PORTS.https || port === PORTS.sets;
  return new Promise((resolve, reject) => {
    const target = {
      host: address,
      port,
      headers: { host, origin: ORIGIN },
      signal: AbortSignal.timeout(10_000),
      ...(isTls && TLS),
    };
    (isTls ? https : http)
      .get(target, (response) => {
        const names = isTls ? response.socket.getPeerX509Certificate().subjectAltName : undefined;
        response
          .resume()
          .on("error", reject)
          .on("end", () => resolve({ endpoint: response.headers["x-served-by"], headers: response.headers, names }));
      })
      .on("error", reject);
  });
}

/** An Ingress is served when it has its certificate and the headers that its annotations ask for. */
export async function isServed(host, port, address = POD_IP) {
  const { endpoint, headers, names = host } = await request(host, port, address);
  const expected = port === PORTS.gateway || port === PORTS.sets ? [] : Object.entries(EXPECTED_HEADERS);
  return endpoint !== undefined && names.includes(host) && expected.every(([name, value]) => headers[name] === value);
}

export const isLastRouteServed = (address = POD_IP) =>
  isServed(hostOf(SIZE - 1), options.tls && !options.gateway ? PORTS.https : routePort, address);

export const isServedBy = async (id, endpoint) => (await request(hostOf(id), routePort)).endpoint === endpoint;

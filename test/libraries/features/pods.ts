/** The pods and Secrets behind the table of features. Headers select a pod's behavior, because routes rewrite paths. */
import { EventEmitter, once } from "node:events";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { startBackend, startGrpcAuth } from "../harness/index.ts";
import { immutable, issuer, serviceOf } from "../policies/fixtures.ts";
import { BCRYPT } from "../routes/site.ts";

/** Emits `arrived ID` with each request, and `mirrored ID` for each copy. A held request waits for `release ID`. */
export const traffic = new EventEmitter();
/** How often each request, by its X-Probe header, has reached a pod or the mirror. */
export const arrivals = new Map();
export const copies = new Set();

/** The names of the servers that got a forged header, by the request's X-Probe header. */
export const forgeries = new Map();
/** A forged value names its request, because an auth service may not get X-Probe. */
function recordForgeries(name, text) {
  for (const [, id] of text.matchAll(/forged-by-([-\w]+)\./g)) forgeries.set(id, [...(forgeries.get(id) ?? []), name]);
}

/** Larger than HAProxy's buffers and an HTTP/2 client's window. */
export const DOWNLOAD = Buffer.alloc(1 << 20);

function handle(echo, response) {
  const { headers } = echo;
  const id = headers["x-probe"];
  const action = headers["x-action"];
  arrivals.set(id, (arrivals.get(id) ?? 0) + 1);
  response.setHeader("x-pod", "1");
  if (action === "cookie") response.setHeader("set-cookie", "a=1; Domain=shop.internal; Path=/app/cart");
  if (action === "location") response.setHeader("location", "http://shop.internal/next");
  if (action === "cors") {
    for (const name of ["allow-origin", "allow-methods", "max-age", "allow-private-network"]) {
      response.setHeader(`access-control-${name}`, "pod").setHeader("vary", "Accept").setHeader("x-added", "pod");
    }
  }
  if (action === "download") response.end(DOWNLOAD);
  if (action === "miss") response.statusCode = 404;
  if (action === "fail-once" && arrivals.get(id) === 1) response.statusCode = 502;
  const released = action === "hold" ? once(traffic, `release ${id}`) : undefined;
  traffic.emit(`arrived ${id}`, echo);
  return released;
}

async function pod(name, options = { handle }) {
  const backend = await startBackend(name, {
    ...options,
    handle(echo, response) {
      recordForgeries(name, JSON.stringify(echo));
      return options.handle?.(echo, response);
    },
  });
  // Closing an idle connection just as HAProxy reuses it would cause a retry, which the log shows.
  backend.server.keepAliveTimeout = 0;
  return [backend];
}

const mirror = await pod("mirror", { handle: ({ headers }) => copies.add(headers["x-probe"]) });
const auth = await pod("auth", {
  handle({ headers, body }, response) {
    if (headers["x-original-uri"].startsWith("/private")) {
      response.writeHead(403).end();
    } else if (headers["x-session"] === "valid" && !body.includes("forbidden")) {
      response.setHeader("x-email", "ann@shop.test").setHeader("content-language", "de");
    } else {
      response.writeHead(401, { "www-authenticate": "Session" }).end();
    }
  },
});
const grpcAuth = await startGrpcAuth("grpc-auth", (request) => {
  recordForgeries("grpc-auth", request);
  return /expired|forbidden|(?<![./])\/private/.test(request) ? undefined : { "x-email": "ann@shop.test" };
});

const authority = await createAuthority("clients", new Date());
const { certificate, key } = await authority.issue(["ann"], "client");
export const clientCertificate = { cert: certificate, key };

export const dependencies = [
  serviceOf("web", await pod("web-1"), await pod("web-2", { handle, address: "127.0.0.2" })),
  serviceOf("canary", await pod("canary")),
  serviceOf("errors", await pod("errors", {})),
  serviceOf("mirror", mirror),
  serviceOf("auth", auth),
  serviceOf("grpc-auth", [grpcAuth]),
  serviceOf("empty"),
  issuer,
  immutable("users", { auth: `ann:${BCRYPT}` }),
  immutable("user-map", { ann: BCRYPT }),
  immutable("keys", { keys: "key:acme" }),
  immutable("clients", { "ca.crt": authority.certificate }),
];

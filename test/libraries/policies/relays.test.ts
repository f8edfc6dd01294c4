// runner: tier full
/** Backend settings with a BackendTLSPolicy, and behind the relays for subjectAltNames and deadlines. */
import { once } from "node:events";
import { createSecureServer } from "node:http2";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { setTimeout } from "node:timers/promises";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { untilEqual } from "../../support/poll.ts";
import { repeat } from "../annotations/fixtures.ts";
import { backendRef, caBundle, filter, grant, resource } from "../gateway/objects.ts";
import { reasons, trafficSuite } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { guarded, onKinds, policy, serviceOf, site, startPod, uses } from "./fixtures.ts";

const authority = await createAuthority("ca", new Date());
const { certificate: cert, key } = await authority.issue(["backend.test", "alias.test"], "server");

async function listen(name, server, address = "127.0.0.1") {
  await once(server.listen(0, address).unref(), "listening");
  return [{ name, ...server.address() }];
}

const seen = [];
function startSecurePod(name, address) {
  const server = createSecureServer({ cert, key, allowHTTP1: true }, async ({ url, socket }, response) => {
    seen.push(url);
    const tls = [socket.getProtocol(), socket.getCipher().name];
    if (url === "/slow") await setTimeout(500);
    response.writeHead(url === "/health" && name === "two" ? 500 : 200, { "content-type": "application/json" });
    response.end(JSON.stringify({ service: name, tls, padding: "x".repeat(2000) }));
  });
  return listen(name, server, address);
}
const pods = [await startSecurePod("one"), await startSecurePod("two", "127.0.0.2")];

/** Passes a connection on to the first pod after `prepare`. */
const startFront = (name, prepare) =>
  listen(
    name,
    createServer(async (socket) => {
      await prepare(socket.on("error", () => {}));
      if (!socket.destroyed) pipeline(socket, connect(pods[0][0].port, "127.0.0.1"), socket, () => {});
    }),
  );
const proxyLines = [];
const proxied = await startFront("proxied", async (socket) => {
  await once(socket, "readable");
  const data = socket.read() ?? Buffer.alloc(0);
  proxyLines.push(data.subarray(0, data.indexOf("\n") + 1).toString());
  socket.unshift(data.subarray(data.indexOf("\n") + 1));
});
const distant = await startFront("distant", () => setTimeout(300));

const VALIDATIONS = { verified: {}, san: { subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }] } };
const secured = (id, validation, ...members) => [
  ...serviceOf(id, ...members),
  resource("BackendTLSPolicy", id, {
    targetRefs: [{ group: "", kind: "Service", name: id.split("/").at(-1) }],
    validation: {
      hostname: "backend.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      ...validation,
    },
  }),
];
const healthCheck = { path: "/health", interval: "100ms" };
const BACKENDS = {
  header: { loadBalancing: "hdr(X-User)", compression: { enabled: true }, timeouts: { server: "10s" } },
  parameter: { loadBalancing: "url_param user" },
  path: { loadBalancing: "uri" },
  key: { hashKey: "$http_x_user" },
  source: { loadBalancing: "source" },
  checked: { healthCheck },
  slow: { timeouts: { server: "100ms" } },
  old: { tls: { versions: ["TLSv1.2"], ciphers: "ECDHE-ECDSA-CHACHA20-POLY1305,!aNULL" } },
  suite: { tls: { cipherSuites: "TLS_CHACHA20_POLY1305_SHA256" } },
  sticky: { affinity: {} },
};
const deadline = { retry: { attempts: 1 }, timeouts: { request: "30s" } };
const asks = filter("ExternalAuth", { protocol: "HTTP", backendRef: backendRef("auth", { namespace: "team" }) });

const objects = [
  caBundle("ca", authority.certificate),
  Object.entries(BACKENDS).map(([name, backend]) => policy(name, { backend })),
  policy("proxied", { backend: { proxyProtocol: "v1" } }),
  policy("hasty", { backend: { timeouts: { connect: "50ms" }, retry: { attempts: 0 } } }),
  ...Object.entries(VALIDATIONS).map(([kind, validation]) => [
    secured(kind, validation, ...pods),
    secured(`${kind}-proxied`, validation, proxied),
    secured(`${kind}-distant`, validation, distant),
    Object.keys(BACKENDS).flatMap((name) => site(`${kind}-${name}`, kind, uses(name))),
    ["key", "source", "header"].map(
      (name) => site(`${kind}-deadline-${name}`, kind, { ...uses(name), ...deadline })[0],
    ),
    site(`${kind}-proxied`, `${kind}-proxied`, uses("proxied")),
    site(`${kind}-hasty`, `${kind}-distant`, uses("hasty")),
    site(`${kind}-patient`, `${kind}-distant`, uses("key")),
  ]),
  secured("wrong-name", { hostname: "other.test" }, pods[0]),
  secured("wrong-san", { subjectAltNames: [{ type: "Hostname", hostname: "other.test" }] }, pods[0]),
  secured("wrong-both", { hostname: "other.test", ...VALIDATIONS.san }, pods[0]),
  ["name", "san", "both"].flatMap((name) =>
    guarded(`wrong-${name}`, { backend: { healthCheck, retry: { attempts: 0 } } }, `wrong-${name}`),
  ),
  serviceOf("web", await startPod("web")),
  caBundle("team/ca", authority.certificate),
  secured("team/auth", {}, pods[0]),
  grant("team", "HTTPRoute", "Service"),
  site("portal", "web", { filters: [asks] })[0],
];

trafficSuite(
  "route policies with TLS and relays",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const both = onKinds(suite);
    const http = onKinds(suite, ["HTTPRoute"]);
    const distinct = async (count, send) => [...new Set(await repeat(count, send))].sort();
    const assertHashes = async (get, name) => {
      const as = (user, client) =>
        get(`${name}/${user}?user=${user}`, { headers: { "x-user": user }, from: `127.0.1.${client}` });
      const other = (i) => (name.endsWith("source") ? as(i, 1) : as("ann", i + 1));
      const outcomes = await repeat(6, other);
      assert.is(new Set(outcomes).size, 1, `${name}: ${outcomes.join(", ")}`);
      assert.equal(await distinct(24, (i) => as(i, i + 1)), ["one", "two"], name);
    };

    for (const tls of Object.keys(VALIDATIONS)) {
      both(`with backend TLS (${tls}), each hash algorithm sends the same key to the same pod`, async ({ get }) => {
        for (const name of ["header", "parameter", "path", "key", "source"]) await assertHashes(get, `${tls}-${name}`);
      });

      http(
        `with backend TLS (${tls}), retries and a request timeout, the same hash key still reaches the same pod`,
        async ({ get }) => {
          for (const name of ["header", "key", "source"]) await assertHashes(get, `${tls}-deadline-${name}`);
        },
      );

      both(
        `with backend TLS (${tls}), a policy's compression, timeouts and PROXY protocol still apply`,
        async ({ get, outcome }) => {
          const { headers } = await get(`${tls}-header`, { headers: { "accept-encoding": "gzip" } });
          assert.is(headers["content-encoding"], "gzip");
          assert.is(await outcome(`${tls}-slow/slow`), 504);
          assert.ok((await outcome(`${tls}-hasty`)) >= 502);
          assert.is(await outcome(`${tls}-patient`), "one");
          assert.is(await outcome(`${tls}-proxied`, { from: "127.0.1.7" }), "one");
          assert.match(proxyLines.at(-1), /^PROXY TCP4 127\.0\.1\.7 /);
        },
      );

      both(
        `with backend TLS (${tls}), health checks use TLS and only the healthy pod gets requests`,
        async ({ get }) => {
          await untilEqual(async () => String(await distinct(4, () => get(`${tls}-checked`))), "one");
        },
      );

      both(
        `with backend TLS (${tls}), connections to pods use the policy's TLS version and cipher`,
        async ({ get }) => {
          assert.equal((await get(`${tls}-old`)).echo.tls, ["TLSv1.2", "ECDHE-ECDSA-CHACHA20-POLY1305"]);
          assert.equal((await get(`${tls}-suite`)).echo.tls, ["TLSv1.3", "TLS_CHACHA20_POLY1305_SHA256"]);
        },
      );
    }

    both(
      "cookie affinity gets an UnsupportedField Event if the BackendTLSPolicy has subjectAltNames",
      async ({ get, rendered, kind }) => {
        assert.match((await get("verified-sticky")).headers["set-cookie"][0], /^INGRESSCOOKIE=/);
        assert.is((await get("san-sticky")).status, 200);
        assert.equal(reasons(rendered, `${kind} default/san-sticky`), ["UnsupportedField"]);
      },
    );

    both(
      "on a route with a route policy, a backend pod gets no requests if its certificate does not match the BackendTLSPolicy",
      async ({ outcome }) => {
        for (const name of ["name", "san", "both"]) assert.ok((await outcome(`wrong-${name}/private`)) >= 500, name);
        assert.not.ok(seen.includes("/private"));
      },
    );

    http(
      "ExternalAuth reaches an auth service in another namespace with a ReferenceGrant and a BackendTLSPolicy",
      async ({ outcome }) => {
        assert.is(await outcome("portal/asked"), "web");
        assert.ok(seen.includes("/asked"));
      },
    );
  },
);

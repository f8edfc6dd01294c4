/** Nothing is dropped silently, and one tenant's work has a budget. */
import { once } from "node:events";
import { connect } from "node:http2";
import { connect as connectTcp } from "node:net";
import { connect as connectTls } from "node:tls";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { native, opaque, repeat } from "../annotations/fixtures.ts";
import { filter, podPort, rule } from "../gateway/objects.ts";
import {
  ingress,
  Libraries,
  reasons,
  service,
  refusingBackend,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { basic, BCRYPT, clientOf, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const PAGE = "p".repeat(200_000);
const policy = (size) => "default-src 'self'; ".repeat(size / 20).trim();
function sendsPage({ headers }, response) {
  response.setHeader("set-cookie", `c=${"c".repeat(Number(headers["x-cookie"] ?? 1))}`);
  response.end(PAGE);
}
const web = await startBackend("web");
const large = await startBackend("large", { handle: sendsPage });
const h2c = await startBackend("h2c", { h2c: true, handle: sendsPage });
const SESSION = [0, 1, 2].map((i) => `session_${i}=${"s".repeat(3900)}`);
const refreshing = await startBackend("refreshing", { handle: (_, reply) => reply.setHeader("set-cookie", SESSION) });
const refusing = refusingBackend("refusing");

const SLOW_HASH = BCRYPT.replace("$04$", "$10$");
const users = (count, hash) =>
  Array.from({ length: count }, (_, i) => `u${i}:${hash.slice(0, -3)}${100 + i}\n`).join("");
const BACKTRACKS = "/([a-z]+-?)+/v1";
const setsPolicy = (value) => filter("ResponseHeaderModifier", { set: [{ name: "Content-Security-Policy", value }] });
const numbered = (count, side) =>
  Array.from({ length: count }, (_, i) => `X-${side}-${i}: ${"v".repeat(5000)}`).join("\n");

const objects = [
  [web, large, refreshing, refusing, { ...web, name: "tenant/web" }].map((backend) => workload(backend)),
  workload(h2c, { appProtocol: "kubernetes.io/h2c" }),
  service("empty"),
  site("plain"),
  site("cookies", {}, "cookies.test/", "large"),
  ...["large", "h2c"].flatMap((backend) =>
    [2000, 4080].map((size) => [
      site(
        `${backend}${size}`,
        { "response-set-header": `Content-Security-Policy: ${policy(size)}` },
        undefined,
        backend,
      )[0],
      httpRoute(`${backend}${size}`, `${backend}${size}.test`, [
        rule("/", backend, { filters: [setsPolicy(policy(size))] }),
      ]),
    ]),
  ),
  site("overflow-out", { "response-set-header": numbered(4, "Out") }, undefined, "large"),
  site("overflow-in", { "request-set-header": numbered(4, "In") }),
  ...["web", "large"].map((name) =>
    site(`refresh-${name}`, { "auth-url": "http://refreshing.default.svc/" }, undefined, name),
  ),
  site("empty", {}, undefined, "empty"),
  site("refusing", {}, undefined, "refusing"),
  site("denied", { "allowlist-source-range": "10.0.0.0/8" }),
  site("fixed", { "fixed-response": true, "fixed-response-code": 410, "fixed-response-body": "gone" }),
  opaque("users", { auth: `ann:${BCRYPT}` }),
  site("basic", { "auth-secret": "users" }),
  opaque("slow", { auth: `ann:${SLOW_HASH}` }, "tenant"),
  site("tenant/slow", { "auth-secret": "slow" }),
  site("tenant/root", {}, "regex.test/"),
  ingress("tenant/regex", { [`~regex.test${BACKTRACKS}$`]: "web" }, {}, native({ "path-type": "regex" })),
  httpRoute("tenant/regex", "regex.test", [rule({ path: { type: "RegularExpression", value: BACKTRACKS } }, "web")]),
  Array.from({ length: 12 }, (_, i) =>
    ingress(`many${i}`, { [`~many.test/.${"x".repeat(i + 1)}$`]: "web" }, {}, native({ "path-type": "regex" })),
  ),
];

async function grpcCall({ proxy, rendered }, api, host, path = "/shop.Cart/Get") {
  const session = connect(`http://${proxy.address}:${api === "Ingress" ? 8080 : podPort(rendered)}`);
  const headers = { ":method": "POST", ":authority": host, ":path": path, "content-type": "application/grpc" };
  const [response, flags] = await once(session.request(headers).end(Buffer.alloc(5)), "response");
  session.destroy();
  const endsStream = Boolean(flags & 1);
  return [response[":status"], response["content-type"], response["grpc-status"], endsStream];
}

trafficSuite(
  "limits",
  (version) => withEdge({ version, extraContext: { budgets: { expressions: 10 } } }).put(...objects),
  (test) => {
    const both = onBothApis(test);
    const reasonFor = async (proxy, part) => JSON.parse(await proxy.logLine(part)).reason;

    both("a Content-Security-Policy header of up to 4 kB is added intact to a large response", async (get) => {
      for (const backend of ["large", "h2c"]) {
        for (const size of [2000, 4080]) {
          for (let i = 0; i < 5; i++) {
            const { headers, body } = await get(`${backend}${size}`);
            assert.equal([headers["content-security-policy"], body.length], [policy(size), PAGE.length]);
          }
        }
      }
    });

    both(
      "requests with 21 kB of headers or 200 headers, and responses with a 20 kB cookie, are proxied",
      async (get) => {
        const headersOf = (count, size) =>
          Object.fromEntries(Array.from({ length: count }, (_, i) => [`x-${i}`, "v".repeat(size)]));
        assert.is((await get("plain", { headers: headersOf(3, 7000) })).outcome, "web");
        assert.is((await get("plain", { headers: headersOf(200, 10) })).outcome, "web");
        assert.is((await get("cookies", { headers: { "x-cookie": 20_000 } })).status, 200);
      },
    );

    both(
      "adding a header that overflows HAProxy's buffer gives 500, and the access log says why",
      async (get, { proxy, api }) => {
        assert.is((await get(`overflow-out/${api}-out`, { headers: { "x-cookie": 20_000 } })).status, 500);
        assert.is(await reasonFor(proxy, `/${api}-out`), "response_headers_too_large");
        assert.is((await get(`overflow-in/${api}-in`, { headers: { cookie: "c".repeat(20_000) } })).status, 500);
        assert.is(await reasonFor(proxy, `/${api}-in`), "request_headers_too_large");
      },
    );

    both(
      "large cookies from an auth service are never truncated: the client gets either the complete cookies or a 500",
      async (get, context) => {
        assert.equal((await get("refresh-web")).headers["set-cookie"], SESSION);
        const { status, headers } = await get(`refresh-large/${context.api}-refresh`);
        // They also fit if the headers of a large page arrive before its body.
        if (status === 200) {
          assert.equal(headers["set-cookie"].slice(1), SESSION);
        } else {
          assert.equal(
            [status, await reasonFor(context.proxy, `/${context.api}-refresh`)],
            [500, "response_headers_too_large"],
          );
        }
      },
    );

    both("error responses that HAProxy itself generates for a gRPC call carry a grpc-status", async (get, context) => {
      const expected = { empty: "14", refusing: "14", unknown: "12", denied: "7", basic: "16", fixed: "2" };
      for (const [name, status] of Object.entries(expected)) {
        assert.equal(
          [name, await grpcCall(context, context.api, `${name}.test`)],
          [name, [200, "application/grpc", status, true]],
        );
      }
      assert.equal(await grpcCall(context, context.api, "plain.test", "/../b"), [200, "application/grpc", "13", true]);
      assert.match((await get("empty")).body, "The service is unavailable");
    });

    both(
      "a client that floods basic auth with wrong passwords gets 429, while other clients are not throttled",
      async (get, { api }) => {
        const guess = (i) => get("slow", basic("ann", `${api}${i}`));
        const results = await repeat(30, guess);
        assert.equal(
          [...new Set(results)].filter((status) => status !== 401),
          [429],
        );
        assert.is((await get("basic", basic("ann"))).outcome, "web");
        // Another client of the same route waits for its turn instead.
        assert.is((await get("slow", { ...basic("ann", api), from: `127.0.9.${api.length}` })).outcome, 401);
      },
    );

    both(
      "a request that makes a path regex backtrack too long gets 503, while other paths are served",
      async (get, { proxy, api }) => {
        const almost = `/${api.toLowerCase()}${"a".repeat(40)}!/v1`;
        const expected = { "regex/a-b/v1": "web", "regex/short": "web", [`regex${almost}`]: 503 };
        assert.equal(await outcomes(get, expected), expected);
        assert.is(await reasonFor(proxy, almost), "expression_budget");
      },
    );

    test("a request gets 503 if routing it needs more regex evaluations than the configured limit", async (context) => {
      const expected = { [`many/a${"x".repeat(12)}`]: "web", "many/ax": 503 };
      assert.equal(await outcomes(clientOf(context, "Ingress"), expected), expected);
    });

    // On a slow machine, HAProxy also warns of a blocked thread, in a text that mentions "heavy Lua processing".
    test("HAProxy logs no Lua error while it handles oversized headers and floods of wrong passwords", ({ proxy }) =>
      assert.equal(proxy.stderr().match(/.*(?<!heavy )Lua.*/g), null));
  },
);

const held = [];
const hanging = await startBackend("hanging", { handle: () => new Promise((release) => held.push(release)) });
const releaseAll = () => held.splice(0).forEach((release) => release());
async function untilHeld(count) {
  while (held.length < count) await once(hanging.server, "request").then(() => new Promise(setImmediate));
}

const OWN_PORT = 8090;
const OWN_FRONTEND = `
frontend own from haptic-frontend
    bind "\${HAPTIC_BIND_ADDRESS-*}:${OWN_PORT}"
{{ render "frontend-connection" }}
    http-request return status 200 content-type text/plain string own
`;

trafficSuite(
  "connections",
  (version) =>
    withEdge({ version, extraContext: { maxconn: 200 }, snippets: { "frontends-900-own": OWN_FRONTEND } }).put(
      [web, hanging].map((backend) => workload(backend)),
      site("plain"),
      site("hanging", {}, undefined, "hanging"),
      site("external", { "auth-url": "http://hanging.default.svc/" }),
      site("healthy", { "auth-url": "http://web.default.svc/" }),
      ingress("passthrough", { "passthrough.test/": "web" }, {}, native({ "ssl-passthrough": true })),
    ),
  (test) => {
    const isReady = async (proxy) => (await proxy.request({ port: 8404, path: "/ready" })).status === 200;

    test("HAProxy passes its readiness probe while TLS requests to a hanging backend use 90% of maxconn", async ({
      proxy,
    }) => {
      const clients = Array.from({ length: 180 }, () => proxy.request({ host: "hanging.test", tls: true }));
      await untilHeld(180);
      assert.ok(await isReady(proxy));
      assert.is((await proxy.request({ host: "plain.test", tls: true })).outcome, "web");
      // The backend has reached its limit, 90% of maxconn.
      assert.is((await proxy.request({ host: "hanging.test" })).outcome, 503);
      releaseAll();
      assert.equal([...new Set((await Promise.all(clients)).map(({ outcome }) => outcome))], ["hanging"]);
    });

    onBothApis(test)(
      "requests beyond a hanging auth service's connection limit get 500, while other routes are still served",
      async (get, { proxy }) => {
        const waiting = Array.from({ length: 25 }, () => get("external"));
        await untilHeld(25);
        const others = await Promise.all(Array.from({ length: 100 }, () => get("external")));
        assert.equal([...new Set(others.map(({ outcome }) => outcome))], [500]);
        assert.equal([await isReady(proxy), (await get("healthy")).outcome], [true, "web"]);
        releaseAll();
        assert.equal([...new Set((await Promise.all(waiting)).map(({ outcome }) => outcome))], ["web"]);
      },
    );

    test("HAProxy passes its readiness probe even when the connections of all client frontends together have reached maxconn", async (context) => {
      const { proxy, rendered } = context;
      // The TLS connections pass the passthrough frontend and the HTTPS frontend, and count once.
      const connectors = [
        () => connectTcp(8080, proxy.address),
        () => connectTcp(podPort(rendered), proxy.address),
        () => connectTls({ port: 8443, host: proxy.address, servername: "plain.test", rejectUnauthorized: false }),
        () => connectTcp(OWN_PORT, proxy.address),
      ];
      const open = async (i) => {
        const socket = connectors[i % connectors.length]();
        // HAProxy would close an idle connection, but waits for this body.
        socket.write("POST / HTTP/1.1\r\nhost: unknown.test\r\ncontent-length: 1\r\n\r\n");
        await Promise.race([once(socket, "data"), once(socket, "end").then(() => assert.unreachable("closed"))]);
        return socket;
      };
      const idle = await Promise.all(Array.from({ length: 190 }, (_, i) => open(i)));
      // A thread that looks for a further connection counts it in advance, which can take the last place for a moment.
      while (idle.length < 200) idle.push(await eventually("a connection is kept", () => open(idle.length)));
      const further = await proxy.request({ host: "plain.test" }).catch(() => "refused");
      assert.equal([further, await isReady(proxy)], ["refused", true]);
      for (const socket of idle) socket.destroy();
    });

    test("when two HAPTIC installations share an IP address on different ports, the second serves an Ingress with external auth", async ({
      proxy,
      rendered,
    }) => {
      const ports = { http: 18_080, https: 18_443, status: 18_404 };
      const other = await new Libraries({ version: rendered.version, extraContext: { ports } })
        .put(workload(web), site("healthy", { "auth-url": "http://web.default.svc/" })[0])
        .render();
      const second = await serve(other, { HAPTIC_BIND_ADDRESS: proxy.address });
      const { outcome } = await proxy.request({ host: "healthy.test", port: ports.http });
      await second.close();
      assert.is(outcome, "web");
    });
  },
);

plain(
  "if a namespace's basic auth password hashes are too costly to verify, the excess users are dropped with an Event",
  async () => {
    const live = new Libraries().put(
      service("web"),
      opaque("first", { auth: users(10, SLOW_HASH) }),
      opaque("second", { auth: users(60, BCRYPT.replace("$04$", "$12$")) }),
      opaque("own", { auth: users(3, SLOW_HASH.replace("abc", "xyz")) }, "tenant"),
      ...["first", "second", "tenant/own"].map((id) => site(id, { "auth-secret": id.split("/").at(-1) })[0]),
    );
    const { cfg, events } = await live.render();
    assert.equal([cfg.match(/password '\$2y\$10/g).length, cfg.match(/password '\$2y\$12/g).length], [13, 1]);
    const exceeded = events.filter((event) => event.startsWith("PasswordBudgetExceeded"));
    assert.match(
      exceeded.join("\n"),
      /^\w+ Ingress default\/second: 59 of the users in Secret default\/second cannot.*$/,
    );
    assert.equal(reasons(await live.render(), "Ingress default/first"), []);
  },
);

plain("the Event for too costly password hashes has the lines of the refused users, and no names", async () => {
  const names = [..."bcdefghijklmnopq", "a"];
  const lines = names.map((name) => `user-${name}:${SLOW_HASH.replace("abc", name.repeat(3))}`);
  const file = opaque("users", { auth: `# staff\n\n${lines.join("\r\n")}` });
  const [object] = site("app", { "auth-secret": "users" });
  const { cfg, events } = await new Libraries().put(service("web"), file, object).render();
  assert.equal([cfg.includes("$aaa"), cfg.includes("$qqq")], [true, false]);
  assert.match(events.join("\n"), /1 of the users .* order of their names\. Rejected lines: 18\.$/m);
  assert.not.match(events.join("\n"), "user-");
});

plain.run();

const RENAMED = `
frontend renamed from haptic-base
    bind "\${HAPTIC_BIND_ADDRESS}:8080"
{{ render "frontend-connection" }}
    http-request return status 204
`;

trafficSuite(
  "a replaced frontend",
  (version) => withEdge({ version, snippets: { "frontends-200-http": RENAMED } }),
  (test) => {
    test("a bundled frontend can be replaced by one with another name", async ({ proxy }) => {
      assert.is((await proxy.request({})).status, 204);
    });
  },
);

/** Each response that HAProxy makes has a reason or a termination code in the access log, which the manual explains. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { certificates, filter, gateway, listener, podPort, route, rule } from "../gateway/objects.ts";
import {
  ingress,
  issue,
  secret,
  service,
  refusingBackend,
  startBackend,
  trafficSuite,
  workload,
} from "../harness/index.ts";
import { httpRoute, onBothApis, site, withEdge } from "../routes/site.ts";

const manual = ["guides", "reference"]
  .map((folder) => readFileSync(new URL(`../../../docs/${folder}/access-log.md`, import.meta.url), "utf8"))
  .join("\n");
const identity = await issue(["secure.test", "a.test", "b.test"]);
const PROXY_HEADER = "PROXY TCP4 192.0.2.1 192.0.2.2 1000 80\r\n";

const pods = [
  await startBackend("web"),
  await startBackend("failing", { handle: (_, response) => (response.statusCode = 500) }),
  refusingBackend("refusing"),
  await startBackend("tls", { tls: { cert: identity.certificate, key: identity.key } }),
  await startBackend("cookies", { handle: (_, response) => response.setHeader("set-cookie", "a".repeat(35_000)) }),
  await startBackend("slow", { handle: () => sleep(60_000, undefined, { ref: false }) }),
];

const https = (name) => listener(name, "HTTPS", 443, { hostname: `${name}.test`, tls: certificates("tls") });
const objects = [
  ...pods.flatMap((pod) => workload(pod)),
  ...["web", "failing", "refusing", "tls", "cookies", "empty", "missing"].map((name) =>
    site(name, {}, `${name}.test/`, name),
  ),
  service("empty"),
  secret("tls", identity),
  ingress("slow", { "slow.test/": "slow" }, {}, native({ "timeout-server": "100ms" })),
  httpRoute("slow", "slow.test", [rule("/", "slow", { timeouts: { backendRequest: "100ms" } })]),
  httpRoute("late", "late.test", [rule("/", "slow", { timeouts: { request: "100ms" } })]),
  site("small", { "max-request-body-size": "10" }),
  site("private", { "allowlist-source-range": "192.0.2.0/24" }),
  ingress("secure", { "secure.test/": "web" }, { tls: [{ hosts: ["secure.test"], secretName: "tls" }] }),
  ingress("forced", { "forced.test/": "web" }, {}, native({ "https-redirect": "true" })),
  httpRoute("moved", "moved.test", [{ filters: [filter("RequestRedirect", { hostname: "web.test" })] }]),
  gateway("two", [https("a"), https("b")]),
  route("two", [rule("/", "web")], { parentRefs: [{ name: "two" }] }),
];

/** The status with the reason, or else with the termination code. Fails unless the manual has a row for it. */
function explain(line: string): string {
  const { status, reason, termination } = JSON.parse(line);
  const cause = reason || termination;
  assert.match(manual, new RegExp(`^\\| [^|]*\`${cause}\``, "m"));
  return `${status} ${cause}`;
}

let serial = 0;
async function logged(proxy, send: (path: string) => Promise<unknown>): Promise<string> {
  const path = `/request-${serial++}-`;
  await send(path);
  return explain(await proxy.logLine(path));
}

const build =
  (extraContext, snippets = {}) =>
  (version) =>
    withEdge({ version, extraContext, snippets }).put(...objects);

trafficSuite("access log", build({ sslRedirect: { enabled: true } }), (test) => {
  onBothApis(test)("each failure has its own cause, and a pod's own error has none", async (get, { proxy, api }) => {
    const expected = {
      web: "200 --",
      failing: "500 --",
      unknown: "404 no_route",
      missing: `${api === "Ingress" ? 503 : 500} invalid_backend`,
      empty: "503 SC",
      refusing: "503 SC",
      tls: "502 SH",
      cookies: "502 PH",
      slow: "504 sH",
      small: "413 body_size",
      private: "403 address_denied",
    };
    const actual = {};
    for (const name of Object.keys(expected)) {
      actual[name] = await logged(proxy, (path) => get(name + path, { method: "POST", body: "more than ten bytes" }));
    }
    assert.equal(actual, expected);
  });

  test("redirects and misdirected requests have a reason", async ({ proxy, rendered }) => {
    const send = (options) => logged(proxy, (path) => proxy.request({ ...options, path }));
    const otherListener = { host: "b.test", port: podPort(rendered, 443, "two"), tls: { servername: "a.test" } };
    assert.equal(
      [
        await send({ host: "secure.test" }),
        await send({ host: "secure.test", tls: true }),
        await send({ host: "forced.test" }),
        await send({ host: "moved.test", port: podPort(rendered) }),
        await send(otherListener),
      ],
      ["308 https_redirect", "200 --", "308 https_redirect", "302 redirect", "421 misdirected"],
    );
  });

  test("an HTTPRoute's request timeout has a cause", async ({ proxy, rendered }) => {
    const send = (path) => proxy.request({ host: "late.test", port: podPort(rendered), path });
    assert.is(await logged(proxy, send), "504 sH");
  });

  test("a request without a path has a reason", async ({ proxy }) => {
    await proxy.request({ host: "asterisk.test", method: "OPTIONS", path: "*" });
    assert.is(explain(await proxy.logLine("asterisk.test")), "400 invalid_path");
  });

  test("an unexpected PROXY header is logged as the manual says", async ({ proxy }) => {
    // If the client closed its side first, HAProxy could log that it left.
    const socket = connect(8080, proxy.address).resume();
    socket.write(`${PROXY_HEADER}GET / HTTP/1.1\r\n\r\n`);
    await once(socket, "close");
    assert.is(explain(await proxy.logLine("<BADREQ>")), "400 PR");
    await proxy.request({ tls: true, preamble: PROXY_HEADER }).catch(() => {});
    await proxy.logLine("SSL handshake failure");
    assert.match(manual, "SSL handshake failure");
  });

  onBothApis(test)("a long URL is logged with its protocol", async (get, { proxy, api }) => {
    for (const protocol of ["HTTP/1.1", "HTTP/2.0"]) {
      const path = `/long-${api}-${protocol}`;
      await get(`web${path}?${"a".repeat(3000)}`, { http2: protocol === "HTTP/2.0" });
      assert.is(JSON.parse(await proxy.logLine(path)).protocol, protocol);
    }
  });

  test("the manual's sample line and table have exactly the fields of a real line", async ({ proxy }) => {
    await proxy.request({ host: "web.test", path: "/sample" });
    const fields = Object.keys(JSON.parse(await proxy.logLine("/sample")));
    assert.equal(Object.keys(JSON.parse(/```json\n([^`]+)/.exec(manual)[1])), fields);
    const table = manual.split("## Fields")[1].split("\n## ")[0];
    assert.equal(
      fields.filter((field) => !table.includes(`\`${field}\``)),
      [],
    );
  });
});

const earlyRule = { "frontend-extra-001-own": "http-request deny if { path /early }\n" };

trafficSuite("access log of unreadable requests", build({}, earlyRule), (test) => {
  test("a non-ASCII URL has a detail, and a request that the first rule denies has none", async ({ proxy }) => {
    const socket = connect(8080, proxy.address).resume();
    socket.write("GET /search?q=café HTTP/1.1\r\nHost: web.test\r\n\r\n");
    await once(socket, "close");
    const { status, detail } = JSON.parse(await proxy.logLine("<BADREQ>"));
    assert.equal([status, detail], [400, "non_ascii_url_or_other_unreadable_request"]);
    assert.match(manual, detail);
    await proxy.request({ host: "web.test", path: "/early" });
    const early = JSON.parse(await proxy.logLine("/early"));
    assert.equal([early.status, early.detail, early.user_agent], [403, "", ""]);
  });
});

trafficSuite("access log with the PROXY protocol", build({ proxyProtocol: { enabled: true } }), (test) => {
  test("a missing PROXY header is logged as the manual says", async ({ proxy }) => {
    await proxy.request({ host: "web.test" }).catch(() => {});
    const message = "Received something which does not look like a PROXY protocol header";
    await proxy.logLine(message);
    assert.match(manual, message);
  });
});

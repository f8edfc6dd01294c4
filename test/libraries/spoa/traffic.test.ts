// runner: needs haproxy, spop
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { WebSocketServer } from "ws";
import { Folder } from "../../e2e/cli/harness.ts";
import { spopPython } from "../../parts/spop.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { assertRoutes, ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { FRAMINGS, sendFramed } from "./clients.ts";

const NGINX = "nginx.ingress.kubernetes.io/";
const web = await startBackend("web");
web.server.on("upgrade", (request, socket) =>
  new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, Buffer.alloc(0), (client) =>
    client.terminate(),
  ),
);
const site = (name, annotations = {}, prefix = "haproxy-haptic.org/") =>
  ingress(
    name,
    { [`${name}.test/`]: "web" },
    {},
    Object.fromEntries(Object.entries(annotations).map(([key, value]) => [prefix + key, value])),
  );

const objects = [
  workload(web),
  secret("default-certificate", await issue(["default"])),
  site("plain"),
  site("closed", { "waf-policy": "default" }),
  ingress("sibling", { "closed.test/public": "web" }),
  site("open", { "waf-policy": "open" }),
  site("stream", { "waf-policy": "stream" }),
  site("whole", { "waf-policy": "whole" }),
  site("detect", { "waf-mode": "detect" }),
  site("unknown", { "waf-policy": "other" }),
  site("forced", { "waf-policy": "open", "waf-mode": "detect" }),
  site("filters", { "waf-policy": "default", "compress-enable": "true", "download-bandwidth-limit": "10m" }),
  site(
    "nginx",
    { "enable-modsecurity": "true", "modsecurity-snippet": "SecRuleEngine On\n", "rewrite-target": "/new" },
    NGINX,
  ),
  site("off", { "enable-modsecurity": "false", "enable-owasp-core-rules": "true" }, NGINX),
  site("rules", { "enable-modsecurity": "true", "modsecurity-snippet": "SecRule ARGS x deny" }, NGINX),
  site("other", { waf: "modsecurity" }, "haproxy-ingress.github.io/"),
  gateway("edge", [listener("http", "HTTP", 80)]),
  route("shop", [rule("/", "web")]),
  route("exempt", [rule("/exempt", "web")]),
];

for (const version of haproxyVersions) {
  const missing = spopPython() === undefined ? "needs Python's haproxyspoa" : missingHaproxy(version);
  const test = needing(suite(`spoa-hub on HAProxy ${version}`), missing);
  let agent, folder, proxy, rendered;
  const outcome = async (options) => (await proxy.request({ host: "closed.test", ...options })).outcome;

  test("HAProxy starts without configuration warnings when an SPOE agent is configured", async () => {
    folder = new Folder();
    agent = spawn(spopPython(), [join(import.meta.dirname, "agent.py"), join(folder.path, "words")], {
      stdio: ["ignore", "pipe", "ignore"],
    });
    const spoaHub = {
      address: `127.0.0.1:${Number(String(await once(agent.stdout, "data")))}`,
      timeout: "2s",
      policies: { open: { failOpen: true }, stream: { inspectBody: false }, whole: { largeBodies: "reject" } },
      routes: { "ingress/default/forced": "default", httproute: "default", "httproute/default/exempt": "" },
      files: { words: "forbidden" },
    };
    const snippets = { "frontend-spoe-filters-500-seen": "    http-request set-header X-Seen %[var(txn.spoa.seen)]\n" };
    const libraries = ["spoa-hub", "nginx-ingress", "haproxy-ingress"];
    rendered = await withGatewayClass({ version, libraries, extraContext: { spoaHub }, snippets })
      .put(objects)
      .render();
    folder.write({ words: rendered.files.get("general/spoa-hub-words") });
    proxy = await serve(rendered);
    assert.not.match(proxy.stderr(), /(WARNING|ALERT).* config :/);
  });

  test("the SPOE agent inspects only routes that have the WAF enabled, over both HTTP and HTTPS", async () => {
    const expected = {
      "plain.test/forbidden": "web",
      "closed.test/": "web",
      "closed.test/?q=forbidden": 403,
      "closed.test/public/forbidden": "web",
      "open.test/forbidden": 403,
      "forced.test/forbidden": 403,
      "filters.test/": "web",
      "filters.test/forbidden": 403,
      "nginx.test/forbidden": 403,
      "off.test/forbidden": "web",
      "other.test/forbidden": 403,
      "unknown.test/": 503,
      "rules.test/": 503,
    };
    for (const tls of [false, true]) await assertRoutes(proxy, expected, tls);
  });

  test("a path that could bypass a route's WAF policy, such as /a/../b, gets 400", () =>
    assertRoutes(proxy, { "closed.test/public%2Fa": 400, "plain.test/a/../b": 400, "plain.test/a%2Fb": "web" }));

  test("a WAF exemption for one HTTPRoute overrides the WAF policy assigned to all HTTPRoutes", async () => {
    const paths = ["/", "/forbidden", "/exempt/forbidden"];
    assert.equal(await Promise.all(paths.map((path) => outcome({ port: podPort(rendered), path }))), [
      "web",
      403,
      "web",
    ]);
  });

  test("the SPOE agent receives the WAF policy name, the client IP and the path before any rewrite", async () => {
    const { echo } = await proxy.request({ host: "nginx.test", path: "/old", from: "127.0.0.7" });
    assert.equal([echo.headers["x-seen"], echo.url], ["default 127.0.0.7 /old", "/new"]);
  });

  test("a 100 kB request is inspected by the WAF instead of failing open, and reaches the pod whole if allowed", async () => {
    const padding = "x".repeat(100_000);
    for (const headers of [{}, { cookie: "c".repeat(12_000) }, { "transfer-encoding": "chunked" }]) {
      assert.is(await outcome({ host: "open.test", method: "POST", headers, body: `forbidden${padding}` }), 403);
      const { echo } = await proxy.request({ host: "closed.test", method: "POST", headers, body: padding });
      assert.is(echo.body.length, padding.length);
    }
  });

  test("a 2,000-character HTTP method cannot bypass the WAF by overflowing the SPOE frame", async () => {
    const request = { host: "open.test", method: "M".repeat(2_000), body: `forbidden${"x".repeat(20_000)}` };
    assert.is(await outcome(request), 403);
  });

  test("a WAF policy with largeBodies: reject answers 413 to a body that is too large to inspect whole", async () => {
    for (const framing of FRAMINGS) {
      const send = async (host, body) => {
        const { status, echo, log } = await sendFramed(proxy, framing, { host, body });
        const { waf_body, reason } = await log();
        return [framing, status, waf_body, reason, echo?.headers["x-haptic-truncated"]];
      };
      for (const body of ["", "x", "x".repeat(15_000)]) {
        assert.equal(await send("whole.test", body), [framing, 200, "", "", undefined]);
      }
      assert.is((await send("whole.test", `${"x".repeat(15_000)}forbidden`))[1], 403);
      // One body exceeds only the frame, the other also the buffer.
      for (const body of ["x".repeat(17_000), "x".repeat(40_000)]) {
        assert.equal(await send("whole.test", body), [framing, 413, "truncated", "waf_body_too_large", undefined]);
        assert.equal(await send("closed.test", body), [framing, 200, "truncated", "", undefined]);
      }
    }
  });

  test("a WebSocket over HTTP/2 passes a WAF policy that rejects large bodies", async () => {
    const session = connect(`http://${proxy.address}:8080`).on("error", () => {});
    await once(session, "remoteSettings");
    const head = { ":method": "CONNECT", ":protocol": "websocket", ":authority": "whole.test", ":path": "/" };
    const stream = session.request({ ...head, "sec-websocket-version": "13" }).on("error", () => {});
    const [response] = await once(stream, "response");
    session.destroy();
    assert.is(response[":status"], 200);
  });

  test("a WAF policy with inspectBody: false ignores the request body but still inspects headers", async () => {
    assert.is(await outcome({ host: "stream.test", method: "POST", body: "forbidden" }), "web");
    assert.is(await outcome({ host: "stream.test", headers: { cookie: "forbidden" } }), 403);
  });

  test("a route in WAF detect mode logs a deny verdict but lets the request through", async () => {
    await assertRoutes(proxy, { "detect.test/forbidden": "web" });
    assert.is(JSON.parse(await proxy.logLine("detect.test")).waf, "deny");
  });

  test("if the WAF's SPOE agent hangs or stops, only routes with a fail-closed WAF policy answer 503", async () => {
    const names = ["closed", "forced", "open", "detect", "plain"];
    const outcomes = (path) => Promise.all(names.map((name) => outcome({ host: `${name}.test`, path })));
    assert.equal(await outcomes("/hang"), [503, 503, "web", "web", "web"]);
    agent.kill();
    await once(agent, "exit");
    assert.equal(await outcomes("/"), [503, 503, "web", "web", "web"]);
  });

  test.after(async () => {
    agent?.kill();
    folder?.remove();
    await proxy?.close();
  });
  test.run();
}

/** The variables of ingress-nginx's template and log format in snippets. */
import { once } from "node:events";
import { request } from "node:http";
import * as assert from "uvu/assert";
import { nginx, opaque, site } from "../annotations/fixtures.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { oracleSuite } from "./oracle.ts";

const web = await startBackend("web", { handle: (_, response) => void response.setHeader("x-pod", "a $host") });
web.server.on("upgrade", (_, socket) => {
  socket.write("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n");
  socket.on("error", () => {}).pipe(socket);
});
const location = (name, text, more = {}) => site(name, nginx({ "configuration-snippet": text, ...more }));
const each = (directive, names) =>
  names.map((name) => `${directive} X-${name.replaceAll("_", "-")} "[$${name}]";`).join("\n");

const UPGRADE = "proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection $connection_upgrade;";
const EQUAL = [
  "connection_upgrade",
  "location_path",
  "literal_dollar",
  "proxy_upstream_name",
  "proxy_host",
  "remote_user",
  "proxy_alternative_upstream_name",
  "proxy_protocol_addr",
  "hostname",
  "ssl_protocol",
  "ssl_server_name",
  "status",
  "body_bytes_sent",
  "upstream_response_length",
];
const OF_RESPONSE = ["upstream_addr", "upstream_status", "upstream_http_x_pod", "sent_http_x_pod"];
const SECONDS = /^\[\d+\.\d{3}\]$/;
const SHAPES = {
  request_time: SECONDS,
  msec: SECONDS,
  upstream_connect_time: SECONDS,
  upstream_header_time: SECONDS,
  request_length: /^\[\d{2,3}\]$/,
  remote_port: /^\[\d+\]$/,
  server_addr: /^\[127\.[\d.]+\]$/,
  time_local: /^\[\d\d\/[A-Z][a-z]{2}\/\d{4}(:\d\d){3} [-+]\d{4}\]$/,
  time_iso8601: /^\[\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[-+]\d\d:\d\d\]$/,
};

oracleSuite(
  "snippet variables",
  [
    workload(web),
    workload(await startBackend("next")),
    opaque("users", { auth: "ann:{PLAIN}secret" }),
    location("upgrade", UPGRADE),
    location("took", 'more_set_headers "X-Took: $request_time" "X-Pod-Took: $upstream_response_time";'),
    location("request", each("proxy_set_header", EQUAL), { "auth-type": "basic", "auth-secret": "users" }),
    location("response", each("add_header", [...EQUAL, ...OF_RESPONSE])),
    location("mixed", 'more_set_headers "X-Mixed: $arg_a ${status}x$upstream_status} $host";'),
    location("answered", `${each("add_header", ["status", "upstream_addr", "upstream_status"])} return 201 a;`),
    location("shapes", each("add_header", Object.keys(SHAPES))),
    location("own", "set $the_real_ip own; add_header X-Own $the_real_ip;"),
    location("split", "proxy_set_header X-Canary $proxy_alternative_upstream_name;"),
    ingress("canary", { "split.test/": "next" }, {}, nginx({ canary: true, "canary-weight": 100 })),
  ],
  (test) => {
    test("a snippet that passes WebSocket upgrades on serves requests and upgrades", async ({ same, proxy }) => {
      assert.is((await same("upgrade.test/")).outcome, "web");
      const headers = { host: "upgrade.test", connection: "upgrade", upgrade: "echo" };
      const [, socket] = await once(
        request({ host: proxy.address, port: 8080, agent: false, headers }).end(),
        "upgrade",
      );
      socket.write("ping");
      assert.is(String(await once(socket, "data")), "ping");
      socket.destroy();
    });

    test("request headers have NGINX's values", async ({ same }) => {
      const { echo } = await same("request.test/", { headers: { authorization: `Basic ${btoa("ann:secret")}` } });
      assert.is(echo.headers["x-remote-user"], "[ann]");
      assert.is(echo.headers["x-proxy-upstream-name"], "[default-web-80]");
    });

    test("response headers have NGINX's values, also those of the pod's response", async ({ same }) => {
      const { headers } = await same("response.test/");
      assert.equal([headers["x-status"], headers["x-upstream-addr"]], ["[200]", `[${web.address}:${web.port}]`]);
      assert.is((await same("mixed.test/?a=$status")).headers["x-mixed"], "$status 200x200} mixed.test");
      assert.is((await same("answered.test/")).headers["x-upstream-status"], "[]");
    });

    test("times, sizes and addresses have NGINX's formats", async ({ proxy, nginx: oracle }) => {
      for (const each of [oracle, proxy]) {
        const { headers } = await each.request({ host: "shapes.test" });
        for (const [name, shape] of Object.entries(SHAPES)) {
          assert.match(headers[`x-${name.replaceAll("_", "-")}`], shape);
        }
      }
      const { headers } = await proxy.request({ host: "took.test" });
      for (const name of ["x-took", "x-pod-took"]) assert.match(`[${headers[name]}]`, SECONDS);
    });

    test("a snippet can set a variable of its own with such a name", async ({ same }) =>
      assert.is((await same("own.test/")).headers["x-own"], "own"));

    test("$proxy_alternative_upstream_name names the canary", async ({ proxy }) =>
      assert.is((await proxy.request({ host: "split.test" })).echo.headers["x-canary"], "default-next-80"));

    test("HAProxy logs no Lua error", ({ proxy }) => assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);

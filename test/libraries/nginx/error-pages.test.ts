/** Custom error pages of any size replace error responses from pods, from HAProxy and from a route's access checks. */
import { once } from "node:events";
import { request } from "node:http";
import { connect as connectH2 } from "node:http2";
import { buffer } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { allDialects, client, nginx, site } from "../annotations/fixtures.ts";
import { service, refusingBackend, startBackend, trafficSuite, workload } from "../harness/index.ts";

let release;
const web = await startBackend("web", {
  async handle({ headers }, response) {
    const mode = headers["x-mode"];
    response.statusCode = Number(headers["x-status"] ?? 200);
    response.setHeader("x-trace", "secret").setHeader("www-authenticate", "Bearer");
    if (mode === "empty") response.end();
    if (mode === "large") response.end("trace".repeat(200_000));
    if (mode === "junk") response.socket.end("junk\r\n\r\n");
    if (mode === "stream") response.write("first");
    if (mode === "stream" || mode === "hang") await new Promise((resolve) => (release = resolve));
    if (mode === "stream") response.end("last");
  },
});
web.server.on("upgrade", (_, socket) => {
  socket.write("HTTP/1.1 101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\n");
  socket.on("error", () => {}).pipe(socket);
});

const pageOf = (size) => Buffer.alloc(size, Buffer.from(Array.from({ length: 251 }, (_, i) => i)));
const pages = await startBackend("pages", {
  handle({ headers }, response) {
    const [, size, framing] = headers["x-original-uri"].split("/");
    const page = pageOf(Number(size));
    response.setHeader("content-type", `text/x-${headers["x-code"]}`);
    if (framing === undefined) return response.end(page);
    if (framing === "cut") response.setHeader("content-length", page.length + 1);
    return new Promise((resolve) =>
      response.write(page, () => resolve(framing.startsWith("cut") ? response.socket.end() : response.end())),
    ).then(() => framing.startsWith("cut") && once(response, "close"));
  },
});
const gone = refusingBackend("gone");

const errors = { "custom-http-errors": "401,403,413,500,502,503,504", "default-backend": "pages" };
const objects = [
  [web, pages, gone].map((backend) => workload(backend)),
  service("empty"),
  site("web", nginx({ ...errors, "denylist-source-range": "127.0.1.9" })),
  site("slow", nginx({ ...errors, "proxy-read-timeout": 1, "proxy-send-timeout": 1 })),
  site("small", nginx({ ...errors, "proxy-body-size": "100k" })),
  site("gone", nginx({ ...errors, "proxy-next-upstream-tries": 1 }), "gone"),
  site("empty", nginx(errors), "empty"),
  site("pageless", nginx({ ...errors, "default-backend": "empty" })),
  site("plain", nginx({ "custom-http-errors": "500" })),
  site("other", {}),
];

const failing = (status, mode = "") => ({ headers: { "x-status": status, "x-mode": mode, connection: "keep-alive" } });
function assertPage({ status, headers, bytes }, expected, size) {
  assert.equal(
    [status, headers["content-type"], headers["x-trace"], bytes.length],
    [expected, `text/x-${expected}`, undefined, size],
  );
  assert.ok(bytes.equals(pageOf(size)));
}

trafficSuite(
  "error pages",
  (version) => allDialects({ version }).put(...objects),
  (suite) => {
    const test = (name, run) => suite(name, ({ proxy }) => run(client(proxy), proxy));
    const open = (proxy, path, headers) =>
      request({ host: proxy.address, port: 8080, path, agent: false, headers: { host: "web.test", ...headers } }).end();

    test("a custom error page of up to 3 MB reaches the client in full as the body of a 500 or 403 response", async (get) => {
      for (const size of [0, 1, 40_000, 65_537, 3_000_000]) {
        for (const target of [`web/${size}`, `web/${size}/chunked`]) {
          assertPage(await get(target, failing(500)), 500, size);
          assertPage(await get(target, { from: "127.0.1.9" }), 403, size);
        }
      }
    });

    test("a custom error page replaces the body of a backend's 500 response, whether that body is empty, large or never ends", async (get) => {
      for (const mode of ["empty", "large", "stream"]) {
        assertPage(await get("web/90000", failing(500, mode)), 500, 90_000);
      }
      release();
      assertPage(await get("web/90000", { ...failing(500), method: "POST", body: "b".repeat(900_000) }), 500, 90_000);
      assert.is((await get("web/9", failing(401))).headers["www-authenticate"], "Bearer");
      const { status, headers } = await get("web/90000", { ...failing(500), method: "HEAD" });
      assert.equal([status, headers["content-length"]], [500, "90000"]);
    });

    test("custom error pages replace the 413, 502, 503 and 504 responses that HAProxy itself generates", async (get) => {
      assertPage(await get("web/90000", failing(200, "junk")), 502, 90_000);
      assertPage(await get("gone/90000"), 503, 90_000);
      assertPage(await get("empty/90000"), 503, 90_000);
      assertPage(await get("slow/90000", failing(200, "hang")), 504, 90_000);
      release();
      const upload = (size) => ({
        method: "POST",
        headers: { "transfer-encoding": "chunked" },
        body: "b".repeat(size),
      });
      assertPage(await get("small/90000", upload(102_401)), 413, 90_000);
      assert.is((await get("small", upload(102_400))).echo.body.length, 102_400);
    });

    test("concurrent HTTP/2 streams on one connection each get their complete custom error page", async (_, proxy) => {
      const session = connectH2(`https://${proxy.address}:8443`, { rejectUnauthorized: false });
      const fetchPage = async (size, framing) => {
        const stream = session.request({ ":authority": "web.test", ":path": `/${size}${framing}`, "x-status": 500 });
        const [headers] = await once(stream, "response");
        assertPage({ status: headers[":status"], headers, bytes: await buffer(stream) }, 500, size);
      };
      const all = [9, 70_000, 500_000].flatMap((size) => [fetchPage(size, ""), fetchPage(size, "/chunked")]);
      await Promise.all(all).finally(() => session.destroy());
    });

    test("the pod's error body stays hidden from the client if the custom error page is missing or truncated", async (get) => {
      for (const target of ["plain", "pageless", "web/900/cut", "web/900/cut-chunked"]) {
        const { status, body } = await get(target, failing(500));
        assert.equal([target, status, body.includes("Error 500")], [target, 500, true]);
      }
      for (const options of [failing(500), { from: "127.0.1.9" }]) {
        const cut = await get("web/300000/cut", options).then(
          ({ status }) => status,
          () => "aborted",
        );
        assert.is(cut, "aborted");
        const { bytes } = await get("web/300000/cut-chunked", options);
        assert.ok(bytes.length > 65_536 && bytes.equals(pageOf(bytes.length)));
      }
    });

    test("a client disconnect closes the pending request to the error page Service", async (get, proxy) => {
      const requested = once(pages.server, "request");
      const [response] = await once(open(proxy, "/30000000", failing(500).headers), "response");
      const [, page] = await requested;
      const closed = once(page, "close");
      response.destroy();
      await closed;
      assertPage(await get("web/9", failing(500)), 500, 9);
    });

    test("a response whose status code is not listed in custom-http-errors reaches the client unchanged", async (get, proxy) => {
      const view = ({ status, headers, echo }) => [status, Object.keys(headers), Object.keys(echo.headers).sort()];
      for (const status of [200, 404]) {
        assert.equal(view(await get("web", failing(status))), view(await get("plain", failing(status))));
      }

      const [response] = await once(open(proxy, "/", { "x-mode": "stream" }), "response");
      assert.is(String(await once(response, "data")), "first");
      release();
      assert.is(String(await buffer(response)), "last");

      const [, socket] = await once(open(proxy, "/", { connection: "upgrade", upgrade: "echo" }), "upgrade");
      socket.write("ping");
      assert.is(String(await once(socket, "data")), "ping");
      socket.destroy();
    });

    test("the access log records the original error status of a request that is answered with a custom error page", async (get, proxy) => {
      const logged = async (name) => {
        await get(`${name}/logged-${name}`);
        return JSON.parse(await proxy.logLine(`/logged-${name}`));
      };
      assert.match((await logged("web")).upstream, new RegExp(`^default_web_\\S+ 127.0.0.1:${web.port} `));
      for (const [path, options, status] of [
        ["/70001", failing(502), 502],
        ["/70002", { from: "127.0.1.9" }, 403],
      ]) {
        await get(`web${path}`, options);
        assert.is(JSON.parse(await proxy.logLine(`"${path}"`)).status, status);
      }
      for (const name of ["other", "plain"]) assert.match((await logged(name)).backend, /^default_web_/);
    });

    test("HAProxy logs no Lua error while it serves custom error pages", (_, proxy) =>
      assert.equal(proxy.stderr().match(/.*Lua.*/g), null));
  },
);

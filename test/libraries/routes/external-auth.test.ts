// runner: needs haproxy, xds-protos
/** External authentication over gRPC, against a server built from Envoy's messages, and with the request's body. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { missingXdsProtos, xdsProtosPython } from "../../parts/xds-protos.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { native } from "../annotations/fixtures.ts";
import { backendRef, caBundle, filter, podPort, resource, routeProblems, rule, statusOf } from "../gateway/objects.ts";
import { ingress, issue, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { APIS, httpRoute, onBothApis, withEdge } from "./site.ts";

const identity = await issue(["backend.test", "alias.test"]);

/** Returns its ports. It ends with this process. */
async function startGrpcService() {
  if (missingXdsProtos()) return [1, 1];
  const script = join(import.meta.dirname, "auth_service.py");
  const child = spawn(xdsProtosPython(), [script, identity.key, identity.certificate], {
    stdio: ["pipe", "pipe", "ignore"],
  });
  const [line] = await once(child.stdout, "data");
  for (const handle of [child, child.stdin, child.stdout]) handle.unref();
  return JSON.parse(line);
}

const [plainPort, tlsPort] = await startGrpcService();
const web = await startBackend("web", { handle: (_, response) => response.setHeader("x-pod", "1") });
const httpAuth = await startBackend("http-auth", {
  handle: ({ body }, response) => (response.statusCode = body.includes("forbidden") ? 403 : 200),
});
const serviceAt = (name, port) => workload({ name, address: "127.0.0.1", port });

const secured = (name, validation) => [
  serviceAt(name, tlsPort),
  resource("BackendTLSPolicy", name, {
    targetRefs: [{ group: "", kind: "Service", name }],
    validation: {
      hostname: "backend.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      ...validation,
    },
  }),
];

function asks(name, url, { maxSize, allowedHeaders, annotations } = {}) {
  const { protocol, hostname } = new URL(url);
  const settings = {
    backendRef: backendRef(hostname),
    ...(protocol === "http:" ? { protocol: "HTTP", http: {} } : { protocol: "GRPC", grpc: { allowedHeaders } }),
    ...(maxSize && { forwardBody: { maxSize } }),
  };
  const values = {
    "auth-url": url,
    ...(maxSize && { "auth-forward-body": maxSize }),
    ...(allowedHeaders && { "auth-headers-request": allowedHeaders }),
    ...annotations,
  };
  return [
    ingress(name, { [`${name}.test/`]: "web" }, {}, native(values)),
    httpRoute(name, `${name}.test`, [rule("/", "web", { filters: [filter("ExternalAuth", settings)] })]),
  ];
}

const URLS = { grpc: "grpc://grpc-auth", http: "http://http-auth" };
const LIMIT = 20_000;
const objects = [
  [web, httpAuth].map((each) => workload(each)),
  serviceAt("grpc-auth", plainPort),
  workload(await startBackend("not-grpc", { h2c: true })),
  workload({ name: "stopped", address: "127.0.0.2", port: web.port }),
  caBundle("ca", identity.ca),
  secured("verified"),
  secured("san", { subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }] }),
  secured("wrong-name", { hostname: "other.test" }),
  ["verified", "san", "wrong-name"].map((name) => asks(name, `grpcs://${name}:80`)),
  ["not-grpc", "stopped"].map((name) => asks(name, `grpc://${name}`)),
  asks("absent", "grpc://absent"),
  asks("all", URLS.grpc),
  asks("listed", URLS.grpc, { allowedHeaders: ["X-Tenant"] }),
  asks("portal", URLS.grpc, { annotations: { "auth-signin": "/login", "auth-headers-succeed": "X-User" } }),
  // HAProxy must load these backends. No request goes to them.
  ["grpc", "grpcs"].map((scheme) => asks(`external-${scheme}`, `${scheme}://192.0.2.1:9000`)[0]),
  asks("path", "grpc://grpc-auth/check")[0],
  asks("dashboard", URLS.http),
  asks("own-redirect", URLS.http, { annotations: { "auth-request-redirect": "/start" } })[0],
  asks("unlimited", URLS.http, { maxSize: "unlimited" })[0],
  ...Object.entries(URLS).map(([name, url]) => [
    asks(name, url, { maxSize: LIMIT }),
    asks(`${name}-small`, url, { maxSize: 10 }),
    asks(`${name}-large`, url, { maxSize: 65_535 }),
  ]),
];

const answering = (response, headers) => ({ headers: { "x-answer": JSON.stringify(response), ...headers } });
const ALLOW = answering({ status: {} });
const option = (key, value, more) => ({ header: { key, value }, ...more });

/** The ways to send a body. */
const FRAMINGS = {
  "fixed length": { hasLength: true },
  chunked: {},
  "fixed length after 100 Continue": { hasLength: true, expects: true },
  "chunked after 100 Continue": { expects: true },
  "HTTP/2": { isHttp2: true, hasLength: true },
  "HTTP/2 without a length": { isHttp2: true },
  "HTTP/2 after 100 Continue": { isHttp2: true, hasLength: true, expects: true },
};

/** Sends the body in two parts with a pause between them. Returns the status, and whether the body was asked for. */
async function upload({ proxy, rendered, api }, name, body, { isHttp2, hasLength, expects, staysOpen }) {
  const host = `${name}.test`;
  const port = api === "Ingress" ? 8080 : podPort(rendered);
  const headers = {
    ...ALLOW.headers,
    ...(hasLength && { "content-length": body.length }),
    ...(expects && { expect: "100-continue" }),
  };
  const session = isHttp2 ? connect(`http://${proxy.address}:${port}`).on("error", () => {}) : undefined;
  const sent =
    session?.request({ ":method": "POST", ":authority": host, ...headers }) ??
    request({ host: proxy.address, port, method: "POST", agent: false, headers: { host, ...headers } });
  let wasSent = false;
  const write = async () => {
    wasSent = true;
    sent.write(body.slice(0, -1));
    await sleep(15);
    if (!sent.destroyed) sent[staysOpen ? "write" : "end"](body.slice(-1));
  };
  sent.on("error", () => {});
  if (expects) sent.on("continue", write);
  else void write();
  const [response] = await once(sent, "response", { signal: AbortSignal.timeout(scaled(20_000)) });
  if (!staysOpen) await text(isHttp2 ? sent : response).catch(() => {});
  (session ?? sent).destroy();
  return { status: response.statusCode ?? response[":status"], wasSent };
}

trafficSuite(
  "external authentication",
  (version) => withEdge({ version, extraContext: { timeouts: { client: `${scaled(3)}s` } } }).put(...objects),
  (base) => {
    const suite = needing(base, missingXdsProtos());
    const test = onBothApis(suite);
    const seenBy = async (get, target, options) => JSON.parse((await get(target, options)).body);

    test("a gRPC auth service receives the client's address and the request's method, URL and headers, but no body", async (get) => {
      const headers = {
        "x-tenant": ["a", "b"],
        "x-latin": "caf\xe9 \xed\xa0\x80",
        "x-envoy-auth-partial-body": "true",
      };
      const options = { method: "PUT", headers, body: Buffer.from("private"), from: "127.0.1.7" };
      const { source, request } = await seenBy(get, "all/a%20b?c=1", options);
      const { method, path, host, scheme, protocol, size, body, rawBody, headers: seen } = request.http;
      assert.equal(
        [source.address.socketAddress.address, method, path, host, scheme, protocol, size, body, rawBody],
        ["127.0.1.7", "PUT", "/a%20b?c=1", "all.test", "http", "HTTP/1.1", "7", undefined, undefined],
      );
      assert.equal(
        [":path", ":authority", "x-tenant", "x-latin", "x-envoy-auth-partial-body"].map((name) => seen[name]),
        ["/a%20b?c=1", "all.test", "a,b", "caf! !!!", undefined],
      );
    });

    test("with a header allow list, a gRPC auth service receives only the listed request headers", async (get) => {
      const { request } = await seenBy(get, "listed", { headers: { "x-tenant": "a", authorization: "b" } });
      assert.equal(request.http.headers, { "x-tenant": "a" });
    });

    test("header and query changes in a gRPC auth service's OK response are applied to the request sent to the backend", async (get) => {
      const okResponse = {
        headers: [
          option("X-User", "ann"),
          option("x-roles", "staff", { append: true }),
          option("x-kept", "new", { appendAction: "ADD_IF_ABSENT" }),
          option("x-absent", "new", { appendAction: "OVERWRITE_IF_EXISTS" }),
          { header: { key: "x-raw", rawValue: btoa("raw") } },
          ...["host", ":path", "content-length"].map((name) => option(name, "9")),
        ],
        headersToRemove: ["Authorization", "x-answer", "host"],
        responseHeadersToAdd: [
          option("set-cookie", "a=1"),
          option("set-cookie", "b=2"),
          option("x-pod", "2", { appendAction: "ADD_IF_ABSENT" }),
          option("content-type", "text/x", { append: false }),
        ],
        queryParametersToSet: [{ key: "user", value: "a&b" }],
        queryParametersToRemove: ["token"],
      };
      const sent = { "x-user": "forged", x_user: "forged", "x-roles": "guest", "x-kept": "old", authorization: "a" };
      const { echo, headers } = await get("all/?user=forged&t%6Fken=1&a=2", answering({ okResponse }, sent));
      const names = ["x-user", "x_user", "x-roles", "x-kept", "x-absent", "x-raw", "authorization", "host"];
      assert.equal(
        [echo.url, ...names.map((name) => echo.headers[name])],
        ["/?a=2&user=a%26b", "ann", undefined, "guest,staff", "old", undefined, "raw", undefined, "all.test"],
      );
      assert.equal([headers["set-cookie"], headers["x-pod"], headers["content-type"]], [["a=1", "b=2"], "1", "text/x"]);
    });

    test("the client gets the status, headers and body of a gRPC auth service's denial, by default 403", async (get, {
      proxy,
    }) => {
      const deny = (deniedResponse) => get("all", answering({ status: { code: 16 }, deniedResponse }));
      const challenge = [option("www-authenticate", "Bearer"), option("content-type", "text/x")];
      const { status, headers, body } = await deny({ status: { code: 401 }, headers: challenge, body: "Sign in" });
      assert.equal(
        [status, headers["www-authenticate"], headers["content-type"], body],
        [401, "Bearer", "text/x", "Sign in"],
      );
      assert.is((await deny({ status: { code: 302 }, headers: [option("location", "/in")] })).headers.location, "/in");
      for (const [code, expected] of Object.entries({ 0: 403, 100: 403, 200: 200, 204: 204, 429: 429, 503: 503 })) {
        assert.is((await deny({ status: { code: Number(code) }, body: "no" })).outcome, expected);
      }
      assert.is((await deny()).outcome, 403);
      assert.is((await get("all", answering({ deniedResponse: {} }))).outcome, 403);
      await proxy.logLine("grpc_auth");
    });

    test("requests get 5xx and reach no pod if the gRPC auth service is down or gives an invalid answer", async (get, {
      api,
    }) => {
      const before = web.requests.length;
      for (const fault of ["abort", "late", "silent", "twice", "truncated"]) {
        assert.is((await get("all", answering({}, { "x-fault": fault }))).status, 500, fault);
      }
      const answers = [
        { errorResponse: {} },
        { okResponse: { headers: [option("x-user", "a\r\nx-admin: 1")] } },
        { okResponse: { responseHeadersToAdd: [option("x a", "b")] } },
      ];
      for (const answer of answers) assert.is((await get("all", answering(answer))).status, 500);
      for (const name of ["stopped", "not-grpc"]) assert.is((await get(name, ALLOW)).status, 500, name);
      assert.is((await get("absent", ALLOW)).status, api === "Ingress" ? 503 : 500);
      assert.is(web.requests.length, before);
    });

    test("parallel requests each get their own gRPC auth result, and auth calls reuse connections", async (get) => {
      const users = Array.from({ length: 40 }, (_, index) => `user-${index}`);
      const as = (user) => get("all", answering({ okResponse: { headers: [option("x-user", user)] } }));
      const seen = (await Promise.all(users.map(as))).map(({ echo }) => echo.headers["x-user"]);
      assert.equal(seen, users);
      const peers = new Set();
      for (const _ of users) peers.add((await seenBy(get, "all")).peer);
      assert.ok(peers.size < users.length, "each call has a connection of its own");
    });

    test("a request is authorized over TLS by a gRPC auth service with a valid certificate", async (get, { api }) => {
      for (const name of ["verified", "san"]) assert.is((await get(name, ALLOW)).outcome, "web", name);
      if (api === "HTTPRoute") assert.is((await get("wrong-name", ALLOW)).outcome, 500);
    });

    test("a gRPC client gets an external auth denial as a grpc-status, and an allowed call reaches the pod", async (get) => {
      const call = (answer) => ({
        method: "POST",
        body: "\0\0\0\0\0",
        ...answering(answer, { "content-type": "application/grpc" }),
      });
      const { headers, body } = await get("grpc", call({ deniedResponse: { status: { code: 401 }, body: "page" } }));
      assert.equal([headers["grpc-status"], body], ["16", ""]);
      assert.is((await get("grpc", call({}))).outcome, "web");
    });

    suite(
      "with gRPC auth annotations, a 401 redirects to the sign-in page and forged identity headers are removed",
      async ({ proxy }) => {
        const get = (...args) => proxy.request({ host: "portal.test", ...answering(...args) });
        assert.is((await get({ deniedResponse: { status: { code: 401 } } })).headers.location, "/login");
        const forged = { "x-user": "forged" };
        assert.is((await get({}, forged)).echo.headers["x-user"], undefined);
        const okResponse = { headers: [option("x-user", "ann", { append: true })] };
        assert.is((await get({ okResponse }, forged)).echo.headers["x-user"], "ann");
      },
    );

    suite(
      "an Ingress answers 503 and gets an InvalidAnnotationValue Event if the URL of its gRPC auth service has a path",
      async ({ proxy, rendered }) => {
        for (const name of ["path", "unlimited"]) {
          assert.is((await proxy.request({ host: `${name}.test`, ...ALLOW })).status, 503);
          assert.equal(reasons(rendered, `Ingress default/${name}`), ["InvalidAnnotationValue"]);
        }
      },
    );

    test("a gRPC auth service receives a non-UTF-8 request body both as raw bytes and as sanitized text", async (get) => {
      const body = Buffer.from("a\xff\x00b", "latin1");
      const { http } = (await seenBy(get, "grpc", { method: "POST", body })).request;
      assert.equal([http.rawBody, http.body, http.size], [body.toString("base64"), "a!\x00b", "4"]);
    });

    test("an HTTP auth service receives a chunked request's body with its method and a Content-Length", async (get) => {
      await get("http", { method: "PUT", body: "text", headers: { "transfer-encoding": "chunked" } });
      const { method, headers, body } = httpAuth.requests.at(-1);
      assert.equal([method, headers["content-length"], body], ["PUT", "4", "text"]);
    });

    for (const name of Object.keys(URLS)) {
      test(`the ${name} auth service checks the whole request body, and a body over the size limit gets 413`, async (get, context) => {
        assert.is((await get(name, ALLOW)).outcome, "web");
        for (const [title, framing] of Object.entries(FRAMINGS)) {
          const send = async (site, body) => (await upload(context, site, body, framing)).status;
          const harmless = title.padEnd(LIMIT, ".");
          assert.is(await send(name, harmless), 200, title);
          assert.ok(web.requests.at(-1).body === harmless, title);
          const before = web.requests.length;
          const statuses = await Promise.all([
            send(name, "forbidden".padStart(LIMIT)),
            send(name, "x".repeat(LIMIT + 1)),
            send(`${name}-small`, "x".repeat(11)),
            send(`${name}-large`, "forbidden".padStart(60_000)),
          ]);
          assert.equal([...statuses, web.requests.length], [403, 413, 413, 413, before], title);
        }
      });

      test(`a body over the ${name} auth service's size limit gets 413 without waiting for the upload to finish`, async (_, context) => {
        const send = (framing) => upload(context, `${name}-small`, "x".repeat(11), framing);
        assert.equal(await send({ hasLength: true, expects: true }), { status: 413, wasSent: false });
        for (const isHttp2 of [false, true]) assert.is((await send({ isHttp2, staysOpen: true })).status, 413);
      });
    }

    suite(
      "an HTTP auth service gets no copy of a header that HAProxy sets, wherever the client has put it",
      async ({ proxy }) => {
        const forged = "x-original-url: forged\r\n";
        const lines = `${forged}${forged}x-original-url-a: 1\r\nhost: dashboard.test\r\nx-b: x-original-url: 2\r\n${forged}x-c: 3\r\nx_original_url: forged\r\n`;
        await proxy.request({ preamble: `GET /a HTTP/1.1\r\n${lines}\r\n`, host: "absent.test" });
        const { headers } = httpAuth.requests.at(-1);
        assert.equal(
          ["x-original-url", "x-original-url-a", "x-b", "x-c", "x_original_url"].map((name) => headers[name]),
          ["http://dashboard.test/a", "1", "x-original-url: 2", "3", undefined],
        );
      },
    );

    const uriOf = (size) => "/d?q=\\1%25".padEnd(size, "a");
    const padding = (size) => ({ "x-padding": "p".repeat(size) });

    test("an HTTP auth service gets a URL of 6 kB, or one of 4 kB with 8 kB of other headers, in all its headers", async (get, {
      api,
    }) => {
      const cases = [
        [uriOf(6_500), { "x-haptic-uri": "/forged", "x-forwarded-uri": "/forged" }],
        [uriOf(4_200), { referer: uriOf(4_200), ...padding(4_200) }],
        [uriOf(8_000), {}],
      ];
      for (const [uri, headers] of cases) {
        assert.is((await get(`dashboard${uri}`, { headers })).outcome, "web");
        const seen = httpAuth.requests.at(-1).headers;
        assert.equal(
          ["original-url", "original-uri", "forwarded-uri", "auth-request-redirect"].map((name) => seen[`x-${name}`]),
          [`http://dashboard.test${uri}`, uri, uri, api === "Ingress" ? uri : undefined],
        );
        assert.is(seen["x-haptic-uri"], undefined);
      }
    });

    suite("a long URL leaves a route's own X-Auth-Request-Redirect as it is", async ({ proxy }) => {
      assert.is((await proxy.request({ host: "own-redirect.test", path: uriOf(10_000) })).outcome, "web");
      const { headers } = httpAuth.requests.at(-1);
      assert.equal([headers["x-auth-request-redirect"], headers["x-forwarded-uri"]], ["/start", uriOf(10_000)]);
    });

    suite(
      "a request too large for the auth service gets 414 or 431, and the log names buffers.size",
      async ({ proxy }) => {
        const send = (size, headers) => proxy.request({ host: "dashboard.test", path: uriOf(size), headers });
        assert.equal([(await send(12_000)).status, (await send(4_000, padding(20_100))).status], [414, 431]);
        assert.match(await proxy.logLine('"status": 414'), /buffers\.size.*request_headers_too_large/);
        // No size between those that pass and those that are rejected fails otherwise.
        const statuses = new Set();
        for (let size = 5_800; size < 9_800; size += 37) statuses.add((await send(size)).status);
        for (let size = 23_700; size < 24_200; size += 11) statuses.add((await send(20, padding(size))).status);
        assert.equal([...statuses], [200, 414, 431]);
      },
    );

    suite(
      "a request whose body never ends gets 408 and reaches neither the auth service nor the pod",
      async (context) => {
        const before = [web.requests.length, httpAuth.requests.length];
        const send = (isHttp2) => upload({ ...context, api: "Ingress" }, "http", "part", { isHttp2, staysOpen: true });
        assert.equal(
          (await Promise.all([false, true].map(send))).map(({ status }) => status),
          [408, 408],
        );
        assert.equal([web.requests.length, httpAuth.requests.length], before);
      },
    );

    suite(
      "a route gets an UnsupportedField Event if its size limit for bodies sent to external auth exceeds HAProxy's buffer",
      async (context) => {
        const { rendered } = context;
        for (const api of APIS) {
          assert.equal(reasons(rendered, `${api} default/grpc-large`), ["UnsupportedField"]);
          assert.is((await upload({ ...context, api }, "grpc-large", "x".repeat(23_000), {})).status, 200);
        }
        assert.is(routeProblems(rendered, "grpc-large"), "");
        const [{ message }] = statusOf(rendered, "HTTPRoute", "grpc-large").parents[0].conditions;
        assert.match(message, /maxSize is 65535, but .* 24576 bytes/);
      },
    );
  },
);

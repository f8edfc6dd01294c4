// runner: tier ci
/** Size limits and the timing of a body: streams that stay open, and data that comes late, pauses or trails. */
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { request as requestHttp1 } from "node:http";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import * as fc from "fast-check";
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { scaled } from "../../support/time-factor.ts";
import { nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { podPort } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { APIS, site, withEdge } from "./site.ts";

const DOWNLOAD = Buffer.alloc(4 << 20);

/** By path, the bytes of each body that have reached a pod, and whether they were all. */
const received = new Map<string, { bytes: number; isComplete: boolean }>();

/** Below /early/, it responds before the body. Below /done/, it also ends its response then. */
async function startPod(name: string, h2c: boolean) {
  const pod = await startBackend(name, { h2c });
  pod.server.removeAllListeners("request").on("request", (request, response) => {
    const body = { bytes: 0, isComplete: false };
    received.set(request.url, body);
    if (request.url.startsWith("/early/")) response.write("event");
    if (request.url.startsWith("/done/")) response.end("event");
    request.on("error", () => {}).on("data", (chunk) => (body.bytes += chunk.length));
    request.on("end", () => {
      // Over HTTP/2, Node.js also emits this event after a reset.
      body.isComplete = !request.aborted && !request.stream?.rstCode;
      if (!response.writableEnded) response.end(request.url.endsWith("/download") ? DOWNLOAD : undefined);
    });
    // Node.js sends the headers of a response to HEAD only at its end.
    if (request.method === "HEAD" && request.url.startsWith("/early/")) response.end();
  });
  return pod;
}

const limit = { "max-request-body-size": "64k" };
const objects = [
  workload(await startPod("web", false)),
  workload(await startPod("rpc", true), { appProtocol: "kubernetes.io/h2c" }),
  site("native", limit),
  site("in-lua", { ...limit, "allowed-methods": "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, PROPFIND" }),
  site("small", { "max-request-body-size": "1k" }),
  site("pages", { ...limit, "custom-errors": "404", "default-backend": "web" }),
  site("rpc", limit, "rpc.test/", "rpc"),
  ingressSite("strict", nginx({ "proxy-body-size": "1k" })),
  ingressSite("strict-pages", nginx({ "proxy-body-size": "1k", "custom-http-errors": 404, "default-backend": "web" })),
  ingressSite("buffered", nginx({ "proxy-body-size": "64k", "proxy-request-buffering": "on" })),
];
const ROUTES = [
  ...APIS.flatMap((api) => ["native", "in-lua", "small", "pages", "rpc"].map((name) => ({ api, name }))),
  ...["strict", "strict-pages", "buffered"].map((name) => ({ api: "Ingress", name })),
].map((route) => ({ ...route, limit: /^(small|strict)/.test(route.name) ? 1024 : 65_536 }));

/** Sends a request's headers. `status` is that of the response, or "reset". */
function open({ proxy, rendered }, { api, name }, { method, path, isHttp2 = true, length, hasTrailers }) {
  const port = api === "Ingress" ? 8080 : podPort(rendered);
  const host = `${name}.test`;
  const announced = length === undefined ? undefined : { "content-length": length };
  const trailers = { "x-checksum": "0" };
  const status = Promise.withResolvers();
  let stream;
  let session;
  if (isHttp2) {
    session = connect(`http://${proxy.address}:${port}`).on("error", () => {});
    const headers = { ":method": method, ":path": path, ":authority": host, ...announced };
    stream = session.request(headers, { endStream: false, waitForTrailers: Boolean(hasTrailers) });
    stream.on("wantTrailers", () => stream.sendTrailers(trailers));
    stream.on("response", (response) => status.resolve(response[":status"]));
  } else {
    const headers = { host, connection: "keep-alive", ...(announced ?? { "transfer-encoding": "chunked" }) };
    stream = requestHttp1({ host: proxy.address, port, method, path, headers, agent: false });
    if (hasTrailers) stream.addTrailers(trailers);
    stream.on("response", (response) => status.resolve(response.on("error", () => {}).statusCode)).flushHeaders();
  }
  stream.on("error", () => {}).on("close", () => status.resolve("reset"));
  return { stream, status: status.promise, close: () => (session ?? stream).destroy() };
}

/** The second pause is within the wait for a request's end, and the third beyond it, unless the machine is busy. */
const pause = fc.constantFrom(0, 5, 80);
const uploads = fc.record({
  route: fc.constantFrom(...ROUTES),
  method: fc.constantFrom("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND"),
  isHttp2: fc.constantFrom(true, true, false),
  hasLength: fc.constantFrom(false, false, false, true),
  hasTrailers: fc.boolean(),
  answer: fc.constantFrom("late", "late", "early", "done"),
  size: fc.constantFrom("empty", "one byte", "the limit", "one more", "three times"),
  awaitsPod: fc.boolean(),
  pauses: fc.array(pause, { minLength: 1, maxLength: 3 }),
  lastPause: pause,
});

/** Returns the upload with its result if that is wrong. */
async function findFault(context, upload, index: number) {
  const { route, answer, pauses } = upload;
  const sizes = { empty: 0, "one byte": 1, "the limit": route.limit, "one more": route.limit + 1 };
  const size = sizes[upload.size] ?? 3 * route.limit;
  const path = `/${answer}/${context.rendered.version}-${index}-`;
  const client = open(context, route, { ...upload, path, length: upload.hasLength ? size : undefined });
  // HAProxy may wait for any other body, or reject it, before the pod gets the request.
  const isUnannounced = upload.isHttp2 && !upload.hasLength && !["POST", "PUT", "PATCH"].includes(upload.method);
  if (upload.awaitsPod && isUnannounced) await until(`the pod gets ${path}`, () => received.has(path));
  const partEnd = (part: number) => Math.floor((size * part) / pauses.length);
  for (const [part, wait] of pauses.entries()) {
    await sleep(wait);
    client.stream.write(Buffer.alloc(partEnd(part + 1) - partEnd(part)));
  }
  await sleep(upload.lastPause);
  client.stream.end();
  const status = await client.status;
  await context.proxy.logLine(path).finally(client.close);

  const { bytes = 0, isComplete = false } = received.get(path) ?? {};
  const fits = size <= route.limit;
  let isRight = bytes <= route.limit && (fits || !isComplete);
  if (answer === "late") isRight &&= fits ? status === 200 && bytes === size && isComplete : status === 413;
  return isRight ? [] : [JSON.stringify({ ...upload, status, bytes, isComplete })];
}

const snippets = {
  "frontend-filters-001-probe": `{% import "util-message-buffer" for MessageEnded %}
    http-request lua.probe if { path /probe }
    http-request return status 200 hdr x-ended %[{{ MessageEnded }}] hdr x-lua %[var(txn.probe)] if { path /probe }`,
  "global-settings-900-probe": `{% import "util-lua" for LoadLua %}
    {{ LoadLua("probe.lua", render "probe.lua") }}`,
  "probe.lua": `core.register_action("probe", { "http-req" }, function(txn)
      for _ = 1, 2000 do
        local awaits_end = txn.sf:url_param("ended") == "true" and not Routes.has_message_ended(txn)
        if not awaits_end and txn.f:req_body_len() >= tonumber(txn.sf:url_param("bytes")) then break end
        core.msleep(1)
      end
      local used = Routes.total_bytes(txn) - Routes.free_bytes(txn)
      txn:set_var("txn.probe", tostring(Routes.has_message_ended(txn)) .. " " .. used // 1000)
    end)`,
  // Counts how often the hop's filter sees a part of a response.
  "global-settings-409-calls": `{% import "util-lua" for LoadLua %}
    {{ LoadLua("calls.lua", render "calls.lua") }}`,
  "calls.lua": `local register, calls = core.register_filter, 0
    core.register_filter = function(name, class, parse)
      local payload = class.http_payload
      if name == "body_limit" then
        function class:http_payload(txn, message)
          if message:is_resp() then calls = calls + 1 end
          return payload(self, txn, message)
        end
      end
      register(name, class, parse)
    end
    core.register_fetches("response_calls", function() return calls end)`,
  "frontend-filters-002-calls": "http-request return status 200 hdr x-calls %[lua.response_calls] if { path /calls }",
};

trafficSuite(
  "body streams",
  (version) =>
    withEdge({ version, snippets, libraries: ["nginx-ingress"], extraContext: { threads: 1 } }).put(...objects),
  (test) => {
    test("an HTTP/2 GET whose side stays open gets its events, on every kind of route", async (context) => {
      for (const route of ROUTES) {
        const { stream, close } = open(context, route, { method: "GET", path: "/early/events" });
        const event = await once(stream, "data", { signal: AbortSignal.timeout(scaled(5_000)) }).catch(() => "none");
        close();
        assert.is(String(event), "event", JSON.stringify(route));
      }
    });

    test("one that ends in a frame of its own takes no hop", async (context) => {
      for (const [index, route] of ROUTES.filter(({ name }) => name === "native").entries()) {
        const path = `/late/empty-${index}`;
        const { stream, status, close } = open(context, route, { method: "GET", path });
        stream.end();
        assert.is(await status.finally(close), 200);
        assert.is.not(JSON.parse(await context.proxy.logLine(path)).backend, "body_limit");
      }
    });

    test("a pod gets a body whole if it fits, and never more than the limit", async (context) => {
      const samples = await fc.sample(uploads, { seed: testSeed(1), numRuns: isFullTier ? 600 : 200 });
      const faults = [];
      for (let start = 0; start < samples.length; start += 50) {
        const batch = samples.slice(start, start + 50).map((upload, i) => findFault(context, upload, start + i));
        faults.push(...(await Promise.all(batch)).flat());
      }
      assert.equal(faults, []);
      assert.ok(received.size > samples.length / 2, "most uploads reach a pod");
    });

    test("the response to a counted upload leaves Lua once the upload has ended", async (context) => {
      const countCalls = async () => Number((await context.proxy.request({ path: "/calls" })).headers["x-calls"]);
      for (const route of ROUTES.filter(({ name }) => name === "native")) {
        for (const answer of ["late", "early"]) {
          const path = `/${answer}/download`;
          const before = await countCalls();
          const { stream, close } = open(context, route, { method: "POST", path });
          let bytes = answer === "early" ? -"event".length : 0;
          stream.on("data", (chunk) => (bytes += chunk.length)).write("order");
          await until("the pod has begun to respond, if it does so early", () => bytes === 0);
          await once(stream.end(), "end").finally(close);
          const calls = (await countCalls()) - before;
          assert.ok(bytes === DOWNLOAD.length && calls >= 1 && calls < 20, `${path}: ${bytes} bytes, ${calls} calls`);
        }
      }
    });

    test("HAProxy's debugging fetches still report the end of a request and its size", async (context) => {
      const cases = [
        { bytes: 0, isEnded: false, expected: "0 false 0" },
        { bytes: 0, isEnded: true, expected: "1 true 0" },
        { bytes: 2000, isEnded: false, expected: "0 false 2" },
        { bytes: 2000, isEnded: true, expected: "1 true 2" },
      ];
      for (const { bytes, isEnded, expected } of cases) {
        for (const isHttp2 of [false, true]) {
          const request = { method: "POST", path: `/probe?bytes=${bytes}&ended=${isEnded}`, isHttp2 };
          const { stream, close } = open(context, ROUTES[0], request);
          stream[isEnded ? "end" : "write"](Buffer.alloc(bytes));
          const [response] = await once(stream, "response").finally(close);
          const headers = response.headers ?? response;
          assert.is(`${headers["x-ended"]} ${headers["x-lua"]}`, expected, JSON.stringify(request));
        }
      }
    });
  },
);

plainTest("each of HAProxy's debugging fetches is named once in the libraries", () => {
  const files = globSync(`${import.meta.dirname}/../../../charts/haptic/charts/libraries/**/*.{yaml,lua}`);
  const fetches = files.flatMap((file) => readFileSync(file, "utf8").match(/(?<=internal[._]htx[._])\w+/g) ?? []);
  assert.equal(fetches.sort(), ["free", "has_eom", "size"]);
});

plainTest.run();

import { setImmediate } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { test } from "uvu";
import * as assert from "uvu/assert";
import manifest from "../../../../package.json" with { type: "json" };
import { AllowList, directSources, download, Downloads } from "../../../../src/adapters/httpcontent/index.ts";
import { parseRequest } from "../../../../src/engine/render/globals/http-request.ts";
import { startSource } from "./server.ts";

const redirect = (location) => (response) => response.writeHead(302, { location }).end();
const gzipped = (body) => (response) => response.writeHead(200, { "content-encoding": "gzip" }).end(gzipSync(body));
const echo = (response, { headers }) => response.end(headers["x-key"] ?? headers.authorization ?? "anonymous");
const huge = Buffer.alloc(10 * 1024 * 1024 + 1);
const other = await startSource({ "/echo": echo });
const own = await startSource({
  "/echo": echo,
  "/same": redirect("/echo"),
  "/other": redirect(`${other.url}/echo`),
  "/loop": redirect("/loop"),
  "/gzip": gzipped("\uFEFFgrün"),
  "/huge": huge,
  "/huge-gzip": gzipped(huge),
  "/accepted": (response) => response.writeHead(202).end(),
  "/partial": (response) => response.writeHead(206).end("a"),
  "/empty": (response) => response.writeHead(204).end(),
  "/busy": (response, { url }) => {
    const wait = new URL(url, "http://source").searchParams.get("wait");
    response.writeHead(429, { "retry-after": wait, date: "Wed, 01 Jan 2025 00:00:00 GMT" }).end();
  },
  "/stalled": (response) => response.write("a"),
  "/truncated": (response) => response.write("a", () => response.destroy()),
  "/etag": (response, { headers }) =>
    response.writeHead(headers["if-none-match"] === '"1"' ? 304 : 200, { etag: '"1"' }).end("a"),
});
test.after(() => [own, other].forEach((server) => server.close()));

const { signal } = new AbortController();
const allowList = new AllowList("127.0.0.1");
const request = (path, ...rest) => parseRequest({ call: "http.Fetch", url: new URL(path, own.url).href }, rest);
const outcome = (wanted, options) =>
  download(wanted, { allowList, signal, ...options }).then(({ body }) => body.data, String);

test("a download names the product and its version, as CrowdSec demands", async () => {
  await outcome(request("/echo"));
  assert.is(own.requests.at(-1).headers["user-agent"], `haptic/${manifest.version}`);
});

test("a download sends its credentials after a redirect only if the target has the same origin", async () => {
  for (const [auth, sent] of [
    [{ type: "bearer", token: "t\n" }, "Bearer t"],
    [{ type: "basic", username: "u", password: "p" }, "Basic dTpw"],
    [{ type: "header", headers: { "X-Key": "k" } }, "k"],
  ]) {
    assert.is(await outcome(request("/same", null, auth)), sent);
    assert.is(await outcome(request("/other", null, auth)), "anonymous");
  }
});

for (const [path, options, expected] of [
  ["/gzip", { acceptStatus: [404] }, /^grün$/],
  ["/down", {}, /status 503/],
  ["/down", { acceptStatus: [503] }, /^$/],
  ["/accepted", {}, /status 202/],
  ["/accepted", { acceptStatus: [202] }, /^$/],
  ["/partial", {}, /status 206/],
  ["/empty", {}, /^$/],
  ["/loop", {}, /more than 10 redirects/],
  ["/huge", {}, /exceeds maximum size of 10485760 bytes/],
  ["/huge-gzip", {}, /exceeds maximum size/],
  ["/stalled", { timeout: "100ms" }, /timed out after 100 ms/],
  ["/truncated", {}, /Error/],
]) {
  test(`downloading ${path} gives a body or error that matches ${expected}`, async () =>
    assert.match(await outcome(request(path, options)), expected));
}

test("downloading a URL again reuses the previous content if its ETag is unchanged", async () => {
  const previous = await download(request("/etag"), { allowList, signal });
  assert.is(await download(request("/etag"), { allowList, signal, previous }), previous);
});

test("no request reaches a destination outside the allow-list, whether by IP address, host name or redirect", async () => {
  const named = `${other.url.replace("127.0.0.1", "localhost")}/echo`;
  assert.is(await outcome(request(named)), "anonymous");
  other.requests.length = 0;
  for (const url of [`${other.url}/echo`, named, "/other"]) {
    assert.match(
      await outcome(request(url), { allowList: new AllowList(`*,${new URL(own.url).host}`) }),
      "not an allowed destination",
    );
  }
  assert.is(other.requests.length, 0);
});

test("a CLI command downloads the URLs that templates request only if --fetch is passed", async () => {
  const notes = [];
  const load = (list, path) =>
    directSources(list, (note) => notes.push(note)).http.load([{ request: request(path) }], signal);
  assert.is((await load(allowList, "/echo"))[0].data, "anonymous");
  assert.equal([await load(undefined, "/echo"), await load(allowList, "/down?key=secret")], [[null], [null]]);
  assert.equal(notes, [
    `no content for ${own.url}/echo: pass --fetch to download it`,
    `no content for ${own.url}/down?***: unexpected HTTP status 503`,
  ]);
});

test("a failing download is retried after 1, 2 and 4 seconds, and its error is reported only at the third failure", async () => {
  let now = 0;
  const respond = () =>
    now < 7_000 ? Promise.reject(new Error("down")) : Promise.resolve({ body: { digest: "a", data: "a" } });
  const downloads = new Downloads({ download: respond, now: () => now, onFinished: () => {} });
  const wanted = request("/list");
  const steps = [];
  for (const time of [0, 1_000, 3_000, 7_000]) {
    now = time;
    downloads.schedule([wanted], () => true);
    await setImmediate();
    steps.push(`${downloads.schedule([wanted], () => true)} ${downloads.get(wanted.source).error}`);
  }
  assert.equal(steps, ["1000 undefined", "2000 undefined", "4000 down", "Infinity undefined"]);
  assert.is(
    downloads.schedule([wanted], () => false),
    5_000,
  );
});

for (const [wait, delayMs, isReported] of [
  ["3", 3_000, false],
  ["3600", 3_600_000, true],
  ["99999999999999999999", 3_600_000, true],
  ["Wed, 01 Jan 2025 00:02:00 GMT", 120_000, true],
  ["Tue, 31 Dec 2024 00:00:00 GMT", 1_000, false],
  ["soon", 1_000, false],
]) {
  test(`Retry-After: ${wait} delays a download's retry by ${delayMs} ms, overriding the refresh interval`, async () => {
    const finished = Promise.withResolvers();
    const downloads = new Downloads({
      download: (each) => download(each, { allowList, signal }),
      now: () => 0,
      onFinished: finished.resolve,
    });
    const wanted = request(`/busy?wait=${wait}`, { interval: "2s" });
    downloads.schedule([wanted], () => true);
    await finished.promise;
    assert.equal(
      [downloads.schedule([wanted], () => true), !downloads.isLoading(wanted.source)],
      [delayMs, isReported],
    );
  });
}

test("a CLI command does not retry a download that was answered with Retry-After", async () => {
  own.requests.length = 0;
  await directSources(allowList, () => {}).http.load([{ request: request("/busy?wait=60") }], signal);
  assert.is(own.requests.length, 1);
});

test("a hanging server gets at most four concurrent downloads, which are cancelled when no longer needed", () => {
  const signals = [];
  const downloads = new Downloads({ download: (...args) => new Promise(() => signals.push(args[2])), now: () => 0 });
  downloads.schedule([...Array.from({ length: 100 }, (_, i) => request(`/${i}`)), request(other.url)], () => true);
  downloads.schedule([request(other.url)], () => true);
  assert.equal(
    signals.map(({ aborted }) => aborted),
    [true, true, true, true, false],
  );
});

test.run();

// runner: needs registry
// runner: limit 400 s
/** Commands download HAProxy into an empty cache. Every run names a source on loopback. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { type Registry, startRegistry } from "../../parts/registry.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingImageParts, pushHaproxyImage } from "./haproxy-image.ts";

const test = needing(base, missingImageParts());
const root = resolve(import.meta.dirname, "../../..");
const CHECK = ["render", "-f", "examples/minimal", "--check"];
const servers: http.Server[] = [];
let folder: string;
let registry: Registry;
let image: Awaited<ReturnType<typeof pushHaproxyImage>>;

test.before(async () => {
  folder = mkdtempSync(join(tmpdir(), "haptic-download-"));
  registry = await startRegistry({ tls: true });
  image = await pushHaproxyImage(registry, "library/haproxy");
});
test.after(async () => {
  for (const server of servers) server.close().closeAllConnections();
  await registry.stop();
  rmSync(folder, { recursive: true });
});

const newHome = () => mkdtempSync(join(folder, "Ann O'Neil "));

function haptic(environment: Record<string, string>, args = CHECK) {
  const env = {
    PATH: "/usr/bin:/bin",
    HOME: newHome(),
    NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
    NODE_EXTRA_CA_CERTS: registry.caFile,
    HAPTIC_HAPROXY_IMAGE: image.name,
    ...environment,
  };
  const { promise, resolve: done } = Promise.withResolvers<{ code: unknown; err: string; cached: string[] }>();
  const child = execFile(process.execPath, ["bin/haptic.mjs", ...args], { cwd: root, env }, (error, _, err) =>
    done({ code: error ? error.code : 0, err, cached: globSync("haproxy*", { cwd: join(env.HOME, ".cache/haptic") }) }),
  );
  return Object.assign(promise, { child });
}

async function assertInstalls(environment: Record<string, string>) {
  const { code, err, cached } = await haptic(environment);
  assert.equal([code, cached], [0, ["haproxy-3.4"]], err);
  return err;
}

/** Requires one error of two lines, the problem and the fix, and an empty cache. */
async function assertFails(environment: Record<string, string>, problem: string | RegExp, args = CHECK) {
  const { code, err, cached } = await haptic(environment, args);
  assert.equal([code, cached], [1, []], err);
  const error = err.slice(err.indexOf("haptic: "));
  assert.match(error, /^haptic: .*\(HAPTIC_E_HAPROXY_NOT_FOUND\)\n  .*\n$/, err);
  assert.match(error, problem, err);
}

async function listen(server: http.Server): Promise<string> {
  servers.push(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${server.address().port}`;
}

const listenTls = (handler: http.RequestListener) =>
  listen(https.createServer({ cert: readFileSync(registry.caFile), key: readFileSync(registry.keyFile) }, handler));

const relay: http.RequestListener = ({ url, headers: { accept } }, response) =>
  void https.get(registry.url + url, { ca: readFileSync(registry.caFile), headers: { accept } }, (upstream) =>
    upstream.pipe(response.writeHead(upstream.statusCode!, upstream.headers)),
  );

async function withDamaged(digest: string, damage: (data: Buffer) => Buffer | string, run: () => Promise<void>) {
  const file = registry.blobFile(digest);
  const original = readFileSync(file);
  writeFileSync(file, damage(Buffer.from(original)));
  await run().finally(() => writeFileSync(file, original));
}

test("render --check downloads HAProxy once, with progress, and rejects a misspelled keyword", async () => {
  const HOME = newHome();
  const config = readFileSync(join(root, "examples/minimal/config.yaml"), "utf8");
  writeFileSync(join(HOME, "bad.yaml"), config.replace(/^( +)bind .*/m, "$&\n$1http-response set-heder a b"));
  const { code, err } = await haptic({ HOME }, ["render", "-f", join(HOME, "bad.yaml"), "--check"]);
  assert.is(code, 1);
  assert.match(err, /downloaded 50 %.*downloaded 100 %.*HAProxy rejected/s);
  assert.not.match(await assertInstalls({ HOME, HAPTIC_NO_DOWNLOAD: "1" }), "download");
});

test("the downloaded HAProxy reloads through the launcher, and keeps the process name by which the agent knows it", async () => {
  const HOME = newHome();
  await assertInstalls({ HOME });
  const configure = (text: string) =>
    writeFileSync(
      join(HOME, "cfg"),
      `frontend f\n mode http\n bind 127.48.0.1:8080\n http-request return content-type text/plain string ${text}\n`,
    );
  const serves = (text: string) =>
    until(
      text,
      () =>
        fetch("http://127.48.0.1:8080").then(
          async (response) => (await response.text()) === text,
          () => false,
        ),
      30_000,
    );
  configure("first");
  const launcher = join(root, "bin/launcher/haproxy");
  const env = { ...process.env, HAPTIC_MASTER_BINARY: join(HOME, ".cache/haptic/haproxy-3.4/sbin/haproxy") };
  const master = execFile(launcher, ["-W", "-f", "cfg"], { cwd: HOME, env });
  let log = "";
  master.stderr!.on("data", (chunk) => (log += chunk));
  try {
    await until("the master is ready", () => log.includes("Loading success"), 30_000);
    await serves("first");
    configure("second");
    master.kill("SIGUSR2");
    await serves("second");
    assert.is(readFileSync(`/proc/${master.pid}/comm`, "utf8"), "haproxy\n");
    assert.match(readFileSync(`/proc/${master.pid}/cmdline`, "utf8"), `--argv0\0${launcher}\0`);
  } finally {
    master.kill();
  }
});

test("concurrent commands replace a broken installation with one that works", async () => {
  const HOME = newHome();
  mkdirSync(join(HOME, ".cache/haptic/haproxy-3.4/sbin"), { recursive: true });
  for (const { code, err } of await Promise.all([haptic({ HOME }), haptic({ HOME })])) assert.is(code, 0, err);
  await assertInstalls({ HOME, HAPTIC_NO_DOWNLOAD: "1" });
});

test("a damaged layer or manifest is named", async () => {
  const { digest } = image.layers[1]!;
  await withDamaged(
    digest,
    (data) => data.fill(0, 900, 910),
    () => assertFails({}, `layer ${digest} is damaged`),
  );
  await withDamaged(
    image.manifest.digest,
    (data) => `${data} `,
    () => assertFails({}, /manifest \S+ is damaged/),
  );
});

test("an unreachable mirror is named", async () => {
  const server = http.createServer();
  const host = await listen(server);
  await once(server.close(), "close");
  await assertFails({ HAPTIC_HAPROXY_IMAGE: `${host}/haproxy` }, `cannot reach ${host}`);
  const both = { DEBIAN_MIRROR: `http://${host}/debian`, HAPTIC_HAPROXY_IMAGE: `${host}/haproxy` };
  await assertFails(both, /Debian's packages: Could not connect to 127.*; HAPTIC_HAPROXY_IMAGE: cannot reach/);
});

test("a build without Lua, another version and a missing tag are named", async () => {
  const { name } = await pushHaproxyImage(registry, "no-lua", { lua: false });
  await assertFails({ HAPTIC_HAPROXY_IMAGE: name }, "built without Lua", ["dev", "--once"]);
  await assertFails({ HAPTIC_HAPROXY_IMAGE: `${name}:3.4` }, ", not 3.2", [...CHECK, "--haproxy=3.2"]);
  await assertFails({}, "404 (not found) for the manifest 3.2", [...CHECK, "--haproxy=3.2"]);
});

test("a tag requires verified HTTPS, also after a redirect, and a digest does not", async () => {
  const plain = `http://${await listen(http.createServer(relay))}`;
  const front = await listenTls(({ url }, response) => response.writeHead(307, { location: plain + url }).end());
  await assertFails({ NODE_EXTRA_CA_CERTS: "", NODE_TLS_REJECT_UNAUTHORIZED: "0" }, "self-signed certificate");
  for (const host of [plain, front]) {
    await assertFails({ HAPTIC_HAPROXY_IMAGE: `${host}/library/haproxy` }, "plain HTTP requires a digest");
  }
  await assertInstalls({ HAPTIC_HAPROXY_IMAGE: `${plain}/library/haproxy@${image.index.digest}` });
});

test("an anonymous token goes to the registry, and not to the host of its layers", async () => {
  const tokens: unknown[] = [];
  const storage = await listenTls((request, response) => {
    tokens.push(request.headers.authorization);
    relay(request, response);
  });
  const hub = await listenTls((request, response) => {
    const { url = "", headers } = request;
    if (url === "/token?service=hub&scope=repository%3Alibrary%2Fhaproxy%3Apull") {
      response.end('{"token": "t"}');
    } else if (headers.authorization !== "Bearer t") {
      response.writeHead(401, { "www-authenticate": `Bearer realm="https://${hub}/token",service="hub"` }).end();
    } else if (url.includes("/blobs/")) {
      response.writeHead(307, { location: `https://${storage}${url}` }).end();
    } else {
      relay(request, response);
    }
  });
  await assertInstalls({ HAPTIC_HAPROXY_IMAGE: `${hub}/library/haproxy` });
  assert.equal(tokens, [undefined, undefined]);
});

test("HTTPS_PROXY and NO_PROXY are honoured", async () => {
  const tunnels = new Set<string>();
  const proxy = http.createServer().on("connect", ({ url }, client) => {
    tunnels.add(url!);
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    const upstream = connect(Number(new URL(registry.url).port), "127.0.0.1");
    for (const socket of [client, upstream]) socket.on("error", () => {});
    client.pipe(upstream).pipe(client);
  });
  const HTTPS_PROXY = await listen(proxy);
  await assertInstalls({ HTTPS_PROXY, NO_PROXY: "127.0.0.1" });
  assert.equal([...tunnels], []);
  await assertInstalls({ HTTPS_PROXY });
  assert.equal([...tunnels], [registry.host]);
});

test("Ctrl-C ends haptic dev during a download, and leaves nothing", async () => {
  const stalled = await listenTls((request, response) => {
    if (!request.url!.includes("/blobs/")) return relay(request, response);
    const trickle = setInterval(() => response.write("x"), 100);
    response.on("close", () => clearInterval(trickle));
    running.child.kill("SIGINT");
  });
  const running = haptic({ HAPTIC_HAPROXY_IMAGE: `${stalled}/library/haproxy` }, ["dev"]);
  assert.equal(await running, { code: 0, err: "", cached: [] });
});

test.run();

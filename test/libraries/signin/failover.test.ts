// runner: tier full
// runner: open realm
// runner: needs valkey, haproxy
// runner: limit 300 s
/** The sidecars' clients while the chart's Valkey pods restart. The pods' names resolve only to IPv4 addresses. */
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { pino } from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { watchFailovers } from "../../../src/common/valkey-sentinel.ts";
import { Store } from "../../../src/sidecars/signin/store.ts";
import { isolated } from "../../e2e/harness/isolation.ts";
import { kubernetesFolder, missingPrograms, programPath } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { startBackend, workload } from "../harness/index.ts";
import { site, withEdge } from "../routes/site.ts";
import { startPods } from "./pods.ts";
import { signInSecret, startProvider } from "./provider.ts";

const network = await isolated(import.meta.filename);
const test = needing(
  suite("Valkey failovers"),
  network.missing ?? missingHaproxy("3.4") ?? missingPrograms("valkey-server", "valkey-cli"),
);

const ASSETS = resolve(import.meta.dirname, "../../../charts/haptic/charts/assets");
const APP = "http://app.test/";
const PASSWORD = "store-password";
const ADDRESSES = { "valkey-0.test": "127.0.1.10", "valkey-1.test": "127.0.1.11", "valkey-2.test": "127.0.1.12" };
const HOSTS = Object.keys(ADDRESSES);
const connection = {
  name: "haptic",
  sentinels: HOSTS.map((host) => ({ host, port: 26379 })),
  password: PASSWORD,
  sentinelPassword: PASSWORD,
};
const containers = new Map();
const cleanups = [];
let folder;
let pods;

function runInContainers(script, host) {
  const env = {
    PATH: kubernetesFolder() + delimiter + process.env.PATH,
    PASSWORD,
    HOST: host,
    BIND: ADDRESSES[host],
    PEERS: HOSTS.join(" "),
    PORT: "16379",
    SENTINEL_PORT: "26379",
    QUORUM: "2",
    MAX_MEMORY: "96mb",
  };
  return ["server", "sentinel"].map((role) =>
    spawn("sh", [join(ASSETS, script), role], { cwd: mkdtempSync(join(folder, "pod-")), env, stdio: "ignore" }),
  );
}

const untilExited = (children) => Promise.all(children.map((child) => once(child, "exit")));
const start = (host) => containers.set(host, runInContainers("start-valkey.sh", host));
const stop = (host) => untilExited(containers.get(host).filter((child) => child.kill()));
const waitFor = (what, condition) => until(() => `${what}\n${pods?.log}`, condition, 45_000, 500);

const cli = (host, port, ...command) =>
  promisify(execFile)(programPath("valkey-cli"), ["-h", host, "-p", String(port), ...command], {
    env: { REDISCLI_AUTH: PASSWORD },
  }).then(
    ({ stdout }) => stdout,
    () => "",
  );

const findPrimary = () =>
  waitFor("all pods follow one primary", async () => {
    const roles = await Promise.all(HOSTS.map((host) => cli(host, 16379, "role")));
    if (roles.filter((role) => role.includes("\nconnected")).length < 2) return false;
    const views = await Promise.all(HOSTS.map((host) => cli(host, 26379, "info", "sentinel")));
    return HOSTS.find((host) => views.every((view) => view.includes(`address=${host}:16379,slaves=2,sentinels=3`)));
  });

test.before(() => {
  // These mounts are private to the test's namespaces.
  folder = mkdtempSync(join(tmpdir(), "haptic-names-"));
  const hosts = HOSTS.map((host) => `${ADDRESSES[host]} ${host}\n`).join("");
  for (const [file, text] of Object.entries({ hosts, "nsswitch.conf": "hosts: files\n" })) {
    writeFileSync(join(folder, file), text);
    execFileSync("mount", ["--bind", join(folder, file), `/etc/${file}`]);
  }
  for (const host of HOSTS) start(host);
});
test.after(async () => {
  for (const cleanup of cleanups) await cleanup();
  await Promise.all([...containers.keys()].map(stop));
  if (folder) rmSync(folder, { recursive: true });
});

async function signIn() {
  const visitor = pods.newVisitor();
  assert.is((await visitor.visit(APP, "alice")).outcome, "web");
  return visitor;
}

async function refresh(visitor, pod) {
  visitor.pod = pod;
  visitor.dropSession("app.test");
  return (await visitor.script(APP)).outcome;
}

test("users stay signed in, pods share refreshes and the rate limiter hears every Sentinel through three failovers", async () => {
  const provider = await startProvider(["http://app.test"]);
  const rendered = await withEdge({ extraContext: { ssoAuth: { enabled: true, allowedIssuers: [provider.issuer] } } })
    .put(workload(await startBackend("web")), signInSecret("sso", provider.issuer), site("app", { "sso-auth": "sso" }))
    .render();
  let primary = await findPrimary();
  const sidecar = { valkey: { connection: { ...connection, connectionName: "sign-in" } } };
  pods = await startPods(rendered, [sidecar, sidecar]);
  const announced = [];
  cleanups.push(
    () => pods.close(),
    watchFailovers(connection, ({ host }) => announced.push(host)),
  );
  const untilConnected = () =>
    waitFor("both sidecars use the primary", async () => {
      const clients = await cli(primary, 16379, "client", "list");
      return clients.match(/ name=sign-in /g)?.length === 2;
    });
  await untilConnected();
  const visitors = [await signIn()];

  for (let round = 0; round < 3; round++) {
    // This response is lost, so only pod 0 and Valkey know the rotated token, which pod 1 needs after the failover.
    const unlucky = await signIn();
    const copy = pods.newVisitor();
    for (const cookie of unlucky.jar("app.test")) copy.jar("app.test").set(...cookie);
    assert.is(await refresh(copy, 0), "web");

    const drained = primary;
    announced.length = 0;
    await untilExited(runInContainers("stop-valkey.sh", drained));
    visitors.push(await signIn());
    await waitFor("each Sentinel announces the failover", () => announced.length >= HOSTS.length);
    await stop(drained);
    start(drained);
    primary = await findPrimary();
    assert.is.not(primary, drained);
    await untilConnected();

    assert.is(await refresh(unlucky, 1), "web", pods.log);
    for (const visitor of visitors) {
      const calls = provider.count("/token");
      const outcomes = await Promise.all([0, 1].map((pod) => refresh(visitor, pod)));
      assert.equal([...outcomes, provider.count("/token")], ["web", "web", calls + 1], pods.log);
    }
  }
});

const silent = pino({ level: "silent" });
const hasClient = async (host, name) => (await cli(host, 16379, "client", "list")).includes(` name=${name} `);

/** Relays connections to a Sentinel. `restartSlowly` cuts them, and holds each later one for this long. */
async function startSentinelRelay(host, { dropsAnnouncements = false } = {}) {
  const sockets = new Set();
  const relay = { subscriptions: 0 };
  let delayMs = 0;
  const server = createServer(async (client) => {
    sockets.add(client.on("error", () => {}));
    await sleep(delayMs);
    const sentinel = connect(26379, host).on("error", () => {});
    sockets.add(sentinel);
    client.pipe(sentinel).on("data", (reply) => {
      if (reply.includes("\r\nsubscribe\r\n")) relay.subscriptions++;
      if (!(dropsAnnouncements && reply.includes("\r\nmessage\r\n"))) client.write(reply);
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  relay.address = { host: "127.0.0.1", port: server.address().port };
  relay.restartSlowly = (milliseconds) => {
    delayMs = milliseconds;
    for (const socket of sockets) socket.destroy();
  };
  cleanups.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return relay;
}

test("sign-in leaves a primary that hangs: when the failover is announced, or else when commands time out", async () => {
  const hanging = await findPrimary();
  const others = HOSTS.filter((host) => host !== hanging);
  const relay = await startSentinelRelay(hanging, { dropsAnnouncements: true });
  const idle = new Store({ connection: { ...connection, connectionName: "idle" } }, silent);
  const deaf = new Store({ connection: { ...connection, connectionName: "deaf", sentinels: [relay.address] } }, silent);
  cleanups.push(
    () => idle.close(),
    () => deaf.close(),
  );
  await waitFor("both use the primary", async () => (await hasClient(hanging, "idle")) && hasClient(hanging, "deaf"));
  const pid = Number(/^process_id:(\d+)/m.exec(await cli(hanging, 16379, "info", "server"))[1]);
  process.kill(pid, "SIGSTOP");
  try {
    await waitFor(
      "the idle one moves",
      async () => (await hasClient(others[0], "idle")) || hasClient(others[1], "idle"),
    );
    await waitFor("a write of the other one arrives", async () => {
      await deaf.write("moved", "yes", 60);
      const values = await Promise.all(others.map((host) => cli(host, 16379, "get", "haptic:sign-in:moved")));
      return values.every((value) => value === "yes\n");
    });
  } finally {
    process.kill(pid, "SIGCONT");
  }
});

test("sign-in reconnects through a healthy Sentinel without a warning", async () => {
  const primary = await findPrimary();
  const events = [];
  const logger = pino({}, { write: (line) => events.push(JSON.parse(line).event) });
  const options = {
    ...connection,
    connectionName: "cut",
    sentinels: [connection.sentinels[0]],
    updateSentinels: false,
  };
  const store = new Store({ connection: options }, logger);
  cleanups.push(() => store.close());
  const untilReady = (times) =>
    waitFor("it is ready", () => events.filter((event) => event === "sign_in_store_ready").length === times);
  await untilReady(1);
  const [, id] = /^id=(\d+) .* name=cut /m.exec(await cli(primary, 16379, "client", "list"));
  await cli(primary, 16379, "client", "kill", "id", id);
  await untilReady(2);
  assert.equal(events, ["sign_in_store_ready", "sign_in_store_ready"]);
});

test("sign-in keeps running when a Sentinel is slow after its restart", async () => {
  const primary = await findPrimary();
  const relay = await startSentinelRelay(HOSTS[0]);
  const rejections = [];
  const record = (error) => rejections.push(error.message);
  process.on("unhandledRejection", record);
  // The client's own subscribers would wait a minute before they reconnect.
  const options = { ...connection, sentinels: [relay.address], sentinelReconnectStrategy: () => 100 };
  const store = new Store({ connection: options }, silent);
  const untilStored = (value) =>
    waitFor(`the primary has "${value}"`, async () => {
      await store.write("running", value, 60);
      return (await cli(primary, 16379, "get", "haptic:sign-in:running")) === `${value}\n`;
    });
  try {
    await untilStored("before");
    await waitFor("it subscribes", () => relay.subscriptions === 1);
    relay.restartSlowly(3_000);
    await waitFor("it subscribes again", () => relay.subscriptions === 2 || rejections.length > 0);
    assert.equal(rejections, []);
    await untilStored("after");
  } finally {
    process.off("unhandledRejection", record);
    store.close();
  }
});

test("sign-in logs unusable Sentinels once, however often it retries", async () => {
  let attempts = 0;
  const sentinel = createServer((socket) => {
    attempts++;
    socket.resume().end();
  });
  await once(sentinel.listen(0, "127.0.0.1"), "listening");
  const sentinels = [{ host: "127.0.0.1", port: sentinel.address().port }];
  const reasons = [];
  const logger = pino({}, { write: (line) => reasons.push(JSON.parse(line).reason) });
  const store = new Store({ connection: { name: "haptic", sentinels } }, logger);
  cleanups.push(
    () => store.close(),
    () => sentinel.close(),
  );
  await waitFor("ten attempts", () => attempts >= 10);
  assert.equal(reasons, ["All sentinels are unreachable. Last error: Connection is closed."]);
});

test.run();

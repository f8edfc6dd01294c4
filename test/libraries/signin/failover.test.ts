// runner: tier full
// runner: needs valkey
// runner: limit 300 s
/** The sidecars' clients while the chart's Valkey pods restart. The pods' names resolve only to IPv4 addresses. */
import { execFile, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { promisify } from "node:util";
import { pino } from "pino";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { watchFailovers } from "../../../src/sidecars/ratelimit/sentinel.ts";
import { Store } from "../../../src/sidecars/signin/store.ts";
import { isolated } from "../../e2e/harness/isolation.ts";
import { kubernetesFolder, missingPrograms, programPath } from "../../parts/programs.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const network = await isolated(import.meta.filename);
const test = needing(suite("Valkey failovers"), network.missing ?? missingPrograms("valkey-server", "valkey-cli"));

const ASSETS = resolve(import.meta.dirname, "../../../charts/haptic/charts/assets");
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
let log = "";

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
const waitFor = (what, condition) => until(() => `${what}\n${log}`, condition, 45_000, 500);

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
  for (const cleanup of cleanups) cleanup();
  await Promise.all([...containers.keys()].map(stop));
  if (folder) rmSync(folder, { recursive: true });
});

test("sign-in shares refreshes and the rate limiter hears every Sentinel through three failovers", async () => {
  let primary = await findPrimary();
  const logger = pino({}, { write: (line) => (log += line) });
  const [writer, reader] = [0, 1].map(() => new Store({ connection }, logger));
  const announced = [];
  cleanups.push(
    () => writer.close(),
    () => reader.close(),
    watchFailovers(connection, ({ host }) => announced.push(host)),
  );
  const untilShared = (key) =>
    waitFor(`both sidecars have the key ${key}`, async () => {
      await writer.write(key, "value", 600);
      return (await reader.read(key)).includes("value");
    });
  await untilShared("first");

  for (const round of [1, 2, 3]) {
    const drained = primary;
    announced.length = 0;
    await untilExited(runInContainers("stop-valkey.sh", drained));
    await waitFor("each Sentinel announces the failover", () => announced.length >= HOSTS.length);
    await stop(drained);
    start(drained);
    primary = await findPrimary();
    assert.is.not(primary, drained);
    await untilShared(`after-${round}`);
    assert.equal(await reader.read("first"), ["value"]);
  }
});

test.run();

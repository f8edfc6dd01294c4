// runner: tier full
// runner: needs haproxy, valkey
// runner: limit 480 s
/** The managed store while pods come and go. As in an IPv6-only cluster, a pod has a name only while it exists. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { isolated } from "../../e2e/harness/isolation.ts";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";

const network = await isolated(import.meta.filename);
const { signalAll, startFleet } = await import("./fleet.ts");
const missing = network.missing ?? missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy("3.4");
const test = needing(suite("the managed store heals"), missing);

const hostOf = (pod) => `valkey-${pod}.test`;
const addressOf = (pod) => `fd00:123::1${pod}`;
const ALL = [0, 1, 2, 3, 4, 5, 6];
const running = new Map();
let fleet, folder;

const publishNames = (pods = [...running.keys()]) =>
  writeFileSync(join(folder, "hosts"), pods.map((pod) => `${addressOf(pod)} ${hostOf(pod)}\n`).join(""));

function launch(pod) {
  const containers = ["server", "sentinel"].map((role) => fleet.startValkey(role, hostOf(pod)));
  running.set(pod, containers);
}

function start(...pods) {
  publishNames([...running.keys(), ...pods]);
  for (const pod of pods) launch(pod);
}

async function stop(...pods) {
  const children = pods.flatMap((pod) => running.get(pod));
  for (const child of children) signalAll(child, "SIGKILL");
  await Promise.all(children.map((child) => once(child, "exit")));
  for (const pod of pods) running.delete(pod);
  publishNames();
}

const sentinel = (pod, command) => fleet.cli(hostOf(pod), 26379, command);
const isPrimary = async (pod) => (await fleet.cli(hostOf(pod), 16379, "role")).startsWith("master");
const waitFor = (what, condition) => until(() => `${what}\n${fleet.output().slice(-6_000)}`, condition, 90_000, 500);

/** Waits until one pod is the primary, all other pods and Sentinels follow it, and limits are shared. Returns it. */
async function untilHealed() {
  const pods = [...running.keys()];
  const { primary } = await waitFor("there is one primary", async () => {
    const roles = await Promise.all(pods.map((pod) => fleet.cli(hostOf(pod), 16379, "role")));
    const [primary, ...others] = pods.filter((_, i) => roles[i].startsWith("master"));
    const replicas = roles.filter((role) => role.startsWith(`slave\n${hostOf(primary)}\n16379\nconnected`));
    if (primary === undefined || others.length > 0 || replicas.length < pods.length - 1) return false;
    const views = await Promise.all(pods.map((pod) => sentinel(pod, "info sentinel")));
    return views.every((view) => view.includes(`status=ok,address=${hostOf(primary)}:`)) && { primary };
  });
  await fleet.untilShared();
  return primary;
}

const untilKnown = (count) =>
  waitFor(`each Sentinel knows ${count} pods`, async () => {
    const views = await Promise.all([...running.keys()].map((pod) => sentinel(pod, "info sentinel")));
    return views.every((view) => view.includes(`slaves=${count - 1},sentinels=${count}`));
  });

test.before(async () => {
  // These mounts are private to the test's namespaces.
  folder = mkdtempSync(join(tmpdir(), "haptic-names-"));
  for (const [file, text] of Object.entries({ hosts: "", "nsswitch.conf": "hosts: files\n" })) {
    writeFileSync(join(folder, file), text);
    execFileSync("mount", ["--bind", join(folder, file), `/etc/${file}`]);
  }
  for (const pod of ALL) execFileSync("ip", ["-6", "addr", "add", addressOf(pod), "dev", "lo", "nodad"]);
  const names = Object.fromEntries(ALL.map((pod) => [hostOf(pod), addressOf(pod)]));
  fleet = await startFleet({ version: "3.4", failClosed: true, names });
  for (const pod of [0, 1]) fleet.startLimiter(pod);
});
test.after(async () => {
  await fleet?.close();
  if (folder) rmSync(folder, { recursive: true });
});

test("two Valkey pods elect a primary while pod 0 is absent, and pod 0 later joins as a replica", async () => {
  start(1, 2);
  const primary = await untilHealed();
  assert.equal(await fleet.count("small", 4, { client: "early" }), { web: 3, 429: 1 });
  start(0);
  assert.is(await untilHealed(), primary);
  assert.equal(await fleet.count("small", 2, { client: "early" }), { 429: 2 });
});

test("a Valkey pod that became a second primary while it could not find its peers rejoins as a replica", async () => {
  const primary = await untilHealed();
  await stop(0);
  publishNames([0]);
  launch(0);
  await waitFor("it is a primary", () => isPrimary(0));
  await waitFor("its Sentinel hears of a primary that it cannot resolve", async () =>
    /^config-epoch\n[1-9]/m.test(await sentinel(0, "sentinel master haptic")),
  );
  publishNames();
  assert.is(await untilHealed(), primary);
  assert.equal(await fleet.count("small", 2, { client: "early" }), { 429: 2 });
});

test("a rolling restart of Valkey fails no request and keeps the rate limit counters", async () => {
  const outcomes = new Set();
  let isRolling = true;
  const traffic = (async () => {
    while (isRolling) {
      for (const outcome in await fleet.count("exact", 2, { parallel: 2 })) outcomes.add(outcome);
      await sleep(20);
    }
  })();
  try {
    for (const pod of [await untilHealed(), 0]) {
      await untilKnown(3);
      await Promise.all(["server", "sentinel"].map((role) => once(fleet.runPreStop(role, hostOf(pod)), "exit")));
      await stop(pod);
      start(pod);
      assert.is.not(await untilHealed(), pod);
    }
  } finally {
    isRolling = false;
    await traffic;
  }
  assert.equal([...outcomes], ["web"]);
  assert.equal(await fleet.count("small", 2, { client: "early" }), { 429: 2 });
});

test("after Valkey scales to five pods and back to three, a replica still replaces a lost primary", async () => {
  start(3, 4);
  await untilKnown(5);
  await stop(3, 4);
  await untilKnown(3);
  const lost = await untilHealed();
  await stop(lost);
  await untilHealed();
  assert.equal(await fleet.count("small", 2, { client: "early" }), { 429: 2 });
  start(lost);
  await untilHealed();
});

test("Valkey recovers with its counters after a scale-down removes the primary and most Sentinels", async () => {
  start(3, 4, 5, 6);
  await waitFor("the last pod runs", async () =>
    /OK/.test(await fleet.cli(hostOf(6), 16379, "config set replica-priority 1")),
  );
  await untilKnown(7);
  await waitFor("the last pod is the primary", async () => {
    await sentinel(6, "sentinel failover haptic");
    return isPrimary(6);
  });
  assert.is(await untilHealed(), 6);
  await stop(3, 4, 5, 6);
  await untilHealed();
  await untilKnown(3);
  assert.equal(await fleet.count("small", 2, { client: "early" }), { 429: 2 });
});

test("Valkey elects a primary again after all its pods restart at once", async () => {
  await stop(0, 1, 2);
  start(0, 1, 2);
  await untilHealed();
});

test("the Sentinel container exits with 0 on SIGTERM, and with an error if Sentinel crashes", async () => {
  const [stopped, crashed] = [1, 2].map((pod) => running.get(pod)[1]);
  const exits = Promise.all([stopped, crashed].map((child) => once(child, "exit")));
  process.kill(Number(/process_id:(\d+)/.exec(await sentinel(2, "info server"))[1]), "SIGKILL");
  stopped.kill("SIGTERM");
  assert.equal(
    (await exits).map(([code]) => code === 0),
    [true, false],
  );
  assert.is(await sentinel(1, "ping"), "");
});

test.run();

// runner: tier full
// runner: needs haproxy, valkey
// runner: limit 240 s
import { once } from "node:events";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { signalAll, startFleet } from "./fleet.ts";

const version = "3.4";
const missing = missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy(version);

for (const [failClosed, degraded] of [
  [true, { 503: 8 }],
  [false, { web: 6, 429: 2 }],
]) {
  const test = needing(suite(`a hanging part with failClosed ${failClosed}`), missing);
  let fleet, parts;
  test.after(() => fleet?.close());

  test("two HAProxy pods share a rate limit after Valkey and their sidecars start", async () => {
    fleet = await startFleet({ version, failClosed });
    parts = { store: [fleet.startValkey("server")], sidecar: [0, 1].map((pod) => fleet.startLimiter(pod)) };
    await fleet.untilShared();
  });

  for (const name of ["store", "sidecar"]) {
    test(`while the rate limit ${name} hangs, requests get 503 with failClosed and per-pod limits without it`, async () => {
      for (const child of parts[name]) child.kill("SIGSTOP");
      const mode = failClosed ? "closed" : "open";
      const before = await fleet.degraded();
      assert.equal(await fleet.count("small", 8, { parallel: 8 }), degraded);
      assert.equal(await fleet.degraded(), { ...before, [mode]: before[mode] + 8 });
      assert.equal(await fleet.count("local", 2), { web: 2 });
      for (const child of parts[name]) child.kill("SIGCONT");
      await fleet.untilShared();
    });
  }
  test.run();
}

const test = needing(suite("the managed store"), missing);
let fleet, pods;
test.after(() => fleet?.close());

const primaryOf = async (host) =>
  (await fleet.cli(host, 26379, "sentinel get-master-addr-by-name haptic")).split("\n")[0];
const untilSentinelsAgree = (hosts, former) =>
  until("the Sentinels name a new primary", async () => {
    const [first, ...others] = await Promise.all(hosts.map(primaryOf));
    return first && first !== former && others.every((other) => other === first);
  });

test("three Valkey pods start as one primary with two replicas, and serve shared rate limits", async () => {
  fleet = await startFleet({ version, failClosed: true, stores: 3 });
  pods = fleet.hosts.map((host) => ["server", "sentinel"].map((role) => fleet.startValkey(role, host)));
  for (const pod of [0, 1]) fleet.startLimiter(pod);
  await until("both replicas follow", async () =>
    /slave1:.*state=online/.test(await fleet.cli(fleet.hosts[0], 16379, "info replication")),
  );
  await fleet.untilShared();
});

test("Valkey and Sentinel refuse commands with a missing or wrong password", async () => {
  const commands = [
    [16379, "flushall"],
    [26379, "sentinel failover haptic"],
  ];
  for (const host of fleet.hosts) {
    for (const [port, command] of commands) {
      for (const password of ["", "wrong"]) assert.match(await fleet.cli(host, port, command, password), "NOAUTH");
    }
  }
});

test("a client over its rate limit still gets 429 after the Valkey primary is killed and a replica takes over", async () => {
  assert.equal(await fleet.count("small", 4, { client: "early" }), { web: 3, 429: 1 });
  const offset = async (host) =>
    Number(/master_repl_offset:(\d+)/.exec(await fleet.cli(host, 16379, "info replication"))?.[1]);
  const written = await offset(fleet.hosts[0]);
  for (const host of fleet.hosts) await until("it is replicated", async () => (await offset(host)) >= written);

  for (const child of pods[0]) signalAll(child, "SIGKILL");
  await Promise.all(pods[0].map((child) => once(child, "exit")));
  assert.equal(await fleet.count("small", 2), { 503: 2 });
  await fleet.untilShared();
  await untilSentinelsAgree(fleet.hosts.slice(1), fleet.hosts[0]);
  assert.equal(await fleet.count("small", 8, { client: "early" }), { 429: 8 });
});

test("a Valkey primary that restarts after a failover rejoins as a replica", async () => {
  const [host] = fleet.hosts;
  pods[0] = ["server", "sentinel"].map((role) => fleet.startValkey(role, host));
  await until("it replicates", async () => /^slave[^]*connected/.test(await fleet.cli(host, 16379, "role")));
  await fleet.untilShared();
});

test("after a Valkey failover, rate limit sidecars connect to the new primary even while one Sentinel is unresponsive", async () => {
  const [late, ...others] = fleet.hosts;
  const former = await primaryOf(others[0]);
  await untilSentinelsAgree(fleet.hosts);
  const [, sentinel] = pods[0];
  signalAll(sentinel, "SIGSTOP");
  await until("a failover starts", async () =>
    /OK/.test(await fleet.cli(others[0], 26379, "sentinel failover haptic")),
  );
  await untilSentinelsAgree(others, former);
  const primary = await primaryOf(others[0]);
  const scriptClients = async () =>
    (await fleet.cli(primary, 16379, "client list")).match(/^id=\d+(?=.* cmd=eval)/gm)?.sort();
  await until("both sidecars use the new primary", async () => (await scriptClients())?.length === 2);
  await fleet.untilShared();

  const before = await scriptClients();
  signalAll(sentinel, "SIGCONT");
  await untilSentinelsAgree([late], former);
  assert.equal(await fleet.count("small", 8), { web: 3, 429: 5 });
  assert.equal(await scriptClients(), before);
});

test.run();

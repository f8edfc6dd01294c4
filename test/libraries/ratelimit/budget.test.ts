// runner: needs haproxy, valkey
// runner: limit 300 s
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { nginx, native, site } from "../annotations/fixtures.ts";
import { ingress } from "../harness/index.ts";
import { APIS, clientOf } from "../routes/site.ts";
import { PASSWORD, startFleet } from "./fleet.ts";
import { checkedClient, sendSequence } from "./leaky-bucket.ts";

const guide = readFileSync(new URL("../../../docs/guides/shared-rate-limits.md", import.meta.url), "utf8");
const manifest = parse(/^# quota\.yaml\n(.*?)^```/ms.exec(guide)[1]);
const quota = ingress("quota", {}, { rules: manifest.spec.rules }, manifest.metadata.annotations);
const imitated = site("nginx", { ...nginx({ "limit-rpm": 1 }), ...native({ "rate-limit-algorithm": "gcra" }) });

for (const version of haproxyVersions) {
  const missing = missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy(version);
  const test = needing(suite(`shared rate limits on HAProxy ${version}`), missing);
  let fleet, store;
  test.after(() => fleet?.close());

  test("without the rate limit sidecar, each HAProxy pod counts requests on its own and logs that fallback", async () => {
    fleet = await startFleet({ version, objects: [quota, imitated], libraries: ["nginx-ingress"] });
    assert.equal(await fleet.count("small", 8), { web: 6, 429: 2 });
    assert.is(JSON.parse(await fleet.proxies[0].logLine("small.test")).rate_limit_degraded, "true");
  });

  test("a metric counts every request for which a cluster-wide rate limit falls back to per-pod counting", async () => {
    await fleet.count("exact", 40, { parallel: 8 });
    assert.equal(await fleet.degraded(), { open: 48, closed: 0 });
  });

  test("HAProxy pods share their rate limit counters once the sidecars and Valkey are running", async () => {
    for (const pod of [0, 1]) fleet.startLimiter(pod);
    store = fleet.startValkey("server");
    await fleet.untilShared();
  });

  test("the guide's Ingress gives the documented statuses across two HAProxy pods", async () => {
    const statuses = [];
    for (const pod of [0, 1, 0, 1, 0]) {
      statuses.push((await fleet.proxies[pod].request({ host: "quota.example.com" })).status);
    }
    assert.equal(statuses, guide.match(/^\d{3}$/gm).map(Number));
  });

  for (const api of APIS) {
    test(`a gcra rate limit of 100 admits exactly 100 of 120 requests across two HAProxy pods (${api})`, async () => {
      assert.equal(await fleet.count("exact", 120, { api, parallel: 8 }), { web: 100, 429: 20 });
    });

    test(`a token-bucket rate limit of 100 admits 90 to 100 of 120 requests across two HAProxy pods (${api})`, async () => {
      const counts = await fleet.count("leased", 120, { api, parallel: 8 });
      assert.ok(counts.web >= 90 && counts.web <= 100 && counts.web + counts[429] === 120, JSON.stringify(counts));
    });
  }

  /** Sends the requests of one client to the pods in turn. */
  function sender(name, api, client) {
    let sent = 0;
    const get = () => clientOf({ proxy: fleet.proxies[sent++ % 2], rendered: fleet.rendered }, api);
    return () => get()(name, { headers: { "x-client": client } });
  }

  test("a shared limit refills as a leaky bucket, and Retry-After counts down to the next request", async () => {
    const run = async (api, name) => {
      const request = checkedClient(sender(name, api, "waiting"), { capacity: 3, intervalMs: 28_800_000 });
      for (let i = 0; i < 3; i++) await request();
      await sendSequence(sender("refills", api, name), { capacity: 1, intervalMs: 200 }, 1, 1_200);
      assert.match((await request()).headers["retry-after"], /^\d+$/);
    };
    await Promise.all(APIS.flatMap((api) => ["small", "small-leased"].map((name) => run(api, name))));
  });

  test("a shared limit in ingress-nginx's annotation keeps its burst and its response", async () => {
    assert.equal(await fleet.count("nginx", 8), { web: 6, 503: 2 });
    assert.is((await sender("nginx", "Ingress", "")()).headers["retry-after"], undefined);
  });

  test("a rate limit shared across pods admits its burst, then rejects with the configured status code", async () => {
    assert.equal(await fleet.count("burst", 8), { web: 5, 403: 3 });
  });

  test("a client's counter keeps its key in Valkey, so that releases share it during a rollout", async () => {
    const listKeys = async () => new Set((await fleet.cli(fleet.hosts[0], 16379, "keys haptic:limit:*")).split("\n"));
    const before = await listKeys();
    await fleet.count("burst", 1, { client: "known" });
    assert.equal([...(await listKeys()).difference(before)], ["haptic:limit:8a7601fda7e1732e0b41fc17ade20749"]);
  });

  test("a client that got 429 from a shared rate limit is admitted again after waiting", async () => {
    const send = () => fleet.count("refills", 1, { client: "patient" });
    await until("the budget is used up", async () => (await fleet.count("refills", 4, { client: "patient" }))[429]);
    await until("a request passes", async () => (await send()).web);
  });

  test("a rate limit is shared across HAProxy pods only if it names an algorithm, and otherwise counts per pod", async () => {
    const before = await fleet.degraded();
    assert.equal(await fleet.count("local", 8), { web: 6, 429: 2 });
    assert.equal(await fleet.count("small", 8), { web: 3, 429: 5 });
    assert.equal(await fleet.degraded(), before);
  });

  test("rate limits count per HAProxy pod while Valkey is down, and across pods again after it restarts", async () => {
    store.kill("SIGKILL");
    await once(store, "exit");
    assert.equal(await fleet.count("small", 8), { web: 6, 429: 2 });
    fleet.startValkey("server");
    await fleet.untilShared();
    assert.match(fleet.output(), '"event":"rate_limit_degraded"');
    assert.not.match(fleet.output(), JSON.stringify(PASSWORD).slice(1, -1));
  });

  test.run();
}

// runner: needs haproxy, valkey
// runner: limit 300 s
import { once } from "node:events";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { APIS } from "../routes/site.ts";
import { PASSWORD, startFleet } from "./fleet.ts";

for (const version of haproxyVersions) {
  const missing = missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy(version);
  const test = needing(suite(`shared rate limits on HAProxy ${version}`), missing);
  let fleet, store;
  test.after(() => fleet?.close());

  test("without the sidecar, each pod counts alone and logs it", async () => {
    fleet = await startFleet({ version });
    assert.equal(await fleet.count("small", 8), { web: 6, 429: 2 });
    assert.is(JSON.parse(await fleet.proxies[0].logLine("small.test")).rate_limit_degraded, "true");
  });

  test("every request that a pod counts alone is counted as degraded", async () => {
    await fleet.count("exact", 40, { parallel: 8 });
    assert.equal(await fleet.degraded(), { open: 48, closed: 0 });
  });

  test("limits become shared once the sidecars and the store run", async () => {
    for (const pod of [0, 1]) fleet.startLimiter(pod);
    store = fleet.startValkey("server");
    await fleet.untilShared();
  });

  for (const api of APIS) {
    test(`gcra admits exactly the limit (${api})`, async () => {
      assert.equal(await fleet.count("exact", 120, { api, parallel: 8 }), { web: 100, 429: 20 });
    });

    test(`token-bucket admits 90 to 100 of 100 (${api})`, async () => {
      const counts = await fleet.count("leased", 120, { api, parallel: 8 });
      assert.ok(counts.web >= 90 && counts.web <= 100 && counts.web + counts[429] === 120, JSON.stringify(counts));
    });
  }

  test("a shared limit applies its burst and status code", async () => {
    assert.equal(await fleet.count("burst", 8), { web: 5, 403: 3 });
  });

  test("a budget refills", async () => {
    const send = () => fleet.count("refills", 1, { client: "patient" });
    await until("the budget is used up", async () => (await fleet.count("refills", 4, { client: "patient" }))[429]);
    await until("a request passes", async () => (await send()).web);
  });

  test("a limit without an algorithm stays in each pod, and neither it nor a shared one counts as degraded", async () => {
    const before = await fleet.degraded();
    assert.equal(await fleet.count("local", 8), { web: 6, 429: 2 });
    assert.equal(await fleet.count("small", 8), { web: 3, 429: 5 });
    assert.equal(await fleet.degraded(), before);
  });

  test("each pod counts alone while the store is dead, and sharing resumes", async () => {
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

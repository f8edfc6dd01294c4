// runner: tier ci
/** A user's stick counters work beside the bundled ones. */
import * as assert from "uvu/assert";
import { until, untilEqual } from "../../support/poll.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { Crowd, held, sites } from "../overload/crowd.ts";
import { site, withEdge } from "../routes/site.ts";

let gate = Promise.withResolvers<void>();
const slow = await startBackend("slow", { handle: () => gate.promise });
const objects = [...sites(1), workload(slow), site("single", { "rate-limit-connections": "1" }, undefined, "slow")];

/** Each counter admits three requests with the header `x-login: COUNTER`. */
const loginLimits = (counters: readonly number[]) => ({
  "backends-500-logins": "backend logins\n  stick-table type string size 100 expire 1m store http_req_cnt\n",
  "frontend-filters-200-logins": counters
    .map((counter) => {
      const condition = `{ req.hdr(x-login) -m str ${counter} }`;
      return `http-request track-sc${counter} req.hdr(x-login) table logins if ${condition}
        http-request deny deny_status 429 if ${condition} { sc_http_req_cnt(${counter}) gt 3 }\n`;
    })
    .join(""),
});

const users = {
  "a larger tune.stick-counters, set first": [
    [3, 8, 9, 10, 11],
    { "global-settings-050-own": "tune.stick-counters 12" },
  ],
  "a smaller tune.stick-counters, set last": [[8], { "global-settings-own": "tune.stick-counters 10" }],
};

for (const [title, [counters, settings]] of Object.entries(users)) {
  const snippets = { ...loginLimits(counters), ...settings };
  const build = (version) => withEdge({ version, snippets, extraContext: { maxconn: 200 } }).put(...objects);
  trafficSuite(title, build, (test) => {
    test("a user's limits hold on a busy pod, which still keeps its reserve", async ({ proxy }) => {
      const crowd = new Crowd(proxy);
      const toHanging = () => ({ host: "hanging0.test", port: 8080 });
      try {
        await crowd.add(175, toHanging, 50);
        await crowd.add(15, toHanging, 1);
        await untilEqual(() => [held.size, crowd.responses.length].join(), "180,10");
        for (const counter of counters) {
          const login = { host: "healthy.test", headers: { "x-login": String(counter) } };
          const outcomes = [];
          for (let i = 0; i < 5; i++) outcomes.push((await proxy.request(login)).outcome);
          assert.equal(outcomes, ["web", "web", "web", 429, 429], `counter ${counter}`);
        }
        const admitted = `gpc0=${3 * counters.length}\n`;
        assert.match(await proxy.runtime("show table haptic-successes"), admitted);
      } finally {
        await crowd.leave();
      }
    });

    test("a route's limit on concurrent requests still holds", async ({ proxy }) => {
      gate = Promise.withResolvers();
      const arrived = slow.requests.length + 1;
      const first = proxy.request({ host: "single.test" });
      await until("the first request runs", () => slow.requests.length === arrived);
      const second = await proxy.request({ host: "single.test" }).finally(gate.resolve);
      assert.equal([(await first).outcome, second.outcome], ["slow", 429]);
    });
  });
}

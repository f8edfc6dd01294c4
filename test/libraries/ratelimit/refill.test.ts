/** How a limit that each pod counts alone refills, and what it tells a rejected client. */
import { hash } from "node:crypto";
import * as assert from "uvu/assert";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { haproxyIngress, haproxytech, nginx, repeat, site as ingressSite } from "../annotations/fixtures.ts";
import { reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { APIS, clientOf, onBothApis, site, withEdge } from "../routes/site.ts";
import { checkedClient, sendSequence } from "./leaky-bucket.ts";

const DAY = 86_400_000;
const web = await startBackend("web");
const limit = (requests, period) => ({ "rate-limit-requests": requests, "rate-limit-period": period });
const BUCKETS = {
  single: { capacity: 1, intervalMs: 300, annotations: limit(1, "300ms") },
  short: { capacity: 4, intervalMs: 125, annotations: limit(4, "500ms") },
  multiplied: { capacity: 8, intervalMs: 250, annotations: { "rate-limit-rps": 4, "rate-limit-burst-multiplier": 2 } },
};
const objects = [
  workload(web),
  Object.entries(BUCKETS).map(([name, { annotations }]) => site(name, annotations)),
  site("daily", limit(3, "1d")),
  site("parallel", limit(20, "1d")),
  site("stored", limit(3, "1d")),
  site("longest", limit(1, "12d")),
  site("monthly", limit(1, "30d")),
  site("stretched", { ...limit(1, "7d"), "rate-limit-burst-multiplier": 2 }),
  site("quota"),
  policy("monthly", { ...routeTarget("quota"), rateLimit: { requests: 1, period: "30d" } }),
  site("unlimited", { "rate-limit-rpm": "0" }),
  site("policy"),
  policy("daily", { ...routeTarget("policy"), rateLimit: { requests: 3, period: "1d", statusCode: 503 } }),
  ingressSite("nginx", nginx({ "limit-rpm": 1, "limit-burst-multiplier": 1 })),
  ingressSite("haproxytech", haproxytech(limit(1, "1d"))),
  ingressSite("haproxy-ingress", haproxyIngress({ "limit-rpm": 1 })),
];
const build = (version) =>
  withEdge({ version, libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress"] }).put(...objects);

async function assertRetryAfter(send, status) {
  const request = checkedClient(send, { capacity: 3, intervalMs: DAY / 3 });
  assert.equal(await repeat(3, request), ["web", "web", "web"]);
  const rejection = await request();
  assert.is(rejection.status, status);
  assert.match(rejection.headers["retry-after"], /^\d+$/);
}

trafficSuite("refill of rate limits", build, (test) => {
  test("seeded sequences are decided as by a leaky bucket, on both APIs", async (context) => {
    const sequences = APIS.flatMap((api, index) =>
      Object.entries(BUCKETS).map(([name, bucket]) => {
        const model = { ...bucket, exactMs: 2 * bucket.capacity * bucket.intervalMs };
        const send = () => clientOf(context, api)(name);
        return sendSequence(send, model, testSeed(0) + index, isFullTier ? 25_000 : 2_500);
      }),
    );
    await Promise.all(sequences);
  });

  onBothApis(test)("parallel requests of a new client get exactly the limit", async (get) => {
    const responses = await Promise.all(Array.from({ length: 60 }, () => get("parallel")));
    assert.is(responses.filter(({ status }) => status === 200).length, 20);
    // The rejected ones do not count, except for those that other threads were counting at that moment.
    assert.ok(Number((await get("parallel")).headers["retry-after"]) <= (10 * DAY) / 20 / 1_000);
  });

  onBothApis(test)("Retry-After has the seconds until the next request passes", async (get) => {
    await assertRetryAfter(() => get("daily"), 429);
    await assertRetryAfter(() => get("daily", { http2: true, from: "127.0.2.1" }), 429);
  });

  test("a policy's limit sends Retry-After, also with another status", (context) =>
    assertRetryAfter(() => clientOf(context, "HTTPRoute")("policy"), 503));

  test("a period above 12 days is reported, because it counts as 12 days", async (context) => {
    const isReported = (object) => reasons(context.rendered, object).includes("RateLimitPeriodTooLong");
    for (const api of APIS) {
      const reported = ["longest", "monthly", "stretched"].filter((name) => isReported(`${api} default/${name}`));
      assert.equal(reported, ["monthly", "stretched"]);
      const request = checkedClient(() => clientOf(context, api)("monthly"), { capacity: 1, intervalMs: 12 * DAY });
      assert.equal(await repeat(2, request), ["web", 429]);
    }
    assert.ok(isReported("HTTPRoute default/quota"));
  });

  onBothApis(test)("a limit of 0 is no limit", async (get) => {
    assert.equal(await repeat(3, () => get("unlimited")), ["web", "web", "web"]);
  });

  test("other controllers' annotations send no Retry-After", async (context) => {
    const get = clientOf(context, "Ingress");
    for (const [name, expected] of Object.entries({ nginx: 503, haproxytech: 403, "haproxy-ingress": 429 })) {
      await repeat(2, () => get(name));
      const { status, headers } = await get(name);
      assert.equal([name, status, headers["retry-after"]], [name, expected, undefined]);
    }
  });

  test("a count that 0.8.0 has handed over still limits its client", async (context) => {
    const table = "haptic-limits/default-86400s";
    const text = `${table} requests ${DAY} ${Math.floor(Date.now() / DAY)} ingress/default/stored/127.0.2.1`;
    const key = hash("sha1", text).toUpperCase().slice(0, 20);
    await context.proxy.runtime(`set table ${table} key ${key} data.gpc0 2`);
    const get = clientOf(context, "Ingress");
    assert.equal(await repeat(2, () => get("stored", { from: "127.0.2.1" })), ["web", 429]);
  });
});

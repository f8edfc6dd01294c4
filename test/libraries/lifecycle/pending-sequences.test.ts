// runner: tier ci
// runner: limit 300 s
/**
 * Random edits while a reload is pending. Allow lists must always apply, and only a route whose Service has changed may
 * be unavailable.
 */
import fc from "fast-check";
import * as assert from "uvu/assert";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { ingress } from "../harness/index.ts";
import { httpRoute, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const apps = await startApps("app", 6);
const POOLS = { blue: apps.slice(0, 3), green: apps.slice(3) };
const SITES = ["a", "b", "c"];

const site = fc.constantFrom(...SITES);
const service = fc.constantFrom("blue", "green");
const edit = fc.oneof(
  fc.record({ site, cookie: fc.constantFrom("", "x", "y") }),
  fc.record({ site, isGuarded: fc.boolean() }),
  fc.record({ site, timeout: fc.constantFrom("", "7s", "8s") }),
  fc.record({ site, service }),
  fc.record({ pool: service, pods: fc.subarray([0, 1, 2], { minLength: 1 }) }),
);

const initial = () => ({
  sites: Object.fromEntries(
    SITES.map((name) => [name, { service: "blue", cookie: "", timeout: "", isGuarded: name === "a", hasMoved: false }]),
  ),
  pools: { blue: [0], green: [0] },
});

function objectsOf({ sites, pools }: ReturnType<typeof initial>): object[] {
  const routes = Object.entries(sites).flatMap(([name, { service: target, cookie, timeout, isGuarded }]) => [
    ingress(
      name,
      { [`${name}.test/`]: target },
      {},
      {
        ...(cookie && { "haproxy-haptic.org/affinity": "cookie", "haproxy-haptic.org/session-cookie-name": cookie }),
        ...(timeout && { "haproxy-haptic.org/timeout-server": timeout }),
        ...(isGuarded && { "haproxy-haptic.org/allowlist-source-range": "127.0.0.9/32" }),
      },
    ),
    httpRoute(name, target, timeout ? { timeouts: { request: timeout } } : {}),
  ]);
  return [
    ...routes,
    ...Object.entries(pools).flatMap(([name, pods]) =>
      serving(
        name,
        pods.map((index) => POOLS[name][index]),
      ),
    ),
  ];
}

const sticky = (cookie: string) =>
  ingress(
    "other",
    { "other.test/": "blue" },
    {},
    { "haproxy-haptic.org/affinity": "cookie", "haproxy-haptic.org/session-cookie-name": cookie },
  );

podSuite("edits during a pending reload", { agent: { reloadIntervalMs: 3_600_000 } }, (test) => {
  test("every operation succeeds, guards hold, and routes follow their endpoints", async (pod) => {
    await pod.deploy(...objectsOf(initial()), sticky("first"));
    await pod.deploy(sticky("second"));
    const seed = testSeed(1);
    for (const edits of fc.sample(fc.array(edit, { minLength: 8, maxLength: 12 }), {
      seed,
      numRuns: isFullTier ? 8 : 2,
    })) {
      let state = initial();
      for (const [index, change] of [...edits, undefined].entries()) {
        if (change === undefined) state = initial();
        else if ("pool" in change) state.pools[change.pool] = change.pods;
        else Object.assign(state.sites[change.site], change, "service" in change && { hasMoved: true });
        const trace = `seed ${seed}, step ${index} of ${JSON.stringify(edits)}`;
        await pod.deploy(...objectsOf(state));
        assert.equal(
          (await pod.client.state()).last_apply!.op_results.filter(({ ok }) => !ok),
          [],
          trace,
        );
        for (const [name, { service: target, isGuarded, hasMoved }] of Object.entries(state.sites)) {
          const expected = new Set(state.pools[target].map((each) => POOLS[target][each].name));
          for (const host of [`${name}.test`, `${name}.gateway.test`]) {
            const outcome = await pod.outcome(host, { from: "127.0.0.9" });
            assert.ok(expected.has(outcome) || (hasMoved && outcome !== 404), `${host}: ${outcome}; ${trace}`);
          }
          if (isGuarded) assert.is(await pod.outcome(`${name}.test`), 403, `${name}; ${trace}`);
        }
      }
    }
  });
});

/** A rejected operation, a very large change or a revert must not leave a pod without a guard or a revocation. */
import { mock } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { LIMITS } from "../../../src/agent/api.ts";
import { StateStore } from "../../../src/agent/state/state-store.ts";
import { apps, outcomesOf, passwordChange, site, withKey } from "./failover.ts";
import { agent, annotated } from "./pending.ts";
import { podSuite } from "./pod.ts";
import { serving } from "./services.ts";

const [one, two, three] = apps;
const guard = { "api-key-secret": "keys" };

podSuite("a missing guard", { agent }, (test) => {
  test("a new pod waits for a rejected map entry, and a revocation does not", async (pod) => {
    await pod.deploy(site, withKey("old", one), annotated("shop", "cart", {}), serving("cart", [one]));
    const operate = Reflect.get(StateStore.prototype, "operate");
    const rejecting = mock.method(StateStore.prototype, "operate", function (ops, ...rest) {
      const broken = ops.map((op) => (op.key?.includes("shop.test") ? { ...op, path: "maps/absent.map" } : op));
      return operate.call(this, broken, ...rest);
    });
    try {
      for (const attempt of ["at run time", "while the reload is pending"]) {
        await pod.deploy(withKey("new", one), annotated("shop", "cart", guard), serving("cart", [one, two]));
        for (let turn = 0; turn < 4; turn++) assert.is(await pod.outcome("shop.test"), one.name, attempt);
        assert.equal(await outcomesOf(pod, "old", "new"), [401, one.name]);
      }
    } finally {
      rejecting.mock.restore();
    }
    await pod.deploy(serving("cart", [two]));
    assert.is(await pod.outcome("shop.test"), 401);
    assert.is(await pod.outcome("shop.test", { headers: { "x-api-key": "new" } }), two.name);
  });
});

const shop = [annotated("shop", "cart", {}), ...serving("cart", [one])];
const routes = (length: number, app = one) =>
  Array.from({ length }, (_, index) => `bulk-${index}`).flatMap((name) =>
    [annotated(name, name, {})].concat(serving(name, [app])),
  );

podSuite("a deferred change with too many backends", { agent }, (test) => {
  test("its guards, endpoints and revocations apply", async (pod) => {
    await pod.deploy(site, withKey("old", one), shop);
    await pod.deploy(routes(1_001), withKey("new", two), annotated("shop", "cart", guard), serving("cart", [two]));
    assert.equal([await pod.outcome("shop.test"), await outcomesOf(pod, "old", "new")], [401, [401, two.name]]);
  });
});

podSuite("a deferred change with too many operations", { agent }, (test) => {
  test("later updates revoke keys, and start no server", async (pod) => {
    await pod.deploy(site, withKey("key-0", one), shop, routes(20));
    const limit = mock.property(LIMITS, "opsPerBatch", 2);
    try {
      await pod.deploy(passwordChange(1), routes(20, two), annotated("shop", "cart", guard));
      for (const [index, app] of [two, three].entries()) {
        await pod.deploy(withKey(`key-${index + 1}`, one), serving("cart", [one, app]));
        for (let turn = 0; turn < 4; turn++) assert.is(await pod.outcome("shop.test"), one.name);
        assert.equal(await outcomesOf(pod, `key-${index}`, `key-${index + 1}`), [401, one.name]);
      }
    } finally {
      limit.mock.restore();
    }
  });
});

podSuite("a revert", { agent: { reloadIntervalMs: 0 } }, (test) => {
  test("restores the files, and a revoked key stays revoked", async (pod) => {
    await pod.deploy(site, withKey("old", one));
    const good = (await pod.client.state()).applied_plan_id;
    await pod.deploy(withKey("new", two));
    await pod.revert();
    assert.is((await pod.client.state()).applied_plan_id, good);
    for (let turn = 0; turn < 10; turn++) {
      assert.equal(await outcomesOf(pod, "old", "new"), [401, two.name]);
      await sleep(50);
    }
    assert.is(await pod.deploy(withKey("new", three)), "reload");
    assert.equal(await outcomesOf(pod, "old", "new"), [401, three.name]);
  });

  test("the last good plan is loaded if the leader sends it", async (pod) => {
    await pod.deploy(withKey("newer", one));
    assert.ok((await pod.revert()).known.needsRepeat);
    assert.ok(await pod.needsRepeat());
    assert.is(await pod.deploy(withKey("new", three)), "reload");
    assert.equal(await outcomesOf(pod, "newer", "new"), [401, three.name]);
  });
});

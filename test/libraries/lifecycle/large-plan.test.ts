// runner: tier full
/** A plan that is too large for the agent to store. */
import { randomBytes } from "node:crypto";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { apps, outcomesOf, site, withKey } from "./failover.ts";
import { annotated } from "./pending.ts";
import { podSuite } from "./pod.ts";

const [one, two] = apps;
const ballast = Array.from({ length: 9_000 }, (_, key) => `${key} ${randomBytes(1_024).toString("base64")}\n`).join("");
const snippets = {
  "features-900-ballast": `{% _ = fileRegistry.Register("map", "ballast.map", tostring(extraContext.ballast)) %}`,
};
let now = 0;
const agent = { reloadIntervalMs: 50, monotonic: () => now };

podSuite("a plan above 8 MiB", { agent, snippets, extraContext: { ballast } }, (test) => {
  test("its own leader changes it without a reload", async (pod) => {
    await pod.deploy(site, withKey("first", one), annotated("shop", "web", {}));
    assert.is(await pod.deploy(withKey("second", one)), "runtime");
    assert.not((await pod.client.state()).applied_plan_recorded);
  });

  test("a new leader reloads, and starts no server whose guard waits for that reload", async (pod) => {
    await pod.failOver();
    assert.is(await pod.deploy(annotated("shop", "web", { "api-key-secret": "keys" })), "scheduled");
    assert.is(await pod.deploy(withKey("third", two)), "scheduled");
    assert.is(await pod.outcome("shop.test"), one.name);
    now += 3_600_000;
    await until("the reload is done", async () => {
      const state = await pod.client.state();
      return state.running_plan_id === state.applied_plan_id;
    });
    await until("the guard applies", async () => (await pod.outcome("shop.test")) === 401);
    assert.equal(await outcomesOf(pod, "third", "second"), [two.name, 401]);
    assert.is(await pod.deploy(withKey("fourth", one)), "runtime");
  });
});

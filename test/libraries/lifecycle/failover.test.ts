/** A new leader knows only what the agent has recorded. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import * as assert from "uvu/assert";
import { apps, outcomesOf, passwordChange, site, weakCertificate, withKey } from "./failover.ts";
import { agent, annotated } from "./pending.ts";
import { podSuite } from "./pod.ts";

const [one, two, three] = apps;

podSuite("a new leader", { agent }, (test) => {
  test("continues without a reload right after any update, and after a restart of the agent", async (pod) => {
    await pod.deploy(site, withKey("first", one));
    for (const [index, app] of [two, three, one, three, two].entries()) {
      if (index === 2) await pod.uploadPlan();
      if (index === 4) {
        await pod
          .agent()
          .close()
          .then(() => pod.startAgent());
      }
      await pod.failOver();
      assert.is(await pod.deploy(withKey(`key-${index}`, app)), "runtime", pod.reasons());
      assert.equal(await outcomesOf(pod, `key-${index}`, `key-${index - 1}`), [app.name, 401]);
    }
  });

  test("finds a single snapshot once the applied plan is uploaded and is the last good one", async (pod) => {
    await pod.promote();
    await pod.uploadPlan();
    assert.is(readdirSync(join(pod.baseDir, ".haptic/plans")).length, 1);
  });

  test("continues without a reload after the stored plans were deleted and another update has arrived", async (pod) => {
    rmSync(join(pod.baseDir, ".haptic/plans"), { recursive: true });
    for (const app of [one, three]) assert.is(await pod.deploy(withKey("kept", app)), "runtime");
    await pod.failOver();
    assert.is(await pod.deploy(withKey("kept", two)), "runtime", pod.reasons());
  });

  test("revokes a key that only a reverted update had added to the worker", async (pod) => {
    assert.is(await pod.deploy(passwordChange(1)), "reload");
    await pod.deploy(withKey("reverted", one));
    await pod.uploadPlan();
    assert.is((await pod.revert()).mode, "scheduled");
    await pod.failOver();
    const pid = await pod.workerPid();
    assert.is(await pod.deploy(withKey("kept", three)), "scheduled");
    const { op_results: results, reload_owed: reason } = (await pod.client.state()).last_apply!;
    assert.equal(
      [results.filter(({ ok }) => !ok), reason, await pod.workerPid()],
      [[], "the last good configuration was restored", pid],
    );
    assert.equal(await outcomesOf(pod, "kept", "reverted"), ["app-3", 401]);
  });
});

podSuite("a new leader after a rejected certificate", { agent }, (test) => {
  test("enforces a revocation that the agent skipped, with its first update", async (pod) => {
    await pod.deploy(site, withKey("revoked", one));
    assert.is(await pod.deploy(weakCertificate, withKey("new", two)), "scheduled");
    assert.equal(await outcomesOf(pod, "new", "revoked"), [401, "app-1"]);
    await pod.uploadPlan();
    await pod.failOver();
    assert.is(await pod.deploy(annotated("added", "web", {})), "scheduled");
    assert.equal(await outcomesOf(pod, "new", "new", "revoked"), ["app-2", "app-2", 401]);
    assert.is(await pod.outcome("added.test"), "app-2");
  });

  test("hands over to further leaders, with or without that certificate", async (pod) => {
    await pod.failOver({ hasPlans: true });
    await pod.deploy(withKey("newer", three));
    assert.equal(await outcomesOf(pod, "newer", "newer", "new"), ["app-3", "app-3", 401]);
    await pod.failOver();
    pod.libraries.remove(weakCertificate);
    await pod.deploy(withKey("newest", one));
    assert.equal(await outcomesOf(pod, "newest", "newest", "newer"), ["app-1", "app-1", 401]);
  });

  test("gets the worker's record, which can contain secrets, only on request", async (pod) => {
    assert.is((await pod.client.state()).worker_record, undefined);
    assert.ok((await pod.client.state({ worker: true })).worker_record);
  });
});

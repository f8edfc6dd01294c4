/** The agent skips the rest of an update after a rejected certificate. Later updates must not build on what it skipped. */
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { keySecret, tlsSecret } from "../../e2e/system/objects.ts";
import { until } from "../../support/poll.ts";
import { ingress } from "../harness/index.ts";
import { agent, annotated } from "./pending.ts";
import { podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [one, two] = await startApps("app", 2);
const weak = await tlsSecret("default", "weak.test", { name: "weak", isWeak: true });
const guarded = (more = {}) => annotated("api", "web", { "api-key-secret": "keys", ...more });

podSuite("a rejected certificate", { agent }, (test) => {
  test("API keys and endpoints that arrived with a rejected certificate apply with the route's next edit", async (pod) => {
    const other = ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] });
    await pod.deploy(serving("web", [one]), keySecret("default", "valid"), annotated("api", "web", {}), other);
    assert.is(await pod.deploy(weak, guarded(), serving("web", [two])), "scheduled");
    assert.is(await pod.outcome("api.test"), "app-1", "the update was not skipped");
    for (const value of ["first", "second"]) {
      assert.is(await pod.deploy(guarded({ "response-set-header": `X-Edit ${value}` })), "scheduled");
      const { outcome, headers } = await pod.get("api.test", { headers: { "x-api-key": "valid" } });
      assert.equal([outcome, headers["x-edit"], await pod.outcome("api.test")], ["app-2", value, 401]);
    }
  });
});

podSuite("a skipped revocation", { agent }, (test) => {
  test("a new leader enforces it without a further change", async (pod) => {
    const other = ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] });
    await pod.deploy(serving("web", [one]), keySecret("default", "old"), guarded(), other);
    assert.not(await pod.needsRepeat());
    await pod.deploy(weak, keySecret("default", "new"));
    await pod.failOver();
    assert.ok(await pod.needsRepeat());
    await pod.deploy();
    assert.is(await pod.outcome("api.test", { headers: { "x-api-key": "old" } }), 401);
    assert.ok((await pod.client.state()).applied_plan_recorded);
  });
});

let now = 0;

podSuite(
  "a rejected certificate while a reload is allowed",
  { agent: { reloadIntervalMs: 50, monotonic: () => now } },
  (test) => {
    test("a revocation in the same update waits for no reload, and outlasts the rejected one", async (pod) => {
      const other = ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] });
      const outcomes = () =>
        Promise.all(["old", "new"].map((key) => pod.outcome("api.test", { headers: { "x-api-key": key } })));
      await pod.deploy(serving("web", [one]), keySecret("default", "old"), guarded(), other);
      const valid = (await pod.client.state()).applied_plan_id;
      const pid = await pod.workerPid();
      // A new agent may reload at once.
      await pod.agent().close();
      await pod.startAgent();
      assert.is(await pod.deploy(weak, keySecret("default", "new")), "scheduled");
      await pod.deploy();
      assert.equal(await outcomes(), [401, "app-1"]);
      now += 3_600_000;
      await until("the files are restored", async () => (await pod.client.state()).applied_plan_id === valid);
      assert.equal([await outcomes(), await pod.workerPid()], [[401, "app-1"], pid]);
    });
  },
);

podSuite("a rejected reload", { agent: { reloadIntervalMs: 50, monotonic: () => now } }, (test) => {
  test("a key that was revoked during the wait stays revoked when HAProxy rejects the reload", async (pod) => {
    const other = ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] });
    const outcomes = () =>
      Promise.all(["old", "new"].map((key) => pod.outcome("api.test", { headers: { "x-api-key": key } })));
    await pod.deploy(serving("web", [one]), keySecret("default", "old"), guarded(), other);
    const valid = (await pod.client.state()).applied_plan_id;
    const pid = await pod.workerPid();
    await pod.deploy(weak);
    for (const app of [two, one]) {
      assert.is(await pod.deploy(keySecret("default", "new"), serving("web", [app])), "scheduled");
      now += 3_600_000;
      await until("the files are restored", async () => (await pod.client.state()).applied_plan_id === valid);
      assert.equal(await outcomes(), [401, app.name]);
    }
    pod.libraries.remove(weak);
    assert.equal([await pod.deploy(), await pod.workerPid(), await outcomes()], ["scheduled", pid, [401, "app-1"]]);
    now += 3_600_000;
    await until("the reload is done", async () => (await pod.client.state()).running_plan_id !== valid);
    assert.equal(await outcomes(), [401, "app-1"]);
  });

  test("the pod loads the restored files only when a leader sends their plan", async (pod) => {
    const outcome = (key: string) => pod.outcome("api.test", { headers: { "x-api-key": key } });
    const valid = (await pod.client.state()).applied_plan_id;
    const pid = await pod.workerPid();
    await pod.deploy(weak, keySecret("default", "newer"));
    await pod.deploy(serving("web", [two]));
    now += 3_600_000;
    await until("the files are restored", async () => (await pod.client.state()).applied_plan_id === valid);
    for (let interval = 0; interval < 20; interval++) {
      now += 3_600_000;
      await sleep(50);
      assert.equal([await outcome("new"), await outcome("newer"), await pod.workerPid()], [401, "app-2", pid]);
    }
    await pod.failOver();
    assert.ok(await pod.needsRepeat());
    pod.libraries.remove(weak);
    assert.is(await pod.deploy(keySecret("default", "new"), serving("web", [one])), "reload");
    assert.equal([await outcome("new"), await outcome("newer"), await pod.needsRepeat()], ["app-1", 401, false]);
  });
});

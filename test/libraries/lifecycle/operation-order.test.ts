/** One update changes a route and replaces its pod. Requests are sent after each of its operations. */
import * as assert from "uvu/assert";
import { apps, passwordChange, site, withKey } from "./failover.ts";
import { agent, annotated, defer } from "./pending.ts";
import { type LivePod, podSuite } from "./pod.ts";
import { serving } from "./services.ts";
import { probeEachOperation } from "./stepwise.ts";

const [one, two] = apps;
const guard = { "api-key-secret": "keys" };
const withValidKey = { headers: { "x-api-key": "valid" } };

/** The distinct outcomes of requests without a key. Every request with a key must be served. */
async function outcomesDuring(pod: LivePod, ...objects: object[]) {
  const seen = new Set();
  const lost: unknown[] = [];
  await probeEachOperation(
    () => pod.deploy(...objects),
    async (op) => {
      for (let turn = 0; turn < 4; turn++) seen.add(await pod.outcome("shop.test", { path: "/admin" }));
      const outcome = await pod.outcome("shop.test", { path: "/admin", ...withValidKey });
      if (typeof outcome === "number") lost.push([op.kind, outcome]);
    },
  );
  assert.equal(lost, []);
  return seen;
}

async function assertSecondPodStaysGuarded(pod: LivePod, ...objects: object[]): Promise<void> {
  const seen = await outcomesDuring(pod, ...objects);
  assert.equal([seen.has(401), [...seen.difference(new Set([401, one.name]))]], [true, []]);
}

podSuite("the order of operations", { agent }, (test) => {
  for (const isPending of [false, true]) {
    const when = isPending ? "while a reload is pending" : "at run time";

    test(`a pod that comes and goes with a guard never answers without it, ${when}`, async (pod) => {
      if (isPending) await defer(pod, passwordChange(1));
      else await pod.deploy(site, withKey("valid", one), annotated("shop", "web", {}));
      await assertSecondPodStaysGuarded(pod, annotated("shop", "web", guard), serving("web", [two]));
      await assertSecondPodStaysGuarded(pod, annotated("shop", "web", {}), serving("web", [one]));
      assert.is(await pod.outcome("shop.test"), one.name);
    });

    test(`a pod that comes and goes with a guarded path never answers without the guard, ${when}`, async (pod) => {
      const admin = annotated("admin", "web", guard, "shop.test/admin");
      await assertSecondPodStaysGuarded(pod, admin, serving("web", [two]));
      pod.libraries.remove(admin);
      await assertSecondPodStaysGuarded(pod, serving("web", [one]));
    });

    test(`a pod that comes with a guarded expression never answers the one that it replaces, ${when}`, async (pod) => {
      const expression = (name, path, annotations = {}) =>
        annotated(name, "web", { ...annotations, "path-type": "regex" }, `~shop.test${path}`);
      const open = expression("open", "/adm.*");
      const other = expression("other", "/oth.*");
      const guarded = expression("guarded", "/adm.*", guard);
      await pod.deploy(open, other);
      pod.libraries.remove(open);
      await assertSecondPodStaysGuarded(pod, guarded, serving("web", [two]));
      for (const each of [guarded, other]) pod.libraries.remove(each);
      await pod.deploy(serving("web", [one]));
    });
  }
});

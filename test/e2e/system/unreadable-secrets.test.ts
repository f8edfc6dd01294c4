// runner: shared process
// runner: limit 600 s
/** A Secret that cannot be read affects only its own routes. */
import { setTimeout as sleep } from "node:timers/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { unlessAborted } from "../../../src/common/concurrency.ts";
import { checkInputs } from "../../../src/toolkit/doctor/checks/reported.ts";
import { Release } from "../../../src/toolkit/doctor/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { scaled } from "../../support/time-factor.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { clusterObjects, endpoints, ingress, keySecret, secret, tenant, tlsSecret } from "./objects.ts";
import { eventually, System } from "./system.ts";

const FAILURES = {
  fail: () => Promise.reject(new Error("500 Internal Server Error")),
  ...(isFullTier && { hang: (signal) => unlessAborted(new Promise(() => {}), signal) }),
};
const annotated = (object) => ({ ...object, metadata: { ...object.metadata, annotations: { note: "edited" } } });
const certificate = { ...(await tlsSecret("ann", "opaque", { name: "opaque" })), type: "Opaque" };
const frozenKeys = { ...secret("ann", "frozen", { keys: "key-0" }), immutable: true };
const objects = [
  ...(await clusterObjects()),
  ...(await tenant("ann")),
  ...(await tenant("bob")),
  certificate,
  frozenKeys,
  ingress("ann", "frozen", ["/frozen"], { "api-key-secret": "frozen" }),
  ingress("ann", "opaque", ["/"], {}, { host: "opaque", tls: [{ hosts: ["opaque"], secretName: "opaque" }] }),
];
const ALWAYS = {
  "ann.test/": "blue",
  "ann.test/admin": [401, 503],
  "tls ann.test": "first",
  "bob.test/admin key-0": ["blue", "green"],
};

for (const [verb, failure] of Object.entries(FAILURES)) {
  const test = needing(suite(`reads of Secrets ${verb}`), missingHaproxy("3.4"));
  let isFailing = false;
  const system = new System({
    controller: { metricsHost: "127.0.0.1", metricsPort: 0, debugPort: 0 },
    wrapClient: (kube) => {
      const get = kube.get.bind(kube);
      kube.get = (target, name, signal) =>
        isFailing && target.resource === "secrets" && target.namespace === "ann"
          ? failure(signal)
          : get(target, name, signal);
      return kube;
    },
  });
  const request = async (port, path) => fetch(`http://127.0.0.1:${(await system.leader()).handle[port]}${path}`);
  const metrics = async () => (await request("metricsPort", "/metrics")).text();
  test.after(() => system.close());

  test("an edited credential closes its routes, while certificates, other changes and admission go on", async () => {
    await system.start(objects);
    isFailing = true;
    await whileAnswering(system, { ...ALWAYS, "tls opaque": "opaque", "ann.test/frozen key-0": "blue" }, async () => {
      system.put(annotated(certificate), annotated(frozenKeys), keySecret("ann", "key-1"), endpoints("bob", "green"));
      assert.is(await system.submit(ingress("bob", "new", ["/"], {}, { host: "new.test" })), "admitted");
      await awaitAnswers(system, { "bob.test/": "green", "new.test/": "green", "ann.test/admin key-0": 503 });
      await system.settle();
    });
  });

  test("the metric, Events and doctor report it, and the controller stays healthy", async () => {
    assert.match(await metrics(), 'haptic_faults{reason="ObjectUnreadable"} 3');
    assert.is((await request("debugPort", "/healthz")).status, 200);
    const has = (text) => JSON.stringify(system.api.objects.list("v1", "Event")).includes(text);
    await eventually("the Secret has an Event", () => has("ObjectUnreadable"));
    await eventually("the Ingress has an Event", () => has("Secret ann/keys cannot be read"));
    await eventually("doctor names the Secret", async () => {
      const release = new Release(
        { kube: system.client, namespace: "default" },
        {},
        AbortSignal.timeout(scaled(30_000)),
      );
      const findings = await Array.fromAsync(checkInputs(release));
      return findings.some(({ code, object }) => code === "ObjectUnreadable" && object === "Secret ann/keys");
    });
  });

  test("deleting an unreadable Secret takes effect", async () => {
    system.remove(frozenKeys);
    await awaitAnswers(system, { "ann.test/frozen key-0": 503 });
  });

  if (isFullTier) {
    test("controllers that start meanwhile keep the route closed, and deploy and admit other changes", () =>
      whileAnswering(system, { ...ALWAYS, "ann.test/admin key-0": 503 }, async () => {
        await system.restartAll();
        system.put(endpoints("bob", "blue"));
        assert.is(await system.submit(ingress("bob", "later", ["/"], {}, { host: "later.test" })), "admitted");
        await awaitAnswers(system, { "bob.test/": "blue", "later.test/": "blue" });
      }));
  }

  test("the routes recover without another edit", async () => {
    isFailing = false;
    await awaitAnswers(system, { "ann.test/admin key-1": "blue", "ann.test/admin key-0": 401, "tls opaque": "opaque" });
    await eventually("the fault ends", async () => !(await metrics()).includes("ObjectUnreadable"));
  });

  /** Restarts both controllers while the reads fail, until the new leader waits for them. */
  async function restartWithoutReads(): Promise<void> {
    await system.settle();
    isFailing = true;
    await system.restartAll();
    await eventually(
      "the leader waits",
      async () => (await system.leader()).handle.states()["coordinator"] === "awaitingReads",
    );
  }
  const SERVED = { ...ALWAYS, "ann.test/admin": 401, "ann.test/admin key-1": "blue", "tls opaque": "opaque" };

  test("controllers that start while reads fail leave the routes served, and deploy once the reads succeed", () =>
    whileAnswering(system, SERVED, async () => {
      await restartWithoutReads();
      assert.match(await metrics(), "haptic_deployments_paused 1");
      assert.is(await system.submit(ingress("bob", "next", ["/"], {}, { host: "next.test" })), "admitted");
      isFailing = false;
      await awaitAnswers(system, { "next.test/": ["blue", "green"] });
      await system.settle();
      assert.match(await metrics(), "haptic_deployments_paused 0");
    }));

  if (isFullTier && verb === "fail") {
    test("if the reads still fail after a minute, their routes close and endpoints flow again", async () => {
      await whileAnswering(system, SERVED, async () => {
        await restartWithoutReads();
        system.put(endpoints("bob", "green"));
        await sleep(30_000);
      });
      await awaitAnswers(system, { "bob.test/": "green", "ann.test/admin key-1": 503 });
    });
  }

  test.run();
}

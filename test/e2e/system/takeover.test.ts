// runner: tier full
/** A new leader deploys endpoints and revocations while it still searches for another tenant's invalid objects. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { systemClock } from "../../../src/adapters/kube/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, readAnswers, whileAnswering } from "./answers.ts";
import {
  adminIngress,
  BAD_CIPHERS,
  clusterObjects,
  endpoints,
  ingress,
  keySecret,
  tenant,
  tlsSecret,
  workload,
} from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const NOISY = ["one", "two"];

for (const how of ["terminate", "kill"] as const) {
  test(`a failover (${how}) during a search delays no revocation or endpoint, and rolls nothing back`, async () => {
    const system = new System();
    try {
      const tenants = await Promise.all([...NOISY, "other"].map(tenant));
      await system.start([...(await clusterObjects()), ...tenants.flat()]);
      // The standby has not validated this backend.
      system.put(...workload("added"), ingress("added", "site", ["/"]));
      await awaitAnswers(system, { "added.test/": "blue" });
      await system.settle();
      const weak = await Promise.all(NOISY.map((name) => tlsSecret(name, "weak", { isWeak: true })));
      await system.withChecksHeld(async () => {
        system.put(...weak);
        await eventually("the search has started", () => system.isSearching());
        system.put(keySecret("other", "key-1"), endpoints("added", "green"));
        const lasting = { "other.test/admin key-0": 401, "added.test/": "green", "tls one.test": "first" };
        await awaitAnswers(system, lasting);
        await whileAnswering(system, lasting, async () => {
          await system.stopReplica((await system.leader()).name, how);
          system.put(keySecret("other", "key-2"));
          await awaitAnswers(system, { "other.test/admin key-1": 401, "other.test/admin key-2": "blue" });
          await eventually("the new leader searches", () => system.isSearching());
          for (const color of ["green", "blue", "green"]) {
            system.put(endpoints("other", color));
            await awaitAnswers(system, { "other.test/": color });
          }
        });
        assert.equal(await system.quarantined(), []);
      }, "reduced");
      await eventually("the search has ended", async () => (await system.quarantined()).length === NOISY.length);
    } finally {
      await system.close();
    }
  });
}

test("a new leader can return to the plan that it has read from the pods, while it searches", async () => {
  const system = new System();
  const moveTo = async (color: string) => {
    system.put(endpoints("other", color));
    await awaitAnswers(system, { "other.test/": color });
  };
  try {
    const tenants = await Promise.all([...NOISY, "other"].map(tenant));
    await system.start([...(await clusterObjects()), ...tenants.flat()]);
    const weak = await Promise.all(NOISY.map((name) => tlsSecret(name, "weak", { isWeak: true })));
    await system.withChecksHeld(async () => {
      system.put(...weak);
      await eventually("the search has started", () => system.isSearching());
      // Only the first leader's fast lane makes this plan, so the standby does not have it.
      await moveTo("green");
      await system.stopReplica((await system.leader()).name);
      await eventually("the new leader searches", () => system.isSearching());
      await moveTo("blue");
      await moveTo("green");
      assert.equal(await system.quarantined(), []);
    }, "reduced");
  } finally {
    await system.close();
  }
});

/** Postpones the isolator's sweep, in which a standby would find the rejected edits itself on a slow machine. */
const SWEEP_DELAY_MS = 15_000;
const clockWithoutSweeps = {
  ...systemClock,
  setTimeout: (run, ms) => systemClock.setTimeout(run, ms === SWEEP_DELAY_MS ? 3_600_000 : ms),
};

// With many rejected edits, the new leader's own first render is nearer to the pods' plan than any of the standby's.
for (const count of [1, 8]) {
  test(`endpoints change during a search after a failover, if only the leader had quarantined ${count} edits`, async () => {
    const system = new System({
      extraContext: { annotations: { allowSnippets: true } },
      controller: { clock: clockWithoutSweeps },
    });
    const names = Array.from({ length: count }, (_, index) => `edited-${index}`);
    try {
      const tenants = await Promise.all([...NOISY, "other"].map(tenant));
      const sites = names.flatMap((name) => [...workload(name), ingress(name, "site", ["/"])]);
      await system.start([...(await clusterObjects()), ...tenants.flat(), ...sites]);
      // These writes bypass the webhook, so the standby does not reject them.
      system.put(...names.map((name) => ingress(name, "site", ["/"], { "config-backend": "no-such-keyword" })));
      await eventually("the edits are quarantined", async () => (await system.quarantined()).length === count);
      for (const name of ["added", "later"]) {
        system.put(...workload(name), ingress(name, "site", ["/"]));
        await awaitAnswers(system, { [`${name}.test/`]: "blue" });
        await system.settle();
      }
      const weak = await Promise.all(NOISY.map((name) => tlsSecret(name, "weak", { isWeak: true })));
      await system.withChecksHeld(async () => {
        system.put(...weak);
        await eventually("the search has started", () => system.isSearching());
        await whileAnswering(system, { "edited-0.test/": "blue", "later.test/": "blue" }, async () => {
          const leader = await system.leader();
          const standby = system.replicas.values().find((replica) => replica !== leader);
          assert.equal(standby.handle.variables["inputRejections"](), []);
          await system.stopReplica(leader.name);
          await eventually("the new leader searches", () => system.isSearching());
          system.put(endpoints("other", "green"));
          await awaitAnswers(system, { "other.test/": "green" });
        });
        assert.is((await system.quarantined()).length, count);
      }, "reduced");
    } finally {
      await system.close();
    }
  });
}

test("a quarantined Ingress keeps serving if its IngressClass gets a label just before a failover", async () => {
  // With the cache, a snippet adds a rule to the backend, so the loaded backend cannot stand in for the rejected one.
  const system = new System({ extraContext: { annotations: { allowSnippets: true }, sharedCache: { enabled: true } } });
  try {
    const [ingressClass, ...others] = await clusterObjects();
    await system.start([ingressClass, ...others, ...workload("edited"), ingress("edited", "site", ["/"])]);
    system.put(ingress("edited", "site", ["/"], { "config-backend": "no-such-keyword" }));
    await eventually("the edit is quarantined", async () => (await system.quarantined()).length === 1);
    await system.settle();
    // Both replicas now have the quarantine, and no cached verdict with which a retry could end.
    await system.restartAll();
    await system.settle();
    await awaitAnswers(system, { "edited.test/": "blue" });
    await whileAnswering(system, { "edited.test/": ["blue", "green"] }, async () => {
      await system.withChecksHeld(async () => {
        const metadata = { ...ingressClass.metadata, labels: { "helm.sh/chart": "next" } };
        system.put({ ...ingressClass, metadata }, endpoints("edited", "green"));
        await awaitAnswers(system, { "edited.test/": "green" });
        await system.stopReplica((await system.leader()).name);
        system.put(endpoints("edited", "blue"));
        await awaitAnswers(system, { "edited.test/": "blue" });
      }, "reduced");
      await system.settle();
    });
    assert.equal(await system.quarantined(), ["Ingress edited/site"]);
  } finally {
    await system.close();
  }
});

test("a quarantined Ingress keeps serving if its keys are rotated just before a failover", async () => {
  const system = new System();
  try {
    await system.start([...(await clusterObjects()), ...(await tenant("ann")), ...(await tenant("other"))]);
    system.put(adminIngress("ann", BAD_CIPHERS));
    await eventually("the edit is quarantined", async () => (await system.quarantined()).length === 1);
    await system.settle();
    const rotated = { "ann.test/admin key-0": 401, "ann.test/admin key-1": "blue" };
    // No retry can end, so the stored rejection stays outdated.
    await system.withChecksHeld(async () => {
      system.put(keySecret("ann", "key-1"));
      await awaitAnswers(system, rotated);
      await whileAnswering(system, rotated, async () => {
        await system.stopReplica((await system.leader()).name, "kill");
        system.put(endpoints("other", "green"));
        await awaitAnswers(system, { "other.test/": "green" });
        await readAnswers(system, rotated);
      });
    }, "reduced");
    await system.settle();
    assert.equal(await system.quarantined(), ["Ingress ann/admin"]);
  } finally {
    await system.close();
  }
});

test.run();

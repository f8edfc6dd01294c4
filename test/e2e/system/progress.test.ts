// runner: tier full
/**
 * Endpoint and access rule changes are still deployed while the controller searches for a bad object, while `haproxy
 * -c` is slow, and after restarts with bad objects or a bad configuration.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier } from "../../support/tier.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { keyPairs, tokenOf } from "./issuer.ts";
import {
  BAD_CIPHERS,
  clusterObjects,
  endpoints,
  gateway,
  httpRoute,
  ingress,
  keySecret,
  listenerPolicy,
  POISON,
  routePolicy,
  secret,
  service,
  tenant,
  tlsSecret,
  workload,
} from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System();
test.after(() => system.close());

const numbers = Array.from({ length: isFullTier ? 30 : 6 }, (_, index) => index);
const renewals = (isWeak: boolean) =>
  Promise.all(numbers.map((n) => tlsSecret("many", isWeak ? "weak" : "first", { name: `tls-${n}`, isWeak })));
const manyIngresses = numbers.map((n) =>
  ingress("many", `site-${n}`, ["/"], {}, { host: `many-${n}.test`, tls: [{ secretName: `tls-${n}` }] }),
);
const office = (range: string) => ingress("other", "office", ["/office"], { "allowlist-source-range": range });

const snippets = {
  "global-top-900-fragile": {
    template: '{% if resources.services.Fetch("many", "breaks-root") %}{{ fail("a root template fails") }}{% end %}',
  },
};

test("controllers and HAProxy pods start in a cluster with many TLS Ingresses", async () => {
  const many = [...workload("many"), ...(await renewals(false)), ...manyIngresses];
  await system.start(
    [...(await clusterObjects()), ...(await tenant("other")), office("127.0.0.0/8"), ...many],
    snippets,
  );
});

test("many invalid TLS Secrets do not block endpoint, API key and allow list changes on other routes", async () => {
  await whileAnswering(system, { "tls many-0.test": "first", "other.test/admin": 401 }, async () => {
    await system.withChecksHeld(async () => {
      system.put(...(await renewals(true)), endpoints("other", "green"));
      await awaitAnswers(system, { "other.test/": "green", "other.test/office": "green" });
      system.put(endpoints("other", "blue"), keySecret("other", "key-1"), office("192.0.2.0/24"));
      await awaitAnswers(system, { "other.test/": "blue", "other.test/admin key-0": 401, "other.test/office": 403 });
      assert.equal(await system.quarantined(), []);
    });
    await whileAnswering(system, { "other.test/admin key-0": 401, "other.test/office": 403 }, async () => {
      await eventually("all are found", async () => (await system.quarantined()).length === numbers.length);
      await system.settle();
    });
  });
  assert.equal(await system.quarantined(), numbers.map((n) => `Secret many/tls-${n}`).sort());
  for (const object of [...manyIngresses, ...(await renewals(false))]) system.remove(object);
  await awaitAnswers(system, { "many-0.test/": 404 });
  await system.settle();
});

/** Runs `work` while a search for a bad certificate cannot finish. */
async function duringSearch(work: () => Promise<unknown>): Promise<void> {
  const weak = (await renewals(true))[0]!;
  const site = manyIngresses[0]!;
  await system.withChecksHeld(async () => {
    system.put(weak, site);
    await eventually("the search has started", () => system.isSearching());
    await work();
  });
  await eventually("it is quarantined", async () => (await system.quarantined()).length === 1);
  await system.settle();
  for (const object of [site, weak]) system.remove(object);
  await eventually("it is released", async () => (await system.quarantined()).length === 0);
}

/** Waits until the changes so far had their turn in the fast lane, by sending later ones after them. */
async function awaitFastLane(): Promise<void> {
  for (const color of ["green", "blue"] as const) {
    system.put(endpoints("other", color));
    await awaitAnswers(system, { "other.test/": color });
  }
}

test("a path never accepts requests without an API key while it moves between two Ingresses that both require a key", async () => {
  const guarded = { "api-key-secret": "keys" };
  const from = (...paths) => ingress("other", "from", ["/from", ...paths], guarded);
  const to = (...paths) => ingress("other", "to", ["/to", ...paths], guarded, { service: paths[0] ? "next" : "web" });
  system.put(from("/moved"), to(), service("other", "next"), endpoints("other", "green", "next"));
  await awaitAnswers(system, { "other.test/moved": 401, "other.test/to": 401 });
  await system.settle();
  await whileAnswering(system, { "other.test/moved": 401, "other.test/moved/below": 401 }, () =>
    duringSearch(async () => {
      system.put(to("/moved"));
      await awaitFastLane();
      system.put(from());
      await awaitFastLane();
    }),
  );
  await awaitAnswers(system, { "other.test/moved key-1": "green" });
  for (const object of [from(), to()]) system.remove(object);
});

test("a guarded path stays closed while it moves to a wider path of another namespace", async () => {
  const own = ingress("other", "users", ["/team/users"], { "api-key-secret": "keys" });
  const guest = (name: string, ...paths) =>
    ingress("many", "guest", paths, { "api-key-secret": "keys" }, { host: "other.test", service: name });
  system.put(own, keySecret("many", "guest"), guest("web", "/guest"));
  system.put(service("many", "next"), endpoints("many", "green", "next"));
  await awaitAnswers(system, { "other.test/team/users": 401, "other.test/guest guest": "blue" });
  await system.settle();
  await whileAnswering(
    system,
    { "other.test/team/users": [401, 503], "other.test/guest guest": ["blue", "green"] },
    () =>
      duringSearch(async () => {
        system.put(guest("next", "/guest", "/team"));
        await awaitFastLane();
        system.remove(own);
        await awaitFastLane();
      }),
  );
  await awaitAnswers(system, { "other.test/team/users guest": "green" });
  system.remove(guest("next"));
});

test("during a search, a route's new pods are not served without its new JWT guard, and a removed key stops working", async () => {
  const pem = (index: number) => keyPairs[index]!.publicKey.export({ type: "spki", format: "pem" });
  const keys = (...indexes: number[]) => secret("other", "jwt", { "pubkey.pem": indexes.map(pem).join("") });
  const preview = (settings = {}) => ingress("other", "preview", ["/preview"], settings);
  const withToken = async (index: number) => {
    const headers = { authorization: `Bearer ${tokenOf(index)}` };
    return (await send(system.pods[0]!.address, { host: "other.test", path: "/preview", headers })).outcome;
  };
  system.put(preview());
  await awaitFastLane();
  await system.settle();
  await duringSearch(async () => {
    system.put(keys(0, 1), preview({ "jwt-secret": "jwt", "jwt-algorithm": "ES256" }));
    await awaitAnswers(system, { "other.test/preview": [401, 503] });
    await whileAnswering(system, { "other.test/preview": [401, 503] }, awaitFastLane);
  });
  assert.is(await withToken(1), "blue");
  await duringSearch(async () => {
    system.put(keys(0));
    await awaitFastLane();
    assert.equal([await withToken(0), await withToken(1)], ["blue", 401]);
  });
  for (const object of [preview(), keys()]) system.remove(object);
});

test("the only suspect of a search has no effect, so its route keeps its guard and its backend", async () => {
  const edited = (settings: object) => ingress("other", "edited", ["/edited"], settings);
  const expected = { "other.test/edited": 401, "other.test/edited key-1": ["blue", "green"] };
  system.put(edited({ "api-key-secret": "keys" }));
  await awaitAnswers(system, expected);
  await system.settle();
  await whileAnswering(system, expected, async () => {
    await system.withChecksHeld(async () => {
      system.put(edited({ ...BAD_CIPHERS, affinity: "cookie" }));
      await eventually("the search has started", () => system.isSearching());
      await awaitFastLane();
    });
    await eventually("it is quarantined", async () => (await system.quarantined()).length === 1);
  });
  system.remove(edited({}));
  await eventually("it is released", async () => (await system.quarantined()).length === 0);
});

test("a revoked API key gets 401 even while a new Ingress in its namespace still awaits validation", async () => {
  system.put(keySecret("other", "key-1", "leaked"));
  await awaitAnswers(system, { "other.test/admin leaked": "blue" });
  await system.settle();
  const waiting = ingress("other", "waiting", ["/waiting"], {}, { service: "next" });
  await duringSearch(async () => {
    system.put(waiting, keySecret("other", "key-1"));
    await awaitAnswers(system, { "other.test/admin leaked": 401, "other.test/admin key-1": "blue" });
  });
  system.remove(waiting);
});

test("an IP allow list is enforced without a gap while it moves from an HTTPRoute to the route's Gateway", async () => {
  const app = (policy?: string) => httpRoute("other", "app", [{ type: "PathPrefix", value: "/" }], { policy });
  const closed = { sourceAddress: { allow: ["192.0.2.0/24"] } };
  const own = routePolicy("other", "own", closed);
  system.put(gateway(["other"]), own, app("own"), listenerPolicy("other", { request: { allowedMethods: ["GET"] } }));
  const request = `other.gateway.test:${await system.gatewayPort()}/`;
  await awaitAnswers(system, { [request]: 403 });
  await system.settle();
  await whileAnswering(system, { [request]: 403 }, () =>
    duringSearch(async () => {
      system.put(listenerPolicy("other", { ...closed, backend: { loadBalancing: "leastconn" } }));
      await awaitFastLane();
      system.put(app());
      await awaitFastLane();
    }),
  );
  for (const object of [app(), own, listenerPolicy("other", {}), gateway([])]) system.remove(object);
});

test("after an Ingress gains an IP allow list and an invalid cipher, an unlisted client gets 503 and is not served", async () => {
  const settings = { "allowlist-source-range": "192.0.2.0/24", "ssl-ciphers": "NOSUCH" };
  const late = (...more) => ingress("other", "late", ["/"], more[0], { host: "late.test", ...more[1] });
  system.put(late());
  await awaitAnswers(system, { "late.test/": "blue" });
  await system.settle();
  const certificate = await tlsSecret("other", "late.test", { name: "late" });
  await system.withChecksHeld(async () => {
    system.put(late(settings, { tls: [{ secretName: "late", hosts: ["late.test"] }] }));
    await awaitAnswers(system, { "late.test/": 403 });
    system.put(certificate);
    await awaitFastLane();
  });
  await whileAnswering(system, { "late.test/": [403, 503] }, async () => {
    await eventually("it is quarantined", async () => (await system.quarantined()).includes("Ingress other/late"));
    await system.settle();
    await awaitAnswers(system, { "late.test/": 503 });
  });
  for (const object of [late(), certificate]) system.remove(object);
  await eventually("it is released", async () => (await system.quarantined()).length === 0);
});

test("endpoint changes reach HAProxy while an unrelated Service causes an error in the haproxy.cfg template", async () => {
  await system.withChecksHeld(async () => {
    // The search would need no HAProxy for a plain route, and could not be held.
    const sticky = ingress("other", "new", ["/new"], { affinity: "cookie" });
    system.put(service("many", "breaks-root"), endpoints("other", "green"), sticky);
    await awaitAnswers(system, { "other.test/": "green" });
    assert.equal(await system.quarantined(), []);
  });
  await eventually("it is quarantined", async () => (await system.quarantined()).includes("Service many/breaks-root"));
  for (const object of [service("many", "breaks-root"), ingress("other", "new", [])]) system.remove(object);
  await eventually("it is released", async () => (await system.quarantined()).length === 0);
});

test("endpoint changes are deployed while a new leader's first HAProxy validation is still running", async () => {
  await system.restartAll();
  await system.settle();
  const { name } = await system.leader();
  await system.withChecksHeld(async () => {
    system.put(keySecret("other", "key-1", "unchecked"));
    await awaitAnswers(system, { "other.test/admin unchecked": "green" });
    await system.stopReplica(name);
    system.put(endpoints("other", "blue"));
    await awaitAnswers(system, { "other.test/": "blue" });
  });
  await system.startReplica(name);
});

test("after a controller failover, endpoint changes reach HAProxy even for an Ingress whose validation has not finished", async () => {
  await system.settle();
  const { name } = await system.leader();
  const added = ingress("other", "added", ["/"], { "load-balance": "leastconn" }, { host: "added.test" });
  await system.withChecksHeld(async () => {
    system.put(added);
    await awaitAnswers(system, { "added.test/": "blue" });
    await system.stopReplica(name);
    system.put(endpoints("other", "green"));
    await awaitAnswers(system, { "added.test/": "green" });
  }, "full");
  await system.startReplica(name);
  system.remove(added);
  system.put(endpoints("other", "blue"));
  await awaitAnswers(system, { "added.test/": 404, "other.test/": "blue" });
});

test("an API key requirement just added to an Ingress stays enforced if the next edit of that Ingress is invalid", async () => {
  const guarded = (settings = {}) => ingress("other", "office", ["/office"], { "api-key-secret": "keys", ...settings });
  system.put(office("127.0.0.0/8"));
  await awaitAnswers(system, { "other.test/office": "blue" });
  await system.settle();
  await system.withChecksHeld(async () => {
    system.put(guarded());
    await awaitAnswers(system, { "other.test/office": 401 });
    system.put(guarded(BAD_CIPHERS));
  });
  await whileAnswering(system, { "other.test/office": [401, 503] }, async () => {
    await eventually("it is quarantined", async () => (await system.quarantined()).length === 1);
    await system.settle();
    await awaitAnswers(system, { "other.test/office key-1": "blue" });
  });
  system.remove(guarded());
});

test("controllers start, and their webhook admits valid Ingresses, even if most Ingresses fail to render", async () => {
  const guarded = { "api-key-secret": "keys" };
  const users = ["a", "b"].map((name) => ingress("other", name, ["/admin"], guarded, { host: `${name}.test` }));
  system.put(...users, ingress("many", "site", ["/"]));
  await awaitAnswers(system, { "b.test/admin key-1": "blue", "many.test/": "blue" });
  await system.settle();
  await Promise.all(["a", "b"].map((name) => system.stopReplica(name)));
  system.put(
    keySecret("other", "key-2", POISON),
    secret("other", "few", { keys: "key-2" }),
    endpoints("many", "green"),
  );
  await system.restartAll();
  await awaitAnswers(system, {
    "many.test/": "green",
    "b.test/admin key-1": [401, 503],
    "other.test/admin": [401, 503],
  });
  assert.is(await system.submit(ingress("many", "foreign", ["/"], {}, { ingressClassName: "other" })), "admitted");
  assert.is(
    await system.submit(ingress("other", "a", ["/admin"], { "api-key-secret": "few" }, { host: "a.test" })),
    "admitted",
  );
  await awaitAnswers(system, { "a.test/admin key-2": "blue" });
  system.put(keySecret("other", "key-3"));
  await awaitAnswers(system, { "b.test/admin key-3": "blue" });
});

test("a leader restarted with an invalid configuration hands its Lease to the working standby", async () => {
  system.configure({ "global-top-900-typo": { template: "{{ typo }}" } });
  const { name } = await system.leader();
  await system.stopReplica(name, "kill");
  await system.startReplica(name, false);
  const { handle } = system.replicas.get(name)!;
  await eventually("the configuration is rejected", () => handle.faults().some(({ message }) => /typo/.test(message)));
  for (const color of ["blue", "green"] as const) {
    system.put(endpoints("many", color));
    await awaitAnswers(system, { "many.test/": color });
  }
  assert.is(handle.ready(), false);
  assert.is.not((await system.leader()).name, name);
});

test.run();

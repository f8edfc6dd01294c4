/** Ordinary edits on a shared domain leave each host with its owner, guards and certificate. */
import * as assert from "uvu/assert";
import { native, opaque } from "../annotations/fixtures.ts";
import { gateway, listener, rule } from "../gateway/objects.ts";
import { handingOver, httpsListenerSet, sharedGateway, sharedParent, sharedRoute } from "../gateway/shared-objects.ts";
import { ingress, issue, reasons } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { uses } from "../policies/fixtures.ts";
import { rsaSecret } from "./certificates.ts";
import {
  basics,
  guardedRoute,
  officeOnly,
  openIngress,
  REJECTED,
  SHARED,
  SHOP,
  WILDCARD,
  wildcardListener,
} from "./objects.ts";

const TOKEN = "/.well-known/acme-challenge/token";
const GUARDED = ["ann/new", 403];
const STOPPED = [404, 404];
const edge = sharedGateway("infra/shared", [wildcardListener()]);
const edited = (object, spec) => ({ ...object, spec: { ...object.spec, ...spec } });
const solver = (team) => ingress(`${team}/solver`, { [`=${SHOP}${TOKEN}`]: "old" });
const onSet = [{ kind: "ListenerSet", name: "tls" }];
const toHttps = { type: "RequestRedirect", requestRedirect: { scheme: "https", statusCode: 301 } };
const redirect = (host = WILDCARD) =>
  sharedRoute("infra/redirect", host, [{ filters: [toHttps] }], [{ ...sharedParent, sectionName: "http" }]);
const aliased = (id = "ann/www", pattern = "^shop\\.") =>
  ingress(id, { [`www.${id.replace("/", "-")}.test/`]: "old" }, {}, native({ "host-alias-regex": pattern }));
const ALIAS = ["ann/old", "ann/old"];
const REDIRECTED = [301, 301];

/** Each test starts with only the Gateway, and without a record. */
const withSite = (run) => async (pod) => {
  const created = [];
  pod.libraries.put(basics, edge).resumeFrom(undefined);
  const put = (...objects) => {
    created.push(...objects);
    return pod.deploy(...objects);
  };
  const site = {
    put,
    remove(...objects) {
      pod.libraries.remove(objects);
      return put();
    },
    async warningsOf(alias, object) {
      const id = `${object.metadata.namespace}/${object.metadata.name}`;
      const { events } = await pod.libraries.put(object).render({ alias, id });
      await put(object);
      return events.filter((event) => event.includes(`${object.kind} ${id}:`)).join("\n");
    },
    /** The outcomes of / and /admin, which another render must not change. */
    async expect(expected, more = {}) {
      for (const round of ["first render", "second render"]) {
        const outcomes = await Promise.all(["/", "/admin"].map((path) => pod.outcome(SHOP, { path, ...more })));
        assert.equal(outcomes, expected, round);
        await put();
      }
    },
    certificate: async (host = SHOP) => (await pod.get(host, { tls: true })).certificate,
  };
  await run(site, pod).finally(() => pod.libraries.remove(created));
};

/** Leaves only the open Ingress. */
async function handOver(site, route = guardedRoute("ann/shop")) {
  const admin = ingress("ann/admin", { [`${SHOP}/admin`]: "old" }, {}, officeOnly);
  await site.put(openIngress("ann/home", SHOP, SHOP), admin);
  await site.put(handingOver(route, SHOP));
  await site.remove(admin);
  await site.expect(GUARDED, { tls: true });
  return route;
}

podSuite("owners of shared hosts", SHARED, (define) => {
  const test = (title, run) => define(title, withSite(run));

  test("a rejected Gateway stops a handed-over host, and admission names the host", async (site, pod) => {
    await handOver(site);
    assert.match(await site.warningsOf("gateways", edited(edge, REJECTED)), /HostStopped .*shop\.corp\.test/);
    await site.expect(STOPPED);
    assert.is(await site.certificate(), "infra-tls");
    assert.ok(reasons(await pod.libraries.render(), "HTTPRoute ann/shop").includes("HostStopped"));
    assert.not.match(await site.warningsOf("gateways", edge), "HostStopped");
    await site.expect(GUARDED);
  });

  test("a hand-over holds without its Gateway, class or listener, until it is reversed", async (site) => {
    const route = await handOver(site);
    await site.put(guardedRoute("bob/all", WILDCARD));
    await site.remove(edge);
    await site.expect(STOPPED);
    await site.put(edited(edge, { gatewayClassName: "typo" }));
    await site.expect(STOPPED);
    const detached = edited(route, { parentRefs: [{ ...sharedParent, sectionName: "typo" }] });
    await site.put(edge, handingOver(detached));
    await site.expect(STOPPED);
    await site.put(detached);
    await site.expect(["ann/old", "ann/old"]);
  });

  test("a route keeps the host that it had from a deleted ListenerSet", async (site) => {
    const set = httpsListenerSet("ann/tls", SHOP);
    await site.put(set);
    await handOver(site, guardedRoute("ann/shop", "", onSet));
    await site.remove(set);
    await site.put(openIngress("bob/shop"));
    await site.expect(STOPPED, { tls: true });
  });

  test("a broken GRPCRoute keeps its host", async (site) => {
    await site.put({ ...sharedRoute("ann/rpc", SHOP, [{}]), kind: "GRPCRoute" });
    await site.put(edited(edge, REJECTED), openIngress("bob/previews", WILDCARD));
    await site.expect(STOPPED);
  });

  test("a broken route gains no host, even once it is repaired", async (site) => {
    const route = guardedRoute("ann/shop", SHOP, [{ name: "typo" }]);
    await site.put(route);
    await site.put(openIngress("bob/previews", WILDCARD));
    await site.put(edited(route, { parentRefs: [sharedParent] }));
    await site.expect(["bob/old", "bob/old"]);
  });

  for (const [field, parents, spec] of [
    ["allowedRoutes", undefined, { listeners: [listener("http", "HTTP", 80), wildcardListener("tls", {})] }],
    ["allowedListeners", onSet, { allowedListeners: {} }],
  ]) {
    test(`an eviction through ${field} frees the host, but not for the handed-over Ingress`, async (site) => {
      if (parents) await site.put(httpsListenerSet("ann/tls", SHOP));
      await handOver(site, guardedRoute("ann/shop", SHOP, parents));
      assert.match(await site.warningsOf("gateways", edited(edge, spec)), SHOP);
      await site.expect(STOPPED);
      const next = openIngress("bob/shop", SHOP, SHOP);
      await site.put(next);
      await site.expect(["bob/old", "bob/old"]);
      assert.is(await site.certificate(), "bob-tls");
      await site.remove(next);
      await site.expect(STOPPED);
      await site.put(edge);
      await site.expect(GUARDED, { tls: true });
    });
  }

  test("a route that moves to another address frees its host", async (site) => {
    await site.put(guardedRoute("ann/shop"), gateway("ann/own", [listener("http", "HTTP", 80)]));
    await site.put(guardedRoute("ann/shop", SHOP, [{ name: "own" }]), openIngress("bob/shop"));
    await site.expect(["bob/old", "bob/old"]);
  });

  test("a new wildcard Ingress takes no served host, but the owner's exact one does, with a warning", async (site, pod) => {
    await site.put(guardedRoute("ann/shop"), sharedRoute("bob/private", SHOP, [rule("/api", "new")]));
    assert.is(await site.warningsOf("ingresses", openIngress("ann/previews", WILDCARD)), "");
    await site.expect(GUARDED);
    assert.is(await pod.outcome("pr-1.corp.test"), "ann/old");
    const docs = ingress("ann/docs", { [`${SHOP}/docs`]: "old" });
    assert.match(
      await site.warningsOf("ingresses", docs),
      /RoutesDisplaced .*"shop.corp.test".*: HTTPRoute\/ann\/shop \(.*allow.*\), another namespace's route\.$/,
    );
    await site.expect(["ann/old", "ann/old"]);
    await site.remove(docs);
    await site.expect(GUARDED);
  });

  test("a wildcard Ingress's settings do not reach a Gateway's host", async (site) => {
    await site.put(guardedRoute("ann/shop"), opaque("ca", { "ca.crt": (await issue(["client"])).ca }, "ann"));
    const tls = [{ hosts: [WILDCARD], secretName: "tls" }];
    for (const settings of [{ "auth-tls-secret": "ca" }, { "ssl-passthrough": "true" }]) {
      await site.put(ingress("ann/previews", { [`${WILDCARD}/`]: "old" }, { tls }, native(settings)));
      await site.expect(GUARDED);
      await site.expect(GUARDED, { tls: true });
    }
  });

  test("a renamed Ingress keeps its host from a waiting route", async (site) => {
    const first = openIngress("ann/first");
    await site.put(first);
    await site.put(sharedRoute("bob/api", SHOP, [rule("/api", "new")]));
    assert.not.match(await site.warningsOf("ingresses", openIngress("ann/second")), "HostReserved");
    await site.remove(first);
    await site.expect(["ann/old", "ann/old"]);
  });

  test("an older Ingress cannot gain a route's host, nor block that route's edits", async (site) => {
    const older = openIngress("bob/shop");
    await site.put(guardedRoute("ann/shop"));
    assert.match(await site.warningsOf("ingresses", older).catch(String), "for another namespace");
    await site.put(older);
    assert.is(await site.warningsOf("httpRoutes", guardedRoute("ann/shop")), "");
    await site.expect(GUARDED);
  });

  test("only the namespace of the certificate's listener gains the host's challenges", async (site, pod) => {
    await site.put(guardedRoute("ann/shop"));
    const foreign = solver("bob");
    await site.put(foreign, httpsListenerSet("bob/tls", SHOP));
    assert.equal([await pod.outcome(SHOP, { path: TOKEN }), await site.certificate()], ["ann/new", "infra-tls"]);
    await site.put(solver("infra"));
    assert.is(await pod.outcome(SHOP, { path: TOKEN }), "infra/old");
    assert.is(await pod.outcome(SHOP, { path: `${TOKEN}/x` }), "ann/new");
    await site.expect(GUARDED);
  });

  test("a name in spec.tls keeps its solver against a younger wildcard route", async (site, pod) => {
    const challenge = () => pod.outcome(SHOP, { path: TOKEN });
    const foreign = solver("bob");
    const own = solver("ann");
    await site.put(foreign, openIngress("ann/www", "www.corp.test", SHOP));
    await site.put(redirect());
    await site.put(openIngress("bob/late", "late.corp.test", SHOP));
    assert.is(await challenge(), 301, "a younger Ingress gains no challenge");
    await site.put(own);
    assert.is(await challenge(), "ann/old", "the older solver of another namespace does not answer");
    await site.expect(REDIRECTED);
    await site.put(guardedRoute("cy/all", WILDCARD));
    assert.is(await challenge(), "ann/old");
    await site.put(guardedRoute("cy/shop"));
    assert.is(await challenge(), "cy/new", "an exact route wins");
  });

  test("an Ingress keeps its alias against a younger wildcard route, but not against an exact one", async (site, pod) => {
    await site.put(aliased("ann/api", "^api\\."), aliased());
    await site.put(redirect());
    assert.is(await site.put(aliased("ann/wiki", "^wiki\\.")), "runtime");
    await site.expect(ALIAS);
    await site.expect(ALIAS, { tls: true });
    const hosts = ["api.corp.test", "shop.eu.corp.test", "wiki.corp.test", "other.corp.test"];
    assert.equal(await Promise.all(hosts.map((host) => pod.outcome(host))), [...ALIAS, ...REDIRECTED]);
    await site.put(handingOver(sharedRoute("bob/all", WILDCARD, [rule("/api", "new")])));
    await site.expect(ALIAS);
    await site.put(sharedRoute("cy/shop", SHOP, [rule("/", "new")]));
    await site.expect(["cy/new", "cy/new"]);
  });

  test("an alias yields to a wildcard route with a guard, a missing policy or its own hand-over", async (site) => {
    await site.put(aliased());
    for (const [route, expected] of [
      [guardedRoute("bob/all", WILDCARD), ["bob/new", 403]],
      [sharedRoute("bob/all", WILDCARD, [rule("/", "new", uses("absent"))]), [503, 503]],
      [handingOver(sharedRoute("ann/all", WILDCARD, [rule("/", "new")])), ["ann/new", "ann/new"]],
    ]) {
      await site.put(route);
      await site.expect(expected);
      await site.remove(route);
      await site.expect(ALIAS);
    }
    await site.put(redirect(), guardedRoute("bob/all", "*.test", [{ ...sharedParent, sectionName: "http" }]));
    await site.expect(REDIRECTED);
  });

  test("a hand-over waits for HTTPS if another Ingress's wildcard provides it", async (site, pod) => {
    await site.put(openIngress("ann/www", "www.corp.test", WILDCARD), openIngress("ann/shop"));
    await site.put(handingOver(guardedRoute("ann/shop", SHOP, [{ ...sharedParent, sectionName: "http" }])));
    await site.expect(["ann/old", "ann/old"], { tls: true });
    assert.equal(reasons(await pod.libraries.render(), "HTTPRoute ann/shop"), ["HandOverPending"]);
  });

  test("an Ingress keeps its RSA certificate beside a Gateway's ECDSA wildcard", async (site) => {
    const withRSA = (id, host, listed) =>
      edited(openIngress(id, host), { tls: [{ hosts: [listed], secretName: "rsa" }] });
    await site.put(
      rsaSecret("ann/rsa", WILDCARD),
      withRSA("ann/shop", SHOP, SHOP),
      withRSA("ann/www", "www.corp.test", WILDCARD),
    );
    await site.put(guardedRoute("bob/all", WILDCARD));
    const found = await Promise.all([SHOP, "www.corp.test", "x.corp.test"].map((host) => site.certificate(host)));
    assert.equal(found, ["ann-rsa", "ann-rsa", "infra-tls"]);
  });

  test("an Ingress keeps its wildcard certificate beside a Gateway's", async (site) => {
    await site.put(openIngress("ann/shop", SHOP, WILDCARD), openIngress("ann/www", "www.corp.test"));
    await site.put(guardedRoute("bob/all", WILDCARD));
    const found = await Promise.all([SHOP, "www.corp.test", "x.corp.test"].map((host) => site.certificate(host)));
    assert.equal(found, ["ann-tls", "ann-tls", "infra-tls"]);
    await site.put(edited(edge, REJECTED));
    assert.equal([await site.certificate(), await site.certificate("x.corp.test")], ["ann-tls", "infra-tls"]);
  });
});

podSuite(
  "owners of reserved hosts",
  { ...SHARED, extraContext: { ...SHARED.extraContext, reserveHosts: true } },
  (define) => {
    const test = (title, run) => define(title, withSite(run));

    test("a renamed route keeps its host from another namespace's wildcard", async (site) => {
      const first = guardedRoute("ann/first");
      await site.put(first);
      await site.put(openIngress("bob/previews", WILDCARD), guardedRoute("ann/second"));
      await site.remove(first);
      await site.expect(GUARDED);
    });

    for (const [kind, create, expected] of [
      ["route", guardedRoute, GUARDED],
      ["Ingress", openIngress, ["ann/old", "ann/old"]],
    ]) {
      test(`a renamed ${kind} keeps its reservation, until the last one goes`, async (site) => {
        const first = create("ann/first");
        await site.put(first);
        await site.put(create("bob/all", WILDCARD), guardedRoute("bob/shop"));
        const second = create("ann/second");
        await site.put(second);
        await site.remove(first);
        await site.expect(expected);
        await site.remove(second);
        await site.put(create("ann/third"));
        await site.expect(kind === "route" ? ["bob/new", 403] : ["bob/old", "bob/old"]);
      });
    }

    test("a broken route keeps its reservation, also after a rename", async (site) => {
      const [first, waiting, route] = ["ann/first", "bob/shop", "ann/second"].map((id) => guardedRoute(id));
      const broken = edited(route, { parentRefs: [{ name: "typo" }] });
      await site.put(first, waiting, route);
      await site.remove(first);
      await site.put(broken);
      await site.expect(STOPPED);
      await site.put(route);
      await site.expect(GUARDED);
      await site.put(broken);
      await site.remove(route);
      await site.expect(["bob/new", 403]);
    });

    test("a reserved wildcard has no aliases of other namespaces, and a reserved name keeps its solver", async (site, pod) => {
      await site.put(aliased(), openIngress("ann/home", "www.corp.test", SHOP));
      await site.put(redirect());
      await site.expect(REDIRECTED);
      await site.put(solver("bob"), solver("ann"));
      assert.is(await pod.outcome(SHOP, { path: TOKEN }), "ann/old");
    });

    test("a new reservation needs no reload", async (site) => {
      await site.put(guardedRoute("ann/shop"));
      assert.is(await site.put(guardedRoute("ann/shop", "wiki.corp.test")), "runtime");
    });

    test("an evicted host is free once its handed-over Ingress is deleted", async (site) => {
      await handOver(site, guardedRoute("ann/shop"));
      await site.put(edited(edge, { listeners: [listener("http", "HTTP", 80)] }), openIngress("bob/shop"));
      await site.expect(STOPPED);
      await site.remove(openIngress("ann/home"));
      await site.expect(["bob/old", "bob/old"]);
    });

    test("a handed-over Ingress does not reserve its host against the listener's challenges", async (site, pod) => {
      await handOver(site);
      await site.put(solver("infra"));
      assert.is(await pod.outcome(SHOP, { path: TOKEN }), "infra/old");
    });
  },
);

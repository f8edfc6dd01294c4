/** A neighbor's Ingress takes no valid certificate and no TLS setting from a host. */
import { join } from "node:path";
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { Folder } from "../../e2e/cli/harness.ts";
import { testHaproxy } from "../../support/parts.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { native } from "../annotations/fixtures.ts";
import { gateway, podPort, rule } from "../gateway/objects.ts";
import { handingOver, httpsListenerSet, sharedGateway, sharedRoute } from "../gateway/shared-objects.ts";
import { ingress, Libraries, reasons, trafficSuite } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { caSecret, CLIENT, DAY_MS, ecdsaSecret, RSA_CLIENT, rsaSecret, STRONG, WEAK_CLIENT } from "./certificates.ts";
import { basics, SHARED, SHOP, WILDCARD, wildcardListener } from "./objects.ts";

const WIKI = "wiki.corp.test";
const LONG_DOMAIN = `${"d".repeat(60)}.`.repeat(3) + "test";
const LAST = `${"z".repeat(60)}.${LONG_DOMAIN}`;
const longSecrets = [rsaSecret("ann/long", `*.${LONG_DOMAIN}`), await ecdsaSecret("bob/long", `*.${LONG_DOMAIN}`)];
const secrets = [
  ...(await Promise.all([
    ecdsaSecret("bob/expired", WILDCARD, -1),
    ecdsaSecret("bob/brief", WILDCARD, 1),
    ecdsaSecret("bob/narrow", WIKI),
    ecdsaSecret("bob/shop", SHOP),
  ])),
  rsaSecret("ann/rsa", WILDCARD),
  rsaSecret("bob/rsa", WILDCARD),
  caSecret("ann"),
];
/** `listed` has Secrets by their name in spec.tls. */
const site = (id: string, target: string, listed: Record<string, string> = {}, settings = {}) => {
  const tls = Object.entries(listed).map(([host, secretName]) => ({ hosts: [host], secretName }));
  return ingress(id, target ? { [target]: "old" } : {}, { tls }, native(settings));
};
/** Before HAProxy 3.4, bob's first backend would need a reload. */
const bobsBackend = site("bob/other", "other.test/");
const REFUSED = isAwsLc ? 503 : "rejected";
let now = Date.now();

podSuite("handshakes on a shared domain", { wallClock: () => now }, (define) => {
  const test = (title, run) =>
    define(title, async (pod) => {
      const created = [];
      pod.libraries.put(basics, secrets);
      await run({
        put(...objects) {
          created.push(...objects);
          return pod.deploy(...objects);
        },
        certificates: (hosts, tls = {}) =>
          Promise.all(hosts.map(async (host) => (await pod.get(host, { tls })).certificate)),
        ask: (host, path, tls = {}) => pod.outcome(host, { path, tls }).catch(() => "rejected"),
        events: async (id) =>
          (await pod.libraries.render()).events.filter((event) => event.includes(` ${id}:`)).join("\n"),
        pod,
      }).finally(() => {
        now = Date.now();
        pod.libraries.remove(created);
      });
    });

  for (const bad of ["expired", "narrow"]) {
    for (const own of ["tls", "rsa"]) {
      test(`a host gets its own wildcard (${own}) if the oldest one is ${bad}`, async ({
        put,
        certificates,
        events,
      }) => {
        await put(site("bob/wiki", `${WIKI}/`, { [WILDCARD]: bad }), site("ann/shop", `${SHOP}/`, { [WILDCARD]: own }));
        assert.equal(await certificates([SHOP, WIKI, "x.corp.test"]), [`ann-${own}`, `bob-${bad}`, `bob-${bad}`]);
        assert.not.match(await events("ann/shop"), "Remove one of the two");
      });
    }
  }

  test("a host changes to its own wildcard when the oldest expires, without a reload", async ({
    put,
    certificates,
  }) => {
    await put(
      site("bob/wiki", `${WIKI}/`, { [WILDCARD]: "brief" }),
      site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }),
    );
    assert.equal(await certificates([SHOP]), ["bob-brief"]);
    now += 2 * DAY_MS;
    assert.equal([await put(), await certificates([SHOP])], ["runtime", ["ann-tls"]]);
  });

  test("so does a host that is listed exactly, and a rule for the wildcard", async ({ put, certificates }) => {
    await put(site("bob/docs", `${SHOP}/docs`, { [SHOP]: "expired", [WILDCARD]: "expired" }));
    await put(site("ann/shop", `${SHOP}/`, { [SHOP]: "rsa" }), site("cy/all", `${WILDCARD}/`, { [WILDCARD]: "tls" }));
    assert.equal(await certificates([SHOP, "x.corp.test"]), ["ann-rsa", "cy-tls"]);
  });

  test("with its own certificate, a host keeps the settings that it had", async ({ put, certificates, ask }) => {
    const strict = { "ssl-ciphers": STRONG };
    await put(
      site("bob/defaults", "", { [WILDCARD]: "expired" }, strict),
      site("cy/wiki", `${WIKI}/`, { [WILDCARD]: "tls" }),
    );
    await put(site("ann/shop", `${SHOP}/`, { [WILDCARD]: "rsa" }, { "auth-tls-secret": "ca" }));
    assert.equal(await certificates([WIKI, SHOP]), ["cy-tls", "ann-rsa"]);
    assert.equal(
      [await ask(WIKI, "/", WEAK_CLIENT), await ask(SHOP, "/"), await ask(SHOP, "/", CLIENT)],
      [REFUSED, 403, "ann/old"],
    );
  });

  test("a host keeps its RSA certificate beside a neighbor's ECDSA wildcard, without a reload", async ({
    put,
    certificates,
  }) => {
    await put(site("ann/shop", `${SHOP}/`, { [SHOP]: "rsa" }), bobsBackend);
    const pair = site("bob/wiki", `${WIKI}/`, { [WILDCARD]: "tls" });
    pair.spec.tls.push({ hosts: [WILDCARD], secretName: "rsa" });
    const modes = [await put(pair), await put(site("ann/late", "late.corp.test/", { "late.corp.test": "rsa" }))];
    modes.push(await put(site("bob/own", "own.corp.test/", { "own.corp.test": "rsa" })));
    assert.equal(modes, ["runtime", "runtime", "runtime"]);
    const hosts = [SHOP, "late.corp.test", WIKI, "own.corp.test"];
    assert.equal(await certificates(hosts), ["ann-rsa", "ann-rsa", "bob-tls", "bob-tls"]);
    assert.equal(await certificates(hosts, RSA_CLIENT), ["ann-rsa", "ann-rsa", "bob-rsa", "bob-rsa"]);
  });

  test("its settings hold too", async ({ put, certificates, ask }) => {
    await put(site("ann/shop", `${SHOP}/`, { [SHOP]: "rsa" }, { "auth-tls-secret": "ca", "ssl-ciphers": STRONG }));
    await put(site("bob/wiki", `${WIKI}/`, { [WILDCARD]: "tls" }));
    assert.equal(await certificates([SHOP]), ["ann-rsa"]);
    const outcomes = [CLIENT, {}, { ...CLIENT, ...WEAK_CLIENT }].map((tls) => ask(SHOP, "/", tls));
    assert.equal(await Promise.all(outcomes), ["ann/old", 403, REFUSED]);
  });

  test("a neighbor's RSA certificate for the host does not hide the owner's ECDSA wildcard", async ({
    put,
    certificates,
  }) => {
    await put(site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }), site("bob/docs", `${SHOP}/docs`, { [SHOP]: "rsa" }));
    assert.equal(await certificates([SHOP]), ["ann-tls"]);
  });

  for (const [how, newcomer] of Object.entries({
    "lists the host": () => site("bob/docs", `${SHOP}/docs`, { [SHOP]: "shop" }),
    "has a certificate that covers it": () => site("bob/docs", `${SHOP}/docs`, { "other.test": "shop" }),
    "has it as an alias": () => site("bob/docs", "other.test/docs", { "other.test": "shop" }, { "host-alias": SHOP }),
  })) {
    test(`a younger Ingress that ${how} removes no CA and no ciphers`, async ({ put, ask, pod }) => {
      const settings = { "auth-tls-secret": "ca", "ssl-ciphers": STRONG };
      await put(site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }, settings));
      await put(newcomer(), site("bob/wiki", `${WIKI}/`));
      const outcomes = [CLIENT, {}, { ...CLIENT, ...WEAK_CLIENT }].map((tls) => ask(SHOP, "/", tls));
      assert.equal(await Promise.all(outcomes), ["ann/old", 403, REFUSED]);
      assert.equal([await ask(SHOP, "/docs"), await ask(WIKI, "/", WEAK_CLIENT)], ["bob/old", "bob/old"]);
      assert.not.ok(reasons(await pod.libraries.render(), "Ingress ann/shop").includes("CertificateConflict"));
    });
  }

  test("the newcomer provides the certificate, and learns whose settings apply", async ({
    put,
    certificates,
    events,
  }) => {
    await put(site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }, { "ssl-ciphers": STRONG }));
    await put(site("bob/docs", `${SHOP}/docs`, { [SHOP]: "shop" }));
    assert.equal(await certificates([SHOP]), ["bob-shop"]);
    assert.match(await events("bob/docs"), /CertificateConflict .* ciphers and protocols of another Ingress/);
  });
});

podSuite("a listener's RSA certificate", { ...SHARED, wallClock: () => now }, (test) => {
  const onSet = sharedRoute("ann/shop", SHOP, [rule("/", "new")], [{ kind: "ListenerSet", name: "rsa" }]);
  const served = (pod, more = {}) =>
    Promise.all([SHOP, WIKI].map(async (host) => (await pod.get(host, { tls: {}, ...more })).certificate));

  test("stays beside another namespace's ECDSA listener on a Gateway's port", async (pod) => {
    const own = gateway("infra/own", [wildcardListener()], { allowedListeners: { namespaces: { from: "All" } } });
    const set = httpsListenerSet("ann/rsa", SHOP, { name: "own", namespace: "infra" });
    await pod.deploy(basics, secrets, own);
    const port = podPort(await pod.libraries.render(), 443, "own");
    const mode = await pod.deploy(set);
    assert.equal([await served(pod, { port }), mode], [["ann-rsa", "infra-tls"], "runtime"]);
  });

  test("so it does on the shared address, unless it has no route or has expired", async (pod, version) => {
    const all = sharedRoute("bob/all", WILDCARD, [rule("/", "new")]);
    await pod.deploy(sharedGateway("infra/shared", [wildcardListener()]), all, httpsListenerSet("ann/rsa", SHOP));
    assert.equal(await served(pod), ["infra-tls", "infra-tls"]);
    // The route brings a backend.
    const mode = await pod.deploy(onSet);
    assert.equal([await served(pod), mode], [["ann-rsa", "infra-tls"], version === "3.4" ? "runtime" : "reload"]);
    now += 31 * DAY_MS;
    await pod.deploy().finally(() => (now = Date.now()));
    assert.equal(await served(pod), ["infra-tls", "infra-tls"]);
    pod.libraries.remove(all);
  });

  test("and beside an Ingress's ECDSA wildcard, which is no takeover", async (pod) => {
    await pod.deploy(sharedGateway(), httpsListenerSet("ann/rsa", SHOP), onSet, bobsBackend);
    const wiki = site("bob/wiki", `${WIKI}/`, { [WILDCARD]: "tls" });
    const [{ warnings = [] }] = await pod.libraries.review(wiki);
    const mode = await pod.deploy(wiki);
    assert.equal([await served(pod), mode], [["ann-rsa", "bob-tls"], "runtime"]);
    assert.not.match(warnings.join(), "Takeover");
  });
});

podSuite("an evicted Ingress with the oldest wildcard", SHARED, (test) => {
  for (const secret of ["tls", "rsa"]) {
    test(`takes no host's RSA certificate (${secret})`, async (pod) => {
      const evicted = site("ann/all", `${WILDCARD}/`, { [WILDCARD]: secret });
      const route = handingOver(sharedRoute("ann/all", WILDCARD, [rule("/", "new")]));
      await pod.deploy(basics, secrets, sharedGateway("infra/shared", [wildcardListener()]), evicted, route);
      const listeners = [{ ...wildcardListener(), allowedRoutes: undefined }];
      await pod.deploy(sharedGateway("infra/shared", [], { listeners }));
      await pod.deploy(
        site("bob/shop", `${SHOP}/`, { [SHOP]: "rsa" }),
        site("cy/wiki", `${WIKI}/`, { [WILDCARD]: "tls" }),
      );
      const served = [SHOP, WIKI].map(async (host) => (await pod.get(host, { tls: {} })).certificate);
      assert.equal(await Promise.all(served), ["bob-rsa", "cy-tls"]);
    });
  }
});

const requiringClients = `{%- import "util-ca-bundle" for RegisterCABundle -%}
{%%- if ingress.metadata.namespace == "bob" {
  tls["options"] = "verify required ca-file " + RegisterCABundle(${JSON.stringify(atob(caSecret("ann").data["ca.crt"]))})
} -%%}`;

trafficSuite(
  "a user's TLS snippet for one team",
  (version) =>
    new Libraries({ version, snippets: { "ingress-tls-900-own": requiringClients } }).put(basics, secrets, [
      site("bob/all", "", { [WILDCARD]: "expired" }),
      site("ann/wiki", `${WIKI}/`, { [WILDCARD]: "tls" }),
      site("ann/rsa", "rsa.corp.test/", { "rsa.corp.test": "rsa" }),
      site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }, { "tls-alpn": "http/1.1" }),
      site("bob/docs", `${SHOP}/docs`, { [SHOP]: "shop" }),
    ]),
  (test) =>
    test("no host stops requiring a client certificate", async ({ proxy }) => {
      const ask = (host, tls) =>
        proxy.request({ host, tls }).then(
          ({ status }) => status,
          () => "rejected",
        );
      for (const host of [WIKI, "rsa.corp.test", SHOP]) {
        assert.equal([await ask(host, {}), await ask(host, CLIENT)], ["rejected", 200], host);
      }
      assert.is((await proxy.request({ host: WIKI, tls: CLIENT })).certificate, "ann-tls");
    }),
);

trafficSuite(
  "more RSA hosts than a line can exclude",
  (version) => {
    const tls = (index) => ({ [`${"h".repeat(58)}${index}.${LONG_DOMAIN}`]: "long" });
    const hosts = Array.from({ length: 300 }, (_, index) => tls(1000 + index));
    const many = site("ann/many", "", Object.assign({}, ...hosts));
    const last = site("ann/last", `${LAST}/`, { [LAST]: "long" }, { "ssl-ciphers": STRONG });
    const all = site("bob/all", "", { [`*.${LONG_DOMAIN}`]: "long" });
    return new Libraries({ version }).put(basics, longSecrets, many, last, all);
  },
  (test) =>
    test("the oldest keep their certificate, and the others their settings", async ({ proxy, rendered }) => {
      const ask = (host, tls = {}) => proxy.request({ host, tls });
      assert.is((await ask(`${"h".repeat(58)}1000.${LONG_DOMAIN}`)).certificate, "ann-long");
      assert.is((await ask(LAST)).certificate, "bob-long");
      assert.is(
        await ask(LAST, WEAK_CLIENT).then(
          ({ status }) => status,
          () => "rejected",
        ),
        REFUSED,
      );
      assert.equal(reasons(rendered, "Ingress bob/all"), ["CertificateConflict"]);
    }),
);

plainTest("haptic explain names the sources of the certificate and the settings", async () => {
  const items = [
    ...basics.filter(({ kind }) => kind !== "HAProxyRoutePolicy"),
    ...secrets,
    site("ann/shop", `${SHOP}/`, { [WILDCARD]: "tls" }, { "tls-alpn": "http/1.1" }),
    site("bob/docs", `${SHOP}/docs`, { [SHOP]: "shop" }),
  ];
  const folder = new Folder().write({ "site.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }) });
  const file = join(folder.path, "site.json");
  const { out } = await folder.haptic([
    "explain",
    `https://${SHOP}/`,
    "--library=default",
    "-f",
    file,
    "--haproxy",
    testHaproxy("3.4"),
  ]);
  assert.match(
    out,
    /TLS: +shop.corp.test gets the certificate of Ingress bob\/docs, .*\n +with the host's settings from Ingress ann\/shop/,
  );
});

plainTest.run();

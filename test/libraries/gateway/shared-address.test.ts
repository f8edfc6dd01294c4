import { test as renderTest } from "uvu";
import * as assert from "uvu/assert";
import { explain, findListeners, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { parseRequest } from "../../../src/diagnosis/explain/request.ts";
import { RouteTable } from "../../../src/diagnosis/route-table/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { native } from "../annotations/fixtures.ts";
import {
  assertRoutes,
  explainedSuite,
  ingress,
  issue,
  reasons,
  secret,
  startBackend,
  workload,
} from "../harness/index.ts";
import {
  gateway,
  listener,
  listenerProblems,
  problems,
  rule,
  serviceOf,
  statusOf,
  withGatewayClass,
} from "./objects.ts";
import {
  handingOver,
  httpsListenerSet,
  sharedGateway,
  sharedParent,
  sharedRoute,
  withSharedAddress,
} from "./shared-objects.ts";

const TOKEN = "/.well-known/acme-challenge/token";
const pods = await Promise.all(["old", "new", "solver", "other/old", "other/new"].map((name) => startBackend(name)));
const workloads = pods.flatMap((pod) => workload(pod));
const exact = (value) => ({ path: { type: "Exact", value } });
const hostOf = (id) => `${id.split("/").at(-1)}.test`;
const oldSite = (id, spec = {}, annotations = {}) => ingress(id, { [`${hostOf(id)}/`]: "old" }, spec, annotations);
const newSite = (id, parents?) => sharedRoute(id, hostOf(id), [rule("/", "new")], parents);
const withTls = (name) => ({ tls: [{ hosts: [hostOf(name)], secretName: "ingress" }] });
const onOwnListener = (name) => [sharedParent, { kind: "ListenerSet", name }];
const missingPolicy = {
  type: "ExtensionRef",
  extensionRef: { group: "haproxy-haptic.org", kind: "HAProxyRoutePolicy", name: "absent" },
};
const toHttps = { type: "RequestRedirect", requestRedirect: { scheme: "https", statusCode: 301 } };
const names = ["kept.test", "moved.test", "uncertified.test", "plain.test", "fresh.test", "passed.test"];
const ofIngress = await issue(["ingress", ...names]);
const ofGateway = await issue(["gateway", ...names]);
const ownListener = (name) => [secret(name, ofGateway), httpsListenerSet(name, hostOf(name))];

const objects = [
  [secret("ingress", ofIngress), secret("other/ingress", ofIngress), ingress("fallback", { "/fallback": "old" })],
  [oldSite("kept", withTls("kept")), ...ownListener("kept")],
  sharedRoute("kept", "kept.test", [rule("/only-new", "new")], onOwnListener("kept")),
  [
    oldSite("moved", withTls("moved"), { "nginx.ingress.kubernetes.io/ssl-redirect": "false" }),
    ...ownListener("moved"),
  ],
  handingOver(sharedRoute("moved", "moved.test", [rule("/app", "new")], onOwnListener("moved"))),
  [oldSite("passed", {}, native({ "ssl-passthrough": "true" })), ...ownListener("passed")],
  handingOver(newSite("passed", onOwnListener("passed"))),
  [...ownListener("fresh"), newSite("fresh", onOwnListener("fresh")), oldSite("other/fresh", withTls("fresh"))],
  [oldSite("wanted", {}, native({ "host-alias": "alias.test" })), handingOver(newSite("other/wanted"))],
  handingOver(newSite("other/alias")),
  [oldSite("uncertified", withTls("uncertified")), httpsListenerSet("uncertified", "uncertified.test")],
  handingOver(newSite("uncertified", onOwnListener("uncertified"))),
  [oldSite("plain", withTls("plain")), handingOver(newSite("plain"))],
  [oldSite("unguarded"), handingOver(newSite("unguarded"))],
  sharedRoute("admin", "unguarded.test", [rule("/admin", "new", { filters: [missingPolicy] })]),
  [oldSite("orphan"), handingOver(newSite("orphan"))],
  sharedRoute("orphan-admin", "orphan.test", [rule("/admin", "new")], [{ kind: "ListenerSet", name: "absent" }]),
  [oldSite("split"), ingress("other/split", { "split.test/other": "old" }), handingOver(newSite("split"))],
  [oldSite("awaited"), newSite("other/awaited"), handingOver(newSite("awaited"))],
  [oldSite("joined"), sharedRoute("other/joined", "joined.test", [rule("/other", "new")])],
  handingOver(newSite("joined")),
  [oldSite("upgraded"), sharedRoute("infra/upgraded", "upgraded.test", [{ filters: [toHttps] }])],
  [...ownListener("upgraded"), handingOver(newSite("upgraded", onOwnListener("upgraded")))],
  [oldSite("detached"), handingOver(newSite("detached", [{ ...sharedParent, sectionName: "absent" }]))],
  handingOver(ingress("wild", { "*.wild.test/": "old" }), "free.wild.test"),
  [handingOver(newSite("other/a.wild")), newSite("other/free.wild")],
  [sharedRoute("apps", "*.apps.test", [rule({ method: "GET" }, "new")]), oldSite("a.apps")],
  sharedGateway("infra/second"),
  sharedRoute("rival", "fresh.test", [rule("/rival", "old")], [{ name: "second", namespace: "infra" }]),
  newSite("second", [{ name: "second", namespace: "infra" }]),
  ingress("solver", { [`~fresh.test${TOKEN}`]: "solver" }),
  ingress("other/solver", { [`~moved.test${TOKEN}`]: "old" }),
  sharedRoute("solver", "kept.test", [rule(exact(TOKEN), "solver")]),
  sharedRoute("other/solver", "wanted.test", [rule(exact(TOKEN), "new")]),
];
const build = (version?) => withSharedAddress({ version, libraries: ["nginx-ingress"] }).put(workloads, ...objects);

explainedSuite("the shared address", build, (test) => {
  test("Ingresses keep a host until it is handed over", async ({ proxy, rendered }) => {
    for (const tls of [false, true]) await assertRoutes(proxy, { "kept.test/only-new": "old" }, tls);
    assert.equal(reasons(rendered, "HTTPRoute default/kept"), ["HostServedByIngress"]);
  });

  test("a host that is handed over has no Ingress paths", async ({ proxy, rendered }) => {
    const expected = {
      "moved.test/app": "new",
      "moved.test/app/%40x": "new",
      "MOVED.test./app": "new",
      "moved.test/": 404,
      "moved.test/%40x": 404,
      "moved.test/fallback": 404,
      "passed.test/": "new",
    };
    for (const tls of [false, true]) await assertRoutes(proxy, expected, tls);
    assert.equal(reasons(rendered, "Ingress default/moved"), ["HostHandedOver"]);
  });

  test("the API that serves a host provides its certificate", async ({ proxy }) => {
    for (const [host, expected] of Object.entries({ kept: "ingress", moved: "gateway", fresh: "gateway" })) {
      assert.is((await proxy.request({ host: hostOf(host), tls: true })).certificate, expected, host);
    }
  });

  test("a hand-over waits for certificates, policies, parents and every namespace", async ({ proxy, rendered }) => {
    for (const name of ["uncertified", "plain", "unguarded", "orphan", "split"]) {
      await assertRoutes(proxy, { [`${name}.test/`]: "old" });
      assert.ok(reasons(rendered, `HTTPRoute default/${name}`).includes("HandOverPending"), name);
    }
  });

  test("another namespace cannot take a host with either API", async ({ proxy, rendered }) => {
    await assertRoutes(proxy, {
      "wanted.test/": "old",
      "alias.test/": "old",
      "a.wild.test/": "old",
      "fresh.test/": "new",
    });
    assert.equal(reasons(rendered, "Ingress other/fresh"), ["HostReserved"]);
  });

  test("a hand-over waits while another tenant's older route would win one of its matches", async (site) => {
    await assertRoutes(site.proxy, {
      "awaited.test/": "old",
      "joined.test/": "new",
      "joined.test/other": "other/new",
      "upgraded.test/": 301,
    });
    assert.match(site.rendered.events.join(), "HTTPRoute/other/awaited has a match of HTTPRoute/default/awaited");
  });

  test("a hand-over of an unattached route points to its status", ({ rendered }) =>
    assert.match(rendered.events.join(), 'lists "detached.test", but no listener on the shared address accepts'));

  test("a wildcard Ingress can release one of its hosts", ({ proxy }) =>
    assertRoutes(proxy, { "free.wild.test/": "other/new", "b.wild.test/": "old" }));

  test("a wildcard route gets the hosts that no Ingress names", ({ proxy }) =>
    assertRoutes(proxy, {
      "a.apps.test/": "old",
      "b.apps.test/": "new",
      "c.b.apps.test/": "new",
      "x.test/fallback": "old",
    }));

  test("a host belongs to one Gateway", async ({ proxy, rendered }) => {
    await assertRoutes(proxy, { "fresh.test/rival": "new", "second.test/": "new" });
    assert.equal(reasons(rendered, "HTTPRoute default/rival"), ["HostReserved"]);
  });

  test("a challenge of the other API is served only for a namespace that serves the host", ({ proxy }) =>
    assertRoutes(proxy, {
      [`fresh.test${TOKEN}`]: "solver",
      [`fresh.test${TOKEN}/x`]: "new",
      [`kept.test${TOKEN}`]: "solver",
      [`moved.test${TOKEN}`]: 404,
      [`wanted.test${TOKEN}`]: "old",
    }));

  test("explain names the API that serves a host, and the objects that do not", async ({ rendered }) => {
    const { result, version } = rendered;
    const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
    const outcome = { result, problems: [], isolated: [] };
    const subject = { outcome, objects: objects.flat(), renderWith: async () => undefined };
    const settings = { ports: { http: 8080 }, publicPorts: { http: 80 } };
    const describe = async (url) => {
      const probe = parseRequest(url, { request: "GET", header: [], client: "192.0.2.1" });
      const listeners = findListeners(result, sandbox.config.binds, settings, { ...probe, gateway: "infra/shared" });
      const found = await explain(subject, sandbox, listeners, probe);
      assert.not.match(found.lostRules.map((each) => each.object).join(), "ListenerSet");
      const { object, reason } = found.lostRules.find((each) => each.reason.includes("shared address"));
      return [found.listener.owner, found.rule.object, `${object}: ${reason}`];
    };
    try {
      assert.equal(await describe("http://moved.test/app"), [
        "Gateway infra/shared",
        "HTTPRoute default/moved",
        "Ingress default/moved: Gateway infra/shared serves the host on the shared address",
      ]);
      assert.equal(await describe("http://kept.test/"), [
        undefined,
        "Ingress default/kept",
        "HTTPRoute default/kept: Ingresses serve the host on the shared address",
      ]);
    } finally {
      await sandbox.close();
    }
  });

  test("the Routes view lists only the paths that are served", async ({ rendered: { result } }) => {
    const entries = RouteTable.of(result.plan).routes;
    const pathsOf = (name) => [...new Set(entries.filter(({ host }) => host === name).map(({ path }) => path))].sort();
    assert.equal([pathsOf("moved.test"), pathsOf("kept.test")], [["/app"], ["/", TOKEN]]);
  });

  test("the Gateway reports the release's address and gets no Service", ({ rendered }) => {
    const status = statusOf(rendered, "Gateway", "shared", "infra");
    assert.equal([problems(status), status.addresses[0].value], ["", "192.0.2.1"]);
    assert.is(serviceOf(rendered, "shared"), undefined);
  });
});

const extraContext = { nginxIngress: { healthCheckPath: "/healthz" }, ports: { offload: 8081 } };
const withCatchAll = (version) =>
  withSharedAddress({ version, libraries: ["nginx-ingress"], extraContext }).put(
    workloads,
    [sharedRoute("all", "", [rule("/", "solver")]), oldSite("kept")],
    [...ownListener("fresh"), newSite("fresh", [{ kind: "ListenerSet", name: "fresh" }])],
  );

explainedSuite("a route for all hosts", withCatchAll, (test) => {
  test("it gets neither an Ingress's host nor the load balancer's probe", ({ proxy }) =>
    assertRoutes(proxy, {
      "x.test/": "solver",
      "fresh.test/": "solver",
      "kept.test/": "old",
      "10.0.0.1/healthz": 200,
    }));

  test("a request with offloaded TLS uses the HTTPS listener", async ({ proxy }) =>
    assert.is((await proxy.request({ host: "fresh.test", port: 8081 })).outcome, "new"));
});

renderTest("admission denies both an Ingress and a route that would displace it", async () => {
  const libraries = withSharedAddress().put(workloads, newSite("shop"), oldSite("other/shop"));
  const denial = (alias, id) => libraries.render({ alias, id }).then(() => "admitted", String);
  assert.match(await denial("ingresses", "other/shop"), "for another namespace");
  assert.match(await denial("httpRoutes", "default/shop"), "Its owner must hand it over");
});

renderTest("a hand-over holds whichever Ingress is deleted, and one edit reverses it", async () => {
  const ingresses = [oldSite("shop"), ingress("other/shop", { "shop.test/other": "old" })];
  const routes = [newSite("shop"), sharedRoute("other/shop", "shop.test", [rule("/other", "new")])];
  const libraries = withSharedAddress().put(
    workloads,
    routes.map((each) => handingOver(each)),
  );
  for (const deleted of [[], ...ingresses, ingresses]) {
    const rendered = await libraries.put(ingresses).remove(deleted).render();
    assert.equal(rendered.map("shared-hosts.map"), ["shop.test Gateway/infra/shared"]);
  }
  const before = await libraries.put(ingresses).render();
  const after = await libraries.put(routes[0]).render();
  assert.equal(after.map("shared-hosts.map"), ["shop.test Ingress"]);
  assert.equal([...after.files.keys()].filter((path) => after.files.get(path) !== before.files.get(path)).sort(), [
    "maps/shared-hand-overs.map",
    "maps/shared-hosts.map",
  ]);
});

renderTest("with reserveHosts, an Ingress reserves its host against routes", async () => {
  const rendered = await withSharedAddress({ extraContext: { reserveHosts: true } })
    .put(workloads, oldSite("shop"), newSite("other/shop"), handingOver(newSite("shop")))
    .render();
  assert.equal(reasons(rendered, "HTTPRoute other/shop"), ["HostReserved"]);
  assert.equal(reasons(rendered, "Ingress default/shop"), ["HostHandedOver"]);
});

renderTest("a Gateway is rejected outside the listed namespaces, or with its own address or restrictions", async () => {
  const cases = [
    ["other", {}, "NotAllowed"],
    [
      "infra",
      { infrastructure: { parametersRef: { group: "", kind: "ConfigMap", name: "own" } } },
      "InvalidParameters",
    ],
    ["infra", { addresses: [{ value: "192.0.2.7" }] }, "UnsupportedAddress"],
    ["infra", { infrastructure: { annotations: { internal: "true" } } }, "InvalidParameters"],
    ["infra", { tls: { frontend: { default: { validation: { caCertificateRefs: [{ name: "ca" }] } } } } }, "Invalid"],
  ];
  const libraries = withSharedAddress();
  for (const [namespace, spec, reason] of cases) {
    libraries.put(sharedGateway(`${namespace}/bad`, [], spec), newSite("shop", [{ name: "bad", namespace }]));
    const rendered = await libraries.render();
    assert.match(problems(statusOf(rendered, "Gateway", "bad", namespace)), `Accepted=False/${reason} `);
    assert.equal([serviceOf(rendered, "bad"), rendered.map("shared-hosts.map")], [undefined, []]);
  }
});

renderTest("other ports and protocols are rejected", async () => {
  const rendered = await withSharedAddress({ extraContext: { sharedAddress: { namespaces: ["default"] } } })
    .put(sharedGateway("edge", [listener("high", "HTTP", 8080), listener("tcp", "TCP", 443)]))
    .render();
  assert.equal(listenerProblems(rendered, "edge"), {
    http: "",
    high: "Accepted=False/PortUnavailable Programmed=False/Invalid",
    tcp: "Accepted=False/UnsupportedProtocol Programmed=False/Invalid",
  });
});

renderTest("a Gateway that has a Service keeps it and does not join", async () => {
  const libraries = withSharedAddress().put(gateway("infra/shared", [listener("http", "HTTP", 80)]), newSite("shop"));
  const service = structuredClone(serviceOf(await libraries.render(), "shared"));
  const rendered = await libraries.put(service, sharedGateway()).render();
  assert.equal(serviceOf(rendered, "shared").spec, service.spec);
  assert.equal(
    [reasons(rendered, "Gateway infra/shared"), rendered.map("shared-hosts.map")],
    [["AddressNotShared"], []],
  );
});

renderTest("turning the feature off leaves no rules, and gives its Gateways no load balancer", async () => {
  const { result } = await withSharedAddress().render();
  const { object } = result.effects.resources.values().find((each) => each.object.metadata.name === "haptic-shared");
  const rendered = await withGatewayClass().put(structuredClone(object), sharedGateway()).render();
  assert.is(serviceOf(rendered, "shared"), undefined);
  assert.not.match(rendered.cfg, /host_server|maps\/shared-/);
});

renderTest.run();

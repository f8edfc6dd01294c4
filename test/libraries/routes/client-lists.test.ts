/** The operator's named lists. test/e2e/system/client-lists.test.ts has their sources' outages. */
import { rejects } from "node:assert/strict";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { configMap, native } from "../annotations/fixtures.ts";
import { diff } from "../backends/changes.ts";
import { backendRef, gateway, listener, podPort, route, rule } from "../gateway/objects.ts";
import { explainedSuite, ingress, issue, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { ingressRoute, traefikObject } from "../traefik/objects.ts";
import { annotated, httpRoute, onBothApis, outcomes, site, withEdge } from "./site.ts";

const PROXY = "127.0.0.9";
const CHALLENGE = "/.well-known/acme-challenge/token";
const identity = await issue(["pod.internal"]);
const pods = [
  workload(await startBackend("web")),
  workload(await startBackend("secure", { tls: { cert: identity.certificate, key: identity.key } })),
];

const fromUrl = (action, routes, path, more = {}) => ({ action, routes, url: `https://lists.test/${path}`, ...more });
const fromMap = (action, routes, name) => ({ action, routes, configMap: `default/${name}` });
const clientLists = {
  banned: fromMap("deny", "all", "banned"),
  watched: fromUrl("deny", "all", "watched", { logOnly: true }),
  late: fromUrl("deny", "all", "silent"),
  lost: fromMap("deny", "all", "absent"),
  country: fromUrl("allow", "named", "country"),
  trial: fromUrl("allow", "named", "country", { logOnly: true }),
  bots: fromUrl("deny", "named", "watched"),
  waiting: fromUrl("allow", "named", "silent"),
};
const http = {
  "https://lists.test/watched": "127.0.0.3\n",
  "https://lists.test/country": "127.0.0.1\n127.0.0.2\n192.0.2.0/24\n2001:db8:1::/48\n",
};
const banned = configMap("banned", {
  first: "\uFEFF# scanners\r\n127.0.0.2 ; since May\r\n198.51.100.9/24\r\nnonsense\r\n2001:db8:bad::/48",
  second: "127.0.0.2\n::/8\n",
});
const naming = (name, more = {}) => ({ "client-lists": name, ...more });
const tcpRoute = (name, annotations = {}) => {
  const parentRefs = [{ name: "tcp", sectionName: name }];
  return annotated(
    route(name, [{ backendRefs: [backendRef("web")] }], { parentRefs }, "TCPRoute"),
    native(annotations),
  );
};
const objects = [
  ...pods,
  banned,
  site("open"),
  site("own-address", { "src-ip-header": "X-Client", "allowlist-source-range": "0.0.0.0/0", satisfy: "any" }),
  site("challenge", {}, `=open.test${CHALLENGE}`),
  site("national", naming("country")),
  site("national-challenge", naming("country"), `=national.test${CHALLENGE}`),
  site("either", naming("country", { "allowlist-source-range": "127.0.0.0/8", satisfy: "any" })),
  site("two", naming("country, bots")),
  ...["trial", "waiting", "late", "lost", "undefined"].map((name) => site(name, naming(name))),
  policy("national", { sourceAddress: { lists: ["country"] } }),
  httpRoute("by-policy", "by-policy.test", [rule("/", "web", uses("national"))]),
  policy("undefined", { sourceAddress: { lists: ["undefined"] } }),
  httpRoute("bad-policy", "bad-policy.test", [rule("/", "web", uses("undefined"))]),
];
const build = (lists, ...more) => {
  const extraContext = { clientLists: lists, trustedProxies: [PROXY] };
  return (version) => withEdge({ version, libraries: ["client-lists"], extraContext, http }).put(...more);
};
const from = (last) => ({ from: `127.0.0.${last}` });
const behindProxy = (client) => ({ from: PROXY, headers: { "x-forwarded-for": client } });
const expectOutcomes = async (get, options, expected) => assert.equal(await outcomes(get, expected, options), expected);

explainedSuite("client lists", build(clientLists, ...objects), (test) => {
  const onBoth = onBothApis(test);

  onBoth("a list for all routes rejects its clients everywhere but at an ACME challenge", async (get) => {
    const other = "open/.well-known/acme-challenge/other";
    await expectOutcomes(get, from(2), {
      open: 403,
      national: 403,
      nowhere: 403,
      [other]: 403,
      [`open${CHALLENGE}`]: "web",
    });
    await expectOutcomes(get, from(1), { open: "web", nowhere: 404 });
    assert.is((await get("open", { ...from(2), http2: true })).status, 403);
  });

  onBoth("neither a client nor a route chooses the address", async (get) => {
    const headers = { "x-forwarded-for": "192.0.2.1", "x-client": "192.0.2.1" };
    await expectOutcomes(get, { ...from(2), headers }, { open: 403, "own-address": 403 });
    await expectOutcomes(get, behindProxy("192.0.2.1, 198.51.100.7"), { open: 403 });
  });

  onBoth("behind a trusted proxy, the client's address counts, in either family and form", async (get) => {
    const clients = {
      "198.51.100.7": [403, 403],
      "::ffff:198.51.100.7": [403, 403],
      "2001:db8:bad::1": [403, 403],
      "192.0.2.1": ["web", "web"],
      "::ffff:192.0.2.1": ["web", "web"],
      "2001:db8:1::1": ["web", "web"],
      "2001:db8:2::1": ["web", 403],
    };
    for (const [client, [open, national]] of Object.entries(clients)) {
      await expectOutcomes(get, behindProxy(client), { open, national });
    }
  });

  onBoth("a named list applies only to its routes, whatever satisfy says", async (get) => {
    const expected = { open: "web", national: 403, either: 403, trial: "web", [`national${CHALLENGE}`]: "web" };
    await expectOutcomes(get, from(4), expected);
    await expectOutcomes(get, from(1), { national: "web", either: "web", two: "web" });
    await expectOutcomes(get, from(3), { two: 403 });
  });

  onBoth("a list without addresses closes its routes, unless it is a deny list that awaits its URL", async (get) => {
    await expectOutcomes(get, from(1), { open: "web", late: "web", waiting: 503, lost: 503, undefined: 503 });
  });

  test("a policy names lists too", async ({ proxy, rendered }) => {
    const ask = async (host, last) => (await proxy.request({ host, port: podPort(rendered), ...from(last) })).outcome;
    const answers = [await ask("by-policy.test", 1), await ask("by-policy.test", 4), await ask("bad-policy.test", 1)];
    assert.equal(answers, ["web", 403, 503]);
  });

  test("the access log names the list, also one that only logs", async ({ proxy }) => {
    const logged = async (host, path, last) => {
      await proxy.request({ host, path, ...from(last) });
      const { status, reason, detail, client_lists: lists } = JSON.parse(await proxy.logLine(path));
      return [status, reason, detail, lists].filter(Boolean);
    };
    assert.equal(await logged("open.test", "/log-1", 2), [403, "client_list", "banned", "banned:denied"]);
    assert.equal(await logged("national.test", "/log-2", 4), [403, "client_list", "country", "country:denied"]);
    assert.equal(await logged("trial.test", "/log-3", 3), [200, "watched:logged,trial:logged"]);
    assert.equal(await logged("waiting.test", "/log-4", 1), [
      503,
      "client_list_unavailable",
      "waiting",
      "waiting:closed",
    ]);
  });

  test("Events name an invalid line, a missing ConfigMap and an undefined list", ({ rendered }) => {
    assert.match(
      rendered.events.join("\n"),
      /InvalidClientListEntry ConfigMap default\/banned: .* the entry first: 4\./,
    );
    assert.equal(reasons(rendered, "ConfigMap default/absent"), ["ClientListUnavailable"]);
    assert.equal(reasons(rendered, "Ingress default/undefined"), ["AnnotationReferenceUnresolved"]);
    assert.match(rendered.events.join("\n"), /bad-policy: .*sourceAddress\.lists: there is no client list "undefined"/);
  });
});

const streams = (version) => {
  const extraContext = { clientLists, traefik: { entryPoints: { ssh: { port: 2222, protocol: "tcp" } } } };
  const routes = [{ match: "HostSNI(`*`)", services: [{ name: "web", port: 80 }] }];
  return withEdge({ version, libraries: ["client-lists", "traefik"], extraContext, http }).put(
    ...pods,
    banned,
    gateway("tcp", [listener("open", "TCP", 5000), listener("national", "TCP", 5001)]),
    tcpRoute("open"),
    tcpRoute("national", naming("country")),
    ingress("through", { "through.test/": "secure" }, {}, native({ "ssl-passthrough": true })),
    ingress("naming", { "naming.test/": "secure" }, {}, native(naming("country", { "ssl-passthrough": true }))),
    ingress("decrypted", { "decrypted.test/": "web" }),
    traefikObject("IngressRouteTCP", "ssh", { entryPoints: ["ssh"], routes }),
    ingressRoute("traefik", [{ kind: "Rule", match: "Host(`traefik.test`)", services: [{ name: "web", port: 80 }] }]),
  );
};

trafficSuite("client lists on streams", streams, (test) => {
  test("lists apply to TCP routes, TLS passthrough and Traefik's routes", async ({ proxy, rendered }) => {
    const cases = {
      TCPRoute: [{ port: podPort(rendered, 5000, "tcp") }, ["web", "closed", "web"]],
      "TCPRoute that names one": [{ port: podPort(rendered, 5001, "tcp") }, ["web", "closed", "closed"]],
      passthrough: [{ host: "through.test", tls: true }, ["secure", "closed", "secure"]],
      "passthrough that names one": [{ host: "naming.test", tls: true }, [503, 403, 503]],
      HTTPS: [{ host: "decrypted.test", tls: true }, ["web", 403, "web"]],
      IngressRouteTCP: [{ port: 2222 }, ["web", "closed", "web"]],
      IngressRoute: [{ host: "traefik.test" }, ["web", 403, "web"]],
    };
    for (const [name, [request, expected]] of Object.entries(cases)) {
      const answers = [1, 2, 3].map((last) =>
        proxy.request({ ...request, ...from(last) }).then(
          ({ outcome }) => outcome,
          () => "closed",
        ),
      );
      assert.equal(await Promise.all(answers), expected, name);
    }
  });
});

const withBytes = (name, bytes) => ({ ...configMap(name, {}), binaryData: { file: bytes.toString("base64") } });
const manyRanges = (group) =>
  Array.from({ length: 27_500 }, (_, index) => `2a0${group}:${index.toString(16)}::/32\n`).join("");
const several = (action, routes, ...sources) => ({
  action,
  routes,
  sources: sources.map((name) =>
    name[0] === "/" ? { url: `https://lists.test${name}` } : { configMap: `default/${name}` },
  ),
});
const merged = {
  national: several("allow", "named", "/country", "office", "/silent", "absent"),
  partial: several("deny", "all", "/watched", "absent"),
  latin: fromMap("deny", "named", "latin"),
  wide: fromMap("deny", "named", "wide"),
  large: fromMap("deny", "named", "large"),
};
const mergedObjects = [
  ...pods,
  site("open"),
  ...Object.keys(merged).map((name) => site(name, naming(name))),
  configMap("office", { list: "127.0.0.4\n127.0.0.1" }),
  withBytes("latin", Buffer.from("# München\n127.0.0.4\n", "latin1")),
  withBytes("wide", Buffer.from("\uFEFF127.0.0.4\r\n", "utf16le")),
  configMap("large", { first: manyRanges(1), second: manyRanges(2) }),
];
trafficSuite("the sources of client lists", build(merged, ...mergedObjects), (test) => {
  const onBoth = onBothApis(test);

  onBoth("an allow list admits the addresses of all sources that have answered", async (get) => {
    for (const client of ["192.0.2.1", "2001:db8:1::1", "127.0.0.4", "127.0.0.1"]) {
      await expectOutcomes(get, behindProxy(client), { national: "web" });
    }
    await expectOutcomes(get, from(5), { national: 403 });
  });

  onBoth("a deny list that lacks a ConfigMap still denies the clients of its other sources", async (get) => {
    await expectOutcomes(get, from(3), { open: 403, partial: 403 });
    await expectOutcomes(get, from(1), { open: "web", partial: 503 });
  });

  onBoth("an entry with a Latin-1 comment counts, and one in UTF-16 closes the list's routes", async (get) => {
    await expectOutcomes(get, from(4), { latin: 403, wide: 503 });
    await expectOutcomes(get, from(1), { latin: "web", wide: 503 });
  });

  onBoth("a ConfigMap with 55,000 IPv6 ranges applies", async (get) => {
    await expectOutcomes(get, behindProxy("2a01:1::1"), { large: 403 });
    await expectOutcomes(get, behindProxy("2a02:6b6b::1"), { large: 403 });
    await expectOutcomes(get, behindProxy("2a02:6b6c::1"), { large: "web" });
  });

  test("an Event names an entry that is not text", ({ rendered }) => {
    assert.match(rendered.events.join("\n"), /ConfigMap default\/wide: .* has an entry that is not UTF-8 text/);
    assert.equal(reasons(rendered, "ConfigMap default/latin"), []);
  });
});

const allowing = { country: fromUrl("allow", "all", "country") };
trafficSuite("an allow list for all routes", build(allowing, ...pods, site("open")), (test) => {
  onBothApis(test)("it admits only its clients", async (get) => {
    assert.equal([(await get("open", from(1))).outcome, (await get("open", from(4))).outcome], ["web", 403]);
  });
});

const waiting = { country: fromUrl("allow", "all", "silent") };
trafficSuite("an allow list for all routes before its first answer", build(waiting, ...pods, site("open")), (test) => {
  onBothApis(test)("it closes them", (get) => expectOutcomes(get, from(1), { open: 503 }));
});

const withoutLibrary = (version) => withEdge({ version }).put(...pods, site("open"), site("naming", naming("country")));
trafficSuite("without the library client-lists", withoutLibrary, (test) => {
  onBothApis(test)("a route that names a list is closed", (get) =>
    expectOutcomes(get, {}, { open: "web", naming: 503 }),
  );
});

plain("a list that would not be enforced as written fails the configuration, with its name and the fix", async () => {
  const off = withEdge({ extraContext: { clientLists: allowing } });
  await rejects(off.render(), /needs the library client-lists\. Set the Helm value .* pass --library client-lists/);
  const valid = fromUrl("deny", "all", "x");
  const cases = [
    [{ ...valid, action: "block" }, /bad\.action is missing or invalid\. Use deny or allow/],
    [{ ...valid, routes: undefined }, /bad\.routes is missing or invalid/],
    [{ ...valid, logonly: true }, /bad\.logonly is unknown/],
    [{ ...valid, configMap: "default/x" }, /exactly one of/],
    [{ action: "deny", routes: "all", crowdsec: "http://lapi:8080" }, /both crowdsec and keySecret/],
    [{ ...valid, sources: [{ configMap: "default/x" }] }, /bad\.url cannot stand beside sources/],
    [several("deny", "all"), /bad\.sources is missing or invalid/],
    [{ ...several("deny", "all"), sources: [{ url: valid.url }, { URL: "" }] }, /bad\.sources\[1\]\.URL is unknown/],
  ];
  for (const [bad, message] of cases) await rejects(build({ bad })("3.4").render(), message);
});

plain("one ban is one operation", async () => {
  const addresses = Array.from({ length: 2_000 }, (_, index) => `10.0.${index >> 8}.${index & 255}\n`).join("");
  const live = build({ banned: clientLists.banned }, ...pods, site("open"))("3.4");
  const before = await live.put(configMap("banned", { addresses })).render();
  const after = await live.put(configMap("banned", { addresses: `${addresses}10.0.3.0/31` })).render();
  assert.equal(
    diff(before, after).ops.map(({ kind }) => kind),
    ["map_add"],
  );
});

plain.run();

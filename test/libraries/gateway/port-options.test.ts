/** Default certificates and offloaded TLS on the ports of a Gateway. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { explainForClient } from "../../../src/diagnosis/client/index.ts";
import { parseRequest } from "../../../src/diagnosis/explain/index.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { testHaproxy } from "../../support/parts.ts";
import { secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import {
  backendRef,
  caBundle,
  certificates,
  filter,
  gateway,
  listener,
  podPort,
  problems,
  route,
  rule,
  serviceOf,
  statusOf,
  withGatewayClass,
} from "./objects.ts";
import {
  annotate,
  checkPort,
  DEFAULT_CERTIFICATE,
  https,
  listenerSet,
  OFFLOAD,
  OPEN,
  validating,
} from "./port-objects.ts";
import { sharedGateway, withSharedAddress } from "./shared-objects.ts";

const authority = await createAuthority("ca", new Date());
const certificate = async (id: string, ...names: string[]) => secret(id, await authority.issue(names, "server"));
const { certificate: cert, key } = await authority.issue(["client"], "client");
const tenantPod = await authority.issue(["pod.test"], "server");
const tenant = await startBackend("tenant", { tls: { cert: tenantPod.certificate, key: tenantPod.key } });
const common = [
  workload(await startBackend("web")),
  workload({ ...tenant, name: "team/tenant" }),
  await certificate("site", "*.site.test"),
  await certificate("default-certificate", "release.test"),
  await certificate("shop", "shop.test"),
  await certificate("team/own", "team.test"),
  caBundle("ca", authority.certificate),
];
const routeOn = (name: string, rules = [rule("/", "web")]) => route(name, rules, { parentRefs: [{ name }] });
const passthrough = (name: string, port: number, hostname?: string) =>
  listener(name, "TLS", port, { hostname, tls: { mode: "Passthrough" } });
const extraContext = { http3: { enabled: true }, proxyProtocol: { enabled: true, sources: ["127.0.0.9"] } };
const proxied = { from: "127.0.0.9", preamble: "PROXY TCP4 192.0.2.7 192.0.2.1 1234 443\r\n" };

const get = ({ proxy, rendered }, port: number, options, name = "edge") =>
  proxy.request({ port: podPort(rendered, port, name), ...options }).catch(() => ({ outcome: "closed" }));
const eventsOf = ({ events }, object: string) =>
  events.filter((event) => event.startsWith(`UnsupportedField ${object}:`)).join("\n");
const listenerOf = (rendered, name: string, ...owner) =>
  statusOf(rendered, ...owner).listeners.find((each) => each.name === name);

async function explainUrls({ result, version }, objects, requests: [url: string, host?: string][]) {
  const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
  const subject = { outcome: { result, problems: [], isolated: [] }, objects, renderWith: async () => undefined };
  const explanations = [];
  try {
    for (const [url, host] of requests) {
      const request = parseRequest(url, { request: "GET", header: host ? [["host", host]] : [], client: "192.0.2.1" });
      explanations.push(await explainForClient(subject, sandbox, {}, { ...request, gateway: "edge" }));
    }
  } finally {
    await sandbox.close();
  }
  return explanations;
}

const MUTUAL = { tls: { ...certificates("site"), options: { "gateway.istio.io/tls-terminate-mode": "MUTUAL" } } };
const withDefaults = [
  annotate(
    gateway(
      "edge",
      [
        https("shop", 443, "shop.test", "shop"),
        https("wild", 443, "*.site.test"),
        https("closed", 443, "closed.site.test", "site", MUTUAL),
        https("strict", 444, "shop.test", "shop"),
        https("mutual", 445, "shop.test", "shop"),
        https("mixed", 446, "*.site.test"),
        https("shadowed", 447, "shop.test", "shop"),
        https("waiting", 448, "shop.test", "absent"),
        https("beside", 448, "*.site.test"),
        https("alone", 449, "shop.test", "absent"),
        https("named", 450, "shop.test", "shop"),
      ],
      { ...OPEN, ...validating("ca", 445) },
    ),
    { [DEFAULT_CERTIFICATE]: "shop, mutual,mixed,shadowed,waiting,alone,named" },
  ),
  routeOn("edge"),
  annotate(
    listenerSet("team/set", [
      https("strict", 444, "team.test", "own"),
      passthrough("any", 446),
      https("catch-all", 447, undefined, "own"),
      passthrough("lurking", 449),
      passthrough("one", 450, "pod.test"),
    ]),
    { [DEFAULT_CERTIFICATE]: "strict" },
  ),
  route(
    "team/pod",
    [{ backendRefs: [backendRef("tenant")] }],
    { parentRefs: [{ kind: "ListenerSet", name: "set" }] },
    "TLSRoute",
  ),
  annotate(gateway("twice", [https("a", 443, "shop.test", "shop"), https("b", 443, "*.site.test")]), {
    [DEFAULT_CERTIFICATE]: "b,a",
  }),
  annotate(gateway("typo", [https("a", 443, "shop.test", "shop")]), {
    [DEFAULT_CERTIFICATE]: "true",
    "gateway.haproxy-haptic.org/default-certificate": "shop",
    "gateway.haproxy-haptic.org/listener-set-challenges": "true",
  }),
];

trafficSuite(
  "a Gateway's default certificate",
  (version) => withGatewayClass({ version, extraContext }).put(...common, ...withDefaults),
  (test) => {
    /** Without `servername`, the client sends no SNI name. */
    const ask = async (site, port: number, host: string, { servername = "", name, ...tls } = {}, more = {}) => {
      const response = await get(site, port, { host, tls: { servername, ...tls }, ...more }, name);
      return [response.outcome, response.certificate].filter(Boolean).join(" ");
    };

    test("a client without a known SNI name gets it, and is routed by its Host header", async (site) => {
      assert.is(await ask(site, 443, "shop.test"), "web shop.test");
      assert.is(await ask(site, 443, "a.site.test", {}, { http2: true }), "web shop.test");
      assert.is(await ask(site, 443, "a.site.test", { servername: "lb.test" }, proxied), "web shop.test");
      assert.is(await ask(site, 443, "unknown.test"), "404 shop.test");
    });

    test("a known SNI name keeps its own certificate and its own listener", async (site) => {
      assert.is(await ask(site, 443, "a.site.test", { servername: "a.site.test" }), "web *.site.test");
      assert.is(await ask(site, 443, "shop.test", { servername: "a.site.test" }), "421 *.site.test");
    });

    test("other ports still fail the handshake, even if a ListenerSet asks for a default", async (site) => {
      assert.is(await ask(site, 444, "shop.test"), "closed");
      assert.is(await ask(site, 444, "shop.test", { servername: "shop.test" }), "web shop.test");
      assert.match(eventsOf(site.rendered, "ListenerSet team/set"), "Ask the Gateway's owner");
    });

    test("a port that validates clients serves none without a certificate, whatever the SNI name", async (site) => {
      for (const servername of ["", "other.test", "shop.test"]) {
        for (const http2 of [false, true]) {
          assert.is(await ask(site, 445, "shop.test", { servername }, { http2 }), "closed");
          assert.is(await ask(site, 445, "shop.test", { servername, cert, key }, { http2 }), "web shop.test");
        }
      }
    });

    test("a listener that is closed for lack of validation gets no request of a shared HTTP/2 connection", async (site) => {
      for (const [servername, refusal] of [
        ["", 404],
        ["other.test", 404],
        ["a.site.test", 421],
      ]) {
        const url = `https://${site.proxy.address}:${podPort(site.rendered, 443)}`;
        const session = connectHttp2(url, { servername, rejectUnauthorized: false });
        const status = async (host) =>
          (await once(session.request({ ":authority": host }).resume(), "response"))[0][":status"];
        try {
          assert.equal([await status("a.site.test"), await status("closed.site.test")], [200, refusal]);
        } finally {
          session.destroy();
        }
      }
    });

    test("a ListenerSet without a hostname takes neither the default certificate nor its connections", async (site) => {
      assert.is(await ask(site, 446, "a.site.test"), "web *.site.test");
      assert.is(await ask(site, 446, "a.site.test", {}, proxied), "web *.site.test");
      assert.is(await ask(site, 446, "pod.test", { servername: "pod.test" }), "tenant pod.test");
      assert.is(await ask(site, 447, "shop.test"), "web shop.test");
      assert.is(await ask(site, 447, "team.test", { servername: "team.test" }), "404 team.test");
    });

    test("beside a passthrough listener it serves unknown names, but never that listener's host", async (site) => {
      assert.is(await ask(site, 450, "shop.test", { servername: "lb.test" }), "web shop.test");
      assert.is(await ask(site, 450, "pod.test"), "404 shop.test");
      assert.is(await ask(site, 450, "pod.test", { servername: "pod.test" }), "tenant pod.test");
    });

    test("while the named listener is invalid, no other takes its place", async (site) => {
      assert.equal([await ask(site, 448, "a.site.test"), await ask(site, 449, "shop.test")], ["closed", "closed"]);
      assert.is(await ask(site, 448, "a.site.test", { servername: "a.site.test" }), "web *.site.test");
      assert.is(await ask(site, 449, "pod.test", { servername: "pod.test" }), "tenant pod.test");
    });

    test("a wrong name or key gets an Event with the fix, and the listeners still serve", async (site) => {
      assert.not.match(eventsOf(site.rendered, "Gateway default/edge"), "annotation");
      assert.match(eventsOf(site.rendered, "Gateway default/twice"), "Port 443 uses the certificate of a. Remove b.");
      assert.is(await ask(site, 443, "shop.test", { name: "twice" }), "404 shop.test");
      const events = eventsOf(site.rendered, "Gateway default/typo").split("\n").toSorted();
      assert.is(events.length, 2);
      assert.match(events[0], `default-certificate has no effect. The options of ports are ${OFFLOAD} and`);
      assert.match(events[1], 'no HTTPS listener "true". List the names');
      assert.is(await ask(site, 443, "shop.test", { name: "typo" }), "closed");
      assert.is(await ask(site, 443, "shop.test", { name: "typo", servername: "shop.test" }), "404 shop.test");
    });

    test("explain agrees about a request without SNI", async ({ rendered }) => {
      const requests = [443, 444].map((port) => [`https://192.0.2.9:${port}/`, "shop.test"]);
      const [served, strict] = await explainUrls(rendered, withDefaults, requests);
      assert.equal([served.outcome, served.certificate.names, strict.outcome], ["forwarded", ["shop.test"], "closed"]);
    });
  },
);

const [{ tls: required }] = validating("ca", 0).tls.frontend.perPort;
const perPort = [
  { port: 444, tls: {} },
  { port: 445, tls: { validation: { ...required.validation, mode: "AllowInsecureFallback" } } },
  { port: 446, tls: { futureCheck: { name: "x" } } },
];
const http = (name: string, port: number, hostname?: string) => listener(name, "HTTP", port, { hostname });
const withOffload = [
  annotate(gateway("edge", [http("plain", 80), http("secure", 443), http("other", 8443)], OPEN), {
    [OFFLOAD]: "secure,other",
  }),
  routeOn("edge", [
    rule("/", "web"),
    { matches: [{ path: { value: "/old" } }], filters: [filter("RequestRedirect", { hostname: "new.test" })] },
  ]),
  annotate(route("redirecting", [rule("/", "web")], { hostnames: ["redirect.test"] }), {
    "haproxy-haptic.org/https-redirect": "true",
  }),
  annotate(listenerSet("set", [http("plain", 80, "team.test"), http("secure", 443, "team.test"), https("tls", 443)]), {
    [OFFLOAD]: "plain",
  }),
  route("team", [rule("/", "web")], { parentRefs: [{ kind: "ListenerSet", name: "set" }] }),
  annotate(
    gateway("mutual", [http("required", 443), http("exempt", 444), http("optional", 445), http("unknown", 446)], {
      ...OPEN,
      tls: { frontend: { default: required, perPort } },
    }),
    { [OFFLOAD]: "required,exempt,optional,unknown" },
  ),
  routeOn("mutual"),
  listenerSet("lurking", [http("http", 443, "team.test"), listener("tcp", "TCP", 443)], "mutual"),
  route(
    "lurking",
    [{ backendRefs: [backendRef("web")] }],
    { parentRefs: [{ kind: "ListenerSet", name: "lurking" }] },
    "TCPRoute",
  ),
  annotate(gateway("wrong", [https("https", 443)]), { [OFFLOAD]: "https" }),
  routeOn("wrong"),
  annotate(sharedGateway(), { [OFFLOAD]: "http" }),
];

trafficSuite(
  "a Gateway's offloaded ports",
  (version) =>
    withSharedAddress({
      version,
      extraContext: { ...extraContext, hsts: { enabled: true }, trustedProxies: ["127.0.0.8"] },
    }).put(...common, ...withOffload),
  (test) => {
    const forwarded = async (site, port: number, options = {}, name = "edge") => {
      const { echo, outcome } = await get(site, port, { host: "shop.test", ...options }, name);
      return echo ? `${echo.headers["x-forwarded-proto"]} ${echo.headers["x-forwarded-port"]}` : outcome;
    };

    test("their requests count as HTTPS, and those of other ports do not", async (site) => {
      const seen = [443, 8443, 80].map((port) => forwarded(site, port));
      assert.equal(await Promise.all(seen), ["https 443", "https 8443", "http 80"]);
      assert.is(await forwarded(site, 443, { http2: true }), "https 443");
      const { headers, echo } = await get(site, 443, proxied);
      assert.equal([echo.headers["x-forwarded-proto"], echo.headers["x-real-ip"]], ["https", "192.0.2.7"]);
      assert.match(headers["strict-transport-security"], "max-age");
      assert.not((await get(site, 80, {})).headers["strict-transport-security"]);
    });

    test("no header changes the scheme of an offloaded port, and no client's that of a plain one", async (site) => {
      const claiming = (scheme: string) => ({ headers: { "x-forwarded-proto": scheme, forwarded: `proto=${scheme}` } });
      assert.is(await forwarded(site, 80, claiming("https")), "http 80");
      assert.is(await forwarded(site, 80, { ...proxied, path: "https://shop.test/" }), "http 80");
      assert.is(await forwarded(site, 443, claiming("http")), "https 443");
      assert.match(await forwarded(site, 443, { ...claiming("http"), from: "127.0.0.8" }), /^https /);
    });

    test("redirects keep HTTPS and the port, and the redirect to HTTPS does not loop", async (site) => {
      const location = async (port: number, options) => (await get(site, port, options)).headers.location;
      assert.is(await location(443, { path: "/old" }), "https://new.test/old");
      assert.is(await location(8443, { path: "/old" }), "https://new.test:8443/old");
      assert.is(await location(80, { host: "redirect.test" }), "https://redirect.test/");
      assert.is(await forwarded(site, 443, { host: "redirect.test" }), "https 443");
    });

    test("they get no UDP port and advertise no HTTP/3", async (site) => {
      const names = serviceOf(site.rendered, "edge").spec.ports.map(({ name }) => name);
      assert.equal(names, ["tcp-80", "tcp-443", "tcp-8443"]);
      assert.not((await get(site, 443, {})).headers["alt-svc"]);
    });

    test("a ListenerSet's listeners follow their port, and cannot offload another", async (site) => {
      const host = "team.test";
      assert.equal(
        [await forwarded(site, 443, { host }), await forwarded(site, 80, { host })],
        ["https 443", "http 80"],
      );
      assert.match(eventsOf(site.rendered, "ListenerSet default/set"), "Ask the Gateway's owner");
      assert.match(problems(listenerOf(site.rendered, "tls", "ListenerSet", "set")), "Accepted=False/PortUnavailable");
    });

    test("one that should check client certificates is closed, and no ListenerSet takes it", async (site) => {
      const { proxy, rendered } = site;
      const seen = [443, 444, 445, 446].map((port) => forwarded(site, port, { host: "team.test" }, "mutual"));
      assert.equal(await Promise.all(seen), ["closed", "https 444", "https 445", "closed"]);
      assert.is(await checkPort(proxy.address, podPort(rendered, 443, "mutual")), "closed");
      const [{ status, message }] = listenerOf(rendered, "required", "Gateway", "mutual").conditions;
      assert.equal([status, /exempt the port in spec.tls.frontend.perPort/.test(message)], ["False", true]);
    });

    test("the annotation has no effect on an HTTPS listener or the shared address, and says so", async (site) => {
      assert.match(eventsOf(site.rendered, "Gateway default/wrong"), 'no HTTP listener "https"');
      assert.is(await forwarded(site, 443, { tls: true }, "wrong"), "https 443");
      assert.match(eventsOf(site.rendered, "Gateway infra/shared"), "The shared address has the release's ports");
    });

    test("explain sends an https URL as the load balancer would, and follows a redirect there", async ({
      rendered,
    }) => {
      const [direct, redirected] = await explainUrls(rendered, withOffload, [
        ["https://shop.test/"],
        ["http://redirect.test/"],
      ]);
      assert.equal([direct.outcome, direct.client.scheme, direct.certificate], ["forwarded", "https", undefined]);
      assert.match(direct.conditions.join(), "if the load balancer ends TLS");
      assert.equal(
        [redirected.destination.url, redirected.destination.outcome],
        ["https://redirect.test/", "forwarded"],
      );
    });
  },
);

trafficSuite(
  "an offloaded port without a Service",
  (version) => {
    const settings = { service: { enabled: false }, podPorts: { first: 9000, last: 9999 }, proxyProtocolPorts: [9443] };
    const edge = annotate(gateway("edge", [http("secure", 9443)]), { [OFFLOAD]: "secure" });
    const context = { gateway: settings, ports: { offload: 8480 } };
    return withGatewayClass({ version, extraContext: context }).put(...common, edge, routeOn("edge"));
  },
  (test) =>
    test("gateway.proxyProtocolPorts applies to it", async ({ proxy }) => {
      const { headers } = (await proxy.request({ port: 9443, ...proxied })).echo;
      assert.equal([headers["x-forwarded-proto"], headers["x-real-ip"]], ["https", "192.0.2.7"]);
      assert.is(await proxy.request({ port: 9443 }).catch(() => "closed"), "closed");
    }),
);

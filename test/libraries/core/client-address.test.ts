// runner: needs haproxy, nginx
/** Nothing that a client writes into a forwarded header changes the address that trusted proxies report for it. */
import { isIP } from "node:net";
import * as assert from "uvu/assert";
import { missingNginx } from "../../parts/nginx.ts";
import { generator, whole } from "../../support/random.ts";
import { snippetsOf } from "../../support/released-snippets.ts";
import { needing } from "../../support/skip.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { startNginx } from "../nginx/oracle.ts";
import { clientOf, onBothApis, site, withEdge } from "../routes/site.ts";
import { sites } from "../traefik/middlewares/sites.ts";
import { traefikCrds } from "../traefik/objects.ts";

const RUNS = isFullTier ? 1000 : 100;
const HOPS = [1, 2, 3, 4];
const NEAREST_PROXY = "127.0.1.5";
const trustedProxies = ["127.0.1.0/24", "10.0.0.0/8", "fd00::/8", "::1"];
const PROXIES = ["10.0.0.7", "10.200.3.4", "fd00::7", "::1"];
const ALLOWED = ["192.0.2.1", "2001:db8:a::1"];
const CLIENTS = [...ALLOWED, "198.51.100.9", "2001:db8:b::9", "2002:c633:6409::9"];
const PUNCTUATION = ['"', '"', "\\", '\\"', "'", ",", ",", ", ", " ", "\t", "[", "]", ":", ":80", ";", "%", "unknown"];

const random = generator(testSeed(1));
const pick = (items) => items[whole(random, items.length)];
const upTo = (count, make) => Array.from({ length: whole(random, count + 1) }, make);

function spell(address) {
  if (!address.includes(":")) return pick([address, `${address}:4711`]);
  return pick([address, address.toUpperCase(), `[${address}]`, `[${address}]:4711`]);
}

const forgedPart = () => (random() < 0.4 ? spell(pick([...ALLOWED, ...PROXIES])) : pick(PUNCTUATION));
const forgedLine = () => upTo(5, forgedPart).join("").trim();
const wellFormedLine = () => [pick(CLIENTS), ...upTo(2, () => pick([...CLIENTS, ...PROXIES, "unknown"]))].join(", ");

/** Each proxy appends to the last line, or adds a line. */
function append(sentLines, entries) {
  const lines = [...sentLines];
  for (const entry of entries) {
    const isJoined = lines.length > 0 && random() < 0.7;
    lines.push(isJoined ? lines.pop() + pick([", ", ",", " , "]) + entry : entry);
  }
  return lines;
}

/** The header after a client's own lines have passed this many proxies, of which HAProxy sees the last. */
function chainOf(hops, makeLine = forgedLine) {
  const client = pick(CLIENTS);
  const proxies = Array.from({ length: hops - 1 }, () => pick(PROXIES));
  return { client, lines: append(upTo(5, makeLine), [client, ...proxies].map(spell)) };
}

const through = (lines, name = "x-forwarded-for") => ({ from: NEAREST_PROXY, headers: { [name]: lines } });
const addressIn = (response) => response.echo?.headers["x-real-ip"];
const verdictFor = (client) => (ALLOWED.includes(client) ? "web" : 403);

/** `check` gets the client, and the options of a request that has passed the proxies. */
async function forEachChain(hopCounts, name, check) {
  for (let run = 0; run < RUNS; run++) {
    const hops = pick(hopCounts);
    const { client, lines } = chainOf(hops);
    const request = { ...through(lines, name), http2: random() < 0.3 };
    const [actual, expected] = await check({ client, request, hops });
    assert.equal(actual, expected, JSON.stringify(lines));
  }
}

const web = workload(await startBackend("web"));
const allowing = (ipStrategy) => ({ ipAllowList: { sourceRange: ALLOWED, ipStrategy } });
const objects = [
  web,
  site("open"),
  site("office", { "allowlist-source-range": [...ALLOWED, "10.0.0.0/8"].join(",") }),
  site("blocking", { "denylist-source-range": CLIENTS.slice(ALLOWED.length).join(",") }),
  site("header", { "src-ip-header": "X-Client" }),
  sites(Object.fromEntries(HOPS.map((depth) => [`depth-${depth}`, allowing({ depth })]))),
  sites({ skipping: allowing({ excludedIPs: trustedProxies }) }),
];
const build = (options) => (version) =>
  withEdge({ version, libraries: ["nginx-ingress", "traefik"], crds: traefikCrds, ...options }).put(...objects);

function testRouteHeaders(test) {
  onBothApis(test)("src-ip-header takes the last entry", (get) =>
    forEachChain([1], "x-client", async ({ client, request }) => [addressIn(await get("header", request)), client]),
  );

  test("Traefik's depth and excludedIPs select the client's entry", (context) =>
    forEachChain(HOPS, "x-forwarded-for", async ({ client, request, hops }) => {
      const response = await clientOf(context, "Ingress")(pick([`depth-${hops}`, "skipping"]), request);
      return [response.outcome, verdictFor(client)];
    }));
}

trafficSuite("forwarded headers", build({ extraContext: { trustedProxies } }), (test) => {
  onBothApis(test)("pods and address lists get the address that the first proxy has appended", (get) =>
    forEachChain(HOPS, "x-forwarded-for", async ({ client, request }) => {
      const address = addressIn(await get("open", request));
      const { outcome } = await get(pick(["office", "blocking"]), request);
      return [
        [address, outcome],
        [client, verdictFor(client)],
      ];
    }),
  );

  onBothApis(test)("a header that fills the buffer hides no entry", async (get) => {
    for (const part of ["192.0.2.1,", ",", '"', "1"]) {
      for (const count of [1, 3]) {
        const lines = Array.from({ length: count }, () => part.repeat(Math.floor(15_000 / count / part.length)));
        const request = through([...lines.slice(1), `${lines[0]}, 198.51.100.9`]);
        assert.is((await get("office", request)).status, 403, `${count} lines of ${part}`);
      }
    }
  });

  onBothApis(test)("the search ends at an entry that is no address", async (get) => {
    for (const entry of ["unknown", "", "192.0.2.1x", '192.0.2.1"', "192.0.2", "192.0.2.256", "[192.0.2.1"]) {
      assert.is(addressIn(await get("open", through(`192.0.2.1, ${entry}, 10.0.0.7`))), "10.0.0.7", entry);
    }
  });

  onBothApis(test)("the scheme is the one that the proxy has appended", async (get) => {
    for (let run = 0; run < RUNS / 5; run++) {
      const scheme = pick(["http", "https", "HTTPS"]);
      const lines = append(upTo(2, forgedLine), [scheme]);
      const { echo } = await get("open", through(lines, "x-forwarded-proto"));
      assert.is(echo.headers["x-forwarded-proto"], scheme.toLowerCase(), JSON.stringify(lines));
    }
  });

  test("the rules and Lua agree with Node.js on what an address is", async (context) => {
    const get = clientOf(context, "Ingress");
    const parts = ["1", "20", "255", "256", "1.2.3.4", "db8", "ffff", "12345", ".", ":", ":", "::", "1:2:3:4", "x"];
    for (let run = 0; run < 2 * RUNS; run++) {
      const entry = upTo(6, () => pick(parts)).join("");
      const byRules = addressIn(await get("open", through(entry)));
      const byLua = addressIn(await get("header", through(entry, "x-client")));
      const isAddress = isIP(entry.replace(/^([\d.]+):\d+$/, "$1")) > 0;
      assert.equal([byRules !== NEAREST_PROXY, byLua], [isAddress, byRules], entry);
    }
  });

  onBothApis(test)("an IPv4 client in its IPv6-mapped form is that IPv4 client", async (get) => {
    for (const entry of ["::ffff:192.0.2.1", "::FFFF:192.0.2.1", "[::ffff:192.0.2.1]:4711"]) {
      assert.is(addressIn(await get("office", through(entry))), "192.0.2.1", entry);
      assert.is(addressIn(await get("header", through(entry, "x-client"))), "192.0.2.1", entry);
    }
  });

  testRouteHeaders(test);

  needing(test, missingNginx())("a well-formed chain gives the same client as in NGINX", async (context) => {
    const snippet = `${trustedProxies.map((range) => `set_real_ip_from ${range};`).join(" ")}
      real_ip_header X-Forwarded-For; real_ip_recursive on;`;
    const annotations = { "nginx.ingress.kubernetes.io/server-snippet": snippet };
    const nginx = await startNginx([web, ingress("open", { "open.test/": "web" }, {}, annotations)]);
    try {
      for (let run = 0; run < RUNS; run++) {
        // NGINX reads brackets only together with a port.
        const lines = chainOf(pick(HOPS), wellFormedLine).lines.map((line) => line.replaceAll(/\](?!:)/g, "]:1"));
        const request = { host: "open.test", ...through(lines), from: pick([NEAREST_PROXY, "127.0.0.9"]) };
        const expected = addressIn(await nginx.request(request));
        assert.ok(expected);
        assert.is(addressIn(await context.proxy.request(request)), expected, JSON.stringify(request));
      }
    } finally {
      await nginx.close();
    }
  });
});

const released = await snippetsOf("0.8.0");
const ALL_OF_IPV6 = ["::/0"];
const FORGED_HEADER = `PROXY TCP4 ${ALLOWED[0]} 192.0.2.10 1234 80\r\n`;

for (const [name, proxyProtocol] of Object.entries({
  required: { enabled: true, sources: ALL_OF_IPV6 },
  optional: { optionalFrom: { http: ALL_OF_IPV6 } },
})) {
  const extraContext = { trustedProxies: [NEAREST_PROXY, ...ALL_OF_IPV6], proxyProtocol };
  trafficSuite(`all of IPv6 as proxies, whose PROXY header is ${name}`, build({ extraContext }), (test) => {
    onBothApis(test)("no IPv4 client can name its own address", async (get) => {
      const forged = { from: "127.0.0.2", headers: { "x-forwarded-for": ALLOWED[0] } };
      assert.is((await get("office", forged)).outcome, 403);
      assert.is((await get("office", { preamble: FORGED_HEADER })).outcome, 400);
    });

    onBothApis(test)("an IPv6 proxy is trusted", async (get) => {
      assert.is(addressIn(await get("open", through(`${ALLOWED[0]}, 2001:db8:b::9`))), ALLOWED[0]);
    });
  });
}

const withOwnHeaderAndOldScripts = build({
  extraContext: { trustedProxies, nginxIngress: { forwardedForHeader: "X-Proxy-Client" } },
  snippets: { ...released("route-access.lua"), ...released("middleware-access.lua") },
});

trafficSuite("another header, and copies of the Lua files of 0.8.0", withOwnHeaderAndOldScripts, (test) => {
  onBothApis(test)("nginxIngress.forwardedForHeader takes the last entry", (get) =>
    forEachChain([1], "x-proxy-client", async ({ client, request }) => [addressIn(await get("open", request)), client]),
  );

  testRouteHeaders(test);

  test("a copy of a snippet that a client could mislead is rejected", async () => {
    const older = await snippetsOf("0.2.0");
    for (const [snippets, message] of [
      [released("util-forwarded-address"), /successor is util-forwarded-entries/],
      [released("frontend-client-address"), /util-forwarded-entries/],
      [released("frontend-extra-010-nginx-client-address"), /successor is frontend-extra-010-nginx-client-header/],
      [older("frontend-client-address"), /lets a client choose its own address/],
    ]) {
      const render = async () => build({ extraContext: { trustedProxies }, snippets })("3.4").render();
      assert.match(await render().catch((error) => error.message), message);
    }
  });
});

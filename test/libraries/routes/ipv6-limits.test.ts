/** HAPTIC's own limits count a public IPv6 network as one client. A trusted proxy reports the addresses. */
import { EventEmitter, once } from "node:events";
import { BlockList } from "node:net";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { generator, whole } from "../../support/random.ts";
import { testSeed } from "../../support/tier.ts";
import { haproxyIngress, haproxytech, nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { clientOf, onBothApis, site, withEdge } from "./site.ts";

const held = new EventEmitter();
const web = await startBackend("web", {
  handle: ({ url }) => url === "/held" && new Promise((release) => held.emit("request", release)),
});
const oneADay = { "rate-limit-requests": "1", "rate-limit-period": "24h" };
const objects = [
  workload(web),
  site("rate", oneADay),
  site("random", oneADay),
  site("by-ip", { ...oneADay, "rate-limit-key": "ip" }),
  site("by-address", { ...oneADay, "rate-limit-key": "$remote_addr" }),
  site("header", { ...oneADay, "src-ip-header": "X-Client" }),
  site("exempting", { ...oneADay, "rate-limit-allowlist": "2001:db8::1" }),
  site("busy", { "rate-limit-connections": "1" }),
  site("policy"),
  policy("daily", { ...routeTarget("policy"), rateLimit: { requests: 1, period: "24h" } }),
  ingressSite("nginx", nginx({ "limit-rpm": 1, "limit-burst-multiplier": 1 })),
  ingressSite("haproxytech", haproxytech(oneADay)),
  ingressSite("haproxy-ingress", haproxyIngress({ "limit-connections": 1 })),
];
const build = (more) => (version) =>
  withEdge({
    version,
    libraries: ["nginx-ingress", "haproxytech", "haproxy-ingress"],
    extraContext: { trustedProxies: ["127.0.0.0/8"], ...more },
  }).put(...objects);

const from = (address, header = "x-forwarded-for") => ({ headers: { [header]: address } });

/** Whether the first address uses up the limit of the second. */
async function sharesRate(get, name, [first, second], header?) {
  assert.is((await get(name, from(first, header))).outcome, "web", first);
  return (await get(name, from(second, header))).outcome !== "web";
}

async function sharesConcurrency(get, name, [first, second]) {
  const running = get(`${name}/held`, from(first));
  const [release] = await once(held, "request");
  const { outcome } = await get(name, from(second));
  release();
  await running;
  return outcome !== "web";
}

const NEIGHBORS = ["2001:db8::1", "2001:DB8:0:0:8000::2"];

/** Pairs of public addresses that differ in one bit, each pair in a /32 of its own. */
async function assertPrefix(get, length) {
  const random = generator(testSeed(length));
  const bits = [length - 1, length, ...Array.from({ length: 30 }, () => 32 + whole(random, 96))];
  for (const [index, bit] of bits.filter((each) => each < 128).entries()) {
    const groups = [0x2001, index, ...Array.from({ length: 6 }, () => (random() < 0.5 ? 0 : whole(random, 0x10000)))];
    const other = groups.with(bit >> 4, groups[bit >> 4] ^ (0x8000 >> (bit & 15)));
    const pair = [groups, other].map((each) => each.map((group) => group.toString(16)).join(":"));
    const network = new BlockList();
    network.addSubnet(pair[0], length, "ipv6");
    assert.is(await sharesRate(get, "random", pair), network.check(pair[1], "ipv6"), pair.join(" and "));
  }
}

trafficSuite("IPv6 clients of limits", build({}), (test) => {
  onBothApis(test)("the public addresses of one /64 share a rate limit", async (get) => {
    await assertPrefix(get, 64);
    assert.ok(await sharesRate(get, "by-ip", NEIGHBORS));
    assert.ok(await sharesRate(get, "header", NEIGHBORS, "x-client"));
  });

  onBothApis(test)("they share a limit on concurrent requests", async (get) => {
    assert.ok(await sharesConcurrency(get, "busy", NEIGHBORS));
    assert.not.ok(await sharesConcurrency(get, "busy", ["2001:db8:1::1", "2001:db8:2::1"]));
  });

  test("they share a policy's limit", async (context) => {
    assert.ok(await sharesRate(clientOf(context, "HTTPRoute"), "policy", NEIGHBORS));
  });

  onBothApis(test)("IPv4, mapped, NAT64 and private addresses count alone", async (get) => {
    for (const start of ["192.0.2.", "::ffff:198.51.100.", "64:ff9b::203.0.113.", "64:ff9b:1::", "fd00::", "fe80::"]) {
      assert.not.ok(await sharesRate(get, "rate", [`${start}1`, `${start}2`]), start);
      assert.is((await get("rate", from(`${start}1`))).status, 429, start);
    }
  });

  onBothApis(test)("the key $remote_addr and an exemption concern one address", async (get) => {
    assert.not.ok(await sharesRate(get, "by-address", NEIGHBORS));
    assert.not.ok(await sharesRate(get, "exempting", NEIGHBORS));
    assert.is((await get("exempting", from(NEIGHBORS[1]))).status, 429);
    assert.is((await get("exempting", from(NEIGHBORS[0]))).status, 200);
  });

  test("other controllers' annotations count each address", async (context) => {
    const get = clientOf(context, "Ingress");
    // NGINX admits two requests at once.
    await get("nginx", from(NEIGHBORS[0]));
    for (const name of ["nginx", "haproxytech"]) assert.not.ok(await sharesRate(get, name, NEIGHBORS), name);
    assert.not.ok(await sharesConcurrency(get, "haproxy-ingress", NEIGHBORS));
  });
});

for (const length of [54, 128]) {
  trafficSuite(`rateLimitIPv6Prefix: ${length}`, build({ rateLimitIPv6Prefix: length }), (test) => {
    test("the setting chooses the network", (context) => assertPrefix(clientOf(context, "Ingress"), length));
  });
}

plain("an invalid rateLimitIPv6Prefix is rejected with the valid range", async () => {
  const error = await build({ rateLimitIPv6Prefix: "/64" })("3.4")
    .render()
    .catch((each) => each);
  assert.match(error.message, /rateLimitIPv6Prefix is "\/64".*from 32 to 128/);
});

plain.run();

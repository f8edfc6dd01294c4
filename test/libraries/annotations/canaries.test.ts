/** Tests what a canary inherits from its main Ingress, in each dialect. */
import * as assert from "uvu/assert";
import { endpointSlice, ingress, service, startBackend, trafficSuite } from "../harness/index.ts";
import { agent, defer } from "../lifecycle/pending.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { allDialects, client, haproxyIngress, haproxytech, native, nginx, repeat, site } from "./fixtures.ts";

async function twoPods(name) {
  const pods = await Promise.all([1, 2].map((number) => startBackend(`${name}-${number}`)));
  const slices = pods.map(({ name: pod, address, port }) => {
    const endpoints = [{ addresses: [address], targetRef: { kind: "Pod", name: pod } }];
    return endpointSlice(name, { ports: [{ name: "http", port }], endpoints }, pod);
  });
  return [service(name), ...slices];
}

const withCanary = (name, annotations, dialect = native, weight = 50) => [
  site(name, annotations, "stable"),
  ingress(`${name}-canary`, { [`${name}.test/`]: "next" }, {}, dialect({ canary: true, "canary-weight": weight })),
];

const AFFINITY = {
  native: native({ affinity: "cookie" }),
  nginx: nginx({ affinity: "cookie" }),
  haproxytech: haproxytech({ "cookie-persistence": "pod" }),
  "haproxy-ingress": haproxyIngress({ affinity: "cookie" }),
};
const HASHING = {
  native: native({ "consistent-hash-by": "$request_uri" }),
  nginx: nginx({ "upstream-hash-by": "$request_uri" }),
  haproxytech: haproxytech({ "load-balance": "source" }),
  "haproxy-ingress": haproxyIngress({ "balance-algorithm": "source" }),
};
const ALLOW_LISTS = {
  native: native({ "allowlist-source-range": "127.0.1.9" }),
  nginx: nginx({ "whitelist-source-range": "127.0.1.9" }),
  haproxytech: haproxytech({ "allow-list": "127.0.1.9" }),
  "haproxy-ingress": haproxyIngress({ "allowlist-source-range": "127.0.1.9" }),
};
const DIALECTS = Object.keys(AFFINITY);

const workloads = [await twoPods("stable"), await twoPods("next")];
const objects = [
  ...workloads,
  site("lost", {}, "stable"),
  ingress("lost-canary", { "lost.test/": "missing" }, {}, native({ canary: true, "canary-weight": 100 })),
  ...DIALECTS.flatMap((name) => {
    const dialect = name === "nginx" ? nginx : native;
    return [
      withCanary(`sticky-${name}`, AFFINITY[name], dialect),
      withCanary(`hashed-${name}`, HASHING[name], dialect, 100),
      withCanary(`guarded-${name}`, ALLOW_LISTS[name], dialect, 100),
    ];
  }),
];

/** The pods that a new client with a cookie jar reaches in five requests. */
async function podsOfClient(get, host) {
  const jar = new Map();
  const outcomes = await repeat(5, async () => {
    const response = await get(host, { headers: { cookie: [...jar.values()].join("; ") } });
    for (const line of response.headers["set-cookie"] ?? []) jar.set(line.split("=")[0], line.split(";")[0]);
    return response;
  });
  return [...new Set(outcomes)].join(" ");
}

trafficSuite(
  "canaries",
  (version) => allDialects({ version }).put(...objects),
  (test) => {
    test("a canary without its Service gets no traffic, and the Events say so", async ({ proxy, rendered }) => {
      assert.match((await client(proxy)("lost")).outcome, /^stable/);
      const events = rendered.events.filter((event) => event.startsWith("ServiceNotFound"));
      assert.is(events.length, 2);
      for (const event of events) assert.match(event, '"missing" does not exist. The canary gets no traffic.');
    });

    for (const dialect of DIALECTS) {
      test(`with cookie affinity, a client stays on one pod on either side of the split (${dialect})`, async ({
        proxy,
      }) => {
        const seen = new Set();
        for (let clients = 0; clients < 200 && seen.size < 4; clients++) {
          seen.add(await podsOfClient(client(proxy), `sticky-${dialect}`));
        }
        assert.equal([...seen].sort(), ["next-1", "next-2", "stable-1", "stable-2"]);
      });

      test(`a canary inherits hash balancing (${dialect})`, async ({ proxy }) => {
        assert.match(await podsOfClient(client(proxy), `hashed-${dialect}`), /^next-\d$/);
      });

      test(`a canary inherits the allow list (${dialect})`, async ({ proxy }) => {
        assert.is((await client(proxy)(`guarded-${dialect}`)).outcome, 403);
        assert.match((await client(proxy)(`guarded-${dialect}`, { from: "127.0.1.9" })).outcome, /^next/);
      });
    }
  },
);

const selected = (name, weight, more = {}, main = AFFINITY.nginx) =>
  [
    site(name, main, "stable"),
    site(name, nginx({ canary: true, "canary-weight": weight, "canary-by-header": "X-Canary", ...more }), "next"),
  ].map((each, i) => ({ ...each, metadata: { ...each.metadata, name: `${name}-${i}` } }));

/** The Services that a client reaches with only the cookies that it got. It first sends each set of headers once. */
async function servicesAfter(get, host, ...requests) {
  const jar = new Map();
  const send = async (headers = {}) => {
    const response = await get(host, { headers: { cookie: [...jar.values()].join("; "), ...headers } });
    for (const line of response.headers["set-cookie"] ?? []) jar.set(line.split("=")[0], line.split(";")[0]);
    return response;
  };
  for (const headers of requests) await send(headers);
  return [...new Set(await repeat(8, () => send()))].join().replace(/-\d$/, "");
}

const ALWAYS = { "x-canary": "always" };
const NEVER = { "x-canary": "never" };
const selectedCanaries = [
  ...workloads,
  selected("few", 1, { "canary-by-cookie": "beta" }),
  selected("none", 0),
  selected("all", 100),
  selected("secret", 0, { "canary-by-header-value": "s3cret" }),
  selected("legacy", 0, { "affinity-canary-behavior": "legacy" }),
  selected("plain", 0, {}, nginx({ "upstream-hash-by": "$host" })),
];

trafficSuite(
  "canaries with stickyCanaries",
  (version) =>
    allDialects({ version, extraContext: { nginxIngress: { stickyCanaries: true } } }).put(...selectedCanaries),
  (suite) => {
    const test = (name, run) => suite(name, ({ proxy }) => run(client(proxy)));

    test("a client stays on one pod of the side that a header or cookie has last chosen", async (get) => {
      assert.is(await servicesAfter(get, "few", ALWAYS), "next");
      assert.is(await servicesAfter(get, "few", { cookie: "beta=always" }), "next");
      assert.is(await servicesAfter(get, "none", {}, ALWAYS), "next");
      assert.is(await servicesAfter(get, "all", ALWAYS, NEVER), "stable");
    });

    test("the choice does not last without affinity, or with the legacy behavior", async (get) => {
      for (const host of ["plain", "legacy"]) assert.is(await servicesAfter(get, host, ALWAYS), "stable");
    });

    test("a guessed cookie does not reach a canary that needs a header value", async (get) => {
      const { headers } = await get("secret", { headers: { "x-canary": "s3cret" } });
      const [name, token] = headers["set-cookie"].find((line) => line.includes("-canary-")).split(/[=;]/);
      const reached = async (value) => (await get("secret", { headers: { cookie: `${name}=${value}` } })).outcome;
      assert.match(await reached(token), /^next/);
      for (const value of ["0", "-1", "always", "c"]) assert.match(await reached(value), /^stable/);
    });
  },
);

trafficSuite(
  "canaries without stickyCanaries",
  (version) => allDialects({ version }).put(...selectedCanaries),
  (test) =>
    test("a header decides only its own request", async ({ proxy }) =>
      assert.is(await servicesAfter(client(proxy), "none", ALWAYS), "stable")),
);

podSuite("a new canary", { agent }, (test) => {
  test("a client stays on one pod while the canary's backend waits for a reload", async (pod) => {
    const [main, canary] = withCanary("shop", AFFINITY.native, native, 100);
    await pod.deploy(...workloads, main);
    await defer(pod, canary);
    assert.match(await podsOfClient(pod.get, "shop.test"), /^stable-\d$/);
  });
});

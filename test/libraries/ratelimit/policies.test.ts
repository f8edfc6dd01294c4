// runner: tier full
// runner: needs haproxy, valkey
// runner: limit 120 s
/** The rateLimit of an HAProxyRoutePolicy, on two pods with a real store. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import { filter, podPort, route, rule } from "../gateway/objects.ts";
import { service, startBackend, workload } from "../harness/index.ts";
import { annotated } from "../routes/site.ts";
import { startFleet } from "./fleet.ts";

const ALGORITHMS = { gcra: 100, "token-bucket": 90 };
const group = "haproxy-haptic.org";
const kind = "HAProxyRoutePolicy";

/** A policy, and two HTTP rules and a gRPC rule that use it. */
function limited(name, rateLimit, more = {}) {
  const uses = { filters: [filter("ExtensionRef", { group, kind, name })] };
  const spec = { rateLimit: { period: "1h", ...rateLimit }, ...more };
  return [
    { ...service(name, spec), apiVersion: `${group}/v1alpha1`, kind },
    route(name, [rule("/a", "web", uses), rule("/b", "web", uses)], { hostnames: [`${name}.test`] }),
    route(name, [rule({}, "rpc", uses)], { hostnames: [`rpc.${name}.test`] }, "GRPCRoute"),
  ];
}

const authentication = { apiKey: { secretRef: { name: "keys" } } };
const objects = [
  workload(await startBackend("rpc", { h2c: true })),
  { ...opaque("keys", { keys: "one:ann\ntwo:ann\nthree:bob" }), immutable: true },
  ...Object.keys(ALGORITHMS).map((algorithm) => limited(`by-${algorithm}`, { requests: 100, algorithm })),
  limited("consumers", { requests: 6, algorithm: "gcra", key: "consumer" }, { authentication }),
  limited("networks", { requests: 6, algorithm: "gcra" }).map((object) =>
    object.kind === kind ? object : annotated(object, native({ "src-ip-header": "X-Client" })),
  ),
];

const test = needing(base, missingPrograms("valkey-server", "valkey-cli") ?? missingHaproxy("3.4"));
let fleet;
test.after(() => fleet?.close());

/** Sends requests to both pods and all three rules in turn. Returns how many were admitted, by Service. */
async function admitted(name, count, { headers = {}, from } = {}) {
  const counts = { web: 0, rpc: 0 };
  const targets = [
    { host: `${name}.test`, path: "/a", headers },
    { host: `${name}.test`, path: "/b", headers },
    {
      host: `rpc.${name}.test`,
      path: "/a.B/C",
      method: "POST",
      headers: { ...headers, "content-type": "application/grpc" },
    },
  ];
  for (let i = 0; i < count; i++) {
    const response = await fleet.proxies[i % 2].request({ ...targets[i % 3], port: podPort(fleet.rendered), from });
    if (response.echo) counts[response.outcome]++;
    else if (i % 3 === 2) assert.is(response.headers["grpc-status"], "14");
    else assert.is(response.status, 429);
  }
  return counts;
}

test("two HAProxy pods with route policies share a rate limit after Valkey and their sidecars start", async () => {
  fleet = await startFleet({ version: "3.4", failClosed: true, objects });
  fleet.startValkey("server");
  for (const pod of [0, 1]) fleet.startLimiter(pod);
  await fleet.untilShared();
});

test("the public IPv6 addresses of one /64 share a budget on both pods", async () => {
  const admittedFrom = async (address) => {
    const { web, rpc } = await admitted("networks", 4, { headers: { "x-client": address } });
    return web + rpc;
  };
  const counts = [];
  for (const address of ["2001:db8::1", "2001:db8::2", "2001:db8::3", "2001:db8:1::1"]) {
    counts.push(await admittedFrom(address));
  }
  assert.equal(counts, [4, 2, 0, 4]);
});

for (const [algorithm, least] of Object.entries(ALGORITHMS)) {
  test(`a policy's ${algorithm} rate limit counts each client IP address across all its routes and HAProxy pods`, async () => {
    const { web, rpc } = await admitted(`by-${algorithm}`, 120);
    assert.ok(web + rpc >= least && web + rpc <= 100 && rpc > 0, `${web} and ${rpc}`);
    assert.equal(await admitted(`by-${algorithm}`, 6, { from: "127.0.1.1" }), { web: 4, rpc: 2 });
  });
}

test("all API keys of one consumer count against the same rate limit, from any IP address", async () => {
  const withKey = (key, from) => admitted("consumers", 9, { headers: { "x-api-key": key }, from });
  assert.equal(await withKey("one"), { web: 4, rpc: 2 });
  assert.equal(await withKey("two", "127.0.1.1"), { web: 0, rpc: 0 });
  assert.equal(await withKey("three"), { web: 4, rpc: 2 });
});

test.run();

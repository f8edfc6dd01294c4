// runner: tier full
/** Zone-aware routing and slow start on a pod whose node is in zone a. */
import * as assert from "uvu/assert";
import { explain } from "../../../src/diagnosis/explain/explanation.ts";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { parseRequest } from "../../../src/diagnosis/explain/request.ts";
import { startSandbox } from "../../../src/diagnosis/explain/sandbox.ts";
import { classifyDifference } from "../../../src/controller/plans/structure.ts";
import { testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { backendRef, gateway, listener, route } from "../gateway/objects.ts";
import { endpointSlice, ingress, service } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { burst, down, untilDown } from "./ejections.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { type App, serving, startApps, startBlackHole } from "./services.ts";

process.env["HAPTIC_NODE_NAME"] = "node-1";
const apps = await startApps("app", 15);
const a = apps.slice(0, 5);
const b = apps.slice(5, 10);
const c = apps.slice(10);
const zoneOf = (app: App) => {
  if (a.includes(app)) return "a";
  return b.includes(app) ? "b" : "c";
};
const names = (pods: readonly App[]) => pods.map(({ name }) => name).toSorted();
const pairs = [a, b, c].flatMap((zone) => zone.slice(0, 2));

const node = (zone?: string) => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name: "node-1", uid: "node", labels: zone && { "topology.kubernetes.io/zone": zone } },
});
const hintedFor = (zone: string) => ({ hints: { forZones: [{ name: zone }] } });
const ports = [{ name: "http", port: 80 }];
const preferring = (name: string) => service(name, { ports, trafficDistribution: "PreferSameZone" });
/** Each pod is hinted for its own zone, unless `fields` says otherwise. */
const slice = (name: string, pods: readonly App[], fields = (_app: App): object => ({})) =>
  endpointSlice(name, {
    ports: [{ name: "http", port: apps[0].port }],
    endpoints: pods.map((app) => ({
      addresses: [app.address],
      targetRef: { kind: "Pod", name: app.name },
      ...hintedFor(zoneOf(app)),
      ...fields(app),
    })),
  });
const site = (name: string, settings = {}, backend = name) => {
  const annotations = Object.entries(settings).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return ingress(name, { [`${name}.test/`]: backend }, {}, Object.fromEntries(annotations));
};
let edits = 0;
const reloading = () => [serving("other", [a[0]]), site("other", { fullconn: `${++edits}` })];

/** The outcomes of about `count` requests. */
async function sample(pod: LivePod, host: string, count: number, options = {}): Promise<string[]> {
  const outcomes = [];
  while (outcomes.length < count) outcomes.push(...(await burst(pod, host, options)));
  return outcomes.map(String);
}
const shareOf = (outcomes: readonly string[], pods: readonly App[]) =>
  outcomes.filter((outcome) => names(pods).includes(outcome)).length / outcomes.length;
const distinct = (outcomes: readonly string[]) => [...new Set(outcomes)].toSorted();

/** A round of the balancer gives each remote pod one request, so a short sample allows for those. */
async function assertPrefers(pod: LivePod, host: string, pods: readonly App[]) {
  const share = shareOf(await sample(pod, host, 96), pods);
  assert.ok(share > 0.85, `${host}: ${names(pods).join()} got ${share}`);
}
/** New weights take full effect with the balancer's next round. */
async function assertEven(pod: LivePod, host: string, pods: readonly App[]) {
  for (let sent = 96; ; sent += 96) {
    const outcomes = await sample(pod, host, 96);
    assert.is(shareOf(outcomes, pods), 1);
    if (pods.every((app) => Math.abs(shareOf(outcomes, [app]) * pods.length - 1) < 0.3)) return;
    assert.ok(sent < 1_000, outcomes.join());
  }
}

podSuite("zone-aware routing", { libraries: ["zone-aware-routing"] }, (test) => {
  test("with two pods in each of three zones, 99 % of the requests stay in HAProxy's own zone", async (pod) => {
    await pod.deploy(
      node("a"),
      [preferring("app"), slice("app", pairs), site("app"), httpRoute("app", "app")],
      httpRoute("sticky", "app", { sessionPersistence: { sessionName: "session" } }),
      site("sticky", { affinity: "cookie" }, "app"),
      gateway("edge", [listener("http", "HTTP", 80), listener("tcp", "TCP", 9000)]),
      route(
        "tcp",
        [{ backendRefs: [backendRef("app")] }],
        { parentRefs: [{ name: "edge", sectionName: "tcp" }] },
        "TCPRoute",
      ),
    );
    for (const host of ["app.test", "app.gateway.test", "app.tcp.test"]) {
      // After a change of weights, each remote pod gets one early request. Then measure a whole round.
      await sample(pod, host, 132);
      const outcomes = await sample(pod, host, 2 * 256 + 4);
      assert.ok(shareOf(outcomes, a) >= 0.99, `${host}: ${shareOf(outcomes, a)}`);
      assert.ok(Math.abs(shareOf(outcomes, [a[0]]) - 0.5) < 0.02);
    }
  });

  test("changing an EndpointSlice's topology hints shifts traffic to the newly preferred pods without a reload", async (pod) => {
    const sessions = [];
    for (const host of ["sticky.test", "sticky.gateway.test"]) {
      const responses = await Promise.all([1, 2, 3, 4, 5, 6].map(() => pod.get(host)));
      const { outcome, headers } = responses.find((each) => names(a).includes(String(each.outcome)));
      sessions.push({ host, outcome, cookie: headers["set-cookie"][0].split(";")[0] });
    }
    const { plan } = (await pod.libraries.render()).result;
    const moved = slice("app", [...pairs, b[2]], (app) => hintedFor({ a: "b", b: "a", c: "c" }[zoneOf(app)]));
    assert.is(await pod.deploy(moved), "runtime");
    assert.is(classifyDifference(plan, (await pod.libraries.render()).result.plan), "servers");
    await assertPrefers(pod, "app.test", b.slice(0, 3));
    for (const { host, outcome, cookie } of sessions) {
      assert.equal(distinct(await sample(pod, host, 12, { headers: { cookie } })), [outcome]);
    }
  });

  test("after a reload, HAProxy still prefers the pods that topology hints assign to its zone", async (pod) => {
    assert.is(await pod.deploy(...reloading()), "reload");
    await assertPrefers(pod, "app.test", b.slice(0, 3));
  });

  test("a pod in HAProxy's zone gets 256 requests for each one that a pod in another zone gets", async (pod) => {
    await pod.deploy(slice("app", [a[0], ...b, ...c]));
    await sample(pod, "app.test", 132);
    const share = shareOf(await sample(pod, "app.test", 2 * 266), a);
    assert.ok(Math.abs(share - 256 / 266) < 0.015, String(share));
  });

  test("requests fail over to other zones while all same-zone pods refuse connections, and return afterwards", async (pod) => {
    await pod.deploy(slice("app", apps));
    await sample(pod, "app.test", 24);
    for (const app of a) app.refuse();
    for (const host of ["app.test", "app.tcp.test", "sticky.gateway.test"]) {
      // A single request has to find all of them.
      const first = String(await pod.outcome(host, { method: "POST", body: "x" }));
      assert.is(shareOf([first, ...(await sample(pod, host, 24))], [...b, ...c]), 1, host);
    }
    for (const app of a) await app.recover();
    await until("all pods are up", async () => (await down(pod, "app")).length === 0, 30_000);
    await assertPrefers(pod, "app.test", a);
  });

  test("no request fails while the pods in HAProxy's zone terminate and new ones start", async (pod) => {
    await pod.deploy(slice("app", pairs));
    const outcomes = [] as string[];
    const state = { isRunning: true };
    const client = (async () => {
      while (state.isRunning) outcomes.push(...(await sample(pod, "sticky.gateway.test", 12)));
    })();
    const terminating = { conditions: { ready: false, serving: true, terminating: true } };
    assert.is(await pod.deploy(slice("app", pairs, (app) => (a.includes(app) ? terminating : {}))), "runtime");
    await assertEven(pod, "app.test", pairs.slice(2));
    for (const app of a.slice(0, 2)) app.refuse();
    assert.is(await pod.deploy(slice("app", [a[2], ...pairs.slice(2)])), "runtime");
    await assertPrefers(pod, "app.test", [a[2]]);
    state.isRunning = false;
    await client;
    assert.is(shareOf(outcomes, apps), 1);
    for (const app of a) await app.recover();
  });

  test("requests fail over to other zones when the pods in HAProxy's zone drop packets", async (pod) => {
    await pod.deploy(
      preferring("cut"),
      slice("cut", [...a.slice(3), ...pairs.slice(2)]),
      site("cut", { "timeout-connect": "300ms" }),
    );
    for (const app of a.slice(3)) await startBlackHole(app);
    assert.is(shareOf(await sample(pod, "cut.test", 24), pairs.slice(2)), 1);
    for (const app of a.slice(3)) await app.recover();
    await until("all pods are up", async () => (await down(pod, "cut")).length === 0, 30_000);
  });

  test("a hanging pod in HAProxy's zone is ejected, and the zone's other pod takes its requests", async (pod) => {
    await pod.deploy(preferring("slow"), slice("slow", pairs), site("slow", { "timeout-server": "500ms" }));
    a[0].isHanging = true;
    await untilDown(pod, "slow", [a[0].name], () => burst(pod, "slow.test"));
    await assertPrefers(pod, "slow.test", [a[1]]);
    await a[0].recover();
  });

  test("a pod with a topology hint for HAProxy's node is preferred over the other pods of the zone", async (pod) => {
    const onNode = (local?: App) => (app: App) => ({
      hints: { ...hintedFor(zoneOf(app)).hints, forNodes: [{ name: app === local ? "node-1" : "node-2" }] },
    });
    await pod.deploy(slice("app", pairs, onNode(a[1])));
    await assertPrefers(pod, "app.test", [a[1]]);
    await pod.deploy(slice("app", pairs, onNode()));
    await assertPrefers(pod, "app.test", a);
    assert.ok(shareOf(await sample(pod, "app.test", 24), [a[0]]) > 0.25);
  });

  test("traffic is spread evenly over all pods of a Service if any of its endpoints lacks a valid topology hint", async (pod) => {
    for (const fields of [{ hints: undefined }, hintedFor("b,zone:a")]) {
      await pod.deploy(slice("app", pairs, (app) => (app === c[0] ? fields : {})));
      await assertEven(pod, "app.test", pairs);
    }
    await pod.deploy(slice("app", pairs, () => hintedFor("b")));
    await assertEven(pod, "app.test", pairs);
  });

  test("HAProxy spreads traffic over all zones until the zone of its own node is known", async (pod) => {
    assert.is(await pod.deploy(node(), slice("app", pairs)), "runtime");
    await assertEven(pod, "app.test", pairs);
    assert.is(await pod.deploy(node("c")), "runtime");
    await assertPrefers(pod, "app.test", c);
    await pod.deploy(node("a"));
  });

  test("a Service's topology hints are ignored until the Service opts in with the annotation topology-mode: Auto", async (pod, version) => {
    await pod.deploy(service("mode"), slice("mode", pairs), site("mode"));
    await assertEven(pod, "mode.test", pairs);
    const annotations = { "service.kubernetes.io/topology-mode": "Auto" };
    assert.is(await pod.deploy(service("mode", { ports }, { annotations })), version === "3.4" ? "runtime" : "reload");
    await assertPrefers(pod, "mode.test", a);
  });

  test("hash-based load balancing ignores a Service's topology hints, and the Service gets a TopologyIgnored Event", async (pod) => {
    await pod.deploy(
      site("hash", { "consistent-hash-by": "$request_uri" }, "app"),
      site("random", { "load-balance": "random" }, "app"),
    );
    await assertPrefers(pod, "random.test", a);
    const paths = Array.from({ length: 60 }, (_, index) => `/${index}`);
    const outcomes = await Promise.all(paths.map((path) => pod.outcome("hash.test", { path })));
    assert.ok(shareOf(outcomes.map(String), a) < 0.7);
    assert.match((await pod.libraries.render()).events.join(), /TopologyIgnored Service default\/app: .* by hash/);
  });

  test("with slow start, a newly added pod gets under 10 % of requests, but an equal share after a reload", async (pod) => {
    const routes = [site("warm", { "slow-start": "1h" }), httpRoute("warm", "warm", uses("warm"))];
    await pod.deploy(serving("warm", [b[0]]), routes, policy("warm", { backend: { slowStart: "1h" } }), ...reloading());
    assert.is(await pod.deploy(serving("warm", [b[0], b[1]])), "runtime");
    for (const host of ["warm.test", "warm.gateway.test"]) {
      const share = shareOf(await sample(pod, host, 96), [b[1]]);
      assert.ok(share > 0 && share < 0.1, `${host}: ${share}`);
    }
    assert.is(await pod.deploy(...reloading()), "reload");
    assert.ok(shareOf(await sample(pod, "warm.test", 24), [b[1]]) > 0.4);
  });

  test("slow start limits traffic to a same-zone pod that becomes ready, until the configured duration ends", async (pod) => {
    const starting = slice("ramp", pairs, (app) => ({ conditions: { ready: app !== a[1] } }));
    const long = site("long", { "slow-start": "1h" }, "ramp");
    await pod.deploy(preferring("ramp"), starting, site("ramp", { "slow-start": "2s" }), long, ...reloading());
    assert.is(await pod.deploy(slice("ramp", pairs)), "runtime");
    await assertPrefers(pod, "long.test", [a[0]]);
    await until("the ramp ends", async () => shareOf(await sample(pod, "ramp.test", 48), [a[1]]) > 0.45);
  });

  test("the explain command shows the zone in which a pod is preferred, and its slow start duration", async (pod, version) => {
    const { result } = await pod.libraries.render();
    const sandbox = await startSandbox(result.plan, testHaproxy(version), false);
    const subject = { outcome: { result, problems: [], isolated: [] }, objects: [], renderWith: async () => undefined };
    const listeners = sandbox.config.binds.filter(({ port }) => port === 8080).map((bind) => ({ bind }));
    const probe = parseRequest("http://ramp.test/", { request: "GET", header: [], client: "192.0.2.1" });
    const explanation = await explain(subject, sandbox, listeners, probe).finally(() => sandbox.close());
    assert.match(formatExplanation(explanation), `ready (${b[0].name}), preferred in zone b, slow start 2s\n`);
  });

  test("slow start does not lower the connection limit of a new backend", async (pod, version) => {
    const mode = await pod.deploy(site("limited", { "slow-start": "1h", "maxconn-server": "8" }, "other"));
    assert.is(mode, version === "3.4" ? "runtime" : "reload");
    const streams = await Promise.all(Array.from({ length: 8 }, () => pod.openStream("limited.test")));
    for (const stream of streams) assert.ok(await stream.isOpen());
    for (const stream of streams) stream.close();
  });
});

// runner: tier full
// runner: limit 400 s
/** Failing pods leave the rotation and return. Each test has its own Service, so they run concurrently on one pod. */
import { once } from "node:events";
import { request } from "node:http";
import { connect, createServer } from "node:net";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { backendRef, gateway, listener, route } from "../gateway/objects.ts";
import { ingress, issue, startBackend } from "../harness/index.ts";
import { burst, down, everDown, served, untilDown } from "./ejections.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { type App, serving, startApps, startBlackHole } from "./services.ts";

const SHORT = { "haproxy-haptic.org/timeout-server": "1s" };
const site = (name: string, annotations = {}, service = name) =>
  ingress(name, { [`${name}.test/`]: service }, {}, annotations);

/** Sends three requests and gives each up after 400 ms. */
function giveUp(pod: LivePod, host: string, path = "/", cookie = ""): Promise<string[]> {
  const options = { host: pod.address, port: 8080, path, headers: { host, cookie }, agent: false };
  const one = () =>
    once(request({ ...options, signal: AbortSignal.timeout(400) }).end(), "response").then(
      ([response]) => String(response.resume().statusCode),
      () => "given up",
    );
  return Promise.all([one(), one(), one()]);
}

// Before 3.3, HAProxy notices a client that has left only with this option.
const ABORTS = { "haproxy-haptic.org/abort-on-close": "true" };
const STICKY = { "haproxy-haptic.org/affinity": "cookie" };
const cookieOf = async (pod: LivePod, host: string) => (await pod.get(host)).headers["set-cookie"][0].split(";")[0];

interface Case {
  readonly pods?: number;
  readonly prepare?: (app: App) => unknown;
  readonly routes: (name: string) => object[];
  run(pod: LivePod, apps: App[], name: string): Promise<void>;
}

/** The first pod fails, leaves, recovers and returns. */
const leavesAndReturns = (routes: Case["routes"], domain: string, fail: (app: App) => unknown): Case => ({
  routes,
  async run(pod, [bad, ...good], name) {
    const host = `${name}.${domain}`;
    await fail(bad);
    await untilDown(pod, name, [bad.name], () => burst(pod, host));
    assert.equal(
      await served(pod, host),
      good.map((app) => app.name),
    );
    await bad.recover();
    await until("the pod returns", async () => (await served(pod, host)).includes(bad.name), 60_000);
  },
});
const hang = (app: App) => (app.isHanging = true);
const gatewayRoute = (name: string) => [httpRoute(name, name, { timeouts: { request: "1s" } })];

const cases: Record<string, Case> = {
  "ejects a hanging pod of an Ingress": leavesAndReturns((name) => [site(name, SHORT)], "test", hang),
  "ejects a hanging pod of an HTTPRoute": leavesAndReturns(gatewayRoute, "gateway.test", hang),
  "ejects a hanging pod that passes its TCP health check": leavesAndReturns(
    (name) => [site(name, { ...SHORT, "haproxy-haptic.org/check": "true" })],
    "test",
    hang,
  ),
  "ejects a pod that hangs on client requests but answers health probes": leavesAndReturns(
    gatewayRoute,
    "gateway.test",
    (app) => (app.answersProbes = hang(app)),
  ),
  "ejects a pod that refuses connections, behind an Ingress": leavesAndReturns(
    (name) => [site(name)],
    "test",
    (app) => app.refuse(),
  ),
  "ejects a pod that refuses connections, behind an HTTPRoute": leavesAndReturns(
    (name) => [httpRoute(name, name)],
    "gateway.test",
    (app) => app.refuse(),
  ),
  "ejects a pod that drops packets": leavesAndReturns((name) => [site(name)], "test", startBlackHole),
  "ejects a pod that refuses connections, behind a TCPRoute": leavesAndReturns(
    (name) => [
      gateway("edge", [listener("http", "HTTP", 80), listener("tcp", "TCP", 9000)]),
      route(
        name,
        [{ backendRefs: [backendRef(name)] }],
        { parentRefs: [{ name: "edge", sectionName: "tcp" }] },
        "TCPRoute",
      ),
    ],
    "tcp.test",
    (app) => app.refuse(),
  ),
  "ejects a hanging pod whose clients give up before the timeout": {
    routes: (name) => [site(name, ABORTS)],
    async run(pod, [bad], name) {
      hang(bad);
      await untilDown(pod, name, [bad.name], () => giveUp(pod, `${name}.test`));
    },
  },
  "ejects at most half of a Service's pods, even after endpoints are removed": {
    pods: 5,
    routes: (name) => [site(name, SHORT)],
    async run(pod, apps, name) {
      for (const app of apps.slice(1)) hang(app);
      const send = () => burst(pod, `${name}.test`);
      await until("two are down", () => send().then(async () => (await down(pod, name)).length >= 2), 60_000);
      assert.is((await everDown(pod, name, send)).servers.length, 2);
      const [kept] = await down(pod, name);
      await pod.deploy(
        serving(
          name,
          apps.filter((app) => app.name === kept),
        ),
      );
      await untilDown(pod, name, [], async () => {});
    },
  },
  "does not eject a pod that responds with 503, even if the requests are retried": {
    routes: (name) => [site(name), httpRoute(name, name, { retry: { codes: [503], attempts: 2 } })],
    async run(pod, [bad], name) {
      bad.status = 503;
      const statuses = (host: string) => Array.from({ length: 12 }, async () => (await pod.get(host)).status);
      const send = () => Promise.all([...statuses(`${name}.test`), ...statuses(`${name}.gateway.test`)]);
      assert.equal(await everDown(pod, name, send), { servers: [], outcomes: ["200", "503"] });
      const backend = new RegExp(`^default_${name}_80_\\w+`, "m").exec(await pod.runtime("show backend"))[0];
      assert.match(await pod.runtime(`show stat ${backend} 2 -1 typed`), /\.(wretr|wredis)\..*:[1-9]\d*$/m);
    },
  },
  "ejects no pod when one path times out on all pods": {
    routes: (name) => [site(name, SHORT)],
    async run(pod, _, name) {
      const send = () => burst(pod, `${name}.test`, { path: "/hang" });
      assert.equal(await everDown(pod, name, send), { servers: [], outcomes: ["504"] });
    },
  },
  "ejects no pod when one path times out on all pods while other requests succeed": {
    pods: 4,
    routes: (name) => [site(name, SHORT)],
    async run(pod, _, name) {
      const send = async () => [
        await burst(pod, `${name}.test`, { path: "/hang" }),
        (await pod.get(`${name}.test`)).status,
      ];
      assert.equal(await everDown(pod, name, send, 8), { servers: [], outcomes: ["200", "504"] });
    },
  },
  "does not eject a pod on which one client's slow requests happen to land": {
    pods: 2,
    routes: (name) => [site(name, SHORT)],
    async run(pod, _, name) {
      const send = async () => [
        await pod.outcome(`${name}.test`, { headers: { "x-hang": "1" } }),
        (await pod.get(`${name}.test`)).status,
      ];
      assert.equal(await everDown(pod, name, send, 10), { servers: [], outcomes: ["200", "504"] });
    },
  },
  "does not eject a pod for the timeouts of one sticky client": {
    routes: (name) => [site(name, { ...SHORT, ...STICKY })],
    async run(pod, _, name) {
      const host = `${name}.test`;
      const slow = await cookieOf(pod, host);
      const other = await cookieOf(pod, host);
      const send = () =>
        Promise.all([
          ...["/", "/a", "/b"].map((path) => pod.outcome(host, { path, headers: { cookie: slow, "x-hang": "1" } })),
          pod.get(host, { headers: { cookie: other } }).then(({ status }) => status),
        ]);
      assert.equal(await everDown(pod, name, send, 8), { servers: [], outcomes: ["200", "504"] });
    },
  },
  "does not eject a pod for ignoring health probes if the healthy pods ignore them too": {
    pods: 2,
    routes: (name) => [site(name, { ...STICKY, ...ABORTS })],
    async run(pod, apps, name) {
      for (const app of apps) app.ignoresProbes = true;
      const cookie = await cookieOf(pod, `${name}.test`);
      const send = () => giveUp(pod, `${name}.test`, "/hang", cookie);
      assert.equal(await everDown(pod, name, send, 10), { servers: [], outcomes: ["given up"] });
    },
  },
  "ejects a pod that refuses connections, even if no pod of the Service answers health probes": {
    ...leavesAndReturns(
      (name) => [site(name)],
      "test",
      (app) => app.refuse(),
    ),
    prepare: (app) => (app.ignoresProbes = true),
  },
  "ejects a pod that answers health probes but hangs for several clients on several paths": {
    routes: (name) => [site(name, SHORT)],
    async run(pod, [bad], name) {
      bad.answersProbes = hang(bad);
      let sent = 0;
      const one = () =>
        pod.outcome(`${name}.test`, { method: "POST", path: `/${++sent}`, from: `127.0.1.${1 + (sent % 7)}` });
      await untilDown(pod, name, [bad.name], () => Promise.all(Array.from({ length: 12 }, one)));
    },
  },
  "ejects a slow pod only for the route with the short timeout": {
    routes: (name) => [
      site(name),
      httpRoute(name, name),
      httpRoute(`${name}-short`, name, { timeouts: { request: "1s" } }),
    ],
    async run(pod, apps, name) {
      apps[0].delayMs = 1_500;
      await untilDown(pod, name, [apps[0].name], () => burst(pod, `${name}-short.gateway.test`));
      const all = apps.map((app) => app.name);
      assert.equal(await Promise.all([served(pod, `${name}.test`), served(pod, `${name}.gateway.test`)]), [all, all]);
    },
  },
};

podSuite("ejection", { agent: { metricsPort: 9101 } }, (test) => {
  const running = new Map<string, Promise<Error | undefined>>();
  test("deploying many routes with outlier detection at once takes one HAProxy reload", async (pod) => {
    const sites = await Promise.all(
      Object.entries(cases).map(async ([title, each], index) => ({
        ...each,
        title,
        name: `case${index}`,
        apps: await startApps(`case${index}`, each.pods ?? 3),
      })),
    );
    assert.is(
      await pod.deploy(...sites.flatMap(({ name, apps, routes }) => [serving(name, apps), routes(name)])),
      "reload",
    );
    for (const { apps, prepare } of sites) for (const app of apps) prepare?.(app);
    for (const each of sites) {
      running.set(
        each.title,
        each.run(pod, each.apps, each.name).catch((error) => error),
      );
    }
  });
  for (const title of Object.keys(cases)) {
    test(`outlier detection ${title}`, async () => {
      assert.ok(running.has(title), "the case has started");
      const error = await running.get(title);
      if (error !== undefined) throw error;
    });
  }

  test("a backend pod that refuses connections is marked down without a reload, and stays down after a later reload", async (pod) => {
    const [bad, ...good] = await startApps("last", 3);
    await pod.deploy(serving("last", [bad, good[0]]), site("last"));
    const pid = await pod.workerPid();
    bad.refuse();
    await untilDown(pod, "last", [bad.name], () => burst(pod, "last.test"));
    const metrics = await (await fetch(`http://${pod.address}:9101/metrics`)).text();
    assert.match(metrics, /^haptic_agent_ejected_servers [1-9]/m);
    assert.match(metrics, /^haptic_agent_ejections_total\{action="restored"\} [1-9]/m);
    assert.is(await pod.deploy(serving("last", [bad, ...good])), "runtime");
    const state = await pod.client.state({ verify: true });
    assert.equal([state.reload_owed, await pod.workerPid(), await down(pod, "last")], [undefined, pid, [bad.name]]);
    assert.is(await pod.deploy(site("sticky", { "haproxy-haptic.org/affinity": "cookie" }, "case0")), "reload");
    assert.equal(await down(pod, "last"), [bad.name]);
    await pod.agent().close();
    await pod.startAgent();
    await untilDown(pod, "last", [], async () => {});
  });

  test("the default connect timeout lets a pod take more than a second for its TLS handshake", async (pod) => {
    const { certificate, key } = await issue(["slow.test"]);
    const { port } = await startBackend("slow", { tls: { cert: certificate, key } });
    const relay = createServer((client) => {
      client.on("error", () => {});
      setTimeout(() => client.pipe(connect(port, "127.0.0.1").on("error", () => {})).pipe(client), 1_100);
    });
    await once(relay.listen(0, "127.0.0.1").unref(), "listening");
    await pod.deploy(
      serving("slow", [{ name: "slow", address: "127.0.0.1", port: relay.address().port }], { appProtocol: "https" }),
      site("slow"),
    );
    assert.is(await pod.outcome("slow.test"), "slow");
  });
});

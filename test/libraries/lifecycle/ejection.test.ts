// runner: tier full
// runner: limit 400 s
/** Failing pods leave the rotation and return. Each test has its own Service, so they run concurrently on one pod. */
import { once } from "node:events";
import { request } from "node:http";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { backendRef, gateway, listener, route } from "../gateway/objects.ts";
import { ingress, issue, startBackend } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite, until } from "./pod.ts";
import { type App, serving, startApps, startBlackHole } from "./services.ts";

const SHORT = { "haproxy-haptic.org/timeout-server": "1s" };
const site = (name: string, annotations = {}, service = name) =>
  ingress(name, { [`${name}.test/`]: service }, {}, annotations);

/** The servers that HAProxy has marked as down, in the backends of a Service. */
async function down(pod: LivePod, service: string): Promise<string[]> {
  const rows = (await pod.runtime("show servers state")).split("\n").map((line) => line.split(" "));
  return rows
    .filter((row) => row[1]?.startsWith(`default_${service}_`) && row[5] === "0" && row[6] === "0")
    .map((row) => row[3]);
}

const burst = (pod: LivePod, host: string, options = {}) =>
  Promise.all(Array.from({ length: 12 }, () => pod.outcome(host, options)));
const served = async (pod: LivePod, host: string) => [...new Set(await burst(pod, host))].map(String).toSorted();

/** Sends requests until exactly these servers are down. */
const untilDown = (pod: LivePod, service: string, names: string[], send: () => Promise<unknown>) =>
  until(
    `${service}: exactly [${names.join()}] is down`,
    async () => {
      if ((await down(pod, service)).toSorted().join() === names.join()) return true;
      await Promise.all([send(), sleep(200)]);
      return false;
    },
    30_000,
  );

/** Sends requests during several of the agent's rounds, and returns every server that was down meanwhile. */
async function everDown(pod: LivePod, service: string, send: () => Promise<unknown>): Promise<string[]> {
  const seen = new Set<string>();
  for (let round = 0; round < 6; round++) {
    await Promise.all([send(), sleep(1_000)]);
    for (const name of await down(pod, service)) seen.add(name);
  }
  return [...seen];
}

function giveUp(pod: LivePod, host: string): Promise<unknown> {
  const options = { host: pod.address, port: 8080, headers: { host }, agent: false };
  const one = () =>
    once(request({ ...options, signal: AbortSignal.timeout(400) }, (response) => response.resume()).end(), "close");
  return Promise.allSettled([one(), one(), one()]);
}

interface Case {
  readonly pods?: number;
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
  "a hanging pod of an Ingress": leavesAndReturns((name) => [site(name, SHORT)], "test", hang),
  "a hanging pod of an HTTPRoute": leavesAndReturns(gatewayRoute, "gateway.test", hang),
  "a hanging pod that passes its TCP health check": leavesAndReturns(
    (name) => [site(name, { ...SHORT, "haproxy-haptic.org/check": "true" })],
    "test",
    hang,
  ),
  "a hanging pod that answers probes": leavesAndReturns(
    gatewayRoute,
    "gateway.test",
    (app) => (app.answersProbes = hang(app)),
  ),
  "a refusing pod of an Ingress": leavesAndReturns(
    (name) => [site(name)],
    "test",
    (app) => app.refuse(),
  ),
  "a refusing pod of an HTTPRoute": leavesAndReturns(
    (name) => [httpRoute(name, name)],
    "gateway.test",
    (app) => app.refuse(),
  ),
  "a pod that drops packets": leavesAndReturns((name) => [site(name)], "test", startBlackHole),
  "a refusing pod of a TCPRoute": leavesAndReturns(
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
  "a hanging pod whose clients give up before the timeout": {
    routes: (name) => [site(name)],
    async run(pod, [bad], name) {
      hang(bad);
      await untilDown(pod, name, [bad.name], () => giveUp(pod, `${name}.test`));
    },
  },
  "at most half of the pods, also when endpoints leave": {
    pods: 5,
    routes: (name) => [site(name, SHORT)],
    async run(pod, apps, name) {
      for (const app of apps.slice(1)) hang(app);
      const send = () => burst(pod, `${name}.test`);
      await until("two are down", () => send().then(async () => (await down(pod, name)).length >= 2), 60_000);
      assert.is((await everDown(pod, name, send)).length, 2);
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
  "never a pod that responds with errors, even if they are retried": {
    routes: (name) => [site(name), httpRoute(name, name, { retry: { codes: [503], attempts: 2 } })],
    async run(pod, [bad], name) {
      bad.status = 503;
      const send = () => Promise.all([burst(pod, `${name}.test`), burst(pod, `${name}.gateway.test`)]);
      assert.equal(await everDown(pod, name, send), []);
    },
  },
  "never a pod for a path that hangs on all of them": {
    routes: (name) => [site(name, SHORT)],
    run: async (pod, _, name) =>
      assert.equal(await everDown(pod, name, () => burst(pod, `${name}.test`, { path: "/hang" })), []),
  },
  "a slow pod only for the route with the short timeout": {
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
  test("the routes are deployed", async (pod) => {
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
    for (const each of sites)
      running.set(
        each.title,
        each.run(pod, each.apps, each.name).catch((error) => error),
      );
  });
  for (const title of Object.keys(cases))
    test(`ejection takes out ${title}`, async () => {
      const error = await running.get(title);
      if (error !== undefined) throw error;
    });

  test("an ejection causes no reload, outlives one, and is undone by a restarted agent", async (pod) => {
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
    await untilDown(pod, "last", [bad.name], async () => {});
    await pod.agent().close();
    await pod.startAgent();
    await untilDown(pod, "last", [], async () => {});
  });

  test("a TLS handshake may take more than a second", async (pod) => {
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

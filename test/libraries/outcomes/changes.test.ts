// runner: tier full
// runner: limit 300 s
/** What the live page says about routes whose responses change while their pods stay ready. */
import { once } from "node:events";
import { get } from "node:http";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { annotated } from "../../support/routes-server.ts";
import { backendRef } from "../gateway/objects.ts";
import { issue, secret, startBackend, workload } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "../lifecycle/pod.ts";
import { serving, startApps } from "../lifecycle/services.ts";
import { site } from "../routes/site.ts";
import { startTools, type Tools } from "./tools.ts";

let onHang = (): void => {};
const handle = ({ url }, response) => {
  if (url === "/hang") return (onHang(), new Promise(() => {}));
  response.statusCode = Number(url.slice(1)) || 200;
};
const web = await startBackend("web", { handle });
const [slow] = await startApps("slow", 1);
const ingress = (name: string, annotations = {}, backend = "web") => site(name, annotations, undefined, backend)[0];
function canary(name: string, annotations: object, backend: string, main = "web") {
  const copy = ingress(name, { canary: "true", ...annotations }, backend);
  return [ingress(name, {}, main), { ...copy, metadata: { ...copy.metadata, name: `${name}-canary` } }];
}
const weighted = (name: string, weights: object, more = {}) =>
  httpRoute(name, "web", {
    backendRefs: Object.entries(weights).map(([backend, weight]) => backendRef(backend, { weight })),
    ...more,
  });
const objects = [
  ["web", "next", "stuck"].flatMap((name) => workload({ ...web, name })),
  [serving("empty", []), serving("slow", [slow])],
  [ingress("lost"), ingress("found"), ingress("poll"), ingress("slow", {}, "slow")],
  secret("looping", await issue(["looping.test"])),
  annotated(
    "looping",
    { "looping.test/": "web" },
    { "https-redirect": "true" },
    { tls: [{ hosts: ["looping.test"], secretName: "looping" }] },
  ),
  ingress("upload", { "max-request-body-size": "10" }),
  ingress("stuck", { "timeout-server": "2s" }, "stuck"),
  canary("resting", { "canary-weight": "0" }, "empty"),
  canary("waiting", { "canary-weight": "20" }, "empty"),
  canary("chosen", { "canary-weight": "25", "canary-by-header": "X-Canary" }, "next"),
  canary("promoted", { "canary-weight": "100" }, "next", "empty"),
  canary("deserted", { "canary-weight": "50" }, "next", "empty"),
  [
    weighted("split", { web: 3, next: 1 }),
    weighted("half", { web: 1, empty: 1 }),
    weighted("rest", { web: 1, empty: 0 }),
  ],
  weighted("sticky", { web: 9, next: 1 }, { sessionPersistence: { type: "Cookie" } }),
];
const CLIENTS = ["127.0.1.2", "127.0.1.3", "127.0.1.4", "127.0.1.5"];

async function leave(pod: LivePod, name: string): Promise<void> {
  const logged = () => pod.log().split(`"${name}.test"`).length;
  const before = logged();
  for (const localAddress of CLIENTS) {
    const options = { host: pod.address, port: 8080, path: "/hang", localAddress, agent: false };
    const [socket] = await once(
      get({ ...options, headers: { host: `${name}.test` } }).on("error", () => {}),
      "socket",
    );
    await new Promise((resolve) => (onHang = resolve));
    socket.resetAndDestroy();
  }
  await eventually("the requests have ended", () => logged() >= before + CLIENTS.length);
}

function addStatuses(minutes): object {
  const totals = {};
  for (const [label, count] of minutes.flatMap(({ statuses = {} }) => Object.entries(statuses))) {
    totals[label] = (totals[label] ?? 0) + count;
  }
  return totals;
}

podSuite("routes whose responses change", {}, (test, testOn34) => {
  let tools: Tools;

  test("a route shows its weights, and only a backend that gets requests can fail it", async (pod) => {
    await pod.deploy(...objects);
    tools = await startTools(pod);
    const expected = {
      "resting.test": "healthy 100 0",
      "waiting.test": "warning CanaryWithoutEndpoints 80 20",
      "chosen.test": "healthy 75 25",
      "promoted.test": "healthy 0 100",
      "deserted.test": "failing NoEndpoints 50 50",
      "split.gateway.test": "healthy 75 25",
      "half.gateway.test": "failing NoEndpoints 50 50",
      "rest.gateway.test": "healthy",
      "sticky.gateway.test": "healthy 90 10",
    };
    for (const [host, verdict] of Object.entries(expected)) {
      for (let count = 0; count < (verdict.startsWith("failing") ? 0 : 20); count++) {
        assert.is((await pod.get(host)).status, 200, host);
      }
    }
    await tools.poll();
    const actual = {};
    for (const host of Object.keys(expected)) {
      const { health, findings, backends } = await tools.route(host);
      const weights = backends.flatMap(({ percent }) => percent ?? []).filter(() => backends.length > 1);
      actual[host] = [health, ...findings.map(({ code }) => code), ...weights].join(" ");
    }
    assert.equal(actual, expected);
  });

  test("slow responses and rejected uploads are shown, and are no finding", async (pod) => {
    slow.delayMs = 300;
    await pod.get("slow.test");
    for (const path of ["/", "/", "/302", "/404"]) await pod.get("upload.test", { path });
    for (let count = 0; count < 3; count++) {
      await pod.get("upload.test", { method: "POST", body: "more than ten bytes" });
    }
    await tools.poll();
    const upload = await tools.route("upload.test");
    assert.equal(addStatuses(upload.minutes), { "2xx or 3xx": 3, 404: 1, "413 (body_size)": 3 });
    assert.ok(upload.backends[0].otherRoutes > 0);
    const { minutes, otherRoutes } = await eventually("the backend is read", async () => {
      await pod.get("slow.test");
      await tools.poll();
      return (await tools.route("slow.test")).backends.find((backend) => backend.minutes.at(-1).requests > 0);
    });
    const { averageMs, longestMs, statuses } = minutes.at(-1);
    assert.equal(
      [averageMs >= 290, longestMs >= averageMs, Object.keys(statuses), otherRoutes],
      [true, true, ["2xx"], 0],
    );
    for (const name of ["slow", "upload"]) assert.is(await tools.verdict(`${name}.test`), "healthy");
  });

  test("minutes of only 404 or the HTTPS redirect are a warning for a route that worked", async (pod) => {
    await pod.get("lost.test");
    await pod.get("looping.test", { tls: {}, port: 8443 });
    await tools.poll();
    for (let minute = 0; minute < 5; minute++) {
      assert.is(await tools.verdict("lost.test"), "healthy");
      for (const name of ["lost", "looping", "found"]) await pod.get(`${name}.test`, { path: "/404" });
      await pod.get("found.test");
      await tools.poll(60_000);
    }
    assert.match(
      await tools.verdict("lost.test"),
      /^warning OnlyNotFound: All 5 recent requests got 404 from the pods/,
    );
    assert.match(await tools.verdict("looping.test"), /^warning OnlyRedirects: All 5 .* the redirect to HTTPS/);
    assert.is(await tools.verdict("found.test"), "healthy");
  });

  // Older versions do not notice that a waiting client has left.
  testOn34("a long poll whose clients leave fails only once no poll completes", async (pod) => {
    for (const round of [1, 2]) {
      await pod.get("poll.test");
      await tools.poll(round * 5_000);
      await leave(pod, "poll");
      await tools.poll(20_000);
      assert.is(await tools.verdict("poll.test"), "healthy");
    }
    await leave(pod, "poll");
    await tools.poll(90_000);
    assert.match(await tools.verdict("poll.test"), /^failing RequestsUnanswered: 8 of 8 /);
  });

  test("pods that hang are one finding, whether their clients leave or time out", async (pod) => {
    try {
      await leave(pod, "stuck");
      await leave(pod, "stuck");
      await Promise.all(CLIENTS.map((from) => pod.get("stuck.test", { from, path: "/hang" })));
      await tools.poll();
      const { findings } = await tools.page.get("health");
      assert.equal(
        findings.filter(({ object }) => object.endsWith("/stuck")).map(({ code }) => code),
        ["ResponseTimeout"],
      );
    } finally {
      await tools.close();
    }
  });
});

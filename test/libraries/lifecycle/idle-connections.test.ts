// runner: tier full
// runner: limit 300 s
/** Idle keep-alive connections, across a reload and when the pod terminates. */
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { agentPaths } from "../../../src/agent/index.ts";
import { drain } from "../../../src/agent/lifecycle/drain.ts";
import { masterProcesses } from "../../../src/adapters/haproxy/index.ts";
import { until } from "../../support/poll.ts";
import { scaled } from "../../support/time-factor.ts";
import { ingress, startGrpcAuth } from "../harness/index.ts";
import { keepAlive, reload } from "./keep-alive.ts";
import { httpRoute, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [app, auth] = await startApps("app", 2);
const grpcAuth = await startGrpcAuth("grpc-auth", () => ({}));
const HOSTS = ["site.test", "site.gateway.test"];
const annotate = (name: string, annotations: object) => ingress(name, { [`${name}.test/`]: "app" }, {}, annotations);
const objects = [
  serving("app", [app]),
  serving("auth", [auth]),
  annotate("site", {}),
  annotate("login", { "haproxy-haptic.org/auth-url": "http://auth.default.svc.cluster.local/check" }),
  httpRoute("site", "app"),
  // A deadline over several attempts needs an internal relay.
  httpRoute("relayed", "app", { retry: { attempts: 2 }, timeouts: { request: "30s" } }),
];

const LAST_RESPONSE = { status: 200, reused: true, connection: "close" };

podSuite("idle connections", { extraContext: { timeouts: { httpKeepAlive: "10m" } } }, (test) => {
  test("after a reload, idle connections are closed soon, but no request or stream is lost", async (pod) => {
    await pod.deploy(...objects);
    const stream = await pod.openStream("site.test");
    const withStream = await keepAlive(pod, "login.test");
    await reload(pod);
    const idle = await Promise.all(HOSTS.map((host) => keepAlive(pod, host)));
    const active = await keepAlive(pod, "login.test");
    await reload(pod);
    assert.equal(await active.get(), LAST_RESPONSE);
    await until("the idle connections are closed", () => idle.every(({ isClosed }) => isClosed), {
      deadlineMs: 60_000,
    });
    assert.ok(await stream.isOpen());
    assert.equal(await withStream.get(), LAST_RESPONSE);
    stream.close();
    const { masterSocket } = agentPaths({ baseDir: pod.baseDir });
    await until(
      "only one worker is left",
      async () => (await masterProcesses(masterSocket, scaled(5_000))).length === 2,
      60_000,
    );
    assert.is(await pod.outcome("site.test"), "app-1");
  });

  test("after a reload removes a route's auth-url, a request on a keep-alive connection to the old HAProxy process gets 503", async (pod) => {
    const urls = { http: "http://former.default.svc/check", grpc: "grpc://former-grpc.default.svc" };
    const names = Object.keys(urls);
    const guarded = names.map((name) => annotate(name, { "haproxy-haptic.org/auth-url": urls[name] }));
    await pod.deploy(serving("former", [auth]), serving("former-grpc", [grpcAuth]), ...guarded);
    const clients = await Promise.all(names.map((name) => keepAlive(pod, `${name}.test`)));
    await reload(pod, ...names.map((name) => annotate(name, {})));
    for (const client of clients) assert.equal(await client.get(), { ...LAST_RESPONSE, status: 503 });
    for (const name of names) assert.is(await pod.outcome(`${name}.test`), "app-1");
    await until("the reason is logged", () => readFileSync(pod.logFile, "utf8").includes('"worker_replaced"'));
  });

  test("a drain closes a keep-alive connection whose requests keep opening internal connections", async (pod) => {
    const client = await keepAlive(pod, "login.test");
    let end;
    const options = { ...agentPaths({ baseDir: pod.baseDir }), quietMs: 2_000, limitMs: 20_000, ignoredFrontends: [] };
    const drained = drain(options);
    void drained.then((result) => (end = result.end));
    let response;
    do response = await sleep(100).then(() => client.get());
    while (response.connection !== "close" && end === undefined);
    assert.equal(response, LAST_RESPONSE);
    const { came } = await drained;
    assert.is(end, "quiet", `${came} connections came, and these are open:\n${await pod.runtime("show fd")}`);
    // A new worker is not draining.
    await reload(pod);
  });

  test("a terminating HAProxy pod serves a last request on each keep-alive connection before its drain ends", async (pod) => {
    const clients = await Promise.all(["login.test", "relayed.gateway.test"].map((host) => keepAlive(pod, host)));
    const stream = await pod.openStream("site.test");
    let isDrained = false;
    const options = { ...agentPaths({ baseDir: pod.baseDir }), quietMs: 300, limitMs: 120_000, ignoredFrontends: [] };
    const drained = drain(options).finally(() => (isDrained = true));
    await until("the drain waits for idle connections", async () =>
      (await pod.runtime("get var proc.haptic.closing")).includes("<1>"),
    );
    for (const client of clients) {
      await sleep(600);
      assert.not.ok(isDrained);
      assert.equal(await client.get(), LAST_RESPONSE);
    }
    assert.is((await drained).end, "quiet");
    pod.haproxy().kill("SIGUSR1");
    await until("HAProxy has stopped listening", () =>
      pod.outcome("site.test").then(
        () => false,
        () => true,
      ),
    );
    assert.ok(await stream.isOpen());
    stream.close();
  });
});

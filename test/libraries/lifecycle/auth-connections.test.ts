// runner: limit 400 s
/**
 * Auth requests reuse connections, and each client still gets its own verdict.
 *
 * The service is slow, closes connections, and sends late, chunked or surplus bytes; add another way to `MODES` in
 * `unruly-auth.ts`. gRPC calls and error pages run at the same time. CI has one reload, and the full tier four on each
 * HAProxy version.
 */
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { agentPaths } from "../../../src/agent/index.ts";
import { masterProcesses } from "../../../src/adapters/haproxy/index.ts";
import { masterCommand } from "../../../src/adapters/haproxy/runtime/master.ts";
import { until } from "../../support/poll.ts";
import { isFullTier } from "../../support/tier.ts";
import { scaled } from "../../support/time-factor.ts";
import { native } from "../annotations/fixtures.ts";
import { backendRef, filter } from "../gateway/objects.ts";
import { ingress, startBackend, startGrpcAuth, workload } from "../harness/index.ts";
import { keepAlive, reload } from "./keep-alive.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { MODES, startUnrulyAuth } from "./unruly-auth.ts";

const app = await startBackend("app");
const auth = await startUnrulyAuth("auth");
const grpcAuth = await startGrpcAuth("grpc-auth", (request) => {
  const user = /member-\d+/.exec(request)?.[0];
  return user && { "x-user": user };
});
const pages = await startBackend("pages", { handle: ({ headers }, page) => page.end(headers["x-original-uri"]) });

/** A `maxconn` of 512 allows 256 subrequests, and a quarter of them for one service. */
const SERVICE_LIMIT = 64;
const POSTED = ["a", "b", "c", "d"].map((name) => `post-${name}`);
const NAMED = "http://auth.default.svc/check";
const guarded = (name: string, url: string, more = {}) =>
  ingress(
    name,
    { [`${name}.test/`]: "app" },
    {},
    native({ "auth-url": url, "auth-headers-succeed": "X-User", ...more }),
  );
const filtered = (name: string, service: string, settings: object) =>
  httpRoute(name, "app", { filters: [filter("ExternalAuth", { backendRef: backendRef(service), ...settings })] });

const objects = [
  [app, auth, grpcAuth, pages].map((each) => workload(each)),
  ingress("open", { "open.test/": "app" }),
  guarded("named", NAMED),
  guarded("own-host", "https://$host/oauth2/auth"),
  guarded("office", "https://$host/oauth2/auth"),
  guarded("grpc", "grpc://grpc-auth.default.svc"),
  guarded("paged", NAMED, { "custom-errors": "401", "default-backend": "pages" }),
  guarded("closes", NAMED, { "auth-headers-configmap": "closes" }),
  guarded("all", NAMED, { "auth-headers-succeed": "*" }),
  {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "closes", namespace: "default" },
    data: { Connection: "close" },
  },
  ingress("oauth2", { "own-host.test/oauth2": "auth" }),
  ingress("office-oauth2", { "office.test/oauth2": "auth" }, {}, native({ "allowlist-source-range": "127.0.89.1" })),
  filtered("http", "auth", {
    protocol: "HTTP",
    http: { allowedHeaders: ["X-Token", "X-Mode"], allowedResponseHeaders: ["X-User"] },
  }),
  filtered("grpc", "grpc-auth", { protocol: "GRPC", grpc: {} }),
  POSTED.map((name) => [workload({ ...auth, name }), guarded(name, `http://${name}/`, { "auth-method": "POST" })]),
].flat(Infinity);
const HTTP_HOSTS = ["named.test", "own-host.test", "http.gateway.test"];
const ALL_HOSTS = [...HTTP_HOSTS, "grpc.test", "grpc.gateway.test", "paged.test"];

/** Counts Lua's garbage collections with a finalizer that renews itself. */
const snippets = {
  "global-settings-900-collections": `{%- import "util-lua" for LoadLua -%}
{{- LoadLua("collections.lua", render "collections.lua") -}}`,
  "collections.lua": `local count, counter = 0, {}
function counter.__gc() count = count + 1; setmetatable({}, counter) end
setmetatable({}, counter)
core.register_fetches("collections", function() return count end)`,
  "frontend-filters-900-collections": "    http-after-response set-header x-collections %[thread]:%[lua.collections]",
};

let users = 0;

/** Sends a request of a new user, and fails unless the answer is that user's. */
async function assertOwnVerdict(pod: LivePod, host: string, mode = "plain", isMember = users % 2 === 0) {
  const user = `${isMember ? "member" : "stranger"}-${users++}`;
  const response = await pod.get(host, { path: `/${user}`, headers: { "x-token": user, "x-mode": mode } });
  const { status, echo, headers, body } = response;
  if (isMember) assert.equal([host, mode, status, echo?.headers["x-user"]], [host, mode, 200, user]);
  else if (host.startsWith("grpc")) assert.equal([host, status], [host, 403]);
  else assert.equal([host, mode, status, headers["www-authenticate"]], [host, mode, 401, `Token ${user}`]);
  if (!isMember && host === "paged.test") assert.is(body, `/${user}`);
  return response;
}

async function repeat(count: number, run: (index: number) => Promise<unknown>): Promise<void> {
  for (let index = 0; index < count; index++) await run(index);
}

/** Leaves idle sockets in both threads' pools, and idle connections to the service. */
const warmUp = (pod: LivePod, host = "named.test") => repeat(10, () => assertOwnVerdict(pod, host));

/** A column of the internal frontend's statistics. */
async function frontendStat(pod: LivePod, column: string): Promise<number> {
  const [names, values] = (await pod.runtime("show stat annotation-subrequests 1 -1")).split("\n");
  return Number(values.split(",")[names.split(",").indexOf(column)]);
}

const untilStopping = (pod: LivePod, pid: string) =>
  until("the old worker is stopping", async () => {
    const { masterSocket } = agentPaths({ baseDir: pod.baseDir });
    return (await masterCommand(masterSocket, `@!${pid} show info`, scaled(5_000))).includes("Stopping: 1");
  });

const untilOneWorker = (pod: LivePod) =>
  until(
    "only one worker is left",
    async () => (await masterProcesses(agentPaths({ baseDir: pod.baseDir }).masterSocket, scaled(5_000))).length === 2,
    60_000,
  );

podSuite("auth connections", { extraContext: { maxconn: 512, threads: 2 }, snippets }, (test) => {
  test("requests reuse the service's connections in every form, also if its body is late", async (pod) => {
    // The service has also served the previous version's pod.
    auth.connections.length = 0;
    await pod.deploy(...objects);
    for (const host of HTTP_HOSTS) {
      for (const mode of ["plain", "late body", "chunks"]) {
        await warmUp(pod, host);
        const before = auth.connections.length;
        await repeat(40, () => assertOwnVerdict(pod, host, mode));
        const opened = auth.connections.length - before;
        assert.ok(opened <= 10, `${host}, ${mode}: ${opened} new connections`);
      }
    }
  });

  test("a verdict does not wait for a body that never ends, whose socket is then closed", async (pod, version) => {
    for (const host of HTTP_HOSTS) await repeat(2, () => assertOwnVerdict(pod, host, "endless body", true));
    await warmUp(pod);
    const sockets = auth.connectionsWith("endless body").map(({ socket }) => socket);
    // Older versions do not pass a client's close on.
    if (version !== "3.4") for (const socket of sockets) socket.destroy();
    await until("the service's connections are closed", () => sockets.every((socket) => socket.closed));
  });

  test("a connection that carried NTLM or Negotiate serves no other request", async (pod) => {
    const logins = [
      { authorization: "NTLM member-ntlm" },
      { authorization: "negotiate member-kerberos" },
      { "proxy-authorization": "Negotiate member-proxy" },
      { "x-mode": "challenge" },
    ];
    for (const host of ["named.test", "own-host.test"]) {
      for (const headers of logins) {
        await warmUp(pod, host);
        const login = `login-${users++}-`;
        const { status } = await pod.get(host, { headers: { ...headers, "x-token": login } });
        assert.is(status, headers["x-mode"] ? 401 : 200);
        await warmUp(pod, host);
        const [{ requests, socket }] = auth.connectionsWith(login);
        assert.match(requests.at(headers["x-mode"] ? -1 : 0), login);
        assert.match(requests.at(-1), login);
        await until("the connection is closed", () => socket.closed);
      }
    }
  });

  test("an auth request gets no connection that a client's own request to the service has used", async (pod) => {
    const headers = { authorization: "Negotiate member-direct" };
    const direct = Array.from({ length: 8 }, () => pod.outcome("own-host.test", { path: "/oauth2/start", headers }));
    assert.equal([...new Set(await Promise.all(direct))], [200]);
    await repeat(3, () => warmUp(pod, "own-host.test"));
    const shared = auth.connectionsWith("/oauth2/start").filter(({ requests }) => requests.join().includes("x-token"));
    assert.is(shared.length, 0);
  });

  test("a route that sends Connection: close shares no connection, so even a late response reaches nobody", async (pod) => {
    await warmUp(pod);
    await repeat(10, () => assertOwnVerdict(pod, "closes.test", "late surplus response"));
    await warmUp(pod);
    const counts = auth.connectionsWith("late surplus response").map(({ requests }) => requests.length);
    assert.equal(counts, Array(10).fill(1));
  });

  test("the route of $host sees each client's own address on a reused socket", async (pod) => {
    await repeat(12, async (index) => {
      const options = { from: `127.0.89.${1 + (index % 3)}`, headers: { "x-token": "member" } };
      assert.is((await pod.get("office.test", options)).status, index % 3 === 0 ? 200 : 403);
    });
  });

  test("the frontend's Keep-Alive header reaches neither the service nor the pod", async (pod) => {
    await warmUp(pod, "all.test");
    const { echo } = await assertOwnVerdict(pod, "all.test", "plain", true);
    assert.equal([echo.headers["keep-alive"], auth.connectionsWith("\nkeep-alive").length], [undefined, 0]);
  });

  test("a POST takes a new socket, and is not repeated", async (pod) => {
    await warmUp(pod);
    const before = await frontendStat(pod, "conn_tot");
    await repeat(5, () => assertOwnVerdict(pod, "post-a.test"));
    assert.is(await frontendStat(pod, "conn_tot"), before + 5);
    const headers = { "x-token": "member-once", "x-mode": "held" };
    const outcome = pod.outcome("post-a.test", { headers });
    await until("the service has the request", () => auth.held.length === 1);
    auth.connectionsWith("member-once")[0].socket.destroy();
    assert.equal([await outcome, auth.held.splice(0).length], [500, 1]);
  });

  test("the answer for a client that has left reaches no other, and its request does not skip the check", async (pod) => {
    await warmUp(pod);
    const request = "GET /gone HTTP/1.1\r\nhost: named.test\r\nx-token: stranger-gone\r\nx-mode: held\r\n\r\n";
    const clients = Array.from({ length: 6 }, () => connect(8080, pod.address).on("error", () => {}));
    for (const client of clients) client.write(request);
    await until("the service has the requests", () => auth.held.length === clients.length);
    for (const [index, client] of clients.entries()) {
      if (index % 2 === 0) client.resetAndDestroy();
      else client.resume().end();
    }
    await warmUp(pod);
    auth.release();
    await warmUp(pod);
    await until("the clients' connections are closed", () => clients.every((client) => client.closed));
    assert.is(app.requests.filter(({ url }) => url === "/gone").length, 0);
  });

  test("each service keeps its limit, and idle sockets take none of the frontend's room", async (pod) => {
    const headers = { "x-token": "member", "x-mode": "held" };
    /** Fills the limits of the hosts' services, and runs `meanwhile` until they are full. */
    async function whileFull(hosts: string[], meanwhile: () => Promise<void>): Promise<void> {
      const waiting = hosts.flatMap((host) =>
        Array.from({ length: SERVICE_LIMIT }, () => pod.outcome(host, { headers })),
      );
      const outcomes = Promise.allSettled(waiting);
      try {
        await until(
          () => `the services have ${waiting.length} requests, not ${auth.held.length}`,
          () => meanwhile().then(() => auth.held.length === waiting.length),
        );
        assert.equal([hosts[0], await pod.outcome(hosts[0], { headers: { "x-token": "member" } })], [hosts[0], 500]);
      } finally {
        auth.release();
      }
      assert.equal([...new Set((await outcomes).map(({ value }) => value))], ["app"]);
    }
    await warmUp(pod);
    for (const host of HTTP_HOSTS) await whileFull([host], async () => {});
    // The other requests keep sockets in the pool.
    await whileFull(
      POSTED.map((name) => `${name}.test`),
      () => warmUp(pod),
    );
  });

  test("opening and closing pooled sockets causes no full garbage collections", async (pod) => {
    const counts = new Set();
    await repeat(60, async (index) => {
      const { headers } = await assertOwnVerdict(pod, "named.test", index % 3 === 0 ? "large body" : "plain");
      counts.add(headers["x-collections"]);
    });
    assert.ok(counts.size < 20, [...counts].join(" "));
  });

  test("a pod that drains keeps no sockets, which would count as idle clients", async (pod) => {
    await pod.runtime("experimental-mode on; set var proc.haptic.closing bool(true)");
    await until("the idle ones are closed", () =>
      warmUp(pod).then(async () => (await frontendStat(pod, "scur")) === 0),
    );
    await pod.runtime("experimental-mode on; set var proc.haptic.closing bool(false)");
  });

  test("an old worker keeps no socket that its successor has accepted, and exits by itself", async (pod) => {
    const hosts = Array(6).fill("own-host.test");
    const clients = await Promise.all(hosts.map((host) => keepAlive(pod, host, { firstHost: "open.test" })));
    await warmUp(pod);
    const oldPid = await pod.workerPid();
    await reload(pod);
    // Until the old worker has handled its signal, it accepts sockets too.
    await untilStopping(pod, oldPid);
    for (const client of clients) assert.is((await client.send({ headers: { "x-token": "member" } })).status, 200);
    assert.is(await frontendStat(pod, "conn_tot"), clients.length);
    await untilOneWorker(pod);
    assert.not.match(pod.log(), "agent.old_worker_stopped");
  });

  test("concurrent clients get their own verdict and identity from an unruly service, also during reloads", async (pod) => {
    const modes = Object.keys(MODES);
    const start = pod.log().length;
    let sent = 0;
    let isOver = false;
    const clients = Promise.all(
      Array.from({ length: 12 }, async () => {
        while (!isOver) {
          // Every mode meets every host and both verdicts.
          const turn = sent++;
          const mode = modes[turn % modes.length];
          const round = Math.floor(turn / modes.length);
          await assertOwnVerdict(pod, ALL_HOSTS[(turn + (round >> 1)) % ALL_HOSTS.length], mode, round % 2 === 0);
        }
      }),
    ).finally(() => (isOver = true));
    const reloads = repeat(isFullTier ? 4 : 1, async (index) => {
      await until("requests have been sent", () => isOver || sent > (index + 1) * 400, 60_000);
      // A reload signals every old worker again. One that is just exiting has no handler left, and ends with code 138.
      await untilOneWorker(pod);
      await reload(pod);
      const enough = sent + 200;
      await until("more have been sent", () => isOver || sent > enough, 60_000);
    }).finally(() => (isOver = true));
    await Promise.all([clients, reloads]);
    await untilOneWorker(pod);
    // HAProxy 3.4 ends the action of a client that has left, and logs it.
    const earlier = pod
      .log()
      .slice(0, start)
      .replaceAll(/.*unable to yield.*/g, "");
    assert.equal((earlier + pod.log().slice(start)).match(/.*(Lua (function|task)|exited with code [1-9]).*/g), null);
  });

  if (isFullTier) {
    test("a reused socket gives the service 10 s. After that, the request is not repeated and its answer reaches no other", async (pod) => {
      await warmUp(pod);
      await sleep(1_500);
      const inTime = assertOwnVerdict(pod, "named.test", "held", true);
      await sleep(8_800);
      auth.release();
      await inTime;
      await warmUp(pod);
      assert.is(await pod.outcome("named.test", { headers: { "x-token": "member-late", "x-mode": "held" } }), 500);
      assert.is(auth.held.length, 1);
      auth.release();
      await warmUp(pod);
    });
  }
});

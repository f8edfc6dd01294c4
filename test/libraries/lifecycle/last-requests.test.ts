// runner: tier ci
// runner: limit 600 s
/** An idle connection's last request to an old worker, after its route's backend or pods have changed. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { until } from "../../support/poll.ts";
import { isFullTier } from "../../support/tier.ts";
import { native, nginx } from "../annotations/fixtures.ts";
import { caBundle, resource } from "../gateway/objects.ts";
import { ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { keepAlive, reload } from "./keep-alive.ts";
import { httpRoute, podSuite } from "./pod.ts";
import { serving, startApp, startApps, startBlackHole } from "./services.ts";

const [app, blue, green, errors] = await startApps("app", 4);
const PAGES = { "default-backend": "errors", "custom-errors": "404" };
const DEADLINE = { retry: { attempts: 2 }, timeouts: { request: "30s" } };

const routesTo = (service, more = {}) => {
  const site = (name, metadata, spec = {}) => ingress(name, { [`${name}.test/`]: service }, spec, metadata);
  const tls = { tls: [{ secretName: "default-certificate" }] };
  return [
    site("plain", native({ "https-redirect": "false", ...more }), tls),
    site("pages", native({ "https-redirect": "false", ...PAGES, ...more }), tls),
    site("cached", native({ "cache-enable": "true", "cache-ttl": "600", ...more })),
    site("upload", { ...nginx({ "proxy-body-size": "100k", "proxy-request-buffering": "off" }), ...native(more) }),
    site("tiny", nginx({ "proxy-body-size": "10", "proxy-request-buffering": "off" })),
    httpRoute("plain", service),
    httpRoute("deadline", service, DEADLINE),
  ];
};
const objects = [
  secret("default-certificate", await issue(["plain.test", "pages.test"])),
  [serving("app", [app]), serving("blue", [blue]), serving("green", [green]), serving("errors", [errors])].flat(),
  // This shard passes its health check but stores nothing, so cached routes take the hop for a failed lookup.
  serving("haptic-cache", [app]),
  ingress("other", { "other.test/": "app" }),
  httpRoute("other", "app"),
  routesTo("blue"),
];

const DIRECT = {
  Ingress: { host: "plain.test" },
  "Ingress with TLS": { host: "plain.test", tls: true },
  POST: { host: "plain.test", body: "order" },
  HTTPRoute: { host: "plain.gateway.test" },
};
const HOPS = {
  "error pages": { host: "pages.test" },
  cache: { host: "cached.test" },
  "counted upload": { host: "upload.test", body: "order" },
  deadline: { host: "deadline.gateway.test" },
};
const ALL = { ...DIRECT, ...HOPS, "error pages with TLS": { host: "pages.test", tls: true } };
const LARGE = { host: "upload.test", body: "x".repeat(30_000) };
const RELOADS = isFullTier ? 20 : 3;
const RETRY = "503, retry after 0";
const each = (requests, outcome) => Object.fromEntries(Object.keys(requests).map((name) => [name, outcome]));

function describe({ status, headers, body }) {
  if (headers["retry-after"]) return `${status}, retry after ${headers["retry-after"]}`;
  return body.startsWith("{") ? `${status} ${JSON.parse(body).service}` : `${status}`;
}

/** Opens a connection for each request and makes the change. Returns the old worker's and the new worker's answers. */
async function across(pod, requests, change) {
  // The stream keeps the agent from stopping the old worker.
  const stream = await pod.openStream("other.test");
  const clients = new Map();
  for (const [name, { host, tls }] of Object.entries(requests)) {
    clients.set(name, await keepAlive(pod, host, { tls, firstHost: tls ? host : host.replace(/^\w+/, "other") }));
  }
  await change();
  const last = {};
  const next = {};
  await Promise.all(
    [...clients].map(async ([name, client]) => {
      last[name] = await client.send(requests[name]).then(
        (response) => (response.reused ? describe(response) : "sent to the new worker"),
        (error) => error.code,
      );
      next[name] = describe(await client.send(requests[name]));
    }),
  );
  assert.ok(await stream.isOpen());
  stream.close();
  return { last, next };
}

/**
 * Stops a pod, and waits until HAProxy has dropped its idle connections to it. If a request reused one, HAProxy would
 * pass the close on to the client instead of responding.
 */
async function stopListening(stopped) {
  stopped.refuse();
  const filter = ["state", "established", "state", "close-wait", "dst", `${stopped.address}:${stopped.port}`];
  await until("no connection leads to the pod", () => execFileSync("ss", ["-Htn", ...filter]).length === 0);
}

process.env["HAPTIC_CACHE_TOKEN"] = "t0ken";
const extraContext = { sharedCache: { enabled: true }, timeouts: { connect: "300ms", httpKeepAlive: "10m" } };

podSuite("last requests", { libraries: ["nginx-ingress"], extraContext }, (test) => {
  test("a reload that moves routes to another Service loses no request", async (pod) => {
    await pod.deploy(...objects);
    const answers = await across(pod, ALL, () => reload(pod, routesTo("green")));
    assert.equal(answers, { last: each(ALL, "200 app-2"), next: each(ALL, "200 app-3") });
  });

  test("a backend setting that changes after a reload loses no request", async (pod) => {
    await pod.deploy(...objects);
    const { last } = await across(pod, ALL, async () => {
      await reload(pod);
      await reload(pod, routesTo("blue", { affinity: "cookie" }));
    });
    assert.equal(last, each(ALL, "200 app-2"));
  });

  test("a route keeps its error page and its body limit during another route's reload", async (pod) => {
    await pod.deploy(...objects);
    const requests = { page: HOPS["error pages"], large: LARGE, excess: { host: "tiny.test", body: "x".repeat(11) } };
    blue.status = 404;
    const { last } = await across(pod, requests, () => reload(pod)).finally(() => (blue.status = 200));
    assert.equal(last, { page: "404 app-4", large: "404 app-2", excess: "413" });
  });

  test("without the hop, a pod's error stays hidden and no uncounted body reaches a pod", async (pod) => {
    await pod.deploy(...objects);
    const requests = { page: HOPS["error pages"], large: LARGE, excess: { host: "tiny.test", body: "x".repeat(11) } };
    blue.status = 404;
    const answers = await across(pod, requests, () => reload(pod, routesTo("green"))).finally(
      () => (blue.status = 200),
    );
    assert.equal(answers.last, { page: "404", large: RETRY, excess: RETRY });
    assert.equal(answers.next, { page: "200 app-3", large: "200 app-3", excess: "413" });
  });

  test("a Service's first pod is not reached without the guard that came with it", async (pod) => {
    await pod.deploy(...objects, serving("blue", []));
    const guarded = routesTo("blue", { "allowlist-source-range": "192.0.2.1" });
    const { last, next } = await across(pod, HOPS, () => reload(pod, guarded, serving("blue", [green])));
    assert.equal(last, { ...each(HOPS, RETRY), "error pages": "200 app-4" });
    assert.equal(next, { ...each(HOPS, "403"), deadline: "200 app-3" });
  });

  test("replaced pods serve the last requests for as long as they listen", async (pod) => {
    await pod.deploy(...objects);
    const answers = await across(pod, ALL, async () => {
      await reload(pod);
      assert.is(await pod.deploy(serving("blue", [green])), "runtime");
    });
    assert.equal(answers, { last: each(ALL, "200 app-2"), next: each(ALL, "200 app-3") });
  });

  const replaceAndStop = (pod, stop) =>
    across(pod, ALL, async () => {
      await reload(pod);
      assert.is(await pod.deploy(serving("blue", [green])), "runtime");
      await stop();
    }).finally(() => blue.recover());

  test("if all replaced pods refuse connections, the client is told to retry, which succeeds", async (pod) => {
    await pod.deploy(...objects);
    const logged = () => readFileSync(pod.logFile, "utf8").split('"worker_replaced"').length;
    const before = logged();
    assert.equal(await replaceAndStop(pod, () => stopListening(blue)), {
      last: each(ALL, RETRY),
      next: each(ALL, "200 app-3"),
    });
    await until("each reason is logged", () => logged() === before + Object.keys(ALL).length);
  });

  test("if all replaced pods are unreachable, the connection closes, and a retry succeeds", async (pod) => {
    await pod.deploy(...objects);
    const answers = await replaceAndStop(pod, () => startBlackHole(blue));
    assert.equal(answers, { last: each(ALL, "ECONNRESET"), next: each(ALL, "200 app-3") });
  });

  test("a pod that is added with a guard gets no last request", async (pod) => {
    await pod.deploy(...objects);
    const guarded = routesTo("blue", { "allowlist-source-range": "192.0.2.1" });
    const { last } = await across(pod, ALL, () => reload(pod, guarded, serving("blue", [blue, green])));
    assert.equal(last, each(ALL, "200 app-2"));
  });

  test("a route keeps its hop when its Service shrinks, or has 1,000 unchanged pods", async (pod) => {
    const requests = { large: LARGE };
    await pod.deploy(...objects, serving("blue", [blue, green]));
    const shrunk = await across(pod, requests, () => reload(pod, serving("blue", [green])));
    assert.equal(shrunk.last, { large: "200 app-3" });
    const { port } = await startApp("many", "0.0.0.0", 0);
    const many = Array.from({ length: 1_001 }, (_, i) => ({
      name: `many-${i}`,
      address: `127.78.${i >> 7}.${1 + (i % 128)}`,
      port,
    }));
    await pod.deploy(serving("blue", many.slice(1)));
    assert.equal((await across(pod, requests, () => reload(pod))).last, { large: "200 many" });
    const changed = await across(pod, requests, () => reload(pod, serving("blue", many.slice(0, -1))));
    assert.equal(changed.last, { large: RETRY });
  });

  test("a route that verifies subjectAltNames is served until its pods are new", async (pod) => {
    const authority = await createAuthority("pods", new Date());
    const { certificate: cert, key } = await authority.issue(["pod.test", "alias.test"], "server");
    const startPods = async () => workload(await startBackend("named", { tls: { cert, key } }));
    const policy = resource("BackendTLSPolicy", "named", {
      targetRefs: [{ group: "", kind: "Service", name: "named" }],
      validation: {
        hostname: "pod.test",
        subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }],
        caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "pods" }],
      },
    });
    const routes = [httpRoute("named", "named"), httpRoute("both", "named", DEADLINE)];
    await pod.deploy(...objects, routes, policy, caBundle("pods", authority.certificate), await startPods());
    const requests = { alone: { host: "named.gateway.test" }, "with a deadline": { host: "both.gateway.test" } };
    assert.equal((await across(pod, requests, () => reload(pod))).last, each(requests, "200 named"));
    const answers = await across(pod, requests, async () => reload(pod, await startPods()));
    assert.equal(answers, { last: each(requests, RETRY), next: each(requests, "200 named") });
  });

  test("busy routes with hops lose no request to other routes' reloads", async (pod) => {
    await pod.deploy(...objects);
    const outcomes = new Set();
    let isDone = false;
    const run = async ([name, request]) => {
      const client = await keepAlive(pod, request.host);
      do outcomes.add(`${name}: ${await client.send(request).then(describe, (error) => error.code)}`);
      while (!isDone);
    };
    const clients = Object.entries(HOPS).flatMap((entry) => Array.from({ length: 4 }, () => run(entry)));
    try {
      for (let count = 0; count < RELOADS; count++) await reload(pod);
    } finally {
      isDone = true;
      await Promise.all(clients);
    }
    assert.equal(
      [...outcomes].sort(),
      Object.keys(HOPS)
        .map((name) => `${name}: 200 app-2`)
        .sort(),
    );
  });

  test("a pod's own 503 and the current worker's invite no retry", async (pod) => {
    await pod.deploy(...objects);
    blue.status = 503;
    const requests = { Ingress: DIRECT.Ingress };
    const { last } = await across(pod, requests, () => reload(pod)).finally(() => (blue.status = 200));
    assert.equal(last, { Ingress: "503 app-2" });
    await pod.deploy(serving("blue", []));
    assert.is(describe(await pod.get("plain.test")), "503");
  });
});

const limited = (service: string) => [
  ingress("default", { "default.test/": service }),
  ingress("own", { "own.test/": service }, {}, native({ "max-request-body-size": "100k" })),
  ingress("lua", { "lua.test/": service }, {}, native({ "max-request-body-size": "100k", "allowed-methods": "POST" })),
  ingress("nginx", { "nginx.test/": service }, {}, nginx({ "proxy-request-buffering": "off" })),
  httpRoute("default", service),
];
const withDefault = { ...extraContext, sharedCache: {}, routeDefaults: { "max-request-body-size": "100k" } };

podSuite("last uploads", { libraries: ["nginx-ingress"], extraContext: withDefault }, (test) => {
  test("without the hop, only an upload that nothing but routeDefaults limits is served uncounted", async (pod) => {
    const apps = [serving("app", [app]), serving("blue", [blue]), serving("green", [green])].flat();
    await pod.deploy(apps, ingress("other", { "other.test/": "app" }), httpRoute("other", "app"), limited("blue"));
    const upload = (name: string) => ({ host: `${name}.test`, body: "x".repeat(110_000), headers: { "x-read": "1" } });
    const passing = { Ingress: upload("default"), HTTPRoute: upload("default.gateway") };
    const refused = { own: upload("own"), "own, in Lua": upload("lua"), "ingress-nginx": upload("nginx") };
    const { last, next } = await across(pod, { ...passing, ...refused }, () => reload(pod, limited("green")));
    assert.equal(last, { ...each(passing, "200 app-2"), ...each(refused, RETRY) });
    assert.equal(next, each({ ...passing, ...refused }, "413"));
  });
});

// runner: tier full
// runner: limit 300 s
/** Outages in which the configuration is valid and the pods are ready. */
import { once } from "node:events";
import { get } from "node:http";
import * as assert from "uvu/assert";
import { eventually } from "../../support/poll.ts";
import { startDnsServer } from "../backends/dns-server.ts";
import { issue, refusingBackend, service, startBackend, workload } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "../lifecycle/pod.ts";
import { serving, startApps } from "../lifecycle/services.ts";
import { site } from "../routes/site.ts";
import { startTools, type Tools } from "./tools.ts";

const never = new Promise(() => {});
let onHang = (): void => {};
const HANDLERS = {
  hangs: () => (onHang(), never),
  breaks: (response) => (response.write("a", () => setTimeout(() => response.destroy(), 100)), never),
  stalls: (response) => (response.setHeader("content-length", 9).write("a"), never),
  events: (response) => (response.setHeader("content-type", "text/event-stream").write("a"), never),
  watch: (response) => (response.write("a"), never),
  socket: (response) => (response.writeHead(101, { connection: "upgrade", upgrade: "chat" }).flushHeaders(), never),
  grpc: (response) => response.setHeader("grpc-status", 13).end(),
  "grpc-absent": (response) => response.setHeader("grpc-status", 5).end(),
  errors: (response) => (response.statusCode = 500),
};
const web = await startBackend("web", {
  handle: ({ headers }, response) => HANDLERS[headers.host.split(".")[0]]?.(response),
});
const apps = await startApps("app", 3);
const dns = await startDnsServer({});
const { certificate: cert, key } = await issue(["untrusted.default.svc"]);
const urlHosts = { "untrusted.default.svc": { ca: (await issue(["other"])).ca } };
apps[1].status = 500;
const ingress = (name: string, annotations = {}, backend = "web") => site(name, annotations, undefined, backend)[0];
const objects = [
  [
    workload(web),
    workload(refusingBackend("auth")),
    workload(await startBackend("untrusted", { tls: { cert, key } })),
    serving("app", apps),
    serving("shared", [{ ...web, address: "127.0.0.1" }]),
  ],
  service("external", { type: "ExternalName", externalName: "gone.example.test", ports: [{ port: 80 }] }),
  [...Object.keys(HANDLERS).filter((name) => name !== "errors"), "works", "unused"].map((name) => ingress(name)),
  [
    ingress("errors", {}, "shared"),
    ingress("sibling", {}, "shared"),
    ingress("app", {}, "app"),
    ingress("external", {}, "external"),
  ],
  ingress("guarded", { "auth-url": "http://auth.default.svc/" }),
  ingress("untrusted", { "auth-url": "https://untrusted.default.svc:80/" }),
  ingress("limited", { "rate-limit-requests": 4, "rate-limit-period": "1d" }),
  ingress("private", { "allowlist-source-range": "127.0.1.1" }),
  ingress("moved", { "redirect-host": "new.test" }, "external"),
  ingress("canonical", { "redirect-host": "canonical.test" }, "external"),
  httpRoute("grpc", "web"),
];
const CLIENTS = ["127.0.1.2", "127.0.1.3", "127.0.1.4", "127.0.1.5"];

/** Leaves once the pod hangs or the response has begun. */
async function leave(pod: LivePod, name: string, localAddress: string): Promise<void> {
  const headers = { host: `${name}.test`, ...(name === "socket" && { connection: "upgrade", upgrade: "chat" }) };
  const request = get({ host: pod.address, port: 8080, localAddress, agent: false, headers }).on("error", () => {});
  const [socket] = await once(request, "socket");
  await new Promise((resolve) => {
    onHang = resolve;
    request
      .on("upgrade", resolve)
      .on("response", (response) => response.on("error", resolve).on("data", () => name === "breaks" || resolve()));
  });
  if (!socket.destroyed) socket.resetAndDestroy();
}

const EXPECTED = {
  "a route with a success": ["works", /^healthy$/],
  "an unused route to a working Service": ["unused", /^idle$/],
  "a dead auth service": ["guarded", /^failing RouteErrors: 4 of 4 .* 500 \(auth_service_unavailable\)/],
  "an auth service's untrusted certificate": [
    "untrusted",
    /^failing RouteErrors: 4 of 4 .* 500 \(auth_service_untrusted_certificate\)/,
  ],
  "a limit that most requests exceed": ["limited", /^warning MostlyRejections: 16 of 20 .* 429 \(rate_limit\)/],
  "a list that rejects everyone": ["private", /^warning OnlyRejections: 4 of 4 .* 403 \(address_denied\)/],
  "a pod that hangs until the clients leave": ["hangs", /^failing RequestsUnanswered: 4 of 4 /],
  "responses that break off": ["breaks", /^failing ResponseUnfinished: 4 of 4 /],
  "responses that stall until the clients leave": ["stalls", /^warning ResponseUnfinished: 4 of 4 /],
  "server-sent events": ["events", /^healthy$/],
  "a stream that its clients end": ["watch", /^healthy$/],
  "an upgraded connection": ["socket", /^healthy$/],
  "gRPC errors": ["grpc", /^failing GRPCErrors: 4 of 4 .* gRPC status 13 /],
  "gRPC errors on a Gateway": ["grpc.gateway", /^failing GRPCErrors: 4 of 4 /],
  "gRPC's NOT_FOUND": ["grpc-absent", /^healthy$/],
  "a failing route whose Service works for another": ["errors", /^failing PodErrors: 4 of 4 /],
  "one failing pod of three": ["app", /^warning PodErrors: .* Of 3 pods, only \S*(app-2|77\.2)\S* failed\.$/],
  "a redirect to another host whose Service fails": ["moved", /^healthy$/],
  "a redirect to its own host whose Service fails": ["canonical", /^failing NameNotResolved/],
  "a name that does not resolve": ["external", /^failing NameNotResolved: .* DNS /],
};

/**
 * HAProxy 3.0 and 3.2 notice only some of the waiting clients that leave, and the server timeout ends the other requests.
 * The finding starts with the more frequent ending in the log.
 */
function afterTimeout(name: string, log: string): RegExp | undefined {
  const left = log.match(new RegExp(`"${name}\\.test".*"termination": "C`, "g"))?.length ?? 0;
  const finding = {
    hangs: left > 2 ? "failing RequestsUnanswered" : "failing ResponseTimeout",
    stalls: "\\w+ ResponseUnfinished",
  }[name];
  return finding && new RegExp(`^${finding}: ${Math.max(left, 4 - left)} of 4 `);
}

const extraContext = { nameservers: [dns.address], annotations: { urlHosts } };

podSuite("outages with ready pods", { extraContext }, (test) => {
  let tools: Tools;

  test("the agent reports the requests without their content", async (pod, version) => {
    const hurried = ["hangs", "stalls"].map((name) => ingress(name, { "timeout-server": "1s" }, name));
    await pod.deploy(
      ...objects,
      version === "3.4" ? [] : [hurried, ["hangs", "stalls"].flatMap((name) => workload({ ...web, name }))],
    );
    for (const from of CLIENTS) {
      for (const name of ["hangs", "breaks", "stalls", "events", "watch", "socket"]) await leave(pod, name, from);
      for (const name of ["works", "guarded", "private", "errors", "sibling", "external", "app", "app", "app", "app"]) {
        await pod.get(`${name}.test`, { from, path: "/confidential" });
      }
      for (const name of ["grpc", "grpc.gateway", "grpc-absent"]) {
        await pod.get(`${name}.test`, { from, headers: { "content-type": "application/grpc" } });
      }
      for (let count = 0; count < 5; count++) await pod.get("limited.test");
    }
    await Promise.all(CLIENTS.map((from) => pod.get("untrusted.test", { from })));
    await pod.get("moved.test");
    await eventually("the requests have ended", () => pod.log().match(/"(hangs|stalls)\.test"/g)?.length === 8);
    tools = await startTools(pod);
    await tools.poll();
    assert.not.match(JSON.stringify(await pod.client.outcomes("")), /confidential|127\.0\.1\./);
  });

  for (const [title, [name, expected]] of Object.entries(EXPECTED)) {
    test(`the page, doctor and explain agree about ${title}`, async (pod, version) => {
      const verdict = await tools.verdict(`${name}.test`);
      assert.match(verdict, (version !== "3.4" && afterTimeout(name, pod.log())) || expected, verdict);
    });
  }

  test("the route's page marks the failing pod, and its explain box has the route's finding", async () => {
    const [{ servers }] = (await tools.route("app.test")).backends;
    assert.equal(
      servers.map(({ state }) => state),
      ["fails requests", "up", "up"],
    );
    assert.is((await tools.page.explain("http://guarded.test/")).requestFinding.code, "RouteErrors");
  });

  test("a finding ends with a success", async (pod) => {
    try {
      await pod.deploy(ingress("guarded"));
      for (const name of ["guarded", "private"]) await pod.get(`${name}.test`, { from: "127.0.1.1" });
      await tools.poll();
      for (const name of ["guarded", "private"]) assert.is(await tools.verdict(`${name}.test`), "healthy");
    } finally {
      await tools.close();
    }
  });
});

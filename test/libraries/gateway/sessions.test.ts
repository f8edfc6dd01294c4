/** Tests sessionPersistence with the manifests in docs/guides/session-persistence.md. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { endpointSlice, issue, reasons, secret, service, startBackend, trafficSuite } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { podSuite, httpRoute as liveRoute } from "../lifecycle/pod.ts";
import { httpRoute, withEdge } from "../routes/site.ts";
import { backendRef, certificates, filter, gateway, grant, listener, podPort, rule } from "./objects.ts";

const guide = readFileSync(new URL("../../../docs/guides/session-persistence.md", import.meta.url), "utf8");
const manifests = [...guide.matchAll(/^```yaml\n(.*?)^```$/gms)]
  .map(([, manifest]) => parse(manifest.replace(".example.com", ".test").replace("name: web", "name: blue")))
  .map((object) => ({ ...object, metadata: service(object.metadata.name).metadata }));

function handle({ url, headers }, response) {
  if (url === "/login") response.setHeader("set-cookie", ["a=1, 2", "b=2"]);
  if (headers["x-issue"]) response.setHeader("x-session", headers["x-issue"]);
}
const startPods = (name, options = {}) => Promise.all([1, 2, 3].map((i) => startBackend(`${name}-${i}`, options)));
const blue = await startPods("blue", { handle });
const green = await startPods("green");
const rpc = await startPods("rpc", { h2c: true });

const serviceOf = (pod) => pod.split("-")[0];
const sliceOf = ({ name, address, port }, conditions = {}) => {
  const endpoints = [{ addresses: [address], conditions, targetRef: { kind: "Pod", name } }];
  return endpointSlice(serviceOf(name), { ports: [{ name: "http", port }], endpoints }, name);
};
const workloads = [blue, green, rpc].flatMap((pods) => [
  service(serviceOf(pods[0].name)),
  ...pods.map((pod) => sliceOf(pod)),
]);

const sticky = (path, sessionPersistence, more = {}) => rule(path, "blue", { sessionPersistence, ...more });
const site = (name, ...rules) => httpRoute(name, `${name}.test`, rules);
const marked = (value) => ({ filters: [filter("RequestHeaderModifier", { set: [{ name: "x-ref", value }] })] });
const invalid = site("invalid", sticky("/", { sessionName: "a b" }));
const objects = [
  workloads,
  manifests,
  secret("sites", await issue(["*.test"])),
  gateway("edge", [listener("http", "HTTP", 80), listener("https", "HTTPS", 443, { tls: certificates("sites") })]),
  site("plain", rule("/", "blue")),
  site(
    "header",
    sticky(
      "/",
      { type: "Header", sessionName: "X-Cart" },
      { filters: [filter("RequestHeaderModifier", { remove: ["x-cart"] })] },
    ),
  ),
  site(
    "split",
    sticky("/", {}, { backendRefs: ["blue", "green", "blue"].map((name, i) => backendRef(name, marked(`${i}`))) }),
  ),
  site("rules", sticky("/a", {}), sticky("/b", {})),
  site("same", sticky("/a", { sessionName: "s" }), sticky("/b", { sessionName: "s" })),
  site(
    "brief",
    sticky("/session", { absoluteTimeout: "200ms" }),
    sticky("/permanent", { absoluteTimeout: "200ms", cookieConfig: { lifetimeType: "Permanent" } }),
    sticky("/header", { absoluteTimeout: "200ms", type: "Header" }),
  ),
  site("relayed", sticky("/", {}, { retry: { attempts: 2 }, timeouts: { request: "30s" } })),
  site(
    "issued",
    sticky("/", { type: "Header" }),
    sticky("/relayed", { type: "Header" }, { retry: { attempts: 2 }, timeouts: { request: "30s" } }),
    sticky("/green", { type: "Header" }, { backendRefs: [backendRef("green")] }),
  ),
  site("later", sticky("/", { cookie: { name: "new", path: "/shop" }, idleTimeout: "1m" })),
  site("reserved", sticky("/", { type: "Header", sessionName: "Content-Length" })),
  site("endless", sticky("/", { absoluteTimeout: "1d" })),
  invalid,
];

const cookieOf = ({ headers }) => headers["set-cookie"]?.at(-1).split(";")[0];
const resuming = (response) => ({ headers: { cookie: cookieOf(response) } });
const issuing = (id) => ({ headers: { "x-issue": id } });
const returning = ({ headers }, more = {}) => ({ headers: { "x-session": headers["x-session"], ...more } });
const podAndId = ({ outcome, echo }) => [outcome, echo.headers["x-session"]];

/** The distinct outcomes of several requests. One that starts a session is marked with a plus. */
async function distinct(send, count = 6) {
  const seen = new Set();
  for (let i = 0; i < count; i++) {
    const { outcome, headers } = await send();
    seen.add(outcome + (headers["set-cookie"] || headers["x-cart"] ? "+" : ""));
  }
  return [...seen].sort((a, b) => a.localeCompare(b));
}
const started = (pods) => pods.map(({ name }) => `${name}+`);

trafficSuite(
  "session persistence",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const test = (name, run) =>
      suite(name, ({ proxy, rendered }) => {
        const get = (target, options = {}, via = proxy) => {
          const [, host, path] = /^([^/]+)(.*)/.exec(target);
          const port = podPort(rendered, options.tls ? 443 : 80);
          return via.request({ host: `${host}.test`, path: path || "/", port, ...options });
        };
        return run(get, { proxy, rendered });
      });

    test("a session cookie keeps a client on its pod, and clients without one are load-balanced", async (get) => {
      const first = await get("cart");
      assert.match(
        first.headers["set-cookie"].join(),
        /^cart=[\w-]+; Path=\/; HttpOnly; SameSite=Strict; Max-Age=3600$/,
      );
      assert.equal(await distinct(() => get("cart", resuming(first))), [first.outcome]);
      assert.equal(await distinct(() => get("cart")), started(blue));
      assert.match((await get("cart", { tls: true })).headers["set-cookie"][0], "; Secure");
      assert.is((await get("plain")).headers["set-cookie"], undefined);
    });

    test("session persistence passes the application's own cookies unchanged in both directions", async (get) => {
      const first = await get("cart/login");
      assert.equal(first.headers["set-cookie"].slice(0, -1), ["a=1, 2", "b=2"]);
      const cookie = `a=1; ${cookieOf(first)}; b=2`;
      const { outcome, echo } = await get("cart", { headers: { cookie } });
      assert.equal([outcome, echo.headers.cookie], [first.outcome, cookie]);
    });

    test("header-based session persistence keeps a client on one pod, even if a filter removes the session header from requests", async (get) => {
      const first = await get("header");
      assert.is(first.headers["set-cookie"], undefined);
      const resumed = { headers: { "x-cart": first.headers["x-cart"] } };
      assert.equal(await distinct(() => get("header", resumed)), [first.outcome]);
      const { headers } = (await get("header", resumed)).echo;
      assert.equal([headers["x-cart"], headers.cookie], [undefined, undefined]);
    });

    test("a session ID that a pod issues reaches that pod again unchanged", async (get) => {
      for (const target of ["issued", "issued/relayed"]) {
        for (const id of ["7", 'a~b.c|d, %41 "e"', `${"A".repeat(60)}~b`, "Long".repeat(1000)]) {
          const first = await get(target, issuing(id));
          for (let i = 0; i < 3; i++) assert.equal(podAndId(await get(target, returning(first))), [first.outcome, id]);
          const repeated = await get(target, returning(first, { "x-issue": id }));
          assert.is(repeated.headers["x-session"], first.headers["x-session"]);
        }
      }
    });

    test("a pod gets a token without an ID as sent, and may echo it or issue IDs later", async (get) => {
      const first = await get("issued");
      const token = first.headers["x-session"];
      let last = await get("issued", returning(first, { "x-issue": token }));
      assert.equal([...podAndId(last), last.headers["x-session"]], [first.outcome, token, token]);
      for (const id of ["one", "two"]) {
        last = await get("issued", returning(last, { "x-issue": id }));
        assert.equal(podAndId(await get("issued", returning(last))), [first.outcome, id]);
      }
    });

    test("a pod's session ID selects no pod on another rule, and survives the visit", async (get) => {
      const first = await get("issued", issuing("7"));
      assert.equal(await distinct(() => get("issued/green", returning(first))), ["green-1", "green-2", "green-3"]);
      const visit = await get("issued/green", returning(first));
      assert.equal(podAndId(await get("issued/green", returning(visit))), [visit.outcome, "7"]);
      assert.equal(podAndId(await get("issued", returning(visit))), [first.outcome, "7"]);
    });

    test("a corrupt session cookie, or a forged cookie that names a pod, starts a new session", async (get) => {
      const damaged = cookieOf(await get("cart")).replace(/(?<=.{50})./, (old) => (old === "A" ? "B" : "A"));
      for (const cookie of [damaged, "cart=", "cart=A", `cart=${"A".repeat(9000)}`, "cart=%.%", "haptic-pod=blue-1"]) {
        assert.equal(await distinct(() => get("cart", { headers: { cookie } })), started(blue), cookie.slice(0, 80));
      }
    });

    test("with weighted backendRefs, a session stays on the same backendRef and gets its filters", async (get) => {
      const seen = new Set();
      for (let i = 0; i < 200 && seen.size < 3; i++) {
        const first = await get("split");
        seen.add(first.echo.headers["x-ref"]);
        for (let j = 0; j < 3; j++) {
          const { outcome, echo } = await get("split", resuming(first));
          assert.equal([outcome, echo.headers["x-ref"]], [first.outcome, first.echo.headers["x-ref"]]);
        }
      }
      assert.is(seen.size, 3);
    });

    test("each HTTPRoute rule has separate sessions, even if two rules use the same cookie name", async (get) => {
      const nameAt = async (path) => cookieOf(await get(`rules/${path}`)).split("=")[0];
      assert.is.not(await nameAt("a"), await nameAt("b"));
      const a = await get("same/a");
      assert.equal(await distinct(() => get("same/b", resuming(a))), started(blue));
      const b = await get("same/b", resuming(a));
      assert.equal(await distinct(() => get("same/a", resuming(b))), [a.outcome]);
      assert.equal(await distinct(() => get("same/b", resuming(b))), [b.outcome]);
    });

    test("cookie-based and header-based sticky sessions expire after absoluteTimeout", async (get) => {
      const [session, permanent, header] = await Promise.all(
        ["session", "permanent", "header"].map((path) => get(`brief/${path}`)),
      );
      assert.not.match(session.headers["set-cookie"][0], "Max-Age");
      assert.match(permanent.headers["set-cookie"][0], /Max-Age=1$/);
      await sleep(250);
      assert.equal(await distinct(() => get("brief/session", resuming(session))), started(blue));
      assert.equal(await distinct(() => get("brief/permanent", resuming(permanent))), started(blue));
      const renewed = await get("brief/header", { headers: { "x-session": header.headers["x-session"] } });
      assert.ok(renewed.headers["x-session"]);
    });

    test("a session cookie issued by one HAProxy instance selects the same backend pod on another instance", async (get, {
      rendered,
    }) => {
      const other = await serve(rendered);
      try {
        for (let i = 0; i < 4; i++) {
          const first = await get("split");
          assert.equal(await distinct(() => get("split", resuming(first), other)), [first.outcome]);
        }
      } finally {
        await other.close();
      }
    });

    test("session persistence works on a rule that has both retries and a request timeout", async (get) => {
      const first = await get("relayed");
      assert.equal(await distinct(() => get("relayed", resuming(first))), [first.outcome]);
    });

    test("gRPC calls on one connection stay on one pod with a session header, and are load-balanced without it", async (_, {
      proxy,
      rendered,
    }) => {
      const connection = connect(`http://${proxy.address}:${podPort(rendered)}`);
      const call = async (more) => {
        const head = { ":method": "POST", ":authority": "rpc.test", ":path": "/a.B/C" };
        const stream = connection.request({ ...head, "content-type": "application/grpc", ...more }).end();
        const [headers] = await once(stream, "response");
        return { headers, outcome: JSON.parse(await text(stream)).service };
      };
      try {
        const first = await call();
        assert.equal(await distinct(() => call({ "x-session": first.headers["x-session"] })), [first.outcome]);
        assert.is((await distinct(call)).length, 3);
      } finally {
        connection.destroy();
      }
    });

    test("sessionPersistence applies cookie.name and cookie.path, but idleTimeout gets an UnsupportedField Event", async (get, {
      rendered,
    }) => {
      assert.match((await get("later")).headers["set-cookie"][0], /^new=[\w-]+; Path=\/shop;/);
      assert.equal(reasons(rendered, "HTTPRoute default/later"), ["UnsupportedField"]);
    });

    test("invalid sessionPersistence is denied at admission, and ignored with an Event on an existing route", async (get, {
      rendered,
    }) => {
      for (const name of ["invalid", "reserved", "endless"]) {
        assert.equal(await distinct(() => get(name)), ["blue-1", "blue-2", "blue-3"]);
        assert.equal(reasons(rendered, `HTTPRoute default/${name}`), ["InvalidSessionPersistence"]);
      }
      const admitted = withEdge().put(invalid).render({ alias: "httpRoutes", id: "default/invalid" });
      assert.match(await admitted.then(() => "", String), 'spec.rules[0].sessionPersistence: "a b" is no valid name');
    });
  },
);

podSuite("sessions while the cluster changes", {}, (test) => {
  const weighted = (...weights) =>
    liveRoute("shop", "blue", {
      sessionPersistence: {},
      backendRefs: ["blue", "green"].map((name, i) => backendRef(name, { weight: weights[i] })),
    });
  const HOST = "shop.gateway.test";
  let first, own;
  const resume = (pod) => distinct(() => pod.get(HOST, resuming(first)));

  test("an existing session stays on its pod even when its backendRef's weight becomes 0", async (pod) => {
    await pod.deploy(workloads, weighted(1, 0));
    first = await pod.get(HOST);
    own = blue.find(({ name }) => name === first.outcome);
    assert.is(await pod.deploy(weighted(0, 0)), "runtime");
    assert.equal([await resume(pod), await pod.outcome(HOST)], [[own.name], 500]);
    assert.is(await pod.deploy(weighted(0, 1)), "runtime");
    assert.equal([await resume(pod), await distinct(() => pod.get(HOST))], [[own.name], started(green)]);
  });

  test("a terminating pod keeps its sessions and gets no new ones", async (pod) => {
    const terminating = sliceOf(own, { ready: false, serving: true, terminating: true });
    assert.is(await pod.deploy(weighted(1, 0), terminating), "runtime");
    assert.equal(await resume(pod), [own.name]);
    assert.equal(await distinct(() => pod.get(HOST)), started(blue.filter((each) => each !== own)));
  });

  test("a session follows its pod into another backendRef of its rule, but not to a namesake in another namespace", async (pod) => {
    const [kept, next] = await startPods("trial");
    const placed = (id, { address, port }, name) => {
      const endpoints = [{ addresses: [address], targetRef: { kind: "Pod", name } }];
      return [service(id), endpointSlice(id, { ports: [{ name: "http", port }], endpoints })];
    };
    const release = (...backendRefs) =>
      liveRoute("mcp", "trial", { sessionPersistence: { type: "Header" }, backendRefs });
    const refs = [backendRef("twin", { namespace: "team", weight: 0 }), backendRef("live", { weight: 0 })];
    await pod.deploy(
      grant("team", "HTTPRoute", "Service"),
      placed("team/twin", green[0], "trial-1"),
      placed("live", blue[0], "blue-1"),
      placed("trial", kept, "trial-1"),
      release(...refs, backendRef("trial")),
    );
    const session = await pod.get("mcp.gateway.test");
    const resumed = () => distinct(() => pod.get("mcp.gateway.test", returning(session)));
    assert.equal(await resumed(), ["trial-1"]);
    await pod.deploy(placed("live", kept, "trial-1"), placed("trial", next, "trial-2"));
    assert.equal([await resumed(), await pod.outcome("mcp.gateway.test")], [["trial-1"], "trial-2"]);
    await pod.deploy(release(refs[1], backendRef("green")));
    assert.equal(await resumed(), ["trial-1"]);
  });

  test("a session whose pod stops serving or is deleted moves to a pod chosen by backendRef weight", async (pod) => {
    await pod.deploy(weighted(0, 1), sliceOf(own, { ready: false, serving: false, terminating: true }));
    assert.equal(await resume(pod), started(green));
    pod.libraries.remove(sliceOf(own));
    assert.is(await pod.deploy(), "runtime");
    assert.equal(await resume(pod), started(green));
    const moved = await pod.get(HOST, resuming(first));
    assert.equal(await distinct(() => pod.get(HOST, resuming(moved))), [moved.outcome]);
  });

  test("a session whose pod refuses connections moves to another pod and stays there", async (pod) => {
    const before = await pod.get(HOST);
    const { server } = green.find(({ name }) => name === before.outcome);
    const { port } = server.address();
    server.close().closeAllConnections();
    const moved = await pod.get(HOST, resuming(before));
    await once(server.listen(port, "127.0.0.1").unref(), "listening");
    assert.ok(moved.status === 200 && moved.outcome !== before.outcome);
    assert.equal(await distinct(() => pod.get(HOST, resuming(moved))), [moved.outcome]);
  });

  test("adding an HTTPRoute with session persistence and a new Service needs no reload on HAProxy 3.4", async (pod, version) => {
    const more = await startPods("more");
    const route = liveRoute("more", "more", { sessionPersistence: { sessionName: "more" } });
    const mode = await pod.deploy(
      service("more"),
      more.map((each) => sliceOf(each)),
      route,
    );
    assert.is(mode, version === "3.4" ? "runtime" : "reload");
    const response = await pod.get("more.gateway.test");
    assert.equal(await distinct(() => pod.get("more.gateway.test", resuming(response))), [response.outcome]);
  });
});

/** How a pod without spare connections makes room. */
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import * as assert from "uvu/assert";
import { until, untilEqual } from "../../support/poll.ts";
import { backendRef, gateway, listener, podPort, route } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import type { Proxy } from "../harness/proxy.ts";
import { APIS, site, withEdge } from "../routes/site.ts";
import { countServed, Crowd, held, sites, web } from "./crowd.ts";

const MAXCONN = 200;
const CLOSES = /^connection: close\r$/im;
const UPGRADE = "connection: upgrade\r\nupgrade: echo\r\n\r\n";
web.server.on("upgrade", (_, socket) => {
  socket.on("error", () => {}).write(`HTTP/1.1 101 Switching Protocols\r\n${UPGRADE}`);
  socket.pipe(socket);
});

let gate = Promise.withResolvers<void>();
const busy = await startBackend("busy", { handle: ({ url }) => url === "/wait" && gate.promise });

const TCP_PORTS = [9000, 9001];
const limit = { "max-request-body-size": "1m" };
const limited = [0, 1, 2].map((i) => site(`limited${i}`, limit, undefined, `hanging${i}`));
const objects = [
  limited,
  site("uploads", limit),
  ...sites(10),
  workload(busy),
  site("busy", {}, undefined, "busy"),
  site("pages", { "custom-errors": "503", "default-backend": "web" }, undefined, "hanging0"),
  site("mirrored", { "mirror-target": "http://web.default.svc" }),
  gateway("edge", [listener("http", "HTTP", 80), ...TCP_PORTS.map((port) => listener(`tcp${port}`, "TCP", port))]),
  TCP_PORTS.map((port, i) => {
    const parentRefs = [{ name: "edge", sectionName: `tcp${port}` }];
    return route(`tcp${i}`, [{ backendRefs: [backendRef(`hanging${i}`)] }], { parentRefs }, "TCPRoute");
  }),
];

const withCrowd = (run) => async (context) => {
  const crowd = new Crowd(context.proxy);
  await run(crowd, context).finally(() => crowd.leave());
};
const to = (name: string) => () => ({ host: `${name}.test`, port: 8080 });
const uploadTo =
  (name: string, port = 8080) =>
  () => ({ host: `${name}.test`, port, uploads: true, isChunked: true });
const UPLOAD = { method: "POST", headers: { "transfer-encoding": "chunked" }, body: "order" };

/** Returns all that HAProxy sends until it closes the connection. */
function exchange(proxy: Proxy, request: string, port = 8080): Promise<string> {
  const socket = connect(port, proxy.address);
  socket.write(request);
  return text(socket);
}

trafficSuite(
  "the reserve",
  (version) => withEdge({ version, extraContext: { maxconn: MAXCONN } }).put(...objects),
  (test) => {
    const crowded = (title: string, run): void => test(title, withCrowd(run));

    crowded(
      "responses close their connection only above 80% of maxconn, and never an upgrade",
      async (crowd, { proxy }) => {
        await crowd.add(150, to("idle"), 50);
        await untilEqual(() => crowd.responses.length, 150);
        assert.not.match(crowd.responses.join(), CLOSES);
        await crowd.add(150, to("idle"));
        await untilEqual(() => crowd.responses.filter((each) => each.includes(" 200 ")).length, 300);
        assert.equal([await countServed(proxy, 10, 2), CLOSES.test(crowd.responses.at(-1))], [10, true]);
        const socket = connect(8080, proxy.address).setEncoding("utf8");
        socket.write(`GET / HTTP/1.1\r\nhost: healthy.test\r\n${UPGRADE}`);
        assert.match((await once(socket, "data"))[0], /^connection: upgrade\r$/m);
        await crowd.add(50, to("hanging0"));
        socket.write("still open");
        assert.equal(await once(socket, "data"), ["still open"]);
        socket.destroy();
      },
    );

    crowded(
      "a hanging backend gets its share, and its other clients get 503 and are disconnected",
      async (crowd, { proxy }) => {
        await crowd.add(175, to("hanging0"), 50);
        await crowd.add(15, to("hanging0"), 1);
        await crowd.add(110, to("hanging0"), 10);
        await untilEqual(() => `${held.size} wait, ${crowd.responses.length} refused`, "180 wait, 120 refused");
        assert.ok(crowd.responses.every((each) => each.startsWith("HTTP/1.1 503") && CLOSES.test(each)));
        assert.is(await countServed(proxy, 10, 2), 10);
        await proxy.logLine('"overload"');
      },
    );

    crowded("a route that responds gets more of the reserve than one that hangs", async (crowd, { proxy }) => {
      await crowd.add(180, to("hanging0"), 60);
      await crowd.add(8, to("hanging1"), 1);
      assert.ok(held.size <= 183, String(held.size));
      gate = Promise.withResolvers();
      await proxy.request({ host: "busy.test" });
      const expected = busy.requests.length + 6;
      const requests = Array.from({ length: 6 }, () => proxy.request({ host: "busy.test", path: "/wait" }));
      await until("all run at once", () => busy.requests.length === expected).finally(gate.resolve);
      assert.ok((await Promise.all(requests)).every(({ outcome }) => outcome === "busy"));
    });

    crowded(
      "counted uploads take the room of three requests each, on all backends together",
      async (crowd, context) => {
        await crowd.add(45, uploadTo("limited0"));
        await crowd.add(45, uploadTo("limited1", podPort(context.rendered)), 1);
        await crowd.add(30, to("hanging2"), 1);
        // The pod does not count the first requests, and each route keeps its minimum.
        assert.ok(held.size >= 60 && held.size <= MAXCONN / 3 + 10, String(held.size));
        assert.is((await context.proxy.request({ host: "uploads.test", ...UPLOAD })).outcome, "web");
      },
    );

    const crowds = {
      "ten backends hang": (i) => ({ host: `hanging${i % 10}.test`, port: 8080 }),
      "backends of HTTPRoutes hang one after another": (i, rendered) => ({
        host: `hanging${Math.floor(i / 30)}.test`,
        port: podPort(rendered),
      }),
      "a backend hangs behind an error page hop": to("pages"),
      "slow bodies reach their pod": () => ({ host: "hanging0.test", port: 8080, uploads: true }),
      "slow bodies wait in the frontend for a mirror": () => ({ host: "mirrored.test", port: 8080, uploads: true }),
      "the backends of two TCPRoutes hang": (i, rendered) => ({ host: "", port: podPort(rendered, TCP_PORTS[i % 2]) }),
    };
    for (const [name, clientAt] of Object.entries(crowds)) {
      crowded(`another host is served while ${name}`, async (crowd, { proxy, rendered }) => {
        await crowd.add(170, (i) => clientAt(i, rendered), 50);
        await crowd.add(130, (i) => clientAt(170 + i, rendered));
        assert.is(await countServed(proxy, 10, 2), 10);
        assert.ok(crowd.connected >= 170, "the first clients still wait");
      });
    }

    test("the 400 for a request that cannot be parsed announces the close", async ({ proxy, rendered }) => {
      for (const port of [8080, podPort(rendered)]) {
        const response = await exchange(proxy, "GET /?q=ü HTTP/1.1\r\nhost: healthy.test\r\n\r\n", port);
        assert.match(response, /^HTTP\/1.1 400 /);
        assert.match(response, CLOSES);
        // The HTTP/1 parser of older versions ignores error files.
        const isBuiltIn = rendered.version === "3.0";
        assert.match(response, isBuiltIn ? "Your browser sent an invalid request." : "The request is invalid.");
      }
    });
  },
);

const extraContext = { maxconn: MAXCONN, budgets: { backendShare: 10 }, timeouts: { httpRequest: "500ms" } };

trafficSuite(
  "a low backendShare",
  (version) => withEdge({ version, extraContext }).put(...sites(3), limited, site("uploads", limit)),
  (test) => {
    test(
      "each backend gets its share, and the 503 closes its connection far from maxconn too",
      withCrowd(async (crowd, { proxy }) => {
        await crowd.add(60, (i) => to(`hanging${i % 3}`)(), 10);
        await untilEqual(() => held.size, 60);
        assert.match(await exchange(proxy, "GET / HTTP/1.1\r\nhost: hanging0.test\r\n\r\n"), CLOSES);
      }),
    );

    for (const api of APIS) {
      test(
        `a backend gets a third of its share in counted uploads, and leaves the others theirs (${api})`,
        withCrowd(async (crowd, { proxy, rendered }) => {
          const port = api === "Ingress" ? 8080 : podPort(rendered);
          await crowd.add(10, uploadTo("limited0", port), 10);
          await untilEqual(() => `${held.size} wait, ${crowd.responses.length} refused`, "6 wait, 4 refused");
          const refused = await proxy.request({ host: "limited0.test", path: `/${api}-full`, port, ...UPLOAD });
          const { reason } = JSON.parse(await proxy.logLine(`/${api}-full`));
          assert.equal([refused.status, refused.headers["x-haptic-limit"], reason], [503, undefined, "backend_share"]);
          assert.is((await proxy.request({ host: "uploads.test", port, ...UPLOAD })).outcome, "web");
        }),
      );
    }

    test("the 408 for late headers announces the close", async ({ proxy }) => {
      assert.match(await exchange(proxy, "GET / HTTP/1.1\r\n"), /^HTTP\/1.1 408 .*^connection: close/ims);
    });
  },
);

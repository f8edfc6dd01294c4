// runner: tier ci
/** A user's structured data reaches their syslog server, and aborted responses and route metrics still count. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { site, withEdge } from "../routes/site.ts";
import { startSidecar } from "./sidecar.ts";

const TELEMETRY_PORT = 15_591;
const DATA = '[token@32473 tag="edge"]';
const received: string[] = [];
const syslog = createSocket("udp4").on("message", (message) => received.push(String(message)));
await once(syslog.bind(0, "127.0.0.1").unref(), "listening");

const web = await startBackend("web");
const breaking = await startBackend("breaking", {
  handle: (_, response) =>
    new Promise(() => response.writeHead(200, { "content-length": 100 }).write("start", () => response.socket.end())),
});
const objects = [workload(web), workload(breaking), site("shop"), site("broken", {}, undefined, "breaking")];

const target = `log 127.0.0.1:${syslog.address().port} len 4096 format rfc5424 local0 info\n`;
const directive = `log-format-sd '${DATA}'\n`;
const cases = [
  ["access-log-target", { "access-log-target": target + directive }, false],
  ["defaults-settings-*", { "defaults-settings-500-own": target + directive }, false],
  ["frontend-extra-*", { "access-log-target": target, "frontend-extra-500-own": directive }, false],
  ["access-log-target, with telemetry", { "access-log-target": target + directive }, true],
];

for (const [place, snippets, enabled] of cases) {
  const extraContext = { telemetry: { enabled, port: TELEMETRY_PORT } };
  const build = (version) => withEdge({ version, snippets, extraContext }).put(...objects);
  trafficSuite(`log-format-sd in ${place}`, build, (test) => {
    test("the syslog server gets the user's structured data before the JSON", async ({ proxy, rendered }) => {
      received.length = 0;
      await proxy.request({ host: "shop.test", path: "/logged" });
      const line = await until("the request is logged", () => received.find((each) => each.includes("/logged")));
      const [, data, message] = /^(?:\S+ ){6}(.*?) (\{.*)/.exec(line);
      assert.is(JSON.parse(message).status, 200);
      // HAProxy 3.0 has one value for all log targets, and the sidecar needs it.
      if (enabled && rendered.version === "3.0") assert.match(data, /^haptic1 /);
      else assert.is(data, DATA);
    });

    test("a response that its pod aborts is counted once", async ({ proxy }) => {
      await proxy.request({ host: "broken.test" }).catch(() => undefined);
      const [, id] = /^(\d+) \(\S*route-endings\)/m.exec(await proxy.runtime("show map"));
      const aborts = async () => /\|SD\|\S* (\d+)/.exec(await proxy.runtime(`show map #${id}`))?.[1];
      assert.is(await until("the abort is counted", aborts), "1");
    });

    if (!enabled) return;
    test("the sidecar counts a request", async ({ proxy }) => {
      const sidecar = await startSidecar(TELEMETRY_PORT);
      try {
        await proxy.request({ host: "shop.test" });
        await sidecar.reaches(1, "haptic_route_requests_total", 'route_name="shop"', 'code="2xx"');
        assert.is(await sidecar.sum('reason="malformed"'), 0);
      } finally {
        await sidecar.close();
      }
    });
  });
}

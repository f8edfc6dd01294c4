// runner: needs-in-full helm
// runner: limit 1500 s
/** Crowds fill a pod to its connection limit. The full tier uses the chart's limits, and prints the memory. */
import { readFileSync } from "node:fs";
import * as assert from "uvu/assert";
import { parseStats } from "../../../src/adapters/haproxy/runtime/stats.ts";
import { isFullTier } from "../../support/tier.ts";
import { podPort } from "../gateway/objects.ts";
import { trafficSuite } from "../harness/index.ts";
import type { Proxy } from "../harness/proxy.ts";
import { withEdge } from "../routes/site.ts";
import { type Client, countServed, Crowd, held, processInfo, sites } from "./crowd.ts";

async function readChartLimits(): Promise<{ maxconn: number; spareConnections: number }> {
  const { renderChart } = await import("../../cluster/chart/render.ts");
  return (await renderChart({})).get("HAProxyTemplateConfig").spec.templatingSettings.extraContext;
}

const { maxconn, spareConnections } = isFullTier ? await readChartLimits() : { maxconn: 100, spareConnections: 60 };
const [BACKENDS, BATCH, NEW_CLIENTS, CONCURRENCY] = isFullTier ? [50, 200, 200, 10] : [5, 25, 10, 2];
/** A route without a recent response gets a sixteenth of the room, and at least two requests. */
const ROOM = (CONCURRENCY > 2 ? 20 : 4) * CONCURRENCY;
const MEMORY_LIMIT_MIB = 1024;

const crowds: Record<string, (index: number, gatewayPort: number) => Client> = {
  idle: () => ({ host: "idle.test" }),
  "wait for one backend": () => ({ host: "hanging0.test" }),
  "wait for many backends of both APIs": (i, port) => ({ host: `hanging${i % BACKENDS}.test`, port: i % 3 ? 0 : port }),
  "send bodies slowly": () => ({ host: "hanging0.test", uploads: true }),
  "idle with HTTP/2": () => ({ host: "idle.test", http2: true }),
  "wait for many backends with HTTP/2": (i) => ({ host: `hanging${i % BACKENDS}.test`, http2: true }),
};

/** The limit of the HTTPS frontend, as HAProxy has loaded it. */
async function readConnectionLimit(proxy: Proxy): Promise<number> {
  const frontend = parseStats(await proxy.runtime("show stat https 1 -1"))[0];
  return Number(frontend("slim"));
}

// A slow machine must not make room by timing clients out.
const extraContext = { maxconn, spareConnections, timeouts: { httpKeepAlive: "10m", client: "10m" } };

trafficSuite(
  "a full pod",
  (version) => withEdge({ version, extraContext }).put(...sites(BACKENDS)),
  (test) => {
    for (const [name, clientAt] of Object.entries(crowds)) {
      test(`another host is served while too many clients ${name}, and the pod recovers`, async (site) => {
        const { proxy, rendered } = site;
        const crowd = new Crowd(proxy);
        const port = podPort(rendered);
        const limit = await readConnectionLimit(proxy);
        // HAProxy cannot close the connections of these clients, so they leave just enough for the new ones.
        const { http2, uploads } = clientAt(0, port);
        const clients = http2 || uploads ? limit - ROOM : Math.ceil(limit * 1.5);
        try {
          await crowd.add(clients, (i) => clientAt(i, port), BATCH);
          const served = await countServed(proxy, NEW_CLIENTS, CONCURRENCY);
          const connections = await processInfo(proxy, "CurrConns");
          const status = readFileSync(`/proc/${await processInfo(proxy, "Pid")}/status`, "utf8");
          const peakMiB = Math.round(Number(/VmHWM:\s*(\d+)/.exec(status)![1]) / 1024);
          const figures = JSON.stringify({ name, clients, served, connections, waiting: held.size, peakMiB });
          if (isFullTier) console.log(figures);
          assert.ok(served >= NEW_CLIENTS * 0.99 && peakMiB < MEMORY_LIMIT_MIB, figures);
          assert.ok(connections >= (http2 ? clients : maxconn * 0.7) && held.size <= maxconn * 1.1, figures);
        } finally {
          await crowd.leave();
        }
        const { outcome, headers } = await proxy.request({ host: "idle.test", headers: { connection: "keep-alive" } });
        assert.equal([outcome, headers.connection], ["web", undefined]);
      });
    }
  },
);

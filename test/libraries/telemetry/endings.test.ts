/** What the route metrics say about requests that end in different ways, directly and behind relays. */
import { once } from "node:events";
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { caBundle, podPort, resource, rule } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { httpRoute, site, withEdge } from "../routes/site.ts";
import { startSidecar } from "./sidecar.ts";

const PORT = 15_593;
const never = new Promise(() => {});
/** Called when the client may leave, or when it has the start of a response that the pod will break off. */
let onHang = () => {};
let onData = () => {};
const breakOff = (response) => ((onData = () => response.destroy()), response.write("a"), never);
function endLater(response) {
  onData = () => void sleep(50).then(() => response.end());
  return (response.write("a"), never);
}
const events = (response) => response.setHeader("content-type", "text/event-stream");
const HANDLERS = {
  "/works": () => {},
  "/refuses": (response) => (response.statusCode = 400),
  "/fails": (response) => (response.statusCode = 500),
  "/hangs": () => (onHang(), never),
  "/breaks": (response) => breakOff(response.setHeader("content-length", 9)),
  "/breaks-chunks": breakOff,
  "/breaks-events": (response) => breakOff(events(response)),
  "/fails-and-breaks": (response) => breakOff(response.writeHead(500)),
  "/stalls": (response) => (response.setHeader("content-length", 9).write("a"), never),
  "/watch": (response) => (response.write("a"), never),
  "/events": (response) => (events(response).write("a"), never),
  "/brief-events": (response) => endLater(events(response)),
  "/slow-body": endLater,
};
const EXPECTED = {
  "/works": "2xx",
  "/refuses": "4xx",
  "/fails": "5xx",
  "/hangs": "other",
  "/breaks": "2xx server",
  "/breaks-chunks": "2xx server",
  "/breaks-events": "2xx server",
  "/fails-and-breaks": "5xx",
  "/stalls": "2xx client",
  "/watch": "2xx",
  "/events": "2xx",
};
/** The client leaves these. Older versions of HAProxy would notice that only at the server timeout. */
const LEFT = new Set(["/hangs", "/stalls", "/watch", "/events"]);
const seesLeaving = ({ rendered }) => rendered.version === "3.4";

const authority = await createAuthority("ca", new Date());
const { certificate: cert, key } = await authority.issue(["backend.test", "alias.test"], "server");
const handle = ({ url }, response) => HANDLERS[url](response);
const deadline = { retry: { attempts: 0 }, timeouts: { request: "60s" } };
const objects = [
  workload(await startBackend("web", { handle })),
  workload(await startBackend("secure", { handle, tls: { cert, key } })),
  workload(await startBackend("pages")),
  caBundle("ca", authority.certificate),
  resource("BackendTLSPolicy", "secure", {
    targetRefs: [{ group: "", kind: "Service", name: "secure" }],
    validation: {
      hostname: "backend.test",
      caCertificateRefs: [{ group: "", kind: "ConfigMap", name: "ca" }],
      subjectAltNames: [{ type: "Hostname", hostname: "alias.test" }],
    },
  }),
  site("direct")[1],
  site("paged", { "custom-errors": "404", "default-backend": "pages" })[1],
  httpRoute("deadline", "deadline.test", [rule("/", "web", deadline)]),
  httpRoute("verified", "verified.test", [rule("/", "secure")]),
  httpRoute("both", "both.test", [rule("/", "secure", deadline)]),
];
const SERVICES = { direct: "web", paged: "web", deadline: "web", verified: "secure", both: "secure" };

/** Reads a response to its end, or leaves once nothing more will come. */
async function visit({ proxy, rendered }, name, path) {
  const options = { host: proxy.address, port: podPort(rendered), path, agent: false };
  const request = get({ ...options, headers: { host: `${name}.test` } }).on("error", () => {});
  const [socket] = await once(request, "socket");
  await new Promise((resolve) => {
    onHang = resolve;
    onData = LEFT.has(path) ? resolve : () => {};
    request.on("response", (response) =>
      response
        .on("data", () => onData())
        .on("error", resolve)
        .on("end", resolve),
    );
  });
  if (!socket.destroyed) socket.resetAndDestroy();
}

const extraContext = { telemetry: { enabled: true, port: PORT } };
trafficSuite(
  "request endings",
  (version) => withEdge({ version, extraContext }).put(...objects),
  (base) => {
    const test = (title, run) =>
      base(title, async (context) => {
        const sidecar = await startSidecar(PORT);
        await run(context, sidecar).finally(() => sidecar.close());
      });

    for (const [name, service] of Object.entries(SERVICES)) {
      test(`each request of the route "${name}" counts once, with its Service and its ending`, async (context, sidecar) => {
        const series = new RegExp(`backend_service="${service}",(?:code|side)="(\\w+)"} (\\d+)`, "g");
        const paths = Object.keys(EXPECTED).filter((path) => seesLeaving(context) || !LEFT.has(path));
        const actual = {};
        const before = {};
        for (const [index, path] of paths.entries()) {
          await visit(context, name, path);
          await sidecar.reaches(index + 1, "haptic_route_requests_total");
          const counts = [...(await sidecar.scrape()).matchAll(series)];
          const risen = counts.filter(([, label, count]) => count !== (before[label] ?? "0"));
          actual[path] = risen.map(([, label]) => label).join(" ");
          for (const [, label, count] of counts) before[label] = count;
        }
        assert.equal(actual, Object.fromEntries(paths.map((path) => [path, EXPECTED[path]])));
      });
    }

    test("the latency of an event stream ends with its headers, and its duration does not", async (context, sidecar) => {
      await visit(context, "direct", "/brief-events");
      await visit(context, "deadline", "/slow-body");
      await sidecar.reaches(2, "haptic_route_requests_total");
      const bodySeconds = async (name) =>
        (await sidecar.sum("duration_seconds_sum", name)) - (await sidecar.sum("latency_seconds_sum", name));
      assert.ok((await bodySeconds('"direct"')) > 0);
      assert.is(await bodySeconds('"deadline"'), 0);
    });
  },
);

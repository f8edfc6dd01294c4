/** Per-route metrics and the access log, from a real agent and HAProxy. */
import { join } from "node:path";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { startSidecar } from "./sidecar.ts";

const PORT = 15_558;
const REQUESTS = "haptic_route_requests_total";
const web = await startBackend("web", {
  handle: ({ url }, response) => void (response.statusCode = url === "/fail" ? 500 : 200),
});
const site = (name, annotations = {}) => ingress(name, { [`${name}.test/`]: "web" }, {}, native(annotations));
const objects = [
  workload(web),
  site("shop"),
  site("blog", { "request-id": "true" }),
  site("quiet", { "access-log": "false" }),
  site("closed", { "allowlist-source-range": "10.0.0.0/8" }),
];

podSuite("route metrics", { extraContext: { telemetry: { enabled: true, port: PORT } } }, (test) => {
  test("each route has its own Prometheus series, which are removed after the route is deleted", async (pod) => {
    await pod.deploy(...objects, httpRoute("shop", "web"));
    const sidecar = await startSidecar(PORT, { mapsDir: join(pod.baseDir, "maps") });
    try {
      await pod.get("shop.test", { method: "POST", body: "b".repeat(20_000) });
      await pod.get("shop.test", { path: "/fail" });
      for (const name of ["blog", "quiet", "closed", "shop.gateway", 'from"visitor']) await pod.get(`${name}.test`);
      await sidecar.reaches(7, REQUESTS);
      const text = await sidecar.scrape();
      const labels = (name, kind = "ingress") =>
        `route_kind="${kind}",route_namespace="default",route_name="${name}",backend_service="web"`;
      for (const line of [
        `${REQUESTS}{${labels("shop")},code="2xx"} 1`,
        `${REQUESTS}{${labels("shop")},code="5xx"} 1`,
        `${REQUESTS}{${labels("blog")},code="5xx"} 0`,
        `${REQUESTS}{${labels("quiet")},code="2xx"} 1`,
        `${REQUESTS}{${labels("shop", "httproute")},code="2xx"} 1`,
        `${REQUESTS}{route_kind="",route_namespace="",route_name="",backend_service="",code="4xx"} 1`,
        `haptic_route_rejections_total{${labels("closed")},reason="address_denied"} 1`,
        `haptic_route_request_duration_seconds_count{${labels("shop")}} 2`,
        `haptic_route_request_size_bytes_bucket{${labels("shop")},le="10000"} 1`,
        `haptic_route_response_size_bytes_bucket{${labels("shop")},le="100000"} 2`,
      ]) {
        assert.ok(text.includes(`\n${line}\n`), `${line} is missing in:\n${text}`);
      }
      assert.not.match(text, "visitor");
      assert.not.match(text, "no_route");
      await until("a later request is logged", () => pod.log().includes('"host": "closed.test"'));
      assert.not.match(pod.log(), '"host": "quiet.test"');

      pod.libraries.remove(site("blog"));
      await pod.deploy();
      await until("the deleted route has no series", async () => {
        sidecar.clock.increment(60_000);
        return !(await sidecar.scrape()).includes('"blog"');
      });
      assert.is(await sidecar.sum(REQUESTS), 6);
    } finally {
      await sidecar.close();
    }
    assert.is(await pod.outcome("shop.test"), "web", "traffic does not need the sidecar");
  });
});

trafficSuite(
  "access log",
  (version) => withEdge({ version }).put(...objects),
  (test) => {
    test("an access log entry has the request ID, the User-Agent and the address of the backend pod", async ({
      proxy,
    }) => {
      await proxy.request({ host: "shop.test", path: "/first", headers: { "user-agent": 'a, "b" \\ \u00ff' } });
      const entry = JSON.parse(await proxy.logLine("/first"));
      assert.match(entry.request_id, /^[\da-f]{32}$/);
      assert.match(entry.user_agent, /^a, "b" \\ /);
      assert.equal([entry.server_ip, entry.server_port], [web.address, web.port]);
    });

    test("the access log's request_id equals the X-Request-ID header that the pod receives", async ({ proxy }) => {
      const headers = { "x-request-id": "from-client" };
      for (const [name, expected] of Object.entries({ shop: /^from-client$/, blog: /^[\da-f]{32}$/ })) {
        const { echo } = await proxy.request({ host: `${name}.test`, path: `/id-${name}`, headers });
        assert.match(echo.headers["x-request-id"], expected);
        assert.is(JSON.parse(await proxy.logLine(`/id-${name}`)).request_id, echo.headers["x-request-id"]);
      }
    });

    test("the default HAProxy configuration has no directives for route metrics or tracing", ({ rendered }) => {
      assert.not.match(rendered.cfg, /haptic1|rfc5424|traceparent/);
    });
  },
);

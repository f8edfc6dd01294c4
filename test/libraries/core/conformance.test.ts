/** The 25 scenarios of the Kubernetes Ingress conformance suite, restated for a local HAProxy. */
import * as assert from "uvu/assert";
import {
  assertRoutes,
  endpointSlice,
  ingress,
  issue,
  Libraries,
  secret,
  service,
  serviceBackend,
  startBackend,
  explainedSuite,
  workload,
} from "../harness/index.ts";

const names = ["host", "wildcard", "exact", "prefix", "long", "short", "fallback"];
const workloads = await Promise.all(names.map(async (name) => workload(await startBackend(name))));
const replicas = await Promise.all(Array.from({ length: 10 }, (_, index) => startBackend(`replica-${index}`)));
const identity = await issue(["foo.bar.test"]);
const objects = [
  workloads,
  secret("tls", identity),
  ingress(
    "hosts",
    { "foo.bar.test/": "host:http", "*.foo.test/": "wildcard" },
    { tls: [{ hosts: ["foo.bar.test"], secretName: "tls" }] },
  ),
  ingress("paths", {
    "=exact.test/foo": "exact",
    "prefix.test/foo": "prefix",
    "prefix.test/aaa/bbb": "long",
    "prefix.test/aaa": "short",
    "mixed.test/foo": "prefix",
    "=mixed.test/foo": "exact",
    "slash.test/aaa/bbb/": "long",
    "=slash.test/foo/": "exact",
  }),
  ingress("foreign", { "foreign.test/": "host" }, { ingressClassName: "unknown" }),
  ingress("scaled", { "scaled.test/": "scaled" }),
  service("scaled"),
  replicas.map(({ name, address, port }) =>
    endpointSlice("scaled", { ports: [{ name: "http", port }], endpoints: [{ addresses: [address] }] }, name),
  ),
  service("haproxy", { externalIPs: ["192.0.2.1"] }, { labels: { "app.kubernetes.io/component": "loadbalancer" } }),
];

const scenarios = {
  "foo.bar.test/": "host",
  "subdomain.bar.test/": 404,
  "bar.foo.test/": "wildcard",
  "baz.bar.foo.test/": 404,
  "foo.test/": 404,
  "exact.test/foo": "exact",
  "exact.test/foo/": 404,
  "exact.test/FOO": 404,
  "exact.test/bar": 404,
  "prefix.test/foo": "prefix",
  "prefix.test/foo/": "prefix",
  "prefix.test/FOO": 404,
  "prefix.test/aaa/bbb": "long",
  "prefix.test/aaa/bbb/ccc": "long",
  "prefix.test/aaa/ccc": "short",
  "prefix.test/aaaccc": 404,
  "mixed.test/foo": "exact",
  "slash.test/aaa/bbb": "long",
  "slash.test/aaa/bbb/": "long",
  "slash.test/foo/": "exact",
  "slash.test/foo": 404,
};

explainedSuite(
  "Ingress conformance",
  (version) => new Libraries({ version }).put(...objects),
  (test) => {
    for (const [target, outcome] of Object.entries(scenarios)) {
      test(`Ingress host and path matching answers ${target} with the backend or status "${outcome}"`, ({ proxy }) =>
        assertRoutes(proxy, { [target]: outcome }));
    }

    test("a TLS host is served with a certificate that the client verifies", async ({ proxy }) => {
      const { echo } = await proxy.request({
        host: "foo.bar.test",
        tls: { ca: identity.ca, rejectUnauthorized: true },
      });
      assert.equal([echo.service, echo.headers.host], ["host", "foo.bar.test"]);
    });

    test("an Ingress of an unknown class gets neither traffic nor an address", async ({ proxy, rendered }) => {
      await assertRoutes(proxy, { "foreign.test/": 404 });
      assert.is(rendered.status("Ingress", "foreign"), undefined);
      assert.equal(rendered.status("Ingress", "hosts"), {
        enforced: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } },
      });
    });

    test("100 requests to a Service with 10 pods are load-balanced so that every pod gets some", async ({ proxy }) => {
      const reached = new Set();
      for (let sent = 0; sent < 100; sent++) reached.add((await proxy.request({ host: "scaled.test" })).outcome);
      assert.equal(reached, new Set(replicas.map(({ name }) => name)));
    });
  },
);

const fallback = ingress(
  "fallback",
  {},
  { defaultBackend: serviceBackend("fallback"), tls: [{ hosts: ["foo.bar.test"], secretName: "tls" }] },
);

explainedSuite(
  "default backend",
  (version) => new Libraries({ version }).put(workloads, secret("tls", identity), fallback),
  (test) => {
    test("the default backend receives any method, host and path", async ({ proxy }) => {
      for (const [index, method] of ["GET", "GET", "POST", "PUT", "DELETE", "PATCH"].entries()) {
        const [host, path] = index === 0 ? [proxy.address, "/"] : [`host-${index}`, `/path/${index}`];
        const { echo, headers } = await proxy.request({ method, host, path, headers: { "user-agent": "test" } });
        assert.equal(
          [echo.method, echo.url, echo.httpVersion, echo.headers.host, echo.headers["user-agent"]],
          [method, path, "1.1", host, "test"],
        );
        for (const name of ["content-length", "content-type", "date", "server"]) assert.ok(headers[name], name);
      }
    });

    test("an Ingress with spec.tls and a default backend but no rules serves HTTPS requests for its TLS host", async ({
      proxy,
    }) => {
      await assertRoutes(proxy, { "foo.bar.test/": "fallback" }, true);
      assert.instance(await proxy.request({ host: "other.test", tls: true }).catch((error) => error), Error);
    });
  },
);

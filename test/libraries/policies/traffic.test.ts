// runner: tier ci
/** The fields of an HAProxyRoutePolicy that change requests and responses. */
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { backendRef, certificates, gateway, listener } from "../gateway/objects.ts";
import { reasons, trafficSuite } from "../harness/index.ts";
import { annotated, withEdge } from "../routes/site.ts";
import {
  apiKey,
  guarded,
  immutable,
  manifests,
  onKinds,
  policy,
  serviceOf,
  site,
  startPod,
  target,
  uses,
} from "./fixtures.ts";

const web = await startPod("web", {
  handle({ url }, response) {
    if (url === "/missing") response.statusCode = 404;
    response.setHeader("set-cookie", "a=1; Domain=shop.internal; Path=/app/cart");
    response.setHeader("location", "http://shop.internal/next");
  },
});
const allNamespaces = { allowedRoutes: { namespaces: { from: "All" } } };

const objects = [
  manifests("legacy", "pages", "maintenance"),
  serviceOf("web", web),
  serviceOf("team/web", web),
  serviceOf("errors", await startPod("errors")),
  serviceOf("team/errors", await startPod("tenant")),
  serviceOf("empty"),
  immutable("keys", { keys: "key" }),
  gateway("tls", [listener("https", "HTTPS", 443, { tls: certificates("default-certificate") })]),
  ["legacy", "pages", "maintenance"].flatMap((name) => site(name)),
  site("secure", "web", uses("legacy"), "tls"),
  guarded("down", { errorPages: { service: { name: "errors" } } }, "empty"),
  site("split", "web", {
    ...uses("down"),
    backendRefs: [backendRef("web"), backendRef("empty")],
  }),
  guarded("plain", { errorPages: { statusCodes: [404] } }),
  guarded("unresolved", { errorPages: { service: { name: "absent" }, statusCodes: [404] } }),
  guarded("closed", { ...apiKey("keys"), fixedResponse: {} }),
  guarded("quiet", { accessLog: { enabled: false } }),
  policy("replaces", { requestID: {} }),
  site("replaces").map((each) =>
    annotated(each, native({ "request-id": true, "request-id-header": "X-Old", "request-set-header": "X-Kept: 1" })),
  ),
  gateway("shared", [listener("http", "HTTP", 80, allNamespaces)]),
  policy("shared", { ...target("shared"), errorPages: { service: { name: "errors" }, statusCodes: [404] } }),
  site("team/tenant", "web", { filters: [] }, "shared"),
];

trafficSuite(
  "traffic settings of route policies",
  (version) => withEdge({ version }).put(...objects),
  (suite) => {
    const both = onKinds(suite);
    const http = onKinds(suite, ["HTTPRoute"]);

    both("a route policy rewrites a response's Location header and its cookie's domain and path", async ({ get }) => {
      const { headers } = await get("legacy");
      assert.equal(headers["set-cookie"], ["a=1; Domain=shop.test; Path=/cart"]);
      assert.is(headers.location, "https://shop.test/next");
    });

    both(
      "a route policy appends the client IP to X-Forwarded-For, and adds a request ID header if it is missing",
      async ({ get }) => {
        const headers = { "x-forwarded-for": "192.0.2.1", "x-trace": "mine" };
        const { echo } = await get("legacy", { headers, from: "127.0.1.1" });
        assert.equal([echo.headers["x-forwarded-for"], echo.headers["x-trace"]], ["192.0.2.1, 127.0.1.1", "mine"]);
        assert.match((await get("legacy")).echo.headers["x-trace"], /^[\da-f]{32}$/);
      },
    );

    both("a route policy with HSTS sets Strict-Transport-Security on HTTPS responses", async ({ get }) => {
      const { headers } = await get("secure", { via: "tls", listenerPort: 443, tls: true });
      assert.is(headers["strict-transport-security"], "max-age=600; includeSubDomains; preload");
      assert.is((await get("legacy")).headers["strict-transport-security"], undefined);
    });

    both(
      "a route policy can turn off the access log, or log a request header cut to a maximum length",
      async ({ get, proxy, kind }) => {
        await get(`quiet/unlogged-${kind}`);
        await get(`legacy/logged-${kind}`, { headers: { "x-tenant": "0123456789" } });
        const { path, capture } = JSON.parse(await proxy.logLine(`logged-${kind}`));
        assert.equal([path, capture], [`/logged-${kind}`, "01234567"]);
      },
    );

    both(
      "a policy's fixed response has the configured status and body, and is sent only after authentication",
      async ({ get, outcome, kind }) => {
        const response = await get("maintenance");
        assert.is(response.outcome, 503);
        if (kind === "HTTPRoute") {
          assert.equal([response.body, response.headers["content-type"]], ['{"retry": true}', "application/json"]);
        }
        assert.equal(
          [await outcome("closed"), await outcome("closed", { headers: { "x-api-key": "key" } })],
          [401, 503],
        );
      },
    );

    http(
      "a policy's error pages are served by the Service in the policy's own namespace",
      async ({ get, rendered }) => {
        const { status, echo } = await get("pages/missing");
        assert.equal([status, echo.service, echo.headers["x-code"]], [404, "errors", "404"]);
        assert.is((await get("pages")).outcome, "web");
        assert.is((await get("tenant/missing", { via: "shared" })).outcome, "errors");
        for (const name of ["plain", "unresolved"]) {
          const page = await get(`${name}/missing`);
          assert.equal([page.status, page.echo], [404, undefined]);
        }
        assert.equal(reasons(rendered, "HTTPRoute default/unresolved"), ["AnnotationReferenceUnresolved"]);
      },
    );

    http(
      "requests for a Service without endpoints go to the Service named in the route policy's errorPages.service",
      async ({ outcome }) => {
        assert.is(await outcome("down"), "errors");
        const seen = new Set();
        for (let i = 0; i < 40; i++) seen.add(await outcome("split"));
        assert.equal([...seen].sort(), ["errors", "web"]);
      },
    );

    both(
      "if a route policy and a route annotation both configure the request ID header, the policy wins",
      async ({ get }) => {
        const { headers } = (await get("replaces")).echo;
        assert.equal([headers["x-request-id"].length, headers["x-old"], headers["x-kept"]], [32, undefined, "1"]);
      },
    );
  },
);

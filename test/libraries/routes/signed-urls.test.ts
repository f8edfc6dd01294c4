// runner: tier ci
/** Auth services that check a signature of the path, and so reject the routed path. */
import * as assert from "uvu/assert";
import { native, nginx } from "../annotations/fixtures.ts";
import { backendRef, filter, gateway, listener, podPort, rule } from "../gateway/objects.ts";
import { ingress, reasons, startBackend, startGrpcAuth, trafficSuite, workload } from "../harness/index.ts";
import { annotated, clientOf, httpRoute, onBothApis, site, withEdge } from "./site.ts";

const IMAGE = "/resize/https://example.com/a.png";
const sign = (path: string): string => `${path}?s=${Buffer.from(path).toString("hex")}`;
const SIGNED = sign(IMAGE);

const auth = await startBackend("auth", {
  handle({ headers: { "x-original-uri": uri } }, response) {
    if (uri !== sign(uri.split("?")[0])) response.writeHead(401).end();
  },
});
const grpcAuth = await startGrpcAuth("grpc-auth", (request) => (request.includes(SIGNED) ? {} : undefined));
const pods = [auth, grpcAuth, await startBackend("web")].map((backend) => workload(backend));

const service = { "auth-url": "http://auth.default.svc/" };
const asSent = { "auth-path-as-sent": true };
const both = { ...service, ...asSent };
const filters = [
  filter("ExternalAuth", {
    protocol: "HTTP",
    backendRef: backendRef("auth"),
    http: { allowedResponseHeaders: ["x-user"] },
  }),
];

function belowGateway(name, inherited, own) {
  const [, route] = site(name, own);
  route.spec.parentRefs = [{ name }];
  return [annotated(gateway(name, [listener("http", "HTTP", 80)]), native(inherited)), route];
}

const objects = [
  ...pods,
  site("default", service),
  site("signed", both),
  site("body", { ...both, "auth-forward-body": "1k" }),
  site("grpc", { ...asSent, "auth-url": "grpc://grpc-auth.default.svc" }),
  site("invalid", { ...service, "auth-path-as-sent": "perhaps" }),
  site("hooked", { ...asSent, "auth-url": "http://web.default.svc/" }),
  site("admin", both, "signed.test/admin"),
  site("strict", service, "signed.test/strict"),
  ingress(
    "nginx",
    { "~nginx.test/resize/(.*)": "web" },
    {},
    { ...nginx({ ...service, "rewrite-target": "/$1" }), ...native(asSent) },
  ),
  httpRoute("filter", "filter.test", [rule("/resize", "web", { filters }), rule("/", "web")], asSent),
  belowGateway("tenant", service, asSent),
  belowGateway("owner", both, {}),
];
const snippets = {
  "annotation-dialect-900-operator": `{% if object.metadata.name == "hooked" %}{% s["auth-url"] = "${service["auth-url"]}" %}{% end %}`,
  // Threads that log at the same moment lose lines.
  "global-settings-900-threads": "    nbthread 1\n",
};

async function detailOf(get, { proxy, api }, target): Promise<string> {
  const agent = `${api} ${target.split("?")[0]}`;
  assert.is((await get(target, { headers: { "user-agent": agent } })).status, 401, target);
  return JSON.parse(await proxy.logLine(agent)).detail ?? "";
}

for (const nativeSteps of [true, false]) {
  const build = (version) =>
    withEdge({ version, snippets, libraries: ["nginx-ingress"], extraContext: { nativeSteps } }).put(...objects);
  trafficSuite(`signed URLs ${nativeSteps ? "with" : "without"} native steps`, build, (test) => {
    const onBoth = onBothApis(test);

    onBoth("by default the routed path must pass too, and the log names the setting", async (get, context) => {
      assert.match(await detailOf(get, context, `default${SIGNED}`), "set auth-path-as-sent");
      assert.not.match(await detailOf(get, context, "default//unsigned"), "auth-path-as-sent");
      assert.is((await get(`invalid${SIGNED}`)).status, 401);
      assert.equal(reasons(context.rendered, `${context.api} default/invalid`), ["InvalidAnnotationValue"]);
    });

    onBoth("auth-path-as-sent serves a signed path after one call, and no unsigned one", async (get) => {
      for (const [name, backend, rejection] of [
        ["signed", auth, 401],
        ["body", auth, 401],
        ["grpc", grpcAuth, 403],
      ]) {
        for (const http2 of [false, true]) {
          const calls = backend.requests.length;
          assert.equal([(await get(name + SIGNED, { http2 })).echo?.url, backend.requests.length], [SIGNED, calls + 1]);
          assert.is((await get(name + IMAGE, { http2 })).status, rejection);
        }
      }
    });

    onBoth("a path whose readings select different routes is still rejected", async (get, context) => {
      for (const path of ["//admin", "/%61dmin/a", "/admin%2Fa//b", "/strict;a//b"]) {
        assert.match(await detailOf(get, context, `signed${sign(path)}`), /not the routed path/);
      }
      assert.match(await detailOf(get, context, `signed${sign("/./admin")}`), "can select another route");
      assert.is((await get(`signed${sign("/resize/../admin")}`)).status, 400);
      assert.is((await get(`signed${sign("/admin/a//b")}`)).outcome, "web");
    });

    onBoth("a route cannot loosen a hook's auth service", async (get, { rendered, api }) => {
      assert.is((await get(`hooked${SIGNED}`)).status, 401);
      assert.equal(reasons(rendered, `${api} default/hooked`), ["AnnotationNotAllowed"]);
    });

    test("only the Gateway can loosen its auth service", async (context) => {
      for (const [name, outcome] of Object.entries({ tenant: 401, owner: "web" })) {
        const port = podPort(context.rendered, 80, name);
        assert.is((await clientOf(context, "HTTPRoute")(name + SIGNED, { port })).outcome, outcome);
      }
    });

    test("the setting covers an ExternalAuth filter, and leaves the route's other rules open", async (context) => {
      for (const [path, outcome] of [
        [SIGNED, "web"],
        [IMAGE, 401],
        ["/", "web"],
      ]) {
        assert.is((await clientOf(context, "HTTPRoute")(`filter${path}`)).outcome, outcome, path);
      }
      assert.equal(reasons(context.rendered, "HTTPRoute default/filter"), []);
    });

    test("the setting covers the auth-url of ingress-nginx, on a route that decodes the path", async (context) => {
      const { echo } = await clientOf(context, "Ingress")(`nginx${sign("/resize/a%2Fb//c")}`);
      assert.is(echo?.url.split("?")[0], "/a/b/c");
    });
  });
}

trafficSuite(
  "signed URLs with the cluster's auth service",
  (version) => withEdge({ version, extraContext: { routeDefaults: service } }).put(...pods, site("tenant", asSent)),
  (test) =>
    onBothApis(test)("a route cannot loosen it", async (get, { rendered, api }) => {
      assert.is((await get(`tenant${SIGNED}`)).status, 401);
      assert.is((await get(`tenant${sign("/a")}`)).outcome, "web");
      assert.equal(reasons(rendered, `${api} default/tenant`), ["AnnotationNotAllowed"]);
    }),
);

/** The Middlewares of entry points and of HTTPRoutes, compared with the real Traefik. */
import * as assert from "uvu/assert";
import { gatewayCrds } from "../../../e2e/system/api-faults/installation.ts";
import { eventually } from "../../../support/poll.ts";
import { gateway, listener, podPort, resource, route } from "../../gateway/objects.ts";
import { ingress, startBackend, workload } from "../../harness/index.ts";
import { defaultCertificate } from "../../routes/site.ts";
import { differentialSuite, routing } from "../differential.ts";
import { middleware } from "../objects.ts";
import { requestsFor, routeUsing, sites } from "./sites.ts";

const web = await startBackend("web");
const grpc = await startBackend("grpc", { h2c: true });
const { spec: httpSpec } = routeUsing("grpc", "own-0");
const grpcRule = {
  filters: httpSpec.rules[0].filters,
  backendRefs: [{ group: "", kind: "Service", name: "grpc", port: 80, weight: 1 }],
};
const marking = (value) => ({
  headers: { customRequestHeaders: { "X-A": value }, customResponseHeaders: { "X-A": value } },
});
const ENTRY_POINTS = {
  web: { middlewares: ["edge-prefix@kubernetescrd"] },
  websecure: { middlewares: ["edge-mark@kubernetescrd", "default-pages@kubernetescrd", "edge-office@kubernetescrd"] },
};
const failing = await startBackend("failing", { handle: (_, response) => (response.statusCode = 500) });
/** Traefik watches the beta version of ReferenceGrant. */
const crds = structuredClone(gatewayCrds);
crds.find(({ spec }) => spec.names.kind === "ReferenceGrant").spec.versions[0].name = "v1beta1";
const allowedRoutes = { namespaces: { from: "Same" } };
const gatewayOf = (controllerName, http, https) => [
  { ...resource("GatewayClass", "haptic", { controllerName }), metadata: { name: "haptic", uid: "class" } },
  gateway("edge", [
    listener("http", "HTTP", http, { allowedRoutes }),
    listener("https", "HTTPS", https, {
      allowedRoutes,
      tls: { mode: "Terminate", certificateRefs: [{ group: "", kind: "Secret", name: "default-certificate" }] },
    }),
  ]),
];
const options = {
  objects: [
    [web, failing, grpc].map((backend) => workload(backend)),
    middleware("edge/prefix", { addPrefix: { prefix: "/plain" } }),
    middleware("edge/mark", marking("edge")),
    middleware("edge/office", { ipAllowList: { sourceRange: ["127.0.0.2"] } }),
    middleware("pages", { errors: { status: ["403", "500"], query: "/{status}", service: { name: "web", port: 80 } } }),
    sites({ own: [marking("own"), { stripPrefix: { prefixes: ["/plain"] } }] }),
    ingress("bare", { "bare.test/": "web", "failing.test/": "failing" }),
    routeUsing("own", "own-0", "own-1"),
    routeUsing("bare"),
    route("grpc", [], { ...httpSpec, rules: [grpcRule] }, "GRPCRoute"),
  ],
  hapticOnly: gatewayOf("haproxy-haptic.org/controller", 9080, 9443),
  traefikOnly: [crds, gatewayOf("traefik.io/gateway-controller", 8080, 8443), defaultCertificate],
  settings: { entryPoints: ENTRY_POINTS },
  flags: [
    "--providers.kubernetesGateway.endpoint=$API",
    ...Object.entries(ENTRY_POINTS).map(
      ([name, { middlewares }]) => `--entryPoints.${name}.http.middlewares=${middlewares.join(",")}`,
    ),
  ],
};

const variants = ["127.0.0.2", "127.0.0.3"].flatMap((from) => [false, true].map((tls) => ({ from, tls, path: "/a" })));
const read = (response) => [response.status, routing(response), response.headers["x-a"], response.echo?.headers["x-a"]];

differentialSuite("Middlewares of entry points", options, (test) => {
  test("they run on their own port, around those of an Ingress", async ({ same }) => {
    await same(requestsFor(["own", "bare", "failing"], variants), read);
  });

  test("they run around the ExtensionRef filters of an HTTPRoute", async ({ proxy, traefik, rendered }) => {
    await eventually(traefik.log, async () => (await traefik.request({ host: "own.gateway.test" })).status === 200);
    for (const request of requestsFor(["own.gateway", "bare.gateway"], variants)) {
      const port = podPort(rendered, request.tls ? 9443 : 9080);
      assert.equal(read(await proxy.request({ ...request, port })), read(await traefik.request(request)));
    }
  });

  test("they run around those of a GRPCRoute", async ({ proxy, traefik, rendered }) => {
    const call = { host: "grpc.gateway.test", path: "/shop.Cart/Add", method: "POST", http2: true, from: "127.0.0.2" };
    for (const tls of [false, true]) {
      const request = { ...call, tls, headers: { "content-type": "application/grpc" } };
      const response = await proxy.request({ ...request, port: podPort(rendered, tls ? 9443 : 9080) });
      assert.equal(read(response), read(await traefik.request(request)), traefik.log());
      assert.is(response.echo.headers["x-a"], "own");
    }
  });
});

/** Health and agent checks go only to a Service's own addresses, or to those that the operator lists. */
import { once } from "node:events";
import { createServer } from "node:net";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { haproxyIngress, native, site } from "../annotations/fixtures.ts";
import { podPort, route, rule } from "../gateway/objects.ts";
import { endpointSlice, reasons, service, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { withEdge } from "../routes/site.ts";
import { ingressRoute, rule as traefikRule, traefikCrds } from "../traefik/objects.ts";
import { servingOn } from "./local-names.ts";

const web = await startBackend("web");
const ADDRESSES = { foreign: "192.0.2.1", listed: "192.0.2.2", endpoint: "192.0.2.3" };

const annotationsOf = (check, { address, port }) => ({
  [`${check}-check-addr`]: address,
  [`${check}-check-port`]: port,
  [`${check}-check-interval`]: "100ms",
  // A server does not notice a check that only connects.
  ...(check === "health" && { "health-check-uri": "/" }),
});
const endpoints = [{ addresses: [web.address] }, { addresses: [ADDRESSES.endpoint], conditions: { ready: false } }];
const ownService = (name, annotations) => [
  service(name, undefined, { annotations }),
  endpointSlice(name, { ports: [{ name: "http", port: web.port }], endpoints }),
];

/** Each gives the objects for NAME.test, and the kind that gets the Event. */
const FORMS = {
  native: (name, ...check) => ["Ingress", ownService(name), site(name, native(annotationsOf(...check)), name)],
  community: (name, ...check) => [
    "Ingress",
    ownService(name),
    site(name, haproxyIngress(annotationsOf(...check)), name),
  ],
  service: (name, ...check) => [
    "Ingress",
    ownService(name, haproxyIngress(annotationsOf(...check))),
    site(name, {}, name),
  ],
  traefik: (name, ...check) => [
    "IngressRoute",
    ownService(name),
    ingressRoute(name, [traefikRule(`Host(\`${name}.test\`)`, name)], {}, native(annotationsOf(...check))),
  ],
  policy: (name, check, target) => [
    "HTTPRoute",
    ownService(name),
    policy(name, {
      backend: { [`${check}Check`]: { ...target, interval: "100ms", ...(check === "health" && { path: "/" }) } },
    }),
    route(name, [rule("/", name, uses(name))], { hostnames: [`${name}.test`] }),
  ],
};

const cases = [];
for (const [form, declare] of Object.entries(FORMS)) {
  for (const check of ["health", "agent"]) {
    for (const [owner, address] of Object.entries(ADDRESSES)) {
      const each = { name: `${form}-${check}-${owner}`, isAllowed: owner !== "foreign", connections: 0 };
      const server = createServer((socket) => {
        each.connections++;
        socket.on("error", () => {}).end("up\n");
      });
      await once(server.listen(0, "127.0.0.1").unref(), "listening");
      const [kind, ...objects] = declare(each.name, check, { address, port: server.address().port });
      cases.push(Object.assign(each, { kind, objects }));
    }
  }
}

const options = {
  libraries: ["haproxy-ingress", "traefik"],
  crds: traefikCrds,
  extraContext: { checkAddresses: [ADDRESSES.listed] },
};

trafficSuite(
  "addresses of checks",
  (version) => withEdge({ version, ...options }).put(workload(web), ...cases.map(({ objects }) => objects)),
  (test) => {
    test("a check reaches an endpoint of its Service, or an address that the operator lists", async () => {
      for (const each of cases.filter(({ isAllowed }) => isAllowed)) {
        await until(`${each.name} is checked repeatedly`, () => each.connections > 2);
      }
    });

    for (const each of cases.filter(({ isAllowed }) => !isAllowed)) {
      test(`${each.name}: the address gets no check, and the route is served with an Event`, async (context) => {
        const { proxy, rendered } = context;
        const port = each.kind === "HTTPRoute" ? podPort(rendered) : 8080;
        assert.is((await proxy.request({ host: `${each.name}.test`, port })).outcome, "web");
        assert.is(each.connections, 0);
        assert.equal(reasons(rendered, `${each.kind} default/${each.name}`), ["CheckAddressNotAllowed"]);
      });
    }
  },
  {},
  servingOn("127.0.0.1"),
);

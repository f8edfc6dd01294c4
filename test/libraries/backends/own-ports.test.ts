/** A name or address that leads back to the HAProxy pod reaches none of HAPTIC's ports, except those of Ingresses. */
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { podPort, route, rule } from "../gateway/objects.ts";
import { startBackend, startDns, trafficSuite, workload } from "../harness/index.ts";
import { onBothApis, site, withEdge } from "../routes/site.ts";
import { ingressRoute, middleware, rule as traefikRule, traefikCrds } from "../traefik/objects.ts";
import { alias, servingOn, untilResolved } from "./local-names.ts";

const block = await takeAddresses();
const address = block.pod(0);
const [web, nas, agent] = await Promise.all([
  startBackend("web"),
  startBackend("nas", { address }),
  startBackend("agent", { address }),
]);

const options = {
  libraries: ["traefik"],
  crds: traefikCrds,
  extraContext: {
    nameservers: [await startDns(address)],
    externalName: { allowLoopback: true },
    // The range has the port of the NAS too, which no listener has.
    gateway: { sidecarPorts: { agent: agent.port }, podPorts: { first: 20_000, last: 65_000 } },
    traefik: { entryPoints: { internal: { port: 7080, protocol: "http" } } },
  },
};
const PORTS = {
  status: [8404, "/healthz"],
  gateway: [podPort(await withEdge(options).render()), "/"],
  sidecar: [agent.port, "/"],
  "entry-point": [7080, "/"],
  ingress: [8080, "/", "web"],
  nas: [nas.port, "/", "nas"],
};
const HOSTS = { name: "self.example.test", address: "192.0.2.1" };

const cases = Object.entries(PORTS).flatMap(([purpose, [port, path, outcome]]) =>
  Object.entries(HOSTS).map(([form, host]) => ({ name: `${purpose}-${form}`, host, port, path, outcome })),
);
const everyPort = { entryPoints: ["web", "internal"] };
const objects = [
  workload(web),
  site("inner"),
  route("any", [rule("/", "web")]),
  ingressRoute(
    "inner",
    [traefikRule("Host(`inner.test`) || Host(`self.example.test`) || Host(`192.0.2.1`)")],
    everyPort,
  ),
  ...cases.flatMap(({ name, host, port, path }) => [
    alias(name, host, port),
    site(name, { "set-host": "inner.test" }, undefined, name),
    site(`auth-${name}`, { "auth-url": `http://${host}:${port}${path}` }),
    middleware(name, { forwardAuth: { address: `http://${host}:${port}${path}` } }),
    ingressRoute(name, [traefikRule(`Host(\`forward-${name}.test\`)`, "web", { middlewares: [{ name }] })]),
  ]),
];

/** The requests are concurrent, because each refused one waits for an address first. */
async function assertOutcomes(send, expect) {
  const actual = await Promise.all(cases.map(async (each) => `${each.name}: ${(await send(each)).outcome}`));
  assert.equal(
    actual,
    cases.map(({ name, outcome }) => `${name}: ${expect(outcome)}`),
  );
}
const afterAuth = (outcome) => (outcome ? "web" : 500);

trafficSuite(
  "the pod's own address",
  (version) => withEdge({ version, ...options }).put(...objects),
  (test) => {
    test("the names resolve", ({ proxy }) => untilResolved(proxy));

    onBothApis(test)("an ExternalName reaches only other programs and the ports of Ingresses", (get) =>
      assertOutcomes(
        ({ name, path }) => get(name + path, { address }),
        (outcome) => outcome ?? 503,
      ),
    );

    onBothApis(test)("an auth URL reaches only those too", (get) =>
      assertOutcomes(({ name }) => get(`auth-${name}`, { address }), afterAuth),
    );

    test("Traefik's forwardAuth reaches only those too", ({ proxy }) =>
      assertOutcomes(({ name }) => proxy.request({ host: `forward-${name}.test`, address }), afterAuth));
  },
  { HAPTIC_BIND_ADDRESS: address },
  servingOn(address),
);

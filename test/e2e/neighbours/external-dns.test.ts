// runner: needs haproxy, kubernetes, external-dns
// runner: limit 900 s
/** The real external-dns reads the statuses that the controller writes, also during the steps of the guides. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test as base } from "uvu";
import { readManifests } from "../../cluster/chart/gitops-guide.ts";
import { missingRealPlane } from "../../cluster/kube/real-plane.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { backendRef, gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { annotate, https, listenerSet, OPEN } from "../../libraries/gateway/port-objects.ts";
import { tlsListener } from "../../libraries/gateway/stream-objects.ts";
import { ingress } from "../../libraries/harness/index.ts";
import { uses } from "../../libraries/policies/fixtures.ts";
import { missingGoProgram } from "../../parts/go-programs.ts";
import { missingGo } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { readObjects } from "../harness/in-process.ts";
import { isolated } from "../harness/isolation.ts";
import { PublishedCluster } from "./external-dns-cluster.ts";
import { ExternalDNS } from "./external-dns.ts";

// The network namespace cannot download them.
const gatewayCRDs = missingGo() ? [] : crdFiles().flatMap((file) => readObjects(file));
const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? missingRealPlane() ?? missingGo() ?? missingGoProgram("external-dns"));
const cluster = new PublishedCluster();
const dns = new ExternalDNS();

const PREFIX = "external-dns.kubernetes.io/";
/** The default of external-dns before 0.22. */
const OLD_PREFIX = "external-dns.alpha.kubernetes.io/";
const INGRESS_SOURCE = "--source=ingress";
const ALL_SOURCES = [
  INGRESS_SOURCE,
  ...["httproute", "grpcroute", "tlsroute"].map((kind) => `--source=gateway-${kind}`),
  "--gateway-listener-sets",
];
const RELEASE_ADDRESS = "192.0.2.10";
const GATEWAY_ADDRESS = "192.0.2.20";
const ROUTE_HOSTS = ["http.test", "grpc.test", "tls.db.test", "set.test"];

const toWeb = [{ backendRefs: [backendRef("web")] }];
const each = (hosts, ...records) => Object.fromEntries(hosts.map((host) => [host, records]));
const httpRoute = (name, spec = {}, more = {}) =>
  route(name, [rule("/", "web", more)], { hostnames: [`${name}.test`], ...spec });
const site = (name, annotations = {}) =>
  ingress(name, { [`${name}.test/`]: "web" }, { tls: [{ hosts: [`${name}.test`], secretName: "site" }] }, annotations);

test.before(async () => {
  await cluster.start(gatewayCRDs);
  await dns.start(cluster.plane.kubeconfig);
  await dns.run(...ALL_SOURCES);
});
test.after(async () => {
  await dns.close();
  await cluster.close();
});

test("Ingresses and routes get their first record from their load balancer, and unserved ones get none", async () => {
  const changes = await dns.changesDuring(async () => {
    await cluster.put(
      site("shop"),
      ingress("foreign", { "foreign.test/": "web" }, { ingressClassName: "other" }),
      gateway("edge", [listener("http", "HTTP", 80), tlsListener("tls", "Passthrough")], OPEN),
      listenerSet("team", [https("https", 443, "set.test")]),
      httpRoute("http"),
      httpRoute("set", { parentRefs: [{ kind: "ListenerSet", name: "team" }] }),
      route("grpc", toWeb, { hostnames: ["grpc.test"] }, "GRPCRoute"),
      route("tls", toWeb, { hostnames: ["tls.db.test"] }, "TLSRoute"),
      httpRoute("rejected", {}, { matches: [{ path: { type: "RegularExpression", value: "(" } }] }),
    );
    await cluster.untilRouteLacks("rejected", "Accepted");
    await dns.expectRecords(each(["shop.test", ...ROUTE_HOSTS]));
    await cluster.publishRelease({ ip: RELEASE_ADDRESS });
    await cluster.publishGateway("edge", { ip: GATEWAY_ADDRESS });
    await dns.expectRecords({ "shop.test": [`A ${RELEASE_ADDRESS}`], ...each(ROUTE_HOSTS, `A ${GATEWAY_ADDRESS}`) });
  });
  assert.deepEqual(changes, ["shop.test", ...ROUTE_HOSTS].map((host) => `CREATE ${host} A`).sort());
});

test("a restart of the controller and a route's missing policy change no record", async () => {
  const changes = await dns.changesDuring(async () => {
    await cluster.restartController();
    await cluster.put(httpRoute("http", {}, uses("absent")));
    await cluster.untilRouteLacks("http", "ResolvedRefs");
  });
  assert.deepEqual(changes, []);
  await cluster.put(httpRoute("http"));
});

test("records follow a load balancer to other addresses without a gap, and to a host name", async () => {
  const hosts = ["shop.test", ...ROUTE_HOSTS];
  const publish = async (...addresses) => {
    await cluster.publishRelease(...addresses);
    await cluster.publishGateway("edge", ...addresses);
  };
  const changes = await dns.changesDuring(async () => {
    await publish({ ip: "198.51.100.1" }, { ip: "198.51.100.2" }, { ip: "2001:db8::1" });
    await dns.expectRecords(each(hosts, "A 198.51.100.1", "A 198.51.100.2", "AAAA 2001:db8::1"));
  });
  assert.deepEqual(changes, hosts.flatMap((host) => [`CREATE ${host} AAAA`, `UPDATE ${host} A`]).sort());
  await publish({ hostname: "lb.example.com" });
  await dns.expectRecords(each(hosts, "CNAME lb.example.com"));
  await publish({ ip: RELEASE_ADDRESS });
  await dns.expectRecords(each(hosts, `A ${RELEASE_ADDRESS}`));
});

test("statusAddresses holds a record at the old controller, and removing it switches without a gap", async () => {
  await cluster.configure({ statusAddresses: ["203.0.113.10"] });
  await dns.expectRecords({ "shop.test": ["A 203.0.113.10"] });
  const changes = await dns.changesDuring(async () => {
    await cluster.configure({});
    await dns.expectRecords({ "shop.test": [`A ${RELEASE_ADDRESS}`] });
  });
  assert.deepEqual(changes, ["UPDATE shop.test A"]);
});

test("the Cloudflare guide's settings point Ingresses and routes at the tunnel, with either prefix", async () => {
  const guide = readFileSync(new URL("../../../docs/guides/cloudflare.md", import.meta.url), "utf8");
  const tunnel = "tunnel.example.com";
  const targets = guide.match(/external-dns[.\w]*\/target/g).map((key) => [key, tunnel]);
  await cluster.configure({ statusAddresses: [tunnel] });
  await cluster.put(
    annotate(gateway("tunnel", [listener("http", "HTTP", 80)]), Object.fromEntries(targets)),
    httpRoute("tunneled", { parentRefs: [{ name: "tunnel" }] }),
  );
  try {
    for (const flags of [[], [`--annotation-prefix=${OLD_PREFIX}`]]) {
      await dns.run(...ALL_SOURCES, ...flags);
      await dns.expectRecords(each(["shop.test", "tunneled.test"], `CNAME ${tunnel}`));
    }
  } finally {
    await cluster.configure({});
  }
});

test("the parameter guide's allow list lets a Gateway name its Service's record, with either prefix", async () => {
  const { extraContext } = readManifests("gateway-parameters")
    .map((values) => values.controller?.config.templatingSettings)
    .find((settings) => settings?.extraContext.gateway.service.allowedInfrastructure);
  const annotations = { [`${PREFIX}hostname`]: "new.test", [`${OLD_PREFIX}hostname`]: "old.test" };
  const records = ["A 192.0.2.30"];
  await cluster.configure(extraContext);
  try {
    await cluster.put(gateway("named", [listener("http", "HTTP", 80)], { infrastructure: { annotations } }));
    await cluster.publishGateway("named", { ip: "192.0.2.30" });
    await dns.run("--source=service");
    await dns.expectRecords({ "new.test": records, "old.test": [] });
    await dns.run("--source=service", `--annotation-prefix=${OLD_PREFIX}`);
    await dns.expectRecords({ "new.test": [], "old.test": records });
  } finally {
    await cluster.configure({});
  }
});

/** Leaves only this Ingress and its record, and an external-dns that reads no routes yet. */
async function beginMigration(only, record) {
  await cluster.shell("kubectl delete ingresses,httproutes,grpcroutes,tlsroutes,listenersets,gateways --all -A");
  await cluster.put(only);
  await dns.run(INGRESS_SOURCE);
  const [{ host }] = only.spec.rules;
  await dns.expectRecords({ [host]: [record] });
}

/** Runs the printed steps, and lets external-dns act on each. `after` has further actions by the name of a step. */
async function follow(steps, after = {}) {
  for (const { name, text, commands } of steps) {
    if (name === "add-dns-source") await dns.run(INGRESS_SOURCE, ...text.match(/--[-=\w]+/g));
    if (name === "confirm") {
      const isHandedOver = async () => (await cluster.shell(...commands)).includes("HostHandedOver");
      await eventually("the host is handed over", isHandedOver, 60_000, 500);
    } else {
      await cluster.shell(...commands);
    }
    await dns.settle();
    await after[name]?.();
  }
  assert.equal(await cluster.shell("kubectl get ingresses -o name"), "");
}

test("the steps that keep the address leave the record and its TTL as they are", async () => {
  await beginMigration(site("kept", { [`${PREFIX}ttl`]: "60" }), `A ${RELEASE_ADDRESS}`);
  const steps = await cluster.convert();
  assert.deepEqual(await dns.changesDuring(() => follow(steps)), []);
  assert.equal(await dns.ttlOf("kept.test"), 60);
});

test("the shared Gateway's record follows the release's address, and goes without a source for routes", async () => {
  await cluster.publishRelease({ ip: "198.51.100.3" });
  await dns.expectRecords({ "kept.test": ["A 198.51.100.3"] });
  await cluster.publishRelease({ ip: RELEASE_ADDRESS });
  await dns.run(INGRESS_SOURCE);
  await dns.expectRecords({ "kept.test": [] });
});

test("the steps to a new address move the record once, before the Ingress is deleted", async () => {
  // An annotation from before an upgrade of external-dns does not show which prefix it reads now.
  await beginMigration(site("moved", { [`${OLD_PREFIX}ttl`]: "60" }), `A ${RELEASE_ADDRESS}`);
  const steps = await cluster.convert("--address=own", "--gateway=infra/own");
  const changes = await dns.changesDuring(() =>
    follow(steps, {
      // A lower address wins a tie in external-dns, so only its memory of the Ingress keeps the record there.
      create: () => cluster.publishGateway("own", { ip: "192.0.2.1" }),
      "add-dns-source": () => dns.expectRecords({ "moved.test": [`A ${RELEASE_ADDRESS}`] }),
      "move-records": () => dns.expectRecords({ "moved.test": ["A 192.0.2.1"] }),
    }),
  );
  assert.deepEqual(changes, ["UPDATE moved.test A"]);
});

test("a target under both prefixes keeps its record through the steps", async () => {
  const targets = { [`${OLD_PREFIX}target`]: "cdn.example.com", [`${PREFIX}target`]: "cdn.example.com" };
  await beginMigration(site("cached", targets), "CNAME cdn.example.com");
  const steps = await cluster.convert();
  assert.deepEqual(await dns.changesDuring(() => follow(steps)), []);
});

test.run();

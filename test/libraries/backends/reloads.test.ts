// runner: tier full
// runner: limit 600 s
// runner: needs haproxy, kubectl
/** What backends keep across runtime changes and reloads, with a controller and an agent. */
import { once } from "node:events";
import { createServer } from "node:http";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { BACKEND_PORT } from "../../e2e/harness/backends-process.ts";
import { Cluster } from "../../e2e/harness/cluster.ts";
import { ask, hostObjects, served } from "../../e2e/harness/hosts.ts";
import { isolated } from "../../e2e/harness/isolation.ts";
import { apiServers } from "../../e2e/harness/planes.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { ingress, service } from "../../unit/examples/objects.ts";
import { send } from "../harness/index.ts";
import { startDnsServer } from "./dns-server.ts";

const network = await isolated(import.meta.filename);
const site = (name, annotations = {}) => ({
  ...ingress(name, `${name}.example`, [{ service: name }], { ingressClassName: "haptic" }),
  metadata: { name, namespace: "default", annotations },
});

for (const version of haproxyVersions) {
  const test = needing(
    suite(`backends across reloads on HAProxy ${version}`),
    network.missing ?? missingHaproxy(version),
  );
  let cluster, dns;
  let edits = 0;
  // A reload may still be pending when the pods have settled, and the master does not answer during one.
  const reloadCount = () =>
    eventually("HAProxy's master answers", async () => {
      const count = await cluster.reloadsOf(0);
      return Number.isNaN(count) ? undefined : count;
    });
  const reload = async () => {
    const before = await reloadCount();
    await cluster.setSnippet("defaults-settings-900-tarpit", `timeout tarpit ${++edits}s\n`);
    await eventually("HAProxy has reloaded", async () => (await cluster.reloadsOf(0)) > before, 60_000);
    await cluster.settled();
  };

  test("the controller and an HAProxy pod start when a custom DNS nameserver is configured", async () => {
    dns = await startDnsServer({});
    cluster = new Cluster({
      api: apiServers.embedded,
      version,
      pods: 1,
      prefix: network.prefix,
      agentFlags: ["--reload-interval-min=1s"],
      configure: ({ spec }) => void (spec.templatingSettings.extraContext["nameservers"] = [dns.address]),
    });
    await cluster.start();
  });
  test.after(() => cluster?.close());

  test("consistent hashing maps each key to the same pod after a reload that follows runtime endpoint changes", async () => {
    const assignment = async () => {
      const pods = [];
      for (let key = 0; key < 100; key++) {
        const { headers } = await send(cluster.address(0), { host: "hashed.example", path: `/${key}` });
        pods.push(headers["x-served-by"]);
      }
      return pods;
    };
    const objects = await hostObjects(cluster, "hashed", "hashed.example");
    await cluster.apply(...objects.slice(0, 2), site("hashed", { "haproxy-haptic.org/consistent-hash-by": "$uri" }));
    await served(cluster, "hashed.example");
    await cluster.settled();
    for (const names of [["d", "c", "b", "a"], ["c"]]) {
      const reloads = await reloadCount();
      for (const name of names) {
        const others = cluster.endpointsOf("hashed").filter(({ pod }) => pod !== name);
        await cluster.setEndpoints("hashed", [...others, ...(await cluster.newEndpoints("hashed", 1, [name]))]);
        await eventually(`${name} is used`, async () => (await assignment()).includes(name));
      }
      await eventually("the old address is gone", async () => !(await assignment()).includes(undefined));
      await cluster.settled();
      assert.is(await reloadCount(), reloads);
      const before = await assignment();
      await reload();
      assert.equal(await assignment(), before);
    }
  });

  test("an ExternalName Service stays reachable when HAProxy reloads during a DNS outage", async () => {
    const [outside] = await cluster.newEndpoints("outside", 1);
    dns.records["outside.example.test"] = outside.address;
    const ports = [{ port: 80, targetPort: BACKEND_PORT }];
    const spec = { type: "ExternalName", externalName: "outside.example.test" };
    await cluster.apply(...["external", "second"].flatMap((name) => [service(name, ports, spec), site(name)]));
    for (const name of ["external", "second"]) await served(cluster, `${name}.example`, { by: outside.pod });

    dns.silent = true;
    await reload();
    assert.is((await ask(cluster, 0, "external.example")).pod, outside.pod);

    await cluster.kubectl(["delete", "ingress", "second"]);
    await eventually("its route is gone", async () => (await ask(cluster, 0, "second.example")).status === 404);
    await cluster.settled();

    let connections = 0;
    const local = createServer((_, response) => response.end()).on("connection", () => connections++);
    await once(local.listen(BACKEND_PORT, "127.0.0.1"), "listening");
    try {
      Object.assign(dns, { silent: false, records: { "outside.example.test": "127.0.0.1" } });
      await eventually(
        "the answer is rejected",
        async () => (await ask(cluster, 0, "external.example")).status === 503,
      );
      assert.is(connections, 0);
    } finally {
      local.close();
    }
    assert.is(cluster.pods[0].restarts("haproxy"), 0);
    assert.equal(await cluster.faults(), []);
  });
  test.run();
}

// runner: tier full
/** A name with several addresses, through a real agent: what it reports, and what holds while a reload is pending. */
import * as assert from "uvu/assert";
import { takeAddresses } from "../../../src/toolkit/devcluster/host/addresses.ts";
import { until, untilDeepEqual } from "../../support/poll.ts";
import { startDnsServer } from "../backends/dns-server.ts";
import { alias } from "../backends/local-names.ts";
import { endpointSlice, ingress, service, startBackend } from "../harness/index.ts";
import { concurrentPodSuite } from "./pod.ts";

const block = await takeAddresses();
const a = await startBackend("a", { address: block.pod(0) });
const b = await startBackend("b", { address: block.pod(1), port: a.port });
/** Nothing listens here. */
const stopped = [block.pod(2), block.pod(3)];
const dns = await startDnsServer({ "partly.example.test": [a.address, stopped[0]], "down.example.test": stopped });

const hostOf = (version) => `v${version}.example.test`;
const listed = (version, ready) =>
  endpointSlice("listed", {
    addressType: "FQDN",
    ports: [{ name: "http", port: a.port }],
    endpoints: [{ addresses: [hostOf(version)], conditions: { ready } }],
  });
const outcomes = async (pod, name) => {
  const all = await Promise.all(Array.from({ length: 16 }, () => pod.outcome(`${name}.test`)));
  return [...new Set(all)].toSorted();
};
const listStates = async (pod) =>
  [...(await pod.runtime("show stat default_listed_80 4 -1")).matchAll(/,(MAINT|DRAIN|no check),/g)].map(
    ([, state]) => state,
  );

const options = {
  agent: { reloadIntervalMs: 3_600_000 },
  extraContext: { nameservers: [dns.address], externalName: { allowLoopback: true } },
};
concurrentPodSuite("a name with several addresses", options, (test) => {
  test("the agent reports a name only if all its addresses fail", async (pod, version) => {
    dns.records[hostOf(version)] = a.address;
    const aliases = ["partly", "down"].map((name) => alias(name, `${name}.example.test`, a.port));
    const paths = Object.fromEntries(["partly", "down", "listed"].map((name) => [`${name}.test/`, name]));
    await pod.deploy(...aliases, service("listed"), listed(version, true), ingress("all", paths));
    await untilDeepEqual(() => outcomes(pod, "partly"), ["a"]);
    assert.equal(await outcomes(pod, "down"), [503]);
    const report = async () => (await pod.client.failingServers()).map((each) => `${each.backend}/${each.server}`);
    await untilDeepEqual(report, ["default_down_80/external"]);
  });

  test("while a reload is pending, a new address does not enable a disabled endpoint", async (pod, version) => {
    const worker = await pod.workerPid();
    await pod.deploy(alias("new", "new.example.test", a.port), ingress("new", { "new.test/": "new" }));
    await pod.deploy(listed(version, false));
    dns.records[hostOf(version)] = [a.address, b.address];
    const hasAddress = async () => (await pod.runtime("show servers state default_listed_80")).includes(b.address);
    await until("the server has the new address", hasAddress);
    assert.equal(await outcomes(pod, "listed"), [503]);

    await pod.deploy(listed(version, true));
    assert.equal(await outcomes(pod, "listed"), ["a", "b"]);
    await untilDeepEqual(() => listStates(pod), ["no check", "no check", ...Array(6).fill("DRAIN")]);
    assert.is(await pod.workerPid(), worker);
  });
});

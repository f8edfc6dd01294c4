// runner: tier full
/** Backends with DNS names: which answers are used, and for how long. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { haproxyVersions } from "../../support/tier.ts";
import { native, site } from "../annotations/fixtures.ts";
import { gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { endpointSlice, service, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { startDnsServer } from "./dns-server.ts";
import { hurried } from "./local-names.ts";

const local = await startBackend("local");
const web = await startBackend("web");
const external = (name, host) =>
  service(name, { type: "ExternalName", externalName: host, ports: [{ port: 80, targetPort: local.port }] });
const fqdn = (name, endpoints) => [
  service(name),
  endpointSlice(name, { addressType: "FQDN", ports: [{ name: "http", port: local.port }], endpoints }),
];
const objects = [
  workload(web),
  [external("app", "app.example.test"), site("app", {}, "app"), site("checked", native({ check: true }), "app")],
  [fqdn("listed", [{ addresses: ["app.example.test"] }]), site("listed", {}, "listed")],
  [
    fqdn("unready", [{ addresses: ["app.example.test"], conditions: { ready: false } }]),
    site("unready", {}, "unready"),
  ],
  site("auth", native({ "auth-url": `http://app.example.test:${local.port}/` })),
  [gateway("edge", [listener("http", "HTTP", 80)]), route("app", [rule("/", "app")])],
];
/** On a machine without an IPv6 route, HAProxy 3.2 and later ask for AAAA records only with this setting. */
const snippets = { "global-settings-900-ipv6": ".if version_atleast(3.2)\ndns-accept-family ipv4,ipv6\n.endif\n" };
const REACHED = { app: "local", checked: "local", listed: "local", unready: 503, auth: "web", gateway: "local" };

for (const version of haproxyVersions) {
  const test = needing(suite(`DNS backends on HAProxy ${version}`), missingHaproxy(version));
  let dns, environment, folder, proxy, rendered;

  /** Replaces HAProxy by a new process, as a reload does. */
  const start = async (allowLoopback, ...more) => {
    await proxy?.close();
    const extraContext = { nameservers: [dns.address], externalName: { allowLoopback } };
    rendered = await withGatewayClass({ version, extraContext, snippets })
      .put(...objects, ...more)
      .render();
    proxy = await serve(hurried(rendered), { HAPTIC_WORKER_SOCKET: join(folder, "worker.sock"), ...environment });
  };
  const outcomes = async () => {
    const request = (name) => (name === "gateway" ? { port: podPort(rendered) } : { host: `${name}.test` });
    const names = Object.keys(REACHED);
    const responses = await Promise.all(names.map((name) => proxy.request(request(name))));
    return Object.fromEntries(names.map((name, i) => [name, responses[i].outcome]));
  };
  const assertUnreachable = async () => {
    const before = local.requests.length;
    for (const [name, outcome] of Object.entries(await outcomes())) assert.ok(outcome >= 400, `${name}: ${outcome}`);
    assert.is(local.requests.length, before);
  };
  const saved = () =>
    existsSync(join(folder, "worker.sock.dns")) ? readFileSync(join(folder, "worker.sock.dns"), "utf8") : "";

  test.before.each(async () => {
    dns = await startDnsServer({ "app.example.test": "127.0.0.1" });
    environment = {};
    folder = mkdtempSync(join(tmpdir(), "haptic-dns-"));
  });
  test.after.each(async () => {
    await proxy?.close();
    proxy = undefined;
    rmSync(folder, { recursive: true, force: true });
  });

  test("an ExternalName that resolves to a loopback or link-local address gets no traffic", async () => {
    // No request goes to these.
    const others = {
      "169.254.7.7": "169.254.7.7",
      "::1": "1".padStart(32, "0"),
      "fe80::7": "fe80".padEnd(31, "0") + "7",
      "fd00:ec2::7": "fd000ec2".padEnd(31, "0") + "7",
    };
    const more = Object.values(others).map((record, i) => {
      dns.records[`other-${i}.example.test`] = record;
      return [external(`other-${i}`, `other-${i}.example.test`), site(`other-${i}`, {}, `other-${i}`)];
    });
    await start(false, ...more);
    for (const address of ["127.0.0.1", ...Object.keys(others)]) {
      await until(address, () => proxy.stderr().includes(`loopback or link-local address ${address}`));
    }
    await assertUnreachable();
    for (const [record, address] of [
      ["0.0.0.0", "0.0.0.0"],
      ["ffff7f000001".padStart(32, "0"), "::ffff:127.0.0.1"],
    ]) {
      dns.records["app.example.test"] = record;
      await until(address, () => proxy.stderr().includes(`link-local address ${address}`));
      await assertUnreachable();
    }
  });

  const hasIPv6 = Object.values(networkInterfaces())
    .flat()
    .some(({ address }) => address === "::1");
  test("a name with both records gets its IPv4 address, and its IPv6 address in a pod without IPv4", async () => {
    dns.records["both.example.test"] = ["127.0.0.1", "1".padStart(32, "0")];
    const port = hasIPv6 ? (await startBackend("six", { address: "::1" })).port : local.port;
    const spec = { type: "ExternalName", externalName: "both.example.test", ports: [{ port: 80, targetPort: port }] };
    const both = [service("both", spec), site("both", {}, "both")];
    await start(true, both);
    await until("the IPv4 address is saved", () => saved().includes("both.example.test 127.0.0.1\n"));

    environment = { HAPTIC_RESOLVE_PREFER: "ipv6" };
    await start(true, both);
    await until("the IPv6 address is saved", () => saved().includes("both.example.test ::1\n"));
    const isServed = async () => (await proxy.request({ host: "both.test" })).outcome === "six";
    if (hasIPv6) await until("the IPv6 address serves", isServed);
    assert.equal(await outcomes(), REACHED, "a name with only an A record still resolves");
  });

  test("an ExternalName Service stays reachable at its last resolved IP while DNS times out, even across HAProxy reloads", async () => {
    await start(true);
    await until("the address is saved", () => saved().includes("app.example.test 127.0.0.1"));
    assert.equal(await outcomes(), REACHED);
    dns.silent = true;
    await sleep(1_000);
    assert.equal(await outcomes(), REACHED);
    for (let reload = 0; reload < 2; reload++) {
      await start(true);
      assert.equal(await outcomes(), REACHED);
    }
    await sleep(1_000);
    assert.equal(await outcomes(), REACHED);

    dns.silent = false;
    dns.records["app.example.test"] = "127.0.0.2";
    await until("the new address is used", () => /^(app.example.test 127.0.0.2\n)+$/.test(saved()));
    delete dns.records["app.example.test"];
    await until("the address is forgotten", () => saved() === "");
    await assertUnreachable();
    dns.records["app.example.test"] = "127.0.0.1";
    await until("the name is back", async () => JSON.stringify(await outcomes()) === JSON.stringify(REACHED));
  });

  test("once loopback targets are disallowed, an ExternalName Service whose cached DNS answer is 127.0.0.1 gets no traffic", async () => {
    await start(true);
    await until("the address is saved", () => saved() !== "");
    dns.silent = true;
    await start(false);
    await assertUnreachable();
  });
  test.run();
}

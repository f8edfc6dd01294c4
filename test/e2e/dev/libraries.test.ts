// runner: tier ci
/** The bundled libraries through the controller, the agent and HAProxy 3.4. */
import { once } from "node:events";
import { connect } from "node:net";
import { resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { endpointSlice, ingress, issue, secret, send, startBackend, workload } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";

const test = needing(base, missingHaproxy("3.4"));
const site = (name, service, secretName) => ingress(name, { [`${name}.test/`]: service }, { tls: [{ secretName }] });

/** Upgrades a connection to the backend, and returns a function that sends text and reads it back. */
async function openTunnel(address, { name, server }) {
  const headers = "Connection: upgrade\r\nUpgrade: echo\r\n\r\n";
  server.once("upgrade", (_, peer) => {
    peer.write(`HTTP/1.1 101 Switching Protocols\r\n${headers}`);
    peer.on("error", () => {}).pipe(peer);
  });
  const socket = connect(8080, address).on("error", () => {});
  const echo = async (text) => {
    socket.write(text);
    return String(await once(socket, "data", { signal: AbortSignal.timeout(scaled(30_000)) }));
  };
  assert.match(await echo(`GET / HTTP/1.1\r\nHost: ${name}.test\r\n${headers}`), " 101 ");
  return echo;
}

test("changes to Ingress hosts, TLS certificates and endpoints take effect without an HAProxy reload", async () => {
  const lines = [];
  const manifests = resolve(import.meta.dirname, "../../../examples/demo");
  const options = { manifests, pods: 1, controllers: 1, apiPort: 6443, httpPort: 8080, keep: false };
  const cluster = startDevCluster(
    { ...options, haproxy: testHaproxy("3.4"), environment: process.env },
    { line: (text) => void lines.push(text) },
  );
  try {
    await cluster.live;
    const { objects } = cluster.session.api;
    const { address } = cluster.session.pods[0].spec;
    const id = (name) => ({ apiVersion: "networking.k8s.io/v1", kind: "Ingress", namespace: "default", name });
    const apply = (...list) => {
      for (const object of list.flat()) {
        const { uid: _uid, creationTimestamp: _created, ...metadata } = object.metadata;
        objects.apply({ ...object, metadata });
      }
    };
    const expect = (host, certificate, outcome) =>
      until(
        `${host} has the certificate ${certificate} and results in ${outcome}`,
        async () => {
          const response = await send(address, { host, tls: true });
          return response.certificate === certificate && response.outcome === outcome;
        },
        30_000,
      );
    const workerPid = async () =>
      /pid = <\/b> (\d+)/.exec((await send(address, { port: 8404, path: "/stats" })).body)[1];
    const pid = await workerPid();

    const shop = await startBackend("shop");
    apply(workload(shop), site("a", "shop", "shared"));
    await expect("a.test", "default.invalid", "shop");
    apply(endpointSlice("shop", { endpoints: [] }));
    await expect("a.test", "default.invalid", 503);
    apply(workload(shop));
    apply(secret("shared", await issue(["first"]), "Opaque"), site("b", "shop", "shared"));
    await expect("a.test", "first", "shop");
    await expect("b.test", "first", "shop");

    const { certificate, key } = await issue(["renewed"]);
    apply(
      secret("shared", { certificate: `Bag Attributes\n\n${certificate}`.replaceAll("\n", "\r\n"), key }, "Opaque"),
    );
    apply(workload({ ...(await startBackend("next")), name: "shop" }));
    await expect("b.test", "renewed", "next");

    objects.delete(id("a"));
    apply(secret("default-certificate", await issue(["new-default"])));
    await expect("a.test", "new-default", 404);
    await expect("b.test", "renewed", "next");

    const longName = "s".repeat(253);
    apply(
      secret(longName, await issue(["long"])),
      workload(await startBackend("grpc", { h2c: true }), { appProtocol: "kubernetes.io/h2c" }),
      site("b", "grpc", longName),
    );
    await expect("b.test", "long", "grpc");

    const chat = await startBackend("chat");
    const [chatService, chatSlice] = workload(chat);
    apply(chatService, chatSlice, site("chat", "chat", longName));
    await expect("chat.test", "long", "chat");
    const echo = await openTunnel(address, chat);
    const conditions = { ready: false, serving: true, terminating: true };
    const ports = [{ name: "http", port: shop.port }];
    apply(
      { ...chatSlice, endpoints: [{ addresses: [chat.address], conditions }] },
      endpointSlice("chat", { ports, endpoints: [{ addresses: [shop.address] }] }, "2"),
    );
    await expect("chat.test", "long", "shop");
    assert.is(await echo("draining"), "draining");
    assert.is(await workerPid(), pid);

    objects.delete({ apiVersion: "v1", kind: "Secret", namespace: "default", name: "default-certificate" });
    await until("a reload", async () => (await workerPid()) !== pid, 30_000);
    assert.is(await echo("reloaded"), "reloaded");
    await until(
      "the Ingress has an address",
      () => objects.get(id("b")).status.loadBalancer.ingress?.[0].ip === address,
      30_000,
    );
  } catch (error) {
    console.log(lines.join("\n"));
    throw error;
  } finally {
    await cluster.stop();
  }
});

test.run();

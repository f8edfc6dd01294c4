// runner: tier full
/** Where and how the proxies connect to a Service, compared with the real Traefik. */
import { once } from "node:events";
import { createSecureServer } from "node:http2";
import { connect } from "node:net";
import { Worker } from "node:worker_threads";
import * as assert from "uvu/assert";
import { issue, service, startBackend, startDns, workload } from "../../harness/index.ts";
import { differentialSuite, observe } from "../differential.ts";
import { traefikClass, traefikObject } from "../objects.ts";
import { asTraefik, outcome, site, traefikIngress } from "./fixtures.ts";

/** A listener whose queue is full, so that further connections get no answer. */
async function startStalledPod(name) {
  const script = `
    const server = process.getBuiltinModule("net").createServer();
    server.listen({ host: "127.0.0.1", port: 0, backlog: 1 }, () => {
      process.getBuiltinModule("worker_threads").parentPort.postMessage(server.address());
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    });`;
  const worker = new Worker(script, { eval: true, execArgv: [] });
  const [{ address, port }] = await once(worker, "message");
  worker.unref();
  for (let count = 0; count < 2; count++) {
    const socket = connect(port, address).on("error", () => {});
    await once(socket, "connect");
    socket.unref();
  }
  return { name, address, port };
}

const web = await startBackend("web");
const { certificate: cert, key } = await issue(["pod"]);
const negotiating = createSecureServer({ cert, key, allowHTTP1: true }, (request, response) =>
  response.end(request.httpVersion),
);
await once(negotiating.listen(0, "127.0.0.1").unref(), "listening");

const viaTransport = (name, spec, backend) => [
  traefikObject("ServersTransport", name, spec),
  site(name, { ...backend, serversTransport: name }),
];
const ports = [{ port: web.port }];
const external = (externalName) => service("external", { type: "ExternalName", externalName, ports });
const options = {
  objects: [
    traefikClass,
    workload(web),
    workload(await startStalledPod("stalled")),
    workload({ name: "grpc", ...negotiating.address() }, { appProtocol: "grpc" }),
    viaTransport("dial", { forwardingTimeouts: { dialTimeout: "50ms" } }, { name: "stalled" }),
    viaTransport("http2", { insecureSkipVerify: true }, { name: "grpc", scheme: "https" }),
    viaTransport("http1", { insecureSkipVerify: true, disableHTTP2: true }, { name: "grpc", scheme: "https" }),
    service("native", { clusterIP: web.address, ports }),
    site("native", { name: "native", port: web.port, nativeLB: true }),
    site("podless", { name: "native", port: web.port }),
    site("external", { name: "external", port: web.port }),
    site("renamed", { name: "external", port: web.port, passHostHeader: false }),
    site("unnamed"),
    site("named", "web", { entryPoints: ["web"] }),
    traefikIngress("ingress", { "ingress.test/": "web" }),
  ],
  // Traefik cannot use the test's DNS server, and HAPTIC takes no literal loopback address.
  hapticOnly: [external("web.example.test")],
  traefikOnly: [external(web.address)],
  // Without its dialTimeout, a request for the stalled pod would outlast the test.
  extraContext: {
    ...asTraefik,
    nameservers: [await startDns()],
    externalName: { allowLoopback: true },
    timeouts: { connect: "1h" },
  },
  settings: { entryPoints: { websecure: { asDefault: true } } },
  flags: ["--entryPoints.websecure.asDefault=true", "--providers.kubernetesCRD.allowExternalNameServices=true"],
};
const over = (...names) => names.map((name) => ({ host: `${name}.test`, tls: true }));

differentialSuite("Traefik's connections", options, (test) => {
  test("asDefault chooses the port of routes without entry points", async ({ same }) =>
    assert.equal(await same(["unnamed.test", "ingress.test", "named.test"], outcome), [
      404,
      "web",
      404,
      "web",
      "web",
      404,
    ]));

  test("nativeLB uses the cluster IP", async ({ same }) =>
    assert.equal(await same(over("native", "podless"), outcome), ["web", 503]));

  test("an ExternalName Service gets the client's host, or its own", async ({ same }) =>
    assert.equal(
      await same(over("external", "renamed"), ({ echo }) =>
        echo?.headers.host.replace("web.example.test", web.address),
      ),
      ["external.test", `${web.address}:${web.port}`],
    ));

  test("disableHTTP2 keeps an HTTPS pod on HTTP/1.1", async ({ same }) =>
    assert.equal(await same(over("http2", "http1"), ({ body }) => body), ["2.0", "1.1"]));

  test("dialTimeout ends the wait for a connection", async ({ traefik, proxy }) => {
    const [request] = over("dial");
    assert.equal([await observe(traefik, request, outcome), await observe(proxy, request, outcome)], [504, 503]);
  });
});

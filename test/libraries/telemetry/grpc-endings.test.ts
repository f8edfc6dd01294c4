// runner: tier full
// runner: needs haproxy, grpc-server
/** A gRPC server resets a stream after it has ended a call whose client still sends. That is no broken response. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import * as assert from "uvu/assert";
import { goProgram, missingGoProgram } from "../../parts/go-programs.ts";
import { backendRef, route } from "../gateway/objects.ts";
import { workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { defaultCertificate, site } from "../routes/site.ts";
import { startSidecar } from "./sidecar.ts";

const PORT = 15_599;
const CALLS = 20;
const EMPTY_MESSAGE = Buffer.alloc(5);
const INCOMPLETE = "haptic_route_incomplete_responses_total";

/** Never closes its side of the stream. Returns the gRPC status, if one arrives. */
async function call(pod, host: string, method: string): Promise<string | undefined> {
  const session = connect(`http://${pod.address}:${pod.portOf(host)}`).on("error", () => {});
  const headers = { ":authority": host, ":method": "POST", ":path": method, "content-type": "application/grpc" };
  const stream = session.request({ ...headers, te: "trailers" }).on("error", () => {});
  stream.once("data", () => stream.write(EMPTY_MESSAGE)).write(EMPTY_MESSAGE);
  const status = await new Promise((resolve) => {
    stream.on("trailers", (trailers) => resolve(trailers["grpc-status"])).on("close", resolve);
  });
  session.close();
  return status;
}

/** Sends the status at once, and resets the stream a little later in each call. */
async function startLateResetter() {
  let calls = 0;
  const server = createServer().on("stream", (stream) => {
    stream.on("error", () => {}).resume();
    stream.respond({ ":status": 200, "content-type": "application/grpc" }, { waitForTrailers: true });
    stream.on("wantTrailers", () => {
      stream.sendTrailers({ "grpc-status": "0" });
      setTimeout(() => stream.close(), calls++ % 4);
    });
    stream.end(EMPTY_MESSAGE);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return server.unref();
}

const grpcRoute = (name, more = {}) =>
  route(name, [{ backendRefs: [backendRef("web")], ...more }], { hostnames: [`${name}.gateway.test`] }, "GRPCRoute");
const deadline = { backendRefs: [backendRef("web")], timeouts: { request: "60s" } };
const ROUTES = {
  "ingress.test": site("ingress")[0],
  "grpc.gateway.test": grpcRoute("grpc"),
  "deadline.gateway.test": route("deadline", [deadline], { hostnames: ["deadline.gateway.test"] }),
};
const options = {
  missing: missingGoProgram("grpc-server"),
  extraContext: { telemetry: { enabled: true, port: PORT } },
};

podSuite("gRPC endings", options, (test) => {
  for (const [host, object] of Object.entries(ROUTES)) {
    test(`on ${host}, calls that the server ends are complete, and one that it breaks off is not`, async (pod) => {
      const server = spawn(goProgram("grpc-server"), ["127.0.0.1:0"], { stdio: ["ignore", "pipe", "inherit"] });
      const sidecar = await startSidecar(PORT);
      try {
        const [address, port] = String(await once(server.stdout, "data")).split(":");
        const web = workload({ name: "web", address, port: Number(port) }, { appProtocol: "kubernetes.io/h2c" });
        await pod.deploy(defaultCertificate, web, object);
        for (let count = 0; count < CALLS; count++) assert.is(await call(pod, host, "/test/End"), "0");
        await sidecar.reaches(CALLS, "haptic_route_requests_total");
        assert.is(await sidecar.sum(INCOMPLETE), 0);
        assert.is(await call(pod, host, "/test/Exit"), undefined);
        await sidecar.reaches(CALLS + 1, "haptic_route_requests_total");
        assert.is(await sidecar.sum(INCOMPLETE, 'side="server"'), 1);
      } finally {
        server.kill();
        await sidecar.close();
      }
    });

    test(`on ${host}, a call is complete if the server resets it a moment after the status`, async (pod) => {
      const server = await startLateResetter();
      const sidecar = await startSidecar(PORT);
      try {
        const web = workload({ name: "web", ...server.address() }, { appProtocol: "kubernetes.io/h2c" });
        await pod.deploy(defaultCertificate, web, object);
        for (let count = 0; count < CALLS; count++) assert.is(await call(pod, host, "/test/End"), "0");
        await sidecar.reaches(CALLS, "haptic_route_requests_total");
        assert.is(await sidecar.sum(INCOMPLETE), 0);
      } finally {
        server.close();
        await sidecar.close();
      }
    });
  }
});

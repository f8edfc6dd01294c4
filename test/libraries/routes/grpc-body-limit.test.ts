// runner: tier full
/** gRPC streams through the hop that counts bodies. */
import { once } from "node:events";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { scaled } from "../../support/time-factor.ts";
import { native, nginx, site } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { withEdge } from "./site.ts";

const pod = await startBackend("web", { h2c: true });
pod.server.removeAllListeners("request").on("stream", (stream) => {
  stream.on("error", () => {}).respond({ "content-type": "application/grpc" });
  stream.pipe(stream);
});

const limit = nginx({ "proxy-body-size": "5m" });
const sites = {
  direct: {},
  counted: limit,
  small: nginx({ "proxy-body-size": "1k" }),
  tunnel: { ...limit, ...native({ "timeout-server": "2s", "timeout-tunnel": "1h" }) },
  server: { ...limit, ...native({ "timeout-server": "2s" }) },
};
const objects = [
  workload(pod, { appProtocol: "grpc" }),
  Object.entries(sites).map(([name, annotations]) => site(name, annotations)),
];
const extraContext = { timeouts: { client: "2s", server: "2s", clientHs: "60s" } };

/** Sends two messages with a pause between them, and returns what the pod echoed. */
async function echo(proxy, name: string, pause: number, second = "b"): Promise<string> {
  const servername = `${name}.test`;
  const session = connect(`https://${proxy.address}:8443`, { servername, rejectUnauthorized: false });
  session.on("error", () => {});
  const stream = session.request({ ":method": "POST", ":authority": servername, "content-type": "application/grpc" });
  let echoed = "";
  stream.on("data", (chunk) => (echoed += chunk));
  stream.once("data", () => void sleep(pause).then(() => stream.end(second))).write("a");
  await once(stream, "close", { signal: AbortSignal.timeout(scaled(20_000)) }).catch(() => {});
  session.destroy();
  return echoed;
}

trafficSuite(
  "gRPC with proxy-body-size",
  (version) => withEdge({ version, libraries: ["nginx-ingress"], extraContext }).put(...objects),
  (test) => {
    test("a stream may be quiet for the tunnel timeout, unless its route has only a server timeout", async ({
      proxy,
    }) => {
      const results = await Promise.all(Object.keys(sites).map(async (name) => [name, await echo(proxy, name, 5_000)]));
      assert.equal(Object.fromEntries(results), {
        direct: "ab",
        counted: "ab",
        small: "ab",
        tunnel: "ab",
        server: "a",
      });
    });

    test("the limit still ends a stream", async ({ proxy }) => {
      assert.is(await echo(proxy, "small", 0, "b".repeat(2_000)), "a");
    });
  },
);

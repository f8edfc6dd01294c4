// runner: tier full
/**
 * Health checks that go to an address other than the pod's. Loopback addresses are not allowed for that, so the tests
 * use another address of this machine.
 */
import { once } from "node:events";
import { createServer as createHttp1Server } from "node:http";
import { createServer as createHttp2Server } from "node:http2";
import { createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { untilEqual } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { trafficSuite } from "../harness/index.ts";
import { withEdge } from "../routes/site.ts";
import { guarded, onKinds, serviceOf, startPod } from "./fixtures.ts";

const address = Object.values(networkInterfaces())
  .flat()
  .find((each) => each.family === "IPv4" && !/^(127|169\.254)\./.test(each.address))?.address;

async function listen(server) {
  await once(server.listen(0, address).unref(), "listening");
  return { address, port: server.address().port, interval: "100ms" };
}

if (address === undefined) {
  needing(test, "needs an IPv4 address other than loopback")("check addresses of route policies");
  test.run();
} else {
  let status = 200;
  const respond = (_, response) => response.writeHead(status).end();
  // Checks use the backend's protocol.
  const checkers = { http1: createHttp1Server(respond), http2: createHttp2Server(respond) };
  let agentChecks = 0;
  const agent = createServer((socket) => {
    agentChecks++;
    socket.on("error", () => {}).end("down\n");
  });
  const objects = [
    serviceOf("web", await startPod("web")),
    guarded("http1", { backend: { healthCheck: { ...(await listen(checkers.http1)), path: "/" } } }),
    guarded("http2", { backend: { healthCheck: { ...(await listen(checkers.http2)), path: "/" } } }),
    guarded("agent", { backend: { agentCheck: await listen(agent) } }),
  ];

  trafficSuite(
    "check addresses of route policies",
    (version) => withEdge({ version, extraContext: { checkAddresses: [address] } }).put(...objects),
    (suite) => {
      const both = onKinds(suite);
      both(
        "a pod gets requests only while the health check on a separate healthCheck.address passes",
        async ({ kind, outcome }) => {
          const name = kind === "GRPCRoute" ? "http2" : "http1";
          status = 500;
          await untilEqual(() => outcome(name), 503);
          status = 200;
          await untilEqual(() => outcome(name), "web");
        },
      );

      both(
        "a route answers 503 once the HAProxy agent check sent to agentCheck.address reports the backend as down",
        async ({ outcome }) => {
          await untilEqual(() => outcome("agent"), 503);
          assert.ok(agentChecks > 0);
        },
      );
    },
  );
}

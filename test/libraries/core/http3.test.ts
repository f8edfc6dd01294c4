// runner: tier full
// runner: needs haproxy, aioquic
import * as assert from "uvu/assert";
import { startH3 } from "../../e2e/rollout/h3.ts";
import { aioquicPython, missingAioquic } from "../../parts/aioquic.ts";
import { needing } from "../../support/skip.ts";
import { ingress, issue, Libraries, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";

const identity = await issue(["site.test"]);
const objects = [
  workload(await startBackend("web")),
  secret("tls", identity),
  ingress("site", { "site.test/": "web" }, { tls: [{ secretName: "tls" }] }),
];
const extraContext = { http3: { enabled: true }, proxyProtocol: { enabled: true } };

trafficSuite(
  "HTTP/3",
  (version) => new Libraries({ version, extraContext }).put(...objects),
  (test) => {
    needing(test, missingAioquic())(
      "a QUIC client is served, although TCP clients need a PROXY header",
      async ({ proxy }) => {
        const target = { address: proxy.address, port: 8443, host: "site.test", path: "/", ca: identity.ca };
        const client = startH3({
          ...target,
          name: "h3",
          python: aioquicPython(),
          methods: ["GET"],
          workers: 1,
          pauseMs: 50,
        });
        const { status, backend } = JSON.parse(await proxy.logLine("HTTP/3").finally(() => client.stop()));
        assert.equal([status, backend], [200, "default_web_80"]);
      },
    );
  },
);

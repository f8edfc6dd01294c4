/** spoa-hub while its SPOP agent is down. */
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { scaled } from "../../support/time-factor.ts";
import { native, site } from "../annotations/fixtures.ts";
import { gateway, listener, podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { issue, refusingBackend, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";

const gone = refusingBackend("agent");
const address = `${gone.address}:${gone.port}`;

// A request that waited for this timeout would exceed the file's time limit.
const spoaHub = { address, timeout: "1h", policies: { open: { failOpen: true } }, routes: { httproute: "open" } };
const objects = [
  secret("default-certificate", await issue(["default"])),
  workload(await startBackend("web")),
  site("open", native({ "waf-policy": "open" })),
  site("closed", native({ "waf-policy": "default" })),
  site("plain", {}),
  gateway("edge", [listener("http", "HTTP", 80)]),
  route("shop", [rule("/", "web")]),
];

trafficSuite(
  "spoa-hub without its agent",
  (version) => withGatewayClass({ version, libraries: ["spoa-hub"], extraContext: { spoaHub } }).put(...objects),
  (test) => {
    test("requests do not wait for an SPOE agent that is down, and only fail-closed WAF routes return 503", async ({
      proxy,
      rendered,
    }) => {
      for (let i = 0; i < scaled(400) && !proxy.stderr().includes("spoa_hub/agent is DOWN"); i++) await sleep(25);
      assert.match(proxy.stderr(), "spoa_hub/agent is DOWN");
      const requests = [
        { host: "open.test" },
        { host: "closed.test" },
        { host: "plain.test" },
        { port: podPort(rendered) },
      ];
      const outcomes = await Promise.all(requests.map(async (each) => (await proxy.request(each)).outcome));
      assert.equal(outcomes, ["web", 503, "web", "web"]);
      assert.is(JSON.parse(await proxy.logLine("open.test")).waf, "error");
    });
  },
);

// runner: tier full
// runner: needs kubernetes
// runner: limit 180 s
/** The load balancer of the tests on real nodes, against an API server that ends each watch within two seconds. */
import { delimiter, join } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { kubernetesFolder } from "../../parts/index.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missingRealPlane, startRealPlane } from "./real-plane.ts";

const test = needing(base, missingRealPlane());
let plane;
let loadBalancer;

const addressOf = (name) =>
  plane.kubectl(["get", "service", name, "--output=jsonpath={.status.loadBalancer.ingress[0].ip}"]);

async function createService(name) {
  plane.kubectl(["create", "service", "loadbalancer", name, "--tcp=80"]);
  await until(`the Service ${name} has an address`, () => addressOf(name), 30_000, 500);
}

test.before(async () => {
  plane = await startRealPlane("127.41.9.67", { KUBE_APISERVER_ARGS: "--min-request-timeout=1" });
  const PATH = [kubernetesFolder(), process.env.PATH].join(delimiter);
  loadBalancer = plane.spawn("bash", [join(import.meta.dirname, "../../parts/node/lb.sh")], {
    env: { ...process.env, PATH, KUBECONFIG: plane.kubeconfig },
    detached: true,
    stdio: "ignore",
  });
});
test.after(async () => {
  process.kill(-loadBalancer.pid);
  await plane.close();
});

test("the test load balancer keeps its addresses and assigns new ones after its watch has ended", async () => {
  await createService("old");
  // Each watch lasts one to two seconds, so two in a row outlast that of the load balancer.
  for (let round = 0; round < 2; round++) plane.kubectl(["get", "services", "--watch"]);
  await createService("new");
  assert.equal([addressOf("old"), addressOf("new")], ["10.251.0.10", "10.251.0.11"]);
});

test.run();

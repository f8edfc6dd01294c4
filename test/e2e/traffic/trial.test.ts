// runner: tier full
// runner: alone
// runner: limit 400 s
/** `haptic trial` on a real kube-apiserver, with real agents under traffic. test/e2e/install/trial adds Helm and a node. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test as base } from "uvu";
import { missingHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { Cluster, CONFIG } from "../harness/cluster.ts";
import { NAMESPACE } from "../harness/configuration.ts";
import { hostObjects, served } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { statusOf, TrialJob } from "./trial-job.ts";

const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? apiServers.real.missing ?? missingHaproxy("3.4"));
const HOST = "app.example";
const VALIDATOR = join(import.meta.dirname, "../../../examples/validator/validator.mjs");
const cluster = new Cluster({ api: apiServers.real, version: "3.4", pods: 1, prefix: network.prefix, webhook: false });

const addHeader = (spec) => {
  spec.templateSnippets["frontend-filters-500-own"] = { template: "http-after-response set-header X-Release new\n" };
};
const readResult = async () =>
  JSON.parse(await cluster.kubectl(["get", "configmap", `${CONFIG.name}-trial-result`, "--output=jsonpath={.data}"]));
const describeRelease = () =>
  cluster.kubectl([
    "get",
    "htplcfg,haproxycfgs,leases",
    "--output=jsonpath={.items[*].metadata.generation} {.items[*].spec.holderIdentity} {.items[*].spec.leaseTransitions}",
  ]);

test.before(async () => {
  await cluster.start();
  await cluster.apply(...(await hostObjects(cluster, "app", HOST, { kinds: ["plain"] })), {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: `${CONFIG.name}-trial`, namespace: NAMESPACE },
    data: { release: JSON.stringify({ digest: "installed", needs: {} }) },
  });
  await served(cluster, HOST, { limitMs: 40_000 });
  await cluster.settled();
  await eventually(
    "the render is published",
    async () => (await cluster.kubectl(["get", "haproxycfgs"])) !== "",
    40_000,
  );
});
test.after(() => cluster.close());

test("a setting that drops all Ingresses is withdrawn, and neither controller touches the other's pods", async () => {
  const before = await describeRelease();
  const job = new TrialJob(
    cluster,
    "lost",
    (spec) => (spec.templatingSettings.extraContext.ingressController = "other"),
  );
  await job.serve(HOST);
  assert.equal(await statusOf(job.address, HOST), 404);
  assert.equal(await statusOf(cluster.address(0), HOST), 200);
  assert.equal((await cluster.variable("pods")).length, 1);
  assert.equal(await job.finish(), 1);
  const { result, message } = await readResult();
  assert.equal(result, "Withdrawn", message);
  assert.match(message, /^no route: 404 from HAProxy/m);
  assert.equal(await describeRelease(), before);
  assert.doesNotMatch(await cluster.kubectl(["get", "pods"]), /lost-haproxy/);
});

test("a configuration that the controller rejects gets no pod", async () => {
  const job = new TrialJob(cluster, "invalid", (spec) => {
    spec.templateSnippets["frontend-filters-500-own"] = { template: "http-request misspelled\n" };
  });
  assert.equal(await job.finish(), 1);
  assert.match((await readResult()).message, /cannot keep a pod up to date. HAProxyValidationFailed[^]*500-own/);
});

test("a trial waits for its validator to start, and ends when it stops", async () => {
  const socketPath = join(cluster.folder, "domains.sock");
  const job = new TrialJob(cluster, "checked", (spec) => {
    spec.validators = [{ name: "domains", socketPath, files: ["maps/host.map"] }];
  });
  await job.untilLogged("Waiting for the trial pod: ConfigInvalid");
  const validator = cluster.supervisor.start({
    command: process.execPath,
    args: [VALIDATOR, socketPath, "example"],
    channel: false,
    environment: {},
    onLine: () => {},
  });
  await job.serve(HOST);
  assert.equal(await statusOf(job.address, HOST), 200);
  await validator.end(5_000);
  await job.untilLogged("Inconclusive");
  assert.equal(await job.finish(), 1);
  assert.match((await readResult()).message, /cannot keep a pod up to date. ValidatorUnavailable/);
  assert.doesNotMatch(await cluster.kubectl(["get", "pods"]), /checked-haproxy/);
});

test("an allow list reaches the trial pod, and a failing watch ends the trial", async () => {
  const job = new TrialJob(cluster, "blind", addHeader);
  await job.serve(HOST);
  assert.deepEqual(new Set(job.answers), new Set([200]));
  await cluster.kubectl(["annotate", "ingress/app", "haproxy-haptic.org/allowlist-source-range=127.0.7.0/24"]);
  await eventually("the trial pod has the allow list", async () => (await statusOf(job.address, HOST)) === 403);
  // A permission is checked only when a watch opens.
  await cluster.api.forbid(true);
  await cluster.api.restart();
  assert.equal(await job.finish(), 1);
  assert.match(job.log.join("\n"), /^Inconclusive: .*\nTo upgrade without a trial/m);
  assert.doesNotMatch(await cluster.kubectl(["get", "pods"]), /blind-haproxy/);
});

test.run();

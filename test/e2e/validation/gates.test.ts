// runner: tier ci
// runner: needs haproxy, kubectl, kubernetes
/**
 * Tests configuration validation at startup and on live changes, and the CLI's cluster commands, with a real
 * kube-apiserver and real traffic.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { library } from "../../unit/adapters/validation/suite.ts";
import { Folder } from "../cli/harness.ts";
import { Cluster, CONFIG } from "../harness/cluster.ts";
import { served } from "../harness/hosts.ts";
import { isolated } from "../harness/isolation.ts";
import { apiServers } from "../harness/planes.ts";
import { OTHER_HOST, Site } from "../harness/site.ts";

const network = await isolated(import.meta.filename);
const test = needing(base, network.missing ?? apiServers.real.missing ?? missingHaproxy("3.4"));
const LIMIT_MS = 60_000;
let cluster, site, folder, template;

const patch = (spec) => cluster.client.mergePatch(CONFIG.target, CONFIG.name, { spec });
const setMarker = (marker) => patch({ haproxyConfig: { template: `# ${marker}\n${template}` } });
const readiness = async () => (await fetch("http://127.0.0.1:6060/readyz")).status;
const condition = (reason) =>
  eventually(
    `the reason is ${reason}`,
    async () => {
      const { metadata, status } = await cluster.client.get(CONFIG.target, CONFIG.name);
      return status.conditions.find(
        (each) => each.reason === reason && each.observedGeneration === metadata.generation,
      );
    },
    LIMIT_MS,
  );

async function haptic(line) {
  const { code, out, err } = await folder.haptic(line.split(" "), "", {
    KUBECONFIG: cluster.api.kubeconfig,
    HAPTIC_HAPROXY: testHaproxy("3.4"),
  });
  assert.is(code, 0, out + err);
  return out;
}

test.before(async () => {
  folder = new Folder();
  cluster = new Cluster({
    api: apiServers.real,
    version: "3.4",
    pods: 1,
    example: true,
    prefix: network.prefix,
    configure({ spec }) {
      ({ template } = spec.haproxyConfig);
      spec.haproxyConfig.template = `# forbidden\n${template}`;
      spec.libraryRefs = [{ name: "tests", revision: "1" }];
      spec.controller = { configPublishing: { compressionThreshold: 1 } };
    },
  });
  site = new Site(cluster);
  await cluster.start();
  const assertions = [{ type: "haproxy_valid" }, { type: "not_contains", pattern: "# forbidden" }];
  await cluster.apply(library("tests", { validationTests: { policy: { assertions } } }));
});
test.after(async () => {
  await cluster?.close();
  folder?.remove();
});

test("a failing validationTests entry keeps a new controller unready until the configuration is fixed", async () => {
  assert.match((await condition("LoadGateFailed")).message, "spec.validationTests.policy.assertions[1]");
  assert.equal([await readiness(), (await cluster.counters()).applies], [503, 0]);
  await setMarker("allowed");
  await condition("ValidationSucceeded");
  await site.create();
  assert.is(await readiness(), 200);
});

test("a configuration and schemas exported from a cluster pass `haptic validate` offline", async () => {
  assert.match(await cluster.kubectl(["get", "htplcfg,htpllib", "-A"]), /\/ingress\s+Valid[^]*\/tests/);
  assert.match(await cluster.kubectl(["get", "haproxytemplatelibrary"]), "tests");
  await cluster.kubectl(["wait", "--for=condition=Validated", `htplcfg/${CONFIG.name}`]);
  const input = await haptic("config view --input --namespace default");
  assert.not.match(input, /libraryRefs|resourceVersion/);
  await cluster.kubectl(["replace", "--dry-run=server", "-f", "-"], input);
  folder.write({ "haptic-config.yaml": input });
  await haptic("schemas pull");
  assert.match(await haptic("validate -f haptic-config.yaml --schema-dir ./schemas"), "1 passed, 0 failed");
});

test("a configuration edit that fails its validationTests is not deployed, but endpoint changes are", async () => {
  const workers = await cluster.workerPids();
  await setMarker("forbidden");
  assert.match((await condition("ConfigInvalid")).message, "1 of 1 validation tests failed");
  await served(cluster, OTHER_HOST, { by: await site.moveOther() });
  assert.equal([await readiness(), await cluster.workerPids()], [200, workers]);
  assert.is(await cluster.kubectl(["get", "hpcfg", "-o", "jsonpath={.items[0].spec.compressed}"]), "true");
  assert.match(await haptic("config view"), /^# allowed$/m);
  assert.match(
    await (await fetch("http://127.0.0.1:9090/metrics")).text(),
    'haptic_config_rejected_total{validator="validationtests"} 2',
  );
});

test.run();

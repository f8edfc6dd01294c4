// runner: shared process
/** A failed read that stops all changes is reported, blames nothing, and ends by itself. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { KubeError } from "../../../src/common/errors.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { CONFIG } from "../harness/configuration.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import { BAD_CIPHERS, clusterObjects, endpoints, ingress, secret, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const UNCHECKED_READ = {
  requires: ["ingresses", "secrets"],
  incremental: { source: "ingresses", group: "routes" },
  template: `{%- if resources.secrets.GetSingle("ann", "own") | dig("data", "fail") %}{{ fail("asked to") }}{% end -%}`,
};
let failing = "";
const system = new System({
  size: 1,
  controller: { metricsHost: "127.0.0.1", metricsPort: 0 },
  wrapClient: (kube) => {
    const get = kube.get.bind(kube);
    kube.get = (target, name, signal) =>
      name === failing
        ? Promise.reject(new KubeError("HAPTIC_E_KUBE_UNREACHABLE", `get ${name}: 500`, { status: 500 }))
        : get(target, name, signal);
    return kube;
  },
});
test.after(() => system.close());

const awaitMetric = (line: string) =>
  eventually(line, async () => {
    const response = await fetch(`http://127.0.0.1:${(await system.leader()).handle.metricsPort}/metrics`);
    return (await response.text()).includes(`\n${line}\n`);
  });

test("a snippet that does not check an unreadable Secret holds changes until it can be read", async () => {
  const objects = [...(await clusterObjects()), ...workload("ann").filter(({ kind }) => kind !== "Ingress")];
  await system.start([...objects, ingress("ann", "web", ["/"])], { "routes-920-own": UNCHECKED_READ });
  failing = "own";
  await whileAnswering(system, { "ann.test/": "blue" }, async () => {
    system.put(secret("ann", "own", { text: "hello" }));
    await awaitMetric('haptic_faults{reason="ObjectUnreadable"} 1');
    system.put(endpoints("ann", "green"));
    await awaitMetric('haptic_faults{reason="RenderFailed"} 1');
  });
  failing = "";
  await awaitAnswers(system, { "ann.test/": "green" });
});

test("a failed read of the stored quarantine at startup does not count against the configuration", async () => {
  await system.stopReplica("a");
  failing = `${CONFIG.name}-quarantine`;
  // Two bad objects are the majority, which rejects a new configuration only if it has been rejected before.
  system.configure({});
  system.put(endpoints("ann", "blue"), ...["x", "y"].map((name) => ingress("ann", name, [`/${name}`], BAD_CIPHERS)));
  await system.startReplica("a", false);
  await awaitMetric("haptic_deployments_paused 1");
  await awaitMetric("haptic_config_load_failed 1");
  const conditions = await eventually("the status names the Secret", async () => {
    const { status } = await system.client.get(CONFIG.target, CONFIG.name);
    return status.validationMessage.includes(failing) && status.conditions.map(({ type }) => type);
  });
  failing = "";
  await awaitAnswers(system, { "ann.test/": "blue" });
  assert.equal(await system.quarantined(), ["Ingress ann/x", "Ingress ann/y"]);
  assert.not.ok(conditions.includes("Stalled"));
  await awaitMetric("haptic_config_load_failed 0");
});

test.run();

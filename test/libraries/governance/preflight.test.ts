/** Preflight names the Ingresses whose next edit a rule on hosts or TLS would deny. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { findRuleBreakers } from "../../../src/cli/preflight/broken-rules.ts";
import { RELEASES } from "../../../src/cli/preflight/upgrade-steps.generated.ts";
import { formatUpgradeSteps } from "../../../src/cli/preflight/upgrade-steps.ts";
import { loadObjects, withPosition } from "../../../src/toolkit/input/loading.ts";
import { native } from "../annotations/fixtures.ts";
import { anIngress } from "./fixtures.ts";

test("preflight names the Ingresses with a foreign alias or a host without TLS", async () => {
  const rule = (fields) => ({ enabled: true, resource: "ingresses", ...fields });
  const rules = {
    hosts: rule({ path: "spec.rules[*].host", pattern: String.raw`\.shop\.example\.com$` }),
    tls: rule({ satisfiedBy: "tls" }),
    team: rule({ path: "metadata.labels.team", required: true }),
  };
  const config = {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "haptic", namespace: "default" },
    spec: { templatingSettings: { extraContext: { governance: { rules } } } },
  };
  const files = { objects: [withPosition(config, { file: "release", line: 1 })], problems: [], notes: [] };
  const loaded = loadObjects(files, "the release", { bundled: ["governance"] });
  const objects = [
    anIngress("shop/good"),
    anIngress("shop/alias", native({ "host-alias": "payroll.corp.test" })),
    anIngress("shop/plain", {}, { tls: [{ hosts: ["good.shop.example.com"], secretName: "tls" }] }),
  ];
  const steps = formatUpgradeSteps(RELEASES, "0.8.0", {
    spec: loaded.spec,
    ownSpecs: [],
    bundledLibraries: ["haptic-governance"],
    workloads: [],
    objects,
    hasAllObjects: true,
    ruleBreakers: await findRuleBreakers(loaded, objects),
  });
  assert.match(
    steps,
    /Check: +the library governance, Ingress shop\/alias, Ingress shop\/plain\n.*next edit is denied/,
  );
});

test.run();

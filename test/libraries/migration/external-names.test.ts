// runner: tier ci
/** migrate-check's verdict on an Ingress whose ExternalName leads into another namespace. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { site } from "../annotations/fixtures.ts";
import { resource } from "../gateway/objects.ts";
import { service } from "../harness/index.ts";
import { check } from "./controller.ts";

const objects = [
  service("hr/payroll"),
  service("web", { type: "ExternalName", externalName: "payroll.hr.svc.cluster.local" }),
  site("shop", {}),
];
const grant = resource("ReferenceGrant", "hr/shop", {
  from: [{ group: "networking.k8s.io", kind: "Ingress", namespace: "default" }],
  to: [{ group: "", kind: "Service", name: "payroll" }],
});
const verdictOf = (report) => report.objects.find(({ name }) => name === "shop").verdict;

test("it is blocked without consent, and the opt-in values list the Service", async () => {
  const report = await check(objects);
  assert.equal(verdictOf(report), "blocked");
  assert.deepEqual(report.optInValues.controller.config.templatingSettings.extraContext.sharedServices, ["hr/payroll"]);
});

test("a ReferenceGrant in the input is consent", async () => {
  assert.equal(verdictOf(await check([...objects, grant])), "same");
});

test.run();

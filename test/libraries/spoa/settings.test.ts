// runner: tier ci
import assert from "node:assert/strict";
import { test } from "uvu";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { ingress, Libraries, service } from "../harness/index.ts";

const build = (spoaHub) => new Libraries({ libraries: ["spoa-hub"], extraContext: { spoaHub } });
const site = (annotations) => ingress("shop", { "shop.test/": "web" }, {}, annotations);
const verdict = (before, after) =>
  diffPlans(after.result.plan, before.result.plan, {
    haproxyVersion: "3.4",
    agentOps: new Set(agentOpsForVersion("3.4")),
  }).verdict;

test("changing the SPOE agent's configuration file or a route's WAF policy needs no HAProxy reload", async () => {
  const [old, live] = ["a", "b"].map((text) => build({ files: { "config.yaml": text } }).put(service("web"), site({})));
  const current = await live.render();
  assert.equal(verdict(await old.render(), current), "file_only");
  assert.equal(
    verdict(current, await live.put(site({ "haproxy-haptic.org/waf-policy": "default" })).render()),
    "runtime",
  );
});

test("admission denies a waf-policy annotation with an unknown or malformed policy name", async () => {
  const live = build({});
  for (const policy of ["other", "default=,waf-detect", "default\nx", ""]) {
    live.put(site({ "haproxy-haptic.org/waf-policy": policy }));
    await assert.rejects(live.render({ alias: "ingresses", id: "default/shop" }), /waf-policy: /);
  }
});

for (const settings of [
  { failOpen: "false" },
  { largeBodies: "deny" },
  { address: "127.0.0.1:99999" },
  { address: "[::1]:0" },
  { maxFrameSize: "64k" },
  { extraArgs: "a=src\nb" },
  { routes: { "Ingress/shop": "default" } },
  { files: { "../x": "" } },
]) {
  test(`the invalid spoaHub setting ${JSON.stringify(settings)} fails the render with an error that names it`, () =>
    assert.rejects(build(settings).render(), new RegExp(`spoaHub.${Object.keys(settings)[0]} has`)));
}

test.run();

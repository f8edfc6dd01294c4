// runner: tier full
/** A quarantined or held edit leaves no target of a policy open. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers, whileAnswering } from "./answers.ts";
import {
  BAD_CIPHERS,
  clusterObjects,
  gateway,
  httpRoute,
  ingress,
  routePolicy,
  routeRef,
  workload,
} from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System();
test.after(() => system.close());

const failsOnLabel = (source: string) => ({
  requires: [source],
  incremental: { source, group: "routes" },
  template: '{%- if dig(item, "metadata", "labels", "broken") -%}{{ fail("broken") }}{%- end -%}',
});
const snippets = {
  "routes-900-routes": failsOnLabel("httpRoutes"),
  "routes-901-policies": failsOnLabel("routePolicies"),
};
const broken = (object) => ({ ...object, metadata: { ...object.metadata, labels: { broken: "yes" } } });
const BREAKAGES = {
  "a template": broken,
  HAProxy: (object) => ({
    ...object,
    spec: { ...object.spec, backend: { protocol: "h1-ssl", tls: { ciphers: "NOSUCH" } } },
  }),
};

const app = (name: string, ruleName = "main") =>
  httpRoute("ann", name, [{ type: "PathPrefix", value: `/${name}` }], { name: ruleName });
const guard = (...targetRefs) => routePolicy("ann", "guard", { targetRefs, sourceAddress: { allow: ["192.0.2.1"] } });
const a = routeRef("a");
const b = routeRef("b");

let port: number;
const answers = (ofA, ofB) => {
  const host = `ann.gateway.test:${port}`;
  return { [`${host}/a`]: ofA, [`${host}/b`]: ofB, [`${host}/c`]: "blue" };
};
async function settleOn(ofA, ofB) {
  await awaitAnswers(system, answers(ofA, ofB));
  await system.settle();
  await awaitAnswers(system, answers(ofA, ofB));
}
async function reset() {
  system.put(app("a"), guard(a));
  await eventually("nothing is quarantined", async () => (await system.quarantined()).length === 0);
  await settleOn(403, "blue");
}
const awaitQuarantine = () =>
  eventually("an object is quarantined", async () => (await system.quarantined()).length > 0);

test("a policy that is quarantined from the start closes its target", async () => {
  const routes = ["a", "b", "c"].map((name) => app(name));
  await system.start([...(await clusterObjects()), ...workload("ann"), gateway(["ann"]), ...routes], snippets);
  port = await system.gatewayPort();
  system.put(broken(guard(a)));
  await settleOn(503, "blue");
});

for (const [cause, breakIt] of Object.entries(BREAKAGES)) {
  test(`an edit that adds a target and that ${cause} rejects closes all targets`, async () => {
    await reset();
    system.put(breakIt(guard(a, b)));
    await awaitQuarantine();
    await settleOn(503, 503);
  });

  test(`after ${cause} rejects an edit, the previous revision serves until the policy gains a target`, async () => {
    await reset();
    system.put(breakIt(guard(a)));
    await awaitQuarantine();
    await settleOn(403, "blue");
    system.put(breakIt(guard(a, b)));
    await settleOn(503, 503);
  });
}

test("a route whose renamed rule is quarantined stays closed when the policy follows the name", async () => {
  await reset();
  system.put(broken(app("a", "renamed")), guard(routeRef("a", "renamed")));
  await settleOn(503, "blue");
  assert.equal(await system.quarantined(), ["HTTPRoute ann/a"]);
});

test("a new target is guarded while another object's check is held", async () => {
  await reset();
  await whileAnswering(system, { [`ann.gateway.test:${port}/a`]: 403 }, () =>
    system.withChecksHeld(async () => {
      system.put(ingress("ann", "bad", ["/"], BAD_CIPHERS), guard(a, b));
      await awaitAnswers(system, answers(403, 403));
    }),
  );
});

test.run();

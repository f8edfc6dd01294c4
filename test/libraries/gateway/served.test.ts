/** A route's conditions say whether it is served, without making DNS controllers drop it. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { ingress, trafficSuite } from "../harness/index.ts";
import { onKinds, policy, routeTarget, serviceOf, startPod, target, uses } from "../policies/fixtures.ts";
import { httpRoute, withEdge } from "../routes/site.ts";
import { gateway, listener, route, routeProblems, rule } from "./objects.ts";
import { sharedGateway, sharedParent, sharedRoute, withSharedAddress } from "./shared-objects.ts";

const web = serviceOf("web", await startPod("web"));
const rules = [rule("/", "web")];
const lostList = { sourceAddress: { configMapRef: { name: "absent" } } };
const objects = [
  httpRoute("targeted", "targeted.test", rules),
  policy("targeted", { ...routeTarget("targeted"), ...lostList }),
  gateway("inner", [listener("http", "HTTP", 80)]),
  route("inherited", rules, { parentRefs: [{ name: "inner" }] }),
  policy("inner", { ...target("inner"), ...lostList }),
  httpRoute("filtered", "filtered.test", [rule("/", "web", uses("absent"))]),
  httpRoute("annotated", "annotated.test", rules, { "auth-type": "basic", "auth-secret": "absent" }),
];

trafficSuite(
  "routes that lack a guard's dependency",
  (version) => withEdge({ version }).put(web, ...objects),
  (suite) => {
    onKinds(suite, ["HTTPRoute"])("they answer 503 and stay accepted", async ({ outcome, rendered }) => {
      for (const [name, reason, options] of [
        ["targeted", "InvalidConfigMapRef"],
        ["inherited", "InvalidConfigMapRef", { via: "inner" }],
        ["filtered", "PolicyNotFound"],
        ["annotated", "AnnotationReferenceUnresolved"],
      ]) {
        assert.equal(
          [await outcome(name, options), routeProblems(rendered, name)],
          [503, `ResolvedRefs=False/${reason}`],
          name,
        );
      }
    });
  },
);

test("a route is not Programmed while another shared Gateway has all its hosts", async () => {
  const second = { name: "second", namespace: "infra" };
  const owner = sharedRoute("owner", "shop.test", rules);
  const live = withSharedAddress().put(
    web,
    sharedGateway("infra/second"),
    owner,
    sharedRoute("any", "", rules),
    ingress("old", { "old.test/": "web" }),
  );
  await live.render();
  const onSecond = { parentRefs: [second], hostnames: ["shop.test"] };
  const served = [
    route("partly", rules, { ...onSecond, hostnames: ["shop.test", "free.test"] }),
    sharedRoute("twice", "shop.test", rules, [second, sharedParent]),
    sharedRoute("unnamed", "", rules, [second]),
    sharedRoute("waiting", "old.test", rules),
  ];
  const grpc = route("younger", [{ backendRefs: rules[0].backendRefs }], onSecond, "GRPCRoute");
  const rendered = await live.put(route("younger", rules, onSecond), grpc, served).render();
  for (const kind of ["HTTPRoute", "GRPCRoute"]) {
    assert.is(routeProblems(rendered, "younger", kind), "Programmed=False/HostReserved");
  }
  for (const { metadata } of [owner, ...served]) assert.is(routeProblems(rendered, metadata.name), "", metadata.name);
  assert.is(routeProblems(await live.remove([owner, ...served]).render(), "younger"), "");
});

test.run();

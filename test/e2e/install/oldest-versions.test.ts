/** The chart on a real node with the oldest Kubernetes, Gateway API and Helm that HAPTIC supports. */
// runner: needs oldest-kubernetes, helm3
// runner: limit 1500 s
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { earlierCrdFolder } from "../../conformance/cluster.ts";
import { missingPrograms, OLDEST_KUBERNETES, programPath, provideOldestKubernetes } from "../../parts/index.ts";
import { provideNode } from "../../parts/real-node.ts";
import { timeoutFlag } from "../../parts/timeout-flag.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { chart, NAMESPACE, Release, until } from "./release.ts";

const kubernetes = await provideOldestKubernetes();
const test = needing(base, (await provideNode())?.reason ?? kubernetes.reason ?? missingPrograms("helm3"));
const release = new Release();

const readJson = async (...args) => JSON.parse(await release.node.kubectl(...args, "--output=json"));
const apply = (object) => release.node.exec(["kubectl", "apply", "-f-"], JSON.stringify(object));
const helm3 = (verb, ...args) =>
  release.node.exec([programPath("helm3"), verb, "haptic", ...args, "-n", NAMESPACE, "--wait", timeoutFlag(600)]);
const VALUES = "--set=image.repository=localhost/haptic,image.tag=test,haproxy.drain.quietPeriod=2s";
const resource = (kind, spec) => ({
  apiVersion: "gateway.networking.k8s.io/v1",
  kind,
  metadata: { name: "shop", namespace: "default" },
  spec,
});
const trueTypes = (conditions = []) => conditions.filter(({ status }) => status === "True").map(({ type }) => type);

test.after(() => release.stop());

// uvu hides errors that hooks throw, so the first test does the setup.
test("the chart installs with its hooks on Kubernetes 1.29 under restricted Pod Security, and serves an Ingress", async () => {
  await release.start([], { olderKubernetes: kubernetes.folder });
  const [node] = (await readJson("get", "nodes")).items;
  for (const version of [node.status.nodeInfo.kubeletVersion, (await readJson("version")).serverVersion.gitVersion]) {
    assert.ok(version.startsWith(`v${OLDEST_KUBERNETES}.`), version);
  }
  await release.node.kubectl("create", `--filename=${earlierCrdFolder("1.1.0")}`);
  await helm3("install", chart, VALUES);
  await until("the Ingress is served", async () => (await release.curl()).includes("hello"));
});

test("the webhook denies an invalid annotation", async () => {
  const annotate = ["annotate", "ingress/web", "haproxy-haptic.org/allowlist-source-range=nowhere"];
  await assert.rejects(release.node.kubectl(...annotate), /denied the request.*allowlist-source-range/s);
});

test("a Gateway and an HTTPRoute of Gateway API 1.1 serve requests and get their statuses", async () => {
  const listeners = [{ name: "http", protocol: "HTTP", port: 80 }];
  const filter = {
    type: "ResponseHeaderModifier",
    responseHeaderModifier: { set: [{ name: "X-Via", value: "shop" }] },
  };
  const rule = { matches: [{ path: { value: "/cart" } }], filters: [filter], backendRefs: [{ name: "web", port: 80 }] };
  await apply(resource("Gateway", { gatewayClassName: "haptic", listeners }));
  await apply(resource("HTTPRoute", { parentRefs: [{ name: "shop" }], rules: [rule] }));
  for (const [object, condition] of Object.entries({
    "gatewayclass/haptic": "Accepted",
    "gateway/shop": "Programmed",
  })) {
    await release.node.kubectl("wait", object, `--for=condition=${condition}`, timeoutFlag(180));
  }

  const [{ value: address }] = (await readJson("get", "gateway/shop")).status.addresses;
  const get = (path) => release.node.exec(["curl", "-si", `-m${scaled(10)}`, `http://${address}${path}`]).catch(String);
  await until("the route is served", async () => /x-via: shop.*hello/is.test(await get("/cart")));
  assert.match(await get("/other"), /^HTTP\/1.1 404/);
  const routeConditions = async () =>
    trueTypes((await readJson("get", "httproute/shop")).status?.parents[0]?.conditions);
  await until("the route has its status", async () => (await routeConditions()).length > 0);
  assert.partialDeepStrictEqual(new Set(await routeConditions()), new Set(["Accepted", "ResolvedRefs"]));
});

test("an upgrade that adds a sidecar replaces the HAProxy pods without losing a request", async () => {
  const before = await release.podsOf("loadbalancer");
  await release.withoutLoss(async () => {
    await helm3("upgrade", chart, VALUES, "--set=haproxy.telemetry.enabled=true");
    await release.kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(300));
  });
  const after = await release.podsOf("loadbalancer");
  assert.deepEqual([after.length, after.filter((pod) => before.includes(pod))], [2, []]);
  for (const pod of after) {
    assert.equal(
      await release.get(`pod/${pod}`, '{.status.initContainerStatuses[?(@.name=="telemetry")].ready}'),
      "true",
    );
  }
});

test.run();

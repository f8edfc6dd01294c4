/** The telemetry sidecar, `haptic explain` and `haptic doctor` in the chart's pods on a real node. */
// runner: limit 1200 s
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { provideNode } from "../../parts/real-node.ts";
import { needing } from "../../support/skip.ts";
import { HOST, NAMESPACE, Release, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason);
const release = new Release();
const REQUESTS = 200;

const podAddress = (pod) => release.get(`pod/${pod}`, "{.status.podIP}");
const haptic = (...args) =>
  release.kubectl("exec", "deployment/haptic-controller", "-c", "controller", "--", "haptic", ...args);

/** The value of the first sample that contains all the parts. */
async function sample(address, ...parts) {
  const lines = (await release.node.exec(["curl", "-sf", `http://${address}:5559/metrics`])).split("\n");
  const line = lines.find((each) => !each.startsWith("#") && parts.every((part) => each.includes(part)));
  return Number(line?.split(" ").at(-1) ?? 0);
}

test.before(() => release.start());
test.after(() => release.stop());

test("helm installs the telemetry sidecar into a namespace with the restricted Pod Security level", async () => {
  // The application answers 200 to any request, so it also serves as the collector.
  const collector = await release.node.kubectl("get", "service/web", "--output=jsonpath={.spec.clusterIP}");
  await release.upgrade({
    "haproxy.telemetry.enabled": true,
    "controller.config.templatingSettings.extraContext.tracing": {
      enabled: true,
      sampleRate: 0,
      otlp: { endpoint: `http://${collector}` },
    },
  });
  await until("the Ingress is served", async () => (await release.curl()).includes("hello"));
});

test("each HAProxy pod's telemetry sidecar counts every request in its metrics and exports trace spans", async () => {
  const route = 'route_kind="ingress",route_namespace="default",route_name="web",backend_service="web"';
  const pods = await release.podsOf("loadbalancer");
  assert.is(pods.length, 2);
  for (const address of await Promise.all(pods.map(podAddress))) {
    const served = () => sample(address, "haptic_route_requests_total", route, 'code="2xx"');
    const before = await served();
    const headers = ["-H", `Host: ${HOST}`, "-H", `traceparent: 00-${"a".repeat(32)}-${"b".repeat(16)}-01`];
    const answers = await release.node.exec(["curl", "-s", ...headers, `http://${address}:8080/[1-${REQUESTS}]`]);
    assert.is(answers, "hello\n".repeat(REQUESTS));
    await until("the spans are exported", async () => (await sample(address, 'result="exported"')) === 2 * REQUESTS);
    assert.equal([(await served()) - before, await sample(address, 'reason="malformed"')], [REQUESTS, 0]);
  }
});

test("the telemetry sidecar runs without restarts and logs no problem", async () => {
  for (const pod of await release.podsOf("loadbalancer")) {
    assert.is(
      await release.get(`pod/${pod}`, '{.status.initContainerStatuses[?(@.name=="telemetry")].restartCount}'),
      "0",
    );
    const log = await release.kubectl("logs", pod, "-c", "telemetry");
    assert.match(log, "telemetry.started");
    assert.not.match(log, /_failed/);
  }
});

test("`haptic explain` in a controller pod names the Ingress and the backend pods that serve a URL", async () => {
  const { outcome, rule, backend } = JSON.parse(
    await haptic("explain", `http://${HOST}/`, "-n", NAMESPACE, "-o", "json"),
  );
  const pods = await release.node.kubectl("get", "pods", "-l", "app=web", "--output=jsonpath={.items[*].status.podIP}");
  assert.equal(
    [outcome, rule.object, backend.endpoints.map(({ address }) => address.split(":")[0]).sort()],
    ["forwarded", "Ingress default/web", pods.split(" ").sort()],
  );
});

test("`haptic doctor --strict` finds no problem in a release with the telemetry sidecar", async () => {
  const program = [process.execPath, `${import.meta.dirname}/../../../bin/haptic.mjs`];
  assert.match(await release.node.exec([...program, "doctor", "--strict", "-n", NAMESPACE]), "No problems found");
});

test("a deleted HAProxy pod with the telemetry sidecar terminates within 45 seconds", async () => {
  await release.kubectl("delete", "pod", (await release.podsOf("loadbalancer"))[0], "--wait=true", "--timeout=45s");
});

test.run();

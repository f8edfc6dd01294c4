/**
 * HAProxy and an application roll at the same time behind a stand-in for a cloud's load balancer, on a real node. A
 * Gateway's listener waits for its certificate meanwhile. The tests build on one another.
 *
 * No request may fail with the chart's values file, and some must fail with the values that the manual of 0.5.0 had. It
 * takes 13 to 26 minutes on two busy cores, mostly waiting.
 */
// runner: limit 2400 s
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { crdFiles } from "../../../conformance/cluster.ts";
import { provideNode } from "../../../parts/real-node.ts";
import { releaseSource } from "../../../parts/release-source.ts";
import { timeoutFlag } from "../../../parts/timeout-flag.ts";
import { eventually, until as poll } from "../../../support/poll.ts";
import { needing } from "../../../support/skip.ts";
import { parsePage } from "../../docs/recipe-page.ts";
import { underLoad } from "../load.ts";
import { chart, HOST, NAMESPACE, Release } from "../release.ts";
import { withLoadBalancer } from "./load-balancer.ts";

const test = needing(base, (await provideNode())?.reason);
const release = new Release();
test.after(() => release.stop());

/** The manual of 0.5.0 had values without a preStop sleep. */
const WITHOUT_SLEEP = "0.5.0";
const HAPROXY_PODS = "--selector=app.kubernetes.io/component=loadbalancer";
/** Ports 80 and 443 of the release's Service and of the Gateway's. */
const PORTS = 4;
const GATEWAY_API = "gateway.networking.k8s.io/v1";
const gatewayObjects = [
  {
    apiVersion: GATEWAY_API,
    kind: "Gateway",
    metadata: { name: "edge", namespace: NAMESPACE },
    spec: {
      gatewayClassName: "haptic",
      listeners: [
        { name: "http", protocol: "HTTP", port: 80, allowedRoutes: { namespaces: { from: "All" } } },
        { name: "https", protocol: "HTTPS", port: 443, tls: { certificateRefs: [{ name: "not-issued-yet" }] } },
      ],
    },
  },
  {
    apiVersion: GATEWAY_API,
    kind: "HTTPRoute",
    metadata: { name: "web", namespace: "default" },
    spec: {
      parentRefs: [{ name: "edge", namespace: NAMESPACE }],
      rules: [{ backendRefs: [{ name: "web", port: 80 }] }],
    },
  },
];

const until = (what, condition) => poll(what, condition, 400_000, 1_000);
const listPods = async () => JSON.parse(await release.kubectl("get", "pods", HAPROXY_PODS, "--output=json")).items;

async function startNode(): Promise<void> {
  await release.start();
  const { node } = release;
  await node.kubectl("label", "namespace", NAMESPACE, "elbv2.k8s.aws/pod-readiness-gate-inject=enabled");
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  const list = JSON.stringify({ apiVersion: "v1", kind: "List", items: gatewayObjects });
  await eventually("the CRDs are served", () => node.exec(["kubectl", "apply", "-f-"], list), 90_000, 1_000);
}

async function releasedValues(platform: string): Promise<string> {
  const page = readFileSync(join(await releaseSource(WITHOUT_SLEEP), "docs/guides/load-balancers.md"), "utf8");
  const file = join(release.node.folder, `${platform}-values.yaml`);
  writeFileSync(file, parsePage("load-balancers", page).valuesFiles.get(`${platform}-values.yaml`));
  return file;
}

/** The node is too small for the default requests of four HAProxy pods. */
const upgrade = (valuesFile: string) =>
  release.helm(
    "upgrade",
    chart,
    "--install",
    `--values=${chart}/values-small.yaml`,
    `--values=${valuesFile}`,
    "--set=image.repository=localhost/haptic,image.tag=test,preRolloutValidation.enabled=false",
  );

/** A Service cannot change its class, so each platform gets new ones. */
async function uninstall(): Promise<void> {
  await release.helm("uninstall", "--ignore-not-found");
  await release.kubectl("delete", "services", "--all");
  await release.kubectl("delete", "pods", "--all", "--grace-period=1");
}

async function rollApplication(): Promise<void> {
  await release.node.kubectl("rollout", "restart", "deployment/web");
  await release.node.kubectl("rollout", "status", "deployment/web", timeoutFlag(300));
}

/**
 * Replaces the HAProxy pods under load, and the application's pods whenever one of them begins to stop. Ends when the
 * load balancer has let go of the old pods and they have exited, or when it has lost a connection.
 */
const rollUnderLoad = (platform: string) =>
  withLoadBalancer(release.node, platform, async (state) => {
    const rotations = () => Object.values(state().rotations);
    const untilInRotation = (pods: string[]) =>
      until(
        () => `each port has ${pods.join(" and ")}: ${JSON.stringify(state())}`,
        () => rotations().length === PORTS && rotations().every((each) => each.toSorted().join() === pods.join()),
      );
    const old = await release.podsOf("loadbalancer");
    await untilInRotation(old);
    const { haptic: address, ...others } = state().addresses;
    const routes = Object.values(others).map((each) => ({ address: each, host: HOST }));
    const { h1, h2 } = await underLoad(
      release.node,
      { address, host: HOST, pauseMs: 500, least: 0, routes },
      async () => {
        assert.equal(state().lost, 0);
        await release.kubectl("rollout", "restart", "deployment/haptic-haproxy");
        let running = old.length;
        await until("the old pods have exited", async () => {
          const left = (await listPods()).filter(({ metadata }) => old.includes(metadata.name));
          const stillRunning = left.filter(({ metadata }) => !metadata.deletionTimestamp).length;
          if (stillRunning < running) await rollApplication();
          running = stillRunning;
          return left.length === 0 || state().lost > 0;
        });
        if (state().lost > 0) return;
        await release.kubectl("rollout", "status", "deployment/haptic-haproxy", timeoutFlag(60));
        await untilInRotation(await release.podsOf("loadbalancer"));
      },
    );
    const { late, lost } = state();
    const requests = h1.requests + h2.requests;
    const failed = h1.failed + h2.failed;
    console.log(`\n  note: ${requests} requests, ${failed} failed; ${late} connections to stopping pods, ${lost} lost`);
    return { late, lost, failed, failures: [...h1.failures, ...h2.failures] };
  });

for (const platform of ["aks", "eks"]) {
  // uvu hides errors that hooks throw, so the first test does the setup.
  test(`${platform}: with the values of the manual of 0.5.0, a rollout loses requests`, async () => {
    await (release.node === undefined ? startNode() : uninstall());
    await upgrade(await releasedValues(platform));
    const { lost, failed } = await rollUnderLoad(platform);
    assert.ok(lost > 0 && failed > 0);
  });

  test(`${platform}: with the chart's values file, a rollout finishes and no request fails`, async () => {
    await withLoadBalancer(release.node, platform, () => upgrade(`${chart}/values-${platform}.yaml`));
    await until("only the new pods are left", async () => (await listPods()).length === 2);
    const { late, lost, failed, failures } = await rollUnderLoad(platform);
    assert.deepEqual({ lost, failed, failures }, { lost: 0, failed: 0, failures: [] });
    assert.ok(late > 0, "no connection reached a stopping pod");
    const gates = (await listPods()).map(({ spec }) => spec.readinessGates?.length ?? 0);
    assert.deepEqual(gates, platform === "eks" ? [PORTS, PORTS] : [0, 0]);
    const conditions = await release.get(
      "gateway/edge",
      "{.status.listeners[?(@.name=='https')].conditions[*].reason}",
    );
    assert.match(conditions, /InvalidCertificateRef/);
  });
}

test.run();

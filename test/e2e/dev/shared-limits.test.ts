// runner: tier full
// runner: needs valkey
// runner: limit 240 s
/** Shared rate limits through the controller, the agents and the processes that `haptic dev` starts. */
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { diagnose } from "../../../src/toolkit/doctor/report.ts";
import { startDevCluster } from "../../../src/toolkit/devcluster/cluster.ts";
import { send } from "../../libraries/harness/index.ts";
import { kubernetesFolder, missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("valkey-server"));
const MANIFESTS = `
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: haptic, namespace: default}
spec:
  templatingSettings:
    extraContext:
      sharedRateLimit: {enabled: true, timeoutMs: 2000}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: limited
  namespace: default
  annotations:
    haproxy-haptic.org/rate-limit-requests: "1"
    haproxy-haptic.org/rate-limit-period: 1h
    haproxy-haptic.org/rate-limit-algorithm: gcra
    haproxy-haptic.org/rate-limit-key: $http_x_client
spec:
  ingressClassName: haptic
  rules:
    - host: limited.test
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]
`;

test("two HAProxy pods share one rate limit counter, and `haptic doctor` links to their metrics", async () => {
  const manifests = mkdtempSync(join(tmpdir(), "haptic-shared-limits-"));
  cpSync(resolve(import.meta.dirname, "../../../examples/demo"), manifests, { recursive: true });
  writeFileSync(join(manifests, "limits.yaml"), MANIFESTS);
  const environment = { ...process.env, PATH: kubernetesFolder() + delimiter + process.env.PATH };
  const options = { manifests, pods: 2, controllers: 1, apiPort: 6443, httpPort: 8080, keep: false, environment };
  const cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4") }, { line: () => {} });
  try {
    await cluster.live;
    let clients = 0;
    const isShared = async () => {
      const request = { host: "limited.test", headers: { "x-client": String(++clients) } };
      const statuses = [];
      for (const { spec } of cluster.session.pods) statuses.push((await send(spec.address, request)).status);
      return statuses.join() === "200,429";
    };
    await until("the pods share the limit", isShared, 30_000);

    const release = new Release(
      { kube: cluster.session.client, namespace: "default" },
      {},
      AbortSignal.timeout(scaled(30_000)),
    );
    const { fix } = (await diagnose(release)).findings.find(({ code }) => code === "DegradationUnknown");
    assert.match(fix, "as under `haptic dev`");
    assert.match(await (await fetch(/http:\S+metrics/.exec(fix)[0])).text(), "haptic_degraded_requests_total");
  } finally {
    await cluster.stop();
    rmSync(manifests, { recursive: true });
  }
});

test.run();

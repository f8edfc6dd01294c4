// runner: tier full
// runner: needs helm, helm3, kubernetes
// runner: limit 400 s
/** Imitates Flux and OpenShift on a real API server. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { needing } from "../../support/skip.ts";
import { documented } from "./gitops-guide.ts";
import { HelmCluster, missingParts } from "./helm-cluster.ts";
import { chart, renderSlimChart } from "./render.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster();
const folder = mkdtempSync(join(tmpdir(), "haptic-platforms-"));
const apply = (items) => cluster.kubectl("apply -f -", { apiVersion: "v1", kind: "List", items });

test.before(() => cluster.start("127.98.61.1"));
test.after(async () => {
  await cluster.plane?.close();
  rmSync(folder, { recursive: true });
});

test("the documented HelmRelease installs, and a new chart version alone changes no pod template", () => {
  const { values, targetNamespace } = documented("HelmRelease").spec;
  const release = cluster.release("helm", targetNamespace);
  const [before, after] = ["1.0.0+aaaa", "1.0.0+bbbb"].map((version) => {
    cluster.run("helm", ["package", chart, `--version=${version}`, `--destination=${folder}`]);
    release.upgrade(values, ["--set=cache.varnish.enabled=true"], join(folder, `haptic-${version}.tgz`));
    return release.get("deployments,statefulsets").items.map(({ spec }) => spec.template);
  });
  assert.equal(before.length, 3);
  assert.deepEqual(after, before);
  release.uninstall();
});

test("only on OpenShift, and while Gateways get Services, may the controller write restricted EndpointSlices", async () => {
  const openShift = "--api-versions=security.openshift.io/v1";
  const ports = [22_623, 22_624];
  for (const [isAllowed, excluded, ...args] of [
    [false, undefined],
    [true, ports, openShift],
    [false, ports, openShift, "--set=controller.config.templatingSettings.extraContext.gateway.service.enabled=false"],
    [false, undefined, openShift, "--set=controller.templateLibraries.gateway.enabled=false"],
  ]) {
    const { all, get, pod } = await renderSlimChart({}, "--no-hooks", ...args);
    apply([...all("ClusterRole"), ...all("ClusterRoleBinding")]);
    const allowed = cluster.kubectl("create -f - -o jsonpath={.status.allowed}", {
      apiVersion: "authorization.k8s.io/v1",
      kind: "SubjectAccessReview",
      spec: {
        user: `system:serviceaccount:edge:${pod("controller").serviceAccountName}`,
        resourceAttributes: {
          namespace: "shop",
          verb: "create",
          group: "discovery.k8s.io",
          resource: "endpointslices",
          subresource: "restricted",
        },
      },
    });
    assert.equal(allowed, String(isAllowed));
    assert.deepEqual(
      get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.gateway?.excludedPodPorts,
      excluded,
    );
  }
});

test.run();

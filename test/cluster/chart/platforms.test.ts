// runner: tier full
// runner: needs helm, helm3, kubernetes
// runner: limit 400 s
/** Imitates Argo CD, Flux and OpenShift on a real API server. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { parseYaml } from "../../../src/manifest/index.ts";
import { needing } from "../../support/skip.ts";
import { argoValues, documented } from "./gitops-guide.ts";
import { HelmCluster, missingParts } from "./helm-cluster.ts";
import { chart, helm, renderChart } from "./render.ts";

const test = needing(base, missingParts ?? (spawnSync("lua5.1", ["-v"]).error && "lua5.1 is not on PATH"));
const cluster = new HelmCluster();
const folder = mkdtempSync(join(tmpdir(), "haptic-platforms-"));
const apply = (items, isServerSide) =>
  cluster.kubectl(`apply -f - --server-side=${isServerSide}`, { apiVersion: "v1", kind: "List", items });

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

test("the documented Application syncs with client-side apply as the default", async () => {
  cluster.kubectl("create namespace edge");
  const text = await helm(["template", "haptic", chart, "--namespace=edge", "--include-crds"], argoValues);
  const objects = parseYaml(text).filter((object) => object && object.apiVersion !== "cert-manager.io/v1");
  const modes = Map.groupBy(
    objects,
    ({ metadata }) => metadata.annotations?.["argocd.argoproj.io/sync-options"] === "ServerSideApply=true",
  );
  for (const [isServerSide, items] of modes) apply(items, isServerSide);
  assert.match(cluster.kubectl("get haproxytemplatelibraries,jobs -n edge"), /haptic-base[^]*haptic-preflight/);
});

test("the documented health check follows the conditions of the current generation", () => {
  const [script] = Object.values(documented("ConfigMap").data);
  const condition = (type, status, generation = 2) =>
    `{type="${type}", status="${status}", observedGeneration=${generation}}`;
  for (const [expected, ...conditions] of [
    ["Progressing"],
    ["Progressing", condition("Validated", "True", 1)],
    ["Healthy", condition("Validated", "True")],
    ["Progressing", condition("Validated", "False"), condition("Reconciling", "True")],
    ["Degraded", condition("Validated", "False"), condition("Stalled", "True")],
  ]) {
    const status = conditions.length > 0 ? `{conditions={${conditions.join()}}}` : "nil";
    const input = `obj = {metadata={generation=2}, status=${status}}; io.write((function() ${script} end)().status)`;
    assert.equal(execFileSync("lua5.1", ["-"], { input, encoding: "utf8" }), expected);
  }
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
    const { all, get, pod } = await renderChart({}, "--no-hooks", ...args);
    apply([...all("ClusterRole"), ...all("ClusterRoleBinding")], false);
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

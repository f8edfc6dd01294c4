// runner: tier full
// runner: needs helm, helm3, kubernetes, haproxy
// runner: limit 600 s
/**
 * Runs the commands of docs/guides/migrate-from-traefik.md. There is no node and no k3s, so no pod runs.
 * test/libraries/traefik/migration.test.ts runs the comparison for the same objects.
 */
import assert from "node:assert/strict";
import { readFileSync, symlinkSync } from "node:fs";
import { test as base } from "uvu";
import { Folder, root } from "../../e2e/cli/harness.ts";
import { service } from "../../libraries/harness/objects.ts";
import { installation, routes } from "../../libraries/migration/traefik-installation.ts";
import { traefikCrds } from "../../libraries/traefik/objects.ts";
import { needing } from "../../support/skip.ts";
import { runCommands } from "./guide-commands.ts";
import { HelmCluster, missingParts } from "./helm-cluster.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster();
const { kubectl } = cluster;
const create = (items) => kubectl("create -f -", { apiVersion: "v1", kind: "List", items });
const get = (what) => JSON.parse(kubectl(`get ${what} -n haptic-system -o json`));
const ports = () => get("service haptic").spec.ports.map(({ port }) => port);
const settings = () => get("haproxytemplateconfigs").items[0].spec.templatingSettings.extraContext;

const guide = readFileSync(`${root}/docs/guides/migrate-from-traefik.md`, "utf8").replaceAll(
  "REGISTRY/haptic",
  "example.com/haptic,preRolloutValidation.enabled=false,crds.upgradeJob.enabled=false",
);
const [check, install, compare, takeOver, ...untested] = guide.match(/(?<=```sh\n).*?(?=```)/gs);
const [sideBySide, chartConfig] = guide.match(/(?<=```yaml\n).*?(?=```)/gs);
const folder = new Folder().write({ "side-by-side.yaml": sideBySide, "traefik-config.yaml": chartConfig });
symlinkSync(`${root}/charts`, `${folder.path}/charts`);
const run = (commands, ...codes) => runCommands(cluster, folder, commands, codes);

test.before(async () => {
  await cluster.start("127.98.114.1");
  create(traefikCrds);
  cluster.plane.defineKinds("helm.cattle.io/v1", ["HelmChartConfig"], { hasStatus: false });
  kubectl("wait --for=condition=Established crds --all");
  create([...installation, ...routes, service("web")]);
});
test.after(async () => {
  await cluster.plane?.close();
  folder.remove();
});

test("the check reads Traefik's objects and its Deployment from the cluster, and its values pass preflight", () => {
  assert.deepEqual(untested, []);
  const report = run(check.replace("migrate-check", "migrate-check --verbose"), 0, 0);
  assert.match(report, /IngressRoute default\/shop: same/);
  assert.match(report, /same +entryPoints.websecure.http.middlewares/);
  folder.write({ "image.yaml": "image: {repository: example.com/haptic}" });
  run("haptic preflight -f migration.yaml -f image.yaml --offline", 0);
});

test("the release serves Traefik's class on the ports that the comparison names", () => {
  run(install, 0, 0);
  assert.ok(compare.trim().endsWith(`:${ports().join(":")}`));
  assert.partialDeepStrictEqual(settings(), {
    ingressController: get("ingressclass traefik").spec.controller,
    classlessIngresses: "serve",
    statusAddresses: ["203.0.113.10"],
    traefik: { entryPoints: { websecure: { middlewares: ["kube-system-frames@kubernetescrd"] } } },
  });
});

test("after the switch it has the usual ports and reports its own address", () => {
  run(takeOver, 0, 0);
  assert.deepEqual(ports(), [80, 443]);
  assert.equal(settings().statusAddresses, undefined);
});

test("a Middleware that the cluster lacks blocks its routes", () => {
  kubectl("delete validatingwebhookconfigurations --all");
  kubectl("delete middleware office -n kube-system");
  assert.match(run("haptic migrate-check --values migration.yaml", 1), /IngressRoute default\/shop: blocked/);
});

base.run();

// runner: tier full
// runner: needs helm, helm3, kubernetes, haproxy
// runner: limit 600 s
/** Runs the commands of docs/guides/migrate-from-go-haptic.md. There is no node, so no Job, controller or webhook runs. */
import assert from "node:assert/strict";
import { appendFileSync, readFileSync, symlinkSync } from "node:fs";
import { test as base } from "uvu";
import { Folder, root } from "../../e2e/cli/harness.ts";
import { native } from "../../libraries/annotations/fixtures.ts";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { needing } from "../../support/skip.ts";
import { definitions, ingressClass, stored, values } from "./go-installation.ts";
import { runCommands } from "./guide-commands.ts";
import { HelmCluster, missingParts } from "./helm-cluster.ts";
import { renderChart } from "./render.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster();
const { kubectl } = cluster;
const list = (items) => ({ apiVersion: "v1", kind: "List", items });
const get = (what) => JSON.parse(kubectl(`get ${what} -o json`));
const guide = readFileSync(`${root}/docs/guides/migrate-from-go-haptic.md`, "utf8");
const [check, preflight, replaceCrds, install, move, remove, ...untested] = guide.match(/(?<=```sh\n).*?(?=```)/gs);
const folder = new Folder().write({
  "old/Chart.yaml": "{apiVersion: v2, name: haptic, version: 0.1.0}",
  "old/templates/class.yaml": JSON.stringify(ingressClass),
  "old.json": JSON.stringify(values),
});
symlinkSync(`${root}/charts`, `${folder.path}/charts`);

const run = (commands, ...codes) => runCommands(cluster, folder, commands, codes);

test.before(async () => {
  await cluster.start("127.98.45.1");
  kubectl("create -f -", list(definitions));
  cluster.defineGatewayApi();
  run("helm install haptic ./old -n haptic --create-namespace -f old.json", 0);
  const shop = ingress(
    "shop",
    { "shop.test/": "web" },
    { ingressClassName: "haptic" },
    native({ forwardfor: "update" }),
  );
  kubectl("create -f -", list([...stored, shop, service("web")]));
});
test.after(async () => {
  await cluster.plane?.close();
  folder.remove();
});

test("the check names what differs, and its values pass preflight", () => {
  assert.deepEqual(untested, []);
  const report = run(check, 0, 1, 1);
  assert.match(report, /EXPOSED +haproxy-haptic.org\/forwardfor\n.*Use "add"/);
  assert.match(report, /haproxy.service.type\n.*NodePort/);
  appendFileSync(`${folder.path}/values.yaml`, "image: {repository: example.com/haptic}\n");
  run(preflight, 0);
});

test("a release without values of its own can be checked", () => {
  assert.match(run("echo null | haptic migrate-check --go-values - -o values", 1), /type: NodePort/);
});

test("the old CRDs reject the bundled libraries, and the new ones keep every stored field", async () => {
  const libraries = list((await renderChart({}, "--namespace=default")).all("HAProxyTemplateLibrary"));
  assert.throws(() => kubectl("create --dry-run=server -f -", libraries), /Unsupported value: "function"/);
  run(replaceCrds, 0, 0);
  kubectl("create --dry-run=server -f -", libraries);
  for (const object of stored) assert.partialDeepStrictEqual(get(`${object.kind} old -n haptic`), object);
});

test("the new release installs with the old Service type and NetworkPolicies", () => {
  run(`${install.trim()} --set preRolloutValidation.enabled=false,crds.upgradeJob.enabled=false`, 0);
  const types = get("services -n haptic-next").items.map(({ spec }) => spec.type);
  assert.deepEqual(new Set(types), new Set(["ClusterIP", "NodePort"]));
  assert.notEqual(get("networkpolicies -n haptic-next").items.length, 0);
  const { gatewayClass } = get("haproxytemplateconfigs -n haptic-next").items[0].spec.templatingSettings.extraContext;
  assert.notEqual(gatewayClass.controllerName, ingressClass.spec.controller);
});

test("the old controller can still create and update its objects", () => {
  // The new release's webhook also validates policies, and does not run here.
  for (const object of stored.filter(({ kind }) => kind !== "HAProxyRoutePolicy")) {
    const copy = { ...object, metadata: { name: "copy", namespace: "haptic" } };
    const id = `${object.kind} copy -n haptic`;
    kubectl("create --validate=strict -f -", copy);
    if (object.status) {
      kubectl(`patch ${id} --subresource=status --type=merge -p ${JSON.stringify({ status: object.status })}`);
    }
    assert.partialDeepStrictEqual(get(id), copy);
  }
  kubectl('patch haproxymapfile old -n haptic --type=merge -p {"spec":{"entries":"c"}}');
});

test("a moved Ingress passes the check, and the new release outlives the old one", () => {
  kubectl("delete validatingwebhookconfigurations --all");
  run(move, 0);
  run(remove, 0);
  assert.match(
    run("haptic migrate-check --class haptic-next --values values.yaml --verbose", 0),
    /shop \(class haptic-next\): same/,
  );
  assert.equal(kubectl("get ingressclasses -o jsonpath={.items[*].metadata.name}"), "haptic-next");
  assert.equal(get("haproxytemplateconfigs -n haptic-next").items.length, 1);
});

base.run();

// runner: tier full
// runner: needs haproxy, helm, helm3, kubernetes
// runner: limit 400 s
/** `haptic routes` on a running release, and a tenant's view of what its controller reports. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { test as base } from "uvu";
import { InstalledRelease } from "../../e2e/harness/release.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { missing, site, TenantCluster, withPod } from "./harness.ts";

const test = needing(base, missing);
const installed = new InstalledRelease();
const cluster = new TenantCluster();

const summarize = ({ routes }) => routes.map(({ host, object, open }) => `${host} ${object} ${open}`);
const ALL = ["office.test Ingress dev/office no", "shop.test Ingress payroll/shop yes"];

test.before(async () => {
  await installed.start("127.98.165", { controller: { webhook: { enabled: false } } });
  cluster.helm.plane = installed.plane;
  cluster.put(
    ...["dev", "payroll"].map((name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } })),
    ...withPod("payroll/salaries", "10.2.0.1"),
    site("payroll/shop", "salaries"),
  );
  // The older Ingress gets the path, and creation times have whole seconds.
  await sleep(1_100);
  cluster.put(
    ...withPod("dev/web", "10.1.0.1"),
    site("dev/shop", "web"),
    site("dev/office", "web", { "allowlist-source-range": "10.0.0.0/8" }),
  );
});
test.after(async () => {
  await installed.close();
  cluster.folder.remove();
});

test("an operator gets the deployed routes of all namespaces, unless -n names an application's", async () => {
  const isDeployed = async () => {
    const { json } = await cluster.admin("routes -o json");
    assert.deepEqual([json.basis.source, summarize(json)], ["deployed", ALL]);
    return true;
  };
  await eventually("the routes are published", isDeployed, 120_000, 2_000);
  const { json } = await cluster.admin("routes -n dev -o json");
  assert.deepEqual([json.basis.source, summarize(json)], ["deployed", ALL.slice(0, 1)]);
});

test("an auditor needs no permission outside the release's namespace", async () => {
  const { out } = await cluster.addUser("auditor", ["*"], "edge")("routes --open -n edge -o wide");
  assert.match(
    out,
    /\nshop.test +\/app .* Ingress payroll\/shop +payroll_salaries_80 +yes +- +edge\/haptic-default-certificate +TLSv1.2-TLSv1.3 +-\n\n/,
  );
  assert.doesNotMatch(out, /office/);
});

test("a tenant learns from the controller's Event that its path is taken", async () => {
  const developer = cluster.addUser("developer", ["*"]);
  const isReported = async () => {
    const { out, json } = await developer("doctor -n dev -o json");
    assert.deepEqual(
      json.findings.map(({ check, code, object }) => `${check} ${code} ${object}`),
      ["reported RouteConflict Ingress dev/shop"],
    );
    assert.match(json.findings[0].message, /^A route of another namespace already serves/);
    assert.doesNotMatch(out, /payroll|salaries|10\.2\.0\.1/);
    return true;
  };
  await eventually("the conflict is reported", isReported, 60_000, 2_000);
});

test.run();

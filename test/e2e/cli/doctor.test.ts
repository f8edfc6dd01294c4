// runner: tier full
// runner: needs haproxy, helm, kubernetes
/** `haptic doctor` on an installed release: each fault is injected, found and repaired. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test as base } from "uvu";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { diagnose } from "../../../src/toolkit/doctor/report.ts";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { missingPrograms } from "../../parts/index.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { InstalledRelease } from "../harness/release.ts";
import { Folder } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl", "kube-apiserver", "etcd"));
const installed = new InstalledRelease();
const folder = new Folder();
const PASSWORD = "correct-horse-battery";

const target = (apiVersion, resource, namespace) => ({ apiVersion, resource, ...(namespace && { namespace }) });
const PODS = target("v1", "pods", "edge");
const SECRETS = target("v1", "secrets", "edge");
const INGRESSES = target("networking.k8s.io/v1", "ingresses", "edge");
const CONFIGS = target("haproxy-haptic.org/v1alpha1", "haproxytemplateconfigs", "edge");
const NODES = target("v1", "nodes");
const CRDS = target("apiextensions.k8s.io/v1", "customresourcedefinitions");

const doctor = (...args) =>
  folder.haptic(["doctor", "-n", "edge", ...args], "", { KUBECONFIG: installed.plane.kubeconfig });
const examine = () =>
  diagnose(new Release({ kube: installed.client, namespace: "edge" }, {}, AbortSignal.timeout(scaled(60_000))));

/** Waits until every check runs and exactly these codes are reported. Returns the findings as text. */
async function expectCodes(codes, limitMs = 60_000) {
  const matches = async () => {
    const { findings: all, incomplete } = await examine();
    // Many faults also leave a warning on an object. doctor-traffic.test.ts covers their summary.
    const findings = all.filter(({ check }) => check !== "objects");
    const found = [...new Set(findings.map(({ code }) => code))].sort();
    assert.deepEqual([found, incomplete], [codes.toSorted(), []], JSON.stringify({ findings, incomplete }));
    assert.ok(findings.every(({ fix }) => fix.length > 10));
    return findings.map(({ severity, object, message }) => `${severity} ${object}: ${message}`).join("\n");
  };
  return eventually(`the findings are [${codes.join(", ")}]`, matches, limitMs, 1_500).catch((error) => {
    throw new Error(`${error.message}\n${installed.log.slice(-10).join("\n")}`);
  });
}

/** Each of these changes the cluster and returns the function that undoes it. */
async function edit(resource, name, change, options) {
  const { metadata: _, ...before } = await installed.client.get(resource, name);
  const write = async (mutate) => {
    const object = await installed.client.get(resource, name);
    mutate(object);
    await installed.client.replace(resource, object, options);
  };
  await write(change);
  return () => write((object) => Object.assign(object, before));
}

async function remove(resource, name) {
  const { metadata, ...object } = await installed.client.get(resource, name);
  await installed.client.delete(resource, name);
  return () => installed.client.create(resource, { ...object, metadata: { name, labels: metadata.labels } });
}

async function addIngress(name, spec = {}, annotations = {}) {
  const backend = { service: { name: "web", port: { number: 80 } } };
  await installed.client.create(INGRESSES, {
    apiVersion: INGRESSES.apiVersion,
    kind: "Ingress",
    metadata: { name, annotations, labels: { "app.kubernetes.io/instance": "haptic" } },
    spec: {
      ingressClassName: "haptic",
      rules: [{ host: `${name}.example`, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }],
      ...spec,
    },
  });
  return () => installed.client.delete(INGRESSES, name);
}

/** The certificate is valid for 30 days from `daysAgo`. */
async function reissue(secret, host, daysAgo) {
  const authority = await createAuthority("other", new Date(Date.now() - daysAgo * 86_400_000));
  const { certificate, key } = await authority.issue([host], "server");
  return edit(SECRETS, secret, ({ data }) =>
    Object.assign(data, { "tls.crt": btoa(certificate), "tls.key": btoa(key) }),
  );
}

function fault(title, inject, codes, pattern) {
  test(`haptic doctor reports ${title}`, async () => {
    const repair = await inject();
    try {
      assert.match(await expectCodes(codes), pattern);
    } finally {
      await repair();
    }
    await expectCodes([]);
  });
}

test.before(async () => {
  const template = `{# ${PASSWORD} #}{% if ingress | dig_string("", "metadata", "annotations", "break") != "" %}{{ fail("broken on purpose") }}{% end %}`;
  await installed.start("127.98.77", {
    controller: {
      config: { templateSnippets: { "ingress-options-900-break": { template } } },
      extraEnv: [{ name: "TOKEN", value: PASSWORD }],
      podAnnotations: { token: PASSWORD },
    },
  });
  await installed.kubectl("wait --for=condition=Validated htplcfg/haptic --timeout=300s");
  await expectCodes([], 120_000);
});
test.after(async () => {
  await installed.close();
  folder.remove();
});

test("haptic doctor reports no problem for a healthy Helm release", async () => {
  assert.deepEqual(await doctor("--strict"), {
    code: 0,
    out: "No problems found in namespace edge (23 checks).\n",
    err: "",
  });
});

test("the support bundle is a valid ZIP file without keys, templates or environment variables", async () => {
  const { code, out } = await doctor("--release=haptic", "--bundle=support.zip", "-o", "json");
  assert.equal(code, 0);
  const script =
    "import json,zipfile; z=zipfile.ZipFile('support.zip'); print(json.dumps({n: json.loads(z.read(n)) for n in z.namelist()}))";
  const text = execFileSync("python3", ["-c", script], { cwd: folder.path, encoding: "utf8" });
  const files = JSON.parse(text);
  assert.deepEqual(files["report.json"], JSON.parse(out));
  assert.equal(files["config.json"].status.validationStatus, "Valid");
  assert.equal(files["controller-pods.json"].length, 2);
  assert.deepEqual(
    Object.keys(files).filter((name) => files[name].error !== undefined),
    [],
  );
  const { items } = await installed.client.list(SECRETS);
  const values = items.flatMap(({ data }) => Object.values(data)).filter((value) => value.length > 200);
  assert.ok(values.length >= 8);
  for (const secret of [PASSWORD, "PRIVATE KEY", ...values]) assert.ok(!text.includes(secret));
});

test("haptic doctor reports an error and a fix if it cannot write the support bundle", async () => {
  const { code, err } = await doctor("--release=haptic", "--bundle=absent/support.zip", "-o", "json");
  assert.equal(code, 2);
  assert.match(err, /--bundle: .*absent\/support.zip[^]*Name a file/);
});

test("`haptic doctor` does not report healthy with missing RBAC or a wrong namespace or kube context", async () => {
  const denied = await doctor(
    `--kubeconfig=${installed.kubeconfigWith(installed.plane.powerlessToken, "dev")}`,
    "-o",
    "json",
  );
  const { healthy, complete, incomplete } = JSON.parse(denied.out);
  assert.deepEqual([denied.code, healthy, complete, incomplete.length], [1, false, false, 22]);
  const elsewhere = await doctor("-n", "default");
  assert.equal(elsewhere.code, 1);
  assert.match(elsewhere.out, /^error ConfigMissing: Namespace default\n.*\n {2}fix: .*kubectl get htplcfg -A/);
  assert.equal((await doctor("--context=absent")).code, 2);
});

async function addNode(name) {
  const status = { conditions: [{ type: "Ready", status: "True" }] };
  await installed.client.create(NODES, { apiVersion: "v1", kind: "Node", metadata: { name }, status });
  // The API server taints a new Node, and no node controller runs here.
  await installed.client.mergePatch(NODES, name, { spec: { taints: null } });
}

/** Lets the powerless user read everything but Nodes, and returns the flag that selects that user. */
async function grantAllButNodes() {
  const flag = `--kubeconfig=${installed.kubeconfigWith(installed.plane.powerlessToken, "dev")}`;
  const user = await installed.kubectl("auth whoami -o jsonpath={.status.userInfo.username}", flag);
  const names = (await installed.kubectl("api-resources -o name")).trim().split("\n");
  const resources = names.map((name) => name.split(".")[0]).filter((name) => name !== "nodes");
  installed.plane.kubectl(["create", "-f", "-"], {
    apiVersion: "rbac.authorization.k8s.io/v1",
    kind: "ClusterRole",
    metadata: { name: "no-nodes" },
    rules: [
      { apiGroups: ["*"], resources, verbs: ["get", "list"] },
      { apiGroups: ["authorization.k8s.io"], resources: ["subjectaccessreviews"], verbs: ["create"] },
    ],
  });
  await installed.kubectl(`create clusterrolebinding no-nodes --clusterrole=no-nodes --user=${user}`);
  return flag;
}

test("`haptic doctor` reports a shared node if it may read Nodes, and a failed node in any case", async () => {
  const withoutNodes = await grantAllButNodes();
  const summarize = async (...args) => {
    const { code, out } = await doctor("-o", "json", ...args);
    const { findings, notes } = JSON.parse(out);
    return [code, ...[...findings, ...notes].map((each) => `${each.severity ?? "note"} ${each.code} ${each.object}`)];
  };
  for (const name of ["a", "b"]) await addNode(name);
  for (const name of ["controller-1", "controller-2"]) {
    const binding = { apiVersion: "v1", kind: "Binding", metadata: { name }, target: { name: "a" } };
    installed.plane.kubectl(["create", "-n", "edge", "-f", "-"], binding);
  }
  assert.deepEqual(await summarize("--strict"), [0, "note ReplicasShareNode Node a"]);
  assert.deepEqual(await summarize(withoutNodes, "--strict"), [0]);
  await installed.kubectl("cordon b");
  assert.deepEqual(await summarize(), [0]);

  const setConditions = (resource, name, ...conditions) =>
    edit(resource, name, ({ status }) => (status.conditions = conditions), { subresource: "status" });
  const lost = [
    { type: "ContainersReady", status: "True" },
    { type: "Ready", status: "False" },
  ];
  const repairs = [
    await setConditions(NODES, "a", { type: "Ready", status: "Unknown" }),
    await setConditions(PODS, "controller-1", ...lost),
    await setConditions(PODS, "controller-2", ...lost),
  ];
  const summaries = [await summarize(), await summarize(withoutNodes)];
  for (const repair of repairs) await repair();
  for (const summary of summaries) assert.deepEqual(summary, [1, "error NodeNotReady Node a"]);
});

// The release's status lists this warning for a while after the repair, so no later test can expect --strict to pass.
test("`haptic doctor` fails on a warning only with --strict", async () => {
  const repair = await addIngress("typo", { ingressClassName: "haptik" });
  const lenient = await doctor();
  const strict = await doctor("--strict");
  await repair();
  assert.deepEqual([lenient.code, strict.code], [0, 1]);
  assert.match(strict.out, /warning ClassNotFound: Ingress edge\/typo\n.*"haptik".*\n.*ingressClassName to haptic/);
});

fault(
  "a missing default certificate",
  () => remove(SECRETS, "haptic-default-certificate"),
  ["DefaultCertificateMissing"],
  /^warning Secret edge\/haptic-default-certificate/,
);

fault(
  "an outdated CRD",
  () =>
    edit(CRDS, "haproxytemplateconfigs.haproxy-haptic.org", ({ spec }) => {
      delete spec.versions[0].schema.openAPIV3Schema.properties.spec.properties.validators;
    }),
  ["CrdOutdated"],
  /drops fields.*spec\.validators/,
);

fault(
  "a missing permission",
  () =>
    edit(target("rbac.authorization.k8s.io/v1", "clusterroles"), "edge-haptic", (role) => {
      role.rules = role.rules.filter(({ resources }) => !resources.includes("endpointslices"));
    }),
  ["PermissionMissing"],
  /error ServiceAccount edge\/haptic: It cannot list, watch endpointslices in all namespaces/,
);

fault(
  "a crashing controller replica",
  () =>
    edit(
      PODS,
      "controller-2",
      ({ status }) => {
        const crashing = {
          state: { waiting: { reason: "CrashLoopBackOff" } },
          lastState: { terminated: { exitCode: 137, reason: "OOMKilled" } },
        };
        status.conditions = [{ type: "Ready", status: "False" }];
        status.containerStatuses = [{ name: "controller", ready: false, restartCount: 3, ...crashing }];
      },
      { subresource: "status" },
    ),
  ["ControllerNotReady"],
  /warning Pod edge\/controller-2: .*CrashLoopBackOff after OOMKilled/,
);

fault(
  "a webhook without endpoints",
  () => remove(target("discovery.k8s.io/v1", "endpointslices", "edge"), "haptic-webhook"),
  ["WebhookUnavailable"],
  /haptic-webhook has no ready endpoints. Writes of validated objects fail/,
);

fault(
  "a webhook certificate from another CA that expires soon",
  () => reissue("haptic-webhook-tls", "haptic-webhook.edge.svc", 28),
  ["CertificateExpiring", "WebhookUntrusted"],
  /caBundle does not trust Secret edge\/haptic-webhook-tls/,
);

fault(
  "an expired agent certificate from another CA",
  () => reissue("haptic-agent-tls", "haptic-agent.edge.svc", 40),
  ["CertificateExpired", "AgentTlsMismatch"],
  /error Secret edge\/haptic-agent-tls: .* expired at/,
);

fault(
  "a served certificate that expires soon",
  () => reissue("haptic-default-certificate", "shop.example", 27),
  ["CertificateExpiring"],
  /warning Secret edge\/haptic-default-certificate: .*shop.example expires at/,
);

fault(
  "controller pods that run different image versions",
  () => edit(PODS, "controller-2", ({ spec }) => (spec.containers[0].image = "example.com/haptic:0.0.1")),
  ["VersionSkew"],
  /haptic:0.0.1 \(controller-2\)/,
);

fault(
  "a deleted IngressClass",
  () => remove(target("networking.k8s.io/v1", "ingressclasses"), "haptic"),
  ["ClassMissing"],
  /No IngressClass has spec.controller: haproxy-haptic.org\/ingress/,
);

fault(
  "another release's IngressClass with the same controller name",
  async () => {
    const classes = target("networking.k8s.io/v1", "ingressclasses");
    const { metadata, ...own } = await installed.client.get(classes, "haptic");
    await installed.client.create(classes, { ...own, metadata: { name: "internal", labels: metadata.labels } });
    return () => installed.client.delete(classes, "internal");
  },
  ["ClassOfAnotherRelease"],
  /error IngressClass internal: Another release created it/,
);

fault(
  "an Ingress excluded from the configuration as invalid",
  () => addIngress("broken", {}, { break: "yes" }),
  ["ErrorResponse", "ObjectQuarantined"],
  /warning ingresses edge\/broken: .*broken on purpose/,
);

test("haptic doctor reports ApplyFailed for a ready pod whose agent does not answer", async () => {
  installed.reportsPodStatus = false;
  await installed.haproxy.withoutAgent(async () => {
    // This Ingress has no Service, so its route fails too.
    const removeIngress = await addIngress("new");
    const findings = await expectCodes(["ApplyFailed", "ErrorResponse"]);
    assert.match(findings, /error Pod edge\/haproxy-1: The controller cannot update it/);
    assert.match(findings, /warning Ingress edge\/new: The route has no usable backend/);
    await removeIngress();
    installed.reportsPodStatus = true;
  });
  await expectCodes([]);
});

test("haptic doctor reports HAProxyNotReady for a pod whose agent crashes", async () => {
  await installed.haproxy.withoutAgent(async () => {
    assert.match(await expectCodes(["HAProxyNotReady"]), /error Pod edge\/haproxy-1: .*agent: CrashLoopBackOff/);
  });
  await expectCodes([]);
});

test("haptic doctor reports a rejected configuration, a missing leader and a missing CRD together", async () => {
  await installed.client.mergePatch(CONFIGS, "haptic", { spec: { maps: { "bad.map": { template: "{{ nmae }}" } } } });
  assert.match(await expectCodes(["ConfigInvalid"]), /undefined: nmae/);
  await installed.controller.end(10_000);
  assert.match(await expectCodes(["ConfigInvalid", "NoLeader"]), /error Lease edge\/haptic: /);
  await installed.kubectl("delete crd haproxycrtlistfiles.haproxy-haptic.org");
  const codes = ["ConfigInvalid", "NoLeader", "CrdMissing", "RoutesNotChecked"];
  assert.match(await expectCodes(codes), /haproxycrtlistfiles.*not installed/);
});

test.run();

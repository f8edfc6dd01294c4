// runner: tier full
// runner: limit 480 s
// runner: needs haproxy, helm, kubernetes
/** `haptic doctor` on the path of traffic, and what the tools show of a rejected line that holds a credential. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { strFromU8, unzipSync } from "fflate";
import { test as base } from "uvu";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { diagnose, formatReport } from "../../../src/toolkit/doctor/report.ts";
import { checkBackends } from "../../../src/toolkit/doctor/checks/reported.ts";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { missingPrograms } from "../../parts/index.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { InstalledRelease } from "../harness/release.ts";
import { Folder } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl", "kube-apiserver", "etcd"));
const installed = new InstalledRelease();
const folder = new Folder();
const DEBUG = "127.98.79.3";

const target = (apiVersion, resource, namespace = "edge") => ({ apiVersion, resource, namespace });
const SERVICES = target("v1", "services");
const SLICES = target("discovery.k8s.io/v1", "endpointslices");
const INGRESSES = target("networking.k8s.io/v1", "ingresses");
const GATEWAYS = target("gateway.networking.k8s.io/v1", "gateways");

const doctor = (...args) =>
  folder.haptic(["doctor", "-n", "edge", ...args], "", { KUBECONFIG: installed.plane.kubeconfig });

/** Waits until the findings of a check, one for each line, match the pattern. */
const expectFindings = (check, pattern) =>
  eventually(
    `the check ${check} reports ${pattern}`,
    async () => {
      const release = new Release(
        { kube: installed.client, namespace: "edge" },
        {},
        AbortSignal.timeout(scaled(60_000)),
      );
      const { findings, incomplete } = await diagnose(release);
      assert.deepEqual(incomplete, []);
      const lines = findings
        .filter((finding) => finding.check === check)
        .map(({ severity, code, object, message, fix }) => `${severity} ${code} ${object}: ${message} Fix: ${fix}`);
      assert.match(lines.join("\n"), pattern);
      return lines;
    },
    60_000,
    2_000,
  );
const NONE = /^$/;

/** The release's label exempts an object from the webhook. */
function addIngress(name, routes, spec = {}, annotations = {}) {
  const object = ingress(`edge/${name}`, routes, { ingressClassName: "haptic", ...spec }, annotations);
  const labels = { "app.kubernetes.io/instance": "haptic" };
  return installed.client.create(INGRESSES, { ...object, metadata: { name, annotations, labels } });
}

test.before(async () => {
  const extraContext = { annotations: { allowSnippets: true } };
  await installed.start(
    "127.98.79",
    { controller: { config: { templatingSettings: { extraContext } } } },
    { crds: "examples/gateway/crds.yaml", flags: ["--debug-port=8090", `--debug-address=${DEBUG}`] },
  );
  await installed.kubectl("wait --for=condition=Validated htplcfg/haptic --timeout=300s");
  await installed.client.create(SERVICES, { ...service("edge/web"), metadata: { name: "web" } });
});
test.after(async () => {
  await installed.close();
  folder.remove();
});

test("haptic doctor reports an error with the cause if the HAProxy Service reaches no pod", async () => {
  await expectFindings("services", NONE);
  const { spec } = await installed.client.get(SERVICES, "haptic");
  const setSpec = (fields) => installed.client.mergePatch(SERVICES, "haptic", { spec: fields });
  await setSpec({ selector: { tier: "typo" } });
  const { code, out } = await doctor();
  assert.equal(code, 1);
  assert.match(out, /error ServiceSelectsNoPod: Service edge\/haptic\n.*tier=typo.* matches no HAProxy pod/);
  await setSpec({ selector: { tier: null }, ports: [{ ...spec.ports[0], targetPort: "web" }] });
  await expectFindings("services", /^error ServicePortUnknown Service edge\/haptic: Its port 80 .*"web"/);
  await setSpec({ ports: spec.ports });
  const { endpoints } = await installed.client.get(SLICES, "haptic");
  await installed.client.mergePatch(SLICES, "haptic", { endpoints: [] });
  await expectFindings("services", /^error ServiceWithoutEndpoints Service edge\/haptic: /);
  await installed.client.mergePatch(SLICES, "haptic", { endpoints });
  await expectFindings("services", NONE);
});

test("`haptic doctor` lists Ingresses with warnings, most severe first, until they are deleted", async () => {
  await addIngress("a-pattern", { "a.test/v[0-9]+": "web" });
  await addIngress("b-missing", { "b.test/": "absent" });
  await addIngress("c-missing", { "c.test/": "absent" });
  await expectFindings(
    "objects",
    /^warning ObjectWarnings Ingress edge\/b-missing: 3 objects .*ServiceNotFound \(2\), LiteralPath \(1\).*\nIngress edge\/b-missing: .*503[^]*Fix: Create the Service/,
  );
  assert.equal((await doctor("--strict")).code, 1);
  await installed.kubectl("delete ingress --all");
  await expectFindings("objects", NONE);
});

test("haptic doctor warns about an expired Ingress certificate and names its Secret", async () => {
  const authority = await createAuthority("other", new Date(Date.now() - 40 * 86_400_000));
  const { certificate, key } = await authority.issue(["e.test"], "server");
  await installed.client.create(target("v1", "secrets"), {
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { name: "shop.tls" },
    stringData: { "tls.crt": certificate, "tls.key": key },
  });
  await addIngress("expired", { "e.test/": "web" }, { tls: [{ hosts: ["e.test"], secretName: "shop.tls" }] });
  await expectFindings("certificates", /^warning CertificateExpired Secret edge\/shop.tls: .*e.test expired at/);
  await installed.kubectl("delete ingress --all");
});

test("haptic doctor notes a missing issuer without a finding, until ca.crt has it", async () => {
  const authority = await createAuthority("intermediate", new Date());
  const { certificate, key } = await authority.issue(["leaf.test"], "server");
  const secrets = target("v1", "secrets");
  await installed.client.create(secrets, {
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { name: "leaf" },
    stringData: { "tls.crt": certificate, "tls.key": key },
  });
  await addIngress("leaf", { "leaf.test/": "web" }, { tls: [{ hosts: ["leaf.test"], secretName: "leaf" }] });
  const expectNotes = (expected) =>
    eventually(
      "the notes match",
      async () => {
        const report = await diagnose(
          new Release({ kube: installed.client, namespace: "edge" }, {}, AbortSignal.timeout(scaled(60_000))),
        );
        assert.deepEqual(formatReport(report).match(/^note .*/gm), expected);
        assert.deepEqual(
          report.findings.filter(({ check }) => check === "certificates"),
          [],
        );
        return true;
      },
      60_000,
      1_500,
    );
  await expectNotes(["note CertificateIssuerMissing: Secret edge/leaf"]);
  await installed.client.mergePatch(secrets, "leaf", { stringData: { "ca.crt": authority.certificate } });
  await expectNotes(null);
  await installed.kubectl("delete ingress --all");
});

test("`haptic doctor` reports a Gateway with a rejected EndpointSlice, no address or no endpoints", async () => {
  await installed.client.create(GATEWAYS, {
    apiVersion: GATEWAYS.apiVersion,
    kind: "Gateway",
    metadata: { name: "public", labels: { "app.kubernetes.io/instance": "haptic" } },
    spec: { gatewayClassName: "haptic", listeners: [{ name: "web", port: 80, protocol: "HTTP" }] },
  });
  // The HAProxy pod has a loopback address, which an EndpointSlice cannot hold.
  await expectFindings("writes", /^error ResourceApplyFailed EndpointSlice\S* edge\/.*loopback/);
  await expectFindings("gateways", /^warning \w+ Gateway edge\/public: /);
  const labelSelector = "gateway.networking.k8s.io/gateway-name=public";
  const { name, labels } = await eventually("the Gateway has a Service", async () => {
    return (await installed.client.list(SERVICES, { labelSelector })).items[0].metadata;
  });
  const status = { loadBalancer: { ingress: [{ ip: "192.0.2.9" }] } };
  await installed.client.mergePatch(SERVICES, name, { status }, { subresource: "status" });
  const managedBy = { "endpointslice.kubernetes.io/managed-by": "endpointslice-controller.k8s.io" };
  const gatewayLabels = Object.entries(labels).filter(([key]) => key.startsWith("gateway."));
  const endpoints = (ready) => [{ addresses: ["192.0.2.2"], conditions: { ready } }];
  await installed.client.create(SLICES, {
    apiVersion: SLICES.apiVersion,
    kind: "EndpointSlice",
    metadata: {
      name,
      labels: { ...Object.fromEntries(gatewayLabels), ...managedBy, "kubernetes.io/service-name": name },
    },
    addressType: "IPv4",
    endpoints: endpoints(false),
  });
  await expectFindings("gateways", new RegExp(`^error ServiceWithoutEndpoints Service edge/${name}: `));
  await installed.client.mergePatch(SLICES, name, { endpoints: endpoints(true) });
  await expectFindings("gateways", NONE);
  await expectFindings("writes", NONE);
});

test("haptic doctor warns about a backend whose pods all refuse connections, and names its Service", async () => {
  const backend = { object: "Service edge/web", reason: "BackendUnavailable", message: "2 of 2 refuse connections" };
  const release = { published: async () => ({ status: { failingBackends: [backend] } }) };
  const [{ severity, code, object, cause, fix }] = await Array.fromAsync(checkBackends(release));
  assert.deepEqual([severity, code, object, cause], ["warning", backend.reason, backend.object, backend.message]);
  assert.match(fix, /targetPort/);
});

test("a credential in an invalid config line leaks into no Event, status, log, UI or support bundle", async () => {
  const snippets = {
    typo: "http-request set-heder A b",
    unquoted: "http-request set-header Authorization Bearer planted-Zq7.one",
    unclosed: 'http-request set-header X-Key "planted-two',
    expression: "http-request set-header X-Key %[str(plantedthree),lowr]",
    wrapped: "http-request set-header X-Key a\nplantedfour",
    bare: "server extra 127.0.0.1:1 ssl ca-file plantedfive",
  };
  for (const [name, snippet] of Object.entries(snippets)) {
    await addIngress(name, { [`${name}.test/`]: "web" }, {}, { "haproxy-haptic.org/config-backend": snippet });
  }
  await expectFindings("objects", /HAProxyValidationFailed \(6\)/);
  const events = await eventually("each Ingress has an Event", async () => {
    const text = await installed.kubectl("get events -o json --field-selector=reason=HAProxyValidationFailed");
    for (const name of Object.keys(snippets)) assert.match(text, new RegExp(`"name": "${name}"`));
    return text;
  });
  const page = async (path) => (await fetch(`http://${DEBUG}:8090${path}`)).text();
  const { out } = await doctor("--bundle=support.zip");
  const bundle = Object.values(unzipSync(readFileSync(join(folder.path, "support.zip"))));
  const outputs = {
    events,
    doctor: out,
    bundle: bundle.map((file) => strFromU8(file)).join("\n"),
    routes: await page("/live/api/routes"),
    faults: await page("/debug/vars/faults"),
    log: installed.log.join("\n"),
  };
  for (const [name, text] of Object.entries(outputs)) {
    assert.match(text, /expects a known keyword, but got 'set-heder'\. Did you mean 'set-header'/, name);
    assert.equal(/.{0,200}planted/.exec(text)?.[0], undefined, name);
  }
  assert.doesNotMatch(await installed.kubectl("get htplcfg,hpcfg -o jsonpath={..status}"), /planted/);
});

test.run();

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test as base } from "uvu";
import { toInstalledSpec } from "../../../src/engine/config/bundled.ts";
import { withBundledLibraries } from "../../../src/engine/config/bundled.ts";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { allLibraries, catalog, everything, renderChart, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const grants = ({ rules }, resource) =>
  rules.filter(({ resources }) => resources.includes(resource)).flatMap(({ verbs }) => verbs);

test("the chart renders the same template libraries and watchedResources as the CLI's --library flag", async () => {
  const { all, get } = await renderChart({ controller: { templateLibraries: allLibraries } });
  const expected = withBundledLibraries(catalog.map(({ name }) => name));
  const { spec } = get("HAProxyTemplateConfig");
  const libraries = all("HAProxyTemplateLibrary");
  assert.equal(libraries.length, catalog.length);
  for (const [index, { object }] of expected.libraries.entries()) {
    const { name, revision } = spec.libraryRefs[index];
    const installed = libraries.find(({ metadata }) => metadata.name === name).spec;
    assert.deepEqual(installed, { ...toInstalledSpec(object.spec), revision });
  }
  const watched = expected.config.spec.watchedResources;
  const loadBalancerPods = { ...watched.loadBalancerPods, namespaces: ["edge"] };
  assert.deepEqual(spec.watchedResources, { ...watched, loadBalancerPods });
  assert.deepEqual(grants(get("ClusterRole", "edge-haptic"), "ingresses/status"), ["patch"]);
});

test("the tests' slim chart renders the same objects, apart from the libraries and their revisions", async () => {
  const withoutLibraries = ({ documents }) =>
    documents
      .filter((text) => !/kind"?: ?"?HAProxyTemplateLibrary/.test(text))
      .map((text) =>
        text.replaceAll(/(revision|checksum\/spec|\.crt|\.key|caBundle|password|token)"?: ?"?[\w+/=-]+/g, "$1"),
      );
  const values = mergeAll([everything, { controller: { templateLibraries: allLibraries } }]);
  const [slim, whole] = await Promise.all([renderSlimChart(values), renderChart(values)]);
  assert.deepEqual(withoutLibraries(slim), withoutLibraries(whole));
});

test("only a derived maxconn gets spare connections, and only while requests are limited", async () => {
  const derive = async (haproxy, extraContext = {}) => {
    const { get } = await renderSlimChart({
      haproxy,
      controller: { config: { templatingSettings: { extraContext } } },
    });
    return get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.spareConnections;
  };
  assert.equal(await derive({ resources: { limits: { memory: "12Gi" } } }), 100_000 - 65_536);
  assert.equal(await derive({ maxconn: 500 }), undefined);
  assert.equal(await derive({}, { budgets: { backendShare: 100 } }), undefined);
});

test("the threads follow haproxy.threads or else the CPU limit, and their memory lowers maxconn", async () => {
  const derive = async (haproxy, controller = {}) => {
    const { get } = await renderSlimChart({ haproxy, controller });
    const { extraContext } = get("HAProxyTemplateConfig").spec.templatingSettings;
    return [extraContext.threads, extraContext.maxconn];
  };
  const limited = (cpu) => ({ resources: { limits: { cpu } } });
  assert.deepEqual(await derive({}), [undefined, 5461]);
  assert.deepEqual(await derive(limited("1500m")), [2, 5418]);
  assert.deepEqual(await derive(limited(0.5)), [1, 5440]);
  assert.deepEqual(await derive(limited(96)), [64, 4096]);
  assert.deepEqual(await derive({ ...limited(2), threads: 16 }), [16, 5120]);
  const config = { templatingSettings: { extraContext: { threads: 16 } } };
  assert.deepEqual(await derive({ threads: 2 }, { config }), [16, 5120]);
  await assert.rejects(derive({ threads: 64, resources: { limits: { memory: "256Mi" } } }), /leave no memory/);
});

test("a custom resource added to controller.config.watchedResources gets matching RBAC and admission webhook rules", async () => {
  const routes = { apiVersions: ["example.com/v1"], resources: "routes", enableValidationWebhook: true };
  const config = {
    libraryRefs: [{ name: "mine", revision: "1" }],
    watchedResources: {
      routes: { ...routes, statusPatch: true },
      ingressClasses: null,
      ingresses: { enableValidationWebhook: false },
    },
    templateSnippets: { "features-010-check-settings": null },
    templatingSettings: { extraContext: { http3: { enabled: true }, team: "a" } },
  };
  const { get } = await renderChart({
    controller: { config, webhook: { enabled: true } },
    haproxy: { ports: { http: 8000 }, resources: { limits: { memory: "0.5Gi" } } },
    ingressClass: { controller: "example.com/second" },
    networkPolicy: { enabled: true },
  });
  const { spec } = get("HAProxyTemplateConfig");
  const { extraContext, testExtraContext } = spec.templatingSettings;
  assert.deepEqual([spec.libraryRefs[0].name, spec.libraryRefs.at(-1).name], ["haptic-base", "mine"]);
  assert.deepEqual(spec.watchedResources.routes, routes);
  assert.partialDeepStrictEqual(extraContext, {
    ports: { http: 8000 },
    maxconn: 2730,
    spareConnections: 1638,
    ingressController: "example.com/second",
  });
  assert.equal(testExtraContext, undefined);
  assert.equal(
    get("HAProxyTemplateLibrary", "haptic-base").metadata.annotations["haproxy-haptic.org/isolated-tests"],
    "true",
  );
  assert.ok(!("features-010-check-settings" in get("HAProxyTemplateLibrary", "haptic-base").spec.templateSnippets));
  const role = get("ClusterRole", "edge-haptic");
  assert.deepEqual(
    ["routes", "routes/status", "ingressclasses"].map((name) => grants(role, name)),
    [["get", "list", "watch"], ["patch"], []],
  );
  const validated = get("ValidatingWebhookConfiguration").webhooks[0].rules.flatMap(({ resources }) => resources);
  assert.deepEqual(
    validated.filter((name) => name === "routes" || name === "ingresses"),
    ["routes"],
  );
  assert.partialDeepStrictEqual(get("Service", "haptic").spec.ports, [{ port: 443, protocol: "UDP" }]);
  const [agent, , traffic] = get("NetworkPolicy", "haptic-haproxy").spec.ingress;
  assert.partialDeepStrictEqual(agent, {
    ports: [{ port: 5555 }],
    from: [{ podSelector: { matchLabels: { "app.kubernetes.io/component": "controller" } } }],
  });
  assert.partialDeepStrictEqual(traffic.ports, [{ port: 8000 }, { port: 8443, protocol: "UDP" }]);
});

test("controller.httpFetch.allow is passed to the controller as HTTP_FETCH_ALLOW", async () => {
  const { pod } = await renderSlimChart({ controller: { httpFetch: { allow: ["*.a.example", "10.0.0.0/8"] } } });
  const variable = pod("controller").containers[0].env.find(({ name }) => name === "HTTP_FETCH_ALLOW");
  assert.equal(variable.value, "*.a.example,10.0.0.0/8");
});

test("on OpenShift, the chart sets no user or group ID in the securityContext of the controller, HAProxy and Job pods", async () => {
  const extraEnv = [
    { name: "A", value: "1" },
    { name: "B", value: "$(A)0" },
  ];
  const { all, pod } = await renderSlimChart(
    { haproxy: { extraEnv, sidecars: [{ name: "spoa", image: "spoa" }] } },
    "--api-versions=security.openshift.io/v1",
  );
  const jobs = all("Job").map(({ spec }) => spec.template.spec);
  for (const { securityContext } of [...jobs, pod("controller"), pod("haproxy")]) {
    assert.deepEqual(Object.keys(securityContext), ["fsGroupChangePolicy", "runAsNonRoot", "seccompProfile"]);
  }
  for (const { containers } of [pod("controller"), jobs.find((job) => job.containers[0].name === "preflight")]) {
    assert.deepEqual(containers[0].env.at(-1), { name: "HAPTIC_HAPROXY_ENV_B", value: "$(HAPTIC_HAPROXY_ENV_A)0" });
  }
  assert.deepEqual(
    pod("haproxy").containers.map(({ name }) => name),
    ["haproxy", "spoa"],
  );
});

test("with tls.source=certManager and defaultCertificate.create=false, the chart renders cert-manager Certificates and no Secret", async () => {
  const namespace = "n".repeat(63);
  const { all, get } = await renderSlimChart(
    {
      tls: { source: "certManager" },
      defaultCertificate: { create: false },
      controller: { lease: { create: false }, webhook: { enabled: true } },
    },
    `--namespace=${namespace}`,
  );
  assert.deepEqual([all("Secret"), all("Lease")], [[], []]);
  assert.equal(get("Certificate", "haptic-ca").spec.commonName.length, 64);
  assert.deepEqual(get("Certificate", "haptic-webhook-tls").spec.dnsNames, [`haptic-webhook.${namespace}.svc`]);
  assert.equal(
    get("ValidatingWebhookConfiguration").metadata.annotations["cert-manager.io/inject-ca-from"],
    `${namespace}/haptic-webhook-tls`,
  );
});

test("cert-manager keeps the key of the release's CA when it renews it, and replaces the other keys", async () => {
  const { all } = await renderSlimChart({ tls: { source: "certManager" } });
  assert.deepEqual(
    Object.fromEntries(all("Certificate").map(({ metadata, spec }) => [metadata.name, spec.privateKey.rotationPolicy])),
    {
      "haptic-ca": "Never",
      "haptic-agent-tls": "Always",
      "haptic-controller-tls": "Always",
      "haptic-webhook-tls": "Always",
    },
  );
});

test("a provided caBundle replaces the generated webhook certificate", async () => {
  const caBundle = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";
  const { get, pod } = await renderSlimChart({
    controller: { webhook: { enabled: true, caBundle, clientCASecret: "clients" } },
  });
  assert.equal(get("Secret", "haptic-webhook-tls"), undefined);
  assert.equal(get("ValidatingWebhookConfiguration").webhooks[0].clientConfig.caBundle, btoa(caBundle));
  assert.ok(pod("controller").containers[0].args.includes("--webhook-client-ca=/etc/webhook/certs/client-ca.crt"));
});

test("the HAProxy container binds IPv6 only if its pod has an IPv6 address", async () => {
  const { pod } = await renderSlimChart({ config: { create: false } });
  const script = pod("haproxy").containers[0].args[0].replace(/config=.*/, 'printf %s "${HAPTIC_BIND_ADDRESS-*}"');
  const pods = [
    { POD_IPS: "10.0.0.1" },
    { POD_IPS: "10.0.0.1,fd00::1" },
    { POD_IPS: "fd00::1", HAPTIC_BIND_ADDRESS: "mine" },
  ];
  assert.deepEqual(
    pods.map((env) => execFileSync("/bin/sh", ["-c", script], { env, encoding: "utf8" })),
    ["*", "[::]", "mine"],
  );
});

test("the HAProxy container prefers AAAA records only if its pod has no IPv4 address", async () => {
  const { pod } = await renderSlimChart({ config: { create: false } });
  const script = pod("haproxy").containers[0].args[0].replace(/config=.*/, 'printf %s "${HAPTIC_RESOLVE_PREFER-ipv4}"');
  const pods = [
    ...["", "10.0.0.1", "10.0.0.1,fd00::1", "fd00::1,10.0.0.1", "fd00::1"].map((POD_IPS) => ({ POD_IPS })),
    { POD_IPS: "fd00::1", HAPTIC_RESOLVE_PREFER: "ipv4" },
  ];
  assert.deepEqual(
    pods.map((env) => execFileSync("/bin/sh", ["-c", script], { env, encoding: "utf8" })),
    ["ipv4", "ipv4", "ipv4", "ipv4", "ipv6", "ipv4"],
  );
});

test("a DaemonSet gets a disruption budget only with an integer minAvailable", async () => {
  for (const [minAvailable, expected] of [
    [null, false],
    ["50%", false],
    [2, true],
  ]) {
    const { get } = await renderSlimChart({
      config: { create: false },
      haproxy: { kind: "DaemonSet", podDisruptionBudget: { minAvailable } },
    });
    assert.equal(get("PodDisruptionBudget", "haptic-haproxy") !== undefined, expected);
  }
});

test("only a controller with the user's mounts always runs its validation tests", async () => {
  const mounts = {
    extraVolumes: [{ name: "lua", configMap: { name: "lua" } }],
    extraVolumeMounts: [{ name: "lua", mountPath: "/lua" }],
  };
  const settingWith = async (values) => {
    const [{ env }] = (await renderSlimChart(values)).pod("controller").containers;
    return env.find(({ name }) => name === "ALWAYS_RUN_TESTS")?.value;
  };
  assert.equal(await settingWith({}), undefined);
  assert.equal(await settingWith({ haproxy: mounts }), "true");
});

test.run();

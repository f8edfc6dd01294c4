/** The Services, ports, probes and hooks of the chart. test/e2e/install/documented-values.test.ts sends traffic. */
// runner: tier ci
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { notesOf, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const render = (values) => renderSlimChart(values, "--no-hooks");
const withContext = (extraContext) => ({ config: { templatingSettings: { extraContext } } });
const contextOf = ({ get }) => get("HAProxyTemplateConfig").spec.templatingSettings.extraContext;
const targets = ({ spec }) => spec.ports.map(({ port, targetPort }) => `${port}:${targetPort}`);

test("haproxy.service.internal adds a second Service for the HAProxy pods, with its own type, ports and annotations", async () => {
  const service = {
    annotations: { first: "a" },
    spec: { type: "NodePort", sessionAffinity: "ClientIP", allocateLoadBalancerNodePorts: false },
    http: { targetPort: 9000, appProtocol: "kubernetes.io/h2c" },
    https: { targetPort: "offload" },
    internal: { enabled: true, annotations: { second: "b" }, http: { enabled: false } },
  };
  const chart = await render({
    haproxy: { service },
    controller: withContext({ http3: { enabled: true } }),
    networkPolicy: { enabled: true },
  });
  const [first, second] = ["haptic", "haptic-internal"].map((name) => chart.get("Service", name));
  assert.partialDeepStrictEqual(first.spec, { ...service.spec, ports: [{ appProtocol: "kubernetes.io/h2c" }] });
  assert.deepEqual([first, second].map(targets), [
    ["80:9000", "443:offload"],
    ["443:https", "443:http3"],
  ]);
  assert.deepEqual([second.metadata.annotations, second.spec.type], [{ second: "b" }, "LoadBalancer"]);
  assert.deepEqual(second.spec.selector, first.spec.selector);
  assert.partialDeepStrictEqual(contextOf(chart), { publishService: "haptic", ports: { offload: 8480 } });
  assert.partialDeepStrictEqual(chart.pod("haproxy").containers[0].ports, [{ name: "offload", containerPort: 8480 }]);
  const { ingress } = chart.get("NetworkPolicy", "haptic-haproxy").spec;
  assert.partialDeepStrictEqual(ingress[2].ports, [{ port: 8480 }, { port: 9000 }]);
});

test("with only haproxy.service.internal enabled, the chart selects that Service as the source of Ingress status addresses", async () => {
  const internal = { enabled: true, type: "ClusterIP", https: { port: 4443 } };
  const chart = await render({ haproxy: { service: { enabled: false, internal } } });
  assert.equal(chart.get("Service", "haptic"), undefined);
  assert.partialDeepStrictEqual(contextOf(chart), { publishService: "haptic-internal", publicPorts: { https: 4443 } });
});

test("with the HAProxy Service disabled, the Helm notes show how to list the pods", async () =>
  assert.match(await notesOf({ haproxy: { service: { enabled: false } } }), /no Service.*\n.* get pods/));

test("with the HAProxy Service disabled, the Helm notes warn if Gateways still get load balancers", async () => {
  const warns = async (service, controller = {}) =>
    (await notesOf({ haproxy: { service }, controller })).includes("Gateway still gets a load balancer");
  assert.ok(await warns({ enabled: false }));
  assert.ok(!(await warns({})));
  assert.ok(!(await warns({ enabled: false, type: "ClusterIP" })));
  assert.ok(!(await warns({ enabled: false }, withContext({ gateway: { service: { enabled: false } } }))));
  assert.ok(!(await warns({ enabled: false }, { templateLibraries: { gateway: { enabled: false } } })));
});

test("a Service targetPort can name HAProxy's TLS offload port or a sidecar's port", async () => {
  const sidecars = [{ name: "tls", image: "tls", ports: [{ name: "tls", containerPort: 9443 }] }];
  const service = { http: { targetPort: "offload" }, https: { targetPort: "tls" } };
  const chart = await render({ haproxy: { sidecars, service } });
  assert.deepEqual(targets(chart.get("Service", "haptic")), ["80:offload", "443:tls"]);
  assert.equal(contextOf(chart).ports.offload, 8480);
});

test("the chart accepts a fixed MetalLB address as the only annotation in haproxy.service.internal", async () => {
  const internal = { enabled: true, annotations: { "metallb.io/loadBalancerIPs": "10.0.0.9" } };
  assert.ok((await render({ haproxy: { service: { internal } } })).get("Service", "haptic-internal"));
});

test("with hostNetwork, only the HAProxy container gets NET_BIND_SERVICE, and only for a port below 1024", async () => {
  const summarize = async (ports, controller = {}) => {
    const haproxy = { podSpec: { hostNetwork: true }, ports, service: { enabled: false } };
    const chart = await render({ haproxy, controller });
    const { containers, initContainers, dnsPolicy } = chart.pod("haproxy");
    assert.equal(dnsPolicy, "ClusterFirstWithHostNet");
    assert.deepEqual(initContainers[0].securityContext.capabilities, { drop: ["ALL"] });
    return [
      containers[0].securityContext.capabilities.add,
      containers[0].command[0],
      contextOf(chart).publicPorts.https,
    ];
  };
  const capable = [["NET_BIND_SERVICE"], "/usr/local/libexec/net-bind/sh"];
  assert.deepEqual(await summarize({}), [undefined, "/bin/sh", 8443]);
  assert.deepEqual(await summarize({ https: 443 }), [...capable, 443]);
  assert.deepEqual(await summarize({}, withContext({ gateway: { podPorts: { first: 80 } } })), [...capable, 8443]);
});

test("with nodeAddresses enabled, the controller's ClusterRole grants access to Nodes but not Pods", async () => {
  const { get } = await render({ controller: { templateLibraries: { nodeAddresses: { enabled: true } } } });
  const watched = new Set(get("ClusterRole").rules.flatMap(({ resources }) => resources));
  assert.deepEqual([watched.has("nodes"), watched.has("pods")], [true, false]);
});

test("with traefik enabled, the controller may read and validates the Middlewares of both API groups", async () => {
  const { get } = await render({ controller: { templateLibraries: { traefik: { enabled: true } } } });
  for (const { rules } of [get("ClusterRole"), get("ValidatingWebhookConfiguration").webhooks[0]]) {
    const groups = rules.filter(({ resources }) => resources.includes("middlewares")).flatMap((rule) => rule.apiGroups);
    assert.deepEqual(groups.sort(), ["traefik.containo.us", "traefik.io"]);
  }
});

test("Helm values for probes and annotations apply separately to the controller Deployment and the HAProxy Deployment", async () => {
  const postStart = { exec: { command: ["true"] } };
  const preStop = { exec: { command: ["sh", "-c", 'echo "$0"; exit 1', "a b; $HOME"] } };
  const { get, pod } = await render({
    controller: { startupProbe: { failureThreshold: 600 }, lifecycle: { postStart } },
    haproxy: {
      annotations: { only: "haproxy" },
      readinessProbe: { periodSeconds: 7 },
      agent: { livenessProbe: { timeoutSeconds: 30 } },
      lifecycle: { preStop },
    },
  });
  const [[controller], [haproxy]] = ["controller", "haproxy"].map((name) => pod(name).containers);
  assert.partialDeepStrictEqual(controller, {
    startupProbe: { httpGet: { path: "/livez" }, periodSeconds: 1, failureThreshold: 600 },
    readinessProbe: { periodSeconds: 2 },
    lifecycle: { postStart, preStop: { exec: { command: ["sleep", "5"] } } },
  });
  assert.equal(haproxy.readinessProbe.periodSeconds, 7);
  assert.equal(pod("haproxy").initContainers[0].livenessProbe.timeoutSeconds, 30);
  const annotationOf = (name) => get("Deployment", `haptic-${name}`).metadata.annotations?.only;
  assert.deepEqual(["controller", "haproxy"].map(annotationOf), [undefined, "haproxy"]);
  const [program, ...args] = haproxy.lifecycle.preStop.exec.command.map((word) => word.replace("haptic", "echo"));
  assert.equal(spawnSync(program, args, { encoding: "utf8" }).stdout, "a b; $HOME\nagent drain\n");
});

test("with trustedProxies set, the Service's port 443 may target HAProxy's HTTP port", async () => {
  const controller = withContext({ trustedProxies: ["10.0.0.0/8"] });
  const { get } = await render({ controller, haproxy: { service: { https: { targetPort: "http" } } } });
  assert.deepEqual(targets(get("Service", "haptic")), ["80:http", "443:http"]);
});

test.run();

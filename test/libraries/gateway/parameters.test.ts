/** The parameters and addresses of a Gateway's Service, and the Events for settings that have no effect. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { reasons } from "../harness/index.ts";
import { certificates, listener, problems, resource, serviceOf, statusOf, withGatewayClass } from "./objects.ts";
import { edgeWith, parameters, reference, renderWith, servicesOf, vpnClass } from "./parameter-objects.ts";

const METALLB = "metallb.io/loadBalancerIPs";
const V4 = "192.0.2.7";
const V6 = "2001:db8::7";
const inherited = {
  annotations: { "lb.test/internal": "true", "lb.test/pinned": "1" },
  spec: { loadBalancerClass: "office", loadBalancerSourceRanges: ["10.0.0.0/8"] },
};
const withService = (service) => withGatewayClass({ extraContext: { gateway: { service } } });
const restricted = withService({ inherited, excludedKeys: ["lb.test/pinned"] });
const render = (...objects) => renderWith(restricted, ...objects);
const infrastructure = { parametersRef: reference("own") };
const own = edgeWith({ infrastructure });
const onVpn = edgeWith({ gatewayClassName: "vpn" });
const accepted = (rendered) => statusOf(rendered, "Gateway", "edge").conditions[0];

function settings({ metadata, spec: { ports: _ports, ...spec } }) {
  const annotations = Object.entries(metadata.annotations).filter(([key]) => !key.startsWith("haproxy-haptic.org/"));
  return { ...Object.fromEntries(annotations), ...spec };
}

test("a class's parameters override and remove inherited settings, and a Gateway's annotations yield to them", async () => {
  const content = parameters("platform/vpn", {
    metadata: { annotations: { "lb.test/internal": null, pool: "vpn" }, labels: { zone: "vpn" } },
    spec: { loadBalancerClass: "tailscale", loadBalancerSourceRanges: null, ipFamilies: ["IPv6"] },
  });
  const edge = edgeWith({ gatewayClassName: "vpn", infrastructure: { annotations: { pool: "public" } } });
  const rendered = await render(vpnClass(), content, edge);
  const service = serviceOf(rendered, "edge");
  assert.equal(settings(service), {
    pool: "vpn",
    type: "LoadBalancer",
    loadBalancerClass: "tailscale",
    ipFamilies: ["IPv6"],
  });
  assert.is(service.metadata.labels.zone, "vpn");
  assert.match(rendered.events.join(), "pool in spec.infrastructure.annotations has no effect");
});

test("by default a Gateway's parameters can choose ClusterIP, and cannot loosen a restriction", async () => {
  const rendered = await render(own, parameters("own", "spec: {type: ClusterIP}"));
  assert.equal(settings(serviceOf(rendered, "edge")), { "lb.test/internal": "true", type: "ClusterIP" });
  for (const content of [
    "spec: {type: NodePort}",
    "spec: {loadBalancerClass: public}",
    "spec: {loadBalancerSourceRanges: []}",
    "spec: {loadBalancerSourceRanges: null}",
    "metadata: {annotations: {lb.test/internal: null}}",
    "metadata: {labels: {pool: public}}",
  ]) {
    const denied = await render(own, parameters("own", content));
    assert.match(accepted(denied).message, /may not set .*allowedParameters/, content);
    assert.equal(servicesOf(denied), []);
  }
});

test("the operator lists the fields, values and keys that a Gateway may set", async () => {
  const libraries = withService({
    allowedParameters: ["spec.loadBalancerClass=own", "spec.ipFamilies", "annotations.lb.test/*"],
    allowedInfrastructure: ["labels.*"],
  });
  const spec = { loadBalancerClass: "own", ipFamilies: ["IPv6"] };
  const rendered = await renderWith(
    libraries,
    vpnClass(),
    parameters("platform/vpn", "spec: {loadBalancerClass: vpn, externalTrafficPolicy: Local}"),
    parameters("own", { metadata: { annotations: { "lb.test/a": "b" } }, spec }),
    edgeWith({ gatewayClassName: "vpn", infrastructure: { ...infrastructure, labels: { a: "b" } } }),
  );
  const expected = { ...spec, "lb.test/a": "b", type: "LoadBalancer", externalTrafficPolicy: "Local" };
  assert.equal(settings(serviceOf(rendered, "edge")), expected);
  const denied = await renderWith(libraries, edgeWith({ infrastructure: { annotations: { pool: "public" } } }));
  assert.match(accepted(denied).message, /annotations\.pool .*allowedInfrastructure/);
});

test("invalid parameters are reported with their location, and create no Service", async () => {
  for (const [content, message] of Object.entries({
    "a: [": "not valid YAML: Flow",
    "": "data.service is empty",
    "# spec: {type: ClusterIP}": "data.service is empty",
    "[1]": "data.service must be a map",
    "type: ClusterIP": 'unsupported key "type"',
    "spec: 1": "spec must be a map",
    "spec: {type: ExternalName}": "spec.type must be one of",
    "spec: {type: null}": "spec.type must be one of",
    "spec: {type: .nan}": "must be",
    "spec: {externalIPs: [192.0.2.1]}": 'unsupported key "externalIPs"',
    "spec: {loadBalancerClass: a b}": "must be a name",
    "spec: {loadBalancerSourceRanges: 10.0.0.0/8}": "must be a list",
    "spec: {loadBalancerSourceRanges: [10.0.0.0/33, {}]}": "must be a list",
    "spec: {ipFamilies: [IPv4, IPv6]}": "need the spec.ipFamilyPolicy",
    "metadata: {annotations: {a: true}}": "metadata.annotations.a must be a string",
    "metadata: {annotations: {haproxy-haptic.org/ownership: partial}}": "reserved key",
    "metadata: {labels: {gateway.networking.k8s.io/gateway-name: other}}": "reserved key",
    "metadata: {labels: {a: b c}}": "metadata.labels.a must be",
    "metadata: {labels: [a]}": "metadata.labels must be a map",
  })) {
    const rendered = await render(vpnClass(), parameters("platform/vpn", content), onVpn);
    assert.match(accepted(rendered).message, new RegExp(`ConfigMap platform/vpn.*${message}`), content);
    assert.equal([servicesOf(rendered), reasons(rendered, "Gateway default/edge")], [[], ["InvalidParameters"]]);
  }
});

test("parameters of {} change nothing", async () => {
  const plain = serviceOf(await render(edgeWith({})), "edge");
  assert.equal(settings(serviceOf(await render(own, parameters("own", "{}")), "edge")), settings(plain));
});

test("a class is accepted with an HAProxyTemplateConfig, but not with a foreign kind or a missing ConfigMap", async () => {
  for (const [ref, expected] of [
    [{ group: "haproxy-haptic.org", kind: "HAProxyTemplateConfig", name: "any" }, ""],
    [{ group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name: "any" }, "Accepted=False/InvalidParameters"],
    [reference("vpn"), "Accepted=False/InvalidParameters"],
    [reference("vpn", { namespace: "platform" }), "Accepted=False/InvalidParameters"],
  ]) {
    const rendered = await render(vpnClass(ref), onVpn);
    assert.is(problems(rendered.status("GatewayClass", "vpn", "").rendered), expected);
    assert.is(servicesOf(rendered).length, expected ? 0 : 1);
  }
});

test("a Service keeps its settings while its parameters are invalid, or they or its class are missing", async () => {
  const content = parameters("platform/vpn", "{metadata: {annotations: {a: b}}, spec: {type: ClusterIP}}");
  const service = serviceOf(await render(vpnClass(), content, onVpn), "edge");
  for (const objects of [[vpnClass()], [vpnClass(), parameters("platform/vpn", "typo")], [content]]) {
    assert.equal(settings(serviceOf(await render(onVpn, service, ...objects), "edge")), settings(service));
  }
});

test("a Gateway that has its Service stays accepted without its parameters, and gets no further Service", async () => {
  const spec = { gatewayClassName: "vpn", infrastructure };
  const ofClass = parameters("platform/vpn", "{}");
  const ofGateway = parameters("own", "{}");
  const grown = edgeWith({ ...spec, addresses: [{ value: V4 }, { value: V6 }] });
  for (const [reason, ...objects] of [
    ["InvalidParameters", vpnClass(), parameters("platform/vpn", "metadata: {annotations: {a: 120}}"), ofGateway],
    ["InvalidParameters", vpnClass(), ofGateway],
    ["InvalidParameters", vpnClass(), ofClass, parameters("own", "typo")],
    ["GatewayClassDeleted", ofClass, ofGateway],
  ]) {
    const service = serviceOf(await render(vpnClass(), ofClass, ofGateway, edgeWith(spec)), "edge");
    const rendered = await render(grown, service, ...objects);
    assert.equal([accepted(rendered).status, reasons(rendered, "Gateway default/edge")], ["True", [reason]]);
    assert.match(problems(statusOf(rendered, "Gateway", "edge")), `ServiceUpToDate=False/${reason}`);
    assert.equal(servicesOf(rendered).map(settings), [settings(service)]);
  }
});

test("a Service does not keep a Gateway accepted that sets a forbidden parameter or moves to an unknown class", async () => {
  const service = serviceOf(await render(edgeWith({})), "edge");
  assert.is((await render(onVpn, service)).status("Gateway", "edge").rendered.conditions[0].status, "Unknown");
  assert.is(accepted(await render(own, service, parameters("own", "spec: {type: NodePort}"))).status, "False");
});

test("without Services, only a Gateway that was served stays accepted with invalid parameters", async () => {
  const libraries = withService({ enabled: false });
  const edge = edgeWith({ infrastructure, listeners: [listener("http", "HTTP", 20000)] });
  for (const [content, status] of [
    ["typo", "False"],
    ["{}", "True"],
    ["typo", "True"],
  ]) {
    assert.is(accepted(await renderWith(libraries, edge, parameters("own", content))).status, status);
  }
});

test("each Service requests its address once, in its family, and keeps it when the addresses are reordered", async () => {
  const servicesFor = async (annotations, values, existing = []) => {
    const edge = edgeWith({ addresses: values.map((value) => ({ value })), infrastructure: { annotations } });
    return servicesOf(await render(edge, ...existing));
  };
  const requests = async (...args) =>
    (await servicesFor(...args))
      .map(({ metadata, spec }) => [spec.ipFamilies, spec.loadBalancerIP, metadata.annotations[METALLB]].join("|"))
      .toSorted();
  assert.equal(await requests({ [METALLB]: V4 }, [V4]), [`IPv4||${V4}`]);
  assert.equal(await requests({ "external-dns.alpha.kubernetes.io/target": V4 }, [V4, V6]), [
    `IPv4|${V4}|`,
    `IPv6|${V6}|`,
  ]);
  assert.equal(await requests({ [METALLB]: V4 }, [V4, V6]), [`IPv4||${V4}`, `IPv6|${V6}|`]);
  assert.equal(await requests({ [METALLB]: `${V4}, ${V6}` }, [V4, V6]), [`IPv4||${V4}`, `IPv6||${V6}`]);
  const pair = [V4, "192.0.2.8"];
  const byName = (services) => Object.fromEntries(services.map((each) => [each.metadata.name, each]));
  const existing = await servicesFor({ [METALLB]: pair.join() }, pair);
  assert.equal(byName(await servicesFor({ [METALLB]: pair.join() }, pair.toReversed(), existing)), byName(existing));
});

test("a load balancer annotation in a Gateway's metadata gets an Event until its Service has it", async () => {
  const annotations = { "service.beta.kubernetes.io/azure-load-balancer-internal": "true" };
  const events = async (spec) => {
    const edge = edgeWith(spec);
    edge.metadata.annotations = { ...annotations, "cert-manager.io/issuer": "acme" };
    return (await render(edge)).events.join();
  };
  assert.match(await events({}), /azure-load-balancer-internal has no effect.*spec\.infrastructure\.annotations/);
  assert.is(await events({ infrastructure: { annotations } }), "");
});

test("each field of a Gateway or ListenerSet that has no effect gets an Event", async () => {
  const validation = { caCertificateRefs: [reference("ca")] };
  const { events } = await render(
    edgeWith({
      defaultScope: "All",
      allowedListeners: { namespaces: { from: "Same" } },
      infrastructure: {
        labels: { "haproxy-haptic.org/managed-by": "me", "gateway.networking.k8s.io/gateway-name": "other" },
      },
      tls: { frontend: { default: { validation }, perPort: [{ port: 444, tls: { validation } }] } },
    }),
    resource("ListenerSet", "more", {
      parentRef: { name: "edge" },
      listeners: [
        listener("pass", "TLS", 443, { tls: { mode: "Passthrough", ...certificates("a") } }),
        listener("mqtt", "TLS", 8883, { tls: { ...certificates("a"), options: { "a.test/ciphers": "x" } } }),
      ],
    }),
  );
  for (const expected of [
    "edge: spec.defaultScope",
    "edge: haproxy-haptic.org/managed-by in spec.infrastructure.labels",
    "edge: gateway.networking.k8s.io/gateway-name in spec.infrastructure.labels",
    "edge: spec.tls.frontend.perPort for 444",
    "more: tls.certificateRefs of the listener pass",
    "more: tls.options (a.test/ciphers) of the listener mqtt",
    "more: For the listener mqtt, the Gateway's spec.tls.frontend",
  ]) {
    assert.match(events.join("\n"), `${expected} has no effect`);
  }
});

test.run();

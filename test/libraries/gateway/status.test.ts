import { test } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { endpointSlice, issue, reasons, secret, service } from "../harness/index.ts";
import {
  backendRef,
  certificates,
  filter,
  gateway,
  grant,
  listener,
  listenerProblems,
  podPort,
  problems,
  resource,
  route,
  routeProblems,
  rule,
  serviceOf,
  statusOf,
  withGatewayClass,
} from "./objects.ts";

const http = listener("http", "HTTP", 80);
const edge = gateway("edge", [http]);
const libraries = withGatewayClass().put(service("web"), service("other/web"));

/** Renders with these objects and removes them again. */
async function renderWith(...objects: object[]) {
  const rendered = await libraries.put(...objects).render();
  libraries.remove(...objects);
  return rendered;
}

test("a Gateway of an unknown class and its routes are ignored", async () => {
  const rendered = await renderWith(
    gateway("edge", [http], { gatewayClassName: "absent" }),
    route("web", [rule("/", "web")]),
  );
  assert.not(
    statusOf(rendered, "Gateway", "edge") ?? statusOf(rendered, "HTTPRoute", "web") ?? serviceOf(rendered, "edge"),
  );
});

test("an HTTP listener and a TCP listener on one Gateway port both report ProtocolConflict", async () => {
  const rendered = await renderWith(
    gateway("edge", [
      listener("invalid", "HTTPS", 443, { tls: certificates("absent") }),
      listener("valid", "TLS", 443, { tls: { mode: "Passthrough" } }),
      listener("unknown", "example.org/other", 443),
      http,
      listener("tcp", "TCP", 80),
    ]),
  );
  const listeners = listenerProblems(rendered, "edge");
  assert.is(listeners.valid, "");
  assert.match(listeners.unknown, "Accepted=False/UnsupportedProtocol");
  for (const name of ["http", "tcp"]) assert.match(listeners[name], "Conflicted=True/ProtocolConflict");
  assert.match(problems(statusOf(rendered, "Gateway", "edge")), "Accepted=True/ListenersNotValid");
});

test("an HTTPRoute whose parentRef names a ListenerSet is added to HAProxy's routing only once that ListenerSet exists", async () => {
  const set = resource("ListenerSet", "set", {
    parentRef: { name: "edge" },
    listeners: [http, listener("extra", "HTTP", 81)],
  });
  const open = gateway("edge", [http], { allowedListeners: { namespaces: { from: "Same" } } });
  const web = route("web", [rule("/", "web")], { parentRefs: [{ kind: "ListenerSet", name: "set" }] });
  assert.equal((await renderWith(open, web)).map("gateway-paths.map"), []);
  const rendered = await renderWith(open, web, set);
  assert.is(rendered.map("gateway-paths.map").length, 1);
  assert.match(rendered.cfg, `name ${podPort(rendered, 81)}`);
  assert.equal(listenerProblems(rendered, "edge"), { http: "" });
  assert.match(listenerProblems(rendered, "set", "ListenerSet").http, "HostnameConflict");
  assert.match(problems(statusOf(await renderWith(edge, set), "ListenerSet", "set")), "Accepted=False/NotAllowed");
  assert.match((await renderWith(edge, set, web)).events.join("\n"), /HTTPRoute default\/web.*allowedListeners/);
});

test("a backendRef to another namespace needs a ReferenceGrant for the route's kind", async () => {
  const web = route("web", [{ backendRefs: [backendRef("web", { namespace: "other" })] }]);
  assert.is(routeProblems(await renderWith(edge, web, grant("other", "HTTPRoute", "Service")), "web"), "");
  const denied = await renderWith(edge, web, grant("other", "GRPCRoute", "Service"));
  assert.is(routeProblems(denied, "web"), "ResolvedRefs=False/RefNotPermitted");
  assert.not.match(denied.cfg, "other_web");
});

test("an HTTPRoute whose sectionName matches no listener of its Gateway gets a NoMatchingParent Event", async () => {
  const parentRefs = [{ name: "edge", sectionName: "absent" }];
  const rendered = await renderWith(edge, route("web", [{ backendRefs: [{ name: "web" }] }], { parentRefs }));
  assert.match(rendered.events.join("\n"), "NoMatchingParent HTTPRoute default/web: Not attached to Gateway edge");
  assert.match(statusOf(rendered, "HTTPRoute", "web").parents[0].conditions[1].message, "needs a port");
});

test("a route gets a RouteConflict Event if an older route has the same match on all its listeners", async () => {
  const two = gateway("edge", [
    http,
    listener("other", "HTTP", 81),
    listener("tcp", "TCP", 82),
    listener("tls", "TLS", 83, { tls: { mode: "Passthrough" } }),
  ]);
  const headers = ["a", "b"].map((name) => ({ name, value: "1" }));
  const plain = [{ backendRefs: [backendRef("web")] }];
  const routes = [
    route("redirect", [rule("/partly", "web")], { parentRefs: [{ name: "edge", sectionName: "http" }] }),
    route("older", [rule("/", "web"), rule("/", "web"), rule({ headers }, "web"), rule("/partly", "web")]),
    route("same", [rule("/", "web")]),
    route("reordered", [rule({ headers: headers.toReversed() }, "web")]),
    route("narrower", [rule({ method: "GET" }, "web")]),
    route("elsewhere", [rule("/", "web")], { hostnames: ["other.test"] }),
    ...["GRPCRoute", "TLSRoute", "TCPRoute"].flatMap((kind) => ["a", "b"].map((name) => route(name, plain, {}, kind))),
  ];
  const rendered = await renderWith(two, routes);
  assert.equal(
    routes
      .map(({ kind, metadata }) => `${kind} default/${metadata.name}`)
      .filter((object) => reasons(rendered, object).includes("RouteConflict")),
    [
      "HTTPRoute default/same",
      "HTTPRoute default/reordered",
      "GRPCRoute default/b",
      "TLSRoute default/b",
      "TCPRoute default/b",
    ],
  );
  assert.match(rendered.events.join("\n"), "default/same: spec.rules[0]: HTTPRoute/default/older has the same");
});

test("a BackendTLSPolicy for a port that its Service lacks is not accepted", async () => {
  const policy = resource("BackendTLSPolicy", "typo", {
    targetRefs: [{ group: "", kind: "Service", name: "web", sectionName: "htps" }],
    validation: { hostname: "web.test", wellKnownCACertificates: "System" },
  });
  const rendered = await renderWith(edge, route("web", [rule("/", "web")]), policy);
  assert.equal(reasons(rendered, "BackendTLSPolicy default/typo"), ["TargetNotFound"]);
  assert.equal(statusOf(rendered, "BackendTLSPolicy", "typo").ancestors.map(problems), [
    "Accepted=False/TargetNotFound ResolvedRefs=False/TargetNotFound",
  ]);
});

test("with HTTP/3 enabled, a Gateway's Service and EndpointSlice get a UDP port for the HTTPS listener", async () => {
  const secure = gateway("edge", [http, listener("https", "HTTPS", 443, { tls: certificates("absent") })]);
  const live = withGatewayClass({ extraContext: { http3: { enabled: true } } }).put(secure);
  const rendered = await live.render();
  const { ports } = serviceOf(rendered, "edge").spec;
  assert.equal(
    ports.filter(({ protocol }) => protocol === "UDP"),
    [{ name: "udp-443", protocol: "UDP", port: 443, targetPort: podPort(rendered, 443) }],
  );
  const slice = [...rendered.result.effects.resources.values()].find(({ object }) => object.kind === "EndpointSlice");
  assert.equal(
    slice.object.ports,
    ports.map(({ name, protocol, targetPort }) => ({ name, protocol, port: targetPort })),
  );
  const broken = gateway("edge", [listener("udp", "UDP", 53)]);
  assert.equal(serviceOf(await live.put(serviceOf(rendered, "edge"), broken).render(), "edge").spec.ports, ports);
  assert.is(serviceOf(await renderWith(secure), "edge").spec.ports.length, 2);
});

test("a route's status is limited to 32 parents and to messages of 1,024 characters", async () => {
  const parentRefs = Array.from({ length: 40 }, (_, i) => ({ name: "edge", port: 80 + i }));
  const rules = Array.from({ length: 16 }, () =>
    rule({ path: { type: "RegularExpression", value: "[".repeat(1024) } }, "web"),
  );
  const { parents } = statusOf(await renderWith(edge, route("web", rules, { parentRefs })), "HTTPRoute", "web");
  assert.is(parents.length, 32);
  assert.equal(parents.slice(0, 2).map(problems), [
    "Accepted=False/UnsupportedValue",
    "Accepted=False/NoMatchingParent",
  ]);
  assert.ok(parents[0].conditions[0].message.length <= 1024);
});

test("a Gateway reports Programmed=False until its Service has a load balancer address", async () => {
  const pending = await renderWith(edge);
  assert.is(problems(statusOf(pending, "Gateway", "edge")), "Programmed=False/AddressNotAssigned");
  const assigned = { ...serviceOf(pending, "edge"), status: { loadBalancer: { ingress: [{ hostname: "lb.test" }] } } };
  const status = statusOf(await renderWith(edge, assigned), "Gateway", "edge");
  assert.is(problems(status), "");
  assert.equal(structuredClone(status.addresses), [{ type: "Hostname", value: "lb.test" }]);
  const invalid = gateway("edge", [http], { infrastructure: { parametersRef: { name: "x" } } });
  assert.ok(serviceOf(await renderWith(invalid, assigned), "edge"));
});

test("a Gateway with a 253-character name gets a Service with a valid name and valid labels", async () => {
  const name = "1.".repeat(126) + "x";
  const { metadata } = serviceOf(await renderWith(gateway(name, [http])), name);
  assert.match(metadata.name, /^[a-z][-a-z0-9]{0,62}$/);
  for (const value of Object.values(metadata.labels)) assert.match(value, /^\w[-.\w]{0,61}\w$/);
});

test("a target port that one Gateway's Service already uses is not reassigned to an older Gateway", async () => {
  const scarce = withGatewayClass({ extraContext: { gateway: { podPorts: { first: 20_000, last: 20_000 } } } });
  const first = await scarce.put(gateway("newer", [http])).render();
  const rendered = await scarce.put(serviceOf(first, "newer"), edge).render();
  assert.is(podPort(rendered, 80, "newer"), 20_000);
  assert.match(listenerProblems(rendered, "edge").http, "Accepted=False/PortUnavailable");
});

test("no listener gets a port of gateway.excludedPodPorts", async () => {
  const settings = { podPorts: { first: 22_623, last: 22_624 }, excludedPodPorts: [22_623, 22_624] };
  const rendered = await withGatewayClass({ extraContext: { gateway: settings } })
    .put(edge)
    .render();
  assert.match(listenerProblems(rendered, "edge").http, "Accepted=False/PortUnavailable");
});

test("a listener on a port that the HAProxy pods already use gets PortUnavailable", async () => {
  const ports = [9101, 5555, 8080, 8081, 8444, 9102];
  const extraContext = {
    gateway: { service: { enabled: false }, podPorts: { first: 1024, last: 32_767 } },
    proxyProtocol: { enabled: true, httpPort: 8081 },
  };
  const listeners = ports.map((port) => listener(`port-${port}`, "HTTP", port));
  const rendered = await withGatewayClass({ extraContext }).put(gateway("edge", listeners)).render();
  assert.equal(
    Object.values(listenerProblems(rendered, "edge")).map((text) => text.includes("Accepted=False/PortUnavailable")),
    [true, true, true, true, true, false],
  );
  assert.not.match(rendered.cfg, ":9101");
});

test("changes to an HTTPRoute's matches, weights and filters, and to Gateway certificates, need no reload", async () => {
  const base = [
    gateway("edge", [http, listener("https", "HTTPS", 443, { tls: certificates("site") })]),
    secret("site", await issue(["site.test"])),
    service("next"),
    endpointSlice("next", { endpoints: [{ addresses: ["192.0.2.1"] }] }),
  ];
  const web = (more: object) => route("web", [rule("/", "web", more)], { hostnames: ["site.test", "*.site.test"] });
  const header = (name: string) =>
    web({ filters: [filter("RequestHeaderModifier", { set: [{ name, value: name }] })] });
  const weights = (weight: number) => web({ backendRefs: [backendRef("web"), backendRef("next", { weight })] });
  const steps = [
    web({}),
    weights(1),
    weights(9),
    header("a"),
    header("b"),
    web({ matches: [{ method: "GET" }] }),
    web({ timeouts: { request: "5s" } }),
    secret("site", await issue(["site.test"])),
    [
      secret("more", await issue(["more.test"])),
      gateway("edge", [
        ...base[0].spec.listeners,
        listener("more", "HTTPS", 443, { hostname: "more.test", tls: certificates("more") }),
      ]),
    ],
  ];
  let before = await renderWith(base);
  for (const step of steps) {
    const after = await renderWith(base, step);
    const diff = diffPlans(after.result.plan, before.result.plan, {
      haproxyVersion: "3.4",
      agentOps: new Set(agentOpsForVersion("3.4")),
    });
    assert.is(diff.verdict, "runtime", diff.reasons.join("\n"));
    assert.not(diff.ops.some(({ kind, path }) => kind === "map_replace" && !path.includes("wildcards")));
    before = after;
  }
});

test("a new HTTPRoute or an endpoint change re-renders as many templates among 100 routes as among 5", async () => {
  const executed = async (objects: object) => (await libraries.put(objects).render()).result.stats.executed;
  const site = (name: string) =>
    route(name, [rule("/", "web"), rule({ method: "PUT" }, "web")], { hostnames: [`${name}.test`] });
  const counts = [];
  for (const size of [5, 100]) {
    await executed([edge, Array.from({ length: size }, (_, i) => site(`site-${i}`))]);
    counts.push([
      await executed(site(`new-${size}`)),
      await executed(endpointSlice("web", { endpoints: [{ addresses: [`192.0.2.${size}`] }] })),
    ]);
  }
  assert.equal(counts[1], counts[0]);
});

test("a snippet that imports no records reads listeners as untyped maps, in which unset fields are nil", async () => {
  const hook = `{%%-
    parent, _ := shared.Select("gateway-parents", "parents", attachment.Gateway.key)
    own := attachment.Listener
    seen := []any{own.port == "80", own.hostname, own.clientCA, own.noSuchField, attachment.Route.spec.noSuchField}
    recordEvent(object, "Seen", toJSON(seen) + " " + join(keys(parent.listeners[0]), " "))
  -%%}`;
  const { events } = await withGatewayClass({ snippets: { "gateway-route-900-own": hook } })
    .put(service("web"), edge, route("web", [rule("/", "web")]))
    .render();
  assert.equal(
    events.filter((event) => event.startsWith("Seen ")),
    [
      'Seen HTTPRoute default/web: [true,"",null,null,null] hostname id kinds mode name namespaces parent podPort port rejected',
    ],
  );
});

test.run();

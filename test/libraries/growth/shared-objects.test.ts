// runner: tier ci
/**
 * An edit of a shared object renders only the routes that it affects, and all of those.
 *
 * It gives each watched kind a new label and unrelated entries, and requires the same number of snippet runs at two
 * sizes. It fails if a library watches a kind that its table lacks. The full tier adds a route for every feature.
 * Relevant edits must reach their routes, with the result of a full render.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { readLibraries } from "../../../tools/release/names/collect.ts";
import { ROOT } from "../../e2e/harness/configuration.ts";
import { isFullTier } from "../../support/tier.ts";
import { configMap, haproxytech, native, opaque } from "../annotations/fixtures.ts";
import { features, placementsOf } from "../features/features.ts";
import { featureOptions, objectsOf, sitesOf } from "../features/routes.ts";
import { listener, problems, statusOf } from "../gateway/objects.ts";
import { endpointSlice } from "../harness/index.ts";
import { policy, target } from "../policies/fixtures.ts";
import {
  clusterObject,
  DEFAULT_CLASS,
  gatewayClass,
  grantTo,
  httpsFor,
  ingressClass,
  routesOf,
  settle,
  sharedObjects,
  tlsPolicy,
  trustBundle,
  withAllLibraries,
} from "./shared-cluster.ts";

const ROUTES = ["ingresses", "httproutes", "grpcroutes", "tlsroutes", "tcproutes"];

function edited(object, edit) {
  const copy = structuredClone(object);
  edit(copy);
  return copy;
}
const each = (edit) => (objects) => objects.map((object) => edited(object, edit));
const annotate = (annotations) => (object) =>
  (object.metadata.annotations = { ...object.metadata.annotations, ...annotations });
const label = each(({ metadata }) => (metadata.labels = { ...metadata.labels, version: "2" }));
const foreignAnnotation = each(annotate({ "example.test/note": "new" }));
const addListener = each(({ spec }) =>
  spec.listeners.push(listener("new", "HTTP", 80, { hostname: "new.other.test" })),
);

/** By watched resource: the kind, and edits that concern no route. Each gets the shared objects of that kind. */
const UNRELATED = {
  gatewayclasses: ["GatewayClass", () => gatewayClass("new")],
  gateways: ["Gateway", addListener, foreignAnnotation],
  listenersets: [
    "ListenerSet",
    each(({ spec }) => spec.listeners.unshift(httpsFor("first"))),
    ([set]) => edited(set, (copy) => ([copy.metadata.name, copy.spec.listeners] = ["new", [httpsFor("other")]])),
  ],
  ingressclasses: ["IngressClass", foreignAnnotation, () => ingressClass("new")],
  referencegrants: [
    "ReferenceGrant",
    each(({ spec }) => spec.from.unshift({ ...spec.from[0], namespace: "new" })),
    () => grantTo("new", "other"),
  ],
  services: [
    "Service",
    each(({ spec }) => spec.ports.push({ name: "metrics", port: 9090 })),
    each((object) => (object.status = { loadBalancer: { ingress: [{ ip: "192.0.2.7" }] } })),
  ],
  endpointslices: ["EndpointSlice", () => endpointSlice("app", { endpoints: [{ addresses: ["10.0.0.2"] }] }, "2")],
  namespaces: ["Namespace", () => clusterObject("v1", "Namespace", "new")],
  secrets: ["Secret", foreignAnnotation, () => opaque("new", { key: "value" })],
  configmaps: [
    "ConfigMap",
    (objects) =>
      edited(
        objects.find(({ data }) => data["ca.crt"]),
        ({ data }) => (data.note = "new"),
      ),
    () => configMap("new", {}),
  ],
  clustertrustbundles: ["ClusterTrustBundle", foreignAnnotation, () => trustBundle("new")],
  backendtlspolicies: ["BackendTLSPolicy", () => tlsPolicy("new", "unused")],
  haproxyroutepolicies: [
    "HAProxyRoutePolicy",
    each(({ spec }) => spec.targetRefs.push(...target("unused").targetRefs)),
    () => policy("new", { ...target("main", "new"), sourceAddress: { allow: ["10.0.0.0/8"] } }),
  ],
  nodes: ["Node", () => clusterObject("v1", "Node", "new")],
  pods: ["Pod", each((pod) => (pod.status.phase = "Running"))],
};

test("the table has every resource that a bundled library watches", () => {
  // test/libraries/traefik/ covers Traefik's kinds.
  const watched = Object.values(readLibraries(ROOT).watchedResources)
    .filter(({ apiVersions }) => !apiVersions?.[0].startsWith("traefik."))
    .map(({ resources }) => resources);
  assert.equal([...new Set(watched)].sort(), [...ROUTES, ...Object.keys(UNRELATED)].sort());
});

/** The full tier adds every feature: on an Ingress, as a filter, and in a Gateway's policy. */
const placements = (isFullTier ? features : []).flatMap((row) => [
  ...placementsOf([row], "Ingress"),
  ...placementsOf([row], "HTTPRoute").filter(({ placed }) => ["Gateway policy", "filter"].includes(placed[0].form)),
]);

async function runsOfUnrelatedEdits(size) {
  const copies = Array.from({ length: size }, (_, i) => i);
  const sites = sitesOf(copies.flatMap(() => placements));
  const ofFeatures = objectsOf(sites).flat(3);
  const idOf = ({ kind, metadata }) => `${kind}/${metadata.namespace}/${metadata.name}`;
  const shared = new Map([...sharedObjects, ...ofFeatures].map((object) => [idOf(object), object]));
  const live = withAllLibraries(featureOptions).put(ofFeatures, sharedObjects, copies.map(routesOf));
  const { files } = (await settle(live)).rendered;
  const backends = [...files.values()].join("\n").match(/^backend /gm).length;
  const runs = {};
  for (const [kind, ...edits] of Object.values(UNRELATED)) {
    for (const [number, edit] of [label, ...edits].entries()) {
      const before = [...shared.values()].filter((object) => object.kind === kind);
      assert.ok(before.length > 0, `the cluster has no ${kind}`);
      const after = [edit(before)].flat();
      for (const object of after) shared.set(idOf(object), object);
      runs[`${kind}, ${number === 0 ? "label" : `edit ${number}`}`] = (await settle(live.put(after))).runs;
    }
  }
  return { runs, backends };
}

/** These edits render each backend of the Service, and a few features give each route a backend of its own. */
const PER_BACKEND = ["Service, label", "Service, edit 1", "Service, edit 2", "EndpointSlice, label"];

test("a new label or an unrelated entry costs the same, however many routes use the object", async () => {
  const small = await runsOfUnrelatedEdits(2);
  const large = await runsOfUnrelatedEdits(3);
  const expected = { ...small.runs };
  for (const edit of PER_BACKEND) expected[edit] += large.backends - small.backends;
  assert.equal(large.runs, expected);
});

const find = (kind, name) => sharedObjects.find((object) => object.kind === kind && object.metadata.name === name);
const change = (kind, name, edit) => [edited(find(kind, name), edit)];
const withoutListener = (name) => (object) =>
  (object.spec.listeners = object.spec.listeners.filter((other) => other.name !== name));
const stateOf = (name, namespace?) => (rendered) =>
  problems(statusOf(rendered, "HTTPRoute", name, namespace).parents[0]);
const attachedTo = (name) => (rendered) =>
  statusOf(rendered, "Gateway", "main").listeners.find((other) => other.name === name)?.attachedRoutes;
const eventOf = (subject) => (rendered) =>
  rendered.events.find((event) => event.includes(` ${subject}:`))?.split(" ")[0];
const hasText = (text) => (rendered) => [...rendered.files.values()].some((file) => file.includes(text));
const host = stateOf("host-0", "team");
const newListener = (more) =>
  change("Gateway", "main", ({ spec }) => spec.listeners.push(listener("new", "HTTP", 8080, more)));

/** The objects that replace or join the shared ones, an observation, and its values before and after. */
const RELEVANT = {
  "a revoked grant": [[grantTo("grant", "other")], host, "", "ResolvedRefs=False/RefNotPermitted"],
  "a grant for another Service": [
    [grantTo("grant", "team", { name: "pages" })],
    host,
    "",
    "ResolvedRefs=False/RefNotPermitted",
  ],
  "a grant for all Services": [
    [grantTo("all", "team")],
    stateOf("denied-0", "team"),
    "ResolvedRefs=False/RefNotPermitted",
    "",
  ],
  "a removed listener": [
    change("Gateway", "main", withoutListener("named")),
    stateOf("section-0"),
    "",
    "Accepted=False/NoMatchingParent",
  ],
  "a removed wildcard listener": [
    change("Gateway", "main", withoutListener("any")),
    stateOf("wildcard-0"),
    "",
    "Accepted=False/NoMatchingListenerHostname",
  ],
  "a listener for a route's host": [newListener({ hostname: "grpc-0.example.test" }), attachedTo("new"), undefined, 1],
  "a listener below a route's wildcard": [
    newListener({ hostname: "a.b.zone-0.example.test" }),
    attachedTo("new"),
    undefined,
    1,
  ],
  "a listener for all hosts": [newListener({}), attachedTo("new"), undefined, 2],
  "a renamed listener with a policy": [
    change("ListenerSet", "set", ({ spec }) => (spec.listeners[0].name = "renamed")),
    eventOf("HTTPRoute default/set-0"),
    undefined,
    "InvalidRoutePolicy",
  ],
  "a namespace that leaves a selector": [
    change("Namespace", "team", ({ metadata }) => (metadata.labels = {})),
    attachedTo("http"),
    2,
    0,
  ],
  "a changed port": [
    change("Service", "app", ({ spec }) => (spec.ports[0].port = 81)),
    (rendered) => [host(rendered), eventOf("Ingress default/bare-0")(rendered)],
    ["", undefined],
    ["ResolvedRefs=False/BackendNotFound", "ServicePortNotFound"],
  ],
  "a changed port of an auth service": [
    change("Service", "login", ({ spec }) => (spec.ports[0].port = 81)),
    eventOf("Ingress default/auth-0"),
    undefined,
    "AnnotationReferenceUnresolved",
  ],
  "a new first port of a default backend": [
    change("Service", "pages", ({ spec }) => spec.ports.unshift({ name: "first", port: 81 })),
    hasText("default_pages_81"),
    false,
    true,
  ],
  "a Service's annotation": [
    change("Service", "app", annotate(haproxytech({ "check-http": "/changed-check" }))),
    hasText("/changed-check"),
    false,
    true,
  ],
  "a Gateway's annotation": [
    change("Gateway", "main", annotate(native({ "response-set-header": "X-Changed yes" }))),
    (rendered) => hasText("X-Changed")(rendered) || hasText("x-changed")(rendered),
    false,
    true,
  ],
  "a Gateway's misspelled guard": [
    change("Gateway", "main", annotate({ "haptic.org/allowlist-source-range": "10.0.0.0/8" })),
    host,
    "",
    "Accepted=False/UnsupportedValue",
  ],
  "a Gateway that loses its class": [
    change("Gateway", "foreign", ({ spec }) => (spec.gatewayClassName = "absent")),
    eventOf("HTTPRoute default/foreign-0"),
    undefined,
    "GatewayClassNotFound",
  ],
  "a policy for a listener": [
    [policy("new", { ...target("main", "named"), sourceAddress: { deny: ["198.51.100.0/24"] } })],
    ({ files }) => [...files.values()].some((file) => /httproute\/default\/section-0\/.*deny,/.test(file)),
    false,
    true,
  ],
  "a header in a ConfigMap": [
    [configMap("headers", { "X-Team": "changed-team" })],
    hasText("changed-team"),
    false,
    true,
  ],
  "a class that becomes ours": [[ingressClass("foreign")], hasText("foreign-0.test"), false, true],
  "another default class": [
    [ingressClass("haptic"), ingressClass("foreign", "example.test/controller", DEFAULT_CLASS)],
    hasText("bare-0.test"),
    true,
    false,
  ],
};

const outputOf = ({ files, events, result }) => ({
  files: Object.fromEntries(files),
  events: events.toSorted(),
  status: [...result.effects.statusPatches.values()],
});

test("a relevant edit reaches its routes, as does its reversal, and the result is that of a full render", async () => {
  const objects = [sharedObjects, routesOf(0)];
  const wallClock = () => 0;
  const start = () => withAllLibraries({ wallClock }).put(...objects);
  const live = start();
  await settle(live);
  for (const [name, [edits, observe, before, after]] of Object.entries(RELEVANT)) {
    const { rendered } = await settle(live.put(edits));
    assert.equal(observe(rendered), after, name);
    const full = await start().put(edits).resumeFrom(rendered).render();
    assert.equal(outputOf(rendered), outputOf(full), name);
    live.remove(edits).put(sharedObjects);
    assert.equal(observe((await settle(live)).rendered), before, `${name}, reversed`);
  }
});

test("users' hooks get the whole objects, and run again when those change", async () => {
  const hook = (name, expression) => [
    `${name}-900-own`,
    `{%%- whole := ${expression}
      if dig(whole, "metadata", "labels", "version") { recordEvent(item, "Seen", "${name}") } -%%}`,
  ];
  const cases = [
    ["annotation-policy", "gateway default nil", "HTTPRoute team/host-0"],
    ["annotation-backend", "service", "Ingress default/headers-0"],
    ["annotation-read-as", "keyContext.annotations.object", "Ingress default/classed-0"],
    ["service-options", "resolved.Service", "Ingress default/auth-0"],
  ];
  const snippets = Object.fromEntries(cases.map(([name, expression]) => hook(name, expression)));
  const live = withAllLibraries({ snippets }).put(sharedObjects, routesOf(0));
  await settle(live);
  const { rendered } = await settle(
    live.put(label(sharedObjects.filter(({ kind }) => /^(Gateway|Service)$/.test(kind)))),
  );
  for (const [name, , subject] of cases) assert.ok(rendered.events.includes(`Seen ${subject}: ${name}`), name);
});

/** The number of Ingresses that record the Event `Seen`, of three with the same annotated Service. */
async function countSeen(snippets) {
  const service = edited(find("Service", "app"), annotate(haproxytech({ "check-http": "/" })));
  const backend = { service: { name: "app", port: { number: 80 } } };
  const ingresses = ["a", "b", "c"].map((name) => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { namespace: "default", name },
    spec: { rules: [{ host: `${name}.test`, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] },
  }));
  const { events } = await withAllLibraries({ snippets })
    .put(label([service]), ingresses)
    .render();
  return events.filter((event) => event.startsWith("Seen Ingress ")).length;
}

test("a user's function gets the whole Service under any name for the context", async () => {
  const template = `{%%- versionOf := func(context any) any { return context.object.metadata.labels.version }
    if versionOf(a) { recordEvent(item, "Seen", "version") } -%%}`;
  assert.is(await countSeen({ "annotation-dialect-900-own": template }), 3);
});

test("a user's ResolveService runs for each route", async () => {
  const { template } = readLibraries(ROOT).templateSnippets["util-services"];
  const copy = template.replace("unusable :=", 'recordEvent(item, "Seen", name); $&');
  assert.is(await countSeen({ "util-services": copy }), 3);
});

test.run();

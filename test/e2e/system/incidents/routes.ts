/** Incidents in which an object gets no route, or loses it. */
import { hash } from "node:crypto";
import { gateway, listener, route, rule } from "../../../libraries/gateway/objects.ts";
import { ingress as ingressOf } from "../../../libraries/harness/index.ts";
import { endpoints, ingress, service } from "../objects.ts";
import { type Incident, site, withSpec } from "./incident.ts";

export const FAILING_HOOK = {
  requires: ["ingresses"],
  incremental: { source: "ingresses", group: "routes" },
  template: '{%- if dig(item, "metadata", "labels", "broken") -%}{{ fail("the hook says no") }}{%- end -%}',
};
const failing = (object) => ({ ...object, metadata: { ...object.metadata, labels: { broken: "yes" } } });

const staging = [
  { apiVersion: "v1", kind: "Namespace", metadata: { name: "a-staging" } },
  service("a-staging"),
  endpoints("a-staging", "green"),
  site("a-staging", {}, { host: "conflict.test" }),
];
const api = (mark: string) => ingressOf("exact/api", { [`${mark}exact.test/api`]: "web" });

/** Each Gateway has a port of its own, by which a client finds it. */
const edge = (namespace: string, port: number, fields = {}) =>
  gateway(`${namespace}/edge`, [listener("http", "HTTP", port, fields)]);
export const attached = (namespace: string, parent = {}) =>
  route(`${namespace}/site`, [rule("/", "web")], {
    hostnames: [`${namespace}.test`],
    parentRefs: [{ name: "edge", ...parent }],
  });
const admitting = (...values: string[]) => {
  const selector = { matchExpressions: [{ key: "kubernetes.io/metadata.name", operator: "In", values }] };
  return edge("default", 8001, { allowedRoutes: { namespaces: { from: "Selector", selector } } });
};

const usersUnder = (key: string) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { namespace: "staff", name: "users" },
  data: { [key]: btoa(`ann:{SHA}${hash("sha1", "password", "base64")}`) },
});

export const ROUTE_INCIDENTS: Incident[] = [
  {
    title: "a forgotten older Ingress has the same host and path",
    namespace: "conflict",
    before: staging,
    broken: [site("conflict")],
    client: "green",
    cause: /^Ingress conflict\/site: The ingress a-staging\/site already serves/,
    fix: /Remove the host and path from one of the two/,
    remove: [staging.at(-1)],
  },
  {
    title: "the path is Exact instead of Prefix",
    namespace: "exact",
    url: "http://exact.test/api/users",
    broken: [api("=")],
    client: 404,
    cause: /^Ingress exact\/api: .*exact path \/api/,
    fix: /pathType: Prefix/,
    apply: [api("")],
  },
  {
    title: "the Gateway does not admit the route's namespace",
    namespace: "newcomer",
    url: "http://newcomer.test:8001/",
    before: [admitting("default")],
    broken: [attached("newcomer", { namespace: "default" })],
    client: 404,
    cause: /^HTTPRoute newcomer\/site: .*No listener allows routes of this kind from this namespace/,
    fix: /Allow the route's namespace .* allowedRoutes/,
    apply: [admitting("default", "newcomer")],
  },
  {
    title: "HAProxy rejects a snippet",
    namespace: "typo",
    broken: [site("typo", { "config-backend": "http-request set-heder A b" })],
    client: 503,
    cause: /^Ingress typo\/site is quarantined[^]*Did you mean 'set-header'/,
    fix: /Correct or undo the object's last change/,
    apply: [site("typo", { "config-backend": "http-request set-header A b" })],
  },
  {
    title: "a new Ingress fails to render, and another Ingress serves / on its host",
    namespace: "added",
    url: "http://added.test/admin",
    before: [site("added")],
    broken: [failing(ingress("added", "admin", ["/admin"]))],
    client: 503,
    cause: /^Ingress added\/admin is quarantined[^]*the hook says no/,
    fix: /Correct or undo the object's last change/,
    apply: [ingress("added", "admin", ["/admin"])],
  },
  {
    title: "an Ingress edit fails to render, and the old path is requested",
    namespace: "edited",
    before: [site("edited")],
    broken: [failing(ingress("edited", "site", ["/new"]))],
    client: "blue",
    cause: /^Ingress edited\/site: The last accepted revision stays in use: [^]*the hook says no/,
    fix: /Correct or undo the object's last change/,
    apply: [site("edited")],
  },
  {
    title: "an Ingress edit fails to render, and the new host is requested",
    namespace: "moved",
    before: [site("moved", {}, { host: "unmoved.test" })],
    broken: [failing(site("moved"))],
    client: 404,
    cause: /^Ingress moved\/site: The last accepted revision stays in use: [^]*the hook says no/,
    fix: /Correct or undo the object's last change/,
    apply: [site("moved")],
  },
  {
    title: "the name in parentRefs is misspelled",
    namespace: "orphan",
    url: "http://orphan.test:8002/",
    before: [edge("orphan", 8002)],
    broken: [attached("orphan", { name: "egde" })],
    client: 404,
    cause: /^HTTPRoute orphan\/site: .*Gateway orphan\/egde does not exist/,
    fix: /Correct the name and namespace in spec.parentRefs/,
    apply: [attached("orphan")],
  },
  {
    title: "the Gateway's class is misspelled",
    namespace: "classless",
    url: "http://classless.test:8003/",
    broken: [withSpec(edge("classless", 8003), { gatewayClassName: "hatpic" }), attached("classless")],
    client: "refused",
    cause: /^GatewayClass "hatpic" of Gateway classless\/edge does not exist/,
    fix: /Correct the Gateway's spec.gatewayClassName/,
    apply: [edge("classless", 8003)],
  },
  {
    title: "the Ingress's class is misspelled",
    namespace: "misspelled",
    broken: [site("misspelled", {}, { ingressClassName: "hatpic" })],
    client: 404,
    cause: /^Ingress misspelled\/site: IngressClass "hatpic" does not exist/,
    fix: /Correct spec.ingressClassName/,
    apply: [site("misspelled")],
  },
  {
    title: "no listener covers the route's host",
    namespace: "uncovered",
    url: "http://uncovered.test:8004/",
    before: [edge("uncovered", 8004, { hostname: "other.test" })],
    broken: [attached("uncovered")],
    client: 404,
    cause: /^HTTPRoute uncovered\/site: .*No listener's hostname matches spec.hostnames/,
    fix: /add the host to a listener/,
    apply: [edge("uncovered", 8004, { hostname: "uncovered.test" })],
  },
  {
    title: "the host is two labels below a wildcard",
    namespace: "deep",
    url: "http://a.b.deep.test/",
    broken: [site("deep", {}, { host: "*.deep.test" })],
    client: 404,
    cause: /^Ingress deep\/site: .*\*.deep.test covers only one label/,
    fix: /Add a rule for a.b.deep.test or \*.b.deep.test/,
    apply: [site("deep", {}, { host: "*.b.deep.test" })],
  },
  {
    title: "the Secret with the passwords has the wrong key",
    namespace: "staff",
    headers: { authorization: `Basic ${btoa("ann:password")}` },
    broken: [usersUnder("htpasswd"), site("staff", { "auth-secret": "users" })],
    client: 503,
    cause: /^Ingress staff\/site: .*Secret staff\/users has no usable password hash .*under the key "auth"/,
    fix: /correct the object that the annotation refers to/,
    apply: [usersUnder("auth")],
  },
];

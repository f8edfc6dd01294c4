// runner: tier full
// runner: needs kubectl
/** Routes that another controller serves. Each case is an environment of one repository, so that one run judges all. */
import { test } from "uvu";
import { testEnvironments } from "./environments.ts";
import { ingress, object } from "./harness.ts";

const GATEWAY_API = "gateway.networking.k8s.io/v1";
const labelled = (each, labels) => ({ ...each, metadata: { ...each.metadata, labels } });
const alb = (name, annotations = {}) => ingress(name, annotations, `${name}.HOST`, "alb");
const scheme = (value) => ({ "alb.ingress.kubernetes.io/scheme": value });
const nginx = ingress("shop", {}, "HOST", "nginx");
const gateway = (spec = {}) =>
  object(GATEWAY_API, "Gateway", "edge", {
    spec: { gatewayClassName: "eg", listeners: [{ name: "http", protocol: "HTTP", port: 80 }], ...spec },
  });
const route = (name, service = name, hostnames = [`${name}.HOST`]) =>
  object(GATEWAY_API, "HTTPRoute", name, {
    spec: { parentRefs: [{ name: "edge" }], hostnames, rules: [{ backendRefs: [{ name: service, port: 80 }] }] },
  });
const policy = (target) =>
  object("gateway.envoyproxy.io/v1alpha1", "SecurityPolicy", "staff", { spec: { ...target, basicAuth: {} } });
const bySelector = policy({ targetSelectors: [{ kind: "HTTPRoute", matchLabels: { tier: "staff" } }] });
const byName = policy({ targetRefs: [{ kind: "HTTPRoute", name: "shop" }] });
const service = (name) => object("v1", "Service", name, { spec: { selector: { app: "shop" }, ports: [{ port: 80 }] } });
const traefik = (container, replicas = 1) =>
  object("apps/v1", "Deployment", "edge", {
    spec: { replicas, template: { spec: { containers: [{ name: "edge", image: "traefik:v3.6", ...container }] } } },
  });
const k3s = (valuesContent) => object("helm.cattle.io/v1", "HelmChartConfig", "traefik", { spec: { valuesContent } });
const ingressRoute = (name, className, routes) => ({
  ...object("traefik.io/v1alpha1", "IngressRoute", name, { spec: { routes } }),
  metadata: { name, annotations: { "kubernetes.io/ingress.class": className } },
});
const rule = (host, name, more = {}) => ({
  kind: "Rule",
  match: `Host(\`${host}\`)`,
  services: [{ name, port: 80 }],
  ...more,
});
const office = object("traefik.io/v1alpha1", "Middleware", "office", {
  spec: { ipAllowList: { sourceRange: ["10.0.0.0/8"] } },
});
const foreignGateway = (name) =>
  gateway({
    infrastructure: { parametersRef: { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name } },
    addresses: [{ type: "NamedAddress", value: "static" }],
  });

await testEnvironments(test, {
  "a route loses the label that a policy selects": [
    (isNew) => [gateway(), bySelector, labelled(route("shop"), isNew ? {} : { tier: "staff" })],
    "unread",
    /labels\.tier/,
  ],
  "an open route leads to the pods of a route with a policy": [
    (isNew) => [gateway(), byName, route("shop"), isNew ? route("open", "shop") : []],
    "unread",
    /pods of HTTPRoute default\/shop/,
  ],
  "an open route leads to those pods through another Service": [
    (isNew) => [gateway(), byName, service("shop"), service("alias"), route("shop"), isNew ? route("alias") : []],
    "unread",
  ],
  "a new route has the policy of its pods": [
    (isNew) => [
      gateway(),
      bySelector,
      [route("shop"), ...(isNew ? [route("more", "shop")] : [])].map((each) => labelled(each, { tier: "staff" })),
    ],
    "",
  ],
  "the ConfigMap of ingress-nginx drops its allow list": [
    (isNew) => [
      nginx,
      object("v1", "ConfigMap", "ingress-nginx-controller", {
        data: isNew ? {} : { "whitelist-source-range": "10.0.0.0/8" },
      }),
    ],
    "unread",
    /data\.whitelist-source-range/,
  ],
  "an annotation replaces that allow list": [
    (isNew) => [
      ingress(
        "shop",
        { [`nginx.ingress.kubernetes.io/${isNew ? "whitelist-source-range" : "denylist-source-range"}`]: "0.0.0.0/1" },
        "HOST",
        "nginx",
      ),
      object("v1", "ConfigMap", "ingress-nginx-controller", { data: { "whitelist-source-range": "10.0.0.0/8" } }),
    ],
    "lost unread",
    /replace the controller's own access checks/,
  ],
  "a policy's Secret gains a user": [
    (isNew) => [
      gateway(),
      route("shop"),
      { ...byName, spec: { ...byName.spec, basicAuth: { users: { name: "users" } } } },
      object("v1", "Secret", "users", { stringData: { ".htpasswd": isNew ? "ann:s3cret\nbob:s3cret" : "ann:s3cret" } }),
    ],
    "unread",
    /^(?!.*s3cret).*Secret default\/users/s,
  ],
  "a public route gains the pods of a private entry point": [
    (isNew) => {
      const on = (name, entryPoint) =>
        object("traefik.io/v1alpha1", "IngressRoute", name, {
          spec: { entryPoints: [entryPoint], routes: [rule(`${name}.HOST`, "shop")] },
        });
      return [on("lan", "internal"), isNew ? on("public", "websecure") : []];
    },
    "unread",
    /differs from it in its entry points/,
  ],
  "an entry point of Traefik drops its Middleware": [
    (isNew) => [nginx, traefik({ args: isNew ? [] : ["--entryPoints.web.http.middlewares=office@file"] })],
    "unread",
  ],
  "the values of k3s drop that Middleware": [
    (isNew) => [nginx, k3s(isNew ? "ports: {}" : "ports: {web: {middlewares: [office]}}")],
    "unread",
  ],
  "a controller gets another image, size and resources": [
    (isNew) => [
      nginx,
      isNew ? traefik({ image: "traefik:v3.7", resources: { limits: { cpu: 1 } } }, 3) : traefik({}),
      k3s(`image: {tag: v3.${Number(isNew)}}`),
    ],
    "",
  ],
  "a Middleware in the values of k3s has a field with the name of a harmless one": [
    (isNew) => {
      const plugin = { guard: { resources: isNew ? [] : ["/admin"] } };
      return [nginx, k3s(JSON.stringify({ extraObjects: [{ kind: "Middleware", spec: { plugin } }] }))];
    },
    "unread",
    /plugin\.guard\.resources/,
  ],
  "a controller's sidecar runs another program": [
    (isNew) => {
      const containers = [{ image: "traefik:v3.6" }, { image: `registry.test:5000/${isNew ? "echo" : "auth"}:1` }];
      return [nginx, object("apps/v1", "Deployment", "edge", { spec: { template: { spec: { containers } } } })];
    },
    "unread",
    /containers\.image/,
  ],
  "a Service of another API group is deleted with its Ingress": [
    (isNew) => {
      const entry = (name) => object("catalog.test/v1", "Service", name, { spec: { host: "wiki.HOST" } });
      return [nginx, isNew ? [] : [ingress("wiki", {}, "wiki.HOST", "nginx"), entry("wiki"), entry("traefik")]];
    },
    "",
    /wiki\..*the route is gone/,
  ],
  "an open route gains a plugin": [
    (isNew) => [
      isNew ? object("traefik.io/v1alpha1", "Middleware", "shield", { spec: { plugin: { shield: {} } } }) : [],
      ingressRoute("shop", "traefik", [rule("HOST", "shop", { middlewares: isNew ? [{ name: "shield" }] : [] })]),
    ],
    "broken unverified",
    /^To decide\n {2}Are the access checks of \S+ still strict enough\?\n\n/,
  ],
  "a field of the controller's own kind has the name of a harmless one": [
    (isNew) => [
      nginx,
      object("configuration.konghq.com/v1", "KongClusterPlugin", "acl", {
        config: { resources: isNew ? ["/"] : ["/public"] },
      }),
    ],
    "unread",
    /config\.resources/,
  ],
  "a load balancer becomes public": [
    (isNew) => alb("shop", scheme(isNew ? "internet-facing" : "internal")),
    "unread",
    /alb\.ingress\.kubernetes\.io\/scheme/,
  ],
  "a public load balancer gains the pods of an internal one": [
    (isNew) => {
      const added = { ...alb("shop", scheme("internet-facing")), metadata: { name: "public" } };
      return [alb("shop", scheme("internal")), isNew ? added : []];
    },
    "unread",
  ],
  "a new route has its own host and pods": [
    (isNew) => [alb("shop", scheme("internal")), isNew ? alb("blog", scheme("internet-facing")) : []],
    "",
  ],
  "version labels and the annotations of cert-manager and external-dns change": [
    (isNew) => {
      const value = `v${Number(isNew)}`;
      const annotations = { "cert-manager.io/cluster-issuer": value, "external-dns.alpha.kubernetes.io/ttl": value };
      return labelled(alb("shop", annotations), { "app.kubernetes.io/version": value, "helm.sh/chart": value });
    },
    "",
  ],
  "an unread annotation changes on HAPTIC's own class": [
    (isNew) => ingress("shop", { "example.com/team": String(isNew) }, "HOST"),
    "",
  ],
  "an HTTPProxy drops its allow list": [
    (isNew) => [
      nginx,
      object("projectcontour.io/v1", "HTTPProxy", "admin", {
        spec: { virtualhost: { fqdn: "admin.HOST", ipAllowPolicy: isNew ? [] : [{ cidr: "10.0.0.0/8" }] } },
      }),
    ],
    "unread",
    /ipAllowPolicy/,
  ],
  "a route of a Gateway with foreign fields gains a host": [
    (isNew) => [foreignGateway("a"), route("shop", "shop", isNew ? ["HOST", "www.HOST"] : ["HOST"])],
    "",
    /www\..*the route is new/,
  ],
  "such a Gateway gets other parameters": [(isNew) => [foreignGateway(isNew ? "b" : "a"), route("shop")], "unread"],
  "an IngressRoute with a class gains a guarded rule": [
    (isNew) => {
      const guarded = rule("admin.HOST", "admin", { middlewares: [{ name: "office" }] });
      return [office, ingressRoute("shop", "external", [rule("HOST", "shop"), ...(isNew ? [guarded] : [])])];
    },
    "",
    /admin\..*the route is new/,
  ],
  "an IngressRoute with a class loses its guard": [
    (isNew) => [
      office,
      ingressRoute("shop", "external", [rule("HOST", "shop", { middlewares: isNew ? [] : [{ name: "office" }] })]),
    ],
    "lost",
  ],
  "an IngressRoute moves to another class": [
    (isNew) => [
      ingressRoute("blog", "external", [rule("blog.HOST", "blog")]),
      ingressRoute("shop", isNew ? "external" : "internal", [rule("HOST", "shop")]),
    ],
    "unread",
  ],
});

test.run();

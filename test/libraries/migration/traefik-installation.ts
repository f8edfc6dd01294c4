/** The objects of a Traefik installation, and routes that depend on it. */
import { ingress, service } from "../harness/objects.ts";
import { ingressRoute, middleware, rule, traefikAnnotations, traefikClass } from "../traefik/objects.ts";

const labels = { "app.kubernetes.io/name": "traefik" };

export const inSystem = (apiVersion, kind, fields, name = "traefik") => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "kube-system" },
  ...fields,
});

export const USUAL_FLAGS = [
  "--entryPoints.web.address=:8000/tcp",
  "--entryPoints.websecure.address=:8443/tcp",
  "--providers.kubernetescrd",
  "--providers.kubernetesingress",
];

export function traefikDeployment(container, volumes = [], name = "traefik") {
  const containers = [{ name: "traefik", image: "rancher/mirrored-library-traefik:3.7.1", ...container }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  return inSystem("apps/v1", "Deployment", { spec: { selector: { matchLabels: labels }, template } }, name);
}

export const withFlags = (...flags) => traefikDeployment({ args: [...USUAL_FLAGS, ...flags] });

export const SITE_FLAGS = [
  "--entryPoints.web.http.redirections.entryPoint.to=:443",
  "--entryPoints.websecure.http.middlewares=kube-system-frames@kubernetescrd",
  "--providers.kubernetescrd.allowCrossNamespace=true",
];

export const installation = [
  withFlags(...SITE_FLAGS),
  traefikClass,
  service("kube-system/traefik", {
    type: "LoadBalancer",
    externalTrafficPolicy: "Local",
    selector: labels,
    ports: [
      { name: "web", port: 80 },
      { name: "websecure", port: 443 },
    ],
  }),
];

export const routes = [
  middleware("kube-system/frames", { headers: { frameDeny: true } }),
  middleware("kube-system/office", { ipAllowList: { sourceRange: ["192.0.2.0/24"] } }),
  ingressRoute("shop", [
    rule("Host(`shop.test`)"),
    rule("Host(`shop.test`) && PathPrefix(`/admin`)", "web", {
      middlewares: [{ namespace: "kube-system", name: "office" }],
    }),
  ]),
  ingress(
    "wiki",
    { "wiki.test/": "web" },
    {},
    traefikAnnotations({ "router.middlewares": "kube-system-office@kubernetescrd" }),
  ),
];

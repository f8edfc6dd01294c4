// runner: tier full
/** An unread setting fails migrate-check, but not the usual ones that cannot affect requests. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ingress, service } from "../harness/objects.ts";
import { check } from "./controller.ts";

/** `ports` has each port's number and target by its name. */
function installation({ name, controller, image, args, ports, data = {} }) {
  const labels = { "app.kubernetes.io/name": name };
  const metadata = { name, namespace: "edge", labels };
  const template = { metadata: { labels }, spec: { containers: [{ name: "controller", image, args }] } };
  const published = Object.entries(ports).map(([key, [port, targetPort = key]]) => ({ name: key, port, targetPort }));
  return [
    { apiVersion: "networking.k8s.io/v1", kind: "IngressClass", metadata: { name }, spec: { controller } },
    { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template } },
    { apiVersion: "v1", kind: "Service", metadata, spec: { type: "LoadBalancer", selector: labels, ports: published } },
    { apiVersion: "v1", kind: "ConfigMap", metadata, data },
    service("web"),
    ingress("wiki", { "wiki.test/": "web" }, { ingressClassName: name }),
  ];
}

const installations = [
  {
    name: "ingress-nginx",
    controller: "k8s.io/ingress-nginx",
    image: "registry.k8s.io/ingress-nginx/controller:v1.12.1",
    args: [
      "/nginx-ingress-controller",
      "--configmap=edge/ingress-nginx",
      "--disable-catch-all=false",
      "--enable-ssl-chain-completion=false",
      "--disable-svc-external-name=true",
    ],
    ports: { http: [80], https: [443], prometheus: [10_254], admin: [6060] },
    data: { "disable-stream-access-log": "true", "nginx-status-ipv4-whitelist": "10.0.0.0/8", "use-geoip2": "false" },
    failing: ["--disable-svc-external-name", "spec.ports.admin"],
  },
  {
    name: "kubernetes-ingress",
    controller: "haproxy.org/ingress-controller/kubernetes-ingress",
    image: "haproxytech/kubernetes-ingress:3.1.7",
    args: ["--configmap=edge/kubernetes-ingress", "--ingress.class=kubernetes-ingress", "--prometheus", "--pprof"],
    ports: { http: [80], https: [443], stat: [1024], admin: [6060], ssh: [22] },
    failing: ["spec.ports.ssh"],
  },
  {
    name: "traefik",
    controller: "traefik.io/ingress-controller",
    image: "traefik:v3.7.14",
    args: [
      "--entryPoints.traefik.address=:8080",
      "--entryPoints.web.address=:8000",
      "--entryPoints.websecure.address=:8443",
      "--providers.kubernetesingress",
    ],
    ports: { web: [80], websecure: [443], dashboard: [9000, "traefik"], ssh: [22] },
    failing: ["spec.ports.ssh"],
  },
];

for (const each of installations) {
  test(`only the settings of ${each.name} that may affect requests fail the check`, async () => {
    const { objects } = await check(installation(each));
    const failing = objects.flatMap(({ findings }) => findings).filter(({ impact }) => impact !== undefined);
    assert.deepEqual(failing.map(({ key }) => key).sort(), each.failing);
  });
}

test.run();

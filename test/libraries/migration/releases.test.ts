// runner: tier ci
/** migrate-check reads ingress-nginx's Helm values, and fails on the settings that it has not read. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ObjectIndex } from "../../../src/toolkit/migration/check/gateway/objects.ts";
import { findNginxReleases } from "../../../src/toolkit/migration/check/nginx/chart.ts";
import { findReleases } from "../../../src/toolkit/migration/check/releases.ts";
import { installationOf } from "../../../src/toolkit/migration/check/traefik/chart.ts";
import { nest } from "../../../src/toolkit/migration/check/values.ts";
import { ingress, service } from "../harness/objects.ts";
import { check, contextOf } from "./controller.ts";

const object = (apiVersion, kind, fields, name = "ingress-nginx") => ({
  apiVersion,
  kind,
  metadata: { name, namespace: "edge" },
  ...fields,
});
const flux = (spec, name?, chart = "ingress-nginx") =>
  object(
    "helm.toolkit.fluxcd.io/v2",
    "HelmRelease",
    { spec: { chart: { spec: { chart, version: "4.12.1" } }, ...spec } },
    name,
  );
const argo = (source) => object("argoproj.io/v1alpha1", "Application", { spec: { source } });
const site = (ingressClassName) => [service("web"), ingress("wiki", { "wiki.test/": "web" }, { ingressClassName })];
const releasesOf = (objects, given?) => findNginxReleases(new ObjectIndex(objects), given);
const failing = ({ objects }) =>
  objects.flatMap(({ findings }) => findings.filter((each) => each.impact && !each.accepted).map(({ key }) => key));

const SSO = "http://sso.auth.svc.cluster.local/check";
const values = {
  controller: {
    replicaCount: 3,
    resources: { limits: { memory: "1Gi" } },
    tolerations: [{ operator: "Exists" }],
    config: { "whitelist-source-range": "10.0.0.0/8", "global-auth-url": SSO, "enable-opentelemetry": true },
    service: { loadBalancerSourceRanges: ["10.0.0.0/8"] },
  },
};
const text = JSON.stringify(values);

test("a release's allow list, global auth and source ranges are in the suggested values", async () => {
  const report = await check([flux({ values }), ...site("nginx")]);
  assert.partialDeepStrictEqual(contextOf(report), {
    routeDefaults: { "allowlist-source-range": "10.0.0.0/8", "auth-url": SSO },
    nginxIngress: { snippetAnnotations: false, sslPassthrough: false },
  });
  assert.deepEqual(report.helmValues.haproxy.service, { loadBalancerSourceRanges: ["10.0.0.0/8"] });
  assert.deepEqual(failing(report), []);
  assert.doesNotMatch(report.notes.join(), /HelmRelease/);
});

const sources = {
  "a HelmChart": [
    [object("helm.cattle.io/v1", "HelmChart", { spec: { chart: "ingress-nginx", valuesContent: text } })],
  ],
  "RKE2's HelmChartConfig": [
    [object("helm.cattle.io/v1", "HelmChartConfig", { spec: { valuesContent: text } }, "rke2-ingress-nginx")],
  ],
  "a ConfigMap of a HelmRelease": [
    [
      flux({ valuesFrom: [{ kind: "ConfigMap", name: "ingress-nginx" }] }),
      object("v1", "ConfigMap", { data: { "values.yaml": text } }),
    ],
  ],
  "a HelmRelease with an OCIRepository": [
    [
      flux({ chart: undefined, chartRef: { kind: "OCIRepository", name: "proxy" }, values }),
      object("source.toolkit.fluxcd.io/v1", "OCIRepository", { spec: { url: "oci://a.test/ingress-nginx" } }, "proxy"),
    ],
  ],
  "an Application": [[argo({ chart: "ingress-nginx", helm: { values: text } })]],
  "a file": [[], values],
  "the file of an umbrella chart": [[], { "ingress-nginx": values }],
};
for (const [source, [objects, given]] of Object.entries(sources)) {
  test(`the values are read from ${source}`, () => {
    const [release, ...others] = releasesOf(objects, given);
    const { data } = release.objects.find(({ kind }) => kind === "ConfigMap");
    assert.equal(data["global-auth-url"], SSO);
    assert.deepEqual([release.unread, release.unknownValues, others], [[], [], []]);
  });
}

const unreadable = {
  "missing values": [flux({ valuesFrom: [{ kind: "Secret", name: "absent" }] })],
  "a post renderer": [flux({ postRenderers: [{ kustomize: {} }] })],
  "a patch": [flux({}), flux({ chart: undefined, values })],
  "a second environment": [flux({}), flux({ releaseName: "ingress-nginx", values }, "staging")],
  "a Helm template": [flux({ values: { controller: { config: { "hide-headers": "{{ .Values.a }}" } } } })],
  parameters: [argo({ chart: "ingress-nginx", helm: { parameters: [{ name: "a", value: "" }] } })],
  "a chart in the repository": [argo({ path: "charts/ingress-nginx", helm: { releaseName: "a" } })],
};
for (const [source, objects] of Object.entries(unreadable)) {
  test(`the check says that it has not read ${source}`, () => assert.equal(releasesOf(objects)[0].unread.length, 1));
}

test("unread settings fail the check until they are accepted, and only in the release of the checked class", async () => {
  const controller = {
    ingressClassResource: { name: "internal", controllerValue: "k8s.io/internal" },
    config: { "http-snippet": "deny all;", "denylist-source-range": "192.0.2.0/24", "worker-processes": 2 },
    extraArgs: { "disable-catch-all": "", v: 2 },
    customTemplate: { configMapName: "own" },
    extraContainers: [],
  };
  const objects = [
    flux({ values: { controller }, valuesFrom: [{ kind: "Secret", name: "absent" }] }, "private"),
    flux({ values: { controller: { extraVolumes: [{ name: "rules" }] } } }, "public"),
    ...site("internal"),
  ];
  const accept = ["controller.customTemplate"];
  const report = await check(objects, { classes: ["internal"], accept });
  assert.deepEqual(failing(report).sort(), ["--disable-catch-all", "configuration", "http-snippet"]);
  assert.equal(report.objects.flatMap(({ findings }) => findings).find((each) => each.accepted).key, accept[0]);
  assert.equal(contextOf(report).routeDefaults["denylist-source-range"], "192.0.2.0/24");
});

test("the values of a chart that is not translated fail the check", async () => {
  const report = await check([flux({ values }, "edge", "nginx-ingress-controller"), ...site("nginx")]);
  assert.deepEqual(failing(report), ["configuration"]);
});

test("a variable in place of a list fails the check, and the other values are still translated", async () => {
  const controller = { ...values.controller, service: { loadBalancerSourceRanges: "${LAN}", ports: { http: "${P}" } } };
  const report = await check([flux({ values: { controller } }), ...site("nginx")]);
  assert.deepEqual(failing(report), ["configuration", "configuration"]);
  assert.equal(contextOf(report).routeDefaults["auth-url"], SSO);
  assert.equal(report.helmValues.haproxy?.service, undefined);
});

test("a text in place of a list, map or number is unread, and reaches no object", () => {
  const charts = {
    "ingress-nginx": ["tcp", "controller.config", "controller.extraArgs", "controller.service.annotations"],
    traefik: ["additionalArguments", "ports.web.exposedPort", "service.externalIPs", "service.spec.externalIPs"],
  };
  for (const [chart, paths] of Object.entries(charts)) {
    for (const path of paths) {
      const index = new ObjectIndex([flux({ values: nest(path, "${VALUE}") }, chart, chart)]);
      const [{ unread, objects, generated }] = [
        ...findNginxReleases(index, undefined),
        ...findReleases(index, "traefik").map(installationOf),
      ];
      assert.deepEqual(
        unread.map((cause) => cause.split(" ")[0]),
        [path],
      );
      assert.doesNotMatch(JSON.stringify(objects ?? generated), /VALUE|"port":0/);
    }
  }
});

test("a values file overrides the values of the only release, and keeps its others", () => {
  const controller = { ...values.controller, service: { loadBalancerSourceRanges: "${LAN}" } };
  const given = { controller: { service: { loadBalancerSourceRanges: ["10.1.0.0/16"] } } };
  const [{ objects, unread }] = releasesOf([flux({ values: { controller } })], given);
  const ofKind = (kind) => objects.find((each) => each.kind === kind);
  assert.equal(ofKind("ConfigMap").data["global-auth-url"], SSO);
  assert.deepEqual([ofKind("Service").spec.loadBalancerSourceRanges, unread], [["10.1.0.0/16"], []]);
});

test("an entry point of Traefik that none of its Services publishes is unverified", async () => {
  const traefikValues = {
    ports: { ssh: { port: 2222, expose: { default: true } } },
    additionalArguments: ["--entryPoints.db.address=:5432"],
  };
  const { objects } = await check(site("traefik"), { traefikValues });
  const unverified = objects.flatMap(({ findings }) => findings).filter(({ status }) => status === "unverified");
  assert.deepEqual(
    unverified.map(({ key }) => key),
    ["entryPoints.db"],
  );
});

test.run();

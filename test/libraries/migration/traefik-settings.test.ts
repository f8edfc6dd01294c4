/** migrate-check reads Traefik's static configuration wherever an installation keeps it. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ObjectIndex } from "../../../src/toolkit/migration/check/gateway/objects.ts";
import { installationOf } from "../../../src/toolkit/migration/check/traefik/chart.ts";
import { findReleases } from "../../../src/toolkit/migration/check/releases.ts";
import { translateOptions } from "../../../src/toolkit/migration/check/traefik/settings.ts";
import { findWorkloads } from "../../../src/toolkit/migration/check/traefik/workload.ts";
import { extraContextOf, nestValues } from "../../../src/toolkit/migration/check/values.ts";
import { inSystem, traefikDeployment, withFlags } from "./traefik-installation.ts";

function translate(...objects) {
  const index = new ObjectIndex(objects);
  const found = [...findWorkloads(index), ...findReleases(index, "traefik").map(installationOf)];
  assert.equal(found.length, 1);
  const { values, findings } = translateOptions(found[0]);
  const changes = findings.filter(({ status }) => status !== "same");
  const verdicts = Object.fromEntries(changes.map(({ key, impact, status }) => [key, impact ?? status]));
  return { context: extraContextOf(nestValues({ values })), findings, verdicts };
}

const middlewares = ["edge-a@kubernetescrd", "edge-b@kubernetescrd"];
const redirections = { entryPoint: { to: "websecure" } };
const entryPoints = { web: { http: { redirections } }, websecure: { http: { middlewares } } };
const staticFile = JSON.stringify({ entryPoints, providers: { kubernetesCRD: null } });
const flags = [
  "--entrypoints.web.http.redirections.entrypoint.to",
  "websecure",
  ...middlewares.map((name) => `--entryPoints.websecure.http.middlewares=${name}`),
];
const configMap = (data) => inSystem("v1", "ConfigMap", { data });
const mounting = (mount, args) =>
  traefikDeployment({ args, volumeMounts: [{ name: "config", ...mount }] }, [
    { name: "config", configMap: { name: "traefik" } },
  ]);
const k3s = (valuesContent) => inSystem("helm.cattle.io/v1", "HelmChartConfig", { spec: { valuesContent } });
const flux = (spec) =>
  inSystem("helm.toolkit.fluxcd.io/v2", "HelmRelease", { spec: { chart: { spec: { chart: "traefik" } }, ...spec } });
const argo = (helm) =>
  inSystem("argoproj.io/v1alpha1", "Application", { spec: { sources: [{ chart: "traefik", helm }] } });
const valuesFrom = [{ kind: "ConfigMap", name: "traefik" }];

const readable = {
  flags: [withFlags(...flags)],
  variables: [
    traefikDeployment({
      envFrom: [{ prefix: "TRAEFIK_", configMapRef: { name: "traefik" } }],
      env: [{ name: "TRAEFIK_ENTRYPOINTS_WEBSECURE_HTTP_MIDDLEWARES", value: middlewares.join() }],
    }),
    configMap({ PROVIDERS_KUBERNETESCRD: "true", ENTRYPOINTS_WEB_HTTP_REDIRECTIONS_ENTRYPOINT_TO: "websecure" }),
  ],
  "a file at the default path, which replaces the flags": [
    mounting({ mountPath: "/etc/traefik/" }, ["--entryPoints.web.asDefault"]),
    configMap({ "traefik.yml": staticFile }),
  ],
  "a named file": [
    mounting({ mountPath: "/a.yaml", subPath: "b" }, ["--configfile=/a.yaml"]),
    configMap({ b: staticFile }),
  ],
  "a HelmChartConfig": [k3s(JSON.stringify({ additionalArguments: flags }))],
  "a HelmRelease": [
    flux({ valuesFrom, values: { ports: { web: entryPoints.web } } }),
    configMap({ "values.yaml": JSON.stringify({ ports: { websecure: entryPoints.websecure } }) }),
  ],
  "an Application with the values of an older chart": [
    argo({ valuesObject: { ports: { web: { redirectTo: { port: "websecure" } }, websecure: { middlewares } } } }),
  ],
};
for (const [source, objects] of Object.entries(readable)) {
  test(`the entry points are read from ${source}`, () => {
    const { context, verdicts } = translate(...objects);
    assert.deepEqual(context.traefik.entryPoints, {
      web: { port: "http", redirectTo: "websecure" },
      websecure: { port: "https", middlewares },
    });
    assert.deepEqual(verdicts, {});
  });
}

const unreadable = {
  "a TOML file": [mounting({ mountPath: "/etc/traefik" }), configMap({ "traefik.toml": "[entryPoints]" })],
  "a missing ConfigMap": [mounting({ mountPath: "/etc/traefik" })],
  "a shell script": [traefikDeployment({ command: ["sh", "-c", "traefik $FLAGS"] })],
  "malformed values": [k3s("ports: [")],
  "missing values": [flux({ valuesFrom })],
  "values in other files": [argo({ valueFiles: ["a.yaml"] })],
};
for (const [source, objects] of Object.entries(unreadable)) {
  test(`the check says that it could not read ${source}`, () => {
    assert.deepEqual(translate(...objects).verdicts, { configuration: "unverified" });
  });
}

test("an option that cannot be carried over is reported without its value", () => {
  const { context, findings, verdicts } = translate(
    withFlags(
      "--entryPoints.dns.address=:53/udp",
      "--certificatesResolvers.acme.acme.email=s3cret",
      "--entryPoints.websecure.http.tls.options=s3cret@file",
      "--entryPoints.websecure.http.tls.certResolver=acme",
      "--entryPoints.websecure.forwardedHeaders.insecure",
      "--providers.kubernetescrd.labelSelector=s3cret",
      "--providers.kubernetescrd.namespaces=shop",
      "--providers.redis.password=s3cret",
      "--hub.token=s3cret",
      "--log.level=DEBUG",
      "--providers.kubernetescrd.safeNaming=true",
    ),
  );
  assert.deepEqual(verdicts, {
    "entryPoints.dns": "lost",
    "certificatesResolvers.acme": "lost",
    "entryPoints.websecure.http.tls.options": "exposed",
    "entryPoints.websecure.http.tls.certResolver": "blocked",
    "entryPoints.websecure.forwardedHeaders": "lost",
    "providers.kubernetesCRD.labelSelector": "exposed",
    "providers.kubernetesCRD.namespaces": "exposed",
    "providers.redis": "lost",
    "hub.token": "unverified",
  });
  assert.deepEqual(context, { traefik: { entryPoints: { web: { port: "http" }, websecure: { port: "https" } } } });
  assert.doesNotMatch(JSON.stringify(findings), /s3cret/);
});

test("an entry point with another name is recognized by its port, and replaces the library's", () => {
  const args = [
    "--providers.kubernetescrd",
    "--entryPoints.tls.address=:443",
    "--entryPoints.tls.forwardedHeaders.trustedIPs=10.0.0.0/8",
  ];
  assert.deepEqual(translate(traefikDeployment({ args })).context, {
    traefik: { entryPoints: { tls: { port: "https" }, web: null, websecure: null } },
    trustedProxies: ["10.0.0.0/8"],
  });
});

test("a port that the chart's values turn off has neither an entry point nor a place in the Service", () => {
  const ports = { web: { enabled: false, hostPort: 80 }, websecure: { enabled: true } };
  const release = flux({ values: { ports } });
  assert.deepEqual(translate(release).context.traefik.entryPoints, { web: null, websecure: { port: "https" } });
  const { generated, unknownValues } = installationOf(findReleases(new ObjectIndex([release]), "traefik")[0]);
  const { spec } = generated.find(({ kind }) => kind === "Service");
  assert.deepEqual([spec.ports.map(({ name }) => name), unknownValues], [["websecure"], []]);
});

test.run();

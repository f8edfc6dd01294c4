// runner: tier ci
// runner: needs haproxy
/** The required steps of the release notes that `haptic preflight` prints. */
import { readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { findEvidence } from "../../../src/cli/preflight/upgrade-conditions.ts";
import { RELEASES } from "../../../src/cli/preflight/upgrade-steps.generated.ts";
import { formatUpgradeSteps } from "../../../src/cli/preflight/upgrade-steps.ts";
import { mergeAll, readCatalog } from "../../../src/engine/config/index.ts";
import { readRouteCatalog, withBundledLibraries } from "../../../src/engine/config/index.ts";
import { startEmbeddedApi } from "../../../src/toolkit/devcluster/api/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { eventually } from "../../support/poll.ts";
import { Folder, root } from "./harness.ts";

const bundled = mergeAll(withBundledLibraries(["nginx-ingress"]).libraries.map(({ object }) => object.spec));
const installation = (changes = {}) => ({
  spec: bundled,
  ownSpecs: [],
  bundledLibraries: [],
  workloads: [],
  objects: [],
  hasAllObjects: true,
  ...changes,
});
const withContext = (extraContext) => mergeAll([bundled, { templatingSettings: { extraContext } }]);
const ingress = (name, annotations) => ({
  apiVersion: "networking.k8s.io/v1",
  kind: "Ingress",
  metadata: { name, namespace: "shop", annotations },
  spec: { defaultBackend: { service: { name: "web", port: { number: 80 } } } },
});

test("every condition of the release notes is valid, and names route settings and libraries that exist", () => {
  const { features, dialects } = readRouteCatalog(bundled.templatingSettings.extraContext);
  const known = {
    route: [...features.flatMap((each) => each.settings), ...dialects.flatMap((each) => each.annotations)].map(
      ({ name, setting }) => setting ?? name,
    ),
    library: readCatalog().map(({ name }) => name),
  };
  const terms = RELEASES.flatMap(({ steps }) => steps).flatMap(({ condition }) => condition?.split(/, | \+ /) ?? []);
  assert.ok(terms.length > 50);
  for (const term of new Set(terms)) {
    const [type, argument] = term.split(" ");
    findEvidence(term, installation());
    assert.ok(known[type]?.some((name) => matchesGlob(name, argument)) ?? true, term);
  }
});

test("a route setting is found as an annotation of any dialect, a policy field or a default", () => {
  const policy = {
    kind: "HAProxyRoutePolicy",
    metadata: { name: "auth", namespace: "shop" },
    spec: { request: { allowedMethods: ["GET"] } },
  };
  const objects = [ingress("a", { "nginx.ingress.kubernetes.io/auth-response-headers": "X-User" }), policy];
  const spec = withContext({ routeDefaults: { "timeout-server": "5s" } });
  const find = (condition) => findEvidence(condition, installation({ spec, objects }));
  assert.equal(find("route auth-headers-succeed"), ["Ingress shop/a"]);
  assert.equal(find("route allowed-methods"), ["HAProxyRoutePolicy shop/auth"]);
  assert.equal(find("route timeout-*"), ["routeDefaults.timeout-server"]);
  assert.equal(find("route jwt-audience"), []);
});

test("the condition for verified URLs finds HAPTIC's own annotations and routeDefaults, outside the cluster", () => {
  const own = (name, url) => ingress(name, { "haproxy-haptic.org/auth-url": url });
  const objects = [
    own("name", "https://sso.example.com/check"),
    own("address", "grpcs://192.0.2.1:9000"),
    own("plain", "http://sso.example.com/check"),
    own("service", "https://auth.shop.svc:443"),
    own("domain", "https://auth.shop.svc.cluster.local"),
    own("host", "https://$host/oauth2/auth"),
    ingress("nginx", { "nginx.ingress.kubernetes.io/auth-url": "https://sso.example.com/check" }),
  ];
  const spec = withContext({ routeDefaults: { "auth-url": "https://sso.example.com/check" } });
  const condition = String.raw`own-route auth-url ^\s*\w+s://(?![^/]*\.svc(?![-.\w]))(?![^/]*\.cluster\.local\b)[-\w]+\.`;
  const found = findEvidence(condition, installation({ spec, objects }));
  assert.equal(found, ["routeDefaults.auth-url", "Ingress shop/name", "Ingress shop/address"]);
});

test("upstream-fallback names the Ingresses whose default backend or canary depends on local pods", () => {
  const nginx = (name, host, settings) => {
    const annotations = Object.entries(settings).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]);
    return { ...ingress(name, Object.fromEntries(annotations)), spec: { rules: [{ host }] } };
  };
  const objects = [
    nginx("both", "a.test", { "service-upstream": "true", "default-backend": "errors" }),
    nginx("main", "b.test", { "service-upstream": "true" }),
    nginx("canary", "b.test", { canary: "true" }),
    nginx("other-canary", "c.test", { canary: "true" }),
    nginx("defaults", "f.test", { "service-upstream": "true", "host-defaults": "true" }),
    nginx("heir", "f.test", { "default-backend": "errors" }),
    nginx("pods", "d.test", { "default-backend": "errors" }),
    nginx("opted-out", "e.test", { "service-upstream": "false", "default-backend": "errors" }),
  ];
  const namesWith = (context) =>
    findEvidence("upstream-fallback", installation({ spec: withContext(context), objects })).map((each) =>
      each.replace("Ingress shop/", ""),
    );
  assert.equal(namesWith({}), ["both", "heir", "canary"]);
  assert.equal(namesWith({ routeDefaults: { "service-upstream": true } }), [
    "both",
    "heir",
    "pods",
    "canary",
    "other-canary",
  ]);
  assert.equal(namesWith({ serviceUpstreamFallback: false }), []);
});

test("larger names the routes above a size", () => {
  const objects = [ingress("small", {}), ingress("large", { note: "a".repeat(1000) })];
  assert.equal(findEvidence("larger 1000", installation({ objects })), ["Ingress shop/large"]);
});

test("the condition for body size limits finds annotations, policies and routeDefaults that set one", () => {
  const objects = [
    ingress("own", { "haproxy-haptic.org/max-request-body-size": "1m" }),
    ingress("lifted", { "haproxy-haptic.org/max-request-body-size": "0" }),
    ingress("other", { "haproxy-ingress.github.io/proxy-body-size": "1m" }),
    {
      kind: "HAProxyRoutePolicy",
      metadata: { name: "a", namespace: "shop" },
      spec: { request: { maxBodySize: "1k" } },
    },
  ];
  for (const size of ["100m", 1_048_576]) {
    const spec = withContext({ routeDefaults: { "max-request-body-size": size } });
    assert.equal(findEvidence("route max-request-body-size [1-9]", installation({ spec, objects })), [
      "routeDefaults.max-request-body-size",
      "Ingress shop/own",
      "Ingress shop/other",
      "HAProxyRoutePolicy shop/a",
    ]);
  }
});

test("the step for Lua handlers is shown for Lua, and not for a setting with a similar name", () => {
  const isShown = (own) =>
    formatUpgradeSteps(RELEASES, "0.3.0", installation({ ownSpecs: [own] })).includes("Lua that");
  assert.is(isShown({ files: { "own.lua": { template: "Routes.check.jwt = nil" } } }), true);
  assert.is(isShown({ templatingSettings: { extraContext: { telemetry: { maxRoutes: 10 } } } }), false);
});

test("an upgrade from 0.3.0 shows no step for required headers, or for an audience that keeps its meaning", () => {
  const isShown = (audience) => {
    const annotations = { "haproxy-haptic.org/jwt-audience": audience, "haproxy-haptic.org/require-headers": "X-User" };
    const spec = { authentication: { jwt: { audience } } };
    const policy = {
      apiVersion: "haproxy-haptic.org/v1alpha1",
      kind: "HAProxyRoutePolicy",
      metadata: { name: "api", namespace: "shop" },
      spec,
    };
    return [ingress("api", annotations), policy].map((object) =>
      formatUpgradeSteps(RELEASES, "0.3.0", installation({ objects: [object] })).includes("shop/api"),
    );
  };
  for (const audience of ["shop", "CN=billing,O=corp", String.raw`CN=Doe\, Jo, O=corp`]) {
    assert.equal(isShown(audience), [false, false], audience);
  }
  for (const audience of ["Acme, Inc.", "CN=billing,shop", "shop,O=corp"]) {
    assert.equal(isShown(audience), [true, true], audience);
  }
});

test("a condition on objects that were not read is unknown, unless its other terms decide", () => {
  const spec = withContext({ http3: { enabled: true } });
  const find = (condition) => findEvidence(condition, installation({ spec, hasAllObjects: false }));
  assert.is(find("setting http3.enabled + object Gateway"), undefined);
  assert.is(find("manifest spec.template.spec.hostNetwork"), undefined);
  assert.equal(find("setting hsts.enabled + object Gateway"), []);
  assert.equal(find("setting http3.enabled, object Gateway"), ["the setting http3.enabled"]);
  assert.equal(find("own http3, snippet *, text http3"), []);
});

test("the steps for registered files and for profiles below a TCP base concern only such templates", () => {
  const { steps } = RELEASES.find(({ version }) => version === "0.9.0");
  const applies = (subject, template) => {
    const { condition } = steps.find((step) => step.subject.includes(subject));
    return findEvidence(condition, installation({ ownSpecs: [{ haproxyConfig: { template } }] })).length > 0;
  };
  assert.ok(applies("registers a `file`", '{{ fileRegistry.Register("file", "a", "b") }}'));
  assert.not(applies("registers a `file`", '{{ fileRegistry.Register("map", "a", "b") }}'));
  assert.ok(applies("planRegistry.Profile", "defaults haptic-base\n  mode tcp\n{{ planRegistry.Profile(record) }}"));
  assert.not(applies("planRegistry.Profile", "{{ planRegistry.Profile(record) }}"));
});

test("only versions after the installed one are printed", () => {
  const releases = ["0.2.0", "0.9.0", "0.10.0"].map((version) => ({ version, page: "notes.md", steps: [] }));
  const printed = (from) => formatUpgradeSteps(releases, from, installation()).match(/(?<=^Version )\S+/gm) ?? [];
  assert.equal(printed("0.2.1"), ["0.9.0", "0.10.0"]);
  assert.equal(printed("v0.10.0-rc.1"), ["0.10.0"]);
  assert.equal(printed("0.10.0"), []);
  assert.equal(printed(undefined), []);
  assert.match(formatUpgradeSteps(releases, undefined, installation()), "older than 0.10.0, pass --from");
});

const config = (version) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyTemplateConfig",
  metadata: { name: "haptic", namespace: "default", labels: { "app.kubernetes.io/version": version } },
  spec: {
    podSelector: { matchLabels: { app: "haproxy" } },
    watchedResources: {
      ingresses: { apiVersion: "networking.k8s.io/v1", resources: "ingresses", indexBy: ["metadata.name"] },
    },
    templatingSettings: {
      extraContext: {
        annotationDialects: { own: { annotations: { "jwt-audience": {} } } },
      },
    },
    templateSnippets: { "backend-directives-500-own": { template: "# txn.resource_name" } },
    haproxyConfig: { template: '{{ render "backend-directives-500-own" }}' },
  },
});
const folder = new Folder().write({ "release.json": JSON.stringify(config("9.0.0")) });
test.after(() => folder.remove());
const preflight = (...args) =>
  folder.call(["preflight", "--rendered=release.json", `--haproxy=${testHaproxy("3.4")}`, ...args]);

test("preflight names this controller's routes that a library that is off closes, and that library's value", async () => {
  const withClass = (name, annotations, ingressClassName = "haptic") => {
    const rules = [{ host: `${name}.test` }];
    const object = ingress(name, annotations);
    return { ...object, spec: { ...object.spec, ingressClassName, rules } };
  };
  const password = { "haproxy.org/auth-secret": "users" };
  const ingressClass = (name, controller) => ({
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name },
    spec: { controller },
  });
  const objects = [
    { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } },
    ingressClass("haptic", "haproxy-haptic.org/ingress"),
    ingressClass("haproxy", "haproxy.org/ingress-controller"),
    withClass("password", password),
    withClass("canary", { "nginx.ingress.kubernetes.io/canary": "true" }),
    withClass("replaced", { ...password, "haproxy-haptic.org/jwt-secret": "issuer" }),
    withClass("ignored", { "haproxy.org/blacklist": "10.0.0.0/8" }),
    withClass("theirs", password, "haproxy"),
  ];
  const extraContext = { annotations: { ignore: ["haproxy.org/blacklist"] } };
  const own = {
    ...config("9.0.0"),
    spec: { podSelector: config().spec.podSelector, templatingSettings: { extraContext } },
  };
  const release = withBundledLibraries([], own);
  const withoutTests = release.libraries.map(({ object }) => ({
    ...object,
    spec: { ...object.spec, validationTests: undefined },
  }));
  const api = await startEmbeddedApi();
  try {
    for (const object of objects) api.objects.apply(object);
    const items = [release.config, ...withoutTests];
    folder.write({
      kubeconfig: api.kubeconfig,
      "bundled.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }),
    });
    const { code, out, err } = await folder.call([
      "preflight",
      "--rendered=bundled.json",
      `--haproxy=${testHaproxy("3.4")}`,
      "--kubeconfig=kubeconfig",
      "--from=0.8.0",
    ]);
    assert.is(code, 0, err);
    assert.match(out, /library is off.*\n +Check: +Ingress shop\/canary, Ingress shop\/password\n/);
    assert.match(out, /Settings: +\S*haproxytech\.enabled=true,\S*nginxIngress\.enabled=true\n/);
  } finally {
    await api.close();
  }
});

test("preflight prints the steps since the cluster's version that its objects and snippets select", async () => {
  const api = await startEmbeddedApi();
  try {
    folder.write({ kubeconfig: api.kubeconfig });
    const first = await preflight("--kubeconfig=kubeconfig");
    assert.is(first.code, 0, first.err);
    assert.not.match(first.out, "Required steps");

    api.objects.apply(parse(readFileSync(join(root, "crds/haproxytemplateconfigs.yaml"), "utf8")));
    api.objects.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
    api.objects.apply(ingress("api", { "haproxy-haptic.org/jwt-audience": "a,b" }));
    await eventually("the CRD is served", () => api.objects.apply(config("0.3.0")));
    const { code, out, err } = await preflight("--kubeconfig=kubeconfig", "--strict");
    assert.is(code, 0, err);
    assert.match(out, /A JWT audience that contains a comma.*\n +Check: +Ingress shop\/api\n.*\n +Do this: +Require/);
    assert.match(out, /Check: +the snippet backend-directives-500-own/);
    assert.match(out, /Not checked[^]*Your own `NODE_IMAGE`/);
    assert.not.match(out, /TCPRoute|version 0\.3\.0/);
  } finally {
    await api.close();
  }
});

test("without a cluster, --from selects the versions, and steps about routes are listed as not checked", async () => {
  const { code, out, err } = await preflight("--offline", "--from=0.2.0");
  assert.is(code, 0, err);
  assert.match(out, /steps of version 0\.3\.0[^]*Argo CD/);
  assert.match(out, /steps of version 0\.4\.0[^]*Not checked[^]*A JWT audience/);
  assert.match(out, /Check: +"txn.resource_name" in your configuration/);
  assert.is((await preflight("--offline", "--from=latest")).code, 2);
});

test.run();

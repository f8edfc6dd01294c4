// runner: tier ci
import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import { stringify } from "yaml";
import { foldNotes } from "../../../src/cli/diff/notes.ts";
import { describeNoRoutes, FOREIGN_CLASS } from "../../../src/cli/diff/unserved.ts";
import { loadVersions } from "../../../src/cli/diff/versions.ts";
import { loadRepository } from "../../../src/engine/config/index.ts";
import { loadApplication } from "../../../src/cli/input/application.ts";
import { describeModel, modelCluster } from "../../../src/toolkit/input/model/cluster-model.ts";
import { compareUnread } from "../../../src/toolkit/input/unread/unread.ts";
import { holdBack } from "../../../src/toolkit/input/untrusted/hold-back.ts";
import { assertNoEscapingLinks } from "../../../src/toolkit/input/untrusted/links.ts";
import { Folder } from "../../e2e/cli/harness.ts";

const folder = new Folder();
test.after(() => folder.remove());

const flags = { file: [], library: [], values: [], "schema-dir": [], recursive: true, fetch: false, untrusted: true };
const object = (apiVersion, kind, rest = {}, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: "shop", ...metadata },
  ...rest,
});
const ingress = (annotations = {}, metadata = {}, spec = { rules: [{ host: "shop.example.com" }] }) =>
  object("networking.k8s.io/v1", "Ingress", { spec }, { annotations, ...metadata });
const config = (spec) => object("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", { spec });

let count = 0;
/** Takes files by name, or the documents of one file. */
function write(content) {
  const name = `v${count++}`;
  for (const [file, documents] of Object.entries(Array.isArray(content) ? { "all.yaml": content } : content)) {
    folder.write({ [`${name}/${file}`]: documents.map((each) => stringify(each)).join("---\n") });
  }
  return join(folder.path, name);
}

const allowsSnippets = config({ templatingSettings: { extraContext: { annotations: { allowSnippets: true } } } });
const platform = loadApplication([write([allowsSnippets])], { ...flags, library: ["haproxytech"] });

function unread(before, after) {
  const version = (root) => ({ root, loaded: { ...platform, resources: loadRepository([root], true).objects } });
  return compareUnread(version(write(before)), version(write(after)), true);
}

const release = (values, spec = {}) =>
  object("helm.toolkit.fluxcd.io/v2", "HelmRelease", { spec: { values, ...spec } });
const ALLOW = { "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8" };
const AUTH = { "nginx.ingress.kubernetes.io/auth-url": "http://login.auth.svc/check" };
const values = (annotations, tag = "1") => ({
  image: { tag },
  ingress: { main: { annotations, hosts: [{ host: "shop.example.com" }] } },
});
const helmLabels = { labels: { "app.kubernetes.io/managed-by": "Helm", "app.kubernetes.io/instance": "shop" } };
const rendered = ingress({}, helmLabels);
const patches = (annotations) => [{ target: { kind: "Ingress" }, patch: stringify(ingress(annotations)) }];
const postRenderers = (annotations) => ({ postRenderers: [{ kustomize: { patches: patches(annotations) } }] });
const kustomization = (rest) => [{ apiVersion: "kustomize.config.k8s.io/v1beta1", kind: "Kustomization", ...rest }];
const directories = (names) => Object.fromEntries(names.map((name) => [`${name}/all.yaml`, [ingress({}, { name })]]));
const ENGINE = { "sign-in.example/auth": "true" };
const foreignPolicy = (kind, settings) =>
  object("proxy.example/v1", "SecurityPolicy", { spec: { targetRefs: [{ kind, name: "shop" }], ...settings } });
const externalSecret = (data) =>
  object("external-secrets.io/v1", "ExternalSecret", { spec: { target: { template: { data } } } });
const application = (helm) => object("argoproj.io/v1alpha1", "Application", { spec: { source: { helm } } });

// Each row builds a version from its two values.
for (const [name, build, before, after, expected] of [
  ["a release that loses an allow list", (each) => [release(values(each))], ALLOW, {}, "HelmRelease default/shop"],
  ["a release that loses auth-url", (each) => [release(values(each))], AUTH, {}, "HelmRelease default/shop"],
  ["an image bump", (tag) => [release(values(ALLOW, tag))], "1", "2"],
  ["an image bump next to a host", (tag) => [release({ host: "a.example.com", image: { tag } })], "1", "2"],
  ["a chart's version", (version) => [release(values(ALLOW), { chart: { spec: { version } } })], "1", "2"],
  ["a database's host", (host) => [release({ database: { host } })], "a.db.svc", "postgres"],
  ["an SMTP host", (host) => [release({ config: { smtp: { host, port: 587 } } })], "a.example.com", "b.example.com"],
  [
    "a setting of an external database",
    (user) => [release({ externalDatabase: { host: "a.example.com", user } })],
    "a",
    "b",
  ],
  ["a host in an ExternalSecret", (host) => [externalSecret({ host })], "a.example.com", "b.example.com"],
  [
    "Helm values in an ExternalSecret",
    (each) => [externalSecret({ "values.yaml": stringify(values(each)) })],
    ALLOW,
    {},
    "ExternalSecret default/shop",
  ],
  [
    "the threshold of a KEDA trigger",
    (value) => [
      object("keda.sh/v1alpha1", "ScaledObject", {
        spec: { triggers: [{ metadata: { host: "mq.example.com", value } }] },
      }),
    ],
    "1",
    "2",
  ],
  [
    "a host of a ServiceEntry",
    (host) => [object("networking.istio.io/v1", "ServiceEntry", { spec: { hosts: [host] } })],
    "a.example.com",
    "b.example.com",
  ],
  [
    "a host of an unknown kind",
    (host) => [object("platform.example/v1", "WebApp", { spec: { hosts: [host] } })],
    "a.example.com",
    "b.example.com",
    "WebApp default/shop",
  ],
  [
    "a mail application's Ingress",
    (host) => [release({ mail: { ingress: { host } } })],
    "a.example.com",
    "b.example.com",
    "HelmRelease default/shop",
  ],
  [
    "a guard in another controller's policy",
    (extAuth) => [foreignPolicy("HTTPRoute", { extAuth })],
    { port: 80 },
    undefined,
    "SecurityPolicy default/shop",
  ],
  ["a policy for other kinds", (mode) => [foreignPolicy("Deployment", { mode })], "a", "b"],
  ["a dropped annotation for a policy engine", (each) => [ingress(each)], ENGINE, {}, "Ingress default/shop"],
  ["a dropped label for a policy engine", (labels) => [ingress({}, { labels })], ENGINE, {}, "Ingress default/shop"],
  [
    "another controller's middleware",
    (name) => [ingress({ "proxy.example/router.middlewares": name })],
    "a",
    "b",
    "Ingress default/shop",
  ],
  ["a new annotation for a policy engine", (each) => [ingress(each)], {}, ENGINE],
  ["a deleted route with that annotation", (each) => [ingress({}, { name: "a" }), ...each], [ingress(ENGINE)], []],
  [
    "other tools' annotations",
    (each) => [ingress(each)],
    { "dns.example/target": "a", "docs.example/author": "b" },
    {},
  ],
  ["a disabled Ingress", (host) => [release({ ingress: { enabled: false, host } })], "a.example.com", "b.example.com"],
  ["an enabled Ingress", (enabled) => [release({ ingress: { enabled } })], false, true, "HelmRelease default/shop"],
  [
    "a guard next to a host",
    (auth) => [release({ host: "a.${DOMAIN}", auth })],
    true,
    false,
    "HelmRelease default/shop",
  ],
  [
    "another Gateway",
    (name) => [release({ route: { app: { parentRefs: [{ name }] } } })],
    "internal",
    "public",
    "HelmRelease default/shop",
  ],
  ["another class", (className) => [release({ web: { className } })], "a", "b", "HelmRelease default/shop"],
  ["a rendered release", (each) => [release(values(each)), rendered], ALLOW, {}],
  [
    "a release that only one version renders",
    (each) => [release(values(each)), ...(each === ALLOW ? [rendered] : [])],
    ALLOW,
    {},
    "HelmRelease default/shop",
  ],
  [
    "a release beside another's output",
    (each) => [release(values(each), { releaseName: "other" }), rendered],
    ALLOW,
    {},
    "HelmRelease default/shop",
  ],
  [
    "a post-renderer that Helm did not apply",
    (each) => [release({}, postRenderers(each)), rendered],
    ALLOW,
    {},
    "HelmRelease default/shop",
  ],
  [
    "a post-renderer that was applied",
    (each) => [release({}, postRenderers(each)), ingress({}, { labels: { "helm.toolkit.fluxcd.io/name": "shop" } })],
    ALLOW,
    {},
  ],
  [
    "an Application's values as text",
    (each) => [application({ values: stringify(values(each)) })],
    AUTH,
    {},
    "Application default/shop",
  ],
  ["an image bump in text", (tag) => [application({ values: stringify(values(AUTH, tag)) })], "1", "2"],
  [
    "a Helm parameter",
    (value) => [application({ parameters: [{ name: "ingress.className", value }] })],
    "a",
    "b",
    "Application default/shop",
  ],
  [
    "values in a ConfigMap",
    (each) => [object("v1", "ConfigMap", { data: { "values.yaml": stringify(values(each)) } })],
    ALLOW,
    {},
    "ConfigMap default/shop",
  ],
  [
    "an application's settings",
    (host) => [object("v1", "ConfigMap", { data: { "app.yaml": `host: ${host}` } })],
    "a.example.com",
    "b.example.com",
  ],
  ["a file of values", (each) => ({ "a/values.yaml": [values(each)] }), ALLOW, {}, "a/values.yaml"],
  ["an image bump in a file", (tag) => ({ "a/values.yaml": [values(ALLOW, tag)] }), "1", "2"],
  [
    "a JSON patch",
    (op) => ({ "patch.yaml": [[{ op, path: "/metadata/annotations/haproxy-haptic.org~1auth-url" }]] }),
    "test",
    "remove",
    "patch.yaml",
  ],
  [
    "a kustomization's patch",
    (each) => ({ "kustomization.yaml": kustomization({ patches: patches(each) }) }),
    ALLOW,
    {},
    "kustomization.yaml",
  ],
  [
    "a kustomization that stops listing a route",
    (resources) => ({ "kustomization.yaml": kustomization({ resources }), "admin.yaml": [ingress(ALLOW)] }),
    ["./admin.yaml"],
    [],
    "kustomization.yaml",
  ],
  [
    "a new directory beside a kustomization that lists none",
    (names) => ({ "kustomization.yaml": kustomization({ resources: ["project.yaml"] }), ...directories(names) }),
    ["a"],
    ["a", "b"],
  ],
  [
    "a new directory that a kustomization does not list with the others",
    (names) => ({ "kustomization.yaml": kustomization({ resources: ["a"] }), ...directories(names) }),
    ["a"],
    ["a", "b"],
    "kustomization.yaml",
  ],
  [
    "a kustomization's images and other resources",
    (newTag) => ({ "kustomization.yaml": kustomization({ resources: [newTag], images: [{ newTag }] }) }),
    "1",
    "2",
  ],
  ["a base that a patch hides", (each) => [ingress(each), ingress()], ALLOW, {}, "Ingress default/shop"],
  ["a route that is read", (each) => [ingress(each)], ALLOW, {}],
]) {
  test(`${name} is ${expected ? "unread" : "no gap"}`, () =>
    assert.deepEqual(
      unread(build(before), build(after)).map(({ subject }) => subject),
      expected ? [expected] : [],
    ));
}

test("an unread object's entry has its file, line and field", () =>
  assert.match(
    unread([release(values(ALLOW))], [release(values({}))])[0].detail,
    /all\.yaml:9: The difference is in spec\.values\.ingress\. Pass the output of helm template/,
  ));

test("without routes, only a foreign class gets advice about classes", () => {
  const hintFor = (detail) => describeNoRoutes([{ cause: "unserved", subject: "Ingress a/b", detail }]).hint;
  assert.match(hintFor(FOREIGN_CLASS), /--values, or its IngressClass or GatewayClass with -f/);
  assert.equal(hintFor("Use a DNS name."), "Ingress a/b: Use a DNS name.");
});

test("a repository gets one note of each kind, and a single note keeps its words", async () => {
  const app = (index) => [
    [`${index}/kustomization.yaml`, kustomization({})],
    [`${index}/all.yaml`, [object("example.com/v1", `Kind${index}`), ingress({}, {}, { typo: 1 })]],
    [`${index}/values.yaml`, [{ a: 1 }]],
  ];
  const notesOf = async (...sizes) => {
    const notes = new Set<string>();
    for (const length of sizes) {
      const root = write(Object.fromEntries(Array.from({ length }, (_, index) => app(index)).flat()));
      const model = await modelCluster(loadApplication([root], flags), { standIns: false });
      for (const note of [...model.warnings.map(({ text }) => text), ...describeModel(model)]) notes.add(note);
    }
    return notes;
  };
  const folded = foldNotes(await notesOf(12, 12));
  assert.equal(folded.length, 5, folded.join("\n"));
  assert.match(folded.join("\n"), /kustomizations, which are not evaluated: .* and 14 more/);
  const single = await notesOf(1);
  assert.deepEqual(foldNotes(single), [...single]);
});

function untrusted(before, after, loaded = platform) {
  const files = loadRepository([write(before)], true);
  const held = holdBack({ files, loaded }, loadRepository([write(after)], true));
  return { objects: held.files.objects.map((each) => each.object), subjects: held.gaps.map(({ subject }) => subject) };
}

test("an untrusted version gets the trusted configuration, and a difference is a gap", () => {
  const old = config({ haproxyConfig: { template: "a" } });
  const edited = config({ haproxyConfig: { template: "b" } });
  const subjects = ["HAProxyTemplateConfig shop"];
  assert.deepEqual(untrusted([old], [edited]), { objects: [old], subjects });
  assert.deepEqual(untrusted([old], [ingress()]), { objects: [old, ingress()], subjects });
  assert.deepEqual(untrusted([ingress()], [edited]), { objects: [], subjects });
  assert.deepEqual(untrusted([old], [old]), { objects: [old], subjects: [] });
});

test("an untrusted CRD is left out, and is a gap only for a watched resource", () => {
  const crd = (plural) =>
    object("apiextensions.k8s.io/v1", "CustomResourceDefinition", { spec: { names: { plural } } });
  assert.deepEqual(untrusted([ingress()], [crd("httproutes")]).subjects, ["CustomResourceDefinition shop"]);
  assert.deepEqual(untrusted([ingress()], [crd("widgets")]), { objects: [], subjects: [] });
});

for (const key of [
  "haproxy-haptic.org/config-global",
  "haproxy.org/backend-config-snippet",
  "backend-config-snippet",
]) {
  test(`only a trusted text of ${key} stays`, () => {
    const a = ingress({ [key]: "a" });
    const b = ingress({ [key]: "b" });
    const none = ingress();
    assert.deepEqual(untrusted([a], [b]), { objects: [a], subjects: ["Ingress shop"] });
    assert.deepEqual(untrusted([none], [b]), { objects: [none], subjects: ["Ingress shop"] });
    assert.deepEqual(untrusted([a], [a]), { objects: [a], subjects: [] });
    assert.deepEqual(untrusted([a], [none]), { objects: [none], subjects: [] });
  });
}

test("an untrusted name or address must be one word, while free text stays free", () => {
  const slice = (address) => object("discovery.k8s.io/v1", "EndpointSlice", { endpoints: [{ addresses: [address] }] });
  const route = (rule) => object("gateway.networking.k8s.io/v1", "HTTPRoute", { spec: { rules: [rule] } });
  for (const [invalid, field] of [
    [ingress({}, { name: "a\n  b" }), "metadata.name"],
    [object("v1", "Secret", {}, { namespace: "../a" }), "metadata.namespace"],
    [slice("10.0.0.1 check"), "endpoints[0].addresses[0]"],
    [{ ...slice("a b"), kind: "endpointslice" }, "endpoints[0].addresses[0]"],
    [object("example.com/v1", "Widget", {}, { namespace: "a b" }), "metadata.namespace"],
    [route({ backendRefs: [{ name: { message: "a\nb" } }] }), "spec.rules[0].backendRefs[0].name.message"],
    [object("external-secrets.io/v1", "ExternalSecret", { spec: { data: [{ secretKey: "a\nb" }] } }), "secret.keys[0]"],
    [route({ matches: [{ path: { value: "/a\nb" } }] }), "spec.rules[0].matches[0].path.value"],
  ]) {
    assert.throws(
      () => untrusted([ingress()], [invalid]),
      ({ message }) => /all\.yaml:\d+: /.test(message) && message.includes(`${field} has a character`),
    );
  }
  const valid = [
    ingress({ note: 'a "b"\nc' }, {}, { rules: [{ host: "*.${DOMAIN}", http: { paths: [{ path: "/(a|b) c" }] } }] }),
    slice("fd00::1"),
    object("v1", "Service", { status: { message: "Not ready yet" } }),
    object("external-secrets.io/v1", "ExternalSecret", { spec: { data: [{ secretKey: "auth" }] } }),
    object("example.com/v1", "Widget", { spec: { text: "a\nb" } }),
    route({ matches: [{ headers: [{ name: "x-a", value: "a, (b)" }] }] }),
    object("v1", "Secret", { stringData: { "tls.crt": "a\nb" } }),
  ];
  assert.deepEqual(untrusted([ingress()], valid), { objects: valid, subjects: [] });
});

test("an untrusted version's links must lead to its own visible files", () => {
  const outside = write([ingress()]);
  const withLink = (target, link) => {
    const root = write({ "a/all.yaml": [], ".git/config": [], "chart/Chart.yaml": [], "chart/templates/a.yaml": [] });
    symlinkSync(target, join(root, link));
    return () => assertNoEscapingLinks(root);
  };
  assert.throws(withLink(join(outside, "all.yaml"), "b.yaml"), /b\.yaml: --untrusted rejects a symbolic link/);
  assert.throws(withLink("../..", "a/up"), /a\/up: /);
  assert.throws(withLink("/no/such/file", "b.yaml"), /b\.yaml: /);
  assert.throws(withLink(".git/config", "b.yaml"), /b\.yaml: /);
  assert.throws(withLink(outside, "chart/templates/.hidden"), /\.hidden: /);
  assert.doesNotThrow(withLink("a/all.yaml", "b.yaml"));
  assert.doesNotThrow(withLink(outside, ".venv"));
  symlinkSync(outside, `${outside}-link`);
  assert.throws(() => assertNoEscapingLinks(`${outside}-link/all.yaml`), /a path through a symbolic link/);
});

test("--untrusted rejects --fetch, and trusted files from within NEW", () => {
  const paths = [write([ingress()]), write([ingress()])];
  assert.throws(() => loadVersions({ ...flags, fetch: true }, paths), /cannot be combined with --fetch/);
  assert.throws(() => loadVersions({ ...flags, file: [join(paths[1], "all.yaml")] }, paths), /is part of NEW/);
  assert.deepEqual(loadVersions({ ...flags, file: [write([allowsSnippets])] }, paths).listGaps(), []);
});

test.run();

// runner: tier full
// runner: needs haproxy helm kubectl
// runner: limit 300 s
/** What `haptic diff --requests --base` tells a reviewer about new classes, alternative parts and unreadable input. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { chart, flux, ingress, object, OFFICE, release, Repository } from "./harness.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("helm", "kubectl"));

test("an Ingress that moves to a new class is still compared, and a new host without guards passes", async () => {
  using repository = new Repository({ "all.yaml": ingress("shop", OFFICE) });
  const { changes, unverified, log } = await repository
    .commit({ "all.yaml": ["shop", "blog"].map((name) => ingress(name, {}, undefined, "edge")) })
    .diff();
  assert.deepEqual(
    changes.map(({ host, protection, isBroken }) => [host, protection, isBroken]),
    [
      ["shop.example.com", "lost", false],
      ["blog.example.com", "kept", false],
    ],
    log,
  );
  assert.deepEqual(
    unverified.map(({ cause, subject }) => `${cause} ${subject}`),
    ["class Ingress shop", "gateway shop.example.com"],
  );
});

test("an IngressRoute that already uses another namespace's Middleware is compared", async () => {
  const metadata = { name: "office", namespace: "shared" };
  const routes = [{ match: "Host(`shop.test`)", middlewares: [metadata], services: [{ name: "shop", port: 80 }] }];
  const files = (range) => ({
    "all.yaml": [
      object("traefik.io/v1alpha1", "IngressRoute", "shop", { spec: { routes } }),
      object("traefik.io/v1alpha1", "Middleware", "office", {
        metadata,
        spec: { ipAllowList: { sourceRange: [range] } },
      }),
    ],
  });
  using repository = new Repository(files("10.0.0.0/16"));
  const { protection, unverified, log } = await repository.commit(files("10.0.0.0/8")).diff(["--untrusted"]);
  assert.deepEqual([protection, unverified], ["lost", []], log);
});

test("the edited annotations of a v1beta1 Ingress are named", async () => {
  const files = (annotations) => ({
    "shop.yaml": { ...ingress("shop", annotations), apiVersion: "networking.k8s.io/v1beta1" },
  });
  using repository = new Repository(files({ ...OFFICE, "haproxy-haptic.org/auth-secret": "users" }));
  const { code, log } = await repository.commit(files({})).diff();
  assert.equal(code, 1, log);
  assert.match(log, /haptic\.org\/\{allowlist-source-range, auth-secret\}.*convert it/);
});

test("a file that the clone lacks is left out, and counts only if it changed", async () => {
  using repository = new Repository({ "a.json": "[1]", "b.json": "[2]", "shop.yaml": ingress("shop", OFFICE) });
  repository.commit({ "b.json": "[3]", "shop.yaml": ingress("shop") });
  for (const id of repository.git("rev-parse", "main:a.json", "main:b.json", "HEAD:b.json").trim().split("\n")) {
    repository.edit({ [`.git/objects/${id.slice(0, 2)}/${id.slice(2)}`]: null });
  }
  const { allowLists, touched, untouched } = await repository.render();
  assert.deepEqual(allowLists, { default: ["shop 10.0.0.0/8", "shop open"] });
  assert.match(untouched, /^a\.json: the checkout lacks/);
  assert.match(touched, /^b\.json: .*the checkout lacks/);
});

test("an error that quotes a binary file is cut", async () => {
  using repository = new Repository({
    "shop.yaml": ingress("shop"),
    "app/kustomization.yaml": { configMapGenerator: [{ name: "logo", files: ["logo.bin"] }] },
    "app/logo.bin": "\u0080\u007f".repeat(50_000),
  });
  const { untouched } = await repository.render();
  assert.match(untouched, /^app: .{100,400}control characters are not allowed$/);
});

test("the report starts with a build that the change breaks, and asks nothing about what that deploys", async () => {
  const listing = (directory, ...resources) => ({ [`${directory}/kustomization.yaml`]: { resources } });
  using repository = new Repository({
    "clusters/prod/all.yaml": [flux("apps", { path: "apps" }), flux("web", { path: "web" })],
    ...listing("apps", "releases.yaml", "team"),
    "apps/releases.yaml": ["a", "b"].map((name) => release(name, { chart: `absent/${name}` })),
    ...listing("apps/team", "shop"),
    ...listing("apps/team/shop", "admin.yaml"),
    "apps/team/shop/admin.yaml": ingress("admin", OFFICE, "admin.shop.test"),
    "web/all.yaml": [ingress("wide", {}, "*.shop.test"), ingress("blog", OFFICE)],
  });
  repository.commit({
    "apps/team/shop/admin.yaml": "kind: [",
    "web/all.yaml": [ingress("wide", {}, "*.shop.test"), ingress("blog")],
  });
  const { code, log } = await repository.diff(["-o", "text"]);
  assert.equal(code, 1, log);
  assert.match(
    log,
    /^To decide\n {2}Kustomization apps .*no longer builds.*\n.*in apps\/team\/shop: .*admin\.yaml.*line \d/,
  );
  assert.deepEqual(log.match(/(?<= {2})\w.*\?$/gm), ["Should blog.example.com/ admit more requests?"]);
});

test("an environment gets no route from its chart's other values", async () => {
  using repository = new Repository({
    ...chart("chart"),
    "chart/templates/admin.yaml": `{{ if not .Values.lean }}\n${JSON.stringify(ingress("admin"))}\n{{ end }}`,
    "chart/values-prod.yaml": { lean: true },
  });
  const { allowLists } = await repository
    .commit({ "chart/values-prod.yaml": { lean: true, annotations: OFFICE } })
    .render();
  assert.deepEqual(allowLists.prod, ["shop open", "shop 10.0.0.0/8"]);
});

test("an untouched part stays out of an environment when their conflict ends", async () => {
  using repository = new Repository({ "east.yaml": ingress("shop", OFFICE), "west.yaml": ingress("shop") });
  const { allowLists } = await repository.commit({ "east.yaml": ingress("store", OFFICE) }).render();
  assert.deepEqual(allowLists.default, ["shop 10.0.0.0/8", "store 10.0.0.0/8"]);
});

test("a route that its kustomization no longer lists is only gone", async () => {
  const listing = (...resources) => ({ "kustomization.yaml": { resources, commonAnnotations: OFFICE } });
  using repository = new Repository({ ...listing("a.yaml", "b.yaml"), "a.yaml": ingress("a"), "b.yaml": ingress("b") });
  const { allowLists, touched } = await repository.commit(listing("a.yaml")).render();
  assert.deepEqual([allowLists, touched], [{ default: ["a 10.0.0.0/8, b 10.0.0.0/8", "a 10.0.0.0/8"] }, ""]);
});

test("patches and generators for a chart that is left out do not hide the other routes", async () => {
  const patch = (annotations) => ({ "live/wiki.yaml": ingress("wiki", annotations) });
  using repository = new Repository({
    "base/kustomization.yaml": { helmCharts: [{ name: "absent" }], resources: ["shop.yaml"] },
    "base/shop.yaml": ingress("shop"),
    "live/kustomization.yaml": {
      resources: ["../base"],
      patches: [{ path: "wiki.yaml" }, { patch: JSON.stringify(ingress("shop", OFFICE)) }],
      components: ["../extra"],
      configMapGenerator: [{ name: "settings", behavior: "merge", literals: ["a=b"] }],
    },
    "extra/kustomization.yaml": {
      kind: "Component",
      configMapGenerator: [{ name: "settings", behavior: "merge", literals: ["c=d"] }],
    },
    ...patch(OFFICE),
  });
  const { allowLists, touched } = await repository.commit(patch({})).render();
  assert.deepEqual(allowLists, { default: ["shop 10.0.0.0/8", "shop 10.0.0.0/8"] });
  assert.match(touched, /^chart absent of base: .*live\/wiki\.yaml/);
});

for (const [name, environments] of [
  ["database", ["default"]],
  ["shop", ["default", "b.yaml"]],
]) {
  test(`two definitions of the Service ${name} give ${environments.join(" and ")}`, async () => {
    const service = (port) => object("v1", "Service", name, { spec: { ports: [{ port }] } });
    using repository = new Repository({ "a.yaml": service(80), "b.yaml": service(81), "shop.yaml": ingress("shop") });
    assert.deepEqual(Object.keys((await repository.render()).allowLists), environments);
  });
}

test.run();

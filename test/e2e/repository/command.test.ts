// runner: tier full
// runner: needs haproxy helm kubectl
// runner: limit 600 s
/** `haptic diff --requests --base`, from a checkout to the exit code. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { ALLOW, flux, ingress, object, OFFICE, release, Repository } from "./harness.ts";

const test = needing(base, missingHaproxy("3.4") ?? missingPrograms("helm", "kubectl"));
const NGINX = { "nginx.ingress.kubernetes.io/whitelist-source-range": "10.0.0.0/8" };
const TIMEOUT = "haproxy-haptic.org/timeout-server";
const nginx = (annotations) => ingress("shop", annotations, undefined, "nginx");

test("an uncommitted edit is compared with the old version's class and library, and the checkout stays as it is", async () => {
  const foreign = object("networking.k8s.io/v1", "IngressClass", "nginx", {
    spec: { controller: "k8s.io/ingress-nginx" },
  });
  using repository = new Repository({
    "k8s/shop.yaml": [foreign, nginx(NGINX)],
    "k8s/invalid.yaml": { ...ingress("blog"), spec: { rules: 1 } },
  });
  const { code, changes, unverified, notes, log } = await repository
    .edit({ "k8s/shop.yaml": [foreign, nginx({})] })
    .diff();
  assert.equal(code, 1, log);
  assert.deepEqual(
    changes.map(({ protection, file, line }) => [protection, file, line]),
    [["lost", "k8s/shop.yaml", 8]],
  );
  assert.deepEqual(unverified, []);
  assert.match(notes.join("\n"), /library nginx-ingress[^]*IngressClass nginx[^]*Ingress blog: it is invalid/);
  assert.equal(repository.git("status", "--porcelain", "--ignored"), " M k8s/shop.yaml\n");
});

test("a class or library that only the new version uses is unverified, until the target branch's settings have it", async () => {
  const settings = { ".haptic-diff.yaml": { classes: ["nginx"], libraries: ["nginx-ingress"] } };
  using repository = new Repository({ "home.yaml": ingress("home") });
  const first = await repository.commit({ ...settings, "new.yaml": [nginx(OFFICE), ingress("blog", NGINX)] }).diff();
  assert.equal(first.code, 1, first.log);
  // Without its library, the blog's allow list closes the route.
  assert.deepEqual(
    first.unverified.map(({ cause }) => cause),
    ["class", "closed", "ignored"],
  );
  repository.git("checkout", "-q", "main");
  repository.commit({ ...settings, "home.yaml": ingress("home", OFFICE) }).git("checkout", "-q", "change");
  const second = await repository.diff();
  assert.equal(second.code, 0, second.log);
});

test("the settings' values come from the target branch", async () => {
  const values = (enabled) => ({
    "ci/haptic.yaml": { controller: { templateLibraries: { nginxIngress: { enabled } } } },
  });
  using repository = new Repository({
    ".haptic-diff.yaml": { values: ["ci/haptic.yaml"] },
    ...values(true),
    "shop.yaml": ingress("shop", NGINX),
  });
  const { protection, unverified, log } = await repository
    .commit({ ...values(false), "shop.yaml": ingress("shop") })
    .diff(["--untrusted"]);
  assert.equal(protection, "lost", log);
  assert.deepEqual(
    unverified.map(({ subject }) => subject),
    ["ci/haptic.yaml"],
  );
});

test("a move to a class that the settings call internal passes", async () => {
  const routes = (name) => ({
    "routes.yaml": [ingress("shop", {}, undefined, name), ingress("wiki", {}, undefined, "office")],
  });
  using repository = new Repository({ ".haptic-diff.yaml": { internal: ["office"] }, ...routes("public") });
  const { code, log } = await repository.commit(routes("office")).diff();
  assert.equal(code, 0, log);
});

test("a file that git-crypt has locked gets a note, and is unverified only if it changed", async () => {
  using repository = new Repository({ "shop.yaml": ingress("shop"), "secret.yaml": "\0GITCRYPT\0one" });
  const same = await repository.diff();
  assert.equal(same.code, 0, same.log);
  assert.match(same.notes.join(), /secret\.yaml: it is encrypted/);
  const changed = await repository.commit({ "secret.yaml": "\0GITCRYPT\0two" }).diff();
  assert.deepEqual([changed.code, changed.unverified.map(({ file }) => file)], [1, ["secret.yaml"]]);
});

test("a route to the Service of a chart that is not rendered is still compared, and the text names its environment", async () => {
  const database = object("v1", "Service", "database", { spec: { ports: [{ port: 5432 }] } });
  using repository = new Repository({
    "all.yaml": [database, release("shop", { chart: "absent" })],
    "dev/shop.yaml": ingress("shop"),
    "prod/shop.yaml": ingress("shop", OFFICE),
  });
  const { log } = await repository.commit({ "prod/shop.yaml": ingress("shop") }).diff(["-o", "text"]);
  assert.match(log, /403 becomes 200.*\n.*\(prod\/shop\.yaml:1\) in prod\n/);
});

test("an Ingress of Traefik gets that library, and no other for a generic annotation", async () => {
  const guard = object("traefik.io/v1alpha1", "Middleware", "office", {
    spec: { ipAllowList: { sourceRange: ["10.0.0.0/8"] } },
  });
  const files = (annotations) => ({
    "shop.yaml": [
      guard,
      ingress("shop", { "ingress.kubernetes.io/ssl-redirect": "false", ...annotations }, undefined, "traefik"),
    ],
  });
  using repository = new Repository(
    files({ "traefik.ingress.kubernetes.io/router.middlewares": "default-office@kubernetescrd" }),
  );
  const { protection, notes, log } = await repository.commit(files({})).diff();
  assert.equal(protection, "lost", log);
  assert.deepEqual(notes.join().match(/(?<=assuming the library )[-\w]+/g), ["traefik"]);
});

const BASE = {
  "apps/shop/deep/ingress.yaml": ingress(
    "shop",
    { [ALLOW]: "${clients:=10.0.0.0/8}", [TIMEOUT]: "${timeout:=9s}" },
    "${hostname}",
  ),
};
const instance = (name, substitute = {}, spec = {}) =>
  flux(name, { path: "./apps/shop", postBuild: { substitute: { hostname: "a.example.com", ...substitute } }, ...spec });

test("two Flux Kustomizations that share a base without kustomization.yaml are both compared", async () => {
  const cluster = (variables) => ({
    "cluster/apps.yaml": [
      instance("a", variables, { namePrefix: "a-" }),
      instance("b", { hostname: "b.example.com" }, { nameSuffix: "-b" }),
    ],
  });
  using repository = new Repository({ ...BASE, ...cluster({}) });
  const { code, routes, changes, log } = await repository.commit(cluster({ timeout: "45s" })).diff();
  assert.equal(code, 0, log);
  assert.deepEqual([routes, changes.map(({ after }) => after)], [2, ["Ingress default/a-shop"]]);
});

test("a variable that widens an allow list fails, in its cluster only", async () => {
  using repository = new Repository({
    ...BASE,
    "clusters/east/apps.yaml": instance("a"),
    "clusters/west/apps.yaml": instance("a"),
  });
  const { code, routes, changes, log } = await repository
    .commit({ "clusters/west/apps.yaml": instance("a", { clients: "0.0.0.0/0" }) })
    .diff();
  assert.deepEqual([code, routes], [1, 1], log);
  assert.partialDeepStrictEqual(changes, [
    { protection: "lost", environments: ["west"], file: "apps/shop/deep/ingress.yaml" },
  ]);
});

test("a renamed Flux Kustomization passes", async () => {
  using repository = new Repository({ ...BASE, "cluster/apps.yaml": instance("a") });
  const { code, unverified, log } = await repository.commit({ "cluster/apps.yaml": instance("b") }).diff();
  assert.deepEqual([code, unverified], [0, []], log);
});

for (const [title, files, args, message] of [
  ["an unknown ref", {}, ["--base", "absent"], /absent is not a commit[^]*fetch-depth/],
  ["an unknown path", {}, ["a", "b", "c"], /a is in neither version/],
  [
    "a misspelled setting",
    { ".haptic-diff.yaml": "exclude: []\nclass: [a]" },
    [],
    /main:\.haptic-diff\.yaml:2.*unknown setting class/,
  ],
  ["a repository without routes", {}, [], /neither version has a route/],
  [
    "trusted values from an untrusted checkout",
    { "a.yaml": "{}" },
    ["--untrusted", "--values", "a.yaml"],
    /part of the checkout/,
  ],
]) {
  test(`${title} is an error`, async () => {
    using repository = new Repository(files);
    const { code, log } = await repository.diff(args);
    assert.match(log, message);
    assert.equal(code, 2);
  });
}

test.run();

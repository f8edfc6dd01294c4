// runner: tier ci
import assert from "node:assert/strict";
import { test } from "uvu";
import { checkMigration } from "../../../src/toolkit/migration/check/check.ts";
import { formatReport } from "../../../src/toolkit/migration/check/format.ts";
import { fromFiles, loadRules } from "../../../src/toolkit/migration/check/input.ts";
import { parseObjects } from "../../../src/engine/config/index.ts";
import { ingress, service } from "../../libraries/harness/objects.ts";

const NGINX = "nginx.ingress.kubernetes.io/";
const rules = loadRules();
const read = (...items) =>
  fromFiles(parseObjects(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "in.json"), rules);
const site = (name, annotations, path = `${name}.test/`, backend = "web") =>
  ingress(
    name,
    { [path]: backend },
    { ingressClassName: "nginx" },
    Object.fromEntries(
      Object.entries(annotations).map(([key, value]) => [key.includes("/") ? key : NGINX + key, value]),
    ),
  );
const office = { "whitelist-source-range": "192.0.2.0/24" };

const cases = {
  same: [
    site("unknown", { colour: "red" }),
    site("unrelated", { "cert-manager.io/issuer": "a" }),
    site("allow-list", office),
    site("body-size", { "proxy-body-size": "8m" }),
    site("string-prefix", {}, "~prefix.test/api"),
    site("tls-neighbor", {}, "tls.test/neighbor"),
    site("harmless-value", { "enable-modsecurity": "false" }),
  ],
  different: [
    site("legacy-prefix", { "ingress.kubernetes.io/auth-url": "http://auth.test" }),
    site("misspelled", { "whitelist-source-ranges": "192.0.2.0/24" }),
    site("annotated-service", {}, "service.test/", "guarded"),
    site("invalid-origin", { "enable-cors": "true", "cors-allow-origin": "$http_origin" }),
    site("grpc-body-size", { "proxy-body-size": "8m", "backend-protocol": "GRPC" }),
    site("header-snippet", { "configuration-snippet": 'more_set_headers "A: b";' }),
    site("other/open-pattern", {}, "regex.test/open"),
  ],
  unverified: [
    site("secret-not-given", { "auth-type": "basic", "auth-secret": "users" }),
    site("service-not-given", {}, "absent.test/", "absent"),
    site("inherits-missing-ca", {}, "mtls.test/neighbor"),
  ],
  lost: [
    site("unsupported", { "enable-opentelemetry": "true" }),
    site("invalid-timeout", { "proxy-connect-timeout": "soon" }),
  ],
  blocked: [
    site("invalid-list", { "whitelist-source-range": "office" }),
    site("no-global-auth", { "enable-global-auth": "true" }),
    site("waf", { "enable-modsecurity": "true" }),
    site("deny-snippet", { "configuration-snippet": "auth_jwt on;" }),
    site("unusable-secret", { "auth-secret": "empty" }),
    site("other-namespace", { "auth-secret": "shared/users" }),
    site("host-snippet", { "server-snippet": "auth_jwt on;" }),
  ],
  exposed: [
    site("other/snippet-sibling", {}, "host-snippet.test/api"),
    site("other/mtls-sibling", {}, "mtls.test/api"),
    site("other/tls-sibling", {}, "tls.test/api"),
    site("third/guarded-pattern", office, "regex.test/admin"),
    site("literal-pattern", office, "~literal.test/admin/.*"),
    site("shadowed", office, "unrelated.test/"),
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "controller-settings", labels: { "app.kubernetes.io/name": "ingress-nginx" } },
      data: { "global-auth-url": "http://user:s3cret@auth.test" },
    },
  ],
};
const input = read(
  ...Object.values(cases).flat(),
  ingress("tls", { "tls.test/": "web" }, { ingressClassName: "nginx", tls: [{ hosts: ["tls.test"] }] }),
  site("regex", { "rewrite-target": "/$1" }, "~regex.test/api/(.*)"),
  service("other/web"),
  service("third/web"),
  site("mtls", { "auth-tls-secret": "ca" }),
  ingress(
    "internal",
    { "internal.test/": "web" },
    {},
    { "kubernetes.io/ingress.class": "internal", "haproxy.org/allow-list": "192.0.2.1" },
  ),
  service("web"),
  service("guarded", undefined, { annotations: { "haproxy.org/allow-list": "192.0.2.1" } }),
  { apiVersion: "v1", kind: "Secret", metadata: { name: "empty" } },
);
const report = await checkMigration(input, rules);
const find = ({ objects }, name) => objects.find((each) => each.name === name);

for (const [verdict, objects] of Object.entries(cases)) {
  for (const { name } of objects.map(({ metadata }) => metadata)) {
    test(`migrate-check rates the migration of the ingress-nginx sample "${name}" as "${verdict}"`, () =>
      assert.equal(find(report, name).verdict, verdict, JSON.stringify(find(report, name))));
  }
}

test("migrate-check suggests Helm values that enable the template libraries for the Ingress annotations in use", () => {
  const { templateLibraries, config } = report.helmValues.controller;
  assert.deepEqual(Object.keys(templateLibraries), ["haproxytech", "nginxIngress"]);
  assert.deepEqual(config.templatingSettings.extraContext.sslRedirect, { enabled: true, code: 308 });
  assert.deepEqual(report.optInValues.controller.config.templatingSettings.extraContext, {
    annotations: { allowCrossNamespaceSecrets: true },
  });
});

test("migrate-check's report names the Ingress and the annotation whose protection would be lost by migrating", () => {
  const text = formatReport(report);
  assert.match(text, /EXPOSED +\S+auth-tls-secret\n +Ingress default\/mtls sets this/);
  assert.match(text, /\["internal","nginx"\] were checked as one release/);
  assert.doesNotMatch(text, /s3cret|migrate-check\.yaml/);
});

test("migrate-check's verdict on each Ingress respects the user's options, such as the list of annotations to ignore", async () => {
  const annotations = { allowCrossNamespaceSecrets: true, ignore: [`${NGINX}server-snippet`] };
  const settings = { libraries: ["nginx-ingress", "spoa-hub"], extraContext: { annotations } };
  const checked = await checkMigration(input, rules, { settings, classes: ["nginx"], accept: ["global-auth-url"] });
  const expected = {
    waf: "different",
    "other-namespace": "unverified",
    "host-snippet": "lost",
    "controller-settings": "different",
    "annotated-service": "different",
    internal: undefined,
  };
  for (const [name, verdict] of Object.entries(expected)) assert.equal(find(checked, name)?.verdict, verdict, name);
});

const withPaths = (name, count, annotations) => ({
  ...site(name, annotations),
  spec: ingress(name, Object.fromEntries(Array.from({ length: count }, (_, i) => [`${name}.test/${i}`, "web"]))).spec,
});

test("migrate-check reports an Ingress too large to render as blocked, and still checks the others", async () => {
  const objects = read(
    withPaths("huge", 20_000, office),
    site("invalid", { "proxy-body-size": "big" }),
    service("web"),
  );
  const checked = await checkMigration(objects, rules, { accept: ["RenderFailed"] });
  assert.equal(find(checked, "huge").verdict, "blocked");
  assert.match(
    find(checked, "huge").findings.at(-1).message,
    /Ingress default\/huge: .*budget.* 7 million steps.*split the Ingress/,
  );
  assert.equal(find(checked, "invalid").findings[0].status, "lost");
});

test("migrate-check does not report an Ingress as unsupported just because its server-snippet is long", async () => {
  const snippet = Array.from({ length: 120 }, (_, i) => `if ($arg_a = ${i}) { return 403; }`).join("\n");
  const checked = await checkMigration(
    read(withPaths("long", 8, { "server-snippet": snippet }), service("web")),
    rules,
  );
  assert.equal(find(checked, "long").verdict, "different", JSON.stringify(find(checked, "long")));
});

test("migrate-check reports a guard whose library stays off as blocking, unless another of its kind replaces it", async () => {
  const objects = read(
    service("web"),
    site("closed", office),
    site("replaced", { ...office, "haproxy-haptic.org/allowlist-source-range": "192.0.2.0/24" }),
    site("tuned", { "proxy-body-size": "8m" }),
    site("middlewares", { "traefik.ingress.kubernetes.io/router.middlewares": "default-auth@kubernetescrd" }),
  );
  const settings = { libraries: ["haptic-annotations"], extraContext: {} };
  const checked = await checkMigration(objects, rules, { settings, classes: ["nginx"] });
  assert.deepEqual(Object.fromEntries(checked.objects.map(({ name, verdict }) => [name, verdict])), {
    closed: "blocked",
    replaced: "lost",
    tuned: "lost",
    middlewares: "blocked",
  });
});

test("migrate-check names the settings for shared rate limits and tracing", async () => {
  const annotations = { "global-rate-limit": "10", "enable-opentelemetry": "true" };
  const checked = await checkMigration(read(site("shop", annotations), service("web")), rules);
  assert.match(JSON.stringify(find(checked, "shop")), /rateLimit\.shared\.enabled/);
  assert.match(JSON.stringify(find(checked, "shop")), /extraContext\.tracing/);
});

test("migrate-check rejects an extensions/v1beta1 Ingress and an Ingress that is defined twice", () => {
  assert.throws(() => read({ ...site("old", {}), apiVersion: "extensions/v1beta1" }), /in.json:1: .*Convert it/);
  assert.throws(() => read(site("a", {}), site("a", {})), /defined twice/);
});

test("migrate-check rejects a manifest with a misspelled kind, and names the file and line", () => {
  const text = (kind) => `apiVersion: networking.k8s.io/v1\nkind: ${kind}\nmetadata: {name: a}\n`;
  const check = (kind) => fromFiles(parseObjects(`${text("Ingress")}---\n${text(kind)}`, "in.yaml"), rules);
  for (const kind of ["ingress", "Ingres", "Ingresses"]) {
    assert.throws(() => check(kind), new RegExp(`in.yaml:6: unknown kind "${kind}". Did you mean Ingress\\?`));
  }
  assert.equal(check("NetworkPolicy").objects.length, 1);
});

test.run();

// runner: tier full
// runner: limit 600 s
/** `haptic diff --requests` on what GitOps repositories hold, and on a version that is not trusted. */
import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { chmodSync, readFileSync, symlinkSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { test } from "uvu";
import { stringify } from "yaml";
import { testHaproxy } from "../../support/parts.ts";
import { Folder } from "./harness.ts";

const folder = new Folder().write({ "private.map": "key content-of-the-file\n" });
test.after(() => folder.remove());

const object = (apiVersion, kind, name, spec, annotations = {}) => ({
  apiVersion,
  kind,
  metadata: { name, annotations },
  spec,
});
const ingress = (name, annotations = {}) => {
  const paths = [{ path: "/", pathType: "Prefix", backend: { service: { name, port: { number: 80 } } } }];
  const spec = { ingressClassName: "haptic", rules: [{ host: `${name}.example.com`, http: { paths } }] };
  const prefixed = Object.entries(annotations).map(([key, value]) => [`haproxy-haptic.org/${key}`, value]);
  return object("networking.k8s.io/v1", "Ingress", name, spec, Object.fromEntries(prefixed));
};
const config = (spec) => object("haproxy-haptic.org/v1alpha1", "HAProxyTemplateConfig", "haptic", spec);
const gatewayApi = (kind, name, spec) => object("gateway.networking.k8s.io/v1", kind, name, spec);

function diff(before, after, flags = [], env = {}) {
  const toYaml = (objects) => objects.map((each) => stringify(each)).join("---\n");
  folder.write({ "old/all.yaml": toYaml(before), "new/all.yaml": toYaml(after) });
  return folder.haptic(["diff", "--requests", "--fail-on=protection", "--json", ...flags, "old", "new"], "", env);
}
const listGaps = (out) => JSON.parse(out).unverified.map(({ cause, subject }) => `${cause} ${subject}`);

test("a HelmRelease that loses its guard beside a plain route fails the check", async () => {
  const release = (annotations) =>
    object("helm.toolkit.fluxcd.io/v2", "HelmRelease", "admin", { values: { ingress: { annotations } } });
  const guarded = release({ "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8" });
  const { code, out, err } = await diff([ingress("shop"), guarded], [ingress("shop"), release({})]);
  assert.deepEqual([code, listGaps(out)], [1, ["unread HelmRelease default/admin"]], out + err);
});

test("without a served route, the error names the rejected class and the variable", async () => {
  const route = (name, host) =>
    gatewayApi("HTTPRoute", name, {
      parentRefs: [{ name }],
      hostnames: [host],
      rules: [{ backendRefs: [{ name: "shop", port: 80 }] }],
    });
  const listeners = [{ name: "http", port: 80, protocol: "HTTP", hostname: "*.example.com" }];
  const parametersRef = { group: "gateway.envoyproxy.io", kind: "EnvoyProxy", name: "envoy", namespace: "net" };
  const objects = [
    gatewayApi("GatewayClass", "moved", { controllerName: "haproxy-haptic.org/controller", parametersRef }),
    gatewayApi("Gateway", "a", { gatewayClassName: "moved", listeners }),
    gatewayApi("Gateway", "b", { gatewayClassName: "haptic", listeners }),
    route("a", "a.example.com"),
    route("b", "b.${DOMAIN}"),
    JSON.parse(JSON.stringify(ingress("c")).replace("example.com", "${ZONE}")),
  ];
  const { code, err } = await diff(objects, objects, ["-R"]);
  assert.match(err, /HTTPRoute default\/a: .*parametersRef of the GatewayClass/);
  assert.match(err, /HTTPRoute default\/b: No value was substituted for \$\{DOMAIN\}/);
  assert.match(err, /Ingress default\/c: No value was substituted for \$\{ZONE\}/);
  assert.doesNotMatch(err, / -R |--values/);
  assert.equal(code, 2);
});

const TOKEN = { JOB_TOKEN: "value-of-the-variable" };
const READS = `http-response set-header x-a %[env(JOB_TOKEN)]
http-response set-header x-b %[str(key),map(${folder.path}/private.map)]`;
const reading = config({ templateSnippets: { "frontend-extra-900-read": { template: READS } } });

test("by default, the new version's templates run with the user's variables and files", async () => {
  const { out, err } = await diff([ingress("shop")], [ingress("shop"), reading], [], TOKEN);
  assert.match(out, /value-of-the-variable[^]*content-of-the-file/, out + err);
});

test("with --untrusted, HAProxy gets no variable, file, name to resolve or address to contact", async () => {
  let contacts = 0;
  const dns = createSocket("udp4", () => contacts++).bind(0, "127.0.0.1");
  const tcp = createServer((socket) => socket.destroy(void contacts++)).listen(0, "127.0.0.1");
  await Promise.all([once(dns, "listening"), once(tcp, "listening")]);
  const { port } = tcp.address();
  const url = `http://localhost:${port}/`;
  folder.write({
    haproxy: `#!/bin/sh
[ ! -f haproxy.cfg ] || { env; cat haproxy.cfg; } >> ${folder.path}/seen
exec ${testHaproxy("3.4")} "$@"\n`,
  });
  chmodSync(join(folder.path, "haproxy"), 0o755);

  // The trusted configuration takes a server's name and a URL from the objects.
  const trusted = {
    templatingSettings: {
      extraContext: {
        annotations: { allowSnippets: true },
        externalName: { enabled: true, allowLoopback: true },
        nameservers: [`127.0.0.1:${dns.address().port}`],
      },
    },
    templateSnippets: {
      "global-top-900-own": {
        template: `backend own
  mode http
{% for i, each := range resources.services.List() %}{% if each.spec.externalName %}
  server s{{ i }} {{ each.spec.externalName }}:${port} check
  # {{ http.Fetch("http://" + each.spec.externalName + ":${port}/") }}
{% end %}{% end %}`,
      },
    },
  };
  const edited = {
    ...trusted,
    templateSnippets: { ...trusted.templateSnippets, ...reading.spec.templateSnippets },
  };
  const external = { type: "ExternalName", externalName: "localhost", ports: [{ port: 80, targetPort: port }] };
  const { code, out, err } = await diff(
    [config(trusted), ingress("shop"), ingress("admin", { "allowlist-source-range": "10.0.0.0/8" })],
    [
      config(edited),
      ingress("shop", { "config-backend": READS }),
      ingress("admin"),
      ingress("auth", { "auth-url": url, "mirror-target": url }),
      ingress("header", { "response-set-header": `x-c %[str(key),map(${folder.path}/private.map)]\${JOB_TOKEN}` }),
      ingress("external"),
      object("v1", "Service", "external", external),
      ...["shop", "admin", "auth", "header"].map((name) =>
        object("v1", "Service", name, { selector: { name }, ports: [{ port: 80 }] }),
      ),
    ],
    ["--untrusted", "--haproxy", join(folder.path, "haproxy")],
    { ...TOKEN, HAPTIC_HAPROXY_ENV_GIVEN: "forwarded" },
  ).finally(() => [dns.close(), tcp.close()]);

  assert.equal(code, 1, out + err);
  const seen = readFileSync(join(folder.path, "seen"), "utf8");
  assert.doesNotMatch(out + err + seen, /value-of-the-variable|content-of-the-file/);
  assert.match(seen, /^GIVEN=forwarded$/m);
  assert.match(seen, /^server s\d+ unix@/m);
  assert.doesNotMatch(seen, /^\s*(resolvers |server \S+ (?!"?unix@)\S)|x-[ab] %\[/m);
  assert.equal(contacts, 0);
  const gaps = listGaps(out);
  for (const subject of ["HAProxyTemplateConfig haptic", "Ingress shop"]) {
    assert.ok(gaps.includes(`configuration ${subject}`), gaps.join("\n"));
  }
  const lost = JSON.parse(out).changes.filter(({ protection }) => protection === "lost");
  assert.deepEqual([...new Set(lost.map(({ host }) => host))], ["admin.example.com"]);
});

test("with --untrusted, an object that HAProxy rejects is left out, and the others are compared", async () => {
  const platform = config({ templatingSettings: { extraContext: { annotations: { allowSnippets: true } } } });
  const objects = [platform, ingress("shop"), ingress("typo", { "config-backend": "no-such-keyword" })];
  const { code, out, err } = await diff(objects, objects, ["--untrusted"]);
  assert.deepEqual([code, JSON.parse(out).unchanged], [0, 1], out + err);
});

test("with --untrusted, a link that leaves the new version is an error", async () => {
  symlinkSync("../private.map", join(folder.path, "new/link.yaml"));
  const { code, out } = await diff([ingress("shop")], [ingress("shop")], ["--untrusted"]);
  assert.match(out, /new\/link\.yaml: --untrusted rejects a symbolic link/);
  assert.equal(code, 2);
});

test.run();

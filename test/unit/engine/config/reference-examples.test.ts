// runner: needs haproxy
/** An example of each configuration field is loaded, rendered and checked as a validation test. */
import { readdirSync, readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { runTests } from "../../../../src/cli/validate/run-tests.ts";
import { parseYaml } from "../../../../src/engine/manifest/index.ts";
import { config, failures, HEAD, library, loadText, toYaml, watch } from "../../adapters/validation/suite.ts";

const FOLDER = new URL("reference-examples/", import.meta.url);
const read = (name) => parseYaml(readFileSync(new URL(name, FOLDER), "utf8"))[0];

const watchedResources = {
  ingresses: watch("networking.k8s.io/v1", "ingresses"),
  routes: watch("example.com/v1", "routes"),
  secrets: watch("v1", "secrets"),
  certificates: watch("v1", "secrets"),
};
const secret = { metadata: { name: "tls-cert" }, data: { "tls.crt": btoa("CERT"), "tls.key": btoa("KEY") } };
const annotations = {
  "haproxy-haptic.org/hsts-enable": "true",
  "kubectl.kubernetes.io/last-applied-configuration": "{}",
};
const fixtures = {
  ingresses: [
    { metadata: { name: "shop", annotations }, spec: { rules: [{ host: "shop.example" }] } },
    { metadata: { name: "wiki" } },
  ],
  routes: [{ metadata: { name: "api" } }],
  secrets: [secret],
  certificates: [secret],
};
const extraContext = {
  controllerNamespace: "haptic",
  routeResource: "ingresses",
  namespace: "default",
  certificateName: "tls-cert",
};
const libraries = [read("27-library.yaml"), library("haproxy-config-ssl", { revision: "ssl-5da793f017afc1c5" })];

/** By example number: template text that uses the example, and what the output must contain. */
const USAGE = {
  "04": { text: "# {{ len(resources.ingresses.List()) }}", pattern: "# 2" },
  "05": { text: "# {{ resources.tcproutes.APIVersion() }}", pattern: "gateway.networking.k8s.io/v1\n" },
  "06": { text: '# {{ len(resources.ingresses.GetSingle("default", "shop").metadata.annotations) }}', pattern: "# 1" },
  "07": { with: "14-map.yaml", pattern: "map\\(maps/host.map\\)" },
  "08": { text: '{{ render "global-section" }}', pattern: "daemon" },
  "09": {
    text: '{% for _, ingress := range resources.ingresses.List() %}backend {{ render "backend-name" inherit_context }}{% end %}',
    pattern: "backend ing_default_shop",
  },
  10: { text: '{{ render "route-backends" }}', pattern: "backend api" },
  11: { text: '# <{{ render "routed" }}>', pattern: "<x\\s*x\\s*>" },
  12: {
    text: '{{ render "selected-certificate" }}# {{ toJSON(incremental_values("selected-certificates", "selected")) }}',
    pattern: '"name":"tls-cert"',
  },
  13: { text: '# <{{ render "routed" }}>', pattern: "<x\\s*>" },
  14: { target: "map:host.map", pattern: "shop.example shop_backend" },
  15: {
    text: 'errorfile 503 {{ pathResolver.GetPath("503.http", "file") }}',
    target: "file:503.http",
    pattern: "<h1>503",
  },
  16: { target: "cert:example-com", pattern: "CERT\nKEY" },
  17: { target: "k8s:edge-service", pattern: "(?s)kind: EndpointSlice.*namespace: haptic" },
  18: { target: "k8s:cache", pattern: "replicas: 2" },
  19: { text: "# __REGION__  ", pattern: "# eu-west-1\n" },
  20: {
    text: '{% if extraContext["environment"] == "production" %}\n  timeout client {{ extraContext | dig("customTimeout") | fallback("300") }}s\n{% end %}',
    pattern: "timeout client 300s",
  },
  25: { text: "# {{ dataplane.port }}", pattern: "# 5555" },
  27: { with: "08-library-refs.yaml", text: '{{ render "global-section" }}', pattern: "daemon" },
};

for (const name of readdirSync(FOLDER).sort()) {
  test(`the documentation example ${name} renders a configuration that HAProxy accepts`, async () => {
    const { text = "", pattern = "frontend", target, with: companion } = USAGE[name.slice(0, 2)] ?? {};
    const { status, ...example } = read(name);
    const own = example.kind === "HAProxyTemplateLibrary" ? {} : (example.spec ?? example);
    const spec = {
      ...(companion && read(companion)),
      ...own,
      watchedResources: { ...watchedResources, ...own.watchedResources },
      haproxyConfig: {
        ...own.haproxyConfig,
        template: (own.haproxyConfig?.template ?? "...\n").replace("...", HEAD + text),
      },
      validationTests: {
        example: {
          fixtures,
          extraContext,
          assertions: [{ type: "haproxy_valid" }, { type: "contains", target, pattern }],
        },
      },
    };
    const load = () => loadText(toYaml({ ...config(spec), status }, ...libraries));
    const result = await runTests(load());
    assert.equal([failures(result), result.passedTests], [{}, 1]);
  });
}

test("a snippet that reads its caller's variable fails with an error that suggests inherit_context", async () => {
  const haproxyConfig = { template: USAGE["09"].text.replace(" inherit_context", "") };
  const loaded = loadText(toYaml(config({ ...read("09-snippet.yaml"), watchedResources, haproxyConfig })));
  assert.match(await runTests(loaded).catch(String), /undefined: ingress[^]*inherit_context/);
});

test.run();

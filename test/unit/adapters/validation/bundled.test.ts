// runner: tier ci
// The user's tests and snippets on top of the bundled libraries.
import { test } from "uvu";
import * as assert from "uvu/assert";
import { toMergedConfig } from "../../../../src/cli/output/merged-config.ts";
import { runTests } from "../../../../src/cli/validate/run-tests.ts";
import { formatSummary } from "../../../../src/cli/validate/summary.ts";
import { config, failures, loadText, toYaml } from "./suite.ts";

const load = (spec) => loadText(toYaml({ ...config(), spec }), { bundled: ["default"] });
const check = (...assertions) => ({ fixtures: {}, assertions });

const overriding = load({
  templatingSettings: {
    extraContext: { minTLSVersion: "TLSv1.0", timeouts: { client: "77s" }, ingressController: "a.test/b" },
  },
  templateSnippets: { "global-top-500-remote": { template: '# {{ http.Fetch("https://lists.test/a") }}\n' } },
  validationTests: Object.fromEntries(
    Object.entries({
      "own-timeout": { type: "contains", pattern: "timeout client 77s" },
      "own-tls": { type: "not_contains", pattern: "TLSv1\\.0" },
    }).map(([name, assertion]) => [name, { ...check(assertion), httpResources: [{ url: "*", content: "a" }] }]),
  ),
});

/** The report of `haptic validate` for the bundled tests that failed, or "". */
function reportBundledFailures(result) {
  const tests = result.tests.filter(({ testName }) => testName in failures(result) && !testName.startsWith("own-"));
  return tests.length === 0 ? "" : formatSummary({ ...result, tests });
}

test("the bundled libraries' validation tests pass, whatever template settings the user overrides", async () => {
  const result = await runTests(overriding);
  const report = reportBundledFailures(result);
  assert.ok(report === "", report);
  assert.ok(result.passedTests > 2);
});

test("a failed bundled test is reported with its assertion, file and line", async () => {
  const broken = load({ templateSnippets: { "global-settings-500-typo": { template: "maxcon 5\n" } } });
  const report = reportBundledFailures(await runTests(broken, { patterns: ["base-step-handlers"] }));
  assert.match(report, /base-step-handlers[^]*\.yaml:\d+\)\n +Error: [^]*maxcon/);
});

test("a user's overrides of template settings apply in the user's validation tests", async () => {
  assert.equal(Object.keys(failures(await runTests(overriding, { patterns: ["own-*"] }))), ["own-tls"]);
});

test("a configuration exported with its libraries merged in gives the same validation test results", async () => {
  const merged = loadText(toYaml(toMergedConfig(overriding.config, overriding.merged)));
  const result = await runTests(merged, { patterns: ["own-*", "ingress-*"] });
  assert.equal(Object.keys(failures(result)), ["own-tls"], formatSummary(result));
});

test("the bundled tests pass with a hook that prints a step of the user", async () => {
  const template = `{% import "util-route-filters" for Filter %}{{ Filter("note") }}`;
  const loaded = load({
    templatingSettings: { extraContext: { routeSteps: { note: { dataOnly: true } } } },
    templateSnippets: { "annotation-policy-999-note": { template } },
  });
  assert.equal(failures(await runTests(loaded, { patterns: ["haptic-annotations-coverage"] })), {});
});

test("a user's validation test fails if a template fetches a URL that httpResources does not mock", async () => {
  const loaded = load({
    templateSnippets: { "global-top-500-remote": { template: '# {{ http.Fetch("https://lists.test/a") }}\n' } },
    validationTests: { own: check({ type: "contains", pattern: "global" }) },
  });
  assert.match(failures(await runTests(loaded, { patterns: ["own"] })).own, "no httpResources entry");
});

const ingress = (spec = {}) => ({
  metadata: { name: "shop" },
  spec: {
    rules: [
      {
        host: "shop.test",
        http: {
          paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "web", port: { number: 80 } } } }],
        },
      },
    ],
    ...spec,
  },
});
const services = [{ metadata: { name: "web" }, spec: { ports: [{ port: 80 }] } }];

test("an HAProxy config error is reported with the template snippet, file and line that produced it", async () => {
  for (const [name, line] of [
    ["frontend-filters-300-region", "http-response set-heder X-Region eu"],
    ["global-settings-500-mine", "maxcon 5"],
    ["backend-profile-500-mine", "retrys 2"],
    ["backend-directives-500-mine", "retrys {{ 1 + 1 }}"],
    ["backend-directives-600-mine", `{% serverOpts["body"] = []any{"retrys " + tostring(2)} %}`],
  ]) {
    const spec = {
      templateSnippets: { [name]: { template: `# mine\n${line}\n` } },
      validationTests: { own: { ...check({ type: "haproxy_valid" }), fixtures: { ingresses: [ingress()], services } } },
    };
    const fileLine =
      toYaml({ ...config(), spec })
        .split("\n")
        .findIndex((text) => text.includes(line)) + 1;
    const [{ error, position }] = (await runTests(load(spec), { patterns: ["own"] })).tests[0].assertions;
    assert.match(error, `comes from line 2 of ${name} in HAProxyTemplateConfig default/edge (c.yaml:${fileLine})`);
    assert.equal(position, { file: "c.yaml", line: fileLine });
  }
});

test("a failed validation test shows the Kubernetes Events that its render recorded", async () => {
  const own = {
    ...check({ type: "contains", pattern: "backend default_web_80" }),
    fixtures: { ingresses: [ingress({ ingressClassName: "hatpic" })], services },
  };
  const summary = formatSummary(await runTests(load({ validationTests: { own } }), { patterns: ["own"] }));
  assert.match(summary, /Event: Warning IngressClassNotFound .* default\/shop: IngressClass "hatpic" does not exist/);
});

test("the bundled templates accept 'endpoints' as a name for EndpointSlices in a user's validation test fixtures and snippets", async () => {
  const endpoints = [
    {
      metadata: { name: "web-1", labels: { "kubernetes.io/service-name": "web" } },
      addressType: "IPv4",
      ports: [{ port: 80 }],
      endpoints: [{ addresses: ["192.0.2.7"] }],
    },
  ];
  const own = {
    ...check(
      { type: "contains", target: "map:host.map", pattern: "shop.test" },
      { type: "contains", pattern: "192.0.2.7:80" },
      { type: "contains", pattern: "# slice web-1" },
    ),
    fixtures: { ingresses: [ingress({ ingressClassName: "haptic" })], services, endpoints },
  };
  const slices = {
    requires: ["endpoints"],
    incremental: { source: "endpoints" },
    template: "# slice {{ item.metadata.name }}\n",
  };
  const loaded = load({ validationTests: { own }, templateSnippets: { "global-top-500-slices": slices } });
  assert.equal(failures(await runTests(loaded, { patterns: ["own"] })), {});
});

test.run();

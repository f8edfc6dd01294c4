import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatJunit } from "../../../../src/cli/validate/junit.ts";
import { formatSummary } from "../../../../src/cli/validate/summary.ts";
import { config, failures, HEAD, run, toYaml } from "./suite.ts";

const spec = {
  haproxyConfig: {
    template: `${HEAD}{% for _, s := range resources.services.List() %}
backend {{ s.metadata.name }}{{ recordEvent(s, "Seen", "hello") }}{{ statusPatch(s, map[string]any{"deployed": map[string]any{"b": 1, "a": true}}) }}
{% end %}
# {{ fileRegistry.Register("crt-list", "sites.list", "# none\\n") }}
`,
  },
  maps: { "host.map": { template: "a one\nb two\n" } },
  k8sResources: {
    settings: { template: "{apiVersion: v1, kind: ConfigMap, metadata: {name: c, namespace: default}}" },
    none: { template: "\n" },
  },
  files: { "note.txt": { template: "note\n" } },
  sslCertificates: { "example.com.pem": { template: "PRIVATE-MATERIAL\n" } },
  templatingSettings: { extraContext: { ports: [80, 443] } },
};
const fixtures = { services: [{ metadata: { name: "one" } }, { metadata: { name: "two" } }] };
const MAP = "map:host.map";

/** Each assertion with its error, or with none if it passes. */
const cases = [
  [{ type: "haproxy_valid" }],
  [{ type: "deterministic" }],
  [{ type: "contains", pattern: "(?m)^backend one$" }],
  [{ type: "contains", pattern: "^backend one$" }, "add (?m)"],
  [{ type: "contains", pattern: "backend three" }, "no match for /backend three/"],
  [{ type: "contains" }, "pattern is required"],
  [{ type: "not_contains", pattern: "(?=x)" }, "not a valid RE2 pattern"],
  [{ type: "not_contains", target: "", pattern: "three" }],
  [{ type: "not_contains", pattern: "two" }, "unexpected match"],
  [{ type: "not_exists", target: "map:absent.map" }],
  [{ type: "not_exists", target: MAP }, "was rendered"],
  [{ type: "not_exists", target: "maps:host.map" }, "unknown target"],
  [{ type: "not_exists" }, "target is required"],
  [{ type: "match_count", pattern: "backend ", expected: "2" }],
  [{ type: "match_count", pattern: "three", expected: "0" }],
  [{ type: "match_count", target: MAP, pattern: ".*", expected: "3" }],
  [{ type: "match_count", pattern: "backend ", expected: "1" }, "found 2"],
  [{ type: "match_count", pattern: "three" }, "expected must be a count"],
  [{ type: "match_order", patterns: ["frontend", "one", "two"] }],
  [{ type: "match_order", patterns: ["two", "frontend"] }, "/frontend/ matches before /two/"],
  [{ type: "match_order", patterns: ["one", "three"] }, "no match for /three/"],
  [{ type: "match_order" }, "patterns must not be empty"],
  [{ type: "equals", target: MAP, expected: "a one\nb two\n" }],
  [{ type: "equals", target: MAP, expected: "a one\nb two" }, 'line 2 differs: expected "b two", got "b two\\n"'],
  [{ type: "jsonpath", jsonpath: "{.ports[1]}", expected: "443" }],
  [{ type: "jsonpath", jsonpath: "$.resources.services[*].metadata.name", expected: "one two" }],
  [{ type: "jsonpath", jsonpath: "dataplane.mapsDir" }],
  [{ type: "jsonpath", jsonpath: "extraContext.ports", expected: "[]" }, 'got "[80,443]"'],
  [{ type: "jsonpath", jsonpath: "absent" }, "selects nothing"],
  [{ type: "jsonpath", jsonpath: "a[" }, "column"],
  [{ type: "contains", target: "map:maps/host.map", pattern: "a one" }],
  [{ type: "equals", target: "file:note.txt", expected: "note\n" }],
  [{ type: "contains", target: "cert:example.com.pem", pattern: "PRIVATE" }],
  [{ type: "equals", target: "cert:example_com.pem", expected: "" }, "line 1 differs"],
  [{ type: "contains", target: "crt-list:sites.list", pattern: "none" }],
  [{ type: "contains", target: "events", pattern: "^Warning Seen v1 Service default/one: hello\n" }],
  [{ type: "contains", target: "k8s:settings", pattern: "(?m)^kind: ConfigMap$" }],
  [{ type: "equals", target: "k8s:none", expected: "" }],
  [{ type: "equals", target: "status:default/one:deployed", expected: '{"a":true,"b":1}' }],
  [{ type: "not_contains", target: "status:default/one:rendered", pattern: "x" }, "was not rendered"],
  [{ type: "equals", target: "rendering_error", expected: "" }],
  [{ type: "not_contains", target: "maps:host.map", pattern: "x" }, 'unknown target "maps:host.map"'],
  [{ type: "haproxy_valid", target: "haproxy.conf" }, "unknown target"],
  [{ type: "not_contains", target: "map:hots.map", pattern: "x" }, "was not rendered; available: map:host.map"],
];
const suite = { ...spec, validationTests: { all: { fixtures, assertions: cases.map(([assertion]) => assertion) } } };
const result = await run(suite);

for (const [index, [assertion, error]] of cases.entries()) {
  test(`the validation test assertion ${JSON.stringify(assertion)} ${error === undefined ? "passes" : "fails"} on the sample output`, () => {
    const actual = result.tests[0].assertions[index];
    assert.is(actual.passed, error === undefined, actual.error);
    assert.match(actual.error ?? "", error ?? "");
  });
}

test("a failed validation test shows its name, assertion, line and nearby output, but no key material", () => {
  const line = toYaml(config(suite))
    .split("\n")
    .findIndex((text) => text.includes("pattern: backend three"));
  const summary = formatSummary(result);
  assert.match(summary, "✗ all");
  assert.match(summary, `✗ contains [haproxy.cfg] (c.yaml:${line})\n    Error: no match for /backend three/`);
  assert.match(summary, />\s+\d+ \| backend one/);
  assert.not.match(JSON.stringify(result), "PRIVATE-MATERIAL");
});

test("a failed haproxy_valid assertion shows HAProxy's error and the rejected line of haproxy.cfg", async () => {
  const valid = { assertions: [{ type: "haproxy_valid" }] };
  const outcome = await run({
    haproxyConfig: { template: `${HEAD}  bogus <&>\n` },
    validationTests: { a: valid, 'b"\u0001': valid },
  });
  assert.equal([outcome.failedTests, outcome.haproxyChecks], [2, 1]);
  assert.match(failures(outcome).a, "unknown keyword 'bogus'");
  assert.match(outcome.tests[0].assertions[0].excerpt, />\s+\d+ \|   bogus/);
  const xml = formatJunit(outcome, "edge");
  assert.match(xml, '<testsuites name="edge" tests="2" failures="2"');
  assert.match(xml, 'name="b&#34;\uFFFD"');
  assert.match(xml, "bogus &#60;&#38;&#62;");
});

test("the 'deterministic' assertion fails for a template with random output", async () => {
  const outcome = await run({
    files: { key: { template: "{{ base64(randBytes(16)) }}" } },
    validationTests: { a: { assertions: [{ type: "deterministic" }] } },
  });
  assert.match(failures(outcome).a, "second render of file:key: line 1 differs");
});

test.run();

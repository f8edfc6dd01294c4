import { test } from "uvu";
import * as assert from "uvu/assert";
import { runTests } from "../../../../src/cli/validate/run-tests.ts";
import { config, failures, HEAD, library, loadText, run, toYaml, watch } from "./suite.ts";

const printing = (template) => ({ files: { out: { template: `${template}\n` } } });
const prints = (text, more = {}) => ({
  ...more,
  assertions: [{ type: "equals", target: "file:out", expected: `${text}\n` }],
});
const service = (name, type) => ({ metadata: { name }, spec: { type } });
const libraryRefs = [{ name: "base", revision: "1" }];
const valid = { assertions: [{ type: "haproxy_valid" }] };

test("validation tests share the _global fixtures, and a test that overrides one does not affect others", async () => {
  const result = await run(
    {
      ...printing(
        "[{% for _, s := range resources.services.List() %}{{ s.metadata.name }}={{ s.spec.type }} {% end %}]",
      ),
      libraryRefs,
      validationTests: {
        _global: prints("never checked", { fixtures: { services: [service("b", "config")] } }),
        first: prints("[a=own b=config c=own ]", {
          fixtures: { services: [service("a", "own"), service("c", "own")] },
        }),
        second: prints("[a=library b=config ]"),
      },
    },
    library("base", {
      validationTests: { _global: { assertions: [], fixtures: { services: [service("a", "library")] } } },
    }),
  );
  assert.equal([failures(result), result.totalTests], [{}, 2]);
});

test("templates see a validation test's fixture object even if it does not match the watchedResources label and field selectors", async () => {
  const result = await run({
    ...printing("{{ toJSON(resources.slices.List()) }} {{ len(controller.haproxy_pods.List()) }}"),
    watchedResources: {
      slices: watch("discovery.k8s.io/v1", "endpointslices", {
        ignoreFields: ["addressType"],
        labelSelector: "a=b",
        fieldSelector: "metadata.name=other",
      }),
    },
    validationTests: {
      a: prints(
        '[{"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","metadata":{"name":"s","namespace":"default"}}] 1',
        {
          fixtures: {
            slices: [{ metadata: { name: "s" }, addressType: "IPv4" }],
            "haproxy-pods": [{ metadata: { name: "p" } }],
          },
        },
      ),
    },
  });
  assert.equal(failures(result), {});
});

test("a validation test's own extraContext values override those from validationTests._global and from testExtraContext", async () => {
  const result = await run(
    {
      ...printing('{{ toJSON(extraContext["v"]) }}'),
      libraryRefs,
      templatingSettings: { extraContext: { v: { a: "deployed" } }, testExtraContext: { v: { b: 2, c: 2 } } },
      validationTests: {
        _global: { assertions: [], extraContext: { v: { c: 3, d: 3 } } },
        merges: prints('{"a":1,"b":2,"c":3,"d":4}', { extraContext: { v: { d: 4 } } }),
        replaces: prints('{"e":5}', { extraContext: { v: { __replace__: true, e: 5 } } }),
      },
    },
    library("base", { templatingSettings: { extraContext: { v: { a: 1, b: 1 } } } }),
  );
  assert.equal(failures(result), {});
});

test("a validation test fails if haproxy.cfg is valid with testExtraContext but invalid with the deployed extraContext", async () => {
  const { tests } = await run({
    haproxyConfig: { template: `${HEAD}  mode {{ extraContext["mode"] }}\n` },
    templatingSettings: { extraContext: { mode: "bogus" }, testExtraContext: { mode: "http" } },
    validationTests: { valid },
  });
  assert.equal(
    tests[0].assertions.map(({ type, passed }) => [type, passed]),
    [
      ["haproxy_valid", true],
      ["deployed_context", false],
    ],
  );
});

test("a validation test can mock what is already deployed to HAProxy with currentServers, currentConfig or currentFiles", async () => {
  const currentServers = { web: { s1: { address: "10.0.0.1", port: 80 } } };
  const currentConfig = "backend web\n  server s1 10.0.0.1:80 check\n";
  const expected = '{"ServerIndex":{"web":{"s1":{"Address":"10.0.0.1","Port":80}}}}';
  const result = await run({
    ...printing('{{ toJSON(currentConfig) }}{{ currentFiles["f"] }}'),
    validationTests: {
      servers: prints(expected, { currentServers }),
      text: prints(expected, { currentConfig }),
      files: prints("null old", { currentFiles: { f: " old" } }),
      both: prints(expected, { currentServers, currentConfig }),
    },
  });
  assert.equal(failures(result), { both: "set currentServers or currentConfig, not both" });
});

test("a template error fails a validation test, unless the test expects it with target rendering_error", async () => {
  const expects = { type: "contains", target: "rendering_error", pattern: "boom" };
  const extraContext = { fail: true };
  const fixtures = { services: [service("a")] };
  const result = await run({
    haproxyConfig: {
      template: `${HEAD}{% if extraContext["fail"] == true %}{{ fail("boom") }}{% end %}{{ render "each" }}`,
    },
    templateSnippets: {
      each: { requires: ["services"], incremental: { source: "services" }, template: '{{ fail("boom") }}' },
    },
    validationTests: {
      expected: { extraContext, assertions: [expects] },
      expectedOfOneObject: { fixtures, assertions: [expects, ...valid.assertions] },
      absent: { assertions: [expects] },
      noOutput: { extraContext, assertions: [expects, { type: "not_contains", pattern: "x" }] },
      unexpected: { extraContext, ...valid },
      unexpectedOfOneObject: { fixtures, ...valid },
    },
  });
  assert.equal(Object.keys(failures(result)), ["absent", "noOutput", "unexpected", "unexpectedOfOneObject"]);
  assert.match(failures(result).unexpected, /boom[^]*c\.yaml:\d+/);
});

test("a malformed validation test fails without affecting the other validation tests", async () => {
  const result = await run({
    validationTests: {
      alias: { ...valid, fixtures: { servcies: [] } },
      empty: { assertions: [] },
      nameless: { ...valid, fixtures: { services: [{}] } },
      valid,
    },
  });
  assert.equal(failures(result), {
    alias: 'resource type "servcies" in fixtures not found in watched resources',
    empty: "the test needs at least one assertion",
    nameless: "the fixture needs a metadata.name",
  });
});

test("a validation test is skipped if its required resource, field or HAProxy version is unavailable", async () => {
  const text = toYaml(
    config({
      watchedResources: {
        services: watch("v1", "services"),
        widgets: watch("example.com/v1", "widgets", { optional: true }),
      },
      validationTests: {
        field: { ...valid, requiresFields: ["services.spec.ports.absent"] },
        met: { ...valid, minHAProxyVersion: "3.0", requiresFields: ["services.spec.ports.port"] },
        resource: { ...valid, requires: ["widgets"] },
        version: { ...valid, minHAProxyVersion: "3.10" },
      },
    }),
  );
  const skipped = async (options) =>
    (await runTests(loadText(text, options))).tests.filter((each) => each.skipped).map(({ testName }) => testName);
  assert.equal(await skipped({}), ["field", "version"]);
  assert.equal(await skipped({ clusterSchemas: [] }), ["field", "resource", "version"]);
});

test("in a validation test, http.Fetch returns mocked content, and fails for a URL without a mock", async () => {
  const url = "https://lists.example/a";
  const result = await run({
    ...printing('{{ http.Fetch(tostring(extraContext["url"])) }} {{ http.Pending(tostring(extraContext["url"])) }}'),
    templatingSettings: { extraContext: { url: "https://deployed.example/" }, testExtraContext: { url } },
    validationTests: {
      _global: { assertions: [], httpResources: [{ url, content: "shared" }] },
      inherited: prints("shared false"),
      own: prints("own false", { httpResources: [{ url, content: "own" }] }),
      pending: prints(" true", { httpResources: [{ url, pending: true }] }),
      unmocked: prints("", { extraContext: { url: `${url}b` } }),
    },
  });
  assert.equal(Object.keys(failures(result)), ["unmocked"]);
  assert.match(failures(result).unmocked, `no httpResources entry for ${url}b`);
});

test("64-bit integers are passed to templates without loss of precision", async () => {
  const id = 9_007_199_254_740_993n;
  const result = await run({
    ...printing(
      '{{ extraContext["id"] }} {{ resources.services.List()[0].metadata.generation + 2 }} {{ toJSON(extraContext) }}',
    ),
    validationTests: {
      a: prints(`${id} ${id + 2n} {"id":${id}}`, {
        extraContext: { id },
        fixtures: { services: [{ metadata: { name: "a", generation: id } }] },
      }),
    },
  });
  assert.equal(failures(result), {});
});

test("a template post-processor with scope 'file' gets the whole output as its input", async () => {
  const processed = (params) => ({
    haproxyConfig: {
      template: `${HEAD}backend a\n`,
      postProcessing: [{ type: "template", params: { source: "{{ input }}backend spare", ...params } }],
    },
    validationTests: {
      once: {
        fixtures: {},
        assertions: [{ type: "match_count", pattern: "backend spare", expected: "1" }, { type: "haproxy_valid" }],
      },
    },
  });
  assert.equal(failures(await run(processed({ scope: "file" }))), {});
  assert.match(failures(await run(processed({}))).once, /same name/);
  assert.match(await run(processed({ scope: "all" })).catch(String), 'unknown scope "all"');
});

test("a validation test can check the content of a rendered secret file with the assertion target 'secret:NAME'", async () => {
  const template = `{% path := fileRegistry.Register("secret", "token", currentSensitiveFiles["token"] + "!") %}
{% fileRegistry.Register("file", "token", "public") %}{% planRegistry.SensitiveMap("keys.map") %}
# {{ path }} {{ len(currentFiles) }}
${HEAD}`;
  const contains = (target, pattern) => ({ type: "contains", target, pattern });
  const result = await run({
    haproxyConfig: { template },
    dataplane: { secretsDir: "/etc/haproxy/private" },
    maps: { "keys.map": { template: "k v\n" }, "open.map": { template: "k v\n" } },
    validationTests: {
      found: {
        fixtures: {},
        currentSensitiveFiles: { token: "old" },
        assertions: [
          contains("haproxy.cfg", "# private/token 0"),
          contains("secret:token", "^old!"),
          contains("sensitive-map:keys.map", "k v"),
        ],
      },
      open: { fixtures: {}, assertions: [contains("sensitive-map:open.map", "k v")] },
    },
  });
  assert.equal(failures(result), {
    open: "sensitive-map:open.map was not rendered; available: sensitive-map:keys.map",
  });
});

test("in a validation test, a URL without a mock is not pending", async () => {
  const result = await run({
    ...printing('{{ http.Pending("https://lists.example/a") }}'),
    validationTests: { unmocked: prints("false") },
  });
  assert.equal([failures(result), result.passedTests], [{}, 1]);
});

test.run();

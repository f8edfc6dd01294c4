import { readFileSync } from "node:fs";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { assembleAndCheck, EMPTY_CONFIG, withBundledLibraries } from "../../../src/config/index.ts";

const bundled = withBundledLibraries(["default"], EMPTY_CONFIG);
const libraries = bundled.libraries.map(({ object }) => object);

function warnings(extraContext, templateSnippets = {}) {
  const spec = { ...bundled.config.spec, templatingSettings: { extraContext }, templateSnippets };
  return assembleAndCheck({ ...bundled.config, spec }, libraries).warnings.map(
    ({ field, message }) => `${field.replace(/.*(extraContext|Snippets)\./, "")}: ${message}`,
  );
}

test("a misspelled setting or one of the wrong type gets a warning", () => {
  assert.equal(
    warnings({ trustedProxy: [], hsts: { enable: true }, sslRedirect: true, externalName: { enabled: "false" } }),
    [
      'trustedProxy: no library defines this setting; did you mean "trustedProxies"?',
      'hsts.enable: no library defines this setting; did you mean "enabled"?',
      "sslRedirect: should be a map with keys such as enabled, code",
      'externalName.enabled: should be true or false without quotes; the string "false" counts as true',
    ],
  );
});

test("a snippet outside every extension point gets a warning", () => {
  assert.equal(warnings({}, { "frontend-filter-300-a": { template: "#" }, mine: { template: "#" } }), [
    'frontend-filter-300-a: no template refers to this snippet; should its name start with "frontend-filters-"?',
    "mine: no template refers to this snippet",
  ]);
});

test("own settings, own helpers and every documented extension point get none", () => {
  const page = readFileSync(new URL("../../../docs/reference/libraries.md", import.meta.url), "utf8");
  const prefixes = [...page.match(/(?<=`)[a-z-]+-(?=\*`)/g), "uses-route-filters-"];
  const snippets = Object.fromEntries(
    prefixes.map((prefix) => [`${prefix}900-a`, { template: '{{ render "mine" }}' }]),
  );
  snippets.mine = { template: "{{ extraContext.port }}" };
  assert.equal(warnings({ region: "eu", port: 1, timeouts: { clientFin: "1s" } }, snippets), []);
});

test("a template that reads a misspelled setting gets a warning", () => {
  const read = (template) => warnings({ region: "eu" }, { "frontend-filters-300-a": { template } });
  const expected = (path, meant) => [
    `frontend-filters-300-a.template: extraContext.${path} is not set; did you mean "${meant}"?`,
  ];
  for (const access of [
    "extraContext.regoin",
    'extraContext["regoin"]',
    'dig(extraContext, "regoin")',
    'extraContext | dig("regoin")',
  ])
    assert.equal(read(`r-{{ ${access} }}`), expected("regoin", "region"));
  assert.equal(read("{{ extraContext.timeouts.cleint }}"), expected("timeouts.cleint", "client"));
  assert.equal(read('{{ extraContext.region }} {{ extraContext.zone | fallback("a") }}'), []);
  assert.equal(read('{% extraContext["regions"] = 1 %}{{ extraContext.regions }}'), []);
});

test("a setting of Go HAPTIC without an equivalent names its replacement", () => {
  const settings = {
    routing: { regexMatchOrder: "last" },
    governance: { rules: { a: {} } },
    tracing: { enabled: false },
  };
  const found = warnings(settings);
  assert.equal(
    found.map((text) => text.split(":")[0]),
    ["governance.rules", "routing.regexMatchOrder"],
  );
  assert.match(found[0], /has no effect; .*ValidatingAdmissionPolicy/);
  assert.equal(warnings({ waf: {} }, { "global-top-500-a": { template: '{{ extraContext | dig("waf") }}' } }), []);
  assert.equal(warnings({ tls: { minVersion: "TLSv1.3" }, timeoutConnect: 5, proxyProtocol: { httpPort: 1 } }), []);
  assert.equal(warnings({ tls: { minVersion: "TLSv1.3" }, minTLSVersion: "TLSv1.2" }), [
    "tls.minVersion: minTLSVersion is also set and takes precedence",
  ]);
});

test("every renamed setting leads to a setting that exists, and the guide lists it", () => {
  const { extraContext } = assembleAndCheck(bundled.config, libraries).assembled.spec.templatingSettings;
  const page = readFileSync(new URL("../../../docs/guides/migrate-from-go-haptic.md", import.meta.url), "utf8");
  for (const [path, { to }] of Object.entries(extraContext.renamedSettings)) {
    assert.match(page, `\`${path.split(".")[0]}`);
    if (to !== undefined)
      assert.is.not(
        to.split(".").reduce((value, key) => value?.[key], extraContext),
        undefined,
        to,
      );
  }
});

test("a loop over the Ingresses of all classes gets a warning", () => {
  const loop = (body) =>
    warnings({}, { "global-top-500-a": { template: `{% for i in resources.ingresses.List() %}${body}{% end %}` } });
  assert.match(loop("")[0], /every class; test each with IsOurs/);
  assert.equal(loop("{{ IsOurs(i) }}"), []);
});

test("Go HAPTIC's settings are also translated and reported in the user's own library", () => {
  const extraContext = { tls: { minVersion: "TLSv1.3" }, retryOn: "all" };
  const own = {
    ...libraries[0],
    metadata: { name: "own", namespace: "default" },
    spec: { revision: "1", templatingSettings: { extraContext } },
  };
  const spec = {
    ...bundled.config.spec,
    libraryRefs: [...bundled.config.spec.libraryRefs, { name: "own", revision: "1" }],
  };
  const { assembled, warnings: found } = assembleAndCheck({ ...bundled.config, spec }, [...libraries, own]);
  assert.is(assembled.spec.templatingSettings.extraContext.minTLSVersion, "TLSv1.3");
  assert.equal(
    found.map(({ object, field }) => `${object} ${field}`),
    ["HAProxyTemplateLibrary default/own spec.templatingSettings.extraContext.retryOn"],
  );
});

test.run();

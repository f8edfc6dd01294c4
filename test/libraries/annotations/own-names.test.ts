// runner: tier ci
/** A user's annotation that has the name of a bundled setting. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import {
  assembleAndCheck,
  EMPTY_CONFIG,
  toTemplateSources,
  withBundledLibraries,
} from "../../../src/engine/config/index.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { annotated, onBothApis, site, withEdge } from "../routes/site.ts";

const dialect = (annotations) => ({
  annotationDialects: { company: { detect: { annotationPrefixes: ["example.com/"] }, annotations } },
});
const ownSite = (name, annotations) => site(name).map((object) => annotated(object, annotations));
/** Adds a header with the setting's value, or rejects the value "bad". */
const hook = (setting, side, header) => `
  {% import "util-annotations" for Invalid %}
  {% import "util-route-headers" for Header, HeaderStep %}
  {% if s["${setting}"] == "bad" %}{% Invalid(a, "${setting}", "it is bad") %}{% else if s["${setting}"] %}
  {{ HeaderStep(Header{Operation: "add", Side: "${side}", Name: "${header}", Value: tostring(s["${setting}"])}) }}
  {% end %}`;

const extraContext = dialect({
  "request-add-header": { type: "token" },
  "response-set-header": { type: "headers" },
  "allowed-methods": { type: "tokens" },
});
const snippets = {
  "annotation-policy-610-via": hook("request-add-header", "request", "X-Via"),
  "annotation-policy-100-methods": `{% if s["allowed-methods"] %}{% end %}`,
};
const objects = [
  workload(await startBackend("web")),
  ownSite("own", { "example.com/request-add-header": "edge" }),
  ownSite("both", { "example.com/request-add-header": "edge", "haproxy-haptic.org/request-add-header": "X-Team shop" }),
  ownSite("bad", { "example.com/request-add-header": "bad" }),
  ownSite("unread", { "example.com/response-set-header": "X-Team shop" }),
  ownSite("guarded", { "example.com/allowed-methods": "GET" }),
];

trafficSuite(
  "own annotations with bundled names",
  (version) => withEdge({ version, extraContext, snippets }).put(...objects),
  (test) => {
    onBothApis(test)("only the user's hook acts on an annotation that it reads", async (get, { rendered, api }) => {
      assert.is((await get("own")).echo.headers["x-via"], "edge");
      const { headers } = (await get("both")).echo;
      assert.equal([headers["x-via"], headers["x-team"]], ["edge", "shop"]);
      const events = rendered.events.filter((event) => event.includes(` ${api} default/`));
      assert.is(events.length, 1, events.join("\n"));
      assert.match(events[0], "default/bad: example.com/request-add-header: it is bad");
    });

    onBothApis(test)("bundled code acts on a guard, and on an annotation that no hook reads", async (get) => {
      assert.is((await get("unread")).headers["x-team"], "shop");
      assert.equal([(await get("guarded")).outcome, (await get("guarded", { method: "PUT" })).outcome], ["web", 405]);
    });
  },
);

const LATER_SETTING = { "later-guard": { feature: "request-checks", type: "token", guard: true, security: true } };
const bundled = withBundledLibraries([], { ...EMPTY_CONFIG, metadata: { name: "own", namespace: "default" } });
const libraries = structuredClone(bundled.libraries.map(({ object }) => object));
const contexts = libraries.map(({ spec }) => spec.templatingSettings?.extraContext);
Object.assign(contexts.find((each) => each?.annotationSettings).annotationSettings, LATER_SETTING);

/** Whether the annotation sets the bundled setting of its name, and the warnings. */
function check(name, entry, template = "") {
  const own = {
    templatingSettings: { extraContext: dialect({ [name]: entry }) },
    templateSnippets: { "annotation-policy-610-own": { template } },
  };
  const { assembled, warnings } = assembleAndCheck(
    { ...bundled.config, spec: { ...bundled.config.spec, ...own } },
    libraries,
  );
  const { setting = name } =
    assembled.spec.templatingSettings.extraContext.annotationDialects.company.annotations[name];
  const { text } = toTemplateSources(assembled).find((source) => source.name === "annotation-policy-610-own");
  if (template !== "") assert.ok(text.includes(`s["${setting}"]`), text);
  return [setting === name, ...warnings.map(({ message }) => message.split(/[,;]/)[0])];
}

const ACTS = "HAPTIC's own code acts on this annotation";
const reads = (name) => `{% if s["${name}"] %}{% end %}`;

base("an annotation that sets a released setting by its name gets a warning, unless it says `setting`", () => {
  assert.equal(check("request-add-header", { type: "token" }, reads("request-add-header")), [false]);
  assert.equal(check("request-add-header", { type: "headers" }), [true, ACTS]);
  assert.equal(check("request-add-header", {}, reads("request-add-header")), [true, ACTS]);
  assert.equal(check("jwt-audience", { type: "text" }, reads("jwt-audience")), [true, ACTS]);
  assert.equal(
    check("timeout-server", { type: "duration" }, '{% s["timeout-server"] = toint(s["timeout-server"]) * 2 %}'),
    [true, ACTS],
  );
  assert.equal(check("request-add-header", { setting: "request-add-header" }, reads("request-add-header")), [true]);
});

base("bundled code acts on an annotation that a hook only prints between quotes", () => {
  const quoted = (name) => `http-request set-header X-Value "{{ s["${name}"] }}"\n`;
  assert.equal(check("retries", { type: "token" }, quoted("retries")), [true, ACTS]);
  assert.equal(check("retries", { type: "token" }, quoted("retries") + reads("retries")), [false]);
  assert.equal(check("later-guard", { type: "token" }, quoted("later-guard")), [false]);
});

base("a user's other map keeps a key that has the annotation's name", () => {
  const withHook = (code) => check("retries", { type: "token" }, `${reads("retries")}{%% ${code} %%}`);
  for (const code of [
    "settings := extraContext.shop; show settings.retries",
    'var settings = map[string]any{"retries": 3}; show settings["retries"]',
    "for _, settings := range extraContext.shops { show settings.retries }",
    "show extraContext.shop.settings.retries",
  ]) {
    assert.equal(withHook(code), [true, ACTS], code);
  }
  assert.equal(withHook("settings := a.settings; show settings.retries"), [false]);
});

base("an annotation sets a setting that a later version adds only if it says `setting`", () => {
  assert.equal(check("later-guard", { type: "token" }, reads("later-guard")), [false]);
  assert.equal(check("later-guard", {}), [false, "no hook of yours reads this annotation"]);
  assert.equal(check("later-guard", { setting: "later-guard" }), [true]);
});

base.run();

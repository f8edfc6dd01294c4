import { test } from "uvu";
import * as assert from "uvu/assert";
import { loadSchemaFiles } from "../../../../../src/engine/config/index.ts";
import { hostObject, readSchemas, TemplateFault } from "../../../../../src/engine/templating/index.ts";
import { compile, run } from "../engine.ts";

const listener = { type: "object", properties: { port: { type: "integer" }, hostname: { type: "string" } } };
const definition = {
  kind: "CustomResourceDefinition",
  spec: {
    group: "example.org",
    names: { plural: "widgets", kind: "Widget" },
    versions: [
      {
        name: "v1",
        schema: {
          openAPIV3Schema: {
            type: "object",
            properties: {
              spec: {
                type: "object",
                required: ["size"],
                properties: {
                  size: { type: "integer" },
                  "max-conn": { type: "integer" },
                  ratio: { type: "number" },
                  paused: { type: "boolean" },
                  class: { type: "string" },
                  port: { "x-kubernetes-int-or-string": true },
                  listeners: { type: "array", items: listener },
                  template: { type: "object", properties: { note: { type: "string" } } },
                  labels: { type: "object", additionalProperties: { type: "string" } },
                  free: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
                },
              },
            },
          },
        },
      },
    ],
  },
};
const openApi = {
  openapi: "3.0.0",
  paths: {
    "/apis/example.org/v1/namespaces/{namespace}/policies": {
      get: { "x-kubernetes-group-version-kind": { group: "example.org", version: "v1", kind: "Policy" } },
    },
  },
  components: {
    schemas: {
      "org.example.v1.Policy": {
        type: "object",
        properties: {
          spec: { allOf: [{ $ref: "#/components/schemas/org.example.v1.PolicySpec" }], default: {} },
        },
        "x-kubernetes-group-version-kind": [{ group: "example.org", version: "v1", kind: "Policy" }],
      },
      "org.example.v1.PolicySpec": {
        type: "object",
        properties: {
          rule: { $ref: "#/components/schemas/org.example.v1.PolicySpec" },
          weight: { type: "integer" },
        },
      },
    },
  },
};

const schemas = readSchemas([definition, openApi, { nothing: true }]);
const widgets = [
  {
    apiVersion: "example.org/v1",
    kind: "Widget",
    metadata: { name: "a", labels: { team: "x" } },
    spec: {
      size: 0,
      "max-conn": 0,
      listeners: [{ port: 80 }, { port: 81, hostname: "h" }],
      free: { any: { thing: 1 } },
    },
  },
];
const resources = new Map([
  ["widgets", schemas.resource("example.org/v1", "widgets", "widgets")],
  ["policies", schemas.resource("example.org/v1", "policies", "policies")],
  ["plain", undefined],
]);
const store = (type: string, objects: readonly unknown[]): unknown => hostObject(type, { List: () => objects });
const setup = {
  resources,
  hostTypes: {
    Stores: { members: { widgets: "Widgets", policies: "Policies", plain: "Store" } },
    Store: { methods: { List: "func() []any" } },
    Widgets: { methods: { List: "func() []resources.widgets.T" } },
    Policies: { methods: { List: "func() []resources.policies.T" } },
  },
  globals: { resources: { type: "Stores" }, things: { type: "any" } },
  data: {
    things: widgets,
    resources: hostObject(
      "Stores",
      {},
      {
        widgets: store("Widgets", widgets),
        policies: store("Policies", []),
        plain: store("Store", widgets),
      },
    ),
  },
};

const shown = (template: string): string => {
  const set = compile(template, setup);
  assert.equal(
    set.problems.map((problem) => problem.text),
    [],
  );
  return run(set, setup);
};
const refused = (template: string): string[] =>
  compile(template, setup).problems.map(({ message, hint }) => (hint === undefined ? message : `${message}; ${hint}`));
const each = (body: string): string => `{% for _, w := range widgets %}${body}{% end %}`;

const outputs: readonly (readonly [what: string, template: string, output: string])[] = [
  [
    "a watched resource's name, used as a template variable, is the list of its objects",
    "{{ len(widgets) }}{{ len(plain) }}",
    "11",
  ],
  [
    "a resource field can be read by its JSON name (spec.size) or its Go-style name (Spec.Size)",
    each("{{ w.spec.size }}{{ w.Spec.Size }} {{ w.Metadata.Name }}"),
    "00 a",
  ],
  [
    "a hyphen in a resource field's name becomes an underscore in its Go-style name",
    each("{{ w.spec.Max_conn }}"),
    "0",
  ],
  [
    "an absent resource field reads as the zero value of its schema type",
    each("[{{ w.spec.class }}][{{ w.spec.ratio }}][{{ w.spec.paused }}]"),
    "[][0][false]",
  ],
  ["fields of an absent nested object in a resource read as zero values", each("[{{ w.spec.template.note }}]"), "[]"],
  [
    "elements of lists and maps in a resource get their types from the schema",
    each("{% for l in w.spec.listeners %}{{ l.Port + 1 }}{{ l.hostname }} {% end %}{{ w.metadata.labels.team }}"),
    "81 82h x",
  ],
  [
    "a field that the schema leaves untyped can be read like a value of type any",
    each('{{ w.spec.free.any.thing }}{{ w.spec.port | fallback("-") }}'),
    "1-",
  ],
  [
    "dig() returns an explicit 0 of an optional or required field, so fallback() does not apply",
    each('{{ dig(w, "spec", "max-conn") | fallback("-") }}{{ dig(w, "spec", "size") | fallback("-") }}'),
    "00",
  ],
  [
    "dig() accepts Go-style field names on a resource with a schema",
    each('{{ dig(w, "Spec", "Listeners") | toSlice() | len() }}'),
    "2",
  ],
  [
    "an absent nested object of a resource is false in a condition and equals nil",
    each("{% if w.spec %}s{% end %}{% if w.spec.template %}t{% end %}{% if w.spec.template == nil %}n{% end %}"),
    "sn",
  ],
  [
    "a type assertion to a resource type succeeds only for an object of that kind",
    "{% for w in things %}{% if v, ok := w.(*resources.widgets.T); ok %}{{ v.spec.size }}{% end %}{% if _, ok := w.(*resources.policies.T); ok %}p{% end %}{% end %}",
    "0",
  ],
  [
    "a type switch picks the case that matches a Kubernetes object's kind",
    "{% for w in things %}{% switch v := w.(type) %}{% case *resources.policies.T %}p{% case *resources.widgets.T %}{{ v.metadata.name }}{% end %}{% end %}",
    "a",
  ],
  [
    "a macro parameter can have a resource's schema type or one of its nested types",
    "{% macro M(w *resources.widgets.T, l resources.widgets.SpecListeners) %}{{ w.metadata.name }}{{ l.port }}{% end %}" +
      each("{{ M(w, w.spec.listeners[1]) }}"),
    "a81",
  ],
  [
    "an object with a schema type can be passed as a map[string]any parameter",
    "{% macro M(m map[string]any) %}{{ len(m) }}{% end %}" + each("{{ M(w.spec) }}"),
    "4",
  ],
  [
    "an unknown field of a resource without a schema renders as empty instead of failing",
    "{% for p in plain %}[{{ p.spec.nothing.there }}]{% end %}",
    "[]",
  ],
  [
    "a template that reads nested fields of a recursive schema compiles",
    "{% for p in policies %}{{ p.spec.rule.rule.rule.weight }}{% end %}{{ len(policies) }}",
    "0",
  ],
  ["a local variable shadows a watched resource of the same name", "{% var widgets = 5 %}{{ widgets }}", "5"],
];
for (const [what, template, output] of outputs) test(what, () => assert.is(shown(template), output));

const refusals: readonly (readonly [template: string, problem: string])[] = [
  [each("{{ w.spec.sise }}"), 'resources.widgets.Spec has no field sise; did you mean "size"?'],
  [each("{{ w.metadata.lables.x }}"), 'resources.widgets.Metadata has no field lables; did you mean "labels"?'],
  [each('{{ w["specs"] }}'), 'resources.widgets.T has no field specs; did you mean "spec"?'],
  [
    "{% macro M(l resources.widgets.SpecListeners) %}{{ l.prt }}{% end %}",
    'resources.widgets.SpecListeners has no field prt; did you mean "port"?',
  ],
  [each("{{ w.spec.template.xyz }}"), "resources.widgets.SpecTemplate has no field xyz; it has note"],
  [
    each('{{ w.spec.size - "x" }}'),
    "invalid operation: mismatched types int and untyped string for operator -; convert with toint()",
  ],
  [each("{{ w }}"), "cannot show value of type resources.widgets.T; use toJSON() or show its members"],
  [
    each("{% w.spec.size = 5 %}"),
    "cannot assign to a member of resources.widgets.Spec; watched objects are read-only; copy with merge()",
  ],
  [
    each("{{ toUpper(w.spec.size) }}"),
    "cannot use value (type int) as type string in argument to toUpper; convert with tostring()",
  ],
  ["{% var x resources.widgets.Nope %}", "undefined: resources.widgets.Nope; this is not a type"],
  ["{% var x resources.nope.T %}", "undefined: resources.nope.T; this is not a type"],
  ["{{ len(widgts) }}", 'undefined: widgts; did you mean "widgets"?'],
  [
    "{% macro P(p *resources.policies.T) %}{% end %}" + each("{{ P(w) }}"),
    "cannot use value (type resources.widgets.T) as type resources.policies.T in argument to P; convert it: toint(), tofloat(), tostring(), toSlice()",
  ],
];
for (const [template, problem] of refusals) {
  test(`the template ${template} fails to compile: ${problem}`, () => assert.equal(refused(template), [problem]));
}

test("a resource field that contradicts its schema fails the render with the template location", () => {
  const wrong = { ...widgets[0]!, spec: { size: { a: 1 } } };
  const data = { ...setup.data, resources: hostObject("Stores", {}, { widgets: store("Widgets", [wrong]) }) };
  const set = compile(each("{{ w.spec.size }}"), setup);
  assert.throws(() => run(set, { ...setup, data }), /main:1:\d+: cannot use a value of type map\[string\]any as int/);
});

test("the schema reader lists input documents that contain no schema as unused", () => {
  assert.equal(schemas.unused, [2]);
});

test("a Kubernetes resource without an OpenAPI schema for its API version has no type in templates", () => {
  assert.is(schemas.resource("example.org/v2", "widgets", "w"), undefined);
  assert.is(schemas.resource("v1", "pods", "pods"), undefined);
});

test("CRD files loaded from a folder give template types for their resources and nested fields", () => {
  const { documents, problems, files } = loadSchemaFiles([new URL("../../../../../crds", import.meta.url).pathname]);
  assert.equal(problems, []);
  assert.is(documents.length, files.length);
  const own = readSchemas(documents);
  const config = own.resource("haproxy-haptic.org/v1alpha1", "haproxytemplateconfigs", "configs");
  assert.is(config?.field("Spec")?.json, "spec");
  assert.is(config?.nested("SpecWatchedResources")?.field("indexBy")?.type.kind, "slice");
});

test("an unreadable schema file is reported without an exception", () => {
  const { problems } = loadSchemaFiles(["/nonexistent.yaml"]);
  assert.is(problems.length, 1);
  assert.not.instance(problems[0], TemplateFault);
});

test.run();

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { validateCustomResource } from "../../../../src/engine/schema/custom/custom-resource.ts";
import { applyDefaults, prune } from "../../../../src/engine/schema/custom/structural.ts";
import type { StructuralSchema } from "../../../../src/engine/schema/custom/structural.ts";
import { structuralErrors } from "../../../../src/engine/schema/custom/structural-errors.ts";

const test = suite("custom resource schemas");

const object = (spec: unknown) => ({ apiVersion: "demo.io/v1", kind: "Widget", metadata: { name: "w" }, spec });

const within = (spec: StructuralSchema): StructuralSchema => ({ type: "object", properties: { spec } });

const texts = (schema: StructuralSchema, value: unknown, old?: unknown): readonly string[] =>
  validateCustomResource(object(value), old === undefined ? undefined : object(old), within(schema)).map(
    (error) => `${error.field}: ${error.message}`,
  );

test("a custom resource's unknown fields are pruned and reported, unless its schema preserves them", () => {
  const schema = within({
    type: "object",
    properties: { a: { type: "string" }, free: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
  });
  const unknown: string[] = [];
  const pruned = prune(object({ a: "1", b: 2, free: { any: 1 } }), schema, "", unknown, true);
  assert.equal(pruned, object({ a: "1", free: { any: 1 } }));
  assert.equal(unknown, ["spec.b"]);
});

test("CRD defaults fill absent or null fields, but not the fields of an absent parent object", () => {
  const schema: StructuralSchema = {
    type: "object",
    properties: {
      n: { type: "integer", default: 1 },
      inner: { type: "object", properties: { x: { type: "string", default: "y" } } },
      made: { type: "object", default: {}, properties: { x: { type: "string", default: "z" } } },
    },
  };
  const value = { n: null };
  applyDefaults(value, schema);
  assert.equal(value, { n: 1, made: { x: "z" } });
});

test("CRD validation reports wrong types, exceeded limits and missing fields in kube-apiserver's wording", () => {
  const schema: StructuralSchema = {
    type: "object",
    required: ["name"],
    properties: {
      name: { type: "string", maxLength: 3 },
      n: { type: "integer", minimum: 0 },
      kind: { type: "string", enum: ["a", "b"] },
      list: { type: "array", maxItems: 1, items: { type: "string" } },
      set: { type: "array", "x-kubernetes-list-type": "set", items: { type: "string" } },
      re: { type: "string", pattern: "^x" },
    },
  };
  assert.equal(texts(schema, { name: "abcd", n: "1", kind: "c", list: ["a", "b"], set: ["a", "a"], re: "y" }), [
    "spec.name: Too long: may not be more than 3 bytes",
    'spec.n: Invalid value: "string": spec.n in body must be of type integer: "string"',
    'spec.kind: Unsupported value: "c": supported values: "a", "b"',
    "spec.list: Too many: 2: must have at most 1 item",
    'spec.set[1]: Duplicate value: "a"',
    `spec.re: Invalid value: "y": spec.re in body should match '^x'`,
  ]);
  assert.equal(texts(schema, { n: -1 }), [
    "spec.n: Invalid value: -1: spec.n in body should be greater than or equal to 0",
    "spec.name: Required value",
  ]);
});

test("a CRD's CEL rule can do integer arithmetic, and is not evaluated if a field has the wrong type", () => {
  const schema: StructuralSchema = {
    type: "object",
    properties: { min: { type: "integer" }, max: { type: "integer" } },
    "x-kubernetes-validations": [{ rule: "self.min + 1 <= self.max", message: "min must be below max" }],
  };
  assert.equal(texts(schema, { min: 1, max: 2 }), []);
  assert.equal(texts(schema, { min: 2, max: 2 }), ["spec: Invalid value: min must be below max"]);
  assert.is(texts(schema, { min: "x", max: 2 }).length, 2);
});

test("a CEL transition rule is checked on update, but not on create", () => {
  const schema: StructuralSchema = {
    type: "object",
    properties: {
      fixed: {
        type: "string",
        "x-kubernetes-validations": [{ rule: "self == oldSelf", message: "fixed is immutable" }],
      },
    },
  };
  assert.equal(texts(schema, { fixed: "a" }), []);
  assert.equal(texts(schema, { fixed: "b" }, { fixed: "a" }), ['spec.fixed: Invalid value: "b": fixed is immutable']);
});

test("an update may keep an unchanged value that a stricter CRD schema now forbids (validation ratcheting)", () => {
  const schema: StructuralSchema = {
    type: "object",
    properties: { a: { type: "string", maxLength: 1 }, b: { type: "string" } },
  };
  assert.equal(texts(schema, { a: "long", b: "new" }, { a: "long", b: "old" }), []);
  assert.is(texts(schema, { a: "longer" }, { a: "long" }).length, 1);
});

test("a non-structural CRD schema is rejected with the path of the violation", () => {
  const faults = (schema: object): readonly string[] =>
    structuralErrors({ type: "object", properties: { x: schema } }, "s").map((e) => `${e.field}: ${e.message}`);
  assert.equal(faults({}), ["s.properties[x].type: Required value: must not be empty for specified object fields"]);
  assert.equal(faults({ type: "array" }), ["s.properties[x].items: Required value: must be specified"]);
  assert.match(faults({ type: "string", pattern: "(?=a)" })[0] ?? "", /must be a valid regular expression/);
  assert.match(faults({ type: "object", properties: {}, default: { a: 1 } })[0] ?? "", /must not have unknown fields/);
  assert.match(
    faults({ type: "string", "x-kubernetes-validations": [{ rule: "self +" }] })[0] ?? "",
    /compilation failed/,
  );
});

test("CEL rules handle map keys that are names of JavaScript built-ins", () => {
  const schema: StructuralSchema = {
    type: "object",
    "x-kubernetes-validations": [
      { rule: "size(self.m) <= 3 && self.m.all(k, self.m[k].n > 0)", message: "n must be positive" },
    ],
    properties: {
      m: {
        type: "object",
        additionalProperties: { type: "object", properties: { n: { type: "integer" } } },
      },
    },
  };
  const spec = (n: number): unknown =>
    JSON.parse(`{"m":{"__proto__":{"n":1},"constructor":{"n":${n}},"toString":{"n":3}}}`);
  assert.equal(texts(schema, spec(2)), []);
  assert.match(texts(schema, spec(0))[0] ?? "", "n must be positive");
});

test("has() in a CEL rule tells whether an indexed list element has a field", () => {
  const rule = "has(self[0].a) && !has(self[size(self) - 1].b.c) && self.all(x, has([x][0].b))";
  const b: StructuralSchema = { type: "object", properties: { c: { type: "string" } } };
  const schema: StructuralSchema = {
    type: "array",
    items: { type: "object", properties: { a: { type: "string" }, b } },
    "x-kubernetes-validations": [{ rule, message: "rejected" }],
  };
  assert.equal(texts(schema, [{ a: "", b: {} }]), []);
  for (const value of [[{ b: {} }], [{ a: "", b: { c: "" } }], [{ a: "" }, { b: {} }]]) {
    assert.match(texts(schema, value).join(), /: rejected$/);
  }
});

test("format.dns1123Label() in a CEL rule accepts a valid label and rejects one with a dot", () => {
  const rule = "!format.dns1123Label().validate(self).hasValue()";
  const schema: StructuralSchema = { type: "string", "x-kubernetes-validations": [{ rule, message: "rejected" }] };
  assert.equal(texts(schema, "web-1"), []);
  assert.match(texts(schema, "web.1").join(), /: rejected$/);
});

test.run();

import { test } from "uvu";
import * as assert from "uvu/assert";
import { typeName } from "../../../../../src/engine/templating/check/types.ts";
import { resourceType } from "../../../../../src/engine/templating/schema/object-type.ts";

const text = { type: "string" };
const rule = { type: "object", properties: { host: text } };
const typeOf = (field) => resourceType("r", { properties: { field } }, () => rule, "v1", "R").field("Field").type;

test("a schema inside an allOf of one element has that element's type", () => {
  const wrappers = [
    { allOf: [rule], default: {} },
    { type: "object", allOf: [rule] },
    { allOf: [{ allOf: [rule] }] },
    { allOf: [{ allOf: [{ $ref: "#/rule" }] }] },
  ];
  for (const items of wrappers) {
    const { element } = typeOf({ type: "array", items });
    assert.equal([element.field("Host").json, element.field("Hots"), element.open], ["host", undefined, false]);
  }
  assert.is(typeName(typeOf({ allOf: [{ type: "array", items: text }] })), "[]string");
});

test("an allOf that only adds constraints leaves the type alone", () => {
  const constraint = { properties: { a: { minLength: 1 } } };
  const cases = [
    [text, { anyOf: [{ format: "ipv4" }, { format: "ipv6" }] }],
    [{ type: "array", items: text }, { items: { minLength: 1 } }],
    [{ type: "object", additionalProperties: text }, constraint],
    [{ "x-kubernetes-preserve-unknown-fields": true }, constraint],
    [{ "x-kubernetes-int-or-string": true }, { anyOf: [{ type: "integer" }, text] }],
  ];
  for (const [schema, inner] of cases) {
    assert.is(typeName(typeOf({ ...schema, allOf: [inner] })), typeName(typeOf(schema)));
  }
  assert.is(typeName(typeOf({ allOf: [rule, rule] })), "any");
});

test.run();
